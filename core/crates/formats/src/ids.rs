//! Typed ids. Every id is a UUID of version 7, so ids sort by creation time; a type per table keeps a run's id
//! from being passed where a workspace's is meant.

use serde::{Deserialize, Serialize};
#[cfg(feature = "store")]
use sha2::{Digest as _, Sha256};
use uuid::Uuid;

macro_rules! ids {
    ($($(#[$doc:meta])* $name:ident;)*) => {$(
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, utoipa::ToSchema)]
        #[serde(transparent)]
        #[schema(value_type = Uuid)]
        pub struct $name(pub Uuid);

        impl std::fmt::Display for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                self.0.fmt(f)
            }
        }

        impl std::str::FromStr for $name {
            type Err = uuid::Error;
            fn from_str(text: &str) -> Result<Self, Self::Err> {
                Ok(Self(text.parse()?))
            }
        }

        impl From<Uuid> for $name {
            fn from(id: Uuid) -> Self {
                Self(id)
            }
        }

        impl From<$name> for Uuid {
            fn from(id: $name) -> Self {
                id.0
            }
        }

        #[cfg(feature = "store")]
        impl tokio_postgres::types::ToSql for $name {
            fn to_sql(
                &self,
                ty: &tokio_postgres::types::Type,
                out: &mut bytes::BytesMut,
            ) -> Result<tokio_postgres::types::IsNull, Box<dyn std::error::Error + Sync + Send>> {
                self.0.to_sql(ty, out)
            }
            fn accepts(ty: &tokio_postgres::types::Type) -> bool {
                <Uuid as tokio_postgres::types::ToSql>::accepts(ty)
            }
            tokio_postgres::types::to_sql_checked!();
        }

        #[cfg(feature = "store")]
        impl<'a> tokio_postgres::types::FromSql<'a> for $name {
            fn from_sql(
                ty: &tokio_postgres::types::Type,
                raw: &'a [u8],
            ) -> Result<Self, Box<dyn std::error::Error + Sync + Send>> {
                Ok(Self(<Uuid as tokio_postgres::types::FromSql>::from_sql(ty, raw)?))
            }
            fn accepts(ty: &tokio_postgres::types::Type) -> bool {
                <Uuid as tokio_postgres::types::FromSql>::accepts(ty)
            }
        }
    )*};
}

ids! {
    /// ID of a business unit (tenant).
    BusinessUnitId;
    /// ID of a user.
    UserId;
    /// ID of a team.
    TeamId;
    /// ID of a workspace: a repository directory deployed to one account, region and environment.
    WorkspaceId;
    /// ID of a run.
    RunId;
    /// ID of a run comment.
    RunCommentId;
    /// ID of a background task.
    TaskId;
    /// One launched executor: one attempt of one task.
    ExecutorId;
    /// ID of an agent pool.
    PoolId;
    /// ID of an agent pool token.
    PoolTokenId;
    /// ID of an agent.
    AgentId;
    /// ID of a Terraform state version.
    StateVersionId;
    /// ID of a quarantined state: an upload from a writer that lost its lock, held for review.
    QuarantinedStateId;
    /// One large state body on its way into the object store.
    StateUploadId;
    /// One place outside the platform where states lie.
    StateStoreId;
    /// ID of a resource in the state index.
    ResourceId;
    /// One immutable object in the object store.
    BlobId;
    /// One named output of a run.
    ArtifactId;
    /// ID of a gate waiver.
    GateWaiverId;
    /// ID of an approval rule.
    ApprovalRuleId;
    /// ID of a registered AWS account (not the 12-digit AWS account number).
    AwsAccountId;
    /// ID of a registered Azure subscription.
    AzureSubscriptionId;
    /// ID of a registered GCP project.
    GcpProjectId;
    /// ID of a registered Kubernetes cluster.
    ClusterId;
    /// ID of a service instance ordered from the catalog.
    InstanceId;
    /// ID of a preview of a catalog change's effect on existing instances.
    PreviewId;
    /// ID of a login session, shared by all of its refresh tokens.
    SessionId;
    /// ID of a Git credential.
    GitCredentialId;
    /// ID of an API key.
    ApiKeyId;
    /// ID of an access token signing secret; the `kid` in the token header.
    JwtSecretId;
    /// ID of a signing key of Plumbline's OIDC issuer; the `kid` in the token header.
    IssuerKeyId;
    /// ID of a CI trust rule.
    TrustRuleId;
    /// ID of a custom policy.
    PolicyId;
    /// ID of a run schedule.
    ScheduleId;
    /// ID of a variable, or of a run's snapshot of it.
    VariableId;
    /// ID of a variable set.
    VariableSetId;
    /// ID of a Git repository.
    RepositoryId;
    /// ID of a webhook delivery.
    DeliveryId;
    /// ID of a pull request.
    PullRequestId;
    /// ID of a link between a user and a forge account.
    ForgeIdentityId;
    /// ID of a changelog entry.
    ChangelogEntryId;
    /// ID of an inventory scope.
    InventoryScopeId;
    /// ID of an asset in the inventory.
    CloudAssetId;
    /// ID of an inventory ignore rule.
    IgnoreRuleId;
    /// ID of an upload of uncommitted code.
    SourceUploadId;
}

/// Makes ids. The only place where ids come from.
#[cfg(feature = "store")]
#[derive(Clone, Copy, Debug, Default)]
pub struct IdSource;

#[cfg(feature = "store")]
impl IdSource {
    /// A new, time-ordered id. Ids made later in one process sort after earlier ones.
    pub fn mint<I: From<Uuid>>(&self) -> I {
        I::from(Uuid::now_v7())
    }

    /// The id that a repeated attempt of the same work also gets: it depends on the work's own id and on what the row
    /// is about, and sorts with the work.
    pub fn derive<I: From<Uuid>>(&self, work: Uuid, about: &str) -> I {
        let digest = Sha256::new().chain_update(work).chain_update(about).finalize();
        let mut bytes = *work.as_bytes();
        // The first six bytes are the time.
        bytes[6..].copy_from_slice(&digest[..10]);
        I::from(uuid::Builder::from_bytes(bytes).with_version(uuid::Version::SortRand).into_uuid())
    }
}

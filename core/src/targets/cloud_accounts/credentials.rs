//! What a phase of a run gets of its workspace's accounts: opened in the trade, handed over in the bundle, recorded.
//!
//! What is linked (`state_aws_account_id`, subscription, project, cluster) is there, by foreign keys, and must work: a run
//! without the credentials that it should have fails before it begins. The account that only names a workspace's place may be
//! unknown; then the run gets none, and says so.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::json;

use super::aws::service::Aws;
use super::azure::service::Azure;
use super::clusters::Kubeconfig;
use super::clusters::service::Kubernetes;
use super::gcp::service::Gcp;
use super::kind::{Kind, Stored};
use super::{Cloud, CredentialsError, UsedCredential, aws, store};
use crate::Deps;
use crate::formats::ids::{BusinessUnitId, ClusterId, ExecutorId, RunId, WorkspaceId};
use crate::formats::protocol::{
    AwsCredentials, AwsRole, ClusterAccess, EksAccess, RunPhase, TokenFile, Variable,
};
use crate::formats::variables::environment::{AZURE_PHASE_IDENTITIES, GCP_PHASE_IDENTITIES};
use crate::platform::access::{Actor, Scope};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::secrets::SealError;
use crate::targets::issuer_keys;
use crate::targets::workspaces::{Workspace, aws_profiles};

/// The word for "in no account".
const GLOBAL: &str = "global";
const AZURE_CLIENT_ID: &str = "ARM_CLIENT_ID";

/// Whose credentials, and for what.
#[derive(Clone, Copy)]
pub struct Asked<'a> {
    /// The run's workspace.
    pub workspace: &'a Workspace,
    /// The run.
    pub run_id: RunId,
    /// What it is about to do.
    pub phase: RunPhase,
}

/// What the phase gets.
#[derive(Default)]
pub struct Granted {
    /// For AWS.
    pub aws: Option<AwsCredentials>,
    /// For a cluster.
    pub cluster: Option<ClusterAccess>,
    /// For Azure and GCP, as their providers read it, and the endpoints of an AWS login.
    pub environment: BTreeMap<String, String>,
    /// Tokens instead of secrets, for those two.
    pub token_files: Vec<TokenFile>,
    /// What no log may show.
    pub secrets: Vec<String>,
    /// What was granted and what not, without any of it.
    pub used: Vec<UsedCredential>,
}

impl Granted {
    /// Lets variables override the endpoints of an AWS login, and the identity of a keyless subscription or project.
    ///
    /// Choosing an identity grants nothing: it must trust the subject of the workspace and phase. With a stored secret those
    /// variables stay, and the executor reports them as a conflict.
    pub(crate) fn apply_overrides(&mut self, phase: RunPhase, variables: &mut Vec<Variable>) {
        for variable in variables.iter().filter(|one| one.key.starts_with(aws::logins::ENDPOINT_PREFIX)) {
            self.environment.remove(&variable.key);
        }
        let mut take = |name: &str| {
            let variable = variables.remove(variables.iter().position(|one| one.key == name)?);
            self.secrets.extend(variable.is_secret.then(|| variable.value.clone()));
            Some(variable.value)
        };
        let of_phase =
            |[plan, apply]: [Option<String>; 2]| if phase == RunPhase::Plan { plan } else { apply };
        for file in &mut self.token_files {
            match file {
                TokenFile::Azure => {
                    let of_both = take(AZURE_CLIENT_ID);
                    let chosen = of_phase(AZURE_PHASE_IDENTITIES.map(&mut take)).or(of_both);
                    self.environment.extend(chosen.map(|id| (AZURE_CLIENT_ID.to_owned(), id)));
                }
                TokenFile::Gcp { client_email, .. } => {
                    if let Some(chosen) = of_phase(GCP_PHASE_IDENTITIES.map(&mut take)) {
                        *client_email = chosen;
                    }
                }
            }
        }
    }
}

/// Opens everything that the workspace is linked to. All look-ups are within the workspace's own unit.
pub(crate) async fn for_attempt(
    query: &impl Query,
    deps: &Deps,
    asked: Asked<'_>,
) -> Result<Granted, CredentialsError> {
    let mut granted = Granted::default();
    let workspace = asked.workspace;
    grant_aws(query, deps, asked, &mut granted).await?;
    for (number, aws) in open_profiles(query, deps, asked).await? {
        let one = used(asked, Cloud::Aws, &number, aws.role.map(|role| role.role_arn), None);
        if !granted.used.contains(&one) {
            granted.used.push(one);
        }
    }
    if let Some(id) = &workspace.azure_subscription_id {
        grant_azure(query, deps, asked, id, &mut granted).await?;
    }
    if let Some(id) = &workspace.gcp_project_id {
        grant_gcp(query, deps, asked, id, &mut granted).await?;
    }
    if let Some(id) = workspace.cluster_id {
        grant_cluster(query, deps, asked, id, &mut granted).await?;
    }
    Ok(granted)
}

/// The account ID and the credentials of each of the workspace's named profiles. [`for_attempt`] lists their use.
pub(crate) async fn open_profiles(
    query: &impl Query,
    deps: &Deps,
    asked: Asked<'_>,
) -> Result<Vec<(String, AwsCredentials)>, CredentialsError> {
    let profiles = asked.workspace.options.aws_profiles.clone();
    // The workspace's own account may have changed since they were linked.
    aws_profiles::check_default(asked.workspace, &profiles)
        .map_err(|why| CredentialsError::Unusable { account: "the AWS profiles".into(), why })?;
    let mut opened = Vec::new();
    for (name, number) in profiles {
        let account = require(query, asked.workspace.business_unit_id, &number).await?;
        let aws = aws_credentials(query, deps, asked, &account).await?;
        opened.push((number, AwsCredentials { profile: Some(name), ..aws }));
    }
    Ok(opened)
}

/// The AWS account whose credentials the workspace's runs get.
pub(crate) fn aws_number(workspace: &Workspace) -> Option<&str> {
    let place = Some(workspace.aws_account_id.as_str()).filter(|account| *account != GLOBAL);
    workspace.state_aws_account_id.as_deref().or(place)
}

/// Records that an executor got them: one entry for each account. The last statements of the trade.
pub(crate) async fn record_use(
    tx: &Tx<'_>,
    asked: Asked<'_>,
    executor: ExecutorId,
    used: &[UsedCredential],
) -> Result<(), DbError> {
    for one in used.iter().filter(|one| one.missing.is_none()) {
        let resource_type = match one.cloud {
            Cloud::Aws => Aws::RESOURCE,
            Cloud::Azure => Azure::RESOURCE,
            Cloud::Gcp => Gcp::RESOURCE,
            Cloud::Kubernetes => Kubernetes::RESOURCE,
        };
        let details = json!({ "phase": one.phase, "role_arn": one.role_arn, "executor_id": executor });
        let unit = Some(asked.workspace.business_unit_id);
        let entry =
            Entry::new(unit, Actor::System, Action::CredentialsUse, resource_type, &one.account, details)
                .in_workspace(asked.workspace.id)
                .in_run(asked.run_id);
        audit::service::record(tx, &entry).await?;
    }
    Ok(())
}

async fn grant_aws(
    query: &impl Query,
    deps: &Deps,
    asked: Asked<'_>,
    granted: &mut Granted,
) -> Result<(), CredentialsError> {
    let Some(number) = aws_number(asked.workspace) else { return Ok(()) };
    let unit = asked.workspace.business_unit_id;
    let Some(account) = store::find_by_key(query, unit, number).await? else {
        let missing =
            "this AWS account is not registered in the business unit, so the run gets no AWS credentials";
        granted.used.push(used(asked, Cloud::Aws, number, None, Some(missing)));
        return Ok(());
    };
    let credentials = aws_credentials(query, deps, asked, &account).await?;
    let role_arn = credentials.role.as_ref().map(|role| role.role_arn.clone());
    granted.used.push(used(asked, Cloud::Aws, number, role_arn, None));
    granted.aws = Some(credentials);
    granted.environment.extend(account.access.login.into_iter().flat_map(|login| login.endpoints));
    Ok(())
}

async fn aws_credentials(
    query: &impl Query,
    deps: &Deps,
    asked: Asked<'_>,
    account: &Stored<Aws>,
) -> Result<AwsCredentials, CredentialsError> {
    let unit = business_units::service::find_slug(query, asked.workspace.business_unit_id).await?;
    let session = AwsSession {
        phase: asked.phase,
        name: format!("plumbline-{}", asked.run_id),
        tags: session_tags(&unit.unwrap_or_default(), asked.workspace.id, asked.run_id, asked.phase),
        wall_clock: wall_clock(deps, asked.phase),
        region: Some(asked.workspace.region.clone()).filter(|region| aws::is_region(region)),
    };
    open_aws(deps, account, session)
}

/// What an account is entered for.
pub(super) struct AwsSession {
    /// Chooses the role.
    pub(super) phase: RunPhase,
    pub(super) name: String,
    pub(super) tags: BTreeMap<String, String>,
    /// A session is of no use after its attempt.
    pub(super) wall_clock: Duration,
    /// `None`: the account's own.
    pub(super) region: Option<String>,
}

/// The time limit of a run's phase.
pub(super) fn wall_clock(deps: &Deps, phase: RunPhase) -> Duration {
    match phase {
        RunPhase::Plan => deps.limits.plan_wall_clock,
        RunPhase::Apply => deps.limits.apply_wall_clock,
    }
}

/// The duration of a role session for work with this time limit.
pub(super) fn session_seconds(fields: &aws::AwsFields, wall_clock: Duration) -> i32 {
    /// The shortest session that STS takes.
    const SECONDS_MIN: i32 = 900;
    let longest = i32::try_from(wall_clock.as_secs()).unwrap_or(i32::MAX).max(SECONDS_MIN);
    fields.session_duration_seconds.min(longest)
}

pub(super) fn open_aws(
    deps: &Deps,
    account: &Stored<Aws>,
    session: AwsSession,
) -> Result<AwsCredentials, CredentialsError> {
    account.access.check_expiry().map_err(|why| unusable::<Aws>(&account.key, why))?;
    let keys = open(deps, account)?;
    let fields = &account.fields;
    if fields.oidc_audience.is_some() {
        require_issuer::<Aws>(deps, &account.key)?;
    }
    let role_arn = match session.phase {
        RunPhase::Plan => fields.plan_role_arn.clone(),
        RunPhase::Apply => fields.apply_role_arn.clone(),
    };
    let role = role_arn.map(|role_arn| AwsRole {
        role_arn,
        external_id: account.access.external_id.clone(),
        session_name: session.name,
        duration_seconds: session_seconds(fields, session.wall_clock),
        session_policy: fields.session_policy.as_ref().map(ToString::to_string),
        tags: session.tags,
    });
    Ok(AwsCredentials {
        keys,
        role,
        web_identity: fields.oidc_audience.is_some(),
        sts_region: fields.default_region.clone(),
        region: session.region.unwrap_or_else(|| fields.default_region.clone()),
        profile: fields.aws_profile_name.clone(),
    })
}

/// What policies of the account can ask for, and its own log shows. None of it can change while the run lives.
pub(crate) fn session_tags(
    unit_slug: &str,
    workspace: WorkspaceId,
    run: RunId,
    phase: RunPhase,
) -> BTreeMap<String, String> {
    let phase = match phase {
        RunPhase::Plan => "plan",
        RunPhase::Apply => "apply",
    };
    [
        ("plumbline:unit", unit_slug.to_owned()),
        ("plumbline:workspace", workspace.to_string()),
        ("plumbline:run", run.to_string()),
        ("plumbline:phase", phase.to_owned()),
    ]
    .map(|(key, value)| (key.to_owned(), value))
    .into()
}

async fn grant_azure(
    query: &impl Query,
    deps: &Deps,
    asked: Asked<'_>,
    id: &str,
    granted: &mut Granted,
) -> Result<(), CredentialsError> {
    let subscription = require::<Azure>(query, asked.workspace.business_unit_id, id).await?;
    let way_in = match open(deps, &subscription)? {
        Some(secret) => {
            granted.secrets.push(secret.expose().to_owned());
            ("ARM_CLIENT_SECRET", secret.expose().to_owned())
        }
        None => {
            require_issuer::<Azure>(deps, id)?;
            granted.token_files.push(TokenFile::Azure);
            ("ARM_USE_OIDC", "true".to_owned())
        }
    };
    granted.used.push(used(asked, Cloud::Azure, id, None, None));
    let fields = subscription.fields;
    granted.environment.extend(
        [
            ("ARM_SUBSCRIPTION_ID", subscription.key),
            ("ARM_TENANT_ID", fields.tenant_id),
            (AZURE_CLIENT_ID, fields.client_id),
            way_in,
        ]
        .map(|(name, value)| (name.to_owned(), value)),
    );
    Ok(())
}

async fn grant_gcp(
    query: &impl Query,
    deps: &Deps,
    asked: Asked<'_>,
    id: &str,
    granted: &mut Granted,
) -> Result<(), CredentialsError> {
    let project = require::<Gcp>(query, asked.workspace.business_unit_id, id).await?;
    match (open(deps, &project)?, project.fields.workload_identity_provider) {
        (Some(key), _) => {
            granted.secrets.push(key.private_key().to_owned());
            granted.environment.insert("GOOGLE_CREDENTIALS".into(), key.to_json());
        }
        (None, Some(workload_identity_provider)) => {
            require_issuer::<Gcp>(deps, id)?;
            let client_email = project.access.client_email;
            granted.token_files.push(TokenFile::Gcp { workload_identity_provider, client_email });
        }
        (None, None) => return Err(unusable::<Gcp>(id, "it has no key and no workload identity provider")),
    }
    granted.used.push(used(asked, Cloud::Gcp, id, None, None));
    granted.environment.extend(
        [("GOOGLE_PROJECT", project.key), ("GOOGLE_REGION", project.fields.default_region)]
            .map(|(name, value)| (name.to_owned(), value)),
    );
    Ok(())
}

pub(super) async fn open_cluster(
    query: &impl Query,
    deps: &Deps,
    scope: Scope,
    id: ClusterId,
) -> Result<(Stored<Kubernetes>, Kubeconfig), CredentialsError> {
    let cluster =
        store::find(query, scope, id.0).await?.ok_or_else(|| gone::<Kubernetes>(&id.to_string()))?;
    let kubeconfig = open::<Kubernetes>(deps, &cluster)?;
    // The row holds what the settings of its last edit allowed.
    let checked = kubeconfig.check_again(cluster.fields.allow_insecure_tls);
    checked.map_err(|error| unusable::<Kubernetes>(&cluster.key, error))?;
    Ok((cluster, kubeconfig))
}

async fn grant_cluster(
    query: &impl Query,
    deps: &Deps,
    asked: Asked<'_>,
    id: ClusterId,
    granted: &mut Granted,
) -> Result<(), CredentialsError> {
    let unit = asked.workspace.business_unit_id;
    let (cluster, kubeconfig) = open_cluster(query, deps, Scope::One(unit), id).await?;
    let eks = match (&cluster.fields.aws_account_id, kubeconfig.eks_cluster_name()) {
        (Some(number), Some(cluster_name)) => {
            let account = require(query, unit, number).await?;
            let aws = aws_credentials(query, deps, asked, &account).await?;
            let role_arn = aws.role.as_ref().map(|role| role.role_arn.clone());
            granted.used.push(used(asked, Cloud::Aws, number, role_arn, None));
            Some(EksAccess { cluster_name: cluster_name.to_owned(), aws })
        }
        _ => None,
    };
    granted.used.push(used(asked, Cloud::Kubernetes, &cluster.fields.name, None, None));
    granted.secrets.extend(kubeconfig.secrets().into_iter().map(str::to_owned));
    let (kubeconfig, default_namespace) = (kubeconfig.to_json(), cluster.fields.default_namespace);
    granted.cluster = Some(ClusterAccess { kubeconfig, default_namespace, eks });
    Ok(())
}

fn used(
    asked: Asked<'_>,
    cloud: Cloud,
    account: &str,
    role_arn: Option<String>,
    missing: Option<&str>,
) -> UsedCredential {
    UsedCredential {
        phase: asked.phase,
        cloud,
        account: account.to_owned(),
        role_arn,
        missing: missing.map(str::to_owned),
    }
}

/// The account with this key, which a foreign key references.
pub(super) async fn require<K: Kind>(
    query: &impl Query,
    unit: BusinessUnitId,
    key: &str,
) -> Result<Stored<K>, CredentialsError> {
    store::find_by_key(query, unit, key).await?.ok_or_else(|| gone::<K>(key))
}

pub(super) fn open<K: Kind>(deps: &Deps, account: &Stored<K>) -> Result<K::Secret, CredentialsError> {
    K::open(deps, account).map_err(|error| match error {
        SealError::Key(error) => error.into(),
        SealError::Unreadable(why) => unusable::<K>(&account.key, format!("they cannot be decrypted: {why}")),
    })
}

pub(super) fn require_issuer<K: Kind>(deps: &Deps, key: &str) -> Result<(), CredentialsError> {
    let issuer = issuer_keys::service::issuer(deps);
    issuer.map(drop).map_err(|off| unusable::<K>(key, format!("the account uses OIDC, but {off}")))
}

fn gone<K: Kind>(key: &str) -> CredentialsError {
    unusable::<K>(key, "it is no longer registered")
}

pub(super) fn unusable<K: Kind>(key: &str, why: impl ToString) -> CredentialsError {
    CredentialsError::Unusable { account: format!("{} {key}", K::NOUN), why: why.to_string() }
}

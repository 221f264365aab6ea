//! Identity tokens for attempts of runs, inventory scans and catalog instances: their claims, and who gets one.

use std::collections::BTreeMap;

use chrono::{DateTime, Utc};
use serde::Serialize;
use serde_json::{Value, json};
use uuid::Uuid;

use crate::Deps;
use crate::delivery::runs;
use crate::delivery::runs::origin::Source;
use crate::formats::assets::AssetProvider;
use crate::formats::ids::{BusinessUnitId, ClusterId, ExecutorId, InstanceId, RunId, WorkspaceId};
use crate::formats::protocol::IdentityTokenRequest;
use crate::formats::protocol::{IdentityToken, Operation, TokenFor};
use crate::platform::access::{Actor, Scope};
use crate::platform::attempts::{ExecutorCaller, InstanceCaller, InventoryCaller};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::profiles;
use crate::platform::tasks::{self, Lease, LiveLease};
use crate::state_backend::inventory::scans;
use crate::targets::cloud_accounts::aws::{BRANCH_TAG, branch_tag};
use crate::targets::cloud_accounts::trusting::{Trusting, trusting, trusting_account, trusting_cluster};
use crate::targets::cloud_accounts::{credentials, instance_access, keyless_access};
use crate::targets::issuer_keys::{
    IssuerError, TOKEN_AGE_MAX, instance_subject, inventory_subject, phase_word, service, signing,
    state_check_subject, subject,
};
use crate::targets::pools;
use crate::targets::workspaces::{self, Workspace};

/// The `phase` claim of work on an instance. It differs from a run's, so that no condition on a run's phase matches.
const INSTANCE_PHASE: &str = "instance";

/// The claims of a token. Trust policies may rely on `sub`; names can change.
#[derive(Debug, Serialize)]
struct Claims<'a> {
    iss: String,
    aud: &'a str,
    iat: i64,
    nbf: i64,
    exp: i64,
    jti: Uuid,
    #[serde(flatten)]
    identity: &'a Identity,
    /// Session tags, where the token is for AWS.
    #[serde(rename = "https://aws.amazon.com/tags", skip_serializing_if = "Option::is_none")]
    aws_tags: Option<Value>,
}

/// The claims that identify the attempt.
#[derive(Debug, Serialize)]
struct Identity {
    sub: String,
    business_unit_id: BusinessUnitId,
    business_unit: String,
    #[serde(flatten)]
    run: Option<RunClaims>,
    #[serde(flatten)]
    instance: Option<InstanceClaims>,
    phase: &'static str,
}

#[derive(Debug, Serialize)]
struct RunClaims {
    workspace_id: WorkspaceId,
    workspace: String,
    environment: String,
    branch: String,
    run_id: RunId,
    executor_profile: String,
    agent_pool: String,
}

#[derive(Debug, Serialize)]
struct InstanceClaims {
    service: String,
    operation: Operation,
    instance_id: InstanceId,
    /// The unit that ordered the instance.
    instance_business_unit_id: BusinessUnitId,
}

/// A token to be issued.
struct Grant {
    executor_id: ExecutorId,
    lease: Lease,
    account: Trusting,
    identity: Identity,
    session_tags: BTreeMap<String, String>,
    /// A token that is not renewed lasts until the attempt times out, because a provider may first use it hours later.
    is_renewed: bool,
}

/// A token of a run's attempt for an account that trusts the issuer, or for an audience that an admin gave the workspace.
/// The caller never chooses the audience.
#[plumbline_macros::boxed]
pub async fn issue(
    deps: &Deps,
    caller: &ExecutorCaller,
    request: &IdentityTokenRequest,
) -> Result<IdentityToken, IssuerError> {
    let issuer = service::issuer(deps)?;
    if !caller.lease_held {
        return Err(IssuerError::LeaseNotLive);
    }
    let unit = caller.business_unit_id;
    let conn = deps.db.conn().await?;
    let workspace = find_workspace(&conn, caller).await?;
    let account = match (request.wanted, &request.aws_profile, &request.variable) {
        (Some(wanted), None, None) => trusting(&conn, &workspace, wanted).await?,
        (Some(TokenFor::Aws), Some(name), None) => {
            let number = workspace.options.aws_profiles.get(name);
            trusting_account(&conn, unit, AssetProvider::Aws, number.map(String::as_str)).await?
        }
        (None, None, Some(name)) => {
            let audience = workspace.options.identity_tokens.get(name).cloned();
            let (account, resource_type) = (workspace.id.to_string(), "workspace");
            audience.map(|audience| Trusting { audience, account, resource_type, is_aws: false })
        }
        _ => None,
    };
    let account = account.ok_or(IssuerError::NoAccount)?;
    let slug = business_units::service::find_slug(&conn, unit).await?.unwrap_or_default();
    let branch = runs::service::find_branch(&conn, unit, caller.run_id).await?.unwrap_or_default();
    let placement = runs::service::get_placement(&conn, caller.run_id).await?;
    let sub = match runs::service::find_stored(&conn, caller.run_id).await? {
        Some(stored) if stored.run.source() == Source::StateCheck => state_check_subject(unit),
        _ => subject(unit, workspace.id, caller.phase),
    };
    drop(conn);
    let mut session_tags = credentials::session_tags(&slug, workspace.id, caller.run_id, caller.phase);
    session_tags.insert(BRANCH_TAG.into(), branch_tag(&branch));
    let identity = Identity {
        sub,
        business_unit_id: unit,
        business_unit: slug,
        run: Some(RunClaims {
            workspace_id: workspace.id,
            workspace: workspace.name.clone(),
            environment: workspace.environment.clone(),
            branch,
            run_id: caller.run_id,
            executor_profile: placement.profile.unwrap_or_else(|| profiles::DEFAULT.to_owned()),
            agent_pool: placement.pool.unwrap_or_else(|| pools::NONE.to_owned()),
        }),
        instance: None,
        phase: phase_word(caller.phase),
    };
    let (executor_id, lease) = (caller.executor_id, caller.lease);
    let grant =
        Grant { executor_id, lease, account, identity, session_tags, is_renewed: request.is_renewed() };
    sign(deps, issuer, &grant).await
}

/// A token of a scan's attempt, for the account of its scope only.
#[plumbline_macros::boxed]
pub async fn issue_for_inventory(
    deps: &Deps,
    caller: &InventoryCaller,
    wanted: TokenFor,
) -> Result<IdentityToken, IssuerError> {
    let issuer = service::issuer(deps)?;
    let unit = caller.business_unit_id;
    let conn = deps.db.conn().await?;
    let task = tasks::service::find_held(&conn, caller.lease).await?.ok_or(IssuerError::LeaseNotLive)?;
    let (target, _) = scans::find_open(&conn, &task).await?.ok_or(IssuerError::NoAccount)?;
    let provider = target.source.provider();
    let own = match provider {
        AssetProvider::Aws => TokenFor::Aws,
        AssetProvider::Azure => TokenFor::Azure,
        AssetProvider::Gcp => TokenFor::Gcp,
    };
    let account = trusting_account(&conn, unit, provider, Some(&target.account_id)).await?;
    let account = account.filter(|_| wanted == own).ok_or(IssuerError::NoAccount)?;
    let slug = business_units::service::find_slug(&conn, unit).await?.unwrap_or_default();
    drop(conn);
    let session_tags = keyless_access::session_tags(&slug);
    let identity = Identity {
        sub: inventory_subject(unit),
        business_unit_id: unit,
        business_unit: slug,
        run: None,
        instance: None,
        phase: keyless_access::PHASE,
    };
    let (executor_id, lease) = (caller.executor_id, caller.lease);
    let grant = Grant { executor_id, lease, account, identity, session_tags, is_renewed: true };
    sign(deps, issuer, &grant).await
}

/// A token of an attempt on an instance, for the AWS account of its cluster only. The token names the cluster's business
/// unit, which operates the catalog, and is audited there.
pub(crate) async fn issue_for_instance(
    deps: &Deps,
    caller: &InstanceCaller,
    service_name: String,
    cluster_id: ClusterId,
    wanted: TokenFor,
) -> Result<IdentityToken, IssuerError> {
    let issuer = service::issuer(deps)?;
    let conn = deps.db.conn().await?;
    let found = trusting_cluster(&conn, Scope::All, cluster_id).await?;
    let (operator, account) = found.filter(|_| wanted == TokenFor::Cluster).ok_or(IssuerError::NoAccount)?;
    let slug = business_units::service::find_slug(&conn, operator).await?.unwrap_or_default();
    drop(conn);
    let session_tags = instance_access::session_tags(&slug, caller.instance_id);
    let identity = Identity {
        sub: instance_subject(operator, &service_name, caller.operation),
        business_unit_id: operator,
        business_unit: slug,
        run: None,
        instance: Some(InstanceClaims {
            service: service_name,
            operation: caller.operation,
            instance_id: caller.instance_id,
            instance_business_unit_id: caller.business_unit_id,
        }),
        phase: INSTANCE_PHASE,
    };
    let (executor_id, lease) = (caller.executor_id, caller.lease);
    let grant = Grant { executor_id, lease, account, identity, session_tags, is_renewed: true };
    sign(deps, issuer, &grant).await
}

async fn find_workspace(query: &impl Query, caller: &ExecutorCaller) -> Result<Workspace, IssuerError> {
    let scope = Scope::One(caller.business_unit_id);
    let found = workspaces::service::find(query, scope, caller.workspace_id).await?;
    // A workspace whose run is live is not deleted.
    found.ok_or_else(|| DbError::Row("the active run has no workspace".into()).into())
}

/// Signs the token and audits it, if the lease is live.
async fn sign(deps: &Deps, issuer: String, grant: &Grant) -> Result<IdentityToken, IssuerError> {
    let lease = {
        let conn = deps.db.conn().await?;
        tasks::service::find_live(&conn, grant.lease).await?.ok_or(IssuerError::LeaseNotLive)?
    };
    let (begins, ends) = life(deps, lease, grant.is_renewed);
    let aws_tags = grant.account.is_aws.then(|| {
        let listed: serde_json::Map<String, Value> =
            grant.session_tags.iter().map(|(key, value)| (key.clone(), json!([value]))).collect();
        json!({ "principal_tags": listed })
    });
    let claims = Claims {
        iss: issuer,
        aud: &grant.account.audience,
        iat: begins,
        nbf: begins,
        exp: ends,
        jti: deps.ids.mint(),
        identity: &grant.identity,
        aws_tags,
    };
    let key = signing::signing_key(deps).await?;
    // Signed outside of a transaction, for a KMS may do it, and given out only if the lease is live even then.
    let token = signing::sign(deps, &key, &claims).await?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    tasks::service::lock_live(&tx, grant.lease).await?.ok_or(IssuerError::LeaseNotLive)?;
    record(&tx, grant, &claims, key.id.into()).await?;
    tx.commit().await?;
    Ok(IdentityToken { token, expires_in_seconds: (ends - begins).unsigned_abs() })
}

/// From now to the token's end, in seconds since 1970: never beyond the end of the attempt.
fn life(deps: &Deps, lease: LiveLease, is_renewed: bool) -> (i64, i64) {
    let (now, attempt_end) = (lease.now.timestamp(), lease.attempt_ends_at.timestamp());
    let age = deps.limits.issuer_token_age.min(TOKEN_AGE_MAX).as_secs().cast_signed();
    (now, if is_renewed { attempt_end.min(now + age) } else { attempt_end })
}

async fn record(tx: &Tx<'_>, grant: &Grant, claims: &Claims<'_>, key: Uuid) -> Result<(), DbError> {
    let Grant { account, identity, .. } = grant;
    let mut details = json!({
        "executor_id": grant.executor_id, "phase": identity.phase, "subject": identity.sub,
        "audience": claims.aud, "jti": claims.jti, "issuer_key": key,
        "expires_at": DateTime::<Utc>::from_timestamp(claims.exp, 0),
    });
    if let Some(instance) = &identity.instance {
        details["instance_id"] = json!(instance.instance_id);
    }
    let unit = Some(identity.business_unit_id);
    let entry = Entry::new(
        unit,
        Actor::System,
        Action::IdentityTokenIssue,
        account.resource_type,
        &account.account,
        details,
    )
    .in_workspace(identity.run.as_ref().map(|run| run.workspace_id))
    .in_run(identity.run.as_ref().map(|run| run.run_id));
    audit::service::record(tx, &entry).await
}

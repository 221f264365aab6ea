//! Use cases of repositories: connect, inspect, edit and sync.

use std::time::Duration;

use serde_json::{Value, json};

use super::automation::{self, ConnectedRepository, RepositoryChange, RepositoryView};
use super::{
    ConnectRepository, Delivery, Repository, RepositoryError, deliveries, requests, settings, store, tracked,
};
use crate::Deps;
use crate::delivery::runs::batches::Batch;
use crate::formats::fields::InvalidField;
use crate::formats::forges::{ForgeKind, host_of_key, repository_key};
use crate::formats::ids::{BusinessUnitId, RepositoryId, TaskId};
use crate::formats::notices::{Notice, UNUSED_REPOSITORY, WORKSPACES_OPTED_IN};
use crate::formats::repositories::{LocalRepos, RepoUrl, Transport};
use crate::formats::text::abridge;
use crate::formats::text::is_line;
use crate::platform::access::{AccessError, Ctx, Permission};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::config::{self, registry};
use crate::platform::db::{DbError, Tx};
use crate::platform::page::{Page, PageRequest};
use crate::platform::tasks;
use crate::targets::git_credentials::forge_apis;

const BOTS_MAX: usize = 20;
const LOGIN_CHARS_MAX: usize = 100;
/// Workspaces that a warning names.
const NAMES_MAX: usize = 20;
const NOT_FOUND: RepositoryError = RepositoryError::NotFound("repository");

/// Sets a repository's forge, opts its workspaces in, and queues the task that registers the webhook and runs the first sync.
/// Repeating it is safe. Wake the worker after the commit.
#[plumbline_macros::boxed]
pub async fn connect(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    request: &ConnectRepository,
) -> Result<ConnectedRepository, RepositoryError> {
    ctx.require(Permission::AdministerWorkspaces)?;
    let unit = ctx.unit()?;
    let url = RepoUrl::parse(&request.url, deps.local_repos())
        .map_err(|reason| InvalidField::new("url", reason))?;
    let key = repository_key(&url);
    if !business_units::service::lock(tx, unit).await? {
        return Err(AccessError::UnitArchived.into());
    }
    let id = store::ensure(tx, deps.ids.mint(), unit, &key, url.as_str()).await?;
    link_new_workspaces(tx, unit, id, &key).await?;
    let known = store::find(tx, Some(unit), id).await?.ok_or(NOT_FOUND)?;
    if known.is_replaced() {
        store::clear_forge_id(tx, id).await?;
    }
    let known = known.shown;
    let was_connected = known.version > 1;
    let implied = match url.transport() {
        Transport::Local => Some(ForgeKind::None),
        _ if was_connected => Some(known.forge),
        _ => ForgeKind::of_host(host_of_key(&key)),
    };
    let unknown = || InvalidField::new("forge", "is required for this host: github, forgejo, gitlab or none");
    let forge = request.forge.or(implied).ok_or_else(unknown)?;
    let api_credential_id = request.api_credential_id.or(known.api_credential_id);
    if known.version == 1 && forge != ForgeKind::None {
        store::set_awaits_visibility(tx, id, true).await?;
    }
    let wanted = Repository { url: url.as_str().to_owned(), forge, api_credential_id, ..known };
    let repository = save(tx, deps, &wanted, request.api_credential_id.is_some()).await?;

    let members = Vec::from_iter(tracked::of_repository(tx, id).await?.iter().map(|one| one.id));
    let workspace_ids = request.workspace_ids.clone().unwrap_or_else(|| members.clone());
    if let Some(other) = workspace_ids.iter().find(|id| !members.contains(id)) {
        return Err(
            InvalidField::new("workspace_ids", format!("the repository has no workspace {other}")).into()
        );
    }
    tracked::lock(tx, workspace_ids.clone()).await?;
    let opted_in = tracked::opt_in(tx, &workspace_ids).await?;
    let mut warnings = settings::warnings(tx, &workspace_ids).await?;
    if was_connected && request.workspace_ids.is_none() {
        warnings.extend(opt_in_warning(opted_in).map(|text| Notice::warning(WORKSPACES_OPTED_IN, text)));
    }
    if members.is_empty() {
        let summary = "no workspace uses this repository yet; import some, then connect it again";
        warnings.push(Notice::warning(UNUSED_REPOSITORY, summary));
    }
    let webhook_url = match request.poll_only || forge == ForgeKind::None {
        true => None,
        false => Some(webhook_url(tx, deps, &repository).await?),
    };
    let task_id = enqueue(tx, deps, ctx, &repository, webhook_url.as_deref()).await?;
    let details =
        json!({ "repository": repository, "webhook_url": webhook_url, "workspaces": workspace_ids.len() });
    record(tx, ctx, &repository, Action::RepositoryConnect, details).await?;
    let repository = automation::view(tx, repository).await?;
    Ok(ConnectedRepository { repository, task_id, webhook_url, workspace_ids, warnings })
}

/// An admin who connects again, for example to repair the webhook, may not expect that to opt workspaces in.
fn opt_in_warning(mut names: Vec<String>) -> Option<String> {
    names.sort();
    (!names.is_empty()).then(|| {
        format!(
            "connecting again enabled runs from Git for {}, which pushes and pull requests now plan; to undo that, run \
             `plumb workspace git NAME --disable`",
            abridge(&names, NAMES_MAX)
        )
    })
}

/// One repository.
pub async fn get(deps: &Deps, ctx: &Ctx, id: RepositoryId) -> Result<RepositoryView, RepositoryError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let found = store::find(&conn, ctx.scope.unit(), id).await?.ok_or(NOT_FOUND)?;
    Ok(automation::view(&conn, found.shown).await?)
}

/// Repositories, newest first.
pub async fn list(
    deps: &Deps,
    ctx: &Ctx,
    page: PageRequest,
) -> Result<Page<RepositoryView>, RepositoryError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let rows = store::list(&conn, ctx.scope.unit(), page).await?;
    let Page { items, next_cursor } = Page::from_rows(rows, page.limit, |repository| repository.id.0);
    Ok(Page { items: automation::views(&conn, items).await?, next_cursor })
}

/// Edits a repository. `version` is the one that the caller saw; `None` skips that check.
#[plumbline_macros::boxed]
pub async fn update(
    deps: &Deps,
    ctx: &Ctx,
    id: RepositoryId,
    version: Option<i32>,
    change: RepositoryChange,
) -> Result<RepositoryView, RepositoryError> {
    ctx.require(Permission::AdministerWorkspaces)?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let old = store::lock(&tx, ctx.scope.unit(), id).await?.ok_or(NOT_FOUND)?.shown;
    business_units::service::require_in_use::<RepositoryError>(&tx, ctx, old.business_unit_id).await?;
    if version.is_some_and(|seen| seen != old.version) {
        return Err(RepositoryError::VersionMismatch { actual: old.version });
    }
    check_bots("non_approving_bots", change.non_approving_bots.as_deref().unwrap_or_default())?;
    let wanted = Repository {
        forge: change.forge.unwrap_or(old.forge),
        api_credential_id: change.api_credential_id.unwrap_or(old.api_credential_id),
        allow_forks: change.allow_forks.unwrap_or(old.allow_forks),
        trusted_bots: change.trusted_bots.clone().unwrap_or(old.trusted_bots),
        show_diffs: change.show_diffs.unwrap_or(old.show_diffs),
        ..old
    };
    if change.show_diffs.is_some() {
        store::set_awaits_visibility(&tx, id, false).await?;
    }
    let repository = save(&tx, deps, &wanted, change.api_credential_id.is_some()).await?;
    if change.default_apply_mode.is_some() {
        // Workspaces that exist already must not count as new under the new default.
        link_new_workspaces(&tx, repository.business_unit_id, id, &repository.key).await?;
    }
    let mut details = json!({});
    if change.switch_workspaces {
        let mode = change
            .default_apply_mode
            .flatten()
            .ok_or_else(|| InvalidField::new("switch_workspaces", "needs a default_apply_mode"))?;
        let members = tracked::of_repository(&tx, id).await?;
        if mode != super::ApplyMode::PlanOnly
            && !members.is_empty()
            && members.iter().all(|one| one.apply_mode == super::ApplyMode::PlanOnly)
        {
            let why =
                "every workspace is plan-only, which only `plumb workspace git NAME --apply-mode` changes";
            return Err(InvalidField::new("switch_workspaces", why).into());
        }
        let ids = Vec::from_iter(members.iter().map(|one| one.id).filter(|id| ctx.reaches(*id)));
        let switched = tracked::switch_mode(&tx, ids, mode).await?;
        details["switched_workspace_ids"] = json!(switched);
    }
    let mut batch = Batch::new(deps.ids, repository.business_unit_id);
    let (view, has_reports) = automation::set(&tx, &mut batch, repository, &change).await?;
    batch.finish(&tx).await?;
    details["repository"] = json!(view);
    record(&tx, ctx, &view.repository, Action::RepositoryUpdate, details).await?;
    tx.commit().await?;
    if has_reports {
        deps.waker.wake(Duration::ZERO).await;
    }
    Ok(view)
}

/// Queues a sync. The task's result has `runs_started` and `error`. Wake the worker after the commit.
#[plumbline_macros::boxed]
pub async fn request_sync(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    id: RepositoryId,
) -> Result<TaskId, RepositoryError> {
    ctx.require(Permission::PlanRuns)?;
    let repository = store::lock(tx, ctx.scope.unit(), id).await?.ok_or(NOT_FOUND)?.shown;
    business_units::service::require_in_use::<RepositoryError>(tx, ctx, repository.business_unit_id).await?;
    link_new_workspaces(tx, repository.business_unit_id, id, &repository.key).await?;
    Ok(enqueue(tx, deps, ctx, &repository, None).await?)
}

/// Webhook deliveries of the last 30 days, newest first.
pub async fn list_deliveries(
    deps: &Deps,
    ctx: &Ctx,
    repository: Option<RepositoryId>,
    page: PageRequest,
) -> Result<Page<Delivery>, RepositoryError> {
    ctx.require(Permission::Read)?;
    let rows = deliveries::list(&deps.db.conn().await?, ctx.scope.unit(), repository, page).await?;
    Ok(Page::from_rows(rows, page.limit, |delivery| delivery.id.0))
}

/// Links the workspaces of a repository that the sweep has not reached yet. The caller has locked the repository.
async fn link_new_workspaces(
    tx: &Tx<'_>,
    unit: BusinessUnitId,
    id: RepositoryId,
    key: &str,
) -> Result<(), DbError> {
    for (_, url, ids) in tracked::unlinked(tx, Some(unit)).await? {
        if RepoUrl::parse(&url, LocalRepos::Allowed).is_ok_and(|url| repository_key(&url) == key) {
            tracked::link(tx, &ids, &url, Some(id)).await?;
        }
    }
    Ok(())
}

async fn save(
    tx: &Tx<'_>,
    deps: &Deps,
    new: &Repository,
    checks_credential: bool,
) -> Result<Repository, RepositoryError> {
    let url =
        RepoUrl::parse(&new.url, LocalRepos::Allowed).map_err(|reason| InvalidField::new("url", reason))?;
    if new.forge != ForgeKind::None && url.transport() == Transport::Local {
        return Err(InvalidField::new("forge", "must be none for a local repository").into());
    }
    check_bots("trusted_bots", &new.trusted_bots)?;
    if let Some(id) = new.api_credential_id.filter(|_| checks_credential)
        && !forge_apis::can_serve(tx, deps, new.business_unit_id, &url, id).await?
    {
        let reason =
            "must be a token or GitHub App credential of this business unit for the repository's host";
        return Err(InvalidField::new("api_credential_id", reason).into());
    }
    store::update(tx, new).await?;
    Ok(store::find(tx, None, new.id).await?.ok_or(NOT_FOUND)?.shown)
}

fn check_bots(field: &'static str, logins: &[String]) -> Result<(), InvalidField> {
    if logins.len() > BOTS_MAX || !logins.iter().all(|login| is_line(login, LOGIN_CHARS_MAX)) {
        return Err(InvalidField::new(field, "must list at most 20 logins of at most 100 characters"));
    }
    Ok(())
}

async fn webhook_url(tx: &Tx<'_>, deps: &Deps, repository: &Repository) -> Result<String, RepositoryError> {
    let (unit, secret) = (repository.business_unit_id, &registry::WEBHOOK_SECRET);
    if !config::service::shown_of_unit(tx, unit, &[secret]).await?.has(secret) {
        let reason =
            "a webhook needs the secret of the webhook integration; set it first, or rely on polling";
        return Err(InvalidField::new("poll_only", reason).into());
    }
    let slug = business_units::service::find_slug(tx, unit).await?.ok_or(NOT_FOUND)?;
    Ok(format!("{}/api/v1/webhooks/{}/{slug}", deps.public_url, repository.forge))
}

async fn enqueue(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    repository: &Repository,
    webhook_url: Option<&str>,
) -> Result<TaskId, DbError> {
    let mut task = requests::sync_task(repository.business_unit_id, repository.id);
    // A queued poll has a lower priority and would not register the webhook.
    task.dedupe_key += &format!(":requested:{}", webhook_url.unwrap_or_default());
    task.payload = json!({ "webhook_url": webhook_url });
    (task.requested_by, task.traceparent) = (ctx.actor.user_id(), ctx.traceparent.clone());
    Ok(tasks::service::enqueue(tx, deps.ids, &task).await?.task_id())
}

async fn record(
    tx: &Tx<'_>,
    ctx: &Ctx,
    repository: &Repository,
    action: Action,
    details: Value,
) -> Result<(), DbError> {
    let unit = Some(repository.business_unit_id);
    let entry = Entry::new(unit, ctx.actor.clone(), action, "repository", repository.id, details);
    audit::service::record(tx, &entry).await
}

//! Asking for a look into a repository, or for an import. Both are short tasks: the caller reads their result.

use serde::{Deserialize, Serialize};
use serde_json::json;
use uuid::Uuid;

use super::dependencies::UPSTREAM_MAX;
use super::places::clouds_of;
use super::selectors::{Selectors, VALUES_MAX, WORKSPACE};
use super::{DiscoverRequest, ImportEntry, ImportRequest};
use crate::Deps;
use crate::formats::ids::{BusinessUnitId, ClusterId, TaskId};
use crate::formats::inputs::check_trigger_paths;
use crate::formats::text_files::trim_token;
use crate::formats::variables::environment::check_name;
use crate::platform::access::{Actor, Ctx, Permission};
use crate::platform::adapters::GitLogin;
use crate::platform::audit::{self, Action, Entry};
use crate::platform::db::Tx;
use crate::platform::secrets::{Domain, Place, SealError, SecretText};
use crate::platform::tasks::{self, NewTask, TaskKind};
use crate::targets::workspaces::assignments::{self, PathAssignment};
use crate::targets::workspaces::variants::VARIABLES_MAX;
use crate::targets::workspaces::variants::check_value;
use crate::targets::workspaces::{
    InvalidField, NewWorkspace, RepoUrl, Settings, Tool, WorkspaceError, WorkspaceKind, check_branch,
    check_working_dir, imports,
};

/// Entries that one import takes at most.
const ENTRIES_MAX: usize = super::CANDIDATES_MAX;
const USERNAME_CHARS_MAX: usize = 255;
const TOKEN_BYTES_MAX: usize = 4096;
/// What forges take as the name beside a token.
const DEFAULT_USERNAME: &str = "x-access-token";

/// What the task needs. The login is sealed, bound to the task's subject.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Payload {
    pub repo_url: String,
    #[serde(rename = "ref")]
    pub reference: Option<String>,
    pub login_sealed: Option<String>,
    /// The login was removed, some time after the task had finished: its replay fails and says so.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub login_removed: bool,
    pub entries: Option<Vec<ImportEntry>>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub ignore_atlantis: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub keep_backend: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub include_new: bool,
    /// For the Helm workspaces whose entries specify no cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster_id: Option<ClusterId>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub assignments: Vec<PathAssignment>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub accept_proposed: bool,
    #[serde(default, skip_serializing_if = "Selectors::is_empty")]
    pub each: Selectors,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub state_check_id: Option<Uuid>,
    /// Who asked, for the audit entries of what the task makes.
    pub actor: Actor,
}

#[derive(Serialize, Deserialize)]
struct SealedLogin {
    username: String,
    #[serde(serialize_with = "crate::platform::secrets::exposed")]
    token: SecretText,
}

/// Queues the search for the candidates of a repository.
#[plumbline_macros::boxed]
pub async fn start_discovery(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    request: DiscoverRequest,
) -> Result<TaskId, WorkspaceError> {
    let DiscoverRequest {
        repo_url,
        reference,
        username,
        token,
        assignments,
        accept_proposed,
        each,
        ignore_atlantis,
        entries,
        state_check_id,
    } = request;
    let asked = ImportRequest {
        repo_url,
        reference,
        username,
        token,
        entries,
        state_check_id,
        cluster_id: None,
        keep_backend: false,
        include_new: false,
        assignments,
        accept_proposed,
        each,
        ignore_atlantis,
    };
    enqueue(tx, deps, ctx, TaskKind::RepositoryDiscover, asked).await
}

/// Queues the import of the named directories, or of all candidates.
#[plumbline_macros::boxed]
pub async fn start_import(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    request: ImportRequest,
) -> Result<TaskId, WorkspaceError> {
    enqueue(tx, deps, ctx, TaskKind::WorkspaceImport, request).await
}

/// The settings that an entry or a candidate asks for, before they are checked.
pub(crate) fn settings_for(entry: ImportEntry, repo_url: &str, repo_ref: &str) -> NewWorkspace {
    let global = || "global".to_owned();
    // Taken only if they are registered, when the workspace is stored.
    let (azure_subscription_id, gcp_project_id) = clouds_of(&entry.path);
    NewWorkspace {
        name: entry.name.unwrap_or_else(|| "workspace".into()),
        environment: entry.environment.unwrap_or_else(|| "dev".into()),
        repo_url: repo_url.to_owned(),
        kind: entry.kind.unwrap_or(WorkspaceKind::Terraform),
        aws_account_id: entry.aws_account_id.unwrap_or_else(global),
        region: entry.region.unwrap_or_else(global),
        repo_ref: repo_ref.to_owned(),
        tf_working_dir: entry.path,
        var_files: entry.var_files.unwrap_or_default(),
        terraform_workspace: entry.terraform_workspace,
        tool: entry.tool.unwrap_or(Tool::Terraform),
        tool_version: entry.tool_version,
        azure_subscription_id: entry.azure_subscription_id.or(azure_subscription_id),
        gcp_project_id: entry.gcp_project_id.or(gcp_project_id),
        cluster_id: entry.cluster_id,
        ..NewWorkspace::default()
    }
}

impl Payload {
    /// The login that came with the request.
    pub(super) fn open_login(&self, deps: &Deps, subject: Uuid) -> Result<Option<GitLogin>, SealError> {
        if self.login_removed {
            return Err(SealError::Unreadable(
                "it was deleted after the task finished; submit a new request",
            ));
        }
        let Some(sealed) = &self.login_sealed else { return Ok(None) };
        let opened = deps.keys.open(Domain::Git, place(subject), sealed)?;
        let login: SealedLogin = serde_json::from_str(&opened)
            .map_err(|_| SealError::Unreadable("it is not a valid Git login"))?;
        Ok(Some(GitLogin::Password { username: login.username, token: login.token }))
    }
}

async fn enqueue(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    kind: TaskKind,
    mut asked: ImportRequest,
) -> Result<TaskId, WorkspaceError> {
    ctx.require(Permission::AdministerWorkspaces)?;
    let unit = ctx.unit()?;
    let repository = RepoUrl::parse(&asked.repo_url, deps.local_repos())
        .map_err(|reason| InvalidField::new("repo_url", reason))?;
    if let Some(reference) = &asked.reference {
        check_branch(reference).map_err(|reason| InvalidField::new("ref", reason))?;
    }
    if let Some(entries) = &asked.entries {
        check_entries(entries, &asked.repo_url, deps)?;
    }
    assignments::check(&mut asked.assignments)?;
    for variant in asked.entries.iter().flatten().filter_map(|entry| entry.variant.clone()) {
        for (name, value) in variant.variables {
            asked.each.entry(name).or_default().insert(value);
        }
    }
    check_selectors(&asked.each).map_err(|reason| InvalidField::new("each", reason))?;
    check_clusters(tx, unit, &asked).await?;
    let subject: Uuid = deps.ids.mint();
    let login_sealed = login(deps, &repository, asked.username, asked.token)?
        .map(|login| seal_login(deps, subject, &login))
        .transpose()?;
    let details = json!({
        "repo_url": repository.as_str(),
        "ref": asked.reference,
        "with_login": login_sealed.is_some(),
        "entries": asked.entries.as_ref().map(Vec::len),
    });
    let payload = Payload {
        repo_url: repository.as_str().to_owned(),
        reference: asked.reference,
        login_sealed,
        login_removed: false,
        entries: asked.entries,
        ignore_atlantis: asked.ignore_atlantis,
        keep_backend: asked.keep_backend,
        include_new: asked.include_new,
        cluster_id: asked.cluster_id,
        assignments: asked.assignments,
        accept_proposed: asked.accept_proposed,
        each: asked.each,
        state_check_id: asked.state_check_id,
        actor: ctx.actor.clone(),
    };
    let mut task = NewTask::new(kind, unit, subject, format!("{}:{subject}", kind.as_str()));
    task.payload = json!(payload);
    task.traceparent = ctx.traceparent.clone();
    task.requested_by = Some(ctx.person()?);
    let task_id = tasks::service::enqueue(tx, deps.ids, &task).await?.task_id();
    let action = match kind {
        TaskKind::WorkspaceImport => Action::WorkspaceImport,
        _ => Action::RepositoryDiscover,
    };
    let entry = Entry::new(Some(unit), ctx.actor.clone(), action, "task", task_id, details);
    audit::service::record(tx, &entry).await?;
    Ok(task_id)
}

fn check_selectors(selectors: &Selectors) -> Result<(), String> {
    if selectors.len() > VARIABLES_MAX
        || selectors.values().any(|values| !(1..=VALUES_MAX).contains(&values.len()))
    {
        return Err(format!(
            "must have at most {VARIABLES_MAX} variables, each with 1 to {VALUES_MAX} values"
        ));
    }
    selectors.keys().filter(|name| *name != WORKSPACE).try_for_each(|name| check_name(name))?;
    selectors.values().flatten().try_for_each(|value| check_value(value))
}

async fn check_clusters(
    tx: &Tx<'_>,
    unit: BusinessUnitId,
    asked: &ImportRequest,
) -> Result<(), WorkspaceError> {
    const REASON: &str = "is not registered in this business unit";
    let entries = asked.entries.as_deref().unwrap_or_default();
    let ids: Vec<ClusterId> =
        entries.iter().filter_map(|entry| entry.cluster_id).chain(asked.cluster_id).collect();
    if ids.is_empty() {
        return Ok(());
    }
    let registered = imports::registered_clusters(tx, unit, ids).await?;
    let is_unknown = |id: Option<ClusterId>| id.is_some_and(|id| !registered.contains(&id));
    if is_unknown(asked.cluster_id) {
        return Err(InvalidField::new("cluster_id", REASON).into());
    }
    match entries.iter().position(|entry| is_unknown(entry.cluster_id)) {
        Some(at) => Err(InvalidField::new("entries", format!("{at}.cluster_id: {REASON}")).into()),
        None => Ok(()),
    }
}

fn seal_login(deps: &Deps, subject: Uuid, login: &SealedLogin) -> Result<String, SealError> {
    let text = SecretText::new(serde_json::to_string(login).expect("plain text is JSON"));
    deps.keys.seal(Domain::Git, place(subject), &text)
}

fn place(subject: Uuid) -> Place {
    Place { table: "tasks", column: "payload", row: subject }
}

/// A login that Git's line protocol can carry, for a transport that keeps it secret.
fn login(
    deps: &Deps,
    repository: &RepoUrl,
    username: Option<String>,
    token: Option<SecretText>,
) -> Result<Option<SealedLogin>, InvalidField> {
    let Some(token) = token else {
        return match username {
            Some(_) => Err(InvalidField::new("username", "requires token to be set")),
            None => Ok(None),
        };
    };
    // On one machine the wire is the machine's own.
    let encrypted = repository.as_str().starts_with("https://");
    let local_wire = deps.allow_private_addresses && repository.as_str().starts_with("http://");
    if !encrypted && !local_wire {
        return Err(InvalidField::new("token", "can only be used with an https repository URL"));
    }
    let token = SecretText::new(trim_token(&token).to_owned());
    let plain = |text: &str| !text.is_empty() && !text.chars().any(char::is_control);
    let username = username.unwrap_or_else(|| DEFAULT_USERNAME.into());
    if !plain(&username) || username.chars().count() > USERNAME_CHARS_MAX {
        return Err(InvalidField::new("username", "must be 1 to 255 characters, without control characters"));
    }
    if !plain(&token) || token.len() > TOKEN_BYTES_MAX {
        return Err(InvalidField::new("token", "must be 1 to 4,096 bytes, without control characters"));
    }
    Ok(Some(SealedLogin { username, token }))
}

/// Every field as strictly as when a workspace is made.
fn check_entries(entries: &[ImportEntry], repo_url: &str, deps: &Deps) -> Result<(), InvalidField> {
    if entries.is_empty() || entries.len() > ENTRIES_MAX {
        return Err(InvalidField::new("entries", "must have 1 to 1,000 entries; omit it to import all"));
    }
    for (at, entry) in entries.iter().enumerate() {
        Settings::validate(settings_for(entry.clone(), repo_url, "main"), deps.local_repos()).map_err(
            |wrong| match wrong.field {
                "repo_url" => wrong,
                "tf_working_dir" => InvalidField::new("entries", format!("{at}.path: {}", wrong.reason)),
                field => InvalidField::new("entries", format!("{at}.{field}: {}", wrong.reason)),
            },
        )?;
        let invalid = |reason: String| InvalidField::new("entries", format!("{at}.{reason}"));
        for (field, id) in [
            ("gcp_project_id", &entry.gcp_project_id),
            ("azure_subscription_id", &entry.azure_subscription_id),
        ] {
            id.as_deref()
                .map(assignments::check_link)
                .transpose()
                .map_err(|reason| invalid(format!("{field}: {reason}")))?;
        }
        if let Some(variant) = &entry.variant {
            check_working_dir(&entry.path)
                .map_err(String::from)
                .and_then(|path| variant.check(&path))
                .map_err(|reason| invalid(format!("variant: {reason}")))?;
        }
        check_trigger_paths(entry.trigger_paths.as_deref().unwrap_or_default())
            .map_err(|reason| invalid(format!("trigger_paths: {reason}")))?;
        if entry.depends_on.as_ref().is_some_and(|names| names.len() > UPSTREAM_MAX) {
            return Err(invalid(format!("depends_on: must list at most {UPSTREAM_MAX} workspaces")));
        }
    }
    Ok(())
}

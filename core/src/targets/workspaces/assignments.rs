//! Sets the environment, account and region of many workspaces by path: at import, or for existing workspaces.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::selections::{Selections, Shift};
use super::writes::{self, Edit};
use super::{
    InvalidField, RepoUrl, Workspace, WorkspaceChange, WorkspaceError, imports, patterns, rules, store,
};
use crate::Deps;
use crate::formats::ids::WorkspaceId;
use crate::platform::access::{Ctx, Permission};
use crate::platform::business_units;

const ASSIGNMENTS_MAX: usize = 100;
/// Workspaces that one request changes at most.
const WORKSPACES_MAX: usize = 1000;
const FIELDS: [&str; 5] =
    ["environment", "aws_account_id", "region", "gcp_project_id", "azure_subscription_id"];

/// Settings for the workspaces below a path. Omitted fields are unchanged.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PathAssignment {
    /// A path from the repository root, in which `*` matches any characters within one name. It selects the workspaces
    /// whose directory, or one of whose var files, is at or below it. `.` selects all.
    pub pattern: String,
    /// Environment. Setting it also confirms a guess.
    pub environment: Option<String>,
    /// 12-digit AWS account ID, or `global`.
    pub aws_account_id: Option<String>,
    /// Region, such as `eu-west-1`, or `global`.
    pub region: Option<String>,
    /// Registered GCP project.
    pub gcp_project_id: Option<String>,
    /// Registered Azure subscription.
    pub azure_subscription_id: Option<String>,
}

/// Request to change existing workspaces by path.
#[derive(Clone, Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AssignRequest {
    /// Only the workspaces of this repository. Default: those of all repositories.
    pub repo_url: Option<String>,
    /// Where several set the same field of a workspace, the last one wins.
    pub assignments: Vec<PathAssignment>,
    /// Reports the changes without storing them.
    #[serde(default)]
    pub dry_run: bool,
    /// Lets a workspace leave approval rules, and lets grants, automation rules and self-approving schedules follow it
    /// into an environment that they do not name.
    #[serde(default)]
    pub confirm_access: bool,
}

/// Result of assigning settings by path.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct Assigned {
    /// The workspaces that changed, or would change, oldest first.
    pub workspaces: Vec<AssignedWorkspace>,
    /// Patterns that select no workspace.
    pub unmatched: Vec<String>,
}

/// The changes to one workspace.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct AssignedWorkspace {
    /// Workspace ID.
    pub id: WorkspaceId,
    /// Workspace name.
    pub name: String,
    /// Git repository URL.
    pub repo_url: String,
    /// Working directory.
    pub path: String,
    /// The settings that change. A guessed environment that is only confirmed has the same `from` and `to`.
    pub changes: Vec<AssignedSetting>,
    /// The grants and rules that it gains or loses, if any.
    #[serde(skip_serializing_if = "Shift::is_empty")]
    pub selectors: Shift,
}

/// One changed setting.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct AssignedSetting {
    /// Name of the workspace's field.
    pub field: String,
    /// Previous setting; null if there was none.
    pub from: Option<String>,
    /// New setting.
    pub to: String,
}

impl PathAssignment {
    pub(crate) fn selects(&self, directory: &str, var_files: &[String]) -> bool {
        let covers_file = |file: &String| {
            let mut path = Vec::new();
            for name in directory.split('/').chain(file.split('/')).filter(|name| *name != ".") {
                if name == ".." {
                    path.pop();
                } else {
                    path.push(name);
                }
            }
            patterns::covers(&self.pattern, &path.join("/"))
        };
        patterns::covers(&self.pattern, directory) || var_files.iter().any(covers_file)
    }
}

/// Validates the assignments, and normalizes their patterns.
pub(crate) fn check(assignments: &mut [PathAssignment]) -> Result<(), InvalidField> {
    if assignments.len() > ASSIGNMENTS_MAX {
        return Err(InvalidField::new("assignments", format!("must have at most {ASSIGNMENTS_MAX} items")));
    }
    for (at, one) in assignments.iter_mut().enumerate() {
        let invalid =
            |field: &str, why: &str| InvalidField::new("assignments", format!("{at}.{field}: {why}"));
        one.pattern = patterns::check(&one.pattern).map_err(|why| invalid("pattern", why))?;
        let checks = [
            one.environment.as_deref().map(super::check_environment),
            one.aws_account_id.as_deref().map(rules::check_account),
            one.region.as_deref().map(rules::check_region),
            one.gcp_project_id.as_deref().map(check_link),
            one.azure_subscription_id.as_deref().map(check_link),
        ];
        if checks.iter().all(Option::is_none) {
            return Err(invalid("pattern", "needs at least one setting"));
        }
        for (field, checked) in FIELDS.iter().zip(checks) {
            checked.transpose().map_err(|why| invalid(field, why))?;
        }
        one.azure_subscription_id.iter_mut().for_each(|id| id.make_ascii_lowercase());
    }
    Ok(())
}

/// Checks the form of a GCP project ID or an Azure subscription ID.
pub(crate) fn check_link(id: &str) -> Result<(), &'static str> {
    let is_valid = id.len() <= 100
        && id.starts_with(|c: char| c.is_ascii_alphanumeric())
        && id.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-.:".contains(&byte));
    if is_valid { Ok(()) } else { Err("must be a project or subscription ID") }
}

/// What the assignments that select a workspace set together.
pub(crate) fn combined(
    assignments: &[PathAssignment],
    directory: &str,
    var_files: &[String],
) -> PathAssignment {
    let selecting = assignments.iter().filter(|one| one.selects(directory, var_files)).cloned();
    selecting.fold(PathAssignment::default(), |earlier, later| PathAssignment {
        pattern: later.pattern,
        environment: later.environment.or(earlier.environment),
        aws_account_id: later.aws_account_id.or(earlier.aws_account_id),
        region: later.region.or(earlier.region),
        gcp_project_id: later.gcp_project_id.or(earlier.gcp_project_id),
        azure_subscription_id: later.azure_subscription_id.or(earlier.azure_subscription_id),
    })
}

/// Changes all selected workspaces or none. A dry run fails where the real request would.
#[plumbline_macros::boxed]
pub async fn assign(deps: &Deps, ctx: &Ctx, request: AssignRequest) -> Result<Assigned, WorkspaceError> {
    ctx.require(Permission::AdministerWorkspaces)?;
    let (unit, local) = (ctx.unit()?, deps.local_repos());
    let AssignRequest { repo_url, mut assignments, dry_run, confirm_access } = request;
    check(&mut assignments)?;
    let repository = repo_url.map(|url| RepoUrl::parse(&url, local)).transpose();
    let repository = repository.map_err(|reason| InvalidField::new("repo_url", reason))?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    business_units::service::require_in_use::<WorkspaceError>(&tx, ctx, unit).await?;
    let mut all = imports::existing(&tx, unit, repository.as_ref().map_or("", RepoUrl::as_str)).await?;
    let selects =
        |one: &PathAssignment, it: &imports::Existing| one.selects(&it.tf_working_dir, &it.var_files);
    all.retain(|(_, it)| {
        (repository.is_none() || it.is_of_repository) && assignments.iter().any(|one| selects(one, it))
    });
    if all.len() > WORKSPACES_MAX {
        return Err(InvalidField::new(
            "assignments",
            "select more than 1,000 workspaces; narrow the patterns",
        )
        .into());
    }
    let unmatched = assignments.iter().filter(|one| !all.iter().any(|(_, it)| selects(one, it)));
    let unmatched = Vec::from_iter(unmatched.map(|one| one.pattern.clone()));
    let (mut workspaces, mut results) = (Vec::new(), Vec::new());
    let selections = Selections::of_unit(&tx, unit).await?;
    // They are ordered by ID, as other transactions lock them.
    for (id, _) in all {
        let Some(before) = store::lock(&tx, ctx.scope, id).await? else { continue };
        let wanted = combined(&assignments, &before.tf_working_dir, &before.var_files);
        let changes = changes(&before, &wanted);
        if changes.is_empty() {
            continue;
        }
        let change = WorkspaceChange {
            environment: wanted.environment,
            aws_account_id: wanted.aws_account_id,
            region: wanted.region,
            gcp_project_id: wanted.gcp_project_id.map(Some),
            azure_subscription_id: wanted.azure_subscription_id.map(Some),
            confirm_access,
            ..WorkspaceChange::default()
        };
        let edit = Edit::new(change, None);
        let mut written = writes::update_locked(&tx, deps, ctx, before, edit, &selections).await?;
        written.details["assigned"] = json!(changes);
        let Workspace { name, repo_url, tf_working_dir: path, .. } = written.workspace.clone();
        let selectors = written.selectors.clone();
        workspaces.push(AssignedWorkspace { id, name, repo_url, path, changes, selectors });
        results.push(written);
    }
    if !dry_run {
        for written in &results {
            written.record(&tx, ctx).await?;
        }
        tx.commit().await?;
    }
    Ok(Assigned { workspaces, unmatched })
}

fn changes(workspace: &Workspace, wanted: &PathAssignment) -> Vec<AssignedSetting> {
    let is_guess = workspace.environment_guessed;
    let (workspace, wanted) = (json!(workspace), json!(wanted));
    let change = |field: &str| {
        let (from, to) = (workspace[field].as_str(), wanted[field].as_str()?);
        (from != Some(to) || (is_guess && field == "environment")).then(|| AssignedSetting {
            field: field.to_owned(),
            from: from.map(str::to_owned),
            to: to.to_owned(),
        })
    };
    FIELDS.into_iter().filter_map(change).collect()
}

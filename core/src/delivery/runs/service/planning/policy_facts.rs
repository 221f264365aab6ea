//! Loads what policies know about a run, for its plan and for a policy test.

use serde_json::{Value, json};

use crate::delivery::gates::service::{Facts, policy_facts};
use crate::delivery::policies::context::RunContext;
use crate::delivery::runs::service::records::variables::pinned_variables;
use crate::delivery::runs::store::{self, StoredRun};
use crate::delivery::source_uploads;
use crate::formats::ids::{BusinessUnitId, RunId};
use crate::formats::uploads;
use crate::platform::access::Scope;
use crate::platform::business_units;
use crate::platform::db::{DbError, Query};
use crate::targets::workspaces::{self, Workspace};

/// The run's own part of `input.plumbline`.
pub(super) fn of_run(run: &StoredRun) -> Facts<'_> {
    Facts { command: run.run.command.as_str(), allow_destroy: run.run.allow_destroy, branch: &run.run.branch }
}

/// `input.plumbline.context`. The run's variables must be pinned first.
pub(super) async fn context(
    query: &impl Query,
    stored: &StoredRun,
    workspace: &Workspace,
) -> Result<Value, DbError> {
    let run = &stored.run;
    let slug = business_units::service::find_slug(query, run.business_unit_id).await?.unwrap_or_default();
    let pins = pinned_variables(query, run.id).await?.map(|pinned| pinned.pins).unwrap_or_default();
    let created_by = store::gates::find_starter(query, run.id).await?;
    let pull_request = match run.pull_request_id {
        Some(id) => store::gates::find_pull_request(query, id).await?,
        None => None,
    };
    let context = RunContext { run, workspace, unit_slug: &slug, variables: &pins, created_by, pull_request };
    let mut context = context.to_json();
    if run.branch == uploads::BRANCH
        && let Some(upload) = source_uploads::service::find_of_run(query, run.id).await?
    {
        context["run"]["upload"] = json!({ "id": upload.id, "sha256": upload.sha256 });
    }
    Ok(context)
}

/// All of `input.plumbline` for a test against the run's plan. `None` if the business unit has no such run.
pub(crate) async fn find(
    query: &impl Query,
    unit: BusinessUnitId,
    id: RunId,
    required_tags: &str,
) -> Result<Option<Value>, DbError> {
    let Some(run) = store::find(query, Some(unit), id).await? else { return Ok(None) };
    let workspace = workspaces::service::find(query, Scope::One(unit), run.run.workspace_id).await?;
    let Some(workspace) = workspace else { return Ok(None) };
    let accounts = workspaces::aws_profiles::all_accounts(&workspace);
    let mut facts = policy_facts(&workspace, &accounts, &of_run(&run), required_tags);
    facts["context"] = context(query, &run, &workspace).await?;
    Ok(Some(facts))
}

//! What an apply touches, reported while it does, and what of it the state does not have afterwards.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::Deps;
use crate::delivery::runs::progress::PlannedChange;
use crate::delivery::runs::service::records::{access, plan_views, reading};
use crate::delivery::runs::{RunError, store};
use crate::formats::ids::RunId;
use crate::formats::protocol::{ArtifactKind, RunPhase, TouchedReport, TouchedResource};
use crate::platform::access::Ctx;
use crate::platform::attempts::ExecutorCaller;
use crate::platform::grants::Operation;
use crate::state_backend::tfstates;

/// Resources kept of one run.
const KEPT_MAX: i64 = 10_000;
/// Resources in an answer.
const SHOWN_MAX: usize = 1_000;

/// What an executor and Terraform write in place of a secret.
const MASKS: [&str; 2] = ["(secret)", "<sensitive>"];

/// Keeps what an apply has begun or done to its resources; a creation counts, or else the latest report.
/// Taken without the lease, too: an apply that was given up goes on changing things, and then it matters most.
pub async fn report(deps: &Deps, caller: &ExecutorCaller, report: &TouchedReport) -> Result<(), RunError> {
    if caller.phase != RunPhase::Apply {
        return Err(RunError::NotFound("apply phase for this attempt"));
    }
    check(report)?;
    let (created, others): (Vec<_>, Vec<_>) =
        report.resources.iter().partition(|resource| resource.action == "create");
    let newest: BTreeMap<&str, &TouchedResource> =
        others.into_iter().chain(created).map(|resource| (resource.address.as_str(), resource)).collect();
    let resources = Vec::from_iter(newest.into_values());
    store::touched::put(&deps.db.conn().await?, caller, &resources, KEPT_MAX).await?;
    Ok(())
}

fn check(report: &TouchedReport) -> Result<(), RunError> {
    let invalid = |field: &str, reason: &str| {
        Err(RunError::Invalid { field: field.to_owned(), reason: reason.to_owned() })
    };
    if report.resources.len() > TouchedReport::RESOURCES_MAX {
        return invalid("resources", "must list at most 500 resources per report");
    }
    for resource in &report.resources {
        let texts = [Some(&resource.address), Some(&resource.action), resource.id.as_ref()];
        if resource.address.is_empty()
            || !texts.into_iter().flatten().all(|text| TouchedResource::can_tell(text))
        {
            return invalid("resources", "addresses and IDs must have 1 to 2,000 characters and no NUL");
        }
    }
    Ok(())
}

/// A resource that an apply created or started to create, but that is missing from the latest state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct UnrecordedResource {
    /// Terraform resource address.
    pub address: String,
    /// ID assigned by the provider. Null if the creation did not finish or was not reported, so the resource may or may not exist.
    pub resource_id: Option<String>,
    /// POSIX shell command that imports the resource into the state. Null if the ID is unknown.
    pub import_command: Option<String>,
}

/// Resources that an apply created but that are missing from the latest state.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct UnrecordedResources {
    /// The resources, sorted by address. At most 1,000.
    pub items: Vec<UnrecordedResource>,
    /// Whether more resources exist than `items` lists.
    pub truncated: bool,
    /// Whether the latest state could be parsed. If it is encrypted client-side or has more than 100,000 resources, this is
    /// `false` and `items` lists every resource that the apply created.
    pub is_state_readable: bool,
}

/// What a run's apply created, and the current state lacks. A lost apply may have created anything that it planned.
#[plumbline_macros::boxed]
pub async fn unrecorded(deps: &Deps, ctx: &Ctx, id: RunId) -> Result<UnrecordedResources, RunError> {
    let conn = deps.db.conn().await?;
    let run = access::get(&conn, ctx, id, Operation::ReadState).await?;
    reading::record(&conn, &run.run, ctx, json!({ "unrecorded_resources": true })).await?;
    let mut created = BTreeMap::from_iter(store::touched::created(&conn, id).await?);
    let is_lost = store::touched::is_unknown(&conn, id).await?;
    let views =
        if is_lost { store::artifacts::find(&conn, id, ArtifactKind::PlanViews).await? } else { None };
    let head = tfstates::service::find_head(&conn, run.run.workspace_id).await?;
    drop(conn);
    if let Some(views) = views {
        let planned: Vec<PlannedChange> = plan_views::all_changes(deps, &views.key).await?;
        for address in planned.into_iter().filter_map(PlannedChange::into_creation) {
            created.entry(address).or_default();
        }
    }
    let recorded = tfstates::service::object_ids(deps, head.as_ref().filter(|_| !created.is_empty())).await?;
    let is_unchanged = head.as_ref().map(|head| head.serial) == run.run.base_serial;
    // The address of a replaced resource is in the state also while it still names the old object.
    let is_recorded = |address: &String, id: Option<&str>| {
        let Some(stored) = recorded.as_ref().and_then(|recorded| recorded.get(address)) else { return false };
        match (id.filter(|id| !MASKS.iter().any(|mask| id.contains(mask))), stored) {
            (Some(id), Some(stored)) => id == stored,
            _ => !is_unchanged,
        }
    };
    let tool = run.run.tool.as_deref().unwrap_or("terraform");
    let mut items: Vec<UnrecordedResource> = created
        .into_iter()
        .filter(|(address, id)| !is_recorded(address, id.as_deref()))
        .map(|(address, resource_id)| UnrecordedResource {
            import_command: resource_id.as_deref().map(|id| import_command(tool, &address, id)),
            address,
            resource_id,
        })
        .collect();
    let truncated = items.len() > SHOWN_MAX;
    items.truncate(SHOWN_MAX);
    Ok(UnrecordedResources { items, truncated, is_state_readable: recorded.is_some() })
}

/// Both are a tenant's words: quoted, so that a shell takes them as they are.
fn import_command(tool: &str, address: &str, id: &str) -> String {
    let quoted = |text: &str| format!("'{}'", text.replace('\'', r"'\''"));
    format!("{tool} import {} {}", quoted(address), quoted(id))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shell_takes_an_address_and_an_id_as_they_are() {
        assert_eq!(
            import_command("tofu", r#"aws_s3_bucket.b["a b"]"#, "$(reboot) 'x'"),
            r#"tofu import 'aws_s3_bucket.b["a b"]' '$(reboot) '\''x'\'''"#
        );
    }
}

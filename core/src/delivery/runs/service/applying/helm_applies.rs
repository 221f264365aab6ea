//! Stores the summary of a Helm apply: the installed release, and how the cluster differs from the plan.
//!
//! The summary is untrusted. Invalid parts are dropped, because an apply that has finished cannot be rejected.

use serde::Deserialize as _;
use serde_json::{Value, json};

use crate::delivery::runs::{Run, store};
use crate::formats::protocol::RunCommand;
use crate::formats::releases::{ReleaseName, Revision, check_namespace};
use crate::platform::db::{DbError, Tx};
use crate::targets::workspaces;

const DIFFERENCES_MAX: usize = 20;
const DIFFERENCE_CHARS_MAX: usize = 500;
const OBJECTS_MAX: usize = 500;
/// Helm's limit.
const RELEASE_NAME_CHARS_MAX: usize = 53;

/// The caller has locked the workspace and the run. Without a summary, the release is unknown.
pub(super) async fn record(tx: &Tx<'_>, run: &Run, summary: Option<&Value>) -> Result<(), DbError> {
    let installed = summary.and_then(release).filter(|_| run.command != RunCommand::Destroy);
    workspaces::releases::set(tx, run.workspace_id, installed.as_ref()).await?;
    if let Some(revision) = summary.zip(installed).and_then(|(summary, release)| revision(summary, &release))
    {
        store::helm::set_installed(tx, run.id, &revision).await?;
    }
    let found: Vec<String> = summary.map(differences).unwrap_or_default();
    if !found.is_empty() {
        store::helm::set_differences(tx, run.id, &found).await?;
    }
    Ok(())
}

/// The summary for the task's result, whose size limit the list of objects would exceed.
pub(super) fn without_objects(mut summary: Value) -> Value {
    if let Some(fields) = summary.as_object_mut() {
        fields.remove("objects");
    }
    summary
}

fn revision(summary: &Value, release: &ReleaseName) -> Option<Value> {
    let Revision { revision, chart, updated, .. } = Revision::deserialize(&summary["revision"]).ok()?;
    let names = summary["objects"].as_array()?.iter().filter_map(Value::as_str);
    let objects: Vec<String> = names.take(OBJECTS_MAX).map(one_line).collect();
    Some(json!({
        "release": release, "chart": one_line(&chart), "revision": revision, "objects": objects,
        "updated": updated, "object_count": summary["object_count"].as_u64()?,
    }))
}

fn release(summary: &Value) -> Option<ReleaseName> {
    ReleaseName::deserialize(&summary["release"]).ok().filter(is_valid)
}

/// Later runs pass the release to Helm as arguments, so only valid names are accepted.
pub(super) fn is_valid(release: &ReleaseName) -> bool {
    let is_label = |text: &str| check_namespace(text).is_ok();
    is_label(&release.namespace)
        && release.name.len() <= RELEASE_NAME_CHARS_MAX
        && release.name.split('.').all(is_label)
}

fn differences(summary: &Value) -> Vec<String> {
    let all: Vec<&str> =
        summary["differences"].as_array().into_iter().flatten().filter_map(Value::as_str).collect();
    let mut kept: Vec<String> = all.iter().copied().take(DIFFERENCES_MAX).map(one_line).collect();
    if all.len() > DIFFERENCES_MAX {
        kept.push(format!("The apply log lists {} more.", all.len() - DIFFERENCES_MAX));
    }
    kept
}

fn one_line(text: &str) -> String {
    text.chars().take(DIFFERENCE_CHARS_MAX).map(|c| if c.is_control() { ' ' } else { c }).collect()
}

//! Runs that revert drift by applying an earlier commit again. `drift::repairs` decides when, and which commit.

use serde_json::json;

use super::{Asker, Origin, create_in};
use crate::Deps;
use crate::delivery::runs::origin::Source;
use crate::delivery::runs::{NewRun, Run, RunError};
use crate::formats::ids::SourceUploadId;
use crate::formats::protocol::RunCommand;
use crate::platform::access::{Actor, Ctx};
use crate::platform::db::Tx;
use crate::targets::workspaces::Workspace;

/// Who starts a repair.
#[derive(Clone, Copy)]
pub(crate) enum Starter<'a> {
    User(&'a Ctx),
    /// The rules with these names.
    Rule(&'a str),
}

impl<'a> Starter<'a> {
    pub(crate) fn rule(self) -> Option<&'a str> {
        match self {
            Self::User(_) => None,
            Self::Rule(name) => Some(name),
        }
    }
}

/// Starts a repair of the upload, or else of the commit. The caller has locked the workspace, which is free and whose unit is in use.
#[plumbline_macros::boxed]
pub(crate) async fn trigger(
    tx: &Tx<'_>,
    deps: &Deps,
    workspace: &Workspace,
    starter: Starter<'_>,
    branch: &str,
    commit: Option<&str>,
    upload: Option<SourceUploadId>,
) -> Result<Run, RunError> {
    let new = NewRun {
        branch: Some(branch.to_owned()),
        // If the drift is gone, the run must not keep its workspace.
        auto_approve_if_no_changes: true,
        auto_approve_skip_apply: true,
        upload,
        is_bulk: starter.rule().is_some(),
        ..NewRun::new(workspace.id, RunCommand::Apply)
    };
    let (actor, traceparent) = match starter {
        Starter::User(ctx) => (ctx.actor.clone(), ctx.traceparent.clone()),
        Starter::Rule(_) => (Actor::System, None),
    };
    let details = json!({ "commit": commit, "rule": starter.rule() });
    let asker = Asker { run_id: deps.ids.mint(), actor, traceparent, details, authors: Vec::new() };
    let origin = Origin { commit, ..Origin::new(Source::DriftRepair) };
    create_in(tx, deps, workspace, asker, &new, &origin).await
}

//! Checks and stores an executor's report of a plan.

use crate::delivery::runs::decision::outside_changes::OutsideChange;
use crate::delivery::runs::service::records::{artifacts, notices};
use crate::delivery::runs::store::plans::Assessed;
use crate::delivery::runs::store::{self, StoredRun};
use crate::delivery::runs::{Run, RunError, rules};
use crate::formats::notices::{MOCK_OUTPUTS, Notice, OUTSIDE_CHANGE, TERRAGRUNT_HOOK};
use crate::formats::plans::RiskClass;
use crate::formats::protocol::{ArtifactKind, PlanDone, RunCommand};
use crate::platform::attempts::ExecutorCaller;
use crate::platform::db::Tx;

/// Refuses a report that does not fit its run, and stores any other.
pub(super) async fn keep(
    tx: &Tx<'_>,
    caller: &ExecutorCaller,
    run: &StoredRun,
    done: &PlanDone,
    notice_codes: &[String],
    outside_change: Option<OutsideChange>,
) -> Result<(), RunError> {
    let has_notice = |code: &str| notice_codes.iter().any(|found| found == code);
    check_plan(tx, caller, run, done, has_notice(MOCK_OUTPUTS)).await?;
    // An empty plan from mock outputs does not show that the real one will be empty.
    let has_changes = has_changes(&run.run, done) || has_notice(MOCK_OUTPUTS);
    let effects = done.effects.as_ref();
    let has_commands = effects.map_or(has_notice(TERRAGRUNT_HOOK), |effects| !effects.commands.is_empty());
    // What a command does is not known, so approval rules must see it. Nothing follows an empty plan-only run.
    let may_be_applied = run.run.command.mutates() || (run.run.command == RunCommand::Plan && has_changes);
    let least = if has_commands && may_be_applied { RiskClass::InPlace } else { RiskClass::NoOp };
    // A drift check has no review, and lists such resources as unapplied changes.
    if run.run.command == RunCommand::Drift
        && let Some(change) = outside_change.as_ref().filter(|change| has_changes && change.is_undone())
    {
        let notice = Notice::warning(OUTSIDE_CHANGE, format!("An apply may undo {change}"));
        notices::add(tx, run.run.id, &[notice.remedy("To keep that change, commit it.")]).await?;
    }
    let plan = Assessed { has_changes, risk: done.risk.map(|risk| risk.max(least)), effects, outside_change };
    Ok(store::plans::keep(tx, run.run.id, done, &plan).await?)
}

fn has_changes(run: &Run, done: &PlanDone) -> bool {
    let summary = done.summary.as_ref();
    let changes_objects = if run.command == RunCommand::Drift {
        rules::drift_in(done).is_none_or(|found| found.has_drift())
    } else {
        rules::has_changes(summary)
    };
    // A refresh-only plan changes nothing but the state. `drift` omits what drift checks tolerate, such as local files.
    let changes_tfstate = summary.is_some_and(|summary| {
        summary.drift > 0 || (run.command != RunCommand::Drift && summary.applyable == Some(true))
    });
    changes_objects || (run.options.refresh_only && changes_tfstate)
}

async fn check_plan(
    tx: &Tx<'_>,
    caller: &ExecutorCaller,
    run: &StoredRun,
    done: &PlanDone,
    uses_mocks: bool,
) -> Result<(), RunError> {
    if let Some(found) = &done.drift {
        found.check().map_err(|reason| RunError::Invalid { field: "drift".into(), reason: reason.into() })?;
    }
    let mut wanted = vec![
        (ArtifactKind::PlanFile, Some(done.plan_sha256)),
        (ArtifactKind::PlanJson, Some(done.plan_json_sha256)),
        (ArtifactKind::PlanJsonRedacted, None),
        (ArtifactKind::PlanText, None),
    ];
    if done.summary.is_some() {
        wanted.push((ArtifactKind::PlanViews, None));
    }
    if let Some(digest) = done.lock_file_sha256 {
        wanted.push((ArtifactKind::LockFile, Some(digest)));
    }
    wanted.extend(done.working_directory_sha256.map(|digest| (ArtifactKind::WorkingDirectory, Some(digest))));
    artifacts::require_committed(tx, caller, &wanted).await?;
    let base = done.base_lineage.as_deref().zip(done.base_serial);
    if base != run.base() {
        return Err(RunError::Artifact { kind: "plan_file", reason: "is based on a different state" });
    }
    let is_only_shown = run.run.command == RunCommand::Plan
        && done.effect.is_none()
        && done.working_directory_sha256.is_none();
    if uses_mocks && !is_only_shown {
        return Err(RunError::Artifact {
            kind: "plan_file",
            reason: "uses mock outputs, so it can only be shown",
        });
    }
    if run.run.base_sha.is_some() && done.effect.is_none() && !uses_mocks && !run.plans_destroy {
        return Err(RunError::Artifact {
            kind: "plan_file",
            reason: "has no effect digest, which a pull request requires",
        });
    }
    if (run.run.commit_sha.is_none() && run.upload_id.is_none()) || run.run.tool_version.is_none() {
        return Err(RunError::Artifact {
            kind: "plan_file",
            reason: "commit and tool version were not reported",
        });
    }
    Ok(())
}

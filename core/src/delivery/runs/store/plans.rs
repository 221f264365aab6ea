//! SQL of a run's plan, from its report to the start of its apply.

use std::time::Duration;

use serde_json::json;

use super::StoredRun;
use crate::delivery::runs::RunStatus;
use crate::delivery::runs::decision::outside_changes::OutsideChange;
use crate::formats::digest::Sha256Digest;
use crate::formats::effects::Effects;
use crate::formats::ids::RunId;
use crate::formats::plans::RiskClass;
use crate::formats::protocol::PlanDone;
use crate::platform::db::{DbError, Param, Query};

/// What the server concludes from an executor's report.
pub(crate) struct Assessed<'a> {
    pub(crate) has_changes: bool,
    pub(crate) risk: Option<RiskClass>,
    pub(crate) effects: Option<&'a Effects>,
    pub(crate) outside_change: Option<OutsideChange>,
}

const KEEP: &str = "
    UPDATE runs
    SET plan_sha256 = $2, plan_json_sha256 = $3, lock_file_sha256 = $4, plan_summary = $5, has_changes = $6, risk = $7,
        working_directory_sha256 = $8, effects = $9, effect_digest = $10, effect_parts = $11, outside_change = $12,
        planned_at = plumbline_now(), early_diff = NULL
    WHERE id = $1";

pub(crate) async fn keep(
    query: &impl Query,
    id: RunId,
    done: &PlanDone,
    plan: &Assessed<'_>,
) -> Result<(), DbError> {
    let bytes = |digest: Sha256Digest| digest.0.to_vec();
    let params: [&dyn Param; 12] = [
        &id,
        &bytes(done.plan_sha256),
        &bytes(done.plan_json_sha256),
        &done.lock_file_sha256.map(bytes),
        &done.summary.as_ref().map(|summary| json!(summary)),
        &plan.has_changes,
        &plan.risk.map(RiskClass::as_str),
        &done.working_directory_sha256.map(bytes),
        &plan.effects.map(|effects| json!(effects)),
        &done.effect.as_ref().map(|effect| bytes(effect.digest)),
        &done.effect.as_ref().map(|effect| json!(effect.parts)),
        &plan.outside_change.as_ref().map(|change| json!(change)),
    ];
    query.execute(KEEP, &params).await.map(drop)
}

const FINISH: &str = "
    UPDATE runs
    SET status = $2,
        plan_expires_at = CASE WHEN $2 = 'awaiting_approval' OR $5 THEN plumbline_now() + make_interval(secs => $3) END,
        completed_at = CASE WHEN $2 = 'planned' AND NOT $5 THEN plumbline_now() END
    WHERE id = $1 AND status = ANY($4)
    RETURNING plan_expires_at, completed_at,
        EXISTS (SELECT 1 FROM auto_apply_rules a WHERE a.business_unit_id = runs.business_unit_id)";

/// Ends the plan phase in this status, also in `run`. Returns whether the business unit has auto-apply rules, or `None`
/// if the run's status does not lead there.
pub(crate) async fn finish(
    query: &impl Query,
    run: &mut StoredRun,
    to: RunStatus,
    age: Duration,
) -> Result<Option<bool>, DbError> {
    let (id, is_saved) = (run.run.id, run.is_saved_plan());
    let row =
        query.query_opt(FINISH, &[&id, &to.as_str(), &age.as_secs_f64(), &to.sources(), &is_saved]).await?;
    Ok(row.map(|row| {
        (run.run.status, run.run.plan_expires_at, run.run.completed_at) = (to, row.get(0), row.get(1));
        row.get(2)
    }))
}

const BEGIN_APPLY: &str = "
    WITH begun AS (
        UPDATE runs SET apply_begun_at = plumbline_now()
        WHERE id = $1 AND status = 'applying' AND apply_begun_at IS NULL AND cancel_requested_at IS NULL RETURNING workspace_id)
    UPDATE workspaces SET applies_begun = applies_begun + 1 FROM begun WHERE id = begun.workspace_id";

/// `false` if the apply has begun before, or the run was cancelled. The caller has locked the workspace.
pub(crate) async fn begin_apply(query: &impl Query, id: RunId) -> Result<bool, DbError> {
    Ok(query.execute(BEGIN_APPLY, &[&id]).await? == 1)
}

const SET_HAS_CHANGES: &str = "UPDATE runs SET has_changes = true WHERE id = $1";

/// A drift check has found something that its plan does not show.
pub(crate) async fn set_has_changes(query: &impl Query, id: RunId) -> Result<(), DbError> {
    query.execute(SET_HAS_CHANGES, &[&id]).await.map(drop)
}

//! The facts of a rule's summary that its own feature has no reader for.

use std::collections::HashMap;

use crate::delivery::repositories::ApplyMode;
use crate::formats::ids::{BusinessUnitId, PolicyId, UserId, WorkspaceId};
use crate::platform::db::{DbError, Query, Row, from_row, word};

const POLICIES: &str = "
    SELECT p.id, p.name, CASE WHEN v.enabled THEN v.severity END AS severity
    FROM policies p LEFT JOIN policy_versions v ON v.policy_id = p.id AND v.version = p.version_in_use
    WHERE p.business_unit_id = $1 AND p.deleted_at IS NULL ORDER BY p.name";

/// Each policy with its name, and its severity if an enabled version is in use.
pub(super) async fn policies(
    query: &impl Query,
    unit: BusinessUnitId,
) -> Result<Vec<(PolicyId, String, Option<String>)>, DbError> {
    Ok(query
        .query(POLICIES, &[&unit])
        .await?
        .iter()
        .map(|row| (row.get(0), row.get(1), row.get(2)))
        .collect())
}

const WITH_EARLIER_CHART: &str =
    "SELECT id FROM workspaces WHERE business_unit_id = $1 AND predates_chart_scan LIMIT 1";

/// Any Helm workspace that was created before charts were scanned.
pub(super) async fn find_earlier_chart(
    query: &impl Query,
    unit: BusinessUnitId,
) -> Result<Option<WorkspaceId>, DbError> {
    Ok(query.query_opt(WITH_EARLIER_CHART, &[&unit]).await?.map(|row| row.get(0)))
}

const NAMES: &str = "SELECT id, coalesce(display_name, email) FROM users WHERE id = ANY ($1)";

pub(super) async fn names(
    query: &impl Query,
    users: Vec<UserId>,
) -> Result<HashMap<UserId, String>, DbError> {
    Ok(query.query(NAMES, &[&users]).await?.iter().map(|row| (row.get(0), row.get(1))).collect())
}

pub(super) struct Circumstances {
    pub(super) apply_mode: ApplyMode,
    pub(super) is_instance: bool,
    pub(super) is_state_external: bool,
    pub(super) is_frozen: bool,
    pub(super) freeze_reason: Option<String>,
    /// The names of the active schedules that approve their own runs, and their commands.
    pub(super) schedules: Vec<String>,
    pub(super) commands: Vec<String>,
}

const CIRCUMSTANCES: &str = "
    SELECT w.apply_mode, w.instance_id IS NOT NULL AS is_instance, w.state_mode = 'external' AS is_state_external,
           u.frozen_at IS NOT NULL AS is_frozen, u.freeze_reason,
           coalesce(s.schedules, '{}') AS schedules, coalesce(s.commands, '{}') AS commands
    FROM workspaces w JOIN business_units u ON u.id = w.business_unit_id,
    LATERAL (SELECT array_agg(name ORDER BY id) AS schedules, array_agg(command ORDER BY id) AS commands FROM schedules
             WHERE workspace_id = w.id AND auto_approve AND next_due_at IS NOT NULL) s
    WHERE w.id = $1";

pub(super) async fn circumstances(
    query: &impl Query,
    id: WorkspaceId,
) -> Result<Option<Circumstances>, DbError> {
    let read = |row: &Row| {
        let apply_mode = word(row, "apply_mode", ApplyMode::parse)?;
        Ok(from_row!(Circumstances {
            apply_mode: apply_mode,
            is_instance,
            is_state_external,
            is_frozen,
            freeze_reason,
            schedules,
            commands,
            ..row
        }))
    };
    query.query_opt(CIRCUMSTANCES, &[&id]).await?.as_ref().map(read).transpose()
}

const LISTED: &str =
    "SELECT id FROM workspaces WHERE business_unit_id = $1 AND instance_id IS NULL AND proposed_by IS NULL";

/// The workspaces that lists show.
pub(super) async fn listed(
    query: &impl Query,
    unit: BusinessUnitId,
) -> Result<std::collections::HashSet<WorkspaceId>, DbError> {
    Ok(query.query(LISTED, &[&unit]).await?.iter().map(|row| row.get(0)).collect())
}

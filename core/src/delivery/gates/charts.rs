//! The scan mode of Helm charts. An upgrade of Plumbline must not block charts that were never scanned before.

use super::{GateMode, GateModes, store};
use crate::formats::ids::{BusinessUnitId, WorkspaceId};
use crate::platform::config::{self, registry};
use crate::platform::db::{DbError, Query};

/// The business unit's `modes` as they apply to a workspace.
pub(crate) async fn modes_of_workspace(
    query: &impl Query,
    unit: BusinessUnitId,
    workspace: WorkspaceId,
    modes: GateModes,
) -> Result<GateModes, DbError> {
    if modes.scan == GateMode::Enforce && store::predates_chart_scan(query, unit, workspace).await? {
        return modes_of_existing(query, unit, modes).await;
    }
    Ok(modes)
}

/// The business unit's `modes` as they apply to a workspace or service that was created before charts were scanned.
pub(crate) async fn modes_of_existing(
    query: &impl Query,
    unit: BusinessUnitId,
    modes: GateModes,
) -> Result<GateModes, DbError> {
    let setting = &registry::CHECKOV_EXISTING_CHARTS;
    let values = config::service::shown_of_unit(query, unit, &[setting]).await?;
    let only_warns = modes.scan == GateMode::Enforce && values.text(setting).as_deref() == Some("warn");
    Ok(if only_warns { GateModes { scan: GateMode::Warn, ..modes } } else { modes })
}

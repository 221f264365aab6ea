//! Queuing inventory scans.

use plumbline_core::formats::ids::BusinessUnitId;
use plumbline_core::platform::tasks::TaskClass;
use plumbline_core::state_backend::inventory::scans;

use crate::plane::TestPlane;

/// Queues at most `count` requested scans, as a dispatch does.
pub async fn queue_scans(plane: &TestPlane, unit: BusinessUnitId, count: i64) {
    let mut conn = plane.db().conn().await.unwrap();
    let tx = conn.begin().await.unwrap();
    assert!(scans::start_due(&tx, plane.deps.ids, unit, TaskClass::Executor, count).await.unwrap() > 0);
    tx.commit().await.unwrap();
}

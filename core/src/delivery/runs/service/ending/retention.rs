//! Removes the details of ended runs: the plan file and the working directory at once, and the rest after its period.
//!
//! A run's row, approvals and audit entries stay, and so does every step that a verdict reads. The sweep and the dry run use
//! the same periods and the same SQL predicates.

use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};

use crate::Deps;
use crate::delivery::runs::RunError;
use crate::delivery::runs::store::retention as store;
use crate::formats::ids::RunId;
use crate::formats::protocol::ArtifactKind;
use crate::platform::config::{self, Setting, registry};
use crate::platform::db::{DbError, Query};
use crate::platform::limits::Limits;
use crate::platform::sweep_failures;

/// Objects of one kind that one sweep deletes, and executors.
const ROWS_PER_SWEEP: i64 = 2_000;
const RUNS_PER_BATCH: i64 = 100;
/// How long one sweep keeps starting batches for one kind of run.
const TIME_PER_KIND: Duration = Duration::from_secs(3);
/// A dry run must fit into one request.
const SAMPLED_RUNS_MAX: i64 = 1_000;
const COUNTED_OBJECTS_MAX: i64 = 20_000;

/// Periods to try in place of the stored settings.
#[derive(Clone, Copy, Debug, Default, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct ProposedRetention {
    /// Proposed value of `retention.clean_check_days`.
    #[param(maximum = 65535)]
    pub clean_check_days: Option<u16>,
    /// Proposed value of `retention.plan_days`.
    #[param(maximum = 65535)]
    pub plan_days: Option<u16>,
    /// Proposed value of `retention.apply_days`.
    #[param(maximum = 65535)]
    pub apply_days: Option<u16>,
    /// Proposed value of `retention.run_log_days`.
    #[param(maximum = 65535)]
    pub run_log_days: Option<u16>,
    /// Proposed value of `retention.run_artifact_days`.
    #[param(maximum = 65535)]
    pub run_artifact_days: Option<u16>,
}

/// What one retention setting would remove.
#[derive(Clone, Debug, Default, Serialize, utoipa::ToSchema)]
pub struct RetentionEffect {
    /// Key of the setting.
    pub setting: &'static str,
    /// The period that takes effect, in hours. Null if the data is kept forever.
    pub hours: Option<i64>,
    /// Runs that would lose their details. Null if the setting removes only objects.
    pub runs: Option<i64>,
    /// Objects that would be removed. Several settings can count the same object.
    pub objects: i64,
    /// Size of these objects.
    pub bytes: i64,
    /// Whether the numbers are extrapolated from a sample of 1,000 runs.
    pub is_estimate: bool,
    /// Whether counting stopped at 20,000 objects.
    pub is_lower_bound: bool,
}

struct Period {
    setting: &'static str,
    subject: Subject,
    /// Zero is forever.
    days: i32,
}

enum Subject {
    /// All details of the runs for which the SQL function `retention_kind` returns this.
    Runs(&'static str),
    /// These kinds of object, of every run.
    Objects(Vec<&'static str>),
}

/// Removes what is due, and returns how many objects expired.
pub async fn sweep(deps: &Deps) -> Result<usize, RunError> {
    let count = Box::pin(delete_rows(deps)).await?;
    crate::targets::objects::sweep(deps).await?;
    Ok(count)
}

/// [`sweep`] without the removal of objects, which the reconciler runs once for all sweeps.
pub(crate) async fn delete_rows(deps: &Deps) -> Result<usize, RunError> {
    let conn = deps.db.conn().await?;
    // The first two hold every secret of the plan, and only the apply reads them.
    let transient = [ArtifactKind::PlanFile.as_str(), ArtifactKind::WorkingDirectory.as_str(), "self_test"];
    let mut deleted = store::delete_objects(&conn, &transient, 0, ROWS_PER_SWEEP).await?;
    let is_enabled = config::service::is_retention_enabled(&conn, &deps.limits).await?;
    if is_enabled {
        store::delete_executors(&conn, deps.limits.finished_task_age, ROWS_PER_SWEEP).await?;
    }
    let periods = periods(&conn, &deps.limits, ProposedRetention::default()).await?;
    drop(conn);
    for Period { subject, days, .. } in periods {
        deleted += match subject {
            Subject::Runs(kind) if days > 0 && is_enabled => expire(deps, kind, days).await?,
            Subject::Objects(kinds) if days > 0 => {
                store::delete_objects(&deps.db.conn().await?, &kinds, days, ROWS_PER_SWEEP).await?
            }
            Subject::Runs(_) | Subject::Objects(_) => 0,
        };
    }
    Ok(usize::try_from(deleted).unwrap_or(usize::MAX))
}

/// What sweeps would remove now if retention were enabled.
pub(crate) async fn preview(
    query: &impl Query,
    limits: &Limits,
    proposed: ProposedRetention,
) -> Result<Vec<RetentionEffect>, DbError> {
    let mut effects = Vec::new();
    for Period { setting, subject, days } in periods(query, limits, proposed).await? {
        let effect = match subject {
            _ if days == 0 => RetentionEffect::default(),
            Subject::Runs(kind) => preview_runs(query, kind, days).await?,
            Subject::Objects(kinds) => {
                let (objects, bytes) = store::count_objects(query, &kinds, days, COUNTED_OBJECTS_MAX).await?;
                RetentionEffect {
                    objects,
                    bytes,
                    is_lower_bound: objects == COUNTED_OBJECTS_MAX,
                    ..RetentionEffect::default()
                }
            }
        };
        effects.push(RetentionEffect {
            setting,
            hours: (days > 0).then_some(24 * i64::from(days)),
            ..effect
        });
    }
    Ok(effects)
}

async fn periods(
    query: &impl Query,
    limits: &Limits,
    proposed: ProposedRetention,
) -> Result<[Period; 5], DbError> {
    use registry::{APPLY_DAYS, CLEAN_CHECK_DAYS, PLAN_DAYS, RUN_ARTIFACT_DAYS, RUN_LOG_DAYS};
    let settings = [&CLEAN_CHECK_DAYS, &PLAN_DAYS, &APPLY_DAYS, &RUN_LOG_DAYS, &RUN_ARTIFACT_DAYS];
    let values = config::service::platform(query, &settings).await?;
    let stored = |setting: &Setting| i32::try_from(values.integer(setting, limits)).unwrap_or(0);
    let chosen = |setting: &Setting, proposed: Option<u16>| {
        proposed.map(i32::from).or_else(|| values.is_set(setting).then(|| stored(setting)))
    };
    let logs = chosen(&RUN_LOG_DAYS, proposed.run_log_days);
    let artifacts = chosen(&RUN_ARTIFACT_DAYS, proposed.run_artifact_days);
    // A period that an admin chose for all logs or all artifacts is a promise to keep them that long.
    let of_runs = |kind: &'static str, setting: &Setting, proposed: Option<u16>| {
        let own = proposed.map_or_else(|| stored(setting), i32::from);
        let days = [logs, artifacts].into_iter().flatten().fold(own, longer);
        Period { setting: setting.name, subject: Subject::Runs(kind), days }
    };
    let of_objects = |kinds: Vec<&'static str>, setting: &Setting, days: Option<i32>| Period {
        setting: setting.name,
        subject: Subject::Objects(kinds),
        days: days.unwrap_or(0),
    };
    // An errored state may be the only record of what an apply created.
    let kinds = ArtifactKind::ALL.into_iter().filter(|kind| *kind != ArtifactKind::ErroredState);
    Ok([
        of_runs("clean_check", &CLEAN_CHECK_DAYS, proposed.clean_check_days),
        of_runs("plan", &PLAN_DAYS, proposed.plan_days),
        of_runs("apply", &APPLY_DAYS, proposed.apply_days),
        of_objects(vec!["log"], &RUN_LOG_DAYS, logs),
        of_objects(kinds.map(ArtifactKind::as_str).collect(), &RUN_ARTIFACT_DAYS, artifacts),
    ])
}

fn longer(days: i32, other: i32) -> i32 {
    if days == 0 || other == 0 { 0 } else { days.max(other) }
}

async fn expire(deps: &Deps, kind: &str, days: i32) -> Result<u64, DbError> {
    let (began, mut deleted) = (Instant::now(), 0);
    while began.elapsed() < TIME_PER_KIND {
        let due = store::list_due(&deps.db.conn().await?, kind, days, sweep_failures::limit(RUNS_PER_BATCH))
            .await?;
        if due.is_empty() {
            break;
        }
        let Ok(count) = Box::pin(expire_runs(deps, due.clone(), days)).await else {
            // One at a time, to find and pass over the runs that fail.
            for run in due {
                let work = expire_runs(deps, vec![run], days);
                deleted += sweep_failures::attempt(format!("run {run}"), work).await.unwrap_or(0);
            }
            break;
        };
        deleted += count;
    }
    Ok(deleted)
}

async fn expire_runs(deps: &Deps, due: Vec<RunId>, days: i32) -> Result<u64, DbError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let (needed, expired) = store::split_needed(&tx, store::lock(&tx, due).await?).await?;
    store::postpone(&tx, needed, days).await?;
    let deleted = store::expire(&tx, expired).await?;
    tx.commit().await?;
    Ok(deleted)
}

async fn preview_runs(query: &impl Query, kind: &str, days: i32) -> Result<RetentionEffect, DbError> {
    let (due, sample) = store::sample_due(query, kind, days, SAMPLED_RUNS_MAX).await?;
    let (_, expired) = store::split_needed(query, sample).await?;
    let runs = i64::try_from(expired.len()).unwrap_or(SAMPLED_RUNS_MAX);
    let (objects, bytes) = store::measure(query, expired).await?;
    let scaled = |count: i64| count.saturating_mul(due) / due.clamp(1, SAMPLED_RUNS_MAX);
    Ok(RetentionEffect {
        runs: Some(scaled(runs)),
        objects: scaled(objects),
        bytes: scaled(bytes),
        is_estimate: due > SAMPLED_RUNS_MAX,
        ..RetentionEffect::default()
    })
}

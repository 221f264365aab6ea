//! Queues notifications, in the transaction of the change that they report.

use serde_json::json;
use uuid::Uuid;

use super::model::{
    DriftFacts, Errand, InstanceFacts, News, Notice, PlannedCounts, RuleDecision, RunFacts, ServiceNotice,
};
use super::{Channel, Event, rules, store};
use crate::delivery::runs::{Run, notices};
use crate::formats::ids::{BusinessUnitId, IdSource};
use crate::formats::notices::Notices;
use crate::platform::config;
use crate::platform::db::{DbError, Tx};
use crate::platform::tasks::{self, NewTask, TaskKind};

/// Whoever waits for a short task that they have asked for comes first.
const PRIORITY: i32 = 200;

/// Queues a message for each channel of the run's unit that wants to know, in the transaction that made it true. `run` is
/// what the caller read before it ended it.
pub(crate) async fn announce(tx: &Tx<'_>, ids: IdSource, run: &Run, news: News<'_>) -> Result<(), DbError> {
    enqueue(tx, ids, run, news, None).await
}

/// [`announce`] for a drift check that found new drift.
pub(crate) async fn announce_drift(
    tx: &Tx<'_>,
    ids: IdSource,
    run: &Run,
    drift: DriftFacts,
) -> Result<(), DbError> {
    enqueue(tx, ids, run, News::Drifted, Some(drift)).await
}

/// Queues a message about an instance of a service or, without `instance`, about its rollout.
pub(crate) async fn announce_service(
    tx: &Tx<'_>,
    ids: IdSource,
    unit: BusinessUnitId,
    event: Event,
    service_type: &str,
    instance: Option<InstanceFacts>,
) -> Result<(), DbError> {
    let channels = subscribed(tx, unit, event).await?;
    if channels.is_empty() {
        return Ok(());
    }
    let (occurred_at, business_unit) = store::unit_scene(tx, unit).await?;
    let instance =
        instance.map(|facts| InstanceFacts { error: facts.error.as_deref().map(rules::excerpt), ..facts });
    let (id, service_type): (Uuid, String) = (ids.mint(), service_type.to_owned());
    let notice = ServiceNotice { id, event, occurred_at, business_unit, service_type, instance };
    for integration in channels {
        let errand = Errand { integration, notice: None, service_notice: Some(notice.clone()) };
        // The subject is not the instance: its tasks delay its upgrades, and are cancelled when it is deleted.
        tasks::service::enqueue(tx, ids, &task(unit, id, id, &errand)).await?;
    }
    Ok(())
}

async fn enqueue(
    tx: &Tx<'_>,
    ids: IdSource,
    run: &Run,
    news: News<'_>,
    drift: Option<DriftFacts>,
) -> Result<(), DbError> {
    let Some(event) = news.event() else { return Ok(()) };
    let unit = run.business_unit_id;
    let channels = subscribed(tx, unit, event).await?;
    if channels.is_empty() {
        return Ok(());
    }
    let scene = store::scene(tx, run.id).await?;
    let mut decision = scene.decision.clone();
    decision.automatic_refusal.take_if(|_| event != Event::AwaitingApproval);
    let notice = Notice { drift, ..describe(ids, run, scene, event, news) };
    let mut run_notices = match event {
        Event::Cancelled => Notices::default(),
        _ => rules::first_notices(notices::list_of(tx, run.id).await?),
    };
    if matches!(event, Event::AwaitingApproval | Event::AutoApproved) {
        let computed = Box::pin(notices::computed(tx, &[run])).await?;
        computed.into_values().flatten().for_each(|notice| run_notices.push_ahead(notice));
    }
    for integration in channels {
        let errand = Errand { integration, notice: Some(notice.clone()), service_notice: None };
        // Not the run's own: whoever cancels a run withdraws its tasks.
        let mut task = task(unit, run.workspace_id.0, notice.id, &errand);
        if !run_notices.is_empty() {
            task.payload[rules::RUN_NOTICES] = json!(run_notices);
        }
        if decision != RuleDecision::default() {
            task.payload[rules::RULE_DECISION] = json!(decision);
        }
        tasks::service::enqueue(tx, ids, &task).await?;
    }
    Ok(())
}

/// The unit's configured channels that want the event.
async fn subscribed(tx: &Tx<'_>, unit: BusinessUnitId, event: Event) -> Result<Vec<Channel>, DbError> {
    let set = config::service::shown_of_unit(tx, unit, &rules::asked_settings()).await?;
    let wants = |channel: &Channel| {
        let is_set_up = rules::needs(*channel).iter().any(|all| all.iter().all(|setting| set.has(setting)));
        is_set_up && set.text(rules::events(*channel)).is_some_and(|events| rules::is_wanted(&events, event))
    };
    Ok(Channel::ALL.iter().copied().filter(wants).collect())
}

fn task(unit: BusinessUnitId, subject: Uuid, notice_id: Uuid, errand: &Errand) -> NewTask {
    let dedupe_key = format!("notification:{notice_id}:{}", errand.integration.as_str());
    let mut task = NewTask::new(TaskKind::Notification, unit, subject, dedupe_key);
    (task.payload, task.priority) = (json!(errand), PRIORITY);
    task
}

fn describe(ids: IdSource, run: &Run, scene: store::Scene, event: Event, news: News<'_>) -> Notice {
    let (reason, error) = match news {
        News::Ended { reason, error, .. } => (reason, error),
        News::AwaitingApproval | News::AutoApproved | News::Drifted => (None, None),
    };
    let counts = |plan: &crate::delivery::runs::PlanSummary| PlannedCounts {
        add: plan.add,
        change: plan.change,
        destroy: plan.destroy,
        drift: plan.drift,
    };
    Notice {
        id: ids.mint(),
        event,
        occurred_at: scene.occurred_at,
        business_unit: scene.business_unit,
        workspace: scene.workspace,
        run: RunFacts {
            id: run.id,
            command: run.command,
            branch: run.branch.clone(),
            commit_sha: run.commit_sha.clone(),
            triggered_by: run.triggered_by,
            plan: run.plan_summary.as_ref().map(counts),
            apply_skipped: event == Event::AutoApproved
                && run.auto_approve_skip_apply
                && scene.decision.automatic_approval.is_none(),
            reason,
            failed_step: scene.failed_step.filter(|_| event == Event::Failed),
            error: error.map(rules::excerpt),
        },
        drift: None,
    }
}

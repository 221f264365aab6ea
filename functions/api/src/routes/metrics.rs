//! `GET /metrics`, as Prometheus reads it. No part of the API: it has a token of its own.

use axum::Router;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::IntoResponse;
use axum::routing::get;
use plumbline_core::Deps;
use plumbline_core::delivery::drift::DriftOutcome;
use plumbline_core::orchestration::failovers;
use plumbline_core::orchestration::overviews::{Assessment, HealthStatus, health};
use plumbline_core::orchestration::scrapes::{Scans, service};
use plumbline_core::orchestration::sweeps;
use plumbline_core::platform::metrics::{QueueDepth, TaskCounts};
use plumbline_core::platform::tasks::pools::{self, PoolLoad};
use plumbline_core::provisioning::catalog::RolloutState;
use plumbline_core::provisioning::instances::Fleet;
use plumbline_core::state_backend::inventory::IacStatus;
use prometheus_client::encoding::text::encode;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::{Metric, Registry};

use crate::caller::bearer;
use crate::problem::Problem;

const OPENMETRICS: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";

/// Values are slugs and words of ours: none needs escaping.
type Labelled<M> = Family<Vec<(&'static str, String)>, M>;

/// The route, from the root.
pub(crate) fn route() -> Router<Deps> {
    Router::new().route("/metrics", get(scrape))
}

async fn scrape(State(deps): State<Deps>, headers: HeaderMap) -> Result<impl IntoResponse, Problem> {
    let refused = || {
        let detail = "Send the value of the metrics.token setting in an Authorization: Bearer header.";
        Problem::new(StatusCode::UNAUTHORIZED, "unauthenticated", "Not signed in", detail)
    };
    let metrics =
        service::scrape(&deps, bearer(&headers).map_err(|_| refused())?).await?.ok_or_else(refused)?;
    let mut registry = Registry::with_prefix("plumbline");
    add_counts(&mut registry, metrics.counts);
    add_depths(&mut registry, metrics.depths);
    let loads = pools::loads(&deps.db.conn().await?).await?;
    add_pools(&mut registry, loads);
    add_fleet(&mut registry, metrics.fleet);
    add_scans(&mut registry, &metrics.scans);
    add_verdicts(&mut registry, &health::of_installation(&deps).await?);
    if let Some(seconds) = metrics.sweep_age_seconds {
        add::<Gauge>(&mut registry, "sweep_age_seconds", "Seconds since the last lease sweep").set(seconds);
    }
    let failures = sweeps::count_failures(&deps).await?;
    add::<Gauge>(&mut registry, "sweep_failures", "Failing sweeps and items of sweeps").set(failures);
    let troubles = failovers::count_troubles(&deps.db.conn().await?).await?;
    for (name, help, count) in [
        (
            "workspaces_blocked",
            "Workspaces that are blocked until an admin unblocks them",
            troubles.blocked_workspaces,
        ),
        ("states_quarantined", "Quarantined states that await a decision", troubles.quarantined_states),
        ("applies_unsaved", "Running applies that cannot save their state", troubles.unsaved_applies),
    ] {
        add::<Gauge>(&mut registry, name, help).set(count);
    }
    let mut text = String::new();
    encode(&mut text, &registry).map_err(|error| Problem::internal(&error))?;
    Ok(([(header::CONTENT_TYPE, OPENMETRICS)], text))
}

fn add<M: Metric + Clone + Default>(registry: &mut Registry, name: &str, help: &str) -> M {
    let metric = M::default();
    registry.register(name, help, metric.clone());
    metric
}

fn add_counts(registry: &mut Registry, all: Vec<TaskCounts>) {
    let mut counter = |name, help| add::<Labelled<Counter>>(registry, name, help);
    let failed = counter("task_attempts_failed", "Failed task attempts, including those that are retried");
    let dead = counter("tasks_dead_lettered", "Tasks that failed permanently and became dead letters");
    let expired = counter("task_leases_expired", "Task attempts ended because their lease expired");
    for counts in all {
        let labels = vec![("kind", counts.kind)];
        failed.get_or_create(&labels).inc_by(counts.attempts_failed.unsigned_abs());
        dead.get_or_create(&labels).inc_by(counts.dead_lettered.unsigned_abs());
        expired.get_or_create(&labels).inc_by(counts.leases_expired.unsigned_abs());
    }
}

fn add_depths(registry: &mut Registry, all: Vec<QueueDepth>) {
    let mut gauge = |name, help| add::<Labelled<Gauge>>(registry, name, help);
    let due = gauge("queue_depth", "Tasks that are due but not yet claimed");
    let oldest = gauge(
        "queue_oldest_age_seconds",
        "Seconds the oldest unclaimed task has been due, excluding background scans and agent pools",
    );
    let held = gauge("queue_held", "Tasks that are due but held by a pause or a freeze");
    let running = gauge("tasks_running", "Tasks currently running");
    for depth in all {
        let labels = vec![("business_unit", depth.business_unit), ("kind", depth.kind)];
        due.get_or_create(&labels).set(depth.due);
        oldest.get_or_create(&labels).set(depth.oldest_age_seconds);
        held.get_or_create(&labels).set(depth.held);
        running.get_or_create(&labels).set(depth.running);
    }
}

fn add_pools(registry: &mut Registry, all: Vec<PoolLoad>) {
    let mut gauge = |name, help| add::<Labelled<Gauge>>(registry, name, help);
    let online = gauge("pool_agents_online", "Agents that synced in the last minute");
    let free = gauge("pool_free_slots", "Free slots of online agents");
    let due = gauge("pool_queue_depth", "Tasks of the pool that are due but not yet claimed");
    let unserved =
        gauge("pool_unserved_seconds", "Seconds a due task has had no online agent with its profile");
    for pool in all {
        let labels = vec![("business_unit", pool.business_unit), ("pool", pool.name)];
        online.get_or_create(&labels).set(pool.agents_online);
        free.get_or_create(&labels).set(pool.free_slots);
        due.get_or_create(&labels).set(pool.due);
        unserved.get_or_create(&labels).set(pool.unserved_seconds.unwrap_or(0));
    }
}

fn add_fleet(registry: &mut Registry, fleet: Fleet) {
    let mut gauge = |name, help| add::<Labelled<Gauge>>(registry, name, help);
    let rollout = gauge("rollout_state", "Rollout state of a service (1 for the current state)");
    let instances = gauge("service_instances", "Service instances, excluding deleted instances");
    let behind = gauge("instances_behind", "Ready instances with a pending catalog upgrade");
    let down = gauge("instances_down", "Ready instances that are down");
    for service in fleet.services {
        let name = || ("service", service.service_type.clone());
        for state in [RolloutState::Rolling, RolloutState::Paused, RolloutState::Halted] {
            rollout
                .get_or_create(&vec![name(), ("state", state.to_string())])
                .set((state == service.rollout.state).into());
        }
        for (status, count) in service.instances {
            instances.get_or_create(&vec![name(), ("status", status)]).set(count);
        }
        behind.get_or_create(&vec![name()]).set(service.behind);
        down.get_or_create(&vec![name()]).set(service.down);
    }
    for (name, help, count) in [
        ("unknown_releases", "Helm releases without an instance (at most 200)", fleet.unknown_releases.len()),
        ("unseen_clusters", "Clusters whose releases could not be listed", fleet.unseen_clusters.len()),
    ] {
        add::<Gauge>(registry, name, help).set(i64::try_from(count).unwrap_or(i64::MAX));
    }
}

fn add_verdicts(registry: &mut Registry, all: &[Assessment]) {
    let drift = add::<Labelled<Gauge>>(
        registry,
        "drift_verdicts",
        "Workspaces by the outcome of their drift verdict",
    );
    for outcome in [DriftOutcome::Confirmed, DriftOutcome::Problem, DriftOutcome::NotChecked] {
        let count = all.iter().filter(|one| one.drift_verdict.outcome == outcome).count();
        drift
            .get_or_create(&vec![("outcome", outcome.to_string())])
            .set(i64::try_from(count).unwrap_or(i64::MAX));
    }
    let health = add::<Labelled<Gauge>>(registry, "workspace_health", "Workspaces by health status");
    for status in [HealthStatus::Ok, HealthStatus::Attention, HealthStatus::NotChecked] {
        let count = all.iter().filter(|one| one.health.status == status).count();
        health
            .get_or_create(&vec![("status", status.to_string())])
            .set(i64::try_from(count).unwrap_or(i64::MAX));
    }
}

fn add_scans(registry: &mut Registry, scans: &Scans) {
    let workspaces = add::<Labelled<Gauge>>(registry, "drift_workspaces", "Workspaces by drift status");
    for (status, count) in scans.workspaces {
        workspaces.get_or_create(&vec![("status", status.to_owned())]).set(count);
    }
    let assets = add::<Labelled<Gauge>>(registry, "inventory_assets", "Cloud assets by class");
    for (class, count) in [
        (IacStatus::Codified, scans.assets.codified),
        (IacStatus::Drifted, scans.assets.drifted),
        (IacStatus::Ghost, scans.assets.ghost),
        (IacStatus::Unmanaged, scans.assets.unmanaged),
        (IacStatus::ServiceManaged, scans.assets.service_managed),
        (IacStatus::Ignored, scans.assets.ignored),
        (IacStatus::Undetermined, scans.assets.undetermined),
    ] {
        assets.get_or_create(&vec![("class", class.to_string())]).set(count);
    }
    let signed = |count: usize| i64::try_from(count).unwrap_or(i64::MAX);
    let oldest = scans.oldest_listing_age_seconds;
    for (name, help, value) in [
        ("drift_reports_stale", "Workspaces whose drift report is stale", scans.stale_reports),
        ("inventory_scopes", "Inventory scopes", signed(scans.scopes)),
        (
            "inventory_scopes_stale",
            "Scopes whose latest scan failed or is overdue",
            signed(scans.stale_scopes),
        ),
        ("inventory_oldest_listing_age_seconds", "Age of the oldest cloud listing in use", oldest),
    ] {
        add::<Gauge>(registry, name, help).set(value);
    }
}

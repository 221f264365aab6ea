//! The apply phase: installs exactly the package that was reviewed, or removes the release.

use std::collections::BTreeSet;
use std::time::Duration;

use chrono::Utc;
use plumbline_formats::notices::{CLUSTER_CHANGED, Notice};
use plumbline_formats::protocol::{ApplyBegun, ApplyDone, ArtifactKind, PlanReference};
use plumbline_formats::releases::storage::Pin;
use plumbline_formats::releases::{
    Expectation, Helm, History, Manifest, Operation, Patience, ReleaseName, Revision, RevisionStatus,
    UpgradeOptions,
};
use plumbline_formats::runs::step_names as names;
use reqwest::Method;
use serde_json::json;

use super::client::{Client, Reach, ignored_fields};
use super::compare::{Compared, compare};
use super::jobs::{self, JobResults};
use super::package::{Package, Reviewed};
use super::sealing::Sealer;
use super::{idle_claims, own_namespace, post_renderer, readiness, verify};
use crate::apply::{Left, unless_fenced};
use crate::error::StepError;
use crate::hooks::{self, Point};
use crate::logs::Log;
use crate::session::Session;
use crate::terraform;
use crate::uploads::download;

/// Between two looks at a release that another `helm` may be working on.
const PAUSE: Duration = Duration::from_secs(2);
/// Room for differences in the apply's summary, which is dropped above 4 KiB. The log has all of them.
const DIFFERENCES_BYTES_MAX: usize = 3 << 10;
/// Objects of the release that the summary names.
const OBJECTS_MAX: usize = 500;
/// Objects that the error about a changed cluster names.
const REVERTS_MAX: usize = 5;

/// Runs all steps and reports the apply.
pub(crate) async fn run(session: &Session, left: &mut Left) -> Result<(), StepError> {
    let reference = session.plan()?;
    let (client, package, reviewed, directory, configuration) = session
        .step(names::PREPARE, async |log, _| {
            // For the repository's own commands; what is installed comes from the package alone.
            let (directory, _) = terraform::clone(session, log).await?;
            let configuration = terraform::load_configuration(session, &directory, log)?;
            let failed = StepError::machine("failed to chown the checkout");
            session.isolation.give(&session.layout.repo).map_err(failed)?;
            let archive = session.layout.ours.join("package.zip");
            download(&session.callback, ArtifactKind::PlanFile, &archive, reference.sha256).await?;
            let sealer = Sealer::fetch(session).await?;
            let failed = StepError::machine("failed to unpack the approved chart package");
            let (package, reviewed) = Package::open(session, sealer.as_ref(), &archive).map_err(failed)?;
            session.secrets.add(reviewed.secrets.iter().map(String::as_str));
            let mut client = Client::choose(session, log, None).await?;
            client.ignored_fields = ignored_fields(configuration.as_ref());
            Ok((client, package, reviewed, directory, configuration))
        })
        .await?;
    let configuration = configuration.as_ref();
    hooks::run(session, configuration, Point::PreApply, &directory, &[]).await?;
    let (differences, manifest) = session
        .step(names::HELM_UPGRADE, async |log, report| {
            let applied = apply(&client, &package, &reviewed, reference, log, left).await;
            if applied.is_err()
                && left.is_state_whole
                && let Ok(history) = client.history(log, &reviewed.release).await
            {
                report.summary = Some(json!({ "left": left_by_failure(&history) }));
            }
            applied
        })
        .await?;
    unless_fenced(hooks::run(session, configuration, Point::PostApply, &directory, &[]).await)?;
    if package.chart().is_none() {
        session.skip(names::HELM_STATUS).await?;
    } else {
        let status = async |log: &Log, _: &mut _| {
            let args = client.options.status(&reviewed.release);
            client.guarded(&reviewed.release, None).helm(log, args, Reach::Cluster).await
        };
        unless_fenced(session.step(names::HELM_STATUS, status).await)?;
    }
    if let Some(values) = package.merged_values() {
        unless_fenced(crate::redaction_set::report_release(session, &values).await)?;
    }
    let release = package.chart().map(|_| &reviewed.release);
    let mut summary = json!({ "release": release, "differences": shortened(differences) });
    if let Some(manifest) = manifest {
        let names = manifest.resources().take(OBJECTS_MAX).map(|object| object.key.to_string());
        summary["objects"] = names.map(|name| session.secrets.redact_text(&name).unwrap_or(name)).collect();
        summary["object_count"] = manifest.resources().count().into();
        summary["revision"] = json!(deployed_revision(&client, &reviewed.release).await);
    }
    session.callback.tell(Method::POST, "apply/complete", &ApplyDone { summary: Some(summary) }).await
}

/// `None` if Helm does not answer, which must not fail a finished apply.
async fn deployed_revision(client: &Client<'_>, release: &ReleaseName) -> Option<Revision> {
    let revisions = client.ask_quietly(client.options.history(release), Reach::Cluster).await.ok()?;
    History::parse(&revisions).ok()?.last_of_ours().cloned()
}

/// Helm describes neither a failed upgrade nor its rollback as Plumbline's, but it has just written them.
fn left_by_failure(history: &History) -> Option<&Revision> {
    let has_failed = history.recent().iter().any(|one| one.status == RevisionStatus::Failed);
    if has_failed { history.latest() } else { history.last_of_ours() }
}

fn shortened(mut differences: Vec<String>) -> Vec<String> {
    let count = differences.len();
    while json!(differences).to_string().len() > DIFFERENCES_BYTES_MAX {
        differences.pop();
    }
    let omitted = count - differences.len();
    differences.extend((omitted > 0).then(|| format!("the apply log lists {omitted} more")));
    differences
}

/// Returns how the result differs from the plan, and the installed manifest.
async fn apply(
    client: &Client<'_>,
    package: &Package<'_>,
    reviewed: &Reviewed,
    reference: &PlanReference,
    log: &Log,
    left: &mut Left,
) -> Result<(Vec<String>, Option<Manifest>), StepError> {
    let release = &reviewed.release;
    let history = settled(client, reviewed, log).await?;
    super::ownership::require(client.session, release).await?;
    if history.latest() != reviewed.latest.as_ref() {
        let name = |revision: Option<&Revision>| revision.map_or("not installed".into(), ToString::to_string);
        let (planned, now) = (name(reviewed.latest.as_ref()), name(history.latest()));
        return Err(stale(
            log,
            &format!("{release} has changed since it was planned, from {planned} to {now}"),
        ));
    }
    // The chart is rendered again, and `lookup` or the cluster's capabilities can give another result by now.
    let mut compared = client
        .with_api(log, async |api| {
            Ok(compare(client, api, release, &history, package, reviewed.patience, log).await?)
        })
        .await?;
    if let Some(why) = reviewed.expectation.as_ref().and_then(|plan| find_unplanned(client, plan, &compared))
    {
        return Err(stale(log, &format!("{why}; nothing was changed")));
    }
    let begun = ApplyBegun { plan_sha256: reference.sha256, working_directory_sha256: None };
    crate::apply::begin(client.session, &begun, left).await?;
    // The release says itself how far it came, also if its `helm` is killed.
    left.is_state_whole = true;
    Box::pin(own_namespace::ensure(client, &mut compared, log)).await?;
    let work = async |jobs: Option<&JobResults>| {
        if package.chart().is_some() {
            recover(client, release, &history, log).await?;
            upgrade(client, package, reviewed.patience, &compared, &[], log).await?;
        } else {
            // Helm would fail to purge a history that was deleted with its namespace.
            let keep = own_namespace::is_deleted(&compared.plan).then(|| "--keep-history".to_owned());
            let args = Helm::with_options(client.options.uninstall(release, reviewed.patience), keep);
            client.guarded(release, Some(package)).helm(log, args, Reach::Cluster).await?;
        }
        // First, because it patches custom resources.
        let differences = Box::pin(differences(client, reviewed, &compared, log)).await;
        if reviewed.patience.wait {
            Box::pin(wait_until_ready(client, &compared, reviewed.patience, jobs, log)).await?;
        }
        Ok(differences)
    };
    let differences = jobs::watching(client, &compared, reviewed.patience, log, work).await?;
    Ok((differences, compared.rendered))
}

/// What the apply would now delete, keep or revert, although the approved plan does not show it.
fn find_unplanned(client: &Client<'_>, expected: &Expectation, now: &Compared) -> Option<String> {
    let deleted = expected.unplanned_deletions(&now.plan);
    if !deleted.is_empty() {
        return Some(format!("the apply would delete {}, which the plan does not", deleted.join(", ")));
    }
    let kept = expected.kept_deletions(&now.plan);
    if !kept.is_empty() {
        return Some(format!("the apply would keep {}, which the plan deletes", kept.join(", ")));
    }
    let autoscalers = Vec::from_iter(now.live.iter().chain(&now.autoscalers));
    let mut reverts =
        expected.unplanned_reverts(&now.plan, now.rendered.as_ref(), &autoscalers, &client.ignored_fields);
    // Helm 3 leaves a custom resource alone unless the plan updates it.
    reverts.retain(|(key, _)| {
        now.applies_server_side || !now.custom_resources.contains(key) || expected.updates(key)
    });
    let more = reverts.len().saturating_sub(REVERTS_MAX);
    let mut shown = Vec::from_iter(reverts.into_iter().take(REVERTS_MAX).map(|(_, text)| text));
    shown.extend((more > 0).then(|| format!("and {more} more")));
    (!shown.is_empty())
        .then(|| format!("the apply would revert what the plan did not show: {}", shown.join("; ")))
}

/// The notice tells the server to end the run as a stale plan.
fn stale(log: &Log, why: &str) -> StepError {
    let error = format!("{why}: plan again");
    log.notice(Notice::error(CLUSTER_CHANGED, &error));
    StepError::Permanent(error)
}

async fn wait_until_ready(
    client: &Client<'_>,
    compared: &Compared,
    patience: Patience,
    jobs: Option<&JobResults>,
    log: &Log,
) -> Result<(), StepError> {
    let has_status = |manifest: &&Manifest| manifest.resources().any(|object| object.key.reports_readiness());
    let Some(rendered) = compared.rendered.as_ref().filter(has_status) else { return Ok(()) };
    let (release, mut installed) = (&compared.plan.release, None);
    // Helm may have generated other names than the comparison saw.
    if compared.contents.is_random || compared.contents.uses_time {
        installed = client.installed(log, release, &client.history(log, release).await?).await?;
    }
    let manifest = installed.as_ref().unwrap_or(rendered);
    let ready =
        client.with_api(log, async |api| readiness::wait(client, api, manifest, patience, jobs).await).await;
    ready.map_err(|error| {
        error.reworded(|why| format!("{why}; the new revision of {release} stays installed"))
    })
}

/// Logs and returns how the result differs from the plan.
async fn differences(
    client: &Client<'_>,
    reviewed: &Reviewed,
    compared: &Compared,
    log: &Log,
) -> Vec<String> {
    let Some(expected) = &reviewed.expectation else { return Vec::new() };
    let verified =
        client.with_api(log, async |api| verify::differences(client, api, expected, compared, log).await);
    // The release is installed, whatever happens to the check.
    let mut differences =
        verified.await.unwrap_or_else(|error| vec![format!("the result could not be checked: {error}")]);
    for difference in &mut differences {
        *difference = client.session.secrets.redact_text(difference).unwrap_or_else(|| difference.clone());
        log.line(&format!("Differs from the plan: {difference}"));
    }
    if differences.is_empty() {
        log.line("The cluster matches the plan.");
    }
    differences
}

/// Runs `helm upgrade --install` for a package that was just compared.
pub(super) async fn upgrade(
    client: &Client<'_>,
    package: &Package<'_>,
    patience: Patience,
    compared: &Compared,
    pins: &[Pin],
    log: &Log,
) -> Result<(), StepError> {
    let release = &compared.plan.release;
    // Undoing a first install uninstalls the release.
    let would_lose_data = compared.plan.operation == Operation::Install && compared.has_existing_data();
    let description = compared.contents.description();
    let options = UpgradeOptions {
        description: Some(&description),
        creates_namespace: compared.lacks_namespace,
        rolls_back: !would_lose_data,
    };
    let chart = package.chart().unwrap_or_default();
    let mut args = client.options.upgrade(release, &package.values(), patience, options, &chart);
    if !compared.applies_server_side {
        args = Helm::without_server_side_apply(args);
    }
    let args = Helm::with_options(args, post_renderer::options(client, &release.namespace, pins)?);
    let args = Helm::with_options(args, jobs::wait_option(client, compared, patience));
    let idle = if patience.wait { idle_claims::find(compared) } else { BTreeSet::new() };
    let helm = async |reach: Reach<'_>| {
        Box::pin(client.guarded(release, Some(package)).helm(log, args, reach)).await
    };
    let helm = Box::pin(idle_claims::exempt(client, &idle, log, helm));
    readiness::explained(client, compared, &idle, patience, log, helm).await
}

/// The history once no other `helm` can be at work any more. One that was killed never says that it is gone, so it is given
/// the time that it had.
async fn settled(client: &Client<'_>, reviewed: &Reviewed, log: &Log) -> Result<History, StepError> {
    let patience = Duration::from_secs(reviewed.patience.timeout_seconds);
    let mut stop = client.session.stop.clone();
    let mut is_told = false;
    loop {
        let history = client.history(log, &reviewed.release).await?;
        let pending = history.latest().filter(|latest| latest.status.is_pending());
        if pending.is_none_or(|latest| Utc::now() > latest.updated + patience) {
            return Ok(history);
        }
        if !is_told {
            log.line("Waiting for a pending Helm operation on this release to finish or time out");
            is_told = true;
        }
        tokio::select! {
            stop = stop.wanted() => return Err(stop.into()),
            () = tokio::time::sleep(PAUSE) => {}
        }
    }
}

/// Gets a release that was left in the middle to where an upgrade can begin. Tried once.
pub(super) async fn recover(
    client: &Client<'_>,
    release: &ReleaseName,
    history: &History,
    log: &Log,
) -> Result<(), StepError> {
    let (Some(latest), Some(revision)) = (history.latest(), history.recovery()) else { return Ok(()) };
    log.line(&format!("Helm was interrupted at {latest}; rolling back to revision {revision}"));
    let args = client.options.rollback(release, revision);
    let result = client.guarded(release, None).helm(log, args, Reach::Cluster).await;
    client.session.stop.check()?;
    // One that fails is no longer in the middle either, and that is all that an upgrade needs.
    match client.history(log, release).await?.recovery() {
        None => Ok(()),
        Some(_) => result.and(Err(StepError::Permanent(format!("{release} is still pending: {latest}")))),
    }
}

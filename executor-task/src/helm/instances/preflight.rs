//! Everything that can refuse an installation or an upgrade. A preview runs the same checks. Nothing here changes the cluster.

use std::collections::BTreeSet;

use plumbline_formats::gates::BaselineFinding;
use plumbline_formats::releases::{Action, History, Manifest, Object, RevisionStatus, failure};

use super::claims::{Claims, holds_volumes};
use super::storage::Growth;
use super::{Attempt, gates, namespaces};
use crate::error::StepError;
use crate::helm::compare::{CompareError, Compared, compare_manifests, manifests};
use crate::helm::package::Package;
use crate::helm::render::Renderer;

/// An operation that may start.
pub(super) struct Checked {
    pub(super) compared: Compared,
    pub(super) growth: Growth,
    /// The Jobs and Pods to delete, so that Helm creates them again.
    pub(super) reruns: Vec<Object>,
}

/// `unaccepted` gets the findings of a failed scan.
pub(super) async fn check(
    attempt: Attempt<'_>,
    package: &Package<'_>,
    history: &History,
    unaccepted: &mut BTreeSet<BaselineFinding>,
) -> Result<Checked, CompareError> {
    let Attempt { client, api, order, log, .. } = attempt;
    let release = &order.release;
    let renderer = Renderer { client, api, release, history, package, patience: attempt.patience(), log };
    let (mut rendered, last, interrupted) =
        Box::pin(manifests(&renderer, false)).await.map_err(refuse_unrendered)?;
    let (mut growth, mut reruns) = (Growth::default(), Vec::new());
    if let Some(rendered) = &mut rendered {
        client.mask_secrets_of(&rendered.manifest);
        growth = Box::pin(Growth::plan(attempt, rendered, &last[0])).await?;
        reruns = find_reruns(attempt, history, &rendered.manifest, &last[0]).await?;
        rendered.substitutes.extend(reruns.iter().cloned());
    }
    let compared =
        Box::pin(compare_manifests(client, api, release, history, rendered, last, interrupted)).await?;
    let refuse = |why: Option<String>| why.map_or(Ok(()), |why| Err(CompareError::Refused(why)));
    refuse(republished(attempt, &compared))?;
    refuse(Box::pin(gates::check(attempt, &compared, history, unaccepted)).await?)?;
    refuse(lost_volume(attempt, &compared))?;
    refuse(Claims::of(attempt, compared.rendered.as_slice()).refusal(history).await?)?;
    refuse(namespaces::refusal(attempt).await?)?;
    Ok(Checked { compared, growth, reruns })
}

/// A chart that rejects the instance's values would reject them again. Only a `lookup` depends on the cluster.
fn refuse_unrendered(error: StepError) -> CompareError {
    const OF_CHART: [&str; 4] =
        ["execution error at", "parse error", "executing \"", "specifications of the schema"];
    match error {
        StepError::Permanent(why)
            if OF_CHART.iter().any(|words| why.contains(words)) && !why.contains("calling lookup") =>
        {
            CompareError::Refused(why)
        }
        other => other.into(),
    }
}

/// Other content under the installed version would be an upgrade that no rollout controls.
fn republished(attempt: Attempt<'_>, compared: &Compared) -> Option<String> {
    let (installed, now) = (attempt.installed_package?, compared.contents.package());
    (now.name == installed.name && now.digest != installed.digest).then(|| {
        format!(
            "the content of the chart {} has changed since it was installed; ask a catalog admin to publish it as a new version",
            now.name
        )
    })
}

/// No user approves the upgrade of an instance, so it must neither delete a volume nor stop using one. The volumes of a
/// first installation that never succeeded are exempt.
fn lost_volume(attempt: Attempt<'_>, Compared { plan, claim_uses, .. }: &Compared) -> Option<String> {
    const REMEDY: &str = "keep the previous size and inputs, or order a new instance and copy the data";
    let was_installed = attempt.order.was_installed;
    for change in
        plan.changes.iter().filter(|change| change.action == Action::Delete && holds_volumes(&change.key))
    {
        let key = &change.key;
        // A hook deletes its object by name, even if the object belongs to another release.
        let is_own = change.before.as_ref().is_some_and(|live| attempt.owns(live));
        if plan.is_by_hook(change) && (was_installed || !is_own) {
            return Some(format!(
                "a hook of the chart would delete {key} and its data; \
                 ask a catalog admin to change the hook's events or deletion policy"
            ));
        } else if was_installed {
            return Some(format!("the upgrade would delete {key} and its data; {REMEDY}"));
        }
    }
    claim_uses.abandoned(plan).first().filter(|_| was_installed).map(|why| format!("{why}; {REMEDY}"))
}

/// A Job or Pod neither restarts after a failure nor accepts another spec, so it would fail every later attempt.
async fn find_reruns(
    attempt: Attempt<'_>,
    history: &History,
    wanted: &Manifest,
    installed: &Manifest,
) -> Result<Vec<Object>, StepError> {
    // After a failed rollback, the live spec may be that of any revision.
    let is_unsure = history.latest().is_some_and(|latest| latest.status != RevisionStatus::Deployed);
    let mut found = Vec::new();
    for last in installed.resources().filter(|object| object.key.only_runs()) {
        let Some(next) = wanted.resources().find(|next| next.key == last.key) else { continue };
        let is_corrected =
            !attempt.order.was_installed && (is_unsure || next.body["spec"] != last.body["spec"]);
        let live = attempt.api.existing(&[last]).await?;
        if live
            .iter()
            .any(|live| attempt.order.release.owns(live) && (is_corrected || failure(live).is_some()))
        {
            found.push(last.clone());
        }
    }
    Ok(found)
}

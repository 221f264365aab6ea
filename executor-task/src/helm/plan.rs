//! The plan phase: packs the chart, renders the package and compares it with the cluster.

use plumbline_formats::gates::{GateKind, GateMode};
use plumbline_formats::notices::{ABANDONED_CLAIM, HELM_LINT, HELM_OBJECT, Notice};
use plumbline_formats::plans::{EffectBuilder, Sources};
use plumbline_formats::protocol::{PlanDone, RunCommand};
use plumbline_formats::releases::{
    ChartSource, Expectation, Fact, History, Manifest, ReleaseName, ReleaseSettings, SideEffects,
};
use plumbline_formats::runs::step_names as names;

use super::claim_uses::scaled_away;
use super::client::{Client, Reach};
use super::compare::{Compared, compare_render};
use super::effect::{add_objects, add_package};
use super::package::{Package, Reviewed};
use super::render::Renderer;
use super::sealing::Sealer;
use super::sources::pack;
use super::values::Values;
use super::{own_namespace, ownership};
use crate::configuration::Configuration;
use crate::error::StepError;
use crate::gates::Gates;
use crate::hooks::{self, Point};
use crate::logs::Log;
use crate::plan::{RAW_JSON, RAW_TEXT, REDACTED_JSON, publish, report};
use crate::session::Session;
use crate::{effect, git, terraform};

/// The plan with the values of Secrets. It is never uploaded.
pub(super) const POLICY_INPUT: &str = "plan.unmasked.json";

/// Runs all steps and reports the plan.
pub(crate) async fn run(session: &Session) -> Result<(), StepError> {
    let (directory, mut effect) = session
        .step(names::CLONE, async |log, report| {
            let (directory, commit) = terraform::clone(session, log).await?;
            report.commit_subject = git::describe(session, log, commit.as_deref()).await?;
            report.commit = commit;
            Ok((directory, effect::begin(session, log).await?))
        })
        .await?;
    let (configuration, settings) = session
        .step(names::CONFIGURATION, async |log, report| {
            let configuration = terraform::load_configuration(session, &directory, log)?;
            crate::variables::warn_of_helm(&session.bundle, log);
            let settings = settings(session, configuration.as_ref())?;
            if let ChartSource::Directory(chart) = &settings.chart {
                // The server needs it to link findings to their templates.
                let chart = if chart == "." { "" } else { chart.as_str() };
                report.summary = Some(serde_json::json!({ "chart_directory": chart }));
            }
            Ok((configuration, settings))
        })
        .await?;
    let client = session
        .step(names::VERSION, async |log, report| {
            let root = &session.layout.repo;
            session.isolation.give(root).map_err(StepError::machine("failed to chown the checkout"))?;
            let client = Client::choose(session, log, configuration.as_ref()).await?;
            report.tool_version = Some(client.version());
            Ok(client)
        })
        .await?;
    hooks::run(session, configuration.as_ref(), Point::PrePlan, &directory, &[]).await?;
    let failed = StepError::machine("failed to create the chart package directory");
    let mut package = Package::empty(session).map_err(failed)?;
    if session.bundle.command == RunCommand::Destroy {
        session.skip(names::HELM_DEPENDENCIES).await?;
        session.skip(names::HELM_LINT).await?;
    } else {
        let pack = async |log: &Log, _: &mut _| {
            pack(&client, &settings, &mut package, log).await?;
            package.add_variables().map_err(|error| StepError::Permanent(error.to_string()))
        };
        session.step(names::HELM_DEPENDENCIES, pack).await?;
        let lint = async |log: &Log, _: &mut _| {
            let chart = package.chart().unwrap_or_default();
            let args = client.options.lint(&settings.release, &package.values(), &chart);
            match client.guarded(&settings.release, Some(&package)).helm(log, args, Reach::Files).await {
                // Lint has no cluster, and rejects charts that Helm installs. The dry run decides.
                Err(StepError::Permanent(_)) => {
                    log.warning(Notice::warning(HELM_LINT, "helm lint reported errors; see the step's log"))
                }
                other => other?,
            }
            Ok(())
        };
        session.step(names::HELM_LINT, lint).await?;
    }
    let (mut done, rendered) = session
        .step(names::HELM_DIFF, async |log, report| {
            let sources =
                Sources { hooks: hooks::apply_commands(configuration.as_ref()), ..Sources::default() };
            let (done, rendered, summary) =
                compare(&client, &settings, &package, effect.take(), sources, log).await?;
            report.summary = Some(summary);
            Ok((done, rendered))
        })
        .await?;
    let plan_json = session.layout.ours.join(REDACTED_JSON);
    hooks::after_plan(session, configuration.as_ref(), &directory, &plan_json, None).await?;
    let mut gates = Gates::new(session);
    Box::pin(gates.scan_chart(rendered.as_ref())).await?;
    gates.pass(GateKind::Budget, "cost estimates do not apply to Helm charts");
    gates.policy(&session.layout.ours.join(POLICY_INPUT)).await?;
    let told = gates.finish().await?;
    (done.gates, done.gates_sha256) = (told.results, told.sha256);
    report(session, &done).await
}

fn settings(session: &Session, configuration: Option<&Configuration>) -> Result<ReleaseSettings, StepError> {
    let missing = "a Helm workspace needs a plumbline.yaml with a helm block that names its release";
    let block = configuration
        .and_then(|found| found.helm.clone())
        .ok_or_else(|| StepError::Permanent(missing.into()))?;
    let block =
        block.map_err(|error| StepError::Permanent(format!("the helm block is not valid: {error}")))?;
    let namespace = session.bundle.cluster.as_ref().map(|cluster| cluster.default_namespace.as_str());
    block
        .check(&session.bundle.source.working_dir, namespace)
        .map_err(|wrong| StepError::Permanent(format!("{}: {}", wrong.field, wrong.reason)))
}

/// Makes the plan, and returns it with the rendered objects and the step's summary. What is uploaded is what was rendered.
async fn compare(
    client: &Client<'_>,
    settings: &ReleaseSettings,
    package: &Package<'_>,
    effect: Option<EffectBuilder>,
    mut sources: Sources,
    log: &Log,
) -> Result<(PlanDone, Option<Manifest>, serde_json::Value), StepError> {
    let session = client.session;
    let (release, history) = managed_release(client, &settings.release, log).await?;
    ownership::require(session, release).await?;
    let sealer = Sealer::fetch(session).await?;
    let values = Values::read(client, release, &history, package).await?;
    let (compared, secret_values) = client
        .with_api(log, async |api| {
            let patience = settings.patience;
            let renderer = Renderer { client, api, release, history: &history, package, patience, log };
            let compared = compare_render(&renderer, true).await.map_err(StepError::from);
            if matches!(compared, Err(StepError::Permanent(_))) {
                // A chart may fail because a value is missing. Its error is the one to report.
                let _ = Box::pin(values.warn_of_dropped(&renderer, None)).await;
            }
            let compared = compared?;
            let secret_values = values.mask(client, &compared).await?;
            Box::pin(values.warn_of_dropped(&renderer, Some(&compared))).await?;
            Ok((compared, secret_values))
        })
        .await?;
    let (plan, rendered) = (&compared.plan, compared.rendered.as_ref());
    own_namespace::check(&compared)?;
    warn(&compared, log);
    let text = plan.scrubbed_text(&|text| session.secrets.redact_text(text));
    log.write(text.as_bytes());

    let reviewed = Reviewed {
        release: release.clone(),
        patience: settings.patience,
        latest: history.latest().cloned(),
        secrets: compared.secret_values().into_iter().chain(secret_values).collect(),
        expectation: Some(Expectation::new(plan, rendered, compared.evidence.second_render.as_ref())),
    };
    let at = |name: &str| session.layout.ours.join(name);
    let failed = || StepError::machine("failed to save the plan");
    let document = plan.document().to_string();
    package
        .write(&reviewed, sealer.as_ref(), &at("package.zip"))
        .and_then(|()| std::fs::write(at(RAW_TEXT), text))
        // The plan JSON can be downloaded, so it is redacted too.
        .and_then(|()| std::os::unix::fs::symlink(REDACTED_JSON, at(RAW_JSON)))
        .map_err(failed())?;
    if session.bundle.gates.modes.policy != GateMode::Off {
        std::fs::write(at(POLICY_INPUT), compared.unmasked_document(&history)?.to_string())
            .map_err(failed())?;
    }
    sources.hooks.extend(plan.hook_commands());
    let mut done = publish(session, &at("package.zip"), document.as_bytes(), sources, |_| {}, log).await?;
    if let Some(mut effect) = effect {
        effect.add("tool version", format!("helm {}", client.version()));
        add_package(&mut effect, &compared.contents, &reviewed);
        add_objects(&mut effect, plan, rendered);
        done.effect = Some(effect::finish(effect, session));
    }
    let mut summary = serde_json::json!(SideEffects::of(plan));
    // The newest revision, because a failed upgrade from elsewhere can have changed objects too.
    summary["base"] = serde_json::json!(reviewed.latest);
    Ok((done, compared.rendered, summary))
}

fn warn(Compared { plan, claim_uses, evidence, live, .. }: &Compared, log: &Log) {
    for warning in plan.facts.iter().filter_map(Fact::as_warning).chain(plan.unreplaced_pods(live)) {
        log.warning(Notice::warning(HELM_OBJECT, warning));
    }
    for why in claim_uses.abandoned(plan) {
        log.warning(Notice::warning(ABANDONED_CLAIM, why));
    }
    for change in plan.changes.iter().filter(|change| change.key.is_stateful_set()) {
        if let (Some(before), Some(after)) = (&change.before, &change.after)
            && after["spec"]["replicas"].as_u64() < before["spec"]["replicas"].as_u64()
            && let Some(why) = scaled_away(&change.key, after, &evidence.claims)
        {
            log.warning(Notice::warning(HELM_OBJECT, why));
        }
    }
}

/// The release to plan, and its history. After a rename, only a destroy is possible until the earlier release is gone.
async fn managed_release<'a>(
    client: &Client<'a>,
    configured: &'a ReleaseName,
    log: &Log,
) -> Result<(&'a ReleaseName, History), StepError> {
    let bundle = &client.session.bundle;
    if let Some(earlier) = bundle.release.as_ref().filter(|earlier| *earlier != configured) {
        let history = client.history(log, earlier).await?;
        match (history.latest(), bundle.command) {
            (None, _) => {}
            (Some(_), RunCommand::Destroy) => return Ok((earlier, history)),
            (Some(_), _) => {
                return Err(StepError::Permanent(format!(
                    "this workspace manages the release {earlier}, which is still installed, and Helm cannot rename it to \
                     {configured}; restore release_name and namespace, or destroy the workspace's release first"
                )));
            }
        }
    }
    Ok((configured, client.history(log, configured).await?))
}

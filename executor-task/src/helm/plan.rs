//! The plan phase: packs the chart, renders the package, compares it with what is live.

use std::path::{Path, PathBuf};

use plumbline_core::delivery::gates::{GateKind, GateMode};
use plumbline_core::delivery::runs::pipeline::names;
use plumbline_core::formats::plans::EffectBuilder;
use plumbline_core::formats::protocol::{PlanDone, RunCommand};
use plumbline_core::formats::releases::{
    ChartSource, Conflicts, History, LiveRelease, Manifest, ReleaseName, ReleasePlan, ReleaseSettings,
    WantedRelease, plan_uninstall, plan_upgrade, unmasked_document,
};
use plumbline_core::formats::yaml::{self, Dialect};
use reqwest::Method;
use serde::Deserialize;

use super::client::{Client, Reach, parse};
use super::cluster::Cluster;
use super::effect::{add_objects, add_package};
use super::package::{Package, Reviewed};
use super::repositories::{FIRST, Repositories};
use crate::configuration::Configuration;
use crate::error::StepError;
use crate::files::{find_left_by_child, read_left_by_child};
use crate::gates::Gates;
use crate::hooks::{self, Point};
use crate::logs::Log;
use crate::plan::{RAW_JSON, RAW_TEXT, REDACTED_JSON, publish};
use crate::session::Session;
use crate::{effect, git, terraform};

const CHART_FILE_BYTES_MAX: u64 = 1 << 20;
/// Where a chart names what it depends on; the second by charts of Helm 2.
const CHART_FILES: [&str; 2] = ["Chart.yaml", "requirements.yaml"];
/// The plan with the values of Secrets. It is never uploaded.
const POLICY_INPUT: &str = "plan.unmasked.json";

/// Runs all steps and reports the plan.
pub(crate) async fn run(session: &Session) -> Result<(), StepError> {
    let (directory, mut effect) = session
        .step(names::CLONE, async |log, report| {
            let (directory, commit) = terraform::clone(session, log).await?;
            report.commit_subject = git::subject(session, log, &commit).await;
            report.commit = Some(commit);
            Ok((directory, effect::begin(session, log).await?))
        })
        .await?;
    let (configuration, settings) = session
        .step(names::CONFIGURATION, async |log, _| {
            let configuration = terraform::load_configuration(session, &directory, log)?;
            crate::variables::warn_of_helm(&session.bundle, log);
            let settings = settings(session, configuration.as_ref())?;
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
        let pack = async |log: &Log, _: &mut _| pack(&client, &settings, &mut package, log).await;
        session.step(names::HELM_DEPENDENCIES, pack).await?;
        let lint = async |log: &Log, _: &mut _| {
            let chart = package.chart().unwrap_or_default();
            let args = client.options.lint(&settings.release, &package.values(), &chart);
            client.guarded(&settings.release, Some(&package)).helm(log, args, Reach::Files).await
        };
        session.step(names::HELM_LINT, lint).await?;
    }
    let mut done = session
        .step(names::HELM_DIFF, async |log, _| {
            compare(&client, &settings, &package, effect.take(), log).await
        })
        .await?;
    let plan_json = session.layout.ours.join(REDACTED_JSON);
    hooks::after_plan(session, configuration.as_ref(), &directory, &plan_json).await?;
    let mut gates = Gates::new(session);
    gates.pass(GateKind::Scan, "scans do not apply to Helm charts");
    gates.pass(GateKind::Budget, "cost estimates do not apply to Helm charts");
    gates.policy(&session.layout.ours.join(POLICY_INPUT)).await?;
    let told = gates.finish().await?;
    (done.gates, done.gates_sha256) = (told.results, told.sha256);
    session.callback.tell(Method::POST, "plan/complete", &done).await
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

/// Gets chart and values to where nobody changes them any more.
async fn pack(
    client: &Client<'_>,
    settings: &ReleaseSettings,
    package: &mut Package<'_>,
    log: &Log,
) -> Result<(), StepError> {
    let layout = &client.session.layout;
    let made = layout.made.to_string_lossy();
    match &settings.chart {
        ChartSource::Directory(path) => {
            let directory = inside(&layout.repo, path)?;
            let chart = directory.to_string_lossy();
            let dependencies = dependencies(&directory)?;
            if !dependencies.is_empty() {
                let repositories = Repositories::open(client.session, dependencies).await?;
                let reach = Reach::Charts(&repositories);
                client.helm(log, client.options.dependency_build(&chart), reach).await?;
            }
            client.helm(log, client.options.package(&chart, &made), Reach::Files).await?;
        }
        ChartSource::Repository { url, chart } => {
            let repositories = Repositories::open(client.session, vec![url.clone()]).await?;
            let reach = Reach::Charts(&repositories);
            client.helm(log, client.options.repository_update(), reach).await?;
            let chart = format!("{FIRST}/{chart}");
            client.helm(log, client.options.pull(&chart, settings.version.as_deref(), &made), reach).await?;
        }
        ChartSource::Oci(address) => {
            let repositories = Repositories::open(client.session, vec![address.clone()]).await?;
            let pull = client.options.pull(address, settings.version.as_deref(), &made);
            client.helm(log, pull, Reach::Charts(&repositories)).await?;
        }
    }
    find_archive(&layout.made)
        .and_then(|chart| package.add_chart(chart))
        .map_err(|error| StepError::Permanent(format!("the chart cannot be used: {error}")))?;
    for path in &settings.values {
        log.line(&format!("Values from {path}"));
        let found = inside(&layout.repo, path)?;
        find_left_by_child(&found)
            .and_then(|file| file.ok_or_else(|| std::io::ErrorKind::NotFound.into()))
            .and_then(|file| package.add_values(file))
            .map_err(|error| StepError::Permanent(format!("{path} cannot be used: {error}")))?;
    }
    Ok(())
}

/// Where a path of the repository leads, which is in the repository. No program of the child runs meanwhile.
fn inside(repo: &Path, path: &str) -> Result<PathBuf, StepError> {
    let refuse = |why: &str| StepError::Permanent(format!("{path} {why}"));
    let root = repo.canonicalize().map_err(StepError::machine("failed to read the checkout"))?;
    let found = root.join(path).canonicalize().map_err(|_| refuse("is not in the repository"))?;
    if found.starts_with(&root) { Ok(found) } else { Err(refuse("is outside the repository")) }
}

/// The one archive that `helm` left.
pub(super) fn find_archive(made: &Path) -> std::io::Result<std::fs::File> {
    let mut archives = Vec::new();
    for entry in std::fs::read_dir(made)? {
        let path = entry?.path();
        if path.extension().is_some_and(|ending| ending == "tgz") {
            archives.push(path);
        }
    }
    match archives.as_slice() {
        [one] => find_left_by_child(one)?.ok_or_else(|| std::io::ErrorKind::NotFound.into()),
        _ => Err(std::io::Error::other(format!("expected 1 chart archive, found {}", archives.len()))),
    }
}

#[derive(Default, Deserialize)]
struct ChartFile {
    #[serde(default)]
    dependencies: Vec<Dependency>,
}

#[derive(Deserialize)]
struct Dependency {
    repository: Option<String>,
}

/// Where a chart's dependencies come from, in their order.
fn dependencies(chart: &Path) -> Result<Vec<String>, StepError> {
    let mut dependencies = Vec::new();
    for name in CHART_FILES {
        let failed = |why: String| StepError::Permanent(format!("{name} cannot be read: {why}"));
        let text = read_left_by_child(&chart.join(name), CHART_FILE_BYTES_MAX)
            .map_err(|error| failed(error.to_string()))?;
        let Some(text) = text else { continue };
        let file: ChartFile =
            yaml::from_slice(&text, Dialect::Helm).map_err(|error| failed(error.to_string()))?;
        dependencies.extend(file.dependencies.into_iter().map(|one| one.repository.unwrap_or_default()));
    }
    Ok(dependencies)
}

/// Makes the plan. What is uploaded is what was rendered.
async fn compare(
    client: &Client<'_>,
    settings: &ReleaseSettings,
    package: &Package<'_>,
    effect: Option<EffectBuilder>,
    log: &Log,
) -> Result<PlanDone, StepError> {
    let (session, release) = (client.session, &settings.release);
    let history = client.history(log, release).await?;
    let (plan, secrets, rendered) = render(client, release, &history, package, log).await?;
    let text = plan.text();
    log.write(text.as_bytes());

    let reviewed = Reviewed {
        release: release.clone(),
        patience: settings.patience,
        latest: history.latest().cloned(),
        secrets,
    };
    let at = |name: &str| session.layout.ours.join(name);
    package
        .write(&reviewed, &at("package.zip"))
        .and_then(|()| std::fs::write(at(RAW_TEXT), text))
        .and_then(|()| std::fs::write(at(RAW_JSON), plan.document().to_string()))
        .map_err(StepError::machine("failed to save the plan"))?;
    let mut done = publish(session, &at("package.zip"), log).await?;
    if let Some(mut effect) = effect {
        effect.add("tool version", format!("helm {}", client.version()));
        add_package(&mut effect, package, &reviewed)
            .map_err(StepError::machine("failed to read the chart package"))?;
        add_objects(&mut effect, &plan, rendered.as_ref());
        done.effect = Some(effect::finish(effect, session));
    }
    Ok(done)
}

/// Renders the package and compares three sides. Also returns the long values of the rendered and the last Secrets,
/// and the unmasked rendered objects, which an uninstall does not have. Writes [`POLICY_INPUT`] unless the policy gate
/// is off.
pub(super) async fn render(
    client: &Client<'_>,
    release: &ReleaseName,
    history: &History,
    package: &Package<'_>,
    log: &Log,
) -> Result<(ReleasePlan, Vec<String>, Option<Manifest>), StepError> {
    let cluster = Cluster::ask(client, log).await?;
    let wanted = match package.chart() {
        None => None,
        Some(chart) => {
            let is_upgrade = history.latest().is_some();
            let definitions = client.ask(log, client.options.show_definitions(&chart), Reach::Files).await?;
            let told = cluster.told(&parse(&definitions, release)?).await?;
            let args = client.options.template(release, &package.values(), is_upgrade, told.as_ref(), &chart);
            let rendered = client.guarded(release, Some(package)).ask(log, args).await?;
            let manifest = parse(&rendered, release)?;
            manifest.check_secrets().map_err(|invalid| StepError::Permanent(invalid.to_string()))?;
            Some((chart_name(client, &chart, log).await?, manifest))
        }
    };
    let [last, hooks] = match history.base() {
        Some(base) => client.given(log, release, base).await?,
        None => Default::default(),
    };
    let manifests: Vec<&Manifest> = wanted.iter().map(|(_, manifest)| manifest).chain([&last]).collect();
    let secrets: Vec<String> = manifests.iter().flat_map(|manifest| manifest.secret_values()).collect();
    manifests.iter().chain([&&hooks]).for_each(|manifest| client.mask_secrets_of(manifest));
    let objects = cluster.live(&manifests).await?;
    client.mask_secrets_of(&Manifest::of_secrets(&objects, &release.namespace));
    let live = LiveRelease { history, manifest: &last, hooks: &hooks, objects: &objects };
    let upgrade = wanted.as_ref().map(|(chart, manifest)| WantedRelease { chart, manifest });
    let refuse = |conflicts: Conflicts| StepError::Permanent(conflicts.to_string());
    let plan = match upgrade {
        Some(upgrade) => plan_upgrade(release, upgrade, live).map_err(refuse)?,
        None => plan_uninstall(release, live),
    };
    if client.session.bundle.gates.modes.policy != GateMode::Off {
        let document = unmasked_document(release, upgrade, live).map_err(refuse)?;
        std::fs::write(client.session.layout.ours.join(POLICY_INPUT), document.to_string())
            .map_err(StepError::machine("failed to save the plan"))?;
    }
    Ok((plan, secrets, wanted.map(|(_, manifest)| manifest)))
}

#[derive(Deserialize)]
struct ChartName {
    name: String,
    version: String,
}

/// Name and version, as `helm history` shows them.
async fn chart_name(client: &Client<'_>, chart: &str, log: &Log) -> Result<String, StepError> {
    let text = client.ask(log, client.options.show_chart(chart), Reach::Files).await?;
    let found: ChartName = yaml::from_slice(&text, Dialect::Helm)
        .map_err(|error| StepError::Permanent(format!("the chart's name cannot be read: {error}")))?;
    Ok(format!("{}-{}", found.name, found.version))
}

//! Copies a workspace's chart, with its dependencies, and its values into a package.

use std::path::{Path, PathBuf};

use plumbline_formats::notices::{IGNORED_SETTING, Notice};
use plumbline_formats::releases::{ChartSource, ReleaseSettings};
use plumbline_formats::yaml::{self, Dialect};
use serde::Deserialize;

use super::client::{Client, Reach};
use super::package::Package;
use super::repositories::{FIRST, Repositories};
use crate::error::StepError;
use crate::files::{find_left_by_child, read_left_by_child};
use crate::logs::Log;

const CHART_FILE_BYTES_MAX: u64 = 1 << 20;
/// Where a chart names what it depends on; the second by charts of Helm 2.
const CHART_FILES: [&str; 2] = ["Chart.yaml", "requirements.yaml"];

/// Gets chart and values to where nobody changes them any more.
pub(super) async fn pack(
    client: &Client<'_>,
    settings: &ReleaseSettings,
    package: &mut Package<'_>,
    log: &Log,
) -> Result<(), StepError> {
    client.settings.get_or_init(|| settings.clone());
    let layout = &client.session.layout;
    let made = layout.made.to_string_lossy();
    if settings.values.is_empty() {
        warn_of_unlisted_values(&layout.repo, &client.session.bundle.source.working_dir, log);
    }
    match &settings.chart {
        ChartSource::Directory(path) => {
            let directory = inside(&layout.repo, path)?;
            let chart = directory.to_string_lossy();
            let dependencies = dependencies(&directory)?;
            if !dependencies.is_empty() && !is_vendored(client, &chart).await {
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

/// Helm reads `values.yaml` by itself only inside a chart.
fn warn_of_unlisted_values(repo: &Path, working_dir: &str, log: &Log) {
    let exists = |name: &str| repo.join(working_dir).join(name).symlink_metadata().is_ok();
    if let Some(name) = ["values.yaml", "values.yml"].into_iter().find(|name| exists(name))
        && !exists("Chart.yaml")
    {
        let notice = Notice::warning(
            IGNORED_SETTING,
            format!("{name} is not used, because helm.values does not list it"),
        );
        log.warning(notice.remedy(format!("Add `values: [{name}]` to the helm block of plumbline.yaml.")));
    }
}

/// Whether `charts/` already has a matching version of every dependency.
async fn is_vendored(client: &Client<'_>, chart: &str) -> bool {
    let table =
        client.ask_quietly(client.options.dependency_list(chart), Reach::Files).await.unwrap_or_default();
    let table = String::from_utf8_lossy(&table);
    let rows = table.lines().skip(1).filter_map(|row| row.rsplit_once('\t'));
    let statuses: Vec<&str> = rows.map(|(_, status)| status.trim()).collect();
    !statuses.is_empty() && statuses.iter().all(|status| matches!(*status, "ok" | "unpacked"))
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

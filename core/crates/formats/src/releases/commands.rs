//! The command lines of `helm`, by its version: 3 and 4 name some options differently.
//!
//! Values are joined to their option with `=`, and everything else stands after `--`: nothing that comes from a
//! repository is read as an option.

use semver::Version;

use super::settings::{Patience, ReleaseName};

/// The first of 3 that renders with what the cluster knows.
const OLDEST: Version = Version::new(3, 13, 0);
/// Revisions that a release keeps, and that are looked at.
const REVISIONS_MAX: u32 = 10;

/// A version of `helm` whose command line we know.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Helm {
    is_3: bool,
}

/// A `helm` whose command line we do not know.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("Helm {0} is not supported; use version 3.13 to 4.x")]
pub struct HelmUnsupported(Version);

/// What a cluster says of itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Capabilities {
    /// Of Kubernetes.
    pub version: String,
    /// Like `apps/v1`, and `apps/v1/Deployment`.
    pub api_versions: Vec<String>,
}

/// What an install may do beyond installing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UpgradeOptions<'a> {
    /// Of the new revision, in place of Helm's own.
    pub description: Option<&'a str>,
    /// Whether Helm creates the namespace. It needs the permission even if the namespace exists.
    pub creates_namespace: bool,
    /// Whether a release that does not become ready is rolled back. A first install is uninstalled.
    pub rolls_back: bool,
}

/// A command: options, `--`, and what is none.
fn line<const N: usize>(
    words: &[&str],
    options: impl IntoIterator<Item = String>,
    rest: [&str; N],
) -> Vec<String> {
    let mut line: Vec<String> = words.iter().map(|word| (*word).to_owned()).collect();
    line.extend(options);
    line.push("--".into());
    line.extend(rest.map(str::to_owned));
    line
}

fn namespace(release: &ReleaseName) -> String {
    format!("--namespace={}", release.namespace)
}

/// The paths are ours: `helm` would take a comma for the end of one. Later ones win.
fn values(paths: &[String]) -> impl Iterator<Item = String> {
    paths.iter().map(|path| format!("--values={path}"))
}

impl Helm {
    /// Knows the options of this version.
    pub fn of(version: &Version) -> Result<Self, HelmUnsupported> {
        if *version < OLDEST || version.major > 4 {
            return Err(HelmUnsupported(version.clone()));
        }
        Ok(Self { is_3: version.major == 3 })
    }

    /// Whether it updates objects with server-side apply.
    pub fn applies_server_side(&self) -> bool {
        !self.is_3
    }

    /// A table of a chart's dependencies, with their status in the last column.
    pub fn dependency_list(&self, chart: &str) -> Vec<String> {
        line(&["dependency", "list"], [], [chart])
    }

    /// Fetches what a chart depends on into its directory: by `Chart.lock`, or by `Chart.yaml` if there is no lock.
    pub fn dependency_build(&self, chart: &str) -> Vec<String> {
        line(&["dependency", "build"], [], [chart])
    }

    /// Makes an archive of the chart in a directory.
    pub fn package(&self, chart: &str, to: &str) -> Vec<String> {
        line(&["package"], [format!("--destination={to}")], [chart])
    }

    /// Reads what the known repositories have.
    pub fn repository_update(&self) -> Vec<String> {
        // 4 always does.
        let fail = self.is_3.then(|| "--fail-on-repo-update-fail".to_owned());
        line(&["repo", "update"], fail, [])
    }

    /// Fetches the archive of a chart: `repository/chart` of a known repository, or `oci://…`.
    pub fn pull(&self, chart: &str, version: Option<&str>, to: &str) -> Vec<String> {
        let mut options = vec![format!("--destination={to}")];
        options.extend(version.map(|version| format!("--version={version}")));
        // A registry on this machine has no certificate, as for docker.
        let host = chart.strip_prefix("oci://").and_then(|address| address.split([':', '/']).next());
        if matches!(host, Some("localhost" | "127.0.0.1")) {
            options.push("--plain-http".into());
        }
        line(&["pull"], options, [chart])
    }

    /// Checks a chart.
    pub fn lint(&self, release: &ReleaseName, files: &[String], chart: &str) -> Vec<String> {
        line(&["lint"], [namespace(release)].into_iter().chain(values(files)), [chart])
    }

    /// Renders a chart as the cluster would get it. Reads from the cluster, changes nothing.
    ///
    /// The cluster also checks what is rendered, and so refuses objects whose definitions come with the chart. For those
    /// `told` is what it would say of itself; 4 then finds nothing by `lookup`.
    pub fn template(
        &self,
        release: &ReleaseName,
        files: &[String],
        is_upgrade: bool,
        told: Option<&Capabilities>,
        chart: &str,
    ) -> Vec<String> {
        let mut options = vec![namespace(release)];
        if told.is_none() || self.is_3 {
            options.push("--dry-run=server".into());
        }
        if told.is_none() && self.is_3 {
            // Else 3 neither asks the cluster what it can do nor lets it check.
            options.push("--validate".into());
        }
        if let Some(told) = told {
            options.push(format!("--kube-version={}", told.version));
            options.push(format!("--api-versions={}", told.api_versions.join(",")));
        }
        if is_upgrade {
            options.push("--is-upgrade".into());
        }
        options.extend(values(files));
        line(&["template", "--include-crds"], options, [&release.name, chart])
    }

    /// Renders a chart without a cluster, so that nothing the cluster would refuse stops it.
    pub fn template_offline(&self, release: &ReleaseName, files: &[String], chart: &str) -> Vec<String> {
        line(&["template"], [namespace(release)].into_iter().chain(values(files)), [&release.name, chart])
    }

    /// Prints the release that [`Self::upgrade`] would install, as JSON. Reads from the cluster, changes nothing.
    pub fn dry_run(&self, release: &ReleaseName, files: &[String], chart: &str) -> Vec<String> {
        let words = ["upgrade", "--install", "--reset-values", "--dry-run=server", "--output=json"];
        line(&words, [namespace(release)].into_iter().chain(values(files)), [&release.name, chart])
    }

    /// Installs or upgrades. Values of earlier revisions are never reused: they are not in what was reviewed.
    pub fn upgrade(
        &self,
        release: &ReleaseName,
        files: &[String],
        patience: Patience,
        UpgradeOptions { description, creates_namespace, rolls_back }: UpgradeOptions<'_>,
        chart: &str,
    ) -> Vec<String> {
        let mut options = vec![
            namespace(release),
            format!("--history-max={REVISIONS_MAX}"),
            format!("--timeout={}s", patience.timeout_seconds),
        ];
        options.extend(description.map(|text| format!("--description={text}")));
        let go_back = if self.is_3 { "--atomic" } else { "--rollback-on-failure" };
        if patience.wait {
            options.push("--wait".into());
            options.extend(rolls_back.then(|| go_back.into()));
        }
        if !self.is_3 {
            // What others changed by hand is set right, as the plan says, and not a conflict.
            options.extend(["--server-side=true".into(), "--force-conflicts".into()]);
        }
        options.extend(values(files));
        let words = ["upgrade", "--install", "--reset-values"];
        let create = creates_namespace.then(|| "--create-namespace".to_owned());
        line(&words, create.into_iter().chain(options), [&release.name, chart])
    }

    /// Makes an upgrade of Helm 4 patch objects as Helm 3 does.
    pub fn without_server_side_apply(upgrade: Vec<String>) -> Vec<String> {
        let kept = upgrade.into_iter().filter(|option| option != "--force-conflicts");
        kept.map(|option| if option == "--server-side=true" { "--server-side=false".into() } else { option })
            .collect()
    }

    /// Adds options to a command.
    pub fn with_options(mut command: Vec<String>, options: impl IntoIterator<Item = String>) -> Vec<String> {
        let end = command.iter().position(|word| word == "--").unwrap_or(command.len());
        command.splice(end..end, options);
        command
    }

    /// Removes a release and everything it made.
    pub fn uninstall(&self, release: &ReleaseName, patience: Patience) -> Vec<String> {
        let options = [namespace(release), format!("--timeout={}s", patience.timeout_seconds)];
        line(&["uninstall", "--ignore-not-found", "--wait"], options, [&release.name])
    }

    /// Goes back to a revision. Waits for nothing: the upgrade that follows does.
    pub fn rollback(&self, release: &ReleaseName, revision: u32) -> Vec<String> {
        let options = [namespace(release), format!("--history-max={REVISIONS_MAX}")];
        line(&["rollback", "--no-hooks"], options, [&release.name, &revision.to_string()])
    }

    /// Whether there is a release, in any status: an empty list if not.
    pub fn list(&self, release: &ReleaseName) -> Vec<String> {
        let mut options =
            vec![namespace(release), format!("--filter=^{}$", release.name.replace('.', "\\."))];
        if self.is_3 {
            // Else 3 hides what is pending, and with it every release that was left in the middle.
            options.push("--all".into());
        }
        line(&["list", "--output=json"], options, [])
    }

    /// Every revision of a release that is there.
    pub fn history(&self, release: &ReleaseName) -> Vec<String> {
        let options = [namespace(release), format!("--max={REVISIONS_MAX}")];
        line(&["history", "--output=json"], options, [&release.name])
    }

    /// The objects that a revision gave the cluster.
    pub fn manifest(&self, release: &ReleaseName, revision: u32) -> Vec<String> {
        let options = [namespace(release), format!("--revision={revision}")];
        line(&["get", "manifest"], options, [&release.name])
    }

    /// The values that a revision was given, as JSON, optionally with the defaults of its chart.
    pub fn installed_values(&self, release: &ReleaseName, revision: u32, with_defaults: bool) -> Vec<String> {
        let options =
            [namespace(release), format!("--revision={revision}"), format!("--all={with_defaults}")];
        line(&["get", "values", "--output=json"], options, [&release.name])
    }

    /// The hooks of a revision.
    pub fn hooks(&self, release: &ReleaseName, revision: u32) -> Vec<String> {
        let options = [namespace(release), format!("--revision={revision}")];
        line(&["get", "hooks"], options, [&release.name])
    }

    /// Runs the tests that a chart brings along.
    pub fn test(&self, release: &ReleaseName, patience: Patience) -> Vec<String> {
        let options = [namespace(release), format!("--timeout={}s", patience.timeout_seconds)];
        line(&["test"], options, [&release.name])
    }

    /// What became of a release.
    pub fn status(&self, release: &ReleaseName) -> Vec<String> {
        line(&["status"], [namespace(release)], [&release.name])
    }
}

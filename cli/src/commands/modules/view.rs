//! Modules and their versions, as users see them.

use chrono::{DateTime, Utc};
use serde::Deserialize;

use crate::api::{Document, Server};
use crate::app::App;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, ago, facts};

const COMMIT_CHARS: usize = 12;

#[derive(Deserialize)]
pub(super) struct Module {
    pub(super) id: String,
    namespace: String,
    name: String,
    provider: String,
    repo_url: String,
    path: String,
    tag_prefix: String,
    shared: bool,
    latest_version: Option<String>,
    pub(super) version_count: u64,
    problem_count: u64,
    pub(super) syncing: bool,
    synced_at: Option<DateTime<Utc>>,
    pub(super) sync_error: Option<String>,
}

#[derive(Deserialize)]
struct Shared {
    namespace: String,
    name: String,
    provider: String,
    latest_version: Option<String>,
    version_count: u64,
}

#[derive(Deserialize)]
pub(super) struct Versions {
    versions: Vec<Version>,
    problems: Vec<Problem>,
}

#[derive(Deserialize)]
struct Version {
    version: String,
    tag: String,
    commit_sha: String,
    #[serde(default)]
    has_warnings: bool,
    published_at: Option<DateTime<Utc>>,
}

#[derive(Deserialize)]
struct Problem {
    tag: String,
    kind: String,
    reason: String,
}

#[derive(Deserialize)]
pub(super) struct Detail {
    inputs: Vec<Input>,
    outputs: Vec<Output>,
    warnings: Vec<String>,
}

#[derive(Deserialize)]
struct Input {
    name: String,
    type_constraint: Option<String>,
    description: Option<String>,
    default: Option<String>,
    required: bool,
}

#[derive(Deserialize)]
struct Output {
    name: String,
    description: Option<String>,
}

impl Versions {
    /// A tag without a module is normal in an old commit, but a module without any version is not.
    pub(super) fn has_failures(&self) -> bool {
        let has_failed = |one: &Problem| matches!(one.kind.as_str(), "failed" | "unavailable" | "duplicate");
        self.versions.is_empty() || self.problems.iter().any(has_failed)
    }
}

impl Module {
    /// The source address without its host.
    pub(super) fn address(&self) -> String {
        format!("{}/{}/{}", self.namespace, self.name, self.provider)
    }

    /// What to do if the repository was read and has no version tag of the module.
    pub(super) fn missing_tags_hint(&self) -> Option<String> {
        let was_read = !self.syncing && self.sync_error.is_none();
        (was_read && self.version_count == 0 && self.problem_count == 0).then(|| {
            format!(
                "The repository has no tag like {}v1.0.0. Push one, or remove the module and add it with the correct \
                 --tag-prefix.",
                self.tag_prefix
            )
        })
    }

    fn status(&self) -> String {
        if self.syncing {
            "syncing".into()
        } else if self.sync_error.is_some() {
            "sync failed".into()
        } else if self.problem_count > 0 {
            format!("tag problems: {}", self.problem_count)
        } else if self.version_count == 0 {
            "no versions".into()
        } else {
            "synced".into()
        }
    }
}

pub(super) fn list(app: &App, document: &Document) -> anyhow::Result<Outcome> {
    let table = Table::new(&["MODULE", "LATEST", "VERSIONS", "SHARED", "STATUS", "REPOSITORY"]);
    let empty = "No modules. Add one with `plumb module create`.";
    app.table(document, table.shrinking("REPOSITORY"), empty, |module: Module| {
        [
            format!("{}/{}", module.name, module.provider),
            module.latest_version.clone().unwrap_or_else(|| "-".into()),
            module.version_count.to_string(),
            yes_or_no(module.shared),
            module.status(),
            module.repo_url,
        ]
    })
}

pub(super) fn shared(app: &App, document: &Document) -> anyhow::Result<Outcome> {
    let host = host(app.server());
    app.table(document, Table::new(&["SOURCE", "LATEST", "VERSIONS"]), "No shared modules.", |one: Shared| {
        [
            format!("{host}/{}/{}/{}", one.namespace, one.name, one.provider),
            one.latest_version.unwrap_or_else(|| "-".into()),
            one.version_count.to_string(),
        ]
    })
}

pub(super) fn module(screen: &Screen, server: &Server, module: Module) -> anyhow::Result<()> {
    let host = host(server);
    let status = module.status();
    screen.print(&facts(&[
        ("source", Some(format!("{host}/{}", module.address()))),
        ("repository", Some(module.repo_url)),
        ("directory", Some(module.path)),
        ("tags", Some(format!("{}[v]X.Y.Z", module.tag_prefix))),
        ("shared", Some(yes_or_no(module.shared))),
        ("status", Some(status)),
        ("last read", Some(ago(module.synced_at, Utc::now()))),
        ("error", module.sync_error),
    ]))
}

pub(super) fn versions(screen: &Screen, all: Versions) -> anyhow::Result<()> {
    let mut table = Table::new(&["VERSION", "TAG", "COMMIT", "PUBLISHED"]);
    let mut with_warnings = Vec::new();
    for one in all.versions {
        if one.has_warnings {
            with_warnings.push(one.version.clone());
        }
        let commit: String = one.commit_sha.chars().take(COMMIT_CHARS).collect();
        table.row([one.version, one.tag, commit, ago(one.published_at, Utc::now())]);
    }
    table.print(screen, "No version is published.", None)?;
    if !with_warnings.is_empty() {
        screen.tell(&format!(
            "These versions may be incomplete: {}. `plumb module show NAME/PROVIDER --at VERSION` prints the warnings.",
            with_warnings.join(", ")
        ));
    }
    all.problems.iter().try_for_each(|problem| screen.print(&format!("{}: {}", problem.tag, problem.reason)))
}

pub(super) fn version(screen: &Screen, detail: Detail) -> anyhow::Result<()> {
    let mut inputs = Table::new(&["INPUT", "TYPE", "DEFAULT", "DESCRIPTION"]).shrinking("DESCRIPTION");
    for one in detail.inputs {
        let default =
            one.default.as_deref().unwrap_or(if one.required { "(required)" } else { "(sensitive)" });
        let kind = one.type_constraint.as_deref().unwrap_or("any");
        inputs.row([one.name, line(kind), line(default), line(one.description.as_deref().unwrap_or("-"))]);
    }
    inputs.print(screen, "No inputs.", None)?;
    let mut outputs = Table::new(&["OUTPUT", "DESCRIPTION"]).shrinking("DESCRIPTION");
    for one in detail.outputs {
        outputs.row([one.name, line(one.description.as_deref().unwrap_or("-"))]);
    }
    outputs.print(screen, "No outputs.", None)?;
    for warning in &detail.warnings {
        screen.tell(warning);
    }
    Ok(())
}

fn host(server: &Server) -> String {
    server.to_string().split('/').nth(2).unwrap_or_default().to_owned()
}

fn line(text: &str) -> String {
    Vec::from_iter(text.split_whitespace()).join(" ")
}

fn yes_or_no(is_true: bool) -> String {
    String::from(if is_true { "yes" } else { "no" })
}

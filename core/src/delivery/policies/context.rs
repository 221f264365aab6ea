//! `input.plumbline.context`: the run metadata that policies read. It has the names of variables, never their values.
//! A key whose value Plumbline does not know is absent.

use chrono::{DateTime, SecondsFormat, Utc};
use serde_json::{Map, Value, json};
use uuid::Uuid;

use crate::delivery::runs::Run;
use crate::delivery::runs::origin::Source;
use crate::formats::ids::BusinessUnitId;
use crate::formats::protocol::RunCommand;
use crate::formats::repositories::{LocalRepos, RepoUrl};
use crate::targets::variables::Pin;
use crate::targets::workspaces::Workspace;

/// The records that a run's context is built from.
pub(crate) struct RunContext<'a> {
    pub(crate) run: &'a Run,
    pub(crate) workspace: &'a Workspace,
    pub(crate) unit_slug: &'a str,
    pub(crate) variables: &'a [Pin],
    /// Email address and display name.
    pub(crate) created_by: Option<(String, Option<String>)>,
    /// Number and author.
    pub(crate) pull_request: Option<(i64, String)>,
}

impl RunContext<'_> {
    /// The same for every attempt of the run, unless its workspace or user is edited in between.
    pub(crate) fn to_json(&self) -> Value {
        let run = self.run;
        let created_by = self.created_by.as_ref();
        let pull_request = self.pull_request.as_ref();
        json!({
            "now_ns": run.created_at.timestamp_nanos_opt(),
            "business_unit": { "id": run.business_unit_id, "slug": self.unit_slug },
            "workspace": workspace(self.workspace),
            "run": {
                "id": run.id,
                "created_at": time(run.created_at),
                "message": run.message.as_deref().unwrap_or_default(),
                "source": source(run),
                "is_destroy": run.command == RunCommand::Destroy,
                "is_speculative": !run.command.mutates(),
                "refresh": run.options.refresh.unwrap_or(true),
                "refresh_only": run.options.refresh_only,
                "targets": run.options.targets,
                "replaces": run.options.replace,
                "excludes": run.selection.exclude,
                "invokes": run.selection.invoke.as_slice(),
                "variables": variables(self.variables),
                "created_by": created_by
                    .map(|(email, name)| json!({ "email": email, "name": name.as_ref().unwrap_or(email) })),
                "pull_request": pull_request.map(|(number, author)| json!({ "number": number, "author": author })),
            },
        })
    }
}

/// The context of a submitted plan, which belongs to no run. Only the time and the business unit are real.
pub(super) fn sample(now: DateTime<Utc>, unit: BusinessUnitId, unit_slug: &str) -> Value {
    json!({
        "now_ns": now.timestamp_nanos_opt(),
        "business_unit": { "id": unit, "slug": unit_slug },
        "workspace": {
            "id": Uuid::nil(), "name": "sample", "created_at": time(now), "environment": "dev", "tags": {},
            "working_directory": ".", "branch": "main", "repository": "example/sample", "tool_version": "1.11.4",
        },
        "run": {
            "id": Uuid::nil(), "created_at": time(now), "message": "", "source": "api", "is_destroy": false,
            "is_speculative": false, "refresh": true, "refresh_only": false, "targets": [], "replaces": [], "variables": {},
            "excludes": [], "invokes": [],
            "created_by": { "email": "sample@example.com", "name": "Sample User" }, "pull_request": null,
        },
    })
}

fn workspace(workspace: &Workspace) -> Value {
    let mut context = json!({
        "id": workspace.id,
        "name": workspace.name,
        "created_at": time(workspace.created_at),
        "environment": workspace.environment,
        "tags": workspace.tags,
        "working_directory": workspace.tf_working_dir,
        "branch": workspace.repo_ref,
    });
    // A repository on the executor's own disk has no owner.
    if let Ok(url) = RepoUrl::parse(&workspace.repo_url, LocalRepos::Refused) {
        context["repository"] = json!(url.path().strip_suffix(".git").unwrap_or(url.path()));
    }
    if let Some(version) = &workspace.tool_version {
        context["tool_version"] = json!(version);
    }
    context
}

fn source(run: &Run) -> &'static str {
    match run.source() {
        _ if run.command == RunCommand::Drift => "drift",
        _ if run.pull_request_id.is_some() => "pull_request",
        Source::Schedule => "schedule",
        Source::Push => "push",
        Source::User
        | Source::Promotion
        | Source::Repetition
        | Source::Instance
        | Source::PullRequest
        | Source::Dependency
        | Source::DriftScan
        | Source::DriftRepair
        | Source::StateCheck
        | Source::Rehearsal => "api",
    }
}

/// If both categories use a name, the Terraform variable is listed.
fn variables(pins: &[Pin]) -> Map<String, Value> {
    let (terraform, environment): (Vec<&Pin>, Vec<&Pin>) =
        pins.iter().partition(|pin| pin.category.is_terraform());
    let entry =
        |pin: &Pin| (pin.key.clone(), json!({ "category": pin.category, "sensitive": pin.is_secret }));
    environment.into_iter().chain(terraform).map(entry).collect()
}

fn time(at: DateTime<Utc>) -> String {
    at.to_rfc3339_opts(SecondsFormat::Millis, true)
}

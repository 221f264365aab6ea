//! `plumb workspace create`. The kind cannot be changed later, so a cluster without a kind is resolved from the
//! repository: both kinds can have a cluster.

use anyhow::Context as _;
use clap::ValueEnum;
use plumbline_core::targets::workspaces::check_working_dir;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::import::rows;
use super::{Fields, default_branch, profiles, writes};
use crate::api::views::Workspace;
use crate::api::{given, routes};
use crate::app::App;
use crate::commands::tasks;
use crate::failure::Usage;
use crate::outcome::Outcome;

/// The kind of a new workspace.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, ValueEnum)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Kind {
    /// A Terraform or OpenTofu root module.
    Terraform,
    /// A Helm release.
    Helm,
}

pub(super) async fn run(
    app: &App,
    name: String,
    kind: Option<Kind>,
    fields: &Fields,
) -> anyhow::Result<Outcome> {
    let has_repository = fields.repo_url.is_some();
    let takes_uploads = fields.uploads.as_ref().is_some_and(|mode| mode != "off");
    if fields.environment.is_none() || !(has_repository || takes_uploads) {
        return Err(Usage::error(
            "a new workspace requires --environment and --repo-url, or --uploads instead of a repository",
        ));
    }
    profiles::require_available(app, fields, None).await?;
    let mut body = fields.named(app, Some(name)).await?;
    let has_cluster = body.get("cluster_id").is_some_and(|id| !id.is_null());
    body.entry("repo_url").or_insert_with(|| json!(""));
    let kind = match kind {
        None if has_cluster && !has_repository => {
            return Err(Usage::error("a workspace with a cluster and no repository requires --kind"));
        }
        None if has_cluster => {
            let found = tokio::time::timeout(default_branch::WAIT_MAX, detect_kind(app, fields)).await;
            found.unwrap_or_else(|_| Err(anyhow::anyhow!("the repository did not respond in time"))).map(Some)
        }
        given => Ok(given),
    };
    if let Ok(Some(kind)) = &kind {
        body.insert("kind".into(), json!(kind));
    }
    body.extend(fields.backend.initial());
    let call = app.client.call(routes::CREATE_WORKSPACE, []).body(body.into()).creates(None);
    let mut created = writes::report(app, call.send().await?)?;
    if let Err(error) = &kind {
        app.screen.warn(&format!(
            "created a Terraform workspace, because the kind could not be detected.\n\
             For a Helm release, delete the workspace and create it with --kind helm.\nCause: {error}"
        ));
    }
    if has_repository && fields.repo_ref.is_none() {
        created = default_branch::select(app, created).await?;
    }
    let Workspace { id, name, .. } = created.read()?;
    let argument = app.argument(&id, &name).await;
    app.show(&created, |screen, Workspace { kind, .. }: Workspace| {
        let label = match (kind.as_str(), has_cluster) {
            ("helm", _) => "Helm workspace",
            (_, true) => "Terraform workspace",
            (_, false) => "workspace",
        };
        screen.print(&format!("Created {label} {name}, id {id}."))?;
        if kind == "helm" && !has_cluster {
            screen.note(&format!("Runs need a cluster: plumb workspace update {argument} --cluster CLUSTER"));
        }
        let code = if has_repository { "" } else { " --local-dir DIR" };
        screen.note(&format!("Next: plumb run plan {argument}{code}"));
        Ok(())
    })
}

/// The kind that discovery suggests for the directory.
async fn detect_kind(app: &App, fields: &Fields) -> anyhow::Result<Kind> {
    let directory = check_working_dir(fields.tf_working_dir.as_deref().unwrap_or("."))
        .map_err(|reason| anyhow::anyhow!("--dir {reason}"))?;
    let body = given(json!({ "repo_url": fields.repo_url, "ref": fields.repo_ref }));
    let started =
        app.client.call(routes::DISCOVER_WORKSPACES, []).body(body.into()).creates(None).send().await?;
    let (_, task) = tasks::wait_for_first_attempt(app, &started, "scanning the repository").await?;
    let result = task.result.unwrap_or_default();
    let at = |list: &str| rows(&result, &[list]).iter().find(|row| row["path"] == directory.as_str());
    let candidate = at("candidates").with_context(|| {
        let reason = at("skipped").and_then(|skipped| skipped["reason"].as_str());
        format!("discovery skips `{directory}`: {}", reason.unwrap_or("no root module, chart or helm block"))
    })?;
    Ok(Kind::deserialize(&candidate["kind"])?)
}

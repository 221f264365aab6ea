//! Imports the stacks, and stores their answers and uploads.

use anyhow::Context as _;
use serde_json::{Value, json};

use super::source::Source;
use super::stacks::Stack;
use crate::api::routes;
use crate::app::App;
use crate::commands::variables::{Owner, checks};
use crate::commands::workspaces::import::{rows, text};
use crate::commands::workspaces::{adopt, candidates, files};
use crate::commands::{tasks, workspaces};

/// Afterwards, the stacks have their workspace IDs and the needs that remain.
pub(super) async fn store(
    app: &App,
    source: &Source,
    found: &Value,
    stacks: &mut [Stack],
) -> anyhow::Result<()> {
    let mut has_changed = import(app, source, found, stacks).await?;
    for stack in stacks.iter().filter(|stack| stack.omission.is_none()) {
        let Some(id) = &stack.workspace_id else { continue };
        let done = Box::pin(supply(app, id, stack)).await;
        let mut done = done.with_context(|| {
            format!("cannot set up {}; correct this and run `plumb init` again", stack.name)
        })?;
        if stack.uploads.tfstate.is_some() {
            done.extend(share_outputs(app, id, &stack.name, stacks).await?);
        }
        if !done.is_empty() {
            app.screen.note(&format!("{}: {}", stack.name, done.join("; ")));
            has_changed = true;
        }
    }
    if has_changed {
        let found = source.discover(app).await?;
        for stack in stacks {
            let Some(id) = &stack.workspace_id else { continue };
            (stack.candidate["workspace_id"], stack.candidate["already_imported"]) = (json!(id), json!(true));
            if let Some(current) = rows(&found, &["candidates"]).iter().find(|one| one["workspace_id"] == *id)
            {
                stack.candidate["needs"] = json!(rows(current, &["needs"]));
            }
        }
    }
    Ok(())
}

/// Returns whether any workspace was missing.
async fn import(app: &App, source: &Source, found: &Value, stacks: &mut [Stack]) -> anyhow::Result<bool> {
    let mut new =
        Vec::from_iter(stacks.iter_mut().filter(|stack| !stack.is_imported() && stack.omission.is_none()));
    if new.is_empty() {
        return Ok(false);
    }
    let entries = Vec::from_iter(new.iter().map(|stack| stack.entry()));
    let body = json!({ "repo_url": found["repo_url"], "ref": found["ref"], "entries": entries, "state_check_id": source.state_check_id });
    let started = app.client.call(routes::IMPORT_WORKSPACES, []).fields(body).creates(None).send().await?;
    let result = tasks::wait(app, &started, "importing workspaces").await?.1.result.unwrap_or_default();
    let created = rows(&result, &["created"]);
    for stack in &mut new {
        stack.workspace_id = created.iter().find(|row| row["name"] == stack.name).map(|row| text(row, "id"));
    }
    if !created.is_empty() {
        let names = Vec::from_iter(created.iter().map(|row| text(row, "name")));
        app.screen.note(&format!("Imported: {}", names.join(", ")));
    }
    candidates::note_skipped(&app.screen, rows(found, &["errors"]).iter());
    candidates::note_imported(&app.screen, &result);
    Ok(true)
}

/// Returns what it did.
async fn supply(app: &App, id: &str, stack: &Stack) -> anyhow::Result<Vec<String>> {
    let mut done = Vec::new();
    if !stack.settings.is_empty() {
        let current = workspaces::get(app, id).await?;
        let call =
            app.client.call(routes::UPDATE_WORKSPACE, [id]).if_match(&current).body(json!(stack.settings));
        workspaces::writes::report(app, call.send().await?)?;
        done.extend(stack.settings.iter().map(|(name, value)| format!("set {name} to {value}")));
    }
    if !stack.profiles.is_empty() {
        app.client
            .call(routes::UPDATE_AWS_PROFILES, [id])
            .body(json!({ "aws_profiles": stack.profiles }))
            .send()
            .await?;
        done.extend(
            stack.profiles.iter().map(|(name, account)| format!("linked the profile {name} to {account}")),
        );
    }
    if let Some(file) = &stack.uploads.tfstate {
        let path = stack.uploads.shown(file);
        // Stacks that read this file with `terraform_remote_state` find the workspace by this text.
        let workspace = stack.terraform_workspace().map(|name| format!(", Terraform workspace {name}"));
        adopt::store(app, id, file, Some(format!("local (path={path}){}", workspace.unwrap_or_default())))
            .await?;
        done.push(format!("copied {path} (do not apply with that file again)"));
    } else if stack.starts_empty {
        adopt::store_empty(app, id, tempfile::NamedTempFile::new()?.path()).await?;
        done.push("stored an empty state, so an apply creates every resource".to_owned());
    }
    for (file, _) in &stack.uploads.files {
        let stored = files::store(app, id, &file.path, &file.content, None).await;
        stored.with_context(|| format!("cannot store {}", file.path))?;
        done.push(format!("stored {}", file.path));
    }
    for (key, variable) in &stack.uploads.replaced {
        app.client.call(routes::DELETE_WORKSPACE_VARIABLE, [id, variable]).send().await?;
        done.push(format!("removed the variable {key}"));
    }
    let mut names = Vec::new();
    for body in &stack.variables {
        names.push(create_variable(app, id, body.clone()).await?);
    }
    done.extend((!names.is_empty()).then(|| format!("set {}", names.join(", "))));
    Ok(done)
}

/// Runs have no local state files, so the stacks that read one get its outputs from the server.
async fn share_outputs(app: &App, id: &str, name: &str, stacks: &[Stack]) -> anyhow::Result<Option<String>> {
    let readers = stacks.iter().filter(|stack| stack.reads(name));
    let (mut ids, names): (Vec<String>, Vec<&str>) =
        readers.filter_map(|stack| Some((stack.workspace_id.clone()?, stack.name.as_str()))).unzip();
    let current: Value = app.client.call(routes::LIST_STATE_CONSUMERS, [id]).send().await?.read()?;
    if ids.is_empty() || current["all_workspaces"] == true {
        return Ok(None);
    }
    ids.extend(rows(&current, &["items"]).iter().map(|one| text(one, "workspace_id")));
    app.client.call(routes::SHARE_STATE, [id]).body(json!({ "workspace_ids": ids })).send().await?;
    Ok(Some(format!("shared its outputs with {}", names.join(", "))))
}

/// Returns its name, with a mark if it is a secret.
async fn create_variable(app: &App, id: &str, mut body: Value) -> anyhow::Result<String> {
    for advice in checks::check(app, &Owner::Workspace(id.to_owned()), vec![body.clone()]).await? {
        if let Some(wrong) = advice.warnings.iter().find(|warning| warning.code == "wrong_type") {
            anyhow::bail!("{}: {}", body["key"], wrong.message);
        }
        if advice.is_secret {
            body["is_secret"] = true.into();
        }
    }
    let name = text(&body, "key") + if body["is_secret"] == true { " (secret)" } else { "" };
    app.client.call(routes::CREATE_WORKSPACE_VARIABLE, [id]).body(body).creates(None).send().await?;
    Ok(name)
}

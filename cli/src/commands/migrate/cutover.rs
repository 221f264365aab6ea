//! Moves the right to apply from HCP Terraform to Plumbline. The command never leaves both workspaces unlocked.
//!
//! The source is locked before its final state is read. The copy is unlocked after that state's plan, and loses its tag
//! last, so an interrupted cutover is repeated.

use anyhow::Context as _;
use serde_json::{Value, json};

use super::Migration;
use super::hcp::Object;
use super::organization::Workspace;
use super::report::{Item, Stage};
use super::settings::{PENDING_TAG, texts};
use super::workspaces::LOCK_REASON;
use crate::api::{Document, routes};

/// Identifies the lock in a later invocation.
const SOURCE_LOCK_REASON: &str = "Migrated to Plumbline";
/// Workspaces that one warning names.
const NAMES_MAX: usize = 10;

fn has_our_lock(workspace: &Object) -> bool {
    workspace.is("locked") && workspace.text("locked-reason") == SOURCE_LOCK_REASON
}

impl Migration<'_> {
    /// Locks the source if the workspace is to be cut over and has no problem so far.
    pub(super) async fn lock_source(&self, source: &Workspace, item: &mut Item) -> anyhow::Result<()> {
        if item.stage == Stage::CutOver && !source.object.is("locked") {
            let problem =
                "it was unlocked in HCP Terraform after the cutover, so both can apply; lock one of them";
            item.notes.problems.push(problem.into());
        }
        if item.stage != Stage::Pending {
            return Ok(());
        }
        if !self.args.cuts_over(&source.name) {
            if has_our_lock(&source.object) {
                let warning =
                    "an interrupted cutover left it locked in HCP Terraform; cut it over, or unlock it there";
                item.warnings.push(warning.into());
            }
            return Ok(());
        }
        item.has_source_lock = !self.args.dry_run && has_our_lock(&source.object);
        if !item.notes.problems.is_empty() {
            return Ok(());
        }
        let id = &source.object.id;
        let is_ours = if self.args.dry_run {
            !source.object.is("locked") || has_our_lock(&source.object)
        } else {
            self.hcp.act(id, "lock", SOURCE_LOCK_REASON).await?
                || self.hcp.find(&format!("workspaces/{id}")).await?.is_some_and(|it| has_our_lock(&it))
        };
        item.has_source_lock = is_ours && !self.args.dry_run;
        anyhow::ensure!(
            is_ours,
            "a run or a user has locked it in HCP Terraform; cut over when that lock is released"
        );
        Ok(())
    }

    /// Completes the cutover, or gives the source back to its users if the copy is not ready.
    pub(super) async fn cut_over(&self, source: &Workspace, item: &mut Item) -> anyhow::Result<()> {
        if !item.has_source_lock {
            return Ok(());
        }
        let (client, id) = (&self.app.client, item.adoption.workspace_id.clone());
        let is_locked_by_us = self.get(&id).await?.1["locked"]["reason"] == LOCK_REASON;
        let summary = item.adoption.plan_summary.as_ref().unwrap_or(&Value::Null);
        if !self.args.allow_destroy
            && ["destroy", "replace"].iter().any(|kind| summary[kind].as_u64() > Some(0))
        {
            let problem =
                "its plan destroys or replaces resources; correct its inputs, or add --allow-destroy";
            item.notes.problems.push(problem.into());
        }
        if item.has_failed() {
            if is_locked_by_us {
                let released = self.hcp.act(&source.object.id, "unlock", SOURCE_LOCK_REASON).await;
                if released.context("it is still locked in HCP Terraform")? {
                    return Ok(());
                }
            }
            anyhow::bail!("it is still locked in HCP Terraform; complete the cutover, or unlock it there");
        }
        if !source.repo_url().is_empty() && source.vcs("tags-regex").is_empty() {
            let call =
                client.call(routes::UPDATE_WORKSPACE_GIT, [&id]).body(json!({ "webhook_enabled": true }));
            let git: Value = call.without_notices().send().await?.read()?;
            item.warnings.extend(texts(&git["warnings"]).into_iter().map(str::to_owned));
        }
        if is_locked_by_us {
            client.call(routes::UNLOCK_WORKSPACE, [&id]).send().await?;
        }
        let (document, mut copy) = self.get(&id).await?;
        if let Some(tags) = copy["tags"].as_object_mut() {
            tags.remove(PENDING_TAG);
        }
        let call = client.call(routes::UPDATE_WORKSPACE, [&id]).if_match(&document);
        call.body(json!({ "tags": copy["tags"] })).send().await?;
        item.stage = Stage::CutOver;
        self.progress.line(&format!("{}: cut over", source.name));
        Ok(())
    }

    /// Warns about each moved workspace that shares outputs with one that is still applied in HCP Terraform.
    pub(super) fn warn_if_separated(&self, items: &mut [Item]) {
        let sources = &self.source.workspaces;
        let has_moved = |item: &Item| {
            item.stage == Stage::CutOver
                || self.args.dry_run && self.args.cuts_over(&item.adoption.name) && !item.has_failed()
        };
        let left = Vec::from_iter(
            sources.iter().zip(items.iter()).filter(|(_, item)| !has_moved(item)).map(|(source, _)| source),
        );
        let shares = |one: &Workspace, reader: &Workspace| {
            one.object.is("global-remote-state") || one.shares_state_with(reader)
        };
        for (source, item) in sources.iter().zip(items).filter(|(_, item)| has_moved(item)) {
            let related = left.iter().filter(|other| shares(source, other) || shares(other, source));
            let names = Vec::from_iter(related.map(|other| other.name.as_str()));
            if !names.is_empty() {
                item.warnings.push(format!(
                    "it shares state with workspaces that are not cut over ({}); until they are, readers get outdated outputs",
                    plumbline_core::formats::text::abridge(&names, NAMES_MAX)
                ));
            }
        }
    }

    async fn get(&self, id: &str) -> anyhow::Result<(Document, Value)> {
        let document = self.app.client.call(routes::GET_WORKSPACE, [id]).send().await?;
        let workspace = document.read()?;
        Ok((document, workspace))
    }
}

//! Adopts each workspace's current state and verifies it with a plan, as `plumb workspace adopt` does.
//!
//! The state comes from the API instead of `terraform state pull`: a workspace that Git drives needs no `cloud` block.

use std::os::unix::fs::PermissionsExt as _;

use anyhow::Context as _;
use plumbline_core::formats::configurations::Backend;
use plumbline_core::state_backend::tfstates::AdoptionEffect;
use serde_json::json;
use tempfile::TempDir;

use super::Migration;
use super::hcp::Object;
use super::organization::Workspace;
use super::report::{Adopted, Item, Stage};
use crate::api::routes;
use crate::api::views::Run;
use crate::commands::source_uploads;
use crate::commands::tfstates::find_current;
use crate::commands::workspaces::adopt::report::Status;
use crate::commands::workspaces::adopt::{self, plans};
use crate::failure::sentence;

impl Migration<'_> {
    pub(super) async fn adopt_state(&self, source: &Workspace, item: &mut Item) -> anyhow::Result<()> {
        if item.stage == Stage::NotCopied {
            return Ok(());
        }
        item.adoption.status = Status::Failed;
        self.lock_source(source, item).await?;
        let version = self.find_version(source).await?;
        let id = item.adoption.workspace_id.clone();
        let current = if id.is_empty() { None } else { find_current(self.app, &id).await? };
        if self.args.dry_run {
            item.adoption.status = Status::Skipped;
            let serial = version.and_then(|version| version.attributes["serial"].as_i64());
            if let Some(serial) =
                serial.filter(|serial| current.as_ref().is_none_or(|it| it.serial < *serial))
            {
                item.notes.copied.push(format!("the state, serial {serial}"));
            }
            return Ok(());
        }
        let scratch = scratch()?;
        let file = scratch.path().join("old.tfstate");
        let Some(version) = version else {
            item.adoption.effect = Some(match current {
                None => Box::pin(adopt::store_empty(self.app, &id, &file)).await?,
                Some(it) if it.resource_count == Some(0) => AdoptionEffect::Unchanged,
                Some(_) => {
                    item.adoption.status = Status::AlreadyAdopted;
                    return Ok(());
                }
            });
            item.adoption.status = Status::NotPlanned;
            item.adopted = Some(Adopted { description: "empty".into(), run_id: None });
            return Ok(());
        };
        let url = version.text("hosted-state-download-url");
        anyhow::ensure!(
            !url.is_empty() && self.hcp.download(url, &file).await?,
            "cannot download the state; check that the token may read state versions"
        );
        item.adoption.source = Some(self.location(source));
        let (effect, description) =
            Box::pin(adopt::store(self.app, &id, &file, item.adoption.source.clone())).await?;
        item.adoption.effect = Some(effect);
        if effect == AdoptionEffect::Superseded {
            item.adoption.status = Status::AlreadyAdopted;
        } else {
            item.adoption.status = Status::NotPlanned;
            item.adopted = Some(Adopted { description, run_id: version.related("run").map(str::to_owned) });
        }
        Ok(())
    }

    pub(super) async fn start_plan(&self, source: &Workspace, item: &mut Item) -> anyhow::Result<()> {
        let Some(adopted) = item.adopted.take() else { return Ok(()) };
        let is_new_state = item.adoption.effect.is_some_and(AdoptionEffect::stores);
        if !item.notes.problems.is_empty() || (item.stage == Stage::CutOver && !is_new_state) {
            return Ok(());
        }
        self.progress.now(&format!("{}: starting the plan", source.name));
        // A cutover relies on no earlier plan: a user may have changed the code or the variables since.
        let is_fresh = is_new_state
            || self.args.cuts_over(&source.name)
            || item.has_new_inputs
            || !item.notes.copied.is_empty();
        let id = &item.adoption.workspace_id;
        let run_id = if source.is_local() {
            None
        } else if source.repo_url().is_empty() {
            Box::pin(self.plan_upload(source, id, &adopted, is_fresh)).await?
        } else {
            let effect = if is_fresh { AdoptionEffect::Stored } else { AdoptionEffect::Unchanged };
            Some(plans::start(self.app, id, &adopted.description, effect).await?)
        };
        if run_id.is_some() {
            (item.adoption.run_id, item.adoption.status) = (run_id, Status::Planning);
        } else {
            let detail =
                "It runs locally, or HCP Terraform has no code for it. Run `terraform plan` yourself.";
            item.adoption.detail = Some(detail.into());
        }
        Ok(())
    }

    pub(super) async fn finish_plan(&self, item: &mut Item) {
        let adoption = &mut item.adoption;
        if adoption.status == Status::Planning {
            self.progress.now(&format!("{}: waiting for the plan", adoption.name));
            if let Err(error) = plans::finish(self.app, adoption).await {
                adoption.fail(sentence(&error));
            }
            self.progress.line(&format!("{}: {}", adoption.name, adoption.headline()));
        }
    }

    /// `None` if the workspace never had a state.
    async fn find_version(&self, source: &Workspace) -> anyhow::Result<Option<Object>> {
        let object = &source.object;
        let version = self.hcp.find(&format!("workspaces/{}/current-state-version", object.id)).await?;
        // A missing permission is a 404 too. Starting empty would create every resource again.
        let may_have_state = object.related("current-state-version").is_some()
            || object.attributes["resource-count"].as_u64().is_some_and(|count| count > 0)
            || object.attributes["permissions"]["can-read-state-versions"] == false;
        anyhow::ensure!(
            version.is_some() || !may_have_state,
            "cannot read the state; use a token that may read the workspace's state versions"
        );
        Ok(version)
    }

    /// In the form that the readers of an adopted state are matched with.
    fn location(&self, source: &Workspace) -> String {
        let settings = [
            ("hostname", &self.args.host),
            ("organization", &self.args.organization),
            ("workspaces.name", &source.name),
        ];
        let settings = settings.map(|(name, value)| (name.to_owned(), value.clone())).into();
        Backend { kind: "cloud".into(), settings }.location()
    }

    /// Plans the code that wrote the state, or else the current configuration version. `None` if neither exists.
    async fn plan_upload(
        &self,
        source: &Workspace,
        id: &str,
        adopted: &Adopted,
        is_fresh: bool,
    ) -> anyhow::Result<Option<String>> {
        let message = format!("Verify the migrated state ({})", adopted.description);
        if !is_fresh && let Some(run_id) = plans::find(self.app, id, "plan", &message).await? {
            return Ok(Some(run_id));
        }
        let applied = adopted.run_id.as_ref().map(|run| format!("runs/{run}/configuration-version/download"));
        let current = source.object.related("current-configuration-version");
        let current = current.map(|version| format!("configuration-versions/{version}/download"));
        let scratch = scratch()?;
        let file = scratch.path().join("code.tar.gz");
        for path in applied.into_iter().chain(current) {
            if self.hcp.download(&path, &file).await? {
                let upload_id = source_uploads::send(self.app, id, &std::fs::File::open(&file)?).await?;
                let body = json!({ "workspace_id": id, "command": "plan", "message": message, "upload_id": upload_id });
                let call = self.app.client.call(routes::TRIGGER_RUN, []).body(body).creates(None);
                return Ok(Some(call.send().await?.read::<Run>()?.id));
            }
        }
        Ok(None)
    }
}

/// States and code hold secrets.
fn scratch() -> anyhow::Result<TempDir> {
    let private = std::fs::Permissions::from_mode(0o700);
    let directory = tempfile::Builder::new().prefix("plumb-migrate-").permissions(private).tempdir();
    directory.context("cannot create a temporary directory")
}

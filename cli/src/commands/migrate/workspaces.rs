//! Creates and locks the copy of a workspace, and keeps its settings current until the cutover.

use serde_json::{Value, json};

use super::journal::Field;
use super::organization::Workspace;
use super::report::{Item, Notes, Stage};
use super::settings::{INITIAL_BRANCH, PENDING_TAG, SOURCE_TAG, Settings};
use super::variables::Owner;
use super::{Migration, checks};
use crate::api::routes;
use crate::commands::workspaces::default_branch;
use crate::failure::sentence;

pub(super) const LOCK_REASON: &str = "Migration from HCP Terraform: waiting for the cutover";
const LABEL: &str = "the workspace";

impl Migration<'_> {
    /// `existing` lists the business unit's workspaces.
    pub(super) async fn copy_workspace(
        &mut self,
        source: &Workspace,
        existing: &[Value],
        item: &mut Item,
    ) -> anyhow::Result<()> {
        anyhow::ensure!(
            source.object.attributes["vcs-repo"].is_null() || !source.repo_url().is_empty(),
            "{} did not return the URL of its repository; check its VCS connection",
            self.args.host
        );
        let mut settings = Settings::of(source);
        item.notes.not_copied.clone_from(&settings.not_copied);
        // A promotion copies tags. IDs are ordered by time, so the first is the original.
        let copies = existing.iter().filter(|it| it["tags"][SOURCE_TAG] == source.object.id.as_str());
        let mut copy = copies.min_by_key(|it| it["id"].as_str().unwrap_or_default().to_owned()).cloned();
        anyhow::ensure!(
            copy.is_some() || existing.iter().all(|it| it["name"] != source.name.as_str()),
            "the business unit has another workspace of this name; rename one of them"
        );
        item.environment = settings.fields["environment"].as_str().map(str::to_owned);
        let mut body = settings.fields.clone();
        body["repo_ref"] =
            json!(Some(source.vcs("branch")).filter(|it| !it.is_empty()).unwrap_or(INITIAL_BRANCH));
        let field =
            Field::presence(&source.object.id, LABEL, copy.is_some()).checked(checks::workspace(&body));
        let call = self.app.client.call(routes::CREATE_WORKSPACE, []).fields(body).creates(None);
        if let Some(created) = self.journal.copy(&mut item.notes, field, call).await? {
            copy = Some(created.read()?);
        }
        let Some(copy) = copy else {
            // A dry run would have created it. Otherwise a user has deleted it.
            if !item.notes.copied.is_empty() {
                item.stage = Stage::Pending;
                self.copy_variables(
                    Owner::Workspace,
                    ("", source.name.as_str()),
                    &source.variables,
                    &mut item.notes,
                )
                .await?;
            }
            return Ok(());
        };
        let id = copy["id"].as_str().unwrap_or_default();
        item.environment = copy["environment"].as_str().map(str::to_owned);
        id.clone_into(&mut item.adoption.workspace_id);
        if copy["tags"][PENDING_TAG].is_null() {
            item.stage = Stage::CutOver;
            return Ok(());
        }
        item.stage = Stage::Pending;
        let call = self.app.client.call(routes::LOCK_WORKSPACE, [id]).body(json!({ "reason": LOCK_REASON }));
        let field = Field::presence(id, "the lock", !copy["locked"].is_null());
        self.journal.copy(&mut item.notes, field, call).await?;
        self.copy_variables(Owner::Workspace, (id, source.name.as_str()), &source.variables, &mut item.notes)
            .await?;
        self.apply_options(source, &copy, &mut settings.fields);
        Box::pin(self.copy_settings(source, id, settings.fields, item)).await
    }

    /// An invocation without an option keeps what an earlier one has set.
    fn apply_options(&self, source: &Workspace, copy: &Value, fields: &mut Value) {
        if let Some(mode) = self.args.uploads.as_ref().filter(|_| !source.repo_url().is_empty()) {
            fields["uploads"] = json!(mode);
        }
        match &self.args.state_writes {
            _ if source.is_local() => {}
            Some(who) => fields["state_writes"] = json!(who),
            None if copy["execution_mode"] == "local" => {}
            None => fields["state_writes"] = copy["state_writes"].clone(),
        }
    }

    /// Describes the copies that wait for a cutover, but whose source is gone.
    pub(super) fn orphans(&self, existing: &[Value]) -> Vec<String> {
        let is_orphan = |id: &str| {
            self.journal.knows(&Field::presence(id, LABEL, true))
                && self.source.workspaces.iter().all(|source| source.object.id != id)
        };
        existing
            .iter()
            .filter(|it| !it["tags"][PENDING_TAG].is_null())
            .filter(|it| it["tags"][SOURCE_TAG].as_str().is_some_and(is_orphan))
            .filter_map(|it| it["name"].as_str())
            .map(|name| format!("the workspace {name}, whose source was deleted or is hidden from the token"))
            .collect()
    }

    async fn copy_settings(
        &mut self,
        source: &Workspace,
        id: &str,
        mut fields: Value,
        item: &mut Item,
    ) -> anyhow::Result<()> {
        let (app, notes) = (self.app, &mut item.notes);
        match self.branch(source, id).await {
            Ok(Some(branch)) => fields["repo_ref"] = json!(branch),
            Ok(None) => {}
            Err(reason) => notes.problems.push(reason),
        }
        // Local execution is valid only together with `state_writes`, which is among the fields.
        if !source.is_local() {
            self.copy_execution_mode(id, "remote", notes).await?;
        }
        let mut document = app.client.call(routes::GET_WORKSPACE, [id]).send().await?;
        let mut copy: Value = document.read()?;
        for (name, value) in fields.as_object().into_iter().flatten() {
            let call = app.client.call(routes::UPDATE_WORKSPACE, [id]).if_match(&document);
            let initial = match name.as_str() {
                "repo_ref" => json!(INITIAL_BRANCH),
                "state_writes" => json!("runs_only"),
                "uploads" => json!("off"),
                "var_files" => json!([]),
                _ => Value::Null,
            };
            let field = Field::new(id, &format!("the setting {name}"), value.clone(), copy[name].clone());
            let field = field.checked(checks::setting(&fields, name));
            let call = call.body(json!({ name.as_str(): value }));
            if self.journal.copy(notes, field.initially(initial), call).await?.is_some() {
                document = app.client.call(routes::GET_WORKSPACE, [id]).send().await?;
                copy = document.read()?;
            }
        }
        item.environment = copy["environment"].as_str().map(str::to_owned);
        if source.is_local() {
            self.copy_execution_mode(id, "local", notes).await?;
        }
        let text = source.object.text("description").trim().replace("\r\n", "\n");
        let current = copy["description"].as_str().unwrap_or_default();
        let field = Field::new(id, "the description", json!(text), json!(current)).initially(json!(""));
        let call =
            app.client.call(routes::SET_WORKSPACE_DESCRIPTION, [id]).body(json!({ "description": text }));
        let result = self.journal.copy(notes, field, call).await;
        notes.unless_invalid(result)
    }

    async fn copy_execution_mode(&mut self, id: &str, mode: &str, notes: &mut Notes) -> anyhow::Result<()> {
        let client = &self.app.client;
        let copy: Value = client.call(routes::GET_WORKSPACE, [id]).send().await?.read()?;
        let field = Field::new(id, "the execution mode", json!(mode), copy["execution_mode"].clone());
        let call =
            client.call(routes::SET_WORKSPACE_EXECUTION_MODE, [id]).body(json!({ "execution_mode": mode }));
        self.journal.copy(notes, field.initially(json!("remote")), call).await.map(drop)
    }

    /// `None` without a repository, and where a dry run would have to start a task to find out.
    async fn branch(&mut self, source: &Workspace, id: &str) -> Result<Option<String>, String> {
        let (url, branch) = (source.repo_url(), source.vcs("branch"));
        if !branch.is_empty() {
            return Ok(Some(branch.to_owned()));
        }
        if url.is_empty() || self.args.dry_run {
            return Ok(None);
        }
        if !self.default_branches.contains_key(url) {
            let found =
                tokio::time::timeout(default_branch::WAIT_MAX, default_branch::find(self.app, id)).await;
            let found =
                found.unwrap_or_else(|_| Err(anyhow::anyhow!("the repository did not respond in time")));
            let found =
                found.map_err(|error| format!("{}. Check `plumb git-credential list`", sentence(&error)));
            self.default_branches.insert(url.to_owned(), found);
        }
        self.default_branches[url].clone().map(Some)
    }
}

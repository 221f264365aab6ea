//! Publishes the organization's modules from their Git tags, and adds the alias under which existing code finds them.

use std::time::Instant;

use anyhow::Context as _;
use serde_json::{Value, json};

use super::Migration;
use super::hcp::Object;
use super::journal::Field;
use super::report::Notes;
use crate::api::routes;
use crate::commands::modules::await_sync;

/// A module that exists in Plumbline.
pub(super) struct Published {
    id: String,
    label: String,
    /// Those of the source.
    versions: Vec<String>,
}

impl Migration<'_> {
    pub(super) async fn copy_alias(&mut self, notes: &mut Notes) -> anyhow::Result<()> {
        let (app, args) = (self.app, self.args);
        let (host, organization) = (args.host.as_str(), args.organization.to_lowercase());
        let aliases: Vec<Value> = app.client.call(routes::LIST_HOST_ALIASES, []).all().await?;
        let exists =
            aliases.iter().any(|it| it["host"] == host && it["organization"] == organization.as_str());
        if !exists {
            self.progress.warn(&crate::commands::modules::aliases::redirect_warning(host));
        }
        let field = Field::presence("", &format!("the alias {host}/{organization}"), exists);
        let body = json!({ "host": host, "organization": organization });
        self.journal
            .copy(notes, field, app.client.call(routes::CREATE_HOST_ALIAS, []).body(body))
            .await
            .map(drop)
    }

    pub(super) async fn copy_modules(&mut self, notes: &mut Notes) -> anyhow::Result<Vec<Published>> {
        let source = self.source;
        let existing: Vec<Value> = self.app.client.call(routes::LIST_MODULES, []).all().await?;
        let mut published = Vec::new();
        // The others are links to the public registry.
        for module in source.modules.iter().filter(|module| module.text("registry-name") != "public") {
            let result = self.copy_module(module, &existing, notes).await;
            notes.attempted(result.map(|copy| published.extend(copy)));
        }
        Ok(published)
    }

    async fn copy_module(
        &mut self,
        module: &Object,
        existing: &[Value],
        notes: &mut Notes,
    ) -> anyhow::Result<Option<Published>> {
        let (app, name, provider) = (self.app, module.text("name"), module.text("provider"));
        let label = format!("the module {name}/{provider}");
        let vcs = |name: &str| module.attributes["vcs-repo"][name].as_str().filter(|text| !text.is_empty());
        let Some(url) =
            vcs("repository-http-url").filter(|_| module.text("publishing-mechanism") != "branch")
        else {
            notes
                .not_copied
                .push(format!("{label}, which is not published from Git tags; see `plumb module add`"));
            return Ok(None);
        };
        let is_named = |it: &&Value| it["name"].as_str().is_some_and(|it| it.eq_ignore_ascii_case(name));
        let mut copy = existing.iter().filter(is_named).find(|it| it["provider"] == provider).cloned();
        let body = json!({
            "name": name, "provider": provider, "repo_url": url, "path": vcs("source-directory"),
            "tag_prefix": vcs("tag-prefix"),
        });
        let call = app.client.call(routes::CREATE_MODULE, []).fields(body).creates(None);
        if let Some(created) =
            self.journal.copy(notes, Field::presence("", &label, copy.is_some()), call).await?
        {
            copy = Some(created.read()?);
        }
        let Some(copy) = copy.filter(|_| !self.args.dry_run) else { return Ok(None) };
        let id = copy["id"].as_str().unwrap_or_default().to_owned();
        if copy["repo_url"] != url {
            notes.kept.push(format!("{label}, which has another repository in Plumbline"));
        }
        // The user may have added a Git credential since.
        if !copy["sync_error"].is_null() {
            app.client.call(routes::SYNC_MODULE, [&id]).send().await?;
        }
        let statuses = module.attributes["version-statuses"].as_array().into_iter().flatten();
        let versions = statuses.filter(|it| it["status"] == "ok").filter_map(|it| it["version"].as_str());
        Ok(Some(Published { id, label, versions: versions.map(str::to_owned).collect() }))
    }

    /// Waits until the versions are published, and reports those that are not.
    pub(super) async fn await_modules(&self, modules: &[Published], notes: &mut Notes) {
        let began = Instant::now();
        for module in modules {
            let result = self.await_module(module, began, notes).await;
            notes.attempted(result.with_context(|| format!("cannot publish {}", module.label)));
        }
    }

    async fn await_module(
        &self,
        module: &Published,
        began: Instant,
        notes: &mut Notes,
    ) -> anyhow::Result<()> {
        let client = &self.app.client;
        let document = client.call(routes::GET_MODULE, [&module.id]).send().await?;
        let copy: Value = await_sync(self.app, &self.progress, document, began).await?.read()?;
        if let Some(error) = copy["sync_error"].as_str() {
            anyhow::bail!("{error}");
        }
        let listed: Value = client.call(routes::LIST_MODULE_VERSIONS, [&module.id]).send().await?.read()?;
        let is_there = |version: &str| {
            listed["versions"].as_array().into_iter().flatten().any(|it| it["version"] == version)
        };
        let missing = Vec::from_iter(module.versions.iter().map(String::as_str).filter(|it| !is_there(it)));
        if !missing.is_empty() {
            notes.not_copied.push(format!(
                "versions of {} without a usable tag: {}",
                module.label,
                missing.join(", ")
            ));
        }
        Ok(())
    }
}

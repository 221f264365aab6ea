//! `--rewrite`: points the organization's `cloud` blocks and `remote` backends in a checkout at Plumbline.

use std::io::Write as _;
use std::path::Path;

use anyhow::Context as _;
use plumbline_core::formats::configurations::{
    Module, is_configuration_file, retarget_cloud_block, tfe_readers,
};

use super::report::{Item, Report, Stage};
use super::{DEFAULT_HOST, Migration};
use crate::commands::workspaces::adopt::backend_config::list;

impl Migration<'_> {
    /// `unit` is the business unit's slug.
    pub(super) fn rewrite(&self, root: &Path, unit: &str, report: &mut Report) {
        let server = self.app.server().to_string();
        let hostname = server.split('/').nth(2).unwrap_or_default();
        let is_wanted = |path: &str| path.rsplit('/').next().is_some_and(is_configuration_file);
        for name in list(root, Path::new(""), is_wanted) {
            report.not_rewritten.extend(self.references(root, &name));
            let result = self.rewrite_file(&root.join(&name), (hostname, unit), &report.items);
            let result = result.with_context(|| format!("{name} was not rewritten"));
            let result = result.map(|is_rewritten| report.rewritten.extend(is_rewritten.then_some(name)));
            report.organization.attempted(result);
        }
        if !report.rewritten.is_empty() && !server.starts_with("https:") {
            self.progress.warn(&format!("Terraform needs HTTPS, and {server} has none; correct `hostname`"));
        }
    }

    /// The file's module sources and state readers that may name the organization. Only runs resolve its alias.
    fn references(&self, root: &Path, name: &str) -> Vec<String> {
        let (host, organization) = (&self.args.host, &self.args.organization);
        let (path, file) = (root.join(name), name.rsplit('/').next().unwrap_or_default());
        let bytes = path.is_file().then(|| std::fs::read(path).ok()).flatten().unwrap_or_default();
        let module = Module::parse([(file, bytes.as_slice())]);
        let prefix = format!("{host}/{organization}/").to_lowercase();
        let calls = module.calls.iter().filter(|call| call.source.to_lowercase().starts_with(&prefix));
        let mut found = Vec::from_iter(calls.map(|call| format!("{name}: module.{}", call.name)));
        for (kind, default_host, readers) in [
            ("terraform_remote_state", DEFAULT_HOST, module.remote_states),
            ("tfe_outputs", host.as_str(), tfe_readers(&[(file.to_owned(), bytes)])),
        ] {
            let readers = readers.iter().filter(|reader| {
                let setting = |name: &str| reader.backend.settings.get(name).map(String::as_str);
                matches!(reader.backend.kind.as_str(), "cloud" | "remote")
                    && setting("hostname").unwrap_or(default_host).eq_ignore_ascii_case(host)
                    && setting("organization").is_none_or(|it| it.eq_ignore_ascii_case(organization))
            });
            found.extend(readers.map(|reader| format!("{name}: data.{kind}.{}", reader.name)));
        }
        found
    }

    /// `false` if the file has no block of the organization.
    fn rewrite_file(
        &self,
        path: &Path,
        (hostname, unit): (&str, &str),
        items: &[Item],
    ) -> anyhow::Result<bool> {
        // A link's target is rewritten where it is, if that is in the directory.
        let metadata = path.symlink_metadata()?;
        if !metadata.is_file() {
            return Ok(false);
        }
        let (name, bytes) = (path.file_name().unwrap_or_default().to_string_lossy(), std::fs::read(path)?);
        let backend = Module::parse([(&*name, bytes.as_slice())]).backend;
        let Some(backend) = backend.filter(|it| matches!(it.kind.as_str(), "cloud" | "remote")) else {
            return Ok(false);
        };
        let setting = |name: &str| backend.settings.get(name).map(String::as_str);
        if !setting("hostname").unwrap_or(DEFAULT_HOST).eq_ignore_ascii_case(&self.args.host) {
            return Ok(false);
        }
        let organization =
            setting("organization").context("cannot read its organization; edit the block yourself")?;
        if !organization.eq_ignore_ascii_case(&self.args.organization) {
            return Ok(false);
        }
        // Tags or a prefix may also match workspaces that `--only` leaves out.
        if !self.args.selects(setting("workspaces.name").unwrap_or_default()) {
            return Ok(false);
        }
        if let Some(workspace) = setting("workspaces.name") {
            let stage = items.iter().find(|it| it.adoption.name == workspace).map(|it| it.stage);
            let stage = stage.unwrap_or_default();
            // `terraform init` would create an empty workspace in its place.
            anyhow::ensure!(stage != Stage::NotCopied, "the workspace {workspace} was not copied");
            anyhow::ensure!(
                stage == Stage::CutOver || !self.args.cutover || self.args.dry_run,
                "the workspace {workspace} was not cut over"
            );
        }
        anyhow::ensure!(!name.ends_with(".json"), "it has the JSON syntax; edit the block yourself");
        let text = retarget_cloud_block(std::str::from_utf8(&bytes)?, hostname, unit)
            .map_err(|reason| anyhow::anyhow!("{reason}; edit the block yourself"))?;
        if !self.args.dry_run {
            let mut file = tempfile::NamedTempFile::new_in(path.parent().unwrap_or(Path::new(".")))?;
            file.write_all(text.as_bytes())?;
            file.as_file().set_permissions(metadata.permissions())?;
            file.persist(path)?;
        }
        Ok(true)
    }
}

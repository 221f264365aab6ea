//! Finds a workspace's old state and copies it to a file. Local states are read directly, all others by [`super::pull`].

use std::path::{Component, Path, PathBuf};

use anyhow::Context as _;
use plumbline_core::formats::configurations::{Backend, Module, resolve};
use plumbline_core::formats::states::locations::BackendLocation;
use plumbline_state_proxy::check_file;
use serde_json::json;

use super::AdoptArgs;
use super::checkouts::Code;
use crate::api::views::Workspace;
use crate::commands::terraform::find_tool;
use crate::input::{read_text, utf8_copy};

/// Where a state was read.
#[derive(Clone, Debug)]
pub(crate) struct Location {
    /// With partial configuration filled in. The `path` of a local backend is relative to the repository root.
    pub backend: Backend,
    /// `None` for the default workspace.
    pub terraform_workspace: Option<String>,
    pub repo_url: String,
}

impl std::fmt::Display for Location {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.backend.location())?;
        self.terraform_workspace.iter().try_for_each(|name| write!(f, ", Terraform workspace {name}"))
    }
}

/// The result of looking for an old state.
#[derive(Debug)]
pub(super) enum Found {
    /// The state is in the file.
    State {
        location: Location,
        /// The backend's named workspaces, if the default one was read.
        other_workspaces: Vec<String>,
    },
    /// The configuration stores no state elsewhere; the text says why.
    NoBackend(String),
    /// The backend has no state; the text says where it was looked for.
    NoState(String),
}

/// One workspace's read.
pub(super) struct Read<'a> {
    pub workspace: &'a Workspace,
    pub code: &'a Code,
    pub args: &'a AdoptArgs,
    /// The values of `-backend-config`.
    pub backend_config: &'a [String],
    /// An empty private directory.
    pub scratch: &'a Path,
    /// Where the state is copied to.
    pub file: &'a Path,
}

impl Read<'_> {
    pub(super) async fn read(&self) -> anyhow::Result<Found> {
        if self.workspace.is_external() {
            return self.read_external().await;
        }
        if self.workspace.wrapper.is_some() && self.backend_config.is_empty() {
            return Ok(Found::NoState(
                "Terragrunt generates this unit's backend, and only a unit that keeps its backend reports it: adopt the \
                 unit after a run with state_mode `external`"
                    .into(),
            ));
        }
        let mut root = &self.code.fetched;
        let mut module = self.module(root)?;
        // The backend block may be in a file that Git ignores, or the directory in a submodule.
        if module.as_ref().is_none_or(|module| module.backend.is_none())
            && let Some(checkout) = &self.code.checkout
            && let Some(own) = self.module(checkout)?
            && (module.is_none() || own.backend.is_some())
        {
            (root, module) = (checkout, Some(own));
        }
        let module = module.with_context(|| {
            format!(
                "the repository has no directory {}; correct it with `plumb workspace update --dir`",
                self.workspace.tf_working_dir
            )
        })?;
        match (module.backend, module.unreadable.first()) {
            (None, Some(file)) => {
                anyhow::bail!("cannot determine the backend: {}: {}. Fix that file", file.file, file.reason)
            }
            (None, None) => self.read_local(None),
            (Some(backend), _) if backend.kind == "local" => self.read_local(Some(backend)),
            (Some(backend), _) if !backend.is_foreign() => {
                Ok(Found::NoBackend("the configuration already uses Plumbline as its backend".into()))
            }
            (Some(backend), _) if self.is_unconfigured_http(&backend) => Ok(Found::NoState(
                "the http backend has no address: pass --backend-config address=URL, or set TF_HTTP_ADDRESS"
                    .into(),
            )),
            (Some(backend), _) => self.pull(root, &backend).await,
        }
    }

    /// Reads the backend that the workspace's runs reported.
    async fn read_external(&self) -> anyhow::Result<Found> {
        let reported = self.workspace.reported_backend().cloned();
        let BackendLocation { kind, settings, .. } = reported.with_context(|| {
            format!(
                "no run has reported the backend yet; run `plumb run drift {}`, and adopt again",
                self.workspace.name
            )
        })?;
        // A block in the code also has the settings that are not reported. The server checks that it is the same state.
        let declared = self.module(&self.code.fetched)?.and_then(|module| module.backend);
        if let Some(declared) = declared.filter(|it| it.kind == kind && self.workspace.wrapper.is_none()) {
            return self.pull(&self.code.fetched, &declared).await;
        }
        let root = self.scratch.join("reported");
        let directory = root.join(self.directory());
        let file = json!({ "terraform": { "backend": { kind.as_str(): settings } } });
        std::fs::create_dir_all(&directory)?;
        std::fs::write(directory.join("backend.tf.json"), file.to_string())?;
        self.pull(&root, &Backend { kind, settings: std::collections::BTreeMap::new() }).await
    }

    /// The workspace's directory, relative to the repository root.
    pub(super) fn directory(&self) -> PathBuf {
        normalize(Path::new(&self.workspace.tf_working_dir))
    }

    pub(super) fn terraform_workspace(&self) -> Option<&str> {
        self.workspace.terraform_workspace.as_deref().filter(|name| *name != "default")
    }

    pub(super) fn tool(&self) -> anyhow::Result<PathBuf> {
        find_tool(self.args.tool.as_deref().or(self.workspace.tool.as_deref()))
    }

    pub(super) fn is_tofu(&self) -> bool {
        let Ok(tool) = self.tool() else { return self.workspace.tool.as_deref() == Some("tofu") };
        tool.file_name().is_some_and(|name| name.to_string_lossy().contains("tofu"))
    }

    pub(super) fn location(&self, backend: Backend) -> Location {
        // A block that names its workspace has one state, whatever `terraform.workspace` is.
        let selected =
            self.terraform_workspace().filter(|_| !backend.settings.contains_key("workspaces.name"));
        let terraform_workspace = selected.map(str::to_owned);
        Location { backend, terraform_workspace, repo_url: self.workspace.repo_url.clone() }
    }

    /// The file that a `--backend-config` value names.
    pub(super) fn backend_config_file(&self, name: &str) -> anyhow::Result<PathBuf> {
        let candidates = self.roots().map(|root| root.join(self.directory()).join(name));
        let found = candidates.chain([PathBuf::from(name)]).find(|path| path.is_file());
        let found = found.with_context(|| {
            format!(
                "--backend-config {name}: no such file in the workspace's directory or the current directory"
            )
        })?;
        Ok(std::path::absolute(found)?)
    }

    /// Explains a missing state, and names the Terraform workspaces that the user may have meant.
    pub(super) fn no_state(&self, location: &Location, workspaces: &[String]) -> Found {
        if workspaces.is_empty() {
            return Found::NoState(format!(
                "{location} has no state, or an empty one. Check the backend settings"
            ));
        }
        Found::NoState(format!(
            "{location} has no state. The backend has the Terraform workspaces {}: select one with `plumb workspace \
             update {} --terraform-workspace NAME`",
            workspaces.join(", "),
            self.workspace.name
        ))
    }

    fn roots(&self) -> impl Iterator<Item = &PathBuf> {
        std::iter::once(&self.code.fetched).chain(&self.code.checkout)
    }

    /// `None` if the directory does not exist.
    fn module(&self, root: &Path) -> anyhow::Result<Option<Module>> {
        let tool = if self.is_tofu() { "tofu" } else { "terraform" };
        let read = resolve(&root.join(self.directory()), root)
            .and_then(|found| found.map(|directory| Module::read_as(tool, &directory, root)).transpose());
        read.with_context(|| format!("cannot read the directory {}", self.workspace.tf_working_dir))
    }

    fn is_unconfigured_http(&self, backend: &Backend) -> bool {
        backend.kind == "http"
            && backend.settings.is_empty()
            && self.backend_config.is_empty()
            && std::env::var_os("TF_HTTP_ADDRESS").is_none()
    }

    fn read_local(&self, declared: Option<Backend>) -> anyhow::Result<Found> {
        let is_declared = declared.is_some();
        let settings = declared.map(|backend| self.complete(backend)).transpose()?.unwrap_or_default();
        let setting = |name: &str, default: &str| {
            normalize(&self.directory().join(settings.get(name).map_or(default, String::as_str)))
        };
        let named = setting("workspace_dir", "terraform.tfstate.d");
        let path = match self.terraform_workspace() {
            Some(name) => named.join(name).join("terraform.tfstate"),
            None => setting("path", "terraform.tfstate"),
        };
        let entries = self.roots().filter_map(|root| std::fs::read_dir(root.join(&named)).ok()).flatten();
        let mut workspaces: Vec<String> =
            entries.flatten().map(|entry| entry.file_name().to_string_lossy().into_owned()).collect();
        workspaces.sort();
        workspaces.dedup();
        let settings = [("path".to_owned(), path.display().to_string())].into();
        let location = self.location(Backend { kind: "local".into(), settings });
        let Some(newest) = self.newest_local(&path)? else {
            if is_declared || !workspaces.is_empty() {
                return Ok(self.no_state(&location, &workspaces));
            }
            return Ok(Found::NoBackend(format!(
                "there is no backend and no {} (a state that Git ignores is found only from inside its checkout)",
                path.display()
            )));
        };
        std::fs::copy(newest, self.file).with_context(|| format!("cannot read {}", path.display()))?;
        let other_workspaces = if self.terraform_workspace().is_none() { workspaces } else { Vec::new() };
        Ok(Found::State { location, other_workspaces })
    }

    /// The committed state, unless the user's checkout has a later version of it or the only one.
    fn newest_local(&self, path: &Path) -> anyhow::Result<Option<PathBuf>> {
        let mut found = Vec::new();
        for root in self.roots() {
            // Terraform leaves an empty file behind when it migrates a state.
            if root.join(path).metadata().is_ok_and(|file| file.len() > 0) {
                // A backend block may name a path outside the repository; a committed link may not lead there.
                if *root == self.code.fetched && path.is_relative() && !path.starts_with("..") {
                    resolve(&root.join(path), root)
                        .with_context(|| format!("cannot read {}", path.display()))?;
                }
                found.push(root.join(path));
            }
        }
        let check = |path: &Path| {
            let copy = utf8_copy(path)?;
            check_file(copy.as_ref().map_or(path, tempfile::NamedTempFile::path))
        };
        if let [committed, own] = &found[..]
            && let (Ok(committed), Ok(own)) = (check(committed)?, check(own)?)
            && own.lineage == committed.lineage
            && own.serial > committed.serial
        {
            return Ok(found.pop());
        }
        Ok(found.into_iter().next())
    }

    /// The settings of a local backend after `--backend-config`.
    fn complete(&self, mut backend: Backend) -> anyhow::Result<std::collections::BTreeMap<String, String>> {
        for argument in self.backend_config {
            if let Some((key, value)) = argument.split_once('=') {
                backend.settings.insert(key.to_owned(), value.to_owned());
                continue;
            }
            let text = read_text(&self.backend_config_file(argument)?)?;
            let block = format!("terraform {{\nbackend \"local\" {{\n{text}\n}}\n}}\n");
            let parsed = Module::parse([("backend.tf", block.as_bytes())]);
            anyhow::ensure!(parsed.unreadable.is_empty(), "--backend-config {argument} is not valid HCL");
            backend.settings.extend(parsed.backend.into_iter().flat_map(|more| more.settings));
        }
        Ok(backend.settings)
    }
}

/// Removes `.` and inner `..` without reading the file system.
pub(super) fn normalize(path: &Path) -> PathBuf {
    let mut normal = PathBuf::new();
    for component in path.components() {
        match component {
            Component::CurDir => {}
            Component::ParentDir if normal.file_name().is_some() => drop(normal.pop()),
            other => normal.push(other),
        }
    }
    normal
}

//! Reads a remote state with the user's terraform or tofu, in a temporary working directory.
//!
//! That directory has only the backend configuration, no local state and no earlier initialization. So `init` has nothing
//! to migrate, and neither modules nor providers are downloaded.

use std::ffi::OsString;
use std::fs::File;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};

use anyhow::Context as _;
use plumbline_core::formats::configurations::{
    Backend, Module, backend_only, is_configuration_file, resolve,
};
use plumbline_core::formats::states;
use plumbline_core::formats::text_files::decode_lossy;
use serde_json::{Value, json};
use tokio::process::Command;

use super::old_state::{Found, Read};

/// A state without resources and outputs is smaller than this.
const EMPTY_STATE_BYTES_MAX: u64 = 4 << 10;
/// Lines of the tool's error output that are shown.
const ERROR_LINES_MAX: usize = 12;

struct Tool {
    program: PathBuf,
    directory: PathBuf,
    data_directory: PathBuf,
}

impl Tool {
    fn command(&self, arguments: &[&str], terraform_workspace: Option<&str>) -> Command {
        let mut command = Command::new(&self.program);
        command.current_dir(&self.directory).args(arguments).arg("-no-color");
        command.env("TF_DATA_DIR", &self.data_directory).env("TF_INPUT", "0").env("TF_IN_AUTOMATION", "1");
        // The user's shell may select a workspace or log the backend's requests.
        command.env_remove("TF_WORKSPACE").env_remove("TF_LOG");
        command.envs(terraform_workspace.map(|name| ("TF_WORKSPACE", name)));
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true);
        command
    }

    async fn run(&self, command: &mut Command) -> anyhow::Result<Output> {
        let child = command.spawn().with_context(|| format!("cannot start {}", self.program.display()))?;
        Ok(child.wait_with_output().await?)
    }

    /// The backend as `init` recorded it; `None` if `init` did not reach it.
    fn initialized_backend(&self) -> Option<Backend> {
        let recorded = std::fs::read(self.data_directory.join("terraform.tfstate")).ok()?;
        let recorded: Value = serde_json::from_slice(&recorded).ok()?;
        let (kind, settings) = (recorded["backend"]["type"].as_str()?, &recorded["backend"]["config"]);
        let file = json!({ "terraform": { "backend": { kind: settings } } }).to_string();
        Module::parse([("backend.tf.json", file.as_bytes())]).backend
    }
}

impl Read<'_> {
    /// Reads the state of the backend that the configuration below `root` declares.
    pub(super) async fn pull(&self, root: &Path, declared: &Backend) -> anyhow::Result<Found> {
        let tool = Tool {
            program: std::path::absolute(self.tool()?)?,
            directory: self.prepare(root).context("cannot prepare a temporary working directory")?,
            data_directory: self.scratch.join("data"),
        };
        let wanted = self.terraform_workspace();
        // These backends have no default workspace. Their `init` fails if the selected one does not exist.
        let has_default = !matches!(declared.kind.as_str(), "cloud" | "remote");
        let is_fixed = !has_default && declared.settings.contains_key("workspaces.name");
        let selected = wanted.filter(|_| !is_fixed);
        let mut init = tool.command(&["init", "-get=false"], selected.filter(|_| !has_default));
        let init = tool.run(init.args(self.init_options()?)).await?;
        // `init` fails after recording the backend if the state needs providers, which `state pull` does not.
        let backend = tool.initialized_backend().ok_or_else(|| unreadable(declared, &init))?;
        let location = self.location(backend);
        let mut workspaces = Vec::new();
        if !is_fixed {
            let listed = tool
                .run(&mut tool.command(&["workspace", "list"], selected.filter(|_| !has_default)))
                .await?;
            if !listed.status.success() && selected.is_some() {
                return Err(unreadable(&location.backend, &listed));
            }
            workspaces = workspace_names(&listed);
        }
        // Many backends create a workspace that is selected and does not exist, even for a read.
        if selected.is_some_and(|name| !workspaces.iter().any(|listed| listed == name)) {
            return Ok(self.no_state(&location, &workspaces));
        }
        let pulled =
            tool.run(tool.command(&["state", "pull"], selected).stdout(File::create(self.file)?)).await?;
        if !pulled.status.success() {
            return Err(unreadable(&location.backend, &pulled));
        }
        if is_empty(self.file)? {
            workspaces.retain(|name| Some(name.as_str()) != selected);
            return Ok(self.no_state(&location, &workspaces));
        }
        Ok(Found::State {
            location,
            other_workspaces: if wanted.is_none() { workspaces } else { Vec::new() },
        })
    }

    fn init_options(&self) -> anyhow::Result<Vec<OsString>> {
        let option = |name: &str, value: OsString| OsString::from_iter([name.into(), value]);
        let no_providers = self.scratch.join("no-providers");
        std::fs::create_dir(&no_providers)?;
        let mut options = vec![option("-plugin-dir=", no_providers.into())];
        for argument in self.backend_config {
            let value = if argument.contains('=') {
                argument.into()
            } else {
                self.backend_config_file(argument)?.into()
            };
            options.push(option("-backend-config=", value));
        }
        Ok(options)
    }

    /// Creates the working directory. Links to the other files of the repository keep relative paths working, such as
    /// that of a credentials file.
    fn prepare(&self, root: &Path) -> anyhow::Result<PathBuf> {
        let directory = self.directory();
        let own = self.code.checkout.as_deref().filter(|checkout| checkout.join(&directory).is_dir());
        let (mut original, mut copy) = (own.unwrap_or(root).to_owned(), self.scratch.join("repository"));
        for component in &directory {
            link_entries(&original, &copy, |name| component != name)?;
            original.push(component);
            copy.push(component);
        }
        link_entries(&original, &copy, |name| !is_loaded_or_written(name))?;
        for entry in std::fs::read_dir(root.join(&directory))? {
            let name = entry?.file_name().to_string_lossy().into_owned();
            let is_variables = self.is_tofu() && is_variable_file(&name);
            if is_variables || is_configuration_file(&name) {
                let real = resolve(&root.join(&directory).join(&name), root).context(name.clone())?;
                let Some(real) = real.filter(|real| real.is_file()) else { continue };
                let text = decode_lossy(&std::fs::read(real)?).into_owned();
                // A file that cannot be reduced is left for the tool to accept or reject.
                let reduced = if is_variables { None } else { backend_only(&name, &text, self.is_tofu()) };
                std::fs::write(copy.join(&name), reduced.unwrap_or(text))?;
            }
        }
        // OpenTofu evaluates variables in the backend block. Files are loaded in the order of their names.
        for (index, name) in self.workspace.var_files.iter().enumerate().filter(|_| self.is_tofu()) {
            let json = if name.ends_with(".json") { ".json" } else { "" };
            symlink(
                self.code.fetched.join(&directory).join(name),
                copy.join(format!("zzz_plumb_{index:03}.auto.tfvars{json}")),
            )?;
        }
        Ok(copy)
    }
}

fn link_entries(original: &Path, copy: &Path, is_wanted: impl Fn(&str) -> bool) -> std::io::Result<()> {
    std::fs::create_dir(copy)?;
    for entry in std::fs::read_dir(original)? {
        let name = entry?.file_name();
        if name != ".git" && is_wanted(&name.to_string_lossy()) {
            symlink(original.join(&name), copy.join(&name))?;
        }
    }
    Ok(())
}

fn is_variable_file(name: &str) -> bool {
    name.trim_end_matches(".json").ends_with(".tfvars")
}

/// Whether the tool would load, migrate or write an entry of its working directory.
fn is_loaded_or_written(name: &str) -> bool {
    is_configuration_file(name)
        || is_variable_file(name)
        || [".tfstate", ".tftest.", ".tofutest."].iter().any(|part| name.contains(part))
        || matches!(name, ".terraform" | ".terraform.lock.hcl" | "tests" | "crash.log")
}

/// The named workspaces in the output of `workspace list`, where each line is indented or marked with `*`.
fn workspace_names(listed: &Output) -> Vec<String> {
    let text = String::from_utf8_lossy(&listed.stdout);
    let names = text.lines().filter_map(|line| line.strip_prefix("* ").or(line.strip_prefix("  ")));
    names.filter(|name| *name != "default" && !name.contains(' ')).map(str::to_owned).collect()
}

/// For a missing state, `state pull` prints nothing or a made-up empty state.
fn is_empty(file: &Path) -> std::io::Result<bool> {
    if file.metadata()?.len() > EMPTY_STATE_BYTES_MAX {
        return Ok(false);
    }
    let bytes = std::fs::read(file)?;
    Ok(bytes.trim_ascii().is_empty() || states::is_empty(&bytes))
}

fn unreadable(backend: &Backend, output: &Output) -> anyhow::Error {
    let text = String::from_utf8_lossy(&output.stderr);
    let text = text.find("Error").map_or(&*text, |at| &text[at..]);
    // Diagnostics quote source lines as `  12: secret_key = …`.
    let is_source =
        |line: &str| line.split_once(':').is_some_and(|(start, _)| start.trim().parse::<u32>().is_ok());
    let lines = text.lines().filter(|line| !line.trim().is_empty() && !is_source(line));
    anyhow::anyhow!(
        "cannot read the old backend {}. Check that it is reachable with your credentials, pass missing settings with \
         --backend-config, and adopt again.\n{}",
        backend.location(),
        lines.take(ERROR_LINES_MAX).collect::<Vec<_>>().join("\n")
    )
}

//! Gives a local command the inputs of a run, and names what still differs before the tool starts.

use std::path::Path;

use anyhow::Context as _;
use plumbline_core::formats::configurations::Module;
use plumbline_core::formats::configurations::VersionConstraint;
use serde_json::Value;

use super::command_line::CommandLine;
use super::inputs::Inputs;
use crate::api::views::{Effective, Workspace};
use crate::api::{Page, routes};
use crate::app::App;
use crate::output::plain;

/// The workspace's settings that give a run credentials.
const ACCOUNTS: [(&str, &str); 4] = [
    ("aws_account_id", "AWS account"),
    ("azure_subscription_id", "Azure subscription"),
    ("gcp_project_id", "GCP project"),
    ("cluster_id", "cluster"),
];

/// A command that is about to run on a workspace.
pub(super) struct LocalCommand<'a> {
    pub workspace: &'a Workspace,
    /// The whole response, with the fields that [`Workspace`] lacks.
    pub settings: &'a Value,
    pub line: &'a CommandLine,
    pub tool: &'a Path,
    pub directory: &'a Path,
}

impl LocalCommand<'_> {
    /// Prints the differences and returns the inputs. Fails where the command would act on something else than a run.
    pub(super) async fn compare(&self, app: &App) -> anyhow::Result<Inputs> {
        let Self { workspace, directory, .. } = self;
        let name = &workspace.name;
        anyhow::ensure!(
            self.settings["state_mode"] != "external",
            "workspace {name} keeps its state in its own backend, and Plumbline has only a read-only copy. Run the tool \
             without `plumb tf`, or start a run with `plumb run plan {name}`"
        );
        if !self.line.evaluates() {
            return Ok(Inputs::default());
        }
        anyhow::ensure!(
            self.settings["wrapper"].is_null(),
            "workspace {name} is a Terragrunt unit, and `plumb tf` has neither its inputs nor its generated files. Start \
             a run with `plumb run plan {name}`"
        );
        let module = self.read(directory).with_context(|| format!("cannot read {}", directory.display()))?;
        let mut differences = Vec::from_iter(self.workspace_name(&module)?);
        let inputs = if self.line.has_saved_plan(directory) {
            Inputs::default()
        } else {
            let call = app.client.call(routes::GET_EFFECTIVE_VARIABLES, [&workspace.id]);
            let variables: Effective = call.send().await?.read()?;
            Inputs::new(&workspace.var_files, variables.items, &module)?
        };
        differences.extend(inputs.differences.iter().cloned());
        if let Some(accounts) = self.accounts() {
            differences.push(app.named(&accounts).await);
        }
        differences.extend(self.tool_version(app).await?);
        differences.extend(self.checkout());
        if !differences.is_empty() {
            eprintln!("plumb: this command differs from a run of {}:", plain(name));
            differences.iter().for_each(|difference| eprintln!("  {}", plain(difference)));
        }
        Ok(inputs)
    }

    fn read(&self, directory: &Path) -> std::io::Result<Module> {
        Module::read_as(self.workspace.tool.as_deref().unwrap_or("tofu"), directory, Path::new("/"))
    }

    /// Runs set the name by changing their own copy of the code. The user's files are never changed.
    fn workspace_name(&self, root: &Module) -> anyhow::Result<Option<String>> {
        let Some(name) = self.workspace.terraform_workspace.as_deref() else { return Ok(None) };
        let data = std::env::var_os("TF_DATA_DIR").unwrap_or_else(|| ".terraform".into());
        // Without a manifest, either no module is called or the tool asks for `init`.
        let manifest = std::fs::read(self.directory.join(data).join("modules/modules.json"));
        let manifest: Value = serde_json::from_slice(&manifest.unwrap_or_default()).unwrap_or_default();
        let called =
            manifest["Modules"].as_array().into_iter().flatten().filter_map(|one| one["Dir"].as_str());
        let mut called = called.filter_map(|directory| self.read(&self.directory.join(directory)).ok());
        if !root.uses_workspace_name && !called.any(|module| module.uses_workspace_name) {
            return Ok(None);
        }
        let difference = format!("terraform.workspace is \"{name}\" in runs, and \"default\" here");
        anyhow::ensure!(
            !self.line.applies(),
            "{difference}, so this command could replace or destroy resources. Start a run with `plumb run apply {}`",
            self.workspace.name
        );
        Ok(Some(format!("{difference}: do not rely on planned changes that depend on it.")))
    }

    fn accounts(&self) -> Option<String> {
        let linked = ACCOUNTS.into_iter().filter_map(|(field, noun)| {
            let id = self.settings[field].as_str().filter(|id| !id.is_empty() && *id != "global")?;
            Some(format!("{noun} {id}"))
        });
        let profiles = self.settings["aws_profiles"].as_object().into_iter().flatten();
        let profiles = profiles.map(|(name, account)| {
            format!("AWS account {} as profile {name}", account.as_str().unwrap_or_default())
        });
        let linked = linked.chain(profiles).collect::<Vec<_>>().join(", ");
        let region = match self.workspace.region.as_str() {
            "" | "global" => String::new(),
            region => format!(" in {region}"),
        };
        (!linked.is_empty())
            .then(|| format!("Runs use {linked}{region}; this command uses your own credentials."))
    }

    /// The repository can select the tool and version too, which the last run shows.
    async fn tool_version(&self, app: &App) -> anyhow::Result<Option<String>> {
        let Some((tool, version)) = installed(self.tool).await else {
            return Ok(Some(format!("The version of {} could not be compared.", self.tool.display())));
        };
        let call = app.client.call(routes::LIST_RUNS, []).query("workspace_id", Some(&self.workspace.id));
        let runs: Page<Value> = call.send().await?.read()?;
        let last = runs.items.iter().find(|run| run["tool_version"].is_string());
        let is_specified = last.is_none() || self.workspace.tool_version.is_some();
        let allows = |wanted: &str| {
            VersionConstraint::parse(wanted)
                .zip(version.parse().ok())
                .is_some_and(|(wanted, version)| wanted.allows(&version))
        };
        let sources =
            [("The workspace specifies", is_specified.then_some(self.settings)), ("The last run used", last)];
        Ok(sources.into_iter().find_map(|(source, settings)| {
            let (wanted, number) = (settings?["tool"].as_str()?, settings?["tool_version"].as_str());
            let is_same = wanted == tool && number.is_none_or(allows);
            let wanted = format!("{wanted} {}", number.unwrap_or_default());
            (!is_same).then(|| format!("{source} {}; this command uses {tool} {version}.", wanted.trim_end()))
        }))
    }

    fn checkout(&self) -> Vec<String> {
        let wanted = self.workspace.tf_working_dir.trim_start_matches("./");
        let real = self.directory.canonicalize().unwrap_or_else(|_| self.directory.to_owned());
        let is_elsewhere = !matches!(wanted, "" | ".") && !real.ends_with(wanted);
        let settings = std::fs::read_to_string(self.directory.join("plumbline.yaml")).unwrap_or_default();
        let has_hooks = settings.lines().any(|line| line.trim_start().starts_with("pre_plan:"));
        let differences = [
            is_elsewhere
                .then(|| format!("Runs use the directory {wanted}; this command uses {}.", real.display())),
            has_hooks.then(|| "Runs execute the pre_plan hooks of plumbline.yaml first.".to_owned()),
        ];
        differences.into_iter().flatten().collect()
    }
}

/// The name and version that a binary reports.
async fn installed(tool: &Path) -> Option<(&'static str, String)> {
    let mut command = tokio::process::Command::new(tool);
    command.arg("version").env("CHECKPOINT_DISABLE", "1").stdin(std::process::Stdio::null());
    let output = command.output().await.ok()?;
    String::from_utf8_lossy(&output.stdout).lines().find_map(|line| {
        let mut names = [("Terraform v", "terraform"), ("OpenTofu v", "tofu")].into_iter();
        names.find_map(|(prefix, name)| Some((name, line.strip_prefix(prefix)?.trim().to_owned())))
    })
}

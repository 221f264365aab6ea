//! Calls terraform or tofu in the prepared working directory.

mod inputs;
mod upgrades;
mod value_checks;

use std::ffi::OsString;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use plumbline_formats::configurations::Encryption;
use plumbline_formats::notices::{IGNORED_SETTING, Notice};
use plumbline_formats::protocol::{RunCommand, RunPhase};
use plumbline_state_proxy::{Backing, StateProxy};
use serde_json::Value;

use crate::backend;
use crate::checkout_changes;
use crate::child::{Ended, Output, Program};
use crate::cli_config;
use crate::configuration::{self, Configuration};
use crate::diagnostics::terraform::Diagnostics;
use crate::encryption::{self, Keys};
use crate::environment;
use crate::error::StepError;
use crate::external;
use crate::files::read_left_by_child;
use crate::git;
use crate::links;
use crate::logs::Log;
use crate::module_sources::{self, Downloads};
use crate::overlay::Overlay;
use crate::prior_state;
use crate::session::{Session, StopSignal};
use crate::terragrunt::Record;
use crate::tools::{self, Tool, Wish};
use crate::variables::Given;
use crate::verified_providers;
use crate::workflow_values::WorkflowValues;
use crate::workspace_name;

/// Where `init` keeps what the backend is.
const BACKEND_FILE: &str = ".terraform/terraform.tfstate";
const BACKEND_FILE_BYTES_MAX: u64 = 64 << 10;
/// Where `init` installs providers.
pub(crate) const PROVIDERS_DIRECTORY: &str = ".terraform/providers";
/// The name of the dependency lock.
pub(crate) const LOCK_FILE: &str = ".terraform.lock.hcl";
const LOCK_FILE_BYTES_MAX: u64 = 1 << 20;

/// The dependency lock file of a working directory, if it has one.
pub(crate) fn read_lock_file(directory: &Path) -> Result<Option<Vec<u8>>, StepError> {
    read_left_by_child(&directory.join(LOCK_FILE), LOCK_FILE_BYTES_MAX)
        .map_err(|error| StepError::Permanent(format!("{LOCK_FILE} cannot be read: {error}")))
}

/// Writes a file of the checkout for the tool's user, and never through a link.
pub(crate) fn replace_file(session: &Session, path: &Path, content: &[u8]) -> Result<(), StepError> {
    let _ = std::fs::remove_file(path);
    std::fs::File::create_new(path)
        .and_then(|mut file| std::io::Write::write_all(&mut file, content))
        .and_then(|()| session.isolation.give(path))
        .map_err(StepError::machine("failed to prepare the checkout"))
}

/// The proxy of the state, with the password that reads what other workspaces share.
pub(crate) async fn start_proxy(session: &Session, backing: Backing) -> Result<StateProxy, StepError> {
    StateProxy::start(backing, &session.bundle.run_password)
        .await
        .map_err(StepError::machine("failed to start the state proxy"))
}

/// What the proxy has to say goes to the log of the step that runs.
pub(crate) fn tell(proxy: &StateProxy, log: &Log) {
    let log = log.clone();
    proxy.tell(move |what| log.line(&format!("plumbline: {what}")));
}

/// A cloned working directory with its tool.
pub(crate) struct Terraform<'a> {
    session: &'a Session,
    directory: PathBuf,
    tool: Tool,
    /// Whether a command has downloaded the modules.
    has_modules: AtomicBool,
    /// Set if Terragrunt prepared the directory.
    record: Option<Box<Record>>,
    pub(crate) workflow: Box<WorkflowValues>,
}

/// Clones, or unpacks the run's upload, and checks the working directory. Returns it with the commit; an upload has none.
pub(crate) async fn clone(session: &Session, log: &Log) -> Result<(PathBuf, Option<String>), StepError> {
    if let Some(upload) = &session.bundle.upload {
        return Ok((Box::pin(crate::uploaded_code::check_out(session, upload, log)).await?, None));
    }
    let commit = git::clone(session, log).await?;
    log.line(&format!("At commit {commit}"));
    crate::hcp_environment::record_commit(&commit);
    let directory = crate::terragrunt::working_dir(session).map_err(|error| {
        let hint = match session.bundle.command {
            RunCommand::Destroy => "; a destroy uses the last applied commit unless --branch names another",
            _ => "",
        };
        error.reworded(|cause| format!("{cause} at commit {commit:.12}{hint}"))
    })?;
    Ok((directory, Some(commit)))
}

/// Makes a fresh clone ready for `init`.
pub(crate) fn tidy(session: &Session, directory: &Path, log: &Log) -> Result<(), StepError> {
    let root = &session.layout.repo;
    for (path, metadata) in links::walk(directory, &[root.join(".git"), directory.join(PROVIDERS_DIRECTORY)])?
    {
        links::require_inside(&path, &metadata, root)?;
    }
    prior_state::remove_committed(root, directory, log)?;
    // Later steps read the lock file after the child has run, and follow no link then.
    let lock_file = directory.join(LOCK_FILE);
    if lock_file.is_symlink() {
        let failed = || StepError::machine("the linked lock file cannot be copied");
        let real = links::resolve(&lock_file, root)?;
        std::fs::remove_file(&lock_file).map_err(failed())?;
        real.map(|real| std::fs::copy(real, &lock_file)).transpose().map_err(failed())?;
        checkout_changes::record(&lock_file);
    }
    Ok(())
}

/// Gives the clone to the child, but for the directories that lead to the working directory: there it may add files
/// and not replace ours. From here on the supervisor runs no git in it.
pub(crate) fn hand_over(session: &Session, directory: &Path) -> Result<(), StepError> {
    let failed = || StepError::machine("failed to chown the checkout");
    let isolation = session.isolation;
    let root = session.layout.repo.canonicalize().map_err(failed())?;
    isolation.give(&root).map_err(failed())?;
    for part in directory.ancestors().take_while(|part| part.starts_with(&root)) {
        isolation.open_for_adding(part).map_err(failed())?;
    }
    Ok(())
}

/// What the repository says about itself, for the log.
pub(crate) fn load_configuration(
    session: &Session,
    directory: &Path,
    log: &Log,
) -> Result<Option<Configuration>, StepError> {
    match configuration::load(directory, &session.layout.repo)? {
        Some((name, found)) => {
            log.line(&format!("Using {name}"));
            for (warning, line) in &found.warnings {
                let remedy = line.map(|line| format!("Correct or remove line {line}"));
                log.warning(Notice {
                    remedy,
                    ..Notice::warning(IGNORED_SETTING, format!("{name}: {warning}"))
                });
            }
            Ok(Some(found))
        }
        None => {
            log.line("No plumbline.yaml in the working directory");
            Ok(None)
        }
    }
}

impl<'a> Terraform<'a> {
    /// Chooses the tool.
    pub(crate) async fn choose(
        session: &'a Session,
        log: &Log,
        directory: PathBuf,
        wish: &Wish,
    ) -> Result<Self, StepError> {
        let tool = tools::provide(session, log, wish).await?;
        log.line(&format!("Using {} {}", wish.name, tool.version));
        tools::add_to_path(session, &tool.name, &tool.path)?;
        let workflow = Box::new(WorkflowValues::load(session, log)?);
        Ok(Self { session, directory, has_modules: AtomicBool::new(false), record: None, tool, workflow })
    }

    /// `terraform` or `tofu`.
    pub(crate) fn name(&self) -> String {
        self.tool.name.clone()
    }

    /// Continues in the directory that Terragrunt prepared, with its arguments and variables.
    pub(crate) fn with_record(mut self, record: Option<Record>) -> Self {
        if let Some(record) = record {
            self.directory.clone_from(&record.directory);
            self.record = Some(Box::new(record));
        }
        self
    }

    /// What Terragrunt prepared, if the workspace is a unit.
    pub(crate) fn record(&self) -> Option<&Record> {
        self.record.as_deref()
    }

    /// Completes the record once the hooks before the plan have run.
    pub(crate) fn seal_record(&mut self) -> Result<(), StepError> {
        self.record.as_mut().map_or(Ok(()), |record| record.seal(self.session))
    }

    /// The Terraform workspace that a hook has selected in the backend.
    pub(crate) fn selected_workspace(&self) -> Option<String> {
        let name =
            read_left_by_child(&self.path(".terraform/environment"), BACKEND_FILE_BYTES_MAX).ok()??;
        Some(String::from_utf8_lossy(&name).trim().to_owned())
    }

    /// The workspace's directory in the repository, which holds `plumbline.yaml`.
    pub(crate) fn workspace_directory(&self) -> &Path {
        self.record().map_or(&self.directory, |record| &record.unit)
    }

    /// The tool's executable.
    pub(crate) fn program(&self) -> &Path {
        &self.tool.path
    }

    /// The exact version.
    pub(crate) fn version(&self) -> String {
        self.tool.version.to_string()
    }

    /// The working directory.
    pub(crate) fn directory(&self) -> &Path {
        &self.directory
    }

    /// A path in the working directory.
    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.directory.join(name)
    }

    /// `terraform` or `tofu`.
    pub(crate) fn tool_name(&self) -> &str {
        &self.tool.name
    }

    /// Prepares the root module for a command that loads the backend, until the result is dropped.
    pub(crate) fn overlay(&self) -> Result<Overlay, StepError> {
        Overlay::add(self.session, &self.tool.name, &self.directory)
    }

    /// The workspace name that OpenTofu needs for module sources. `get` can select it, because it loads no backend.
    pub(crate) fn name_for_sources(&self) -> Option<&str> {
        workspace_name::to_substitute(self.session).filter(|_| self.tool.name == "tofu")
    }

    /// How OpenTofu encrypts the state or the plan, if it does.
    pub(crate) fn encryption(&self) -> Option<Encryption> {
        encryption::find(self.session, &self.tool.name, &self.directory)
    }

    /// Whether `init` gets cloud credentials: for a key provider, or for the workspace's own backend.
    pub(crate) fn init_needs_credentials(&self) -> bool {
        self.session.bundle.external.is_some() || self.encryption() == Some(Encryption::KeyService)
    }

    /// `init`. It runs no provider, so it gets no credentials but those of registries and of its modules' buckets.
    pub(crate) async fn init(&self, log: &Log, proxy: &StateProxy) -> Result<(), StepError> {
        if self.init_needs_credentials() {
            if !self.has_modules.load(Ordering::Relaxed)
                && module_sources::calls_modules(self.session, &self.tool.name, &self.directory)?
            {
                Box::pin(self.get(log)).await?;
            }
            return Box::pin(self.run_init(log, &["-get=false"], proxy)).await;
        }
        self.run_init(log, &[], proxy).await
    }

    /// `get`: downloads the modules alone, for the scan. It needs the same credentials as `init`, which keeps them.
    pub(crate) async fn get(&self, log: &Log) -> Result<(), StepError> {
        let environment = environment::for_init(&self.session.bundle)?;
        let name = self.name_for_sources().or(external::workspace(self.session));
        let name = name.map(|name| ("TF_WORKSPACE".into(), name.into()));
        let environment = environment.into_iter().chain(name).collect();
        Box::pin(self.download(log, &["get", "-no-color"], environment))
            .await?
            .require_success("terraform get")
    }

    /// Runs `get` or `init` with access to private module sources.
    async fn download(
        &self,
        log: &Log,
        args: &[&str],
        more: Vec<(OsString, OsString)>,
    ) -> Result<Ended, StepError> {
        if args.contains(&"-get=false") {
            return self.run(log, Output::Log, args, more).await;
        }
        // After `get`, the scanner runs beside `init` as the same user, and must not find cloud credentials.
        let may_use_buckets = !self.has_modules.load(Ordering::Relaxed)
            && module_sources::calls_modules(self.session, &self.tool.name, &self.directory)?;
        let downloads = Downloads::open(self.session, may_use_buckets).await?;
        let environment = [environment::complete(self.session, more), downloads.environment()].concat();
        let diagnostics = Diagnostics::new(self.session, log, args[0]);
        let command = self.run_without_credentials(&diagnostics, Output::Log, args, environment, true);
        let mut ended = downloads.serve(log, command).await?;
        self.has_modules.store(ended.code == Some(0), Ordering::Relaxed);
        if let Some(why) = downloads.explain(&ended) {
            ended.cause =
                Some(ended.cause.iter().chain([&why]).map(String::as_str).collect::<Vec<_>>().join(": "));
        }
        Ok(ended)
    }

    /// `init` in a restored working directory: the modules are there, and providers must match the lock file.
    pub(crate) async fn init_restored(&self, log: &Log, proxy: &StateProxy) -> Result<(), StepError> {
        // With `-lockfile=readonly`, OpenTofu refuses every provider of `registry.terraform.io/hashicorp`. `init` checks the
        // locked versions and checksums without it too, and the apply runs only what the restored file lists.
        let approved = read_lock_file(&self.directory)?;
        self.run_init(log, &["-get=false"], proxy).await?;
        approved.map_or(Ok(()), |content| replace_file(self.session, &self.path(LOCK_FILE), &content))
    }

    async fn run_init(&self, log: &Log, options: &[&str], proxy: &StateProxy) -> Result<(), StepError> {
        let is_external = self.session.bundle.external.is_some();
        let backend = external::init_arguments(self.session, self)?;
        let backend = Vec::from_iter(backend.iter().map(String::as_str));
        let args = [&["init", "-input=false", "-no-color"], options, &backend].concat();
        let environment =
            [environment::fast_start(), environment::for_init(&self.session.bundle)?, proxy.environment()]
                .concat();
        let _overlay = self.overlay()?;
        let init = Box::pin(async {
            if is_external {
                Box::pin(self.with_credentials(log, Output::Log, &args, proxy)).await
            } else {
                Box::pin(self.download(log, &args, environment)).await
            }
        });
        let ended =
            Box::pin(cli_config::with_provider_cache(self.session, log, &self.directory, init)).await?;
        ended.check_stopped(false)?;
        if ended.code == Some(0) {
            return if is_external { Ok(()) } else { self.require_own_backend() };
        }
        let mut error = format!("terraform init {}", ended.describe());
        if ended.last_words.contains("unencrypted payload") {
            error += ": the stored state is not encrypted, as after an adoption. Add an `unencrypted` fallback method to \
                      the `encryption` block until the next apply";
        }
        if let Some(name) = external::workspace(self.session)
            .filter(|_| ended.last_words.contains("Currently selected workspace"))
        {
            error += &format!(
                ": correct --terraform-workspace, or create it with `{} workspace new {name}`",
                self.name()
            );
        }
        if external::is_creation_denied(&ended.last_words) {
            error += &format!(
                ": the state does not exist, and this backend needs write access to create it. If the stack is new, run \
                 `{} init` once with write access, then plan again. Otherwise correct the backend's key or prefix",
                self.name()
            );
        }
        let is_mismatch = ended.last_words.contains("checksums");
        if is_mismatch && self.session.bundle.phase == RunPhase::Apply {
            error += ": a provider changed since the plan, and no longer matches the plan's checksum. Find out why its \
                      registry or mirror serves a different package, then start a new run";
        } else if is_mismatch {
            let (tool, architecture) = (self.name(), tools::architecture());
            error += &format!(
                ": a provider does not match {LOCK_FILE}. If the lock file was created on another platform, run \
                 `{tool} providers lock -platform=linux_{architecture}` and commit it"
            );
        }
        Err(StepError::Permanent(error))
    }

    /// Fails if the tool lacks an option that the run uses.
    pub(crate) fn check_selection(&self) -> Result<(), StepError> {
        let selection = &self.session.bundle.selection;
        let required = if !selection.exclude.is_empty() && !self.is_at_least("tofu", 9) {
            "--exclude requires OpenTofu 1.9"
        } else if selection.invoke.is_some() && !self.is_at_least("terraform", 14) {
            "--invoke requires Terraform 1.14"
        } else {
            return Ok(());
        };
        let Tool { name, version, .. } = &self.tool;
        Err(StepError::Permanent(format!("{required} or newer, but the run uses {name} {version}")))
    }

    /// Whether this is the named tool, in version 1.`minor` or newer.
    fn is_at_least(&self, name: &str, minor: u64) -> bool {
        self.tool.name == name && (self.tool.version.major, self.tool.version.minor) >= (1, minor)
    }

    /// The `type` and `config` of the backend that `init` has configured, credentials included. Null without one.
    pub(crate) fn initialized_backend(&self) -> Result<Value, StepError> {
        let failed = |error| StepError::Permanent(format!("{BACKEND_FILE} cannot be read: {error}"));
        let bytes = read_left_by_child(&self.path(BACKEND_FILE), BACKEND_FILE_BYTES_MAX).map_err(failed)?;
        let kept: Value = bytes.and_then(|bytes| serde_json::from_slice(&bytes).ok()).unwrap_or_default();
        Ok(kept["backend"].clone())
    }

    /// The state must go through the proxy: a file of the repository may have named another backend, or another address.
    fn require_own_backend(&self) -> Result<(), StepError> {
        let kept = self.initialized_backend()?;
        if backend::is_own(&kept) {
            return Ok(());
        }
        Err(StepError::Permanent(format!(
            "the configuration overrides the backend ({}); remove the override, because Plumbline stores the state",
            kept["type"].as_str().unwrap_or("none")
        )))
    }

    /// A call that may change things or reach the cloud: with variables and credentials.
    pub(crate) async fn with_credentials(
        &self,
        log: &Log,
        output: Output<'_>,
        args: &[&str],
        proxy: &StateProxy,
    ) -> Result<Ended, StepError> {
        self.with_diagnostics(&Diagnostics::new(self.session, log, args[0]), output, args, proxy).await
    }

    /// [`Self::with_credentials`] for a caller that adds the diagnostics of the standard output itself.
    pub(crate) async fn with_diagnostics(
        &self,
        diagnostics: &Diagnostics<'_>,
        output: Output<'_>,
        args: &[&str],
        proxy: &StateProxy,
    ) -> Result<Ended, StepError> {
        self.until(&self.session.stop, diagnostics, output, args, proxy).await
    }

    /// [`Self::with_diagnostics`] with a signal that can stop the command before the attempt's does.
    pub(crate) async fn until(
        &self,
        stop: &StopSignal,
        diagnostics: &Diagnostics<'_>,
        output: Output<'_>,
        args: &[&str],
        proxy: &StateProxy,
    ) -> Result<Ended, StepError> {
        let cloud = self.session.cloud.open(self.session).await?;
        let given = match args[0] {
            "plan" => Given::write(self.session, &self.tool.name, &self.directory, diagnostics.log)?,
            _ => Given::write_again(self.session, &self.tool.name, &self.directory)?,
        };
        let mut environment = given.environment.clone();
        environment.extend(self.session.credentials());
        environment.extend(cloud.environment());
        environment.extend(external::state_environment(self.session, proxy)?);
        let args = self.arguments(args, Some(&given))?;
        self.run_in(stop, diagnostics, output, args, environment::complete(self.session, environment), true)
            .await
    }

    /// A call that reads the state. It gets credentials only for the workspace's own backend.
    pub(crate) async fn with_proxy(
        &self,
        log: &Log,
        output: Output<'_>,
        args: &[&str],
        proxy: &StateProxy,
    ) -> Result<Ended, StepError> {
        if self.session.bundle.external.is_some() {
            return Box::pin(self.with_credentials(log, output, args, proxy)).await;
        }
        let _overlay = self.overlay()?;
        self.run(log, output, args, proxy.environment()).await
    }

    /// A call that only reads files: no credentials, no state, no network. Its output goes to a file of ours.
    pub(crate) async fn derive(&self, log: &Log, args: &[&str], to: &Path) -> Result<(), StepError> {
        let file = File::create(to).map_err(StepError::machine("failed to create the output file"))?;
        // What the plan's code left in its own directories must not decide how the plan is shown.
        let clean = self.session.clean()?;
        let mut environment = self.session.plain_environment();
        environment.extend(clean.environment());
        if let Some(config) = verified_providers::cli_config(self.session, &self.directory) {
            environment.push(("TF_CLI_CONFIG_FILE".into(), config.into()));
        }
        let diagnostics = Diagnostics::new(self.session, log, args[0]);
        let ended =
            self.run_without_credentials(&diagnostics, Output::File(file), args, environment, false).await?;
        ended.require_success(&format!("terraform {}", args[0]))
    }

    async fn run(
        &self,
        log: &Log,
        output: Output<'_>,
        args: &[&str],
        more: Vec<(OsString, OsString)>,
    ) -> Result<Ended, StepError> {
        let diagnostics = Diagnostics::new(self.session, log, args[0]);
        self.run_without_credentials(
            &diagnostics,
            output,
            args,
            environment::complete(self.session, more),
            true,
        )
        .await
    }

    /// Runs a command that gets no secrets or credentials, except those that encryption needs.
    async fn run_without_credentials(
        &self,
        diagnostics: &Diagnostics<'_>,
        output: Output<'_>,
        args: &[&str],
        mut environment: Vec<(OsString, OsString)>,
        has_network: bool,
    ) -> Result<Ended, StepError> {
        let Some(encryption) = self.encryption().filter(|_| args[0] != "get") else {
            let given = self
                .takes_variables(args[0])
                .then(|| Given::write_public(self.session, &self.tool.name, &self.directory))
                .transpose()?;
            environment.extend(given.iter().flat_map(|given| given.environment.clone()));
            let args = self.arguments(args, given.as_ref())?;
            return Box::pin(self.run_in(
                &self.session.stop,
                diagnostics,
                output,
                args,
                environment,
                has_network,
            ))
            .await;
        };
        let keys = Box::pin(Keys::open(self.session, self, encryption)).await?;
        environment.extend(keys.environment.iter().cloned());
        let args = self.arguments(args, Some(&keys.given))?;
        let has_network = has_network || encryption == Encryption::KeyService;
        Box::pin(self.run_in(&self.session.stop, diagnostics, output, args, environment, has_network)).await
    }

    async fn run_in(
        &self,
        stop: &StopSignal,
        diagnostics: &Diagnostics<'_>,
        output: Output<'_>,
        args: Vec<String>,
        environment: Vec<(OsString, OsString)>,
        has_network: bool,
    ) -> Result<Ended, StepError> {
        let mut defaults = environment::for_small_plan(self.session, &args[0]);
        defaults.extend(self.workflow.environment.iter().map(|one| ((&one.key).into(), (&one.value).into())));
        let environment = [defaults, environment, self.recorded_environment(&args[0])].concat();
        let program = Program {
            path: self.tool.path.clone(),
            args: args.iter().map(OsString::from).collect(),
            directory: self.directory.clone(),
            environment,
            isolation: self.session.isolation,
            has_network,
        };
        let observe = |bytes: &[u8]| diagnostics.read(bytes);
        let own = external::own_stop_signal(self.session, &args[0]);
        let stop = own.as_ref().map_or(stop, |(signal, _)| signal);
        let mut ended = program.run_observed(diagnostics.log, output, stop, &observe).await?;
        diagnostics.conclude(&mut ended);
        Ok(ended)
    }
}

/// Terraform says of a refused read only that it was refused.
pub(crate) fn explain_unshared(ended: &Ended, log: &Log) {
    let refused = ["terraform_remote_state", "HTTP remote state endpoint invalid auth"];
    if refused.iter().all(|words| ended.last_words.contains(words)) {
        log.line(
            "plumbline: a terraform_remote_state read was denied: the source workspace does not share its outputs \
             with this workspace. An admin can grant access with `plumb workspace share-state`",
        );
    }
}

//! Starts Terragrunt, and serves its calls of Terraform and its downloads.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use plumbline_formats::terragrunt::commands;
use tokio::net::UnixListener;

use super::calls::{Calls, Responder};
use super::{errors, settings, shim};
use crate::child::{Ended, Output, Program};
use crate::error::StepError;
use crate::files::read_left_by_child;
use crate::logs::Log;
use crate::module_sources::Downloads;
use crate::session::Session;
use crate::variables::Given;
use crate::{environment, tools};

const RENDERED_BYTES_MAX: u64 = 64 << 20;
/// Each is set to `true`. Terragrunt must read outputs through the shim, and fetch its source with plain Git.
const SETTINGS: [&str; 7] = [
    "TG_NO_FILTERS_FILE",
    "TG_NON_INTERACTIVE",
    "TG_NO_COLOR",
    "TG_NO_TIPS",
    "TG_NO_AUTO_PROVIDER_CACHE_DIR",
    "TG_NO_CAS",
    "TG_NO_DEPENDENCY_FETCH_OUTPUT_FROM_STATE",
];

/// One run of Terragrunt.
pub(super) struct Ran {
    pub(super) ended: Ended,
    pub(super) calls: Calls,
    pub(super) environment: BTreeMap<String, String>,
}

/// Terragrunt in the directory of a unit or stack.
pub(super) struct Terragrunt<'a> {
    session: &'a Session,
    log: &'a Log,
    path: PathBuf,
    directory: PathBuf,
    variables: BTreeMap<String, String>,
}

impl<'a> Terragrunt<'a> {
    /// Gives the checkout to the child, and chooses the version. `variables` are added to the workspace's environment variables.
    pub(super) async fn new(
        session: &'a Session,
        log: &'a Log,
        directory: &Path,
        variables: BTreeMap<String, String>,
    ) -> Result<Self, StepError> {
        // Git, which `get_repo_root` runs, refuses a checkout whose top belongs to another user.
        let root = &session.layout.repo;
        if root.metadata().ok().map(|found| found.uid()) != session.isolation.uid() {
            session.isolation.give(root).map_err(StepError::machine("failed to chown the checkout"))?;
        }
        let path = Box::pin(tools::provide_terragrunt(session, log, directory)).await?;
        let terragrunt = Self { session, log, path, directory: directory.to_owned(), variables };
        Box::pin(terragrunt.check_environment()).await?;
        Ok(terragrunt)
    }

    /// The rendered configuration, or how Terragrunt failed.
    pub(super) async fn render(
        &self,
        command: &str,
        options: &[&str],
        responder: Responder<'_>,
    ) -> Result<Result<String, Ended>, StepError> {
        // To a file, because `run_cmd` also prints to the standard output. Its warnings claim that mocks are in use.
        let file = self.session.layout.tmp.join("terragrunt-rendered");
        let out = format!("--out={}", file.display());
        let args = [&["render", "--write", out.as_str(), "--log-level=error"], options].concat();
        let mut discard = |_: &[u8]| {};
        let ran = Box::pin(self.run(command, &args, Output::Reader(&mut discard), responder)).await?;
        if ran.ended.code != Some(0) {
            return Ok(Err(ran.ended));
        }
        let read = read_left_by_child(&file, RENDERED_BYTES_MAX);
        let bytes = read.and_then(|bytes| std::fs::remove_file(&file).map(|()| bytes)).map_err(|error| {
            StepError::Permanent(format!("the result of terragrunt render cannot be read: {error}"))
        })?;
        Ok(Ok(String::from_utf8_lossy(&bytes.unwrap_or_default()).into_owned()))
    }

    /// `command` is the one that `render` evaluates the files for.
    pub(super) async fn run(
        &self,
        command: &str,
        args: &[&str],
        output: Output<'_>,
        responder: Responder<'_>,
    ) -> Result<Ran, StepError> {
        let session = self.session;
        let failed = || StepError::machine("failed to prepare Terragrunt's calls of Terraform");
        let socket = session.layout.tmp.join("terragrunt.sock");
        // It is there if Terragrunt has run before; any other problem fails the next line.
        let _ = std::fs::remove_file(&socket);
        let listener = UnixListener::bind(&socket).map_err(failed())?;
        session.isolation.give(&socket).map_err(failed())?;
        let shim = tools::usable(session, std::env::current_exe().map_err(failed())?)?;
        let cloud = session.cloud.open(session).await?;
        let tool = match &responder {
            Responder::Unit(terraform, _) => terraform.tool_name(),
            Responder::VersionOnly => &session.bundle.tool.name,
        };
        let given = Given::write_again(session, tool, &self.directory)?;
        let mut variables = [given.environment.clone(), session.credentials(), cloud.environment()].concat();
        variables.extend(self.variables.iter().map(|(name, value)| (name.into(), value.into())));
        if matches!(responder, Responder::VersionOnly) {
            // Older versions create and update the bucket of a dependency by default.
            variables.extend(
                ["TG_BACKEND_REQUIRE_BOOTSTRAP", "TG_DISABLE_BUCKET_UPDATE"]
                    .map(|name| (name.into(), "true".into())),
            );
        }
        variables.extend(SETTINGS.map(|name| (name.into(), "true".into())));
        variables.extend([("TG_TF_PATH".into(), shim.into()), (shim::SOCKET_VARIABLE.into(), socket.into())]);
        variables.push((commands::VARIABLE.into(), command.into()));
        // It also selects the state of each upstream unit.
        variables.extend(
            session.bundle.terraform.workspace_name.iter().map(|name| ("TF_WORKSPACE".into(), name.into())),
        );
        // Git sources come from the supervisor's mirrors, so neither Terragrunt nor `run_cmd` sees a Git credential.
        let downloads = Box::pin(Downloads::open(session, false)).await?;
        let variables = [environment::complete(session, variables), downloads.git_environment()].concat();
        let text = |value: &OsString| value.to_string_lossy().into_owned();
        let environment = variables.iter().map(|(name, value)| (text(name), text(value))).collect();
        let program = self.program(args, variables);
        let mut calls = Calls::default();
        let running = Box::pin(program.run(self.log, output, &session.stop));
        let mut ended = tokio::select! {
            ended = Box::pin(downloads.serve(self.log, running)) => ended?,
            never = Box::pin(calls.serve(listener, session, responder)) => match never {},
        };
        ended.check_stopped(false)?;
        ended.cause = downloads.explain(&ended).filter(|_| ended.signal.is_none());
        // Also if Terragrunt went on: it may have taken the refusal for missing outputs.
        calls.refusal.take().map_or(Ok(Ran { ended, calls, environment }), Err)
    }

    /// The error of a failed command.
    pub(super) fn failure(&self, ended: &Ended) -> StepError {
        self.session.explain_missing_program(self.log, &ended.last_words);
        match errors::find(ended.last_lines()).filter(|_| ended.cause.is_none()) {
            Some(error) => {
                let error = self.session.secrets.redact_text(error).unwrap_or_else(|| error.to_owned());
                let error = error.replace(&format!("{}/", self.session.layout.repo.display()), "");
                StepError::Permanent(format!("terragrunt failed: {error}"))
            }
            None => StepError::Permanent(format!("terragrunt {}", ended.describe())),
        }
    }

    /// Refuses an environment variable that would configure this version of Terragrunt.
    async fn check_environment(&self) -> Result<(), StepError> {
        let session = self.session;
        let stored = session.bundle.environment_variables.iter().map(|variable| &variable.key);
        let mut names = stored.chain(self.variables.keys()).map(String::as_str);
        if names.clone().all(|name| settings::unprefixed(name).is_none()) {
            return Ok(());
        }
        let mut help = Vec::new();
        for command in ["run", "render"] {
            let program = self.program(&[command, "--help"], session.plain_environment());
            let mut keep = |bytes: &[u8]| help.extend_from_slice(bytes);
            program
                .run(self.log, Output::Reader(&mut keep), &session.stop)
                .await?
                .require_success("terragrunt --help")?;
        }
        match names.find(|name| settings::is_reserved(name, &String::from_utf8_lossy(&help))) {
            Some(name) => Err(StepError::Permanent(format!(
                "the environment variable {name} is a setting of Terragrunt, which the executor configures; remove it \
                 (`plumb var effective` shows where it is set)"
            ))),
            None => Ok(()),
        }
    }

    fn program(&self, args: &[&str], environment: Vec<(OsString, OsString)>) -> Program {
        Program {
            path: self.path.clone(),
            args: args.iter().map(OsString::from).collect(),
            directory: self.directory.clone(),
            environment,
            isolation: self.session.isolation,
            has_network: true,
        }
    }
}

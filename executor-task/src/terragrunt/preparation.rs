//! Runs Terragrunt until it asks for the plan: with mocks off, and then with mocks if only they are missing in a plan-only
//! run.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::path::{Path, PathBuf};

use nix::sys::signal::Signal;
use plumbline_formats::notices::{MOCK_OUTPUTS, Notice};
use plumbline_formats::protocol::RunCommand;
use plumbline_formats::terragrunt::References;
use plumbline_formats::variables::environment::{INPUT_PREFIX, matches_any};
use tokio::net::UnixListener;

use super::calls::Calls;
use super::configs::Configs;
use super::record::Record;
use super::rendered::{Dependency, Rendered};
use super::sources::Source;
use super::upstreams::Upstreams;
use super::{CACHE, UNIT_FILE, arguments, checkout, edges, hooks, shim};
use crate::child::{Ended, Output, Program};
use crate::error::StepError;
use crate::files::read_left_by_child;
use crate::logs::Log;
use crate::module_sources::Downloads;
use crate::session::{SECRET_WORDS, Session};
use crate::terraform::Terraform;
use crate::tools::{self, Wish};
use crate::variables::Given;
use crate::{effect, environment, links};

const RENDERED_BYTES_MAX: u64 = 64 << 20;
/// Each is set to `true`. Terragrunt must read outputs through the shim, and fetch its source with plain Git.
const SETTINGS: [&str; 6] = [
    "TG_NON_INTERACTIVE",
    "TG_NO_COLOR",
    "TG_NO_TIPS",
    "TG_NO_AUTO_PROVIDER_CACHE_DIR",
    "TG_NO_CAS",
    "TG_NO_DEPENDENCY_FETCH_OUTPUT_FROM_STATE",
];
/// Terragrunt's bookkeeping, which differs between runs.
const VOLATILE: [&str; 3] =
    [".terragrunt-source-version", ".terragrunt-source-manifest", ".terragrunt-module-manifest"];

/// The preparation of one unit.
pub(super) struct Preparation<'a, 'b> {
    session: &'a Session,
    log: &'b Log,
    /// In the unit's directory.
    terraform: Terraform<'a>,
    wish: &'b mut Wish,
    program: PathBuf,
    upstreams: Upstreams,
    /// The upstream units whose outputs were incomplete when Terragrunt last failed.
    lacking: BTreeSet<PathBuf>,
}

/// One run of Terragrunt.
struct Ran {
    ended: Ended,
    calls: Calls,
    environment: BTreeMap<String, String>,
}

impl<'a, 'b> Preparation<'a, 'b> {
    pub(super) async fn new(
        session: &'a Session,
        log: &'b Log,
        terraform: Terraform<'a>,
        wish: &'b mut Wish,
    ) -> Result<Self, StepError> {
        if !terraform.path(UNIT_FILE).is_file() {
            return Err(StepError::Permanent(format!(
                "this is a Terragrunt workspace, but its directory has no {UNIT_FILE}"
            )));
        }
        let mut variables = session.bundle.environment_variables.iter();
        if let Some(variable) = variables.find(|variable| matches_any(&variable.key, arguments::RESERVED)) {
            return Err(StepError::Permanent(format!(
                "the environment variable {} cannot be set in a Terragrunt workspace: the executor configures \
                 Terragrunt. `plumb var effective` shows where it is set",
                variable.key
            )));
        }
        let program = Box::pin(tools::provide_terragrunt(session, log, terraform.directory())).await?;
        Ok(Self {
            session,
            log,
            terraform,
            wish,
            program,
            upstreams: Upstreams::default(),
            lacking: BTreeSet::new(),
        })
    }

    pub(super) fn tool_name(&self) -> &str {
        self.terraform.tool_name()
    }

    pub(super) fn into_terraform(self) -> Terraform<'a> {
        self.terraform
    }

    /// Chooses the tool again if these constraints are new.
    pub(super) async fn require_versions(&mut self, mut constraints: Vec<String>) -> Result<(), StepError> {
        constraints.retain(|one| !one.is_empty() && !self.wish.constraints.contains(one));
        if !constraints.is_empty() {
            self.wish.constraints.extend(constraints);
            let unit = self.terraform.directory().to_owned();
            self.terraform = Box::pin(Terraform::choose(self.session, self.log, unit, self.wish)).await?;
        }
        Ok(())
    }

    /// Prepares the unit.
    pub(super) async fn record(&mut self) -> Result<Record, StepError> {
        let (session, log) = (self.session, self.log);
        let root = &session.layout.repo;
        let originals = checkout::turn_off_mocks(root, log)?;
        // Git, which `get_repo_root` runs, refuses a checkout whose top belongs to another user.
        session.isolation.give(root).map_err(StepError::machine("failed to chown the checkout"))?;
        let has_mocks = !originals.is_empty();
        let mut prepared = Box::pin(self.attempt()).await;
        originals.restore()?;
        if has_mocks && let Ok((.., rendered)) = &prepared {
            self.lacking = Box::pin(self.find_mocked(rendered)).await?;
            if !self.lacking.is_empty() {
                let cause = "the unit may read a value that only its mock_outputs supply";
                prepared = Err(StepError::Permanent(cause.into()));
            }
        }
        if prepared.is_err() && !self.lacking.is_empty() {
            let names = Vec::from_iter(self.lacking.iter().map(|unit| self.upstreams.describe(unit, root)))
                .join(" and ");
            if has_mocks && session.bundle.command == RunCommand::Plan {
                log.line(&format!("Outputs of {names} are missing; trying again with mock outputs"));
                self.upstreams.allows_mocks = true;
                checkout::remove_cache_of(self.terraform.directory())?;
                prepared = Box::pin(self.attempt()).await;
            }
            prepared = prepared.map_err(|error| {
                error.reworded(|cause| {
                    format!(
                        "{cause}. Outputs of {names} are missing or skipped, and mock outputs are never applied; apply \
                         the upstream unit first, or remove the mock"
                    )
                })
            });
            if prepared.is_ok() {
                let summary =
                    format!("This plan uses mock outputs for {names}, so it cannot be approved or applied");
                log.warning(
                    Notice::warning(MOCK_OUTPUTS, summary).remedy("Apply the upstream unit, then plan again"),
                );
            }
        }
        let (record, notices, _) = prepared?;
        self.upstreams.directories().try_for_each(checkout::remove_cache_of)?;
        if session.bundle.command != RunCommand::Drift {
            notices.into_iter().for_each(|notice| log.warning(notice));
        }
        Ok(record)
    }

    /// The upstream units whose mocks the unedited files would use. With mocks off, `try` or `lookup` can hide that.
    async fn find_mocked(&mut self, rendered: &Rendered) -> Result<BTreeSet<PathBuf>, StepError> {
        let unit = self.terraform.directory().to_owned();
        let Configs { references, read_with_mocks } =
            Configs::of(&unit, &self.session.layout.repo, self.upstreams.has_empty());
        // Only the unedited files have the commands for which mocks are allowed.
        let is_suspect = self.mocked(rendered, &unit, &references).next().is_some();
        let mut lacking = BTreeSet::new();
        for file in is_suspect.then(|| unit.join(UNIT_FILE)).into_iter().chain(read_with_mocks) {
            let unedited = Box::pin(self.render_json(&[&format!("--config={}", file.display())])).await?;
            let directory = file.parent().unwrap_or(&unit);
            let mocked = self.mocked(&unedited, directory, &references);
            lacking.extend(
                mocked.filter(|one| one.allows_mocks_for(self.command())).map(|one| one.unit(directory)),
            );
        }
        Ok(lacking)
    }

    /// The dependencies of the file in `directory` with a mock that stands in for a referenced value.
    fn mocked<'r>(
        &self,
        rendered: &'r Rendered,
        directory: &Path,
        references: &References,
    ) -> impl Iterator<Item = &'r Dependency> {
        let found = rendered.dependency.iter().filter(move |(name, one)| {
            let mocked = one.mocked(self.upstreams.outputs(&one.unit(directory)));
            mocked.iter().any(|keys| references.reach(name, keys))
        });
        found.map(|(_, one)| one)
    }

    fn command(&self) -> &'static str {
        if self.session.bundle.command == RunCommand::Destroy { "destroy" } else { "apply" }
    }

    async fn attempt(&mut self) -> Result<(Record, Vec<Notice>, Rendered), StepError> {
        let (is_destroy, command) = (self.session.bundle.command == RunCommand::Destroy, self.command());
        let rendered = self.render_json(&[]).await?;
        if !self.upstreams.allows_mocks {
            rendered.require_no_mocks().map_err(StepError::Permanent)?;
        }
        let mut hooks = hooks::select(&rendered.terraform, command);
        if hooks::need_order(&hooks) {
            hooks::order(&mut hooks, &self.render(&["--format=hcl"]).await?);
        }
        self.require_versions(vec![rendered.terraform_version_constraint.clone()]).await?;
        // With `-destroy`, Terragrunt enforces `prevent_destroy`.
        let args: &[&str] =
            if is_destroy { &["run", "--", "plan", "-destroy"] } else { &["run", "--", "plan"] };
        let ran = Box::pin(self.run(args, Output::Log)).await?;
        if ran.calls.plan.is_none() || ran.ended.signal != Some(Signal::SIGKILL) {
            return Err(self.failure(&ran.ended, &rendered));
        }
        let mut notices = rendered.notices(self.tool_name(), command);
        notices.extend(hooks.iter().filter_map(hooks::Hook::notice));
        notices.extend(self.session.extras.terragrunt.as_ref().and_then(|settings| {
            edges::missing(
                &rendered,
                &settings.unordered,
                self.terraform.directory(),
                &self.session.layout.repo,
            )
        }));
        Ok((Record { hooks, ..self.validate(ran, &rendered)? }, notices, rendered))
    }

    async fn render_json(&mut self, options: &[&str]) -> Result<Rendered, StepError> {
        serde_json::from_str(&self.render(&[&["--json"], options].concat()).await?).map_err(|error| {
            let column = error.column();
            StepError::Permanent(format!("terragrunt render wrote unexpected JSON at column {column}"))
        })
    }

    async fn render(&mut self, options: &[&str]) -> Result<String, StepError> {
        // To a file, because `run_cmd` also prints to the standard output. Its warnings claim that mocks are in use.
        let file = self.session.layout.tmp.join("terragrunt-rendered");
        let out = format!("--out={}", file.display());
        let args = [&["render", "--write", out.as_str(), "--log-level=error"], options].concat();
        let mut discard = |_: &[u8]| {};
        let ran = Box::pin(self.run(&args, Output::Reader(&mut discard))).await?;
        if ran.ended.code != Some(0) {
            return Err(self.failure(&ran.ended, &Rendered::default()));
        }
        let read = read_left_by_child(&file, RENDERED_BYTES_MAX);
        let bytes = read.and_then(|bytes| std::fs::remove_file(&file).map(|()| bytes)).map_err(|error| {
            StepError::Permanent(format!("the result of terragrunt render cannot be read: {error}"))
        })?;
        Ok(String::from_utf8_lossy(&bytes.unwrap_or_default()).into_owned())
    }

    async fn run(&mut self, args: &[&str], output: Output<'_>) -> Result<Ran, StepError> {
        let session = self.session;
        let failed = || StepError::machine("failed to prepare Terragrunt's calls of Terraform");
        let socket = session.layout.tmp.join("terragrunt.sock");
        // It is there if Terragrunt has run before; any other problem fails the next line.
        let _ = std::fs::remove_file(&socket);
        let listener = UnixListener::bind(&socket).map_err(failed())?;
        session.isolation.give(&socket).map_err(failed())?;
        let shim = tools::usable(session, std::env::current_exe().map_err(failed())?)?;
        let cloud = session.cloud.open(session).await?;
        let given = Given::write_again(session, self.tool_name(), self.terraform.directory())?;
        let mut variables = [given.environment.clone(), session.credentials(), cloud.environment()].concat();
        variables.extend(SETTINGS.map(|name| (name.into(), "true".into())));
        variables.extend([("TG_TF_PATH".into(), shim.into()), (shim::SOCKET_VARIABLE.into(), socket.into())]);
        // Git sources come from the supervisor's mirrors, so neither Terragrunt nor `run_cmd` sees a Git credential.
        let downloads = Box::pin(Downloads::open(session, false)).await?;
        let variables = [environment::complete(session, variables), downloads.git_environment()].concat();
        let text = |value: &OsString| value.to_string_lossy().into_owned();
        let environment = variables.iter().map(|(name, value)| (text(name), text(value))).collect();
        let program = Program {
            path: self.program.clone(),
            args: args.iter().map(OsString::from).collect(),
            directory: self.terraform.directory().to_owned(),
            environment: variables,
            isolation: session.isolation,
            has_network: true,
        };
        let mut calls = Calls::default();
        let running = Box::pin(program.run(self.log, output, &session.stop));
        let mut ended = tokio::select! {
            ended = Box::pin(downloads.serve(self.log, running)) => ended?,
            never = Box::pin(calls.serve(listener, session, &self.terraform, &mut self.upstreams)) => match never {},
        };
        ended.check_stopped(false)?;
        ended.cause = downloads.explain(&ended).filter(|_| ended.signal.is_none());
        // Also if Terragrunt went on: it may have taken the refusal for missing outputs.
        calls.refusal.take().map_or(Ok(Ran { ended, calls, environment }), Err)
    }

    /// Why there is no plan. Also notes the upstream units that may be the reason.
    fn failure(&mut self, ended: &Ended, rendered: &Rendered) -> StepError {
        if ended.code == Some(0) {
            let why = match rendered.errors {
                Some(_) => {
                    "when its errors block ignores a failure, or for an exclude block; the log has the cause"
                }
                None => "for an exclude block; remove the block, or delete the workspace",
            };
            return StepError::Permanent(format!(
                "Terragrunt ended without planning the unit, as it does {why}"
            ));
        }
        self.lacking = self.upstreams.unapplied().map(Path::to_owned).collect();
        for dependency in rendered.dependency.values().filter(|one| one.is_enabled()) {
            let Some(mocks) = dependency.mock_outputs.as_ref().and_then(|mocks| mocks.as_object()) else {
                continue;
            };
            let unit = dependency.unit(self.terraform.directory());
            let outputs = self.upstreams.outputs(&unit).filter(|_| dependency.skip != Some(true));
            if outputs.is_none_or(|outputs| mocks.keys().any(|name| !outputs.contains_key(name)))
                || !dependency.mocked(outputs).is_empty()
            {
                self.lacking.insert(unit);
            }
        }
        let errors =
            || ended.last_lines().lines().filter_map(|line| Some(line.split_once(" ERROR ")?.1.trim()));
        // Diagnostics quote the file, and are followed by `FILE:POSITION: SUMMARY; DETAIL` of the first.
        let error = errors()
            .find(|error| error.contains(".hcl:") && error.contains("; "))
            .or_else(|| errors().next());
        // Terragrunt reports missing outputs as an unknown variable.
        match error.filter(|error| {
            ended.cause.is_none() && !error.ends_with(':') && !error.contains("Unknown variable")
        }) {
            Some(error) => {
                let error = self.session.secrets.redact_text(error).unwrap_or_else(|| error.to_owned());
                let error = error.replace(&format!("{}/", self.session.layout.repo.display()), "");
                StepError::Permanent(format!("terragrunt failed: {}", error.trim_end_matches('.')))
            }
            None => StepError::Permanent(format!("terragrunt {}", ended.describe())),
        }
    }

    /// The record without its hooks. Everything in `ran.calls` was sent by the child.
    fn validate(&self, ran: Ran, rendered: &Rendered) -> Result<Record, StepError> {
        let (session, unit) = (self.session, self.terraform.directory());
        let (root, is_destroy) = (&session.layout.repo, session.bundle.command == RunCommand::Destroy);
        let planned = ran
            .calls
            .plan
            .filter(|plan| plan.directory.canonicalize().is_ok_and(|real| real == plan.directory));
        let planned = planned.ok_or_else(|| {
            StepError::Permanent("the directory that Terragrunt prepared has disappeared".into())
        })?;
        let init = arguments::sort(&ran.calls.init, false).map_err(StepError::Permanent)?;
        let plan = arguments::sort(&planned.args, is_destroy).map_err(StepError::Permanent)?;
        let role = rendered.role().map_err(StepError::Permanent)?;
        let environment = arguments::added_variables(&ran.environment, planned.environment, role.is_some())
            .map_err(StepError::Permanent)?;
        let is_secret = |name: &str| {
            !name.starts_with(INPUT_PREFIX)
                && SECRET_WORDS.iter().any(|word| name.to_uppercase().contains(word))
        };
        let mut secrets = self.upstreams.secrets.clone();
        secrets
            .extend(environment.iter().filter(|(name, _)| is_secret(name)).map(|(_, value)| value.clone()));
        session.secrets.add_many(&secrets);
        // The copy of the source is two hashes below the cache.
        let cache = unit.join(CACHE);
        let copy = planned.directory.ancestors().find(|above| above.ancestors().nth(2) == Some(&cache));
        let copy = copy.unwrap_or(&planned.directory);
        let source = Source::parse(rendered.terraform.source.as_deref(), unit, root);
        // The effect covers the files that a local source uses anyway, and its copy also holds unrelated modules.
        let covered = if source.is_local { &planned.directory } else { copy };
        let has_effect = session.bundle.effect.is_some() && !self.upstreams.allows_mocks;
        let record = Record {
            unit: unit.to_owned(),
            remote_source: rendered.terraform.source.clone().filter(|_| !source.is_local),
            source: (links::shown(copy, root).into(), source.shown),
            files_sha256: has_effect.then(|| effect::files_below(covered, &[], &VOLATILE)).transpose()?,
            directory: planned.directory,
            variables: plan.variables,
            limits: plan.limits,
            backend_config: if session.extras.external.is_some() { init.backend_config } else { Vec::new() },
            uses_mocks: self.upstreams.allows_mocks,
            environment,
            role,
            hooks: Vec::new(),
            secrets,
        };
        for file in record.var_files() {
            if links::resolve(&file, root)?.is_none() {
                let file = links::shown(&file, root);
                return Err(StepError::Permanent(format!(
                    "the var file {file} does not exist in the checkout"
                )));
            }
        }
        Ok(record)
    }
}

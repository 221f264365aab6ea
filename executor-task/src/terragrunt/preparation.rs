//! Runs Terragrunt until it asks for the plan: with mocks off, and then with mocks if only they are missing in a plan-only
//! run.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use nix::sys::signal::Signal;
use plumbline_formats::notices::{EXCLUDED_FROM_GROUP, IGNORED_SETTING, MOCK_OUTPUTS, Notice, UNIT_EXCLUDED};
use plumbline_formats::protocol::RunCommand;
use plumbline_formats::terragrunt::References;
use plumbline_formats::variables::environment::INPUT_PREFIX;

use super::calls::Responder;
use super::commands::{self, OneSided};
use super::configs::Configs;
use super::process::{Ran, Terragrunt};
use super::record::Record;
use super::rendered::{Dependency, Rendered};
use super::sources::Source;
use super::upstreams::Upstreams;
use super::{CACHE, UNIT_FILE, arguments, checkout, edges, hooks, settings};
use crate::child::{Ended, Output};
use crate::error::StepError;
use crate::links;
use crate::logs::Log;
use crate::session::{SECRET_WORDS, Session};
use crate::terraform::Terraform;
use crate::tools::Wish;

/// A record, the notices for its approvers, and the configuration as it is rendered for the plan.
type Prepared = (Record, Vec<Notice>, Rendered);

/// The preparation of one unit.
pub(super) struct Preparation<'a, 'b> {
    session: &'a Session,
    log: &'b Log,
    /// In the unit's directory.
    terraform: Terraform<'a>,
    wish: &'b mut Wish,
    terragrunt: Terragrunt<'b>,
    upstreams: Upstreams,
    /// The upstream units whose outputs were incomplete when Terragrunt last failed.
    lacking: BTreeSet<PathBuf>,
}

impl<'a: 'b, 'b> Preparation<'a, 'b> {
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
        let terragrunt = Terragrunt::new(session, log, terraform.directory(), BTreeMap::new()).await?;
        Ok(Self {
            session,
            log,
            terraform,
            wish,
            terragrunt,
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

    /// Chooses the tool again if `add` adds a constraint.
    pub(super) async fn constrain(&mut self, add: impl FnOnce(&mut Wish)) -> Result<(), StepError> {
        let before = self.wish.clone();
        add(self.wish);
        if *self.wish != before {
            let unit = self.terraform.directory().to_owned();
            self.terraform = Box::pin(Terraform::choose(self.session, self.log, unit, self.wish)).await?;
        }
        Ok(())
    }

    /// Prepares the unit.
    pub(super) async fn record(&mut self) -> Result<Record, StepError> {
        let (session, log) = (self.session, self.log);
        let root = &session.layout.repo;
        let (mut prepared, has_mocks) = Box::pin(self.attempt_adapted()).await?;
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
                prepared = Box::pin(self.attempt_adapted()).await?.0;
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
            let unedited =
                Box::pin(self.render_json("plan", &[&format!("--config={}", file.display())])).await?;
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

    /// One attempt with adapted files. Also returns whether any of them has mocks.
    async fn attempt_adapted(&mut self) -> Result<(Result<Prepared, StepError>, bool), StepError> {
        let root = &self.session.layout.repo;
        let originals = checkout::adapt(root, self.upstreams.allows_mocks, self.log)?;
        let (prepared, has_mocks) =
            (Box::pin(self.attempt(originals.reads_command)).await, originals.has_mocks);
        originals.restore()?;
        Ok((prepared, has_mocks))
    }

    async fn attempt(&mut self, reads_command: bool) -> Result<Prepared, StepError> {
        let command = self.command();
        // With `-destroy`, Terragrunt enforces `prevent_destroy`.
        let plan = if command == "destroy" { "plan -destroy" } else { "plan" };
        let rendered = self.render_json(plan, &[]).await?;
        if !self.upstreams.allows_mocks {
            rendered.require_no_mocks().map_err(StepError::Permanent)?;
        }
        let mut for_apply = None;
        if reads_command && self.session.bundle.command != RunCommand::Drift {
            for_apply = Some(self.render_json(command, &[]).await?);
        }
        let for_apply = for_apply.as_ref().unwrap_or(&rendered);
        let mut notices = for_apply.notices(self.tool_name(), command);
        notices.extend(self.check_exclusion(for_apply)?);
        if let Some(key) = [&rendered, for_apply].iter().find_map(|one| settings::find_unknown(&one.all)) {
            return Err(StepError::Permanent(format!(
                "the unit sets {key}, which Plumbline does not support, so a run could differ from Terragrunt's; remove it"
            )));
        }
        let mut values = commands::differing_values(&rendered, for_apply);
        if !values.is_empty() {
            // Timestamps and random values differ in any two renderings.
            values = &values - &commands::differing_values(&rendered, &self.render_json(plan, &[]).await?);
        }
        let mut hooks = hooks::select(&rendered.terraform, &for_apply.terraform, command);
        if hooks::need_order(&hooks) {
            hooks::order(&mut hooks, &self.render(plan, &["--format=hcl"]).await?);
        }
        self.constrain(|wish| wish.constrain(&rendered.terraform_version_constraint)).await?;
        let args = Vec::from_iter(["run", "--"].into_iter().chain(plan.split(' ')));
        let responder = Responder::Unit(&self.terraform, &mut self.upstreams);
        let ran = Box::pin(self.terragrunt.run(plan, &args, Output::Log, responder)).await?;
        if ran.calls.plan.is_none() || ran.ended.signal != Some(Signal::SIGKILL) {
            return Err(self.failure(&ran.ended, &rendered));
        }
        let record = self.validate(ran, &rendered, for_apply)?;
        let arguments = commands::one_sided(&rendered, for_apply, command, record.plan_file.as_deref());
        notices.extend(self.check_differences(values, arguments)?);
        notices.extend(hooks.iter().filter_map(hooks::Hook::notice));
        notices.extend(Box::pin(edges::follow(self.session, &rendered, self.terraform.directory())).await?);
        Ok((Record { hooks, ..record }, notices, rendered))
    }

    /// Stops a run that Terragrunt would not apply. A plan-only run gets a warning.
    fn check_exclusion(&self, rendered: &Rendered) -> Result<Option<Notice>, StepError> {
        let (command, settings) = (self.command(), self.session.bundle.terragrunt.as_ref());
        let is_unattended = settings.is_some_and(|settings| settings.is_unattended);
        let why = format!("the unit's exclude block covers {command}");
        if self.session.bundle.command.mutates() && rendered.excludes(command, is_unattended) {
            if is_unattended {
                self.log.notice(Notice::warning(UNIT_EXCLUDED, format!("Skipped, because {why}")));
            }
            return Err(StepError::Permanent(format!("{why}, so nothing was changed")));
        }
        let summary =
            format!("Pushes, schedules and `terragrunt run --all` skip this workspace, because {why}");
        Ok(rendered.excludes(command, true).then(|| Notice::warning(EXCLUDED_FROM_GROUP, summary)))
    }

    /// Stops a run whose saved plan lacks what Terragrunt would apply. A plan-only run gets a warning.
    fn check_differences(
        &self,
        values: BTreeSet<String>,
        arguments: OneSided,
    ) -> Result<Vec<Notice>, StepError> {
        let command = self.command();
        let mut warnings = Vec::from_iter(arguments.plan.iter().map(|name| {
            format!("The run applies the values of extra_arguments {name:?}, which `terragrunt {command}` lacks without a saved plan")
        }));
        let blocks = arguments.apply.into_iter().map(|name| format!("extra_arguments {name:?}"));
        let differing = Vec::from_iter(values.into_iter().chain(blocks)).join(", ");
        if !differing.is_empty() {
            let why = format!(
                "Terragrunt would {command} with other values than it plans with ({differing}), and a run applies only its \
                 plan; make them the same for both commands"
            );
            if self.session.bundle.command.mutates() {
                return Err(StepError::Permanent(self.session.secrets.redact_text(&why).unwrap_or(why)));
            }
            warnings.push(why);
        }
        Ok(warnings.into_iter().map(|summary| Notice::warning(IGNORED_SETTING, summary)).collect())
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
        self.terragrunt.failure(ended)
    }

    async fn render_json(&mut self, command: &str, options: &[&str]) -> Result<Rendered, StepError> {
        Rendered::parse(&self.render(command, &[&["--json"], options].concat()).await?)
            .map_err(StepError::Permanent)
    }

    async fn render(&mut self, command: &str, options: &[&str]) -> Result<String, StepError> {
        let responder = Responder::Unit(&self.terraform, &mut self.upstreams);
        let rendered = self.terragrunt.render(command, options, responder).await?;
        rendered.map_err(|ended| self.failure(&ended, &Rendered::default()))
    }

    /// The record without its hooks. Everything in `ran.calls` was sent by the child.
    fn validate(&self, ran: Ran, rendered: &Rendered, for_apply: &Rendered) -> Result<Record, StepError> {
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
        let optional = rendered
            .terraform
            .extra_arguments_for("plan")
            .flat_map(|(_, block)| block.optional_var_files.iter().flatten());
        Ok(Record {
            absent_var_files: optional.map(|file| unit.join(file)).filter(|file| !file.exists()).collect(),
            unit: unit.to_owned(),
            remote_source: rendered.terraform.source.clone().filter(|_| !source.is_local),
            source: (links::shown(copy, root).into(), source.shown),
            covered: has_effect.then(|| covered.to_owned()),
            files_sha256: None,
            copies: BTreeMap::new(),
            directory: planned.directory,
            variables: plan.variables,
            limits: [plan.limits, for_apply.limits(self.command())].concat(),
            plan_file: plan.plan_file,
            backend_config: if session.bundle.external.is_some() { init.backend_config } else { Vec::new() },
            uses_mocks: self.upstreams.allows_mocks,
            environment,
            role: for_apply.role().map_err(StepError::Permanent)?,
            plan_role: role,
            hooks: Vec::new(),
            secrets,
        })
    }
}

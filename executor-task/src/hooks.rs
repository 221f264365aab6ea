//! Commands of the repository's own, from `plumbline.yaml`, at four points of a run. They run as the child, without
//! credentials, and each has its time.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::Path;
use std::time::Duration;

use plumbline_formats::effects::{ApplyCommand, PLUMBLINE_HOOK};
use plumbline_formats::runs::step_names as names;
use plumbline_state_proxy::StateProxy;
use serde::de::value::MapAccessDeserializer;
use serde::de::{MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};

use crate::child::{Output, Program};
use crate::configuration::Configuration;
use crate::environment;
use crate::error::StepError;
use crate::logs::Log;
use crate::session::{Report, Session, Stop};
use crate::terraform::Terraform;
use crate::terragrunt;

/// How long a command may take that does not say.
const SECONDS: u64 = 600;
/// The longest that it may say; the attempt's own limit holds as well.
const SECONDS_MAX: u64 = 4 * 3600;
/// Commands at one point.
const COMMANDS_MAX: usize = 20;

/// Where in a run commands may stand.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Point {
    PrePlan,
    PostPlan,
    PreApply,
    PostApply,
}

impl Point {
    /// The step that runs the commands.
    fn step(self) -> &'static str {
        match self {
            Self::PrePlan => names::BEFORE_PLAN,
            Self::PostPlan => names::AFTER_PLAN,
            Self::PreApply => names::BEFORE_APPLY,
            Self::PostApply => names::AFTER_APPLY,
        }
    }
}

/// One command, as a line for `sh`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Hook {
    line: String,
    timeout_seconds: u64,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Full {
    run: String,
    #[serde(default = "usual_seconds")]
    timeout_seconds: u64,
}

fn usual_seconds() -> u64 {
    SECONDS
}

// An untagged enum would hide which key of the long form is wrong.
impl<'de> Deserialize<'de> for Hook {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(HookVisitor)
    }
}

struct HookVisitor;

impl<'de> Visitor<'de> for HookVisitor {
    type Value = Hook;

    fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("a command as text, or a mapping with `run`")
    }

    fn visit_str<E: serde::de::Error>(self, line: &str) -> Result<Hook, E> {
        Ok(Hook { line: line.to_owned(), timeout_seconds: SECONDS })
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<Hook, A::Error> {
        let Full { run, timeout_seconds } = Full::deserialize(MapAccessDeserializer::new(map))?;
        Ok(Hook { line: run, timeout_seconds })
    }
}

/// The commands of each point.
pub(crate) type Hooks = BTreeMap<Point, Vec<Hook>>;

/// Refuses what could never run.
pub(crate) fn check(hooks: &Hooks) -> Result<(), String> {
    for hook in hooks.values().flatten() {
        if hook.line.trim().is_empty() || hook.line.contains('\0') {
            return Err("a hook has no command".into());
        }
        if !(1..=SECONDS_MAX).contains(&hook.timeout_seconds) {
            return Err(format!("timeout_seconds of a hook must be between 1 and {SECONDS_MAX}"));
        }
    }
    match hooks.values().find(|commands| commands.len() > COMMANDS_MAX) {
        Some(_) => Err(format!("each hook stage allows at most {COMMANDS_MAX} commands")),
        None => Ok(()),
    }
}

/// Runs the commands of one point, one after the other, as a step of its own; without any the step is skipped.
pub(crate) async fn run(
    session: &Session,
    configuration: Option<&Configuration>,
    point: Point,
    directory: &Path,
    more: &[(&str, &Path)],
) -> Result<(), StepError> {
    run_step(session, configuration, point, directory, more, None).await
}

/// [`run`] for a Terraform workspace. Terragrunt's hooks follow those of `plumbline.yaml`.
pub(crate) async fn run_for(
    session: &Session,
    configuration: Option<&Configuration>,
    point: Point,
    terraform: &Terraform<'_>,
    proxy: &StateProxy,
) -> Result<(), StepError> {
    run_step(session, configuration, point, terraform.workspace_directory(), &[], Some((terraform, proxy)))
        .await
}

async fn run_step(
    session: &Session,
    configuration: Option<&Configuration>,
    point: Point,
    directory: &Path,
    more: &[(&str, &Path)],
    terraform: Option<(&Terraform<'_>, &StateProxy)>,
) -> Result<(), StepError> {
    let unit =
        terraform.filter(|(terraform, _)| terraform.record().is_some_and(|record| record.has_hooks(point)));
    if commands(configuration, point).is_empty() && unit.is_none() && build(session, point).is_none() {
        return session.skip(point.step()).await;
    }
    session
        .step(point.step(), async |log, _: &mut Report| {
            Box::pin(run_commands(session, configuration, point, directory, more, log)).await?;
            match unit {
                Some((terraform, proxy)) => {
                    Box::pin(terragrunt::run_hooks(session, terraform, proxy, point, log)).await
                }
                None => Ok(()),
            }
        })
        .await
}

/// Runs the commands of one point within a step.
pub(crate) async fn run_commands(
    session: &Session,
    configuration: Option<&Configuration>,
    point: Point,
    directory: &Path,
    more: &[(&str, &Path)],
    log: &Log,
) -> Result<(), StepError> {
    if let Some(build) = build(session, point) {
        let cloud = match session.bundle.build_credentials {
            true => Some(session.cloud.open(session).await?),
            false => None,
        };
        let variables = match &cloud {
            Some(cloud) => {
                [environment::for_providers(&session.bundle)?, session.credentials(), cloud.environment()]
                    .concat()
            }
            None => environment::for_build(&session.bundle)?,
        };
        run_one(session, "build command", &build, directory, variables, log).await?;
    }
    for hook in commands(configuration, point) {
        let mut variables = environment::for_hooks(&session.bundle)?;
        variables.extend(more.iter().map(|(name, path)| (OsString::from(name), path.as_os_str().to_owned())));
        let run = Box::pin(run_one(session, "hook", hook, directory, variables, log));
        session.ignored_files.without(session, run).await?;
    }
    Ok(())
}

/// The workspace's build command, which precedes the hooks before the plan. Only the attempt's time limit holds for it.
fn build(session: &Session, point: Point) -> Option<Hook> {
    let line = session.bundle.build_command.clone().filter(|_| point == Point::PrePlan)?;
    Some(Hook { line, timeout_seconds: SECONDS_MAX })
}

/// The commands that run before and after an apply.
pub(crate) fn apply_commands(configuration: Option<&Configuration>) -> Vec<ApplyCommand> {
    let of = |(point, name): (Point, &'static str)| {
        commands(configuration, point).iter().map(move |hook| ApplyCommand {
            resource_type: PLUMBLINE_HOOK.to_owned(),
            attribute: None,
            source: format!("{name} in plumbline.yaml"),
            text: Some(hook.line.clone()),
        })
    };
    [(Point::PreApply, "pre_apply"), (Point::PostApply, "post_apply")].into_iter().flat_map(of).collect()
}

/// Refuses a checkout whose apply hooks are not those that reviewers are shown: the apply reads the file again.
pub(crate) fn check_unchanged(
    session: &Session,
    listed: Option<&Configuration>,
    directory: &Path,
) -> Result<(), StepError> {
    let now = crate::configuration::load(directory, &session.layout.repo)?;
    if apply_commands(now.as_ref().map(|(_, found)| found)) != apply_commands(listed) {
        return Err(StepError::Permanent(
            "the apply hooks in plumbline.yaml changed while planning; commit them instead".into(),
        ));
    }
    Ok(())
}

fn commands(configuration: Option<&Configuration>, point: Point) -> &[Hook] {
    configuration.and_then(|found| found.hooks.get(&point)).map_or(&[][..], Vec::as_slice)
}

/// The commands after the plan; `PLUMBLINE_PLAN_JSON` names a copy of what people see of it.
pub(crate) async fn after_plan(
    session: &Session,
    configuration: Option<&Configuration>,
    directory: &Path,
    plan_json: &Path,
    terraform: Option<(&Terraform<'_>, &StateProxy)>,
) -> Result<(), StepError> {
    let given = session.layout.given.join("plan.json");
    if configuration.is_some_and(|found| found.hooks.contains_key(&Point::PostPlan)) {
        std::fs::copy(plan_json, &given)
            .and_then(|_| session.isolation.share(&given))
            .map_err(StepError::machine("failed to copy the plan for the hooks"))?;
    }
    run_step(
        session,
        configuration,
        Point::PostPlan,
        directory,
        &[("PLUMBLINE_PLAN_JSON", &given)],
        terraform,
    )
    .await
}

async fn run_one(
    session: &Session,
    kind: &str,
    hook: &Hook,
    directory: &Path,
    variables: Vec<(OsString, OsString)>,
    log: &Log,
) -> Result<(), StepError> {
    log.line(&format!("+ {}", hook.line));
    let environment = environment::complete(session, variables);
    let program = Program {
        path: "/bin/sh".into(),
        args: vec!["-c".into(), hook.line.clone().into()],
        directory: directory.to_owned(),
        environment,
        isolation: session.isolation,
        has_network: true,
    };
    let limit = Duration::from_secs(hook.timeout_seconds);
    let (stop, _timer) = session.stop.within(limit);
    let ended = program.run(log, Output::Log, &stop).await?;
    // The attempt's own end comes first: then it was not the command that took too long.
    session.stop.check()?;
    if let Some(Stop::TimedOut(seconds)) = ended.stop {
        return Err(StepError::Permanent(format!(
            "the {kind} \"{}\" timed out after {seconds} s",
            hook.line
        )));
    }
    ended.check_stopped(false)?;
    if ended.code == Some(0) {
        return Ok(());
    }
    session.explain_missing_program(log, &ended.last_words);
    Err(StepError::Permanent(format!("the {kind} \"{}\" {}", hook.line, ended.describe())))
}

//! Terragrunt's hooks that need an initialized directory: all that follow `init`.
//!
//! Unlike the hooks of `plumbline.yaml`, they get the credentials and the state of their phase, as they do under Terragrunt.

use std::collections::BTreeMap;
use std::ffi::OsString;

use plumbline_formats::effects::{self, ApplyCommand};
use plumbline_formats::notices::{Notice, TERRAGRUNT_HOOK, TOOL_FAILED};
use plumbline_formats::terragrunt::commands::DEFERRED;
use plumbline_state_proxy::StateProxy;
use serde::{Deserialize, Serialize};

use super::Record;
use super::rendered::{HookBlock, TerraformBlock};
use crate::child::{Ended, Output, Program};
use crate::error::StepError;
use crate::hooks::Point;
use crate::logs::Log;
use crate::plan::PLAN_NAME;
use crate::session::Session;
use crate::terraform::Terraform;
use crate::variables::Given;
use crate::{environment, external};

/// A rendered hook.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Hook {
    pub(super) point: Point,
    name: String,
    /// The Terraform command that it belongs to.
    command: String,
    execute: Vec<String>,
    working_dir: Option<String>,
    suppresses_stdout: bool,
}

impl Hook {
    /// `None` unless it runs with the apply.
    pub(super) fn apply_command(&self) -> Option<ApplyCommand> {
        Some(ApplyCommand {
            resource_type: effects::TERRAGRUNT_HOOK.to_owned(),
            attribute: None,
            source: format!("{}_hook {:?}", self.side_of_apply()?, self.name),
            text: Some(self.execute.join(" ")),
        })
    }

    /// What approvers see of a hook that runs with the apply's credentials.
    pub(super) fn notice(&self) -> Option<Notice> {
        let when = self.side_of_apply()?;
        let summary =
            format!("The Terragrunt hook {:?} runs {when} the apply, with its credentials", self.name);
        Some(Notice::warning(TERRAGRUNT_HOOK, summary).detail(self.execute.join(" ")))
    }

    fn side_of_apply(&self) -> Option<&'static str> {
        match self.point {
            Point::PreApply => Some("before"),
            Point::PostApply => Some("after"),
            Point::PrePlan | Point::PostPlan => None,
        }
    }
}

/// The hooks that the run has yet to execute, by name. `apply` is rendered for `command`, which is `apply` or `destroy`.
pub(super) fn select(plan: &TerraformBlock, apply: &TerraformBlock, command: &str) -> Vec<Hook> {
    let of = |point, blocks: &BTreeMap<String, HookBlock>, command: &str| -> Vec<Hook> {
        let listed =
            if point == Point::PrePlan { format!("{DEFERRED}{command}") } else { command.to_owned() };
        let is_due = |hook: &HookBlock| {
            hook.condition != Some(false) && hook.commands.iter().flatten().any(|one| *one == listed)
        };
        let due = blocks.iter().filter(|(_, hook)| is_due(hook));
        due.map(|(name, hook)| Hook {
            point,
            name: name.clone(),
            command: command.to_owned(),
            execute: hook.execute.clone(),
            working_dir: hook.working_dir.clone(),
            suppresses_stdout: hook.suppress_stdout == Some(true),
        })
        .collect()
    };
    [
        of(Point::PrePlan, &plan.after_hook, "init"),
        of(Point::PrePlan, &plan.before_hook, "plan"),
        of(Point::PostPlan, &plan.after_hook, "plan"),
        of(Point::PreApply, &apply.before_hook, command),
        of(Point::PostApply, &apply.after_hook, command),
    ]
    .concat()
}

/// Whether any point has several hooks.
pub(super) fn need_order(hooks: &[Hook]) -> bool {
    hooks.windows(2).any(|pair| pair[0].point == pair[1].point)
}

/// Orders hooks as in the configuration that is rendered as HCL. The JSON form loses their order.
pub(super) fn order(hooks: &mut [Hook], rendered: &str) {
    hooks.sort_by_cached_key(|hook| {
        let is_before = matches!(hook.point, Point::PrePlan | Point::PreApply) && hook.command != "init";
        let kind = if is_before { "before_hook" } else { "after_hook" };
        (hook.point, is_before, rendered.find(&format!("\n  {kind} {:?} {{", hook.name)))
    });
}

/// Runs the hooks of one point, if `terraform` has a record with any.
pub(crate) async fn run_hooks(
    session: &Session,
    terraform: &Terraform<'_>,
    proxy: &StateProxy,
    point: Point,
    log: &Log,
) -> Result<(), StepError> {
    let Some(record) = terraform.record() else { return Ok(()) };
    let shell = Shell { session, terraform, log };
    let plan_file = record.plan_file.as_deref().filter(|_| point != Point::PrePlan);
    if let Some(path) = plan_file {
        // A copy, so that no hook can change what is applied.
        let plan = session.layout.given.join(PLAN_NAME);
        let copied =
            shell.run(".", &["cp", "--", &plan.to_string_lossy(), path], Vec::new(), Output::Log).await?;
        copied.require_success("copying the plan to the path of -out")?;
    }
    let ran = async {
        for hook in record.hooks.iter().filter(|hook| hook.point == point) {
            let has_run =
                record.hooks.iter().any(|one| one.point == Point::PrePlan && one.execute == hook.execute);
            let planned = (point == Point::PreApply && !has_run).then(|| record.loaded_files());
            Box::pin(shell.run_hook(hook, record, proxy)).await?;
            let written = planned.and_then(|planned| {
                record.loaded_files().into_iter().find(|(path, digest)| planned.get(path) != Some(digest))
            });
            if let Some((path, _)) = written {
                return Err(StepError::Permanent(format!(
                    "the Terragrunt hook {:?} wrote {} after the plan, and a run applies only its plan; add \"plan\" to the \
                     hook's commands",
                    hook.name,
                    path.file_name().unwrap_or_default().display()
                )));
            }
        }
        Ok(())
    };
    let ran = ran.await;
    // The path may be outside the checkout, and a plan holds secrets.
    if let Some(path) = plan_file {
        shell.run(".", &["rm", "-f", "--", path], Vec::new(), Output::Log).await?;
    }
    ran
}

/// Runs commands as the child, in the prepared directory.
struct Shell<'a> {
    session: &'a Session,
    terraform: &'a Terraform<'a>,
    log: &'a Log,
}

impl Shell<'_> {
    async fn run_hook(&self, hook: &Hook, record: &Record, proxy: &StateProxy) -> Result<(), StepError> {
        let Self { session, terraform, log } = *self;
        log.line(&format!("+ {}", hook.execute.join(" ")));
        let cloud = session.cloud.open(session).await?;
        let context = vec![
            ("TG_CTX_TF_PATH".into(), terraform.program().into()),
            ("TG_CTX_COMMAND".into(), hook.command.as_str().into()),
            ("TG_CTX_HOOK_NAME".into(), hook.name.as_str().into()),
        ];
        let given = Given::write_again(session, terraform.tool_name(), terraform.directory())?;
        let (own, tfstate) = (given.environment.clone(), external::state_environment(session, proxy)?);
        let variables =
            [own, session.credentials(), cloud.environment(), tfstate, record.environment(), context]
                .concat();
        let _overlay = terraform.overlay()?;
        let mut discard = |_: &[u8]| {};
        let output = if hook.suppresses_stdout { Output::Reader(&mut discard) } else { Output::Log };
        let command = Vec::from_iter(hook.execute.iter().map(String::as_str));
        let ended = self.run(hook.working_dir.as_deref().unwrap_or("."), &command, variables, output).await?;
        ended.require_success(&format!("the Terragrunt hook {:?}", hook.name)).inspect_err(|error| {
            if ended.stop.is_none() && !ended.last_lines().is_empty() {
                session.explain_missing_program(log, &ended.last_words);
                log.notice(Notice::error(TOOL_FAILED, error.to_string()).detail(ended.last_lines()));
            }
        })
    }

    async fn run(
        &self,
        directory: &str,
        command: &[&str],
        variables: Vec<(OsString, OsString)>,
        output: Output<'_>,
    ) -> Result<Ended, StepError> {
        let Self { session, terraform, log } = *self;
        // The shell enters the directory as the child, which the supervisor would do with its own privileges.
        let launcher = ["-c", r#"cd -- "$0" && exec "$@""#, directory];
        let program = Program {
            path: "/bin/sh".into(),
            args: launcher.iter().chain(command).map(OsString::from).collect(),
            directory: terraform.directory().to_owned(),
            environment: environment::complete(session, variables),
            isolation: session.isolation,
            has_network: true,
        };
        Box::pin(program.run(log, output, &session.stop)).await
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_hooks_of_the_runs_command_are_selected_in_their_declared_order() {
        let hook = |command: &str, condition: bool| json!({ "commands": [command], "execute": ["true"], "if": condition });
        let block = json!({
            "before_hook": { "early": hook("plan", true), "off": hook("apply", false) },
            "after_hook": { "a": hook("apply", true), "z": hook("apply", true), "gone": hook("destroy", true) },
        });
        let block: TerraformBlock = serde_json::from_value(block).unwrap();
        let names = |hooks: &[Hook]| Vec::from_iter(hooks.iter().map(|hook| hook.name.clone()));
        let mut hooks = select(&block, &block, "apply");
        assert!(need_order(&hooks));
        order(&mut hooks, "terraform {\n  after_hook \"z\" {\n  }\n  after_hook \"a\" {\n  }\n}\n");
        assert_eq!(names(&hooks), ["z", "a"]);
        assert_eq!(names(&select(&block, &block, "destroy")), ["gone"]);
    }
}

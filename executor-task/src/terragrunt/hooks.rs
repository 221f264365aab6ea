//! Terragrunt's hooks that come after it was killed: after the plan, and before and after the apply.
//!
//! Unlike the hooks of `plumbline.yaml`, they get the credentials of their phase, as they do under Terragrunt.

use std::collections::BTreeMap;
use std::ffi::OsString;

use plumbline_formats::effects::{self, ApplyCommand};
use plumbline_formats::notices::{Notice, TERRAGRUNT_HOOK};
use serde::{Deserialize, Serialize};

use super::rendered::{HookBlock, TerraformBlock};
use crate::child::{Output, Program};
use crate::environment;
use crate::error::StepError;
use crate::hooks::Point;
use crate::logs::Log;
use crate::session::Session;
use crate::terraform::Terraform;
use crate::variables::Given;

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

/// The hooks that the run has yet to execute, by name. `command` is `apply` or `destroy`.
pub(super) fn select(block: &TerraformBlock, command: &str) -> Vec<Hook> {
    let of = |point, blocks: &BTreeMap<String, HookBlock>, command: &str| -> Vec<Hook> {
        let is_due = |hook: &HookBlock| {
            hook.condition != Some(false) && hook.commands.iter().flatten().any(|one| one == command)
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
        of(Point::PostPlan, &block.after_hook, "plan"),
        of(Point::PreApply, &block.before_hook, command),
        of(Point::PostApply, &block.after_hook, command),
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
        let kind = if hook.point == Point::PreApply { "before_hook" } else { "after_hook" };
        (hook.point, rendered.find(&format!("\n  {kind} {:?} {{", hook.name)))
    });
}

/// Runs the hooks of one point, if `terraform` has a record with any.
pub(crate) async fn run_hooks(
    session: &Session,
    terraform: &Terraform<'_>,
    point: Point,
    log: &Log,
) -> Result<(), StepError> {
    let Some(record) = terraform.record() else { return Ok(()) };
    for hook in record.hooks.iter().filter(|hook| hook.point == point) {
        log.line(&format!("+ {}", hook.execute.join(" ")));
        let cloud = session.cloud.open(session).await?;
        let context = [
            ("TG_CTX_TF_PATH".into(), terraform.program().into()),
            ("TG_CTX_COMMAND".into(), hook.command.as_str().into()),
            ("TG_CTX_HOOK_NAME".into(), hook.name.as_str().into()),
        ];
        let given = Given::write_again(session, terraform.tool_name(), terraform.directory())?;
        let own = given.environment.clone();
        let variables =
            [own, session.credentials(), cloud.environment(), record.environment(), context.into()].concat();
        // The shell enters the directory as the child, which the supervisor would do with its own privileges.
        let launcher = ["-c", r#"cd -- "$0" && exec "$@""#, hook.working_dir.as_deref().unwrap_or(".")];
        let program = Program {
            path: "/bin/sh".into(),
            args: launcher
                .into_iter()
                .chain(hook.execute.iter().map(String::as_str))
                .map(OsString::from)
                .collect(),
            directory: terraform.directory().to_owned(),
            environment: environment::complete(session, variables),
            isolation: session.isolation,
            has_network: true,
        };
        let mut discard = |_: &[u8]| {};
        let output = if hook.suppresses_stdout { Output::Reader(&mut discard) } else { Output::Log };
        let ended = program.run(log, output, &session.stop).await?;
        ended.require_success(&format!("the Terragrunt hook {:?}", hook.name))?;
    }
    Ok(())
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
        let mut hooks = select(&block, "apply");
        assert!(need_order(&hooks));
        order(&mut hooks, "terraform {\n  after_hook \"z\" {\n  }\n  after_hook \"a\" {\n  }\n}\n");
        assert_eq!(names(&hooks), ["z", "a"]);
        assert_eq!(names(&select(&block, "destroy")), ["gone"]);
    }
}

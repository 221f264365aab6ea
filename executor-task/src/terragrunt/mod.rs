//! Lets Terragrunt prepare a directory, which Plumbline then plans and applies like any other.
//!
//! Terragrunt runs as the child, with the plan's credentials, and calls [`shim`] in place of Terraform. It is killed when
//! it asks for the plan, and never runs during an apply. Invariants:
//!
//! - Without a [`Record`] there is no plan.
//! - A record that was made from mock outputs says so, and exists only in a plan-only run.
//! - A run has the result of `terragrunt plan` and `terragrunt apply`, or stops and names the difference. `docs/guides/terragrunt.md`
//!   lists the exceptions, and `tests/it/differential` checks the rest.
//!
//! `terragrunt apply` would evaluate the configuration again, and would apply a plan that was made from mocks without a
//! warning. Running it against the shim would execute apply hooks before the approval. So the apply's hooks, role and
//! exclusion come from `render`, with the files adapted to that command. Terragrunt's retries and error hooks do not apply,
//! and repository code gets the plan's credentials before the scan.

mod arguments;
mod calls;
mod checkout;
mod commands;
mod configs;
mod edges;
mod errors;
mod hooks;
mod preparation;
mod process;
mod record;
mod rendered;
mod settings;
pub(crate) mod shim;
mod sources;
mod stacks;
pub(crate) mod survey;
mod upstreams;

use plumbline_formats::runs::step_names as names;
use plumbline_formats::terragrunt::UNIT_FILE;

pub(crate) use self::hooks::run_hooks;
use self::preparation::Preparation;
pub(crate) use self::record::{Record, Role};
pub(crate) use self::stacks::{generate_stacks, origin, working_dir};
use crate::configuration::Configuration;
use crate::error::StepError;
use crate::hooks::Point;
use crate::modules;
use crate::session::Session;
use crate::terraform::{self, Terraform};
use crate::tools::Wish;

/// Where Terragrunt prepares a unit, below the unit's directory.
const CACHE: &str = ".terragrunt-cache";

/// The step before the plan of a unit. `provisional` is the tool for the unit's own directory; the result is the tool for
/// the prepared directory, whose version constraints are known only now.
pub(crate) async fn prepare<'a>(
    session: &'a Session,
    provisional: Terraform<'a>,
    configuration: Option<&Configuration>,
    mut wish: Wish,
) -> Result<Terraform<'a>, StepError> {
    session
        .step(names::BEFORE_PLAN, async |log, report| {
            let (root, unit) = (&session.layout.repo, provisional.directory().to_owned());
            crate::hooks::run_commands(session, configuration, Point::PrePlan, &unit, &[], log).await?;
            let mut preparation = Preparation::new(session, log, provisional, &mut wish).await?;
            let record = Box::pin(preparation.record()).await?;
            let directory = &record.directory;
            let module = modules::read(preparation.tool_name(), directory, root)?;
            terraform::tidy(session, directory, log)?;
            terraform::hand_over(session, directory)?;
            preparation.constrain(|wish| wish.follow_module(&module)).await?;
            record::assume(session, record.plan_role.as_ref()).await?;
            let has_hooks = record.has_hooks(Point::PrePlan);
            let mut terraform = preparation.into_terraform().with_record(Some(record));
            // The hooks may write code or select a state, so the scan and the run's own `init` still follow.
            if has_hooks {
                let (proxy, _) = Box::pin(crate::plan::serve_state(session, &terraform, log)).await?;
                Box::pin(terraform.init(log, &proxy)).await?;
                Box::pin(run_hooks(session, &terraform, &proxy, Point::PrePlan, log)).await?;
            }
            terraform.seal_record()?;
            report.tool = Some(terraform.name());
            report.tool_version = Some(terraform.version());
            Ok(terraform)
        })
        .await
}

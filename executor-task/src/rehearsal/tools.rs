//! Runs one plan with another Terraform or OpenTofu, and the same versions of all modules and providers.

use std::collections::BTreeSet;

use plumbline_formats::protocol::rehearsals::{
    Findings, REGISTRIES, RehearsalKind, Upgrade, without_registry,
};
use plumbline_formats::protocol::usage::{Dependency, UsageKind};
use semver::Version;

use super::plans::Plan;
use super::providers::{excludes, shown};
use super::{Failure, Stack};
use crate::error::StepError;
use crate::logs::Log;
use crate::terraform::{self, LOCK_FILE, read_lock_file};
use crate::tools::{self, Tool, Wish};
use crate::{module_usage, modules};

const OVERRIDE_NAME: &str = "zz_plumbline_version_override.tf";
const OVERRIDE: &str = "terraform {\n  required_version = \">= 0\"\n}\n";

/// Holds the tool that is not in use.
pub(super) struct ToolSwitch(Tool);

impl ToolSwitch {
    pub(super) async fn install(
        stack: &Stack<'_>,
        upgrade: &Upgrade,
        version: &Version,
        log: &Log,
    ) -> Result<Self, StepError> {
        let wish = Wish { name: upgrade.name.clone(), version: Some(version.clone()), ..Wish::default() };
        tools::provide(stack.session, log, &wish).await.map(Self)
    }

    /// Overrides and lists each `required_version` that excludes the new tool.
    pub(super) fn lift_constraints(
        &self,
        stack: &Stack<'_>,
        findings: &mut Findings,
    ) -> Result<(), StepError> {
        lift(stack, &self.0.name, &self.0.version, findings)
    }

    pub(super) async fn plan(
        &mut self,
        stack: &mut Stack<'_>,
        log: &Log,
        findings: &mut Findings,
    ) -> Result<Plan, Failure> {
        let (version, is_other) = (self.0.version.clone(), self.0.name != stack.terraform.tool_name());
        stack.terraform.swap_tool(&mut self.0)?;
        let planned = Box::pin(plan_switched(stack, &version, is_other, log, findings)).await;
        stack.terraform.swap_tool(&mut self.0)?;
        planned
    }
}

async fn plan_switched(
    stack: &mut Stack<'_>,
    version: &Version,
    is_other: bool,
    log: &Log,
    findings: &mut Findings,
) -> Result<Plan, Failure> {
    let (session, before) = (stack.session, installed(stack)?);
    // The other tool has another default registry, so it installs its own modules and providers.
    if is_other {
        let lock = stack.committed_lock_file.as_deref().unwrap_or_default();
        terraform::replace_file(session, &stack.terraform.path(LOCK_FILE), lock)?;
        Box::pin(stack.terraform.get(log)).await?;
        let modules = Box::pin(modules::prepare(session, &stack.terraform, log)).await?;
        stack.initialized.modules = modules;
        lift(stack, stack.terraform.tool_name(), version, &mut Findings::default())?;
    }
    let mut added = Box::pin(initialize(stack, &before, log)).await?;
    // The real switch would select these versions too, so the user must pin the ones that are compared.
    if is_other && !added.is_empty() {
        for (source, version) in &added {
            let summary = format!(
                "{} selects another version of {source}: pin the present one",
                stack.terraform.tool_name()
            );
            findings.add(
                RehearsalKind::Constraint,
                summary,
                version.as_ref().map(|it| format!("it selects {it}")),
            );
        }
        pin_providers(stack, &before)?;
        added = Box::pin(initialize(stack, &before, log)).await?;
    }
    let other = added.first().map(|(source, _)| format!("it selects another version of {source}"));
    if let Some(why) = other.or(stack.obstacle()) {
        return Err(StepError::Permanent(why).into());
    }
    let plan = Plan::create(stack, log).await.map_err(Failure::Plan)?;
    if plan.0["terraform_version"] != version.to_string() {
        return Err(StepError::Permanent("another version created the plan".into()).into());
    }
    Ok(plan)
}

/// Returns the source and version of each module and provider that was not installed before.
async fn initialize(
    stack: &Stack<'_>,
    before: &BTreeSet<Dependency>,
    log: &Log,
) -> Result<BTreeSet<(String, Option<String>)>, StepError> {
    let unnamed = |all: &BTreeSet<Dependency>| {
        BTreeSet::from_iter(
            all.iter().map(|one| (without_registry(&one.source).to_owned(), one.version.clone())),
        )
    };
    Box::pin(stack.terraform.init_again(log, &stack.initialized.proxy)).await?;
    Ok(&unnamed(&installed(stack)?) - &unnamed(before))
}

fn lift(stack: &Stack<'_>, tool: &str, version: &Version, findings: &mut Findings) -> Result<(), StepError> {
    if !tools::obeys_required_version(tool, version) {
        return Ok(());
    }
    for directory in &stack.initialized.modules {
        let mut required = modules::read(tool, directory, &stack.session.layout.repo)?.required_versions;
        required.retain(|text| excludes(text, version));
        if !required.is_empty() {
            terraform::replace_file(stack.session, &directory.join(OVERRIDE_NAME), OVERRIDE.as_bytes())?;
        }
        for text in required {
            let place = shown(stack, directory);
            findings.add(RehearsalKind::Constraint, format!("required_version = \"{text}\""), Some(place));
        }
    }
    Ok(())
}

/// Locks each provider's version in the other default registry too. `init` removes the entries that it does not need.
fn pin_providers(stack: &Stack<'_>, installed: &BTreeSet<Dependency>) -> Result<(), StepError> {
    let Some(mut lock) = stack.initialized.lock_file.clone() else { return Ok(()) };
    for Dependency { source, version, .. } in installed.iter().filter(|one| one.kind == UsageKind::Provider) {
        let name = without_registry(source);
        for address in REGISTRIES.map(|host| format!("{host}{name}")) {
            if name != source && installed.iter().all(|one| one.source != address) {
                let version = version.as_deref().unwrap_or_default();
                lock.extend(format!("\nprovider \"{address}\" {{\n  version = \"{version}\"\n}}\n").bytes());
            }
        }
    }
    terraform::replace_file(stack.session, &stack.terraform.path(LOCK_FILE), &lock)
}

fn installed(stack: &Stack<'_>) -> Result<BTreeSet<Dependency>, StepError> {
    let lock = read_lock_file(stack.terraform.directory())?;
    Ok(module_usage::read(&stack.terraform, lock.as_deref()).map_err(StepError::Permanent)?.dependencies)
}

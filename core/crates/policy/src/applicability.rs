//! Finds the packages that got none of the input that they read, such as those written for another product's input.

use std::collections::BTreeSet;

use crate::input::Input;
use crate::inspection::{PLAN, is_manifest_field, root, undefined_data, unknown_part};
use crate::program::{Rule, Unit, judges};
use crate::syntax::{Module, Path};
use crate::{Severity, Unapplied, UnappliedEffect};

/// Fields that a reason names.
const NAMED_MAX: usize = 3;

/// `None` if the package reads anything that the input can have. A reference that cannot be followed counts as such.
pub(crate) fn check(unit: &Unit<'_>, input: &Input) -> Option<Unapplied> {
    let modules = unit.modules();
    let unapplied = |effect, reason| Unapplied { policy: unit.program.policy.name.clone(), reason, effect };
    let package = unit.package.join(".");
    if let Some(why) = never_supplied(&modules, input).or_else(|| missing_library(unit)) {
        return Some(unapplied(effect(unit.rules.iter().any(blocks)), format!("package {package} {why}")));
    }
    // Unrelated policies of a repository often share the package `main`.
    let is_standalone =
        |module: &&&Module<'_>| module.package == unit.package && module.data_paths.is_empty();
    let files = modules.iter().filter(is_standalone).filter_map(|module| {
        let is_defined = |rule: &&Rule<'_>| module.heads().any(|at| module.text(at) == rule.name);
        let is_blocking = unit.rules.iter().filter(is_defined).map(blocks).max()?;
        let why = never_supplied(&[*module], input).filter(|_| !uses_sibling(module, &modules, input))?;
        Some((is_blocking, format!("{} {why}", module.file.path)))
    });
    if let Some((is_blocking, reason)) = files.max() {
        return Some(unapplied(effect(is_blocking), reason));
    }
    let why = other_kind_of_run(&modules, input)?;
    Some(unapplied(UnappliedEffect::OtherKindOfRun, format!("package {package} {why}")))
}

/// Whether the module uses a rule or function of another file of its package that may get input.
fn uses_sibling(module: &Module<'_>, modules: &[&Module<'_>], input: &Input) -> bool {
    let own = module.definitions();
    let may_get_input = |other: &Module<'_>| {
        let reads_input = !reads(&[other]).is_empty() && never_supplied(&[other], input).is_none();
        reads_input || !other.data_paths.is_empty()
    };
    let is_used = |name: &str| !own.contains(name) && module.roots(name).next().is_some();
    modules.iter().any(|other| {
        other.package == module.package
            && may_get_input(other)
            && other.definitions().into_iter().any(is_used)
    })
}

/// The references to the input. Every run supplies `input.plumbline`, which says nothing about its resources.
fn reads<'m>(modules: &[&'m Module<'_>]) -> Vec<&'m Path> {
    let all = modules.iter().copied().flat_map(|module| &module.input_reads);
    all.filter(|path| root(path) != Some("plumbline")).collect()
}

fn never_supplied(modules: &[&Module<'_>], input: &Input) -> Option<String> {
    let is_other_field =
        |name: &str| is_manifest_field(name) || (input.fields.contains(name) && !PLAN.contains(&name));
    let unknown = |path: &Path| unknown_part(path).filter(|_| !root(path).is_some_and(is_other_field));
    let unknown: BTreeSet<String> = reads(modules).into_iter().map(unknown).collect::<Option<_>>()?;
    let more = if unknown.len() > NAMED_MAX { " and other fields" } else { "" };
    let named = Vec::from_iter(unknown.into_iter().take(NAMED_MAX)).join(", ");
    (!named.is_empty()).then(|| format!("reads only {named}{more}, which no run supplies"))
}

/// A stored policy that leaves all reading to a library of the repository that it was copied from.
fn missing_library(unit: &Unit<'_>) -> Option<String> {
    let module = unit.program.stored().filter(|module| module.input_paths.is_empty())?;
    undefined_data(module).next().map(|library| format!("reads no input, and {library}"))
}

fn other_kind_of_run(modules: &[&Module<'_>], input: &Input) -> Option<&'static str> {
    let is_release = input.manifests.is_some();
    let is_missing = |name: &str| {
        let is_of_releases = is_manifest_field(name) || ["manifests", "release"].contains(&name);
        !input.fields.contains(name) && is_of_releases != is_release
    };
    let paths = reads(modules);
    let why = if is_release {
        "reads a Terraform plan, but the input has Kubernetes manifests"
    } else {
        "reads Kubernetes manifests, but the input is a Terraform plan"
    };
    (!paths.is_empty() && paths.iter().all(|path| root(path).is_some_and(is_missing))).then_some(why)
}

fn blocks(rule: &Rule<'_>) -> bool {
    rule.severity == Severity::Block && judges(rule.name) == Some(false)
}

fn effect(is_blocking: bool) -> UnappliedEffect {
    if is_blocking { UnappliedEffect::Blocks } else { UnappliedEffect::Warns }
}

//! Recommendations and warnings for one variable.

use super::model::Existing;
use super::{Declared, VariableAdvice, VariableDraft, VariableWarning};
use crate::formats::variables::credentials::{is_credential, is_environment_name, looks_secret};
use crate::formats::variables::{environment, files, helm, imports};
use crate::targets::variables::VariableCategory::{self, Env, Terraform};
use crate::targets::variables::VariableValue;

const PROVIDER_PREFIXES: [&str; 4] = ["AWS_", "ARM_", "GOOGLE_", "TF_"];
const MAP: &str = "a map";
const LIST: &str = "a list";
const SINGLE: &str = "a single value";

pub(super) fn advise(draft: &VariableDraft, code: &[Declared], existing: &[Existing]) -> VariableAdvice {
    let name = files::name(&draft.key);
    let recommended = category_of(name, code);
    let category = draft.category.unwrap_or(recommended);
    let declared = find(code, category, &draft.key);
    let needs_hcl = category == Terraform && declared.is_some_and(|one| one.is_hcl);
    let is_hcl = draft.is_hcl.unwrap_or(needs_hcl);
    let value = draft.value.as_ref().map(VariableValue::as_str);
    let secrecy = if declared.is_some_and(|one| one.is_sensitive) {
        Some("The code marks this variable as sensitive.")
    } else {
        looks_secret(&draft.key, value, is_hcl).then_some("This looks like a secret.")
    };

    let mut warnings = Vec::new();
    let mut warn = |code: &'static str, message: String| warnings.push(VariableWarning { code, message });
    if let Some(reason) = secrecy.filter(|_| draft.is_secret == Some(false)) {
        warn("exposed_secret", format!("{reason} Viewers can read values that are not secret."));
    }
    if let Some(message) = declared.and_then(|one| mismatch(one, category, value, is_hcl)) {
        warn("wrong_type", message);
    }
    if category == Terraform && declared.is_none() && is_environment_name(name) {
        let message =
            format!("This looks like an environment variable, but sets the Terraform variable var.{name}.");
        warn("wrong_category", message);
    }
    if category == Env && enables_provider_log(name, value) {
        let message = "Providers may log sensitive data that is not redacted, and everyone who can plan reads those \
                       logs. Set it for a single run instead.";
        warn("verbose_log", message.into());
    }
    let similar = similar_secret(existing, category, &draft.key);
    if let Some(other) = similar {
        let kind = if other.category == Env { "environment" } else { "Terraform" };
        warn(
            "similar_secret",
            format!("The secret {kind} variable {} is separate, and keeps its value.", other.key),
        );
    }
    let is_secret = secrecy.is_some() || similar.is_some();
    VariableAdvice { key: draft.key.clone(), category: recommended, is_hcl: needs_hcl, is_secret, warnings }
}

/// Whether a `variable` block could change the advice.
pub(super) fn depends_on_code(draft: &VariableDraft) -> bool {
    !draft.key.starts_with(helm::PREFIX)
        && target(draft.category.unwrap_or_default(), &draft.key).0 == Terraform
}

/// What a variable sets in a run: `TF_VAR_name`, `file:name` and `name` all set `var.name`.
pub(crate) fn target(category: VariableCategory, key: &str) -> (VariableCategory, &str) {
    let name = files::name(key);
    match name.strip_prefix(environment::INPUT_PREFIX) {
        Some(input) if category == Env => (Terraform, input),
        _ => (category, name),
    }
}

/// The declaration that a variable sets.
pub(crate) fn find<'a>(code: &'a [Declared], category: VariableCategory, key: &str) -> Option<&'a Declared> {
    let (category, name) = target(category, key);
    code.iter().find(|one| one.category == category && one.name == name)
}

/// Why Terraform is certain to reject a value for its declared type.
pub(crate) fn mismatch(
    declared: &Declared,
    category: VariableCategory,
    value: Option<&str>,
    is_hcl: bool,
) -> Option<String> {
    let kind = declared.kind.as_deref()?.split('(').next()?.trim();
    let wanted = match kind {
        "map" | "object" => MAP,
        "list" | "set" | "tuple" => LIST,
        "string" | "number" | "bool" => SINGLE,
        _ => return None,
    };
    // Terraform reads `TF_VAR_name` as an expression only for a collection or an object.
    let is_expression = if category == Env { wanted != SINGLE } else { is_hcl };
    if is_expression {
        let found = shape_of(value?)?;
        return (found != wanted).then(|| format!("The code expects {wanted}, but the value is {found}."));
    }
    if wanted != SINGLE {
        return Some(format!(
            "The code expects {wanted}, but the value is a string. Store it as an HCL expression."
        ));
    }
    let text = value?;
    match kind {
        "bool" if !matches!(text, "true" | "false" | "0" | "1") => {
            Some("The code expects true or false.".into())
        }
        // Terraform also accepts a binary exponent, as in `1p4`.
        "number" if text.replace(['p', 'P'], "e").parse::<f64>().is_err() => {
            Some("The code expects a number, such as 1000 or 0.5.".into())
        }
        _ => None,
    }
}

/// Terraform treats an unknown level as `trace`.
fn enables_provider_log(name: &str, level: Option<&str>) -> bool {
    let is_quiet = |level: &str| ["", "off", "error", "warn"].iter().any(|it| level.eq_ignore_ascii_case(it));
    (name == "TF_LOG" || name.starts_with("TF_LOG_PROVIDER")) && !level.is_some_and(is_quiet)
}

/// The secret that a new variable was probably meant to replace: only its category or prefix differs.
fn similar_secret<'a>(
    existing: &'a [Existing],
    category: VariableCategory,
    key: &str,
) -> Option<&'a Existing> {
    if existing.iter().any(|one| one.category == category && one.key == key) {
        return None;
    }
    existing.iter().find(|one| one.is_secret && target(Env, &one.key).1 == target(Env, key).1)
}

/// `None` unless the expression is one literal. `null` matches every type.
fn shape_of(expression: &str) -> Option<&'static str> {
    let literal = imports::read_literal("value", expression.trim_start())?;
    match literal.value.as_str() {
        _ if !literal.is_hcl => Some(SINGLE),
        "null" => None,
        text if text.starts_with('{') => Some(MAP),
        text if text.starts_with('[') => Some(LIST),
        _ => Some(SINGLE),
    }
}

fn category_of(name: &str, code: &[Declared]) -> VariableCategory {
    let is_provider_setting = PROVIDER_PREFIXES.iter().any(|prefix| name.starts_with(prefix));
    match code.iter().find(|one| one.name == name) {
        Some(declared) => declared.category,
        None if is_provider_setting || is_credential(name) && is_environment_name(name) => Env,
        None => Terraform,
    }
}

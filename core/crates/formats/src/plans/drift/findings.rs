//! The drift in a plan, one finding per address. A run's summary counts the modified and deleted ones.
//!
//! One manual change counts once. A planned change is tolerated if it only follows from other drift: each of its
//! differences is unknown until the apply, or repeats an outside change of an attribute that the plan uses. That needs a
//! counted cause, so it never makes a workspace clean. What an unchanged Helm chart renders differently is always tolerated.
//! So is a local file that is only missing from a new checkout, with the changes that follow from writing it again.
//! Changed outputs are listed only if no resource counts, because they usually follow from one that does.

use std::collections::{BTreeMap, HashMap};

use serde_json::Value;

use super::additions::lists_members;
use super::model::{DriftType, PlanDrift, ResourceDrift};
use super::paths::{self, Difference, Path, Paths, differences, differences_from};
use super::{list, local_files, outputs};
use crate::plans::diff::paths::Step;
use crate::plans::{
    PlanAction, PlanUnreadable, REASON_GENERATED, REASON_HOOK, REASON_HOOK_DELETES_DATA,
    REASON_RENDERED_DIFFERENTLY, REASON_TOLERATED, Scrub, decode,
};

/// Outside changes that are considered as causes of planned changes.
const CAUSES_MAX: usize = 1_000;

/// Finds the drift in the output of `terraform show -json <plan>`, which must not be redacted: masks hide differences.
/// Whether the plan is complete is in its summary.
pub fn find_drift(json: &[u8], scrub: Scrub<'_>) -> Result<PlanDrift, PlanUnreadable> {
    let plan = decode::parse(json)?;
    let [drifted, planned] = ["resource_drift", "resource_changes"].map(|name| current(&plan[name]));
    let mut found = outside_changes(&plan, &drifted, &planned);
    add_planned_changes(&plan, &causes(&plan, &drifted), &mut found);
    let changed_outputs = if found.values().any(|finding| finding.drift_type.is_counted()) {
        Vec::new()
    } else {
        let refreshed = used_changes(&plan, &drifted, |_| true).into_iter().map(|cause| cause.difference);
        outputs::mismatches(&plan, &Vec::from_iter(refreshed), scrub)
    };
    let describe = |(address, finding): (&str, Finding<'_>)| {
        let entries = [drifted.get(address).copied(), planned.get(address).copied(), Some(finding.resource)];
        let changes: Vec<&Value> = entries.into_iter().flatten().map(|entry| &entry["change"]).collect();
        let text = |name: &str| finding.resource[name].as_str().unwrap_or_default().to_owned();
        let mut changed = if finding.is_outside {
            outside_paths(&finding.resource["change"], planned.get(address).map(|entry| &entry["change"]))
        } else {
            planned_paths(&finding.resource["change"])
        };
        // Members come from the code's own child resources, or are reported as unmanaged additions.
        if finding.is_outside && !finding.drift_type.is_counted() && !changed.is_empty() {
            let kind = text("type");
            changed
                .retain(|path| !matches!(path.first(), Some(Step::Name(name)) if lists_members(&kind, name)));
            changed.first()?;
        }
        Some(ResourceDrift {
            address: scrub(address).unwrap_or_else(|| address.to_owned()),
            resource_type: text("type"),
            provider: text("provider_name"),
            drift_type: finding.drift_type,
            planned_action: finding.action,
            attributes: paths::describe(&changed, &changes, scrub),
        })
    };
    Ok(PlanDrift::of(found.into_iter().filter_map(describe).chain(changed_outputs).collect()))
}

/// For each entry of `resource_drift`, whether [`find_drift`] reports it as modified or deleted. The plan must not be
/// redacted yet.
pub(in super::super) fn counted(plan: &Value) -> Vec<bool> {
    let entries = list(&plan["resource_drift"]);
    if entries.is_empty() {
        return Vec::new();
    }
    let drifted = current(&plan["resource_drift"]);
    let planned: BTreeMap<_, _> = managed(&plan["resource_changes"])
        .filter(|(address, resource)| is_current(resource) && drifted.contains_key(address))
        .collect();
    let mut found = outside_changes(plan, &drifted, &planned);
    let causes = causes(plan, &drifted);
    // The other planned changes can only make a tolerated cause count, so most plans need no comparison of them.
    if causes.iter().any(|cause| found.get(cause.address).is_some_and(|one| !one.drift_type.is_counted())) {
        add_planned_changes(plan, &causes, &mut found);
    }
    let counts = |entry: &Value| {
        let drift_type = found.get(address_of(entry)).map(|finding| finding.drift_type);
        is_current(entry) && matches!(drift_type, Some(DriftType::Modified | DriftType::Deleted))
    };
    entries.iter().map(counts).collect()
}

/// Holds no attribute paths, because only a report needs them.
struct Finding<'a> {
    resource: &'a Value,
    drift_type: DriftType,
    action: PlanAction,
    /// Whether `resource` is an entry of `resource_drift`, not of `resource_changes`.
    is_outside: bool,
}

/// An outside change of an attribute that the plan uses.
struct Cause<'a> {
    address: &'a str,
    difference: Difference<'a>,
}

fn managed(resources: &Value) -> impl Iterator<Item = (&str, &Value)> {
    let managed = list(resources).iter().filter(|resource| resource["mode"] != "data");
    managed.map(|resource| (address_of(resource), resource))
}

fn address_of(resource: &Value) -> &str {
    resource["address"].as_str().unwrap_or("(no address)")
}

/// A deposed object shares its address with the object that replaced it.
fn is_current(resource: &Value) -> bool {
    resource["deposed"].is_null()
}

pub(super) fn current(resources: &Value) -> BTreeMap<&str, &Value> {
    managed(resources).filter(|(_, resource)| is_current(resource)).collect()
}

pub(super) fn action_of(change: &Value) -> PlanAction {
    PlanAction::of(None, list(&change["actions"]).iter().filter_map(Value::as_str))
}

fn outside_changes<'a>(
    plan: &Value,
    drifted: &BTreeMap<&'a str, &'a Value>,
    planned: &BTreeMap<&'a str, &'a Value>,
) -> BTreeMap<&'a str, Finding<'a>> {
    let is_refresh_only = list(&plan["resource_changes"]).is_empty();
    let mut found = BTreeMap::new();
    for (&address, &resource) in drifted {
        let change = planned.get(address).copied().map(|entry| &entry["change"]);
        found.extend(outside_change(resource, change, is_refresh_only).map(|finding| (address, finding)));
    }
    found
}

/// `None` if the entry of `resource_drift` is only noise.
fn outside_change<'a>(
    resource: &'a Value,
    planned: Option<&'a Value>,
    is_refresh_only: bool,
) -> Option<Finding<'a>> {
    let drift = &resource["change"];
    let is_gone = action_of(drift) == PlanAction::Delete;
    let changed = if is_gone { Vec::new() } else { outside_differences(drift) };
    // A refresh-only plan lists a moved resource only here, and must not look empty.
    if !is_gone && changed.is_empty() && drift["before"].is_object() && resource["previous_address"].is_null()
    {
        return None;
    }
    let drift_type =
        match planned.map_or(is_refresh_only, |planned| is_acted_on(changed, &drift["after"], planned)) {
            true if local_files::is_missing(resource) => DriftType::Tolerated,
            true if resource["action_reason"] == REASON_TOLERATED => DriftType::Tolerated,
            true if is_gone => DriftType::Deleted,
            true => DriftType::Modified,
            false => DriftType::Tolerated,
        };
    Some(Finding {
        resource,
        drift_type,
        action: planned.map_or(PlanAction::NoOp, action_of),
        is_outside: true,
    })
}

/// What a refresh found changed. The AWS provider reads an object's tags into `tags_all`, and derives `tags` by removing
/// the configured default tags. So other defaults move a tag into or out of `tags`, although the object kept it.
fn outside_differences(drift: &Value) -> Vec<Difference<'_>> {
    let is_regrouped = |difference: &Difference<'_>| {
        let [Step::Name("tags"), Step::Name(key)] = difference.path[..] else { return false };
        let [recorded, live] = ["before", "after"].map(|side| &drift[side]["tags_all"][key]);
        let sides = [Some(difference.before), difference.after];
        recorded == live && sides.into_iter().flatten().all(|side| side.is_null() || side == live)
    };
    differences(drift).into_iter().filter(|difference| !is_regrouped(difference)).collect()
}

/// Whether the plan recreates the resource, or changes an attribute that was changed outside of Terraform.
fn is_acted_on<'a>(outside: Vec<Difference<'a>>, live: &'a Value, planned: &'a Value) -> bool {
    let is_replaced = match action_of(planned) {
        PlanAction::NoOp | PlanAction::Read | PlanAction::Delete | PlanAction::Forget => return false,
        PlanAction::Create | PlanAction::Unknown => return true,
        PlanAction::Update => false,
        PlanAction::Replace | PlanAction::CreateAndForget => true,
    };
    let outside: Paths<'a> = outside.into_iter().map(|difference| difference.path).collect();
    if is_replaced && list(&planned["replace_paths"]).iter().any(|path| outside.overlaps(&paths::parse(path)))
    {
        return true;
    }
    // Every computed attribute of a new object is unknown, whatever caused the replacement.
    differences_from(live, planned)
        .iter()
        .any(|difference| (!is_replaced || difference.after.is_some()) && outside.overlaps(&difference.path))
}

/// The attributes that were changed outside of Terraform; only those that the plan changes too, if there are any.
fn outside_paths<'a>(drift: &'a Value, planned: Option<&'a Value>) -> Vec<Path<'a>> {
    if action_of(drift) == PlanAction::Delete {
        return Vec::new();
    }
    let planned = planned.map(planned_differences).unwrap_or_default();
    let planned: Paths<'a> = planned.into_iter().map(|difference| difference.path).collect();
    let mut changed: Vec<Path<'a>> =
        outside_differences(drift).into_iter().map(|difference| difference.path).collect();
    if changed.iter().any(|path| planned.overlaps(path)) {
        changed.retain(|path| planned.overlaps(path));
    }
    changed
}

/// The attributes that cause a planned change; only those with known values, if there are any.
fn planned_paths(change: &Value) -> Vec<Path<'_>> {
    let mut changed = planned_differences(change);
    if changed.iter().any(|difference| difference.after.is_some()) {
        changed.retain(|difference| difference.after.is_some());
    }
    changed.into_iter().map(|difference| difference.path).collect()
}

/// The differences that cause a planned change. In a replacement, all computed attributes and defaults differ too.
fn planned_differences(change: &Value) -> Vec<Difference<'_>> {
    match action_of(change) {
        PlanAction::Update => differences(change),
        PlanAction::Replace | PlanAction::CreateAndForget => {
            let forcing: Paths<'_> = list(&change["replace_paths"]).iter().map(paths::parse).collect();
            differences(change).into_iter().filter(|difference| forcing.overlaps(&difference.path)).collect()
        }
        PlanAction::NoOp
        | PlanAction::Read
        | PlanAction::Create
        | PlanAction::Delete
        | PlanAction::Forget
        | PlanAction::Unknown => Vec::new(),
    }
}

fn causes<'a>(plan: &'a Value, drifted: &BTreeMap<&'a str, &'a Value>) -> Vec<Cause<'a>> {
    // Two booleans that flip are too often a coincidence.
    used_changes(plan, drifted, |difference| !difference.before.is_boolean())
}

fn used_changes<'a>(
    plan: &'a Value,
    drifted: &BTreeMap<&'a str, &'a Value>,
    is_wanted: fn(&Difference<'_>) -> bool,
) -> Vec<Cause<'a>> {
    let mut used: HashMap<&str, Paths<'a>> = HashMap::new();
    for entry in list(&plan["relevant_attributes"]) {
        let address = entry["resource"].as_str().unwrap_or_default();
        if drifted.contains_key(address) {
            used.entry(address).or_default().insert(paths::parse(&entry["attribute"]));
        }
    }
    let mut causes = Vec::new();
    for (&address, &resource) in drifted {
        let Some(used) = used.get(address) else { continue };
        let changed = outside_differences(&resource["change"])
            .into_iter()
            .filter(|difference| is_wanted(difference) && used.overlaps(&difference.path));
        causes.extend(changed.map(|difference| Cause { address, difference }));
        if causes.len() >= CAUSES_MAX {
            break;
        }
    }
    causes.truncate(CAUSES_MAX);
    causes
}

fn add_planned_changes<'a>(
    plan: &'a Value,
    causes: &[Cause<'a>],
    found: &mut BTreeMap<&'a str, Finding<'a>>,
) {
    let is_counted = |finding: &Finding<'_>| finding.drift_type.is_counted();
    let mut pending = Vec::new();
    let after_local_files = local_files::dependents(plan);
    for (address, resource) in managed(&plan["resource_changes"]) {
        let change = &resource["change"];
        let action = action_of(change);
        let is_adopted = !(change["importing"].is_null() && resource["previous_address"].is_null());
        let is_unchanged = matches!(action, PlanAction::NoOp | PlanAction::Read) && !is_adopted;
        // Every upgrade runs a chart's hooks again, whatever is in the cluster.
        let is_hook =
            matches!(resource["action_reason"].as_str(), Some(REASON_HOOK | REASON_HOOK_DELETES_DATA));
        if is_unchanged || is_hook || found.get(address).is_some_and(is_counted) {
            continue;
        }
        let is_rewritten = |file: &Finding<'_>| {
            file.is_outside
                && local_files::is_missing(file.resource)
                && !local_files::differs(file.resource, change)
        };
        if action == PlanAction::Create && found.get(address).is_some_and(is_rewritten) {
            continue;
        }
        let origins = if is_adopted { None } else { origins(resource, &planned_differences(change), causes) };
        for origin in origins.iter().flatten() {
            if let Some(finding) = found.get_mut(origin).filter(|finding| !finding.drift_type.is_counted()) {
                finding.drift_type = DriftType::Modified;
            }
        }
        let finding = Finding { resource, drift_type: DriftType::Mismatch, action, is_outside: false };
        pending.push((address, finding, origins.is_some()));
    }
    let has_cause = found.values().any(is_counted);
    for (address, mut finding, is_consequence) in pending {
        let reason = finding.resource["action_reason"].as_str();
        if (is_consequence && (has_cause || after_local_files.contains(address)))
            || matches!(reason, Some(REASON_GENERATED | REASON_RENDERED_DIFFERENTLY | REASON_TOLERATED))
        {
            finding.drift_type = DriftType::Tolerated;
        }
        if !found.get(address).is_some_and(is_counted) {
            found.insert(address, finding);
        }
    }
}

/// The drifted resources whose values a planned change takes over. `None` if it has a difference of its own.
fn origins<'a>(resource: &Value, changed: &[Difference<'_>], causes: &[Cause<'a>]) -> Option<Vec<&'a str>> {
    if changed.is_empty() {
        return (resource["action_reason"] == "replace_by_triggers").then(Vec::new);
    }
    let known = changed.iter().filter(|difference| difference.after.is_some());
    known
        .map(|difference| causes.iter().find(|cause| repeats(difference, &cause.difference)))
        .map(|cause| cause.map(|cause| cause.address))
        .collect()
}

/// Whether a planned difference is the outside change, or is a string that contains it.
pub(super) fn repeats(planned: &Difference<'_>, outside: &Difference<'_>) -> bool {
    let sides = [Some(planned.before), planned.after, Some(outside.before), outside.after];
    match sides.map(|side| side.and_then(Value::as_str)) {
        [Some(before), Some(after), Some(old), Some(new)] if !old.is_empty() => {
            before.contains(old) && before.replace(old, new) == after
        }
        _ => planned.before == outside.before && planned.after == outside.after,
    }
}

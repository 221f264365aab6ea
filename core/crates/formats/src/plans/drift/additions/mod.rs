//! Access that was added outside Terraform, and that no apply would remove.
//!
//! A parent such as a security group lists its members. If they are separate resources, Terraform keeps an added member
//! and the next apply absorbs it into the state. So this takes the members of the refreshed parent, and subtracts those
//! that a child resource or the parent's configuration explains. The server subtracts the children in other states.
//!
//! A plan does not show `dynamic` blocks or `ignore_changes`, so the configuration is read from its files. Where they
//! do not settle whether it sets the attribute, only a member that this refresh found and the plan keeps is certain.

mod kinds;
mod managed;
mod members;
mod model;

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

pub(super) use kinds::lists_members;
pub use kinds::parent_types;
use kinds::{ALL, KINDS, Kind};
pub use managed::ManagedMembers;
use managed::Place;
use members::Member;
pub use model::{PlanAdditions, Unexplained};
use serde_json::Value;

use super::findings::current;
use super::paths::has_mark;
use super::{list, state_resources, without_keys};
use crate::configurations::{Arguments, ModuleFiles};
use crate::digest::Sha256Digest;
use crate::plans::{MASK, PlanUnreadable, Scrub, SensitiveValues, decode};

/// Finds the unexplained members in the output of `terraform show -json <plan>`, which must not be redacted. Members that
/// the plan removes are left out.
pub fn find_additions(
    json: &[u8],
    files: ModuleFiles<'_>,
    scrub: Scrub<'_>,
) -> Result<PlanAdditions, PlanUnreadable> {
    let text = decode(json)?;
    // Many plans have no parent, and searching is much faster than parsing.
    if !parent_types().iter().any(|parent| text.contains(parent)) {
        return Ok(PlanAdditions::default());
    }
    let plan: Value = serde_json::from_str(&text).map_err(|error| PlanUnreadable::unfit(&error))?;
    let [drifted, planned] = ["resource_drift", "resource_changes"].map(|name| current(&plan[name]));
    let resources = state_resources(&plan);
    let managed = children(&resources, &planned);
    let arguments = Arguments::new(files, &plan["variables"]);
    let sensitive = LazyCell::new(|| SensitiveValues::of_plan(json));
    let clean = |text: &str| scrub(text).unwrap_or_else(|| text.to_owned());
    let mut all = PlanAdditions::default();
    for &resource in resources.iter().filter(|resource| resource["deposed_key"].is_null()) {
        let [address, resource_type] =
            ["address", "type"].map(|name| resource[name].as_str().unwrap_or_default());
        // A policy resource explains every statement, and its own drift does not count if its changes are ignored.
        if KINDS.iter().flat_map(|kind| kind.children).any(|child| child.0 == resource_type)
            && resource_type.ends_with("_policy")
            && resource["values"]["policy"].is_string()
            && arguments.is_ignored(&without_keys(address), "policy")
        {
            all.partly_checked.push(format!("{}.policy", clean(address)));
        }
        for kind in KINDS.iter().filter(|kind| kind.parents.contains(&resource_type)) {
            let parent = Parent {
                kind,
                resource,
                place: Place::new(kind, resource["values"]["id"].as_str().unwrap_or(address)),
                drift: drifted.get(address).map(|entry| &entry["change"]),
                planned: planned.get(address).map(|entry| &entry["change"]),
            };
            let (found, undecided) = parent.examine(&managed, &arguments);
            if !undecided.is_empty() {
                all.partly_checked.push(format!("{}.{}", clean(address), kind.attribute));
            }
            all.undecided.extend(undecided.iter().map(|member| parent.fingerprint(member)));
            all.found.extend(found.iter().map(|(member, is_new)| Unexplained {
                fingerprint: parent.fingerprint(member),
                keys: parent.keys(member),
                address: clean(address),
                resource_type: resource_type.to_owned(),
                attribute: kind.attribute.to_owned(),
                value: match &*sensitive {
                    Ok(values) if !parent.is_sensitive() => values.scrub(&clean(&member.text)),
                    _ => MASK.to_owned(),
                },
                is_new: *is_new,
            }));
        }
    }
    Ok(all.bounded())
}

/// A child that is only planned counts too: it takes the member over, or overwrites it.
fn children(resources: &[&Value], planned: &BTreeMap<&str, &Value>) -> ManagedMembers {
    let mut managed = ManagedMembers::default();
    let existing = resources.iter().map(|resource| (&resource["type"], &resource["values"]));
    let future = planned.values().map(|entry| (&entry["type"], &entry["change"]["after"]));
    for (resource_type, attributes) in existing.chain(future) {
        managed.add(resource_type.as_str().unwrap_or_default(), attributes);
    }
    managed
}

/// One attribute of a refreshed resource.
struct Parent<'a> {
    kind: &'a Kind,
    resource: &'a Value,
    place: Place,
    drift: Option<&'a Value>,
    planned: Option<&'a Value>,
}

impl Parent<'_> {
    /// The certain members, each with whether it is new, and the undecided ones.
    fn examine(
        &self,
        managed: &ManagedMembers,
        arguments: &Arguments<'_>,
    ) -> (Vec<(Member, bool)>, Vec<Member>) {
        let (mut found, mut undecided) = (Vec::new(), Vec::new());
        let refreshed = self.members(&self.resource["values"]);
        let defaults = refreshed.iter().filter(|member| member.may_be_default).count();
        let mut unexplained = refreshed.clone();
        unexplained.retain(|member| {
            !(self.keys(member).iter().any(|key| managed.contains(key))
                || (member.may_be_default && defaults == 1))
        });
        let is_deleted = |change: &Value| list(&change["actions"]).iter().any(|action| action == "delete");
        if unexplained.is_empty() || self.planned.is_some_and(is_deleted) {
            return (found, undecided);
        }
        let address = without_keys(self.resource["address"].as_str().unwrap_or_default());
        let is_enforced = arguments.is_enforced(&address, self.kind.attribute);
        // A plan changes the attribute only to make it what the configuration says.
        let is_changed = self.planned.filter(|change| change["after"].is_object()).is_some_and(|change| {
            if has_mark(&change["after_unknown"][self.kind.attribute]) {
                is_enforced != Some(false)
            } else {
                self.members(&change["after"]) != refreshed
            }
        });
        if is_changed || is_enforced == Some(true) {
            return (found, undecided);
        }
        let before = self.drift.map(|drift| self.members(&drift["before"]));
        for member in unexplained {
            let is_new = before.as_ref().is_some_and(|before| !before.contains(&member));
            if is_new || (is_enforced == Some(false) && !member.may_be_default) {
                found.push((member, is_new));
            } else {
                undecided.push(member);
            }
        }
        (found, undecided)
    }

    fn members(&self, attributes: &Value) -> BTreeSet<Member> {
        (self.kind.members)(&attributes[self.kind.attribute], &self.resource["values"]).into_iter().collect()
    }

    fn keys(&self, member: &Member) -> [Sha256Digest; 2] {
        [ALL, member.key.as_str()].map(|key| self.place.digest(key))
    }

    fn fingerprint(&self, member: &Member) -> Sha256Digest {
        self.place.digest(&format!("{}\n{}", member.key, member.text))
    }

    fn is_sensitive(&self) -> bool {
        let changes = [self.drift, self.planned].into_iter().flatten();
        let marks = changes.flat_map(|change| [&change["before_sensitive"], &change["after_sensitive"]]);
        let mut marks = marks.chain([&self.resource["sensitive_values"]]);
        marks.any(|marks| *marks == true || has_mark(&marks[self.kind.attribute]))
    }
}

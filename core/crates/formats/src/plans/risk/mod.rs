//! How dangerous a change is: what approval rules ask for, and the order in which people see changes.
//!
//! When in doubt, a change is in the heavier class.

mod access;
pub(super) mod documents;
mod exposure;
mod firewalls;
mod stateful;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use serde_json::Value;

pub(crate) use self::stateful::is_stateful;
use super::diff::paths::Step;
use super::drift::paths::differences;
use super::redaction::{MASK, MASK_CHANGED};
use super::{PlanAction, REASON_HOOK_DELETES_DATA};
use crate::text::words;

words! {
    /// Risk class of a change, listed from lowest to highest.
    RiskClass {
        /// Nothing changes.
        NoOp => "no_op",
        /// Only tags or labels change.
        TagOnly => "tag_only",
        /// Something is created, imported or gets another address; nothing that exists changes.
        Additive => "additive",
        /// Something that exists changes, an output does, or Terraform forgets something.
        InPlace => "in_place",
        /// Something is destroyed and created again.
        Replace => "replace",
        /// Something is destroyed.
        Destroy => "destroy",
        /// Somebody may do more than before, or may do something for the first time.
        IamWidening => "iam_widening",
        /// Something that holds data, messages or keys is destroyed, also where it is created again.
        StatefulDestroy => "stateful_destroy",
    }
}

impl RiskClass {
    /// All classes, heaviest first: the order of changes in a view.
    pub const ALL: [Self; 8] = [
        Self::StatefulDestroy,
        Self::IamWidening,
        Self::Destroy,
        Self::Replace,
        Self::InPlace,
        Self::Additive,
        Self::TagOnly,
        Self::NoOp,
    ];
}

/// Risk classification of a plan.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct PlanRisk {
    /// Highest risk class in the plan.
    pub highest: RiskClass,
    /// All risk classes in the plan, highest first.
    pub classes: Vec<RiskClass>,
}

impl PlanRisk {
    /// The classes of a plan with these changes.
    pub fn of(classes: impl IntoIterator<Item = RiskClass>) -> Self {
        let found: BTreeSet<RiskClass> = classes.into_iter().collect();
        let highest = found.last().copied().unwrap_or(RiskClass::NoOp);
        Self { highest, classes: if found.is_empty() { vec![highest] } else { heaviest_first(&found) } }
    }

    /// The risk of a plan that cannot be read, or only in part: every class, so that every rule asks for its approval.
    pub fn unknown() -> Self {
        Self { highest: RiskClass::StatefulDestroy, classes: unknown() }
    }
}

fn heaviest_first(classes: &BTreeSet<RiskClass>) -> Vec<RiskClass> {
    classes.iter().rev().copied().collect()
}

/// The classes of a change that we do not understand.
pub(super) fn unknown() -> Vec<RiskClass> {
    RiskClass::ALL.into_iter().filter(|class| *class != RiskClass::NoOp).collect()
}

/// What is known of a resource's change when it is judged.
pub(super) struct Facts<'a> {
    pub(super) resource_type: &'a str,
    pub(super) action: PlanAction,
    /// Its `action_reason`.
    pub(super) reason: Option<&'a str>,
    /// Whether it is imported or gets another address.
    pub(super) is_adopted: bool,
    /// Terraform's `change` object, redacted.
    pub(super) change: &'a Value,
    /// Which of the resource's own attributes differ.
    pub(super) changed: &'a BTreeSet<&'a str>,
}

/// The classes of one resource's change, heaviest first.
pub(super) fn classify(facts: &Facts<'_>) -> Vec<RiskClass> {
    let base = match facts.action {
        PlanAction::NoOp | PlanAction::Read if facts.is_adopted => RiskClass::Additive,
        PlanAction::NoOp | PlanAction::Read => RiskClass::NoOp,
        PlanAction::Create => RiskClass::Additive,
        PlanAction::Update if facts.changes_only_tags() => RiskClass::TagOnly,
        PlanAction::Update | PlanAction::Forget => RiskClass::InPlace,
        PlanAction::Replace | PlanAction::CreateAndForget => RiskClass::Replace,
        PlanAction::Delete => RiskClass::Destroy,
        PlanAction::Unknown => return unknown(),
    };
    let mut classes = BTreeSet::from([base]);
    if matches!(facts.action, PlanAction::Delete | PlanAction::Replace)
        && (is_stateful(facts.resource_type) || facts.reason == Some(REASON_HOOK_DELETES_DATA))
    {
        classes.insert(RiskClass::StatefulDestroy);
    }
    if base == RiskClass::TagOnly && facts.is_adopted {
        classes.insert(RiskClass::Additive);
    }
    if base > RiskClass::TagOnly && !facts.only_describes() && access::widens(facts) {
        classes.insert(RiskClass::IamWidening);
    }
    heaviest_first(&classes)
}

/// Attributes that only describe.
const TAGS: [&str; 6] = ["tags", "tags_all", "labels", "user_labels", "effective_labels", "terraform_labels"];

impl Facts<'_> {
    fn changes_only_tags(&self) -> bool {
        // In a cluster, labels decide what belongs together.
        !self.changed.is_empty()
            && !self.resource_type.starts_with("kubernetes_")
            && self.changed.iter().all(|name| self.is_tag(name))
    }

    /// Google Cloud describes with labels. Its tags select firewall rules, routes and IAM conditions.
    fn is_tag(&self, name: &str) -> bool {
        TAGS.contains(&name) && !(name == "tags" && self.resource_type.starts_with("google_"))
    }

    /// Whether an update changes only tags, labels or descriptions, so that it grants what it granted before.
    pub(super) fn only_describes(&self) -> bool {
        let describes = |path: &[Step<'_>]| match path {
            // The labels of a ClusterRole can aggregate it into other roles.
            [Step::Name("metadata"), Step::At(0), Step::Name("labels"), ..] => {
                !self.resource_type.starts_with("kubernetes_cluster_role")
            }
            [Step::Name(name), ..] => *name == "description" || self.is_tag(name),
            _ => false,
        };
        self.action == PlanAction::Update
            && !self.changed.is_empty()
            && self.changed.iter().all(|name| ["metadata", "description"].contains(name) || self.is_tag(name))
            && differences(self.change).iter().all(|difference| describes(&difference.path))
    }
}

/// A value as a list. Providers write an unset attribute as null in a plan, but as `""` or `[]` in a state.
pub(super) fn items(value: &Value) -> &[Value] {
    match value {
        Value::Array(items) => items,
        _ if value.is_null() || value == "" => &[],
        _ => std::slice::from_ref(value),
    }
}

/// Whether a redacted value was sensitive.
pub(super) fn is_hidden(value: &Value) -> bool {
    value.as_str().is_some_and(|text| text == MASK || text == MASK_CHANGED)
}

/// Whether an entry of `after_unknown` marks a value, or an item of a list, as unknown until apply.
pub(super) fn is_unknown(mark: &Value) -> bool {
    items(mark).contains(&Value::Bool(true))
}

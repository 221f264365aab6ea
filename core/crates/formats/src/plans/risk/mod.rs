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
use super::drift::paths::{differences, has_mark};
use super::redaction::{MASK, MASK_CHANGED};
use super::{PlanAction, REASON_HOOK_DELETES_DATA};
use crate::text::{matches_wildcard, words};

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
    if base > RiskClass::TagOnly && !facts.grants_no_more() && access::widens(facts) {
        classes.insert(RiskClass::IamWidening);
    }
    heaviest_first(&classes)
}

/// Attributes that only describe.
const TAGS: [&str; 6] = ["tags", "tags_all", "labels", "user_labels", "effective_labels", "terraform_labels"];

/// Attributes that list who holds a grant.
pub(super) const MEMBER_LISTS: [&str; 7] =
    ["member", "members", "subject", "team", "user", "usernames", "users"];

/// Parts of the names of the annotations that decide who reaches an Ingress, and how.
const ACCESS_ANNOTATIONS: &str = "alias allow auth cidr class cors deny entrypoint group.name limit listen mirror \
    protocol redirect satisfy scheme secur snippet source-range ssl subnet tls upstream waf";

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

    /// Whether this is an update that only describes a grant, or takes members or permissions out of it.
    pub(super) fn grants_no_more(&self) -> bool {
        self.action == PlanAction::Update
            && !self.changed.is_empty()
            && (self.only_describes() || self.only_revokes())
    }

    fn only_revokes(&self) -> bool {
        let shrinks = |name: &str| {
            let [before, after] = ["before", "after"].map(|side| items(&self.change[side][name]));
            (MEMBER_LISTS.contains(&name) || name.ends_with("permissions"))
                && !has_mark(&self.change["after_unknown"][name])
                && after.len() < before.len()
                && after.iter().all(|item| before.contains(item) && !is_hidden(item))
        };
        let mut changed = self.changed.iter().filter(|name| **name != "etag").peekable();
        changed.peek().is_some() && changed.all(|name| shrinks(name))
    }

    fn only_describes(&self) -> bool {
        let describes = |path: &[Step<'_>]| match path {
            [Step::Name("metadata"), Step::At(0), Step::Name("annotations"), Step::Name(name)] => {
                self.resource_type.starts_with("kubernetes_ingress") && !self.annotation_may_open(name)
            }
            // The labels of a ClusterRole can aggregate it into other roles.
            [Step::Name("metadata"), Step::At(0), Step::Name("labels"), ..] => {
                !self.resource_type.starts_with("kubernetes_cluster_role")
            }
            [Step::Name(name), ..] => *name == "description" || self.is_tag(name),
            _ => false,
        };
        self.changed.iter().all(|name| ["metadata", "description"].contains(name) || self.is_tag(name))
            && differences(self.change).iter().all(|difference| describes(&difference.path))
    }

    fn annotation_may_open(&self, name: &str) -> bool {
        let [before, after] = ["before", "after"]
            .map(|side| self.change[side]["metadata"][0]["annotations"][name].as_str().unwrap_or_default());
        ACCESS_ANNOTATIONS.split_ascii_whitespace().any(|part| name.contains(part))
            || (name.ends_with("middlewares") && loses_word("*", before, after))
    }
}

/// Whether a word of the old text that matches the pattern is missing in the new one.
pub(super) fn loses_word(pattern: &str, before: &str, after: &str) -> bool {
    let is_separator = |c: char| c.is_whitespace() || ",\"{}".contains(c);
    let kept: BTreeSet<&str> = after.split(is_separator).chain([""]).collect();
    before.split(is_separator).any(|word| matches_wildcard(pattern, word) && !kept.contains(word))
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

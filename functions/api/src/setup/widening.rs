//! Which steps may widen access or automation. A change of a rule counts unless it plainly narrows.

use std::collections::HashSet;

use plumbline_core::formats::plans::RiskClass;
use plumbline_core::platform::selectors::Selector;
use plumbline_core::targets::pools;
use serde_json::Value;

use super::access;
use super::entry::{Entry, items, pairs, selector, text};
use super::kinds::has;
use super::plan::{Action, Plan, Step};

/// The sections whose objects only restrict.
const PROTECTIONS: &str = "approval_rules policies";

/// The members of teams, and the selectors that a workspace matches, are left to the caller.
pub(super) fn of_step(plan: &Plan, Step { entry, action, changed }: &Step) -> bool {
    let (section, fields) = (entry.kind.section, &entry.fields);
    let widens = |old: &Value| pairs(changed).any(|(name, new)| of_field(section, name, &old[name], new));
    match action {
        Action::Delete => has(PROTECTIONS, section),
        _ if section == "grants" => !plan.current.entries.iter().any(|stored| includes(stored, entry)),
        _ if section == "schedules" => fields["auto_approve"] == true && fields["enabled"] == true,
        Action::Create => entry.kind.gives_access() || (!has(PROTECTIONS, section) && widens(&Value::Null)),
        Action::Update(old) => widens(&old.fields),
    }
}

/// The workspaces that a stored grant or automation rule would start to match, or that would leave an approval rule.
pub(super) fn workspaces(plan: &Plan) -> HashSet<String> {
    let stored = Vec::from_iter(&plan.current.entries);
    let (before, after) = (access::candidates(plan, &stored), access::candidates(plan, &plan.outcome()));
    let mut found = HashSet::new();
    for rule in stored {
        if rule.kind.section == "approval_rules" {
            let left = &access::covered(rule, &before) - &access::covered(rule, &after);
            found.extend(left.into_iter().filter(|name| after.contains_key(name)));
        } else if rule.kind.gives_access() {
            let selector = selector(&rule.fields).unwrap_or_default();
            let gains = |name: &&str| {
                [&before, &after].map(|all| all.get(*name).is_some_and(|one| selector.matches(&one.subject)))
                    == [false, true]
            };
            found.extend(after.keys().copied().filter(gains));
        }
    }
    found.into_iter().map(str::to_owned).collect()
}

fn of_field(section: &str, name: &str, old: &Value, new: &Value) -> bool {
    let gains = items(new).iter().any(|item| !items(old).contains(item));
    let risk = |value| RiskClass::parse(text(value));
    match (section, name) {
        (_, "name" | "description" | "tests_rego") => false,
        (_, "max_risk" | "risk_min") => risk(new) > risk(old),
        (_, "max_changes" | "max_cost_increase") => {
            old.as_i64().is_some_and(|old| new.as_i64().is_none_or(|new| new > old))
        }
        (_, "approvers_min") => new.as_i64() < old.as_i64(),
        (_, "not_author") | ("policies", "enabled") => *new == false,
        (_, "window") => !old.is_null(),
        ("approval_rules", "selector") => !new.is_null() && !is_within(old, new),
        (_, "selector") => !is_within(new, old),
        ("approval_rules", "workspace" | "environment") => !new.is_null(),
        // An empty list allows anything.
        ("approval_rules", "users" | "teams") => gains || items(new).is_empty(),
        ("auto_apply_rules", "limits") => !items(old).is_empty() && (gains || items(new).is_empty()),
        ("auto_apply_rules", "allow") => true,
        ("policies", "severity") => *new != "block",
        (_, "mode") => *new != "enforce",
        ("workspaces", "pool") => *new != pools::NONE,
        ("workspaces", "uploads") => *new != "off",
        ("workspaces", "pull_request_plans") => *new != "on_request" && *old != "automatic",
        ("git", "apply_mode") => *new != "after_merge",
        (
            "repositories",
            "required_checks_only" | "allow_forks" | "trusted_bots" | "count_reviews" | "auto_merge",
        )
        | ("workspaces", "webhook_enabled" | "variable_sets")
        | ("variable_sets", "all_workspaces")
        | ("directory_rules", "workspace")
        | (
            "approval_rules" | "auto_apply_rules" | "drift_repair_rules" | "policies" | "pools"
            | "state_consumers",
            _,
        ) => {
            if new.is_array() {
                gains
            } else {
                *new != false
            }
        }
        _ => false,
    }
}

/// Whether a stored object is a grant that already gives all that another one does.
fn includes(stored: &Entry, grant: &Entry) -> bool {
    let (old, new) = (&stored.fields, &grant.fields);
    stored.kind.rank == grant.kind.rank
        && ["team", "user"].iter().all(|name| old[name] == new[name])
        && items(&new["rights"]).iter().all(|right| items(&old["rights"]).contains(right))
        && is_within(&new["selector"], &old["selector"])
}

/// Whether one selector can match only workspaces that another matches.
fn is_within(inner: &Value, outer: &Value) -> bool {
    let [inner, outer] = [inner, outer].map(|one| serde_json::from_value::<Selector>(one.clone()).ok());
    let Some((inner, outer)) = inner.zip(outer) else { return false };
    let is_among = |inner: &[String], outer: &[String]| {
        outer.is_empty() || (!inner.is_empty() && inner.iter().all(|one| outer.contains(one)))
    };
    (outer.names == Selector::all().names || is_among(&inner.names, &outer.names))
        && is_among(&inner.environments, &outer.environments)
        && outer.tags.iter().all(|(key, value)| inner.tags.get(key) == Some(value))
}

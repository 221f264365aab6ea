//! Who gains which rights: through a grant, rule or pool, by joining a team, or because a workspace starts to match.
//! Also, which workspaces lose an approval rule.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use plumbline_core::formats::ids::{BusinessUnitId, WorkspaceId};
use plumbline_core::formats::text::abridge;
use plumbline_core::platform::selectors::{Candidate, Restriction, Subject};
use plumbline_core::targets::pools;
use serde_json::Value;
use uuid::Uuid;

use super::entry::{Entry, items, pairs, selector, text};
use super::kinds::has;
use super::plan::Plan;
use super::schema::GUESSED;
use super::writes::added;

const NAMED_MAX: usize = 10;
const SECTIONS: &str = "workspaces teams approval_rules grants auto_apply_rules drift_repair_rules";

/// The workspaces of each holder and right.
type Rights<'a> = BTreeMap<(String, &'a str), BTreeSet<&'a str>>;
/// By `NAME@ENVIRONMENT` after any rename. Their IDs are nil, because entries refer to each other by name.
pub(super) type Workspaces<'a> = BTreeMap<&'a str, Candidate>;

pub(super) fn gains(plan: &Plan) -> Vec<String> {
    if !plan
        .steps
        .iter()
        .any(|step| step.entry.kind.parent.is_empty() && has(SECTIONS, step.entry.kind.section))
    {
        return Vec::new();
    }
    let (stored, outcome) = (Vec::from_iter(&plan.current.entries), plan.outcome());
    let (old_workspaces, new_workspaces) = (candidates(plan, &stored), candidates(plan, &outcome));
    let (before, after) = (rights(&stored, &old_workspaces), rights(&outcome, &new_workspaces));
    let teams: BTreeMap<String, &Value> = outcome
        .iter()
        .filter(|entry| entry.kind.noun == "team")
        .map(|team| (team.label(), &team.fields))
        .collect();
    let mut lines = Vec::new();
    for (held, workspaces) in &after {
        let (holder, right) = held;
        let gained =
            workspaces.iter().copied().filter(|name| before.get(held).is_none_or(|had| !had.contains(name)));
        let gained = Vec::from_iter(gained);
        if !gained.is_empty() || !before.contains_key(held) {
            let members = teams.get(holder).map(|team| {
                format!(" ({})", joined(&Value::Null, team).unwrap_or_else(|| "no members".into()))
            });
            lines.push(format!(
                "{holder}{} gains {right} on {}",
                members.unwrap_or_default(),
                summary(&gained)
            ));
        }
    }
    for step in plan.steps.iter().filter(|step| step.entry.kind.noun == "team") {
        let Some(members) = step.stored().and_then(|old| joined(&old.fields, &step.entry.fields)) else {
            continue;
        };
        let team = step.entry.label();
        for ((_, right), workspaces) in after.iter().filter(|((holder, _), _)| *holder == team) {
            let workspaces = summary(&Vec::from_iter(workspaces.iter().copied()));
            lines.push(format!("{members}: joining {team} gives {right} on {workspaces}"));
        }
    }
    for old in stored.iter().filter(|entry| entry.kind.section == "approval_rules") {
        let new = outcome.iter().find(|new| new.kind.rank == old.kind.rank && new.name == old.name);
        let still = new.map(|new| covered(new, &new_workspaces)).unwrap_or_default();
        let mut lost = Vec::from_iter(covered(old, &old_workspaces));
        lost.retain(|name| new_workspaces.contains_key(name) && !still.contains(name));
        if !lost.is_empty() {
            lines.push(format!("{} no longer covers {}", old.label(), summary(&lost)));
        }
    }
    if plan.current.hidden.contains("grants") {
        lines.push("Access through grants is unknown: you cannot read them".to_owned());
    }
    lines
}

pub(super) fn candidates<'a>(plan: &Plan, entries: &[&'a Entry]) -> Workspaces<'a> {
    let originals: HashMap<&str, &Entry> = plan
        .current
        .entries
        .iter()
        .filter(|entry| entry.kind.noun == "workspace")
        .map(|entry| (entry.name.as_str(), entry))
        .collect();
    let mut workspaces = Workspaces::new();
    for &entry in entries.iter().filter(|entry| entry.kind.noun == "workspace") {
        // Changing the name or the environment confirms it.
        let original = originals.get(entry.name.as_str()).copied();
        let unchanged = |field: &str| original.filter(|old| old.fields[field] == entry.fields[field]);
        let selector_name = unchanged("name").and_then(|old| old.view["selector_name"].as_str());
        let subject = Subject {
            name: selector_name.unwrap_or(text(&entry.fields["name"])).to_owned(),
            environment: text(&entry.fields["environment"]).to_owned(),
            is_environment_guessed: unchanged("environment")
                .is_some_and(|old| old.fields[GUESSED] == true && entry.fields[GUESSED] != false),
            tags: pairs(&entry.fields["tags"])
                .map(|(key, tag)| (key.clone(), text(tag).to_owned()))
                .collect(),
        };
        let candidate = Candidate {
            id: WorkspaceId(Uuid::nil()),
            business_unit_id: BusinessUnitId(Uuid::nil()),
            name: text(&entry.fields["name"]).to_owned(),
            subject,
        };
        workspaces.insert(entry.name.as_str(), candidate);
    }
    workspaces
}

/// The limits of an approval rule, except for its `workspace`.
pub(super) fn restriction(rule: &Entry) -> Restriction {
    Restriction::new(
        None,
        rule.fields["environment"].as_str().map(str::to_owned),
        selector(&rule.fields).ok(),
    )
}

/// The workspaces that an approval rule covers.
pub(super) fn covered<'a>(rule: &Entry, workspaces: &Workspaces<'a>) -> BTreeSet<&'a str> {
    let restriction = restriction(rule);
    let only = rule.fields["workspace"].as_str();
    let matched = workspaces.iter().filter(|(_, one)| restriction.covers(one)).map(|(name, _)| *name);
    matched.filter(|name| only.is_none_or(|only| only == *name)).collect()
}

fn rights<'a>(entries: &[&'a Entry], workspaces: &Workspaces<'a>) -> Rights<'a> {
    let mut all = Rights::new();
    for &entry in entries {
        let fields = &entry.fields;
        if let Some(pool) = fields["pool"].as_str().filter(|pool| *pool != pools::NONE) {
            let held = (format!("agent pool {pool}"), "secrets, state and credentials");
            all.entry(held).or_default().insert(entry.name.as_str());
        }
        let (holder, rights) = match entry.kind.section {
            "grants" => {
                let holder = fields["team"]
                    .as_str()
                    .map_or_else(|| text(&fields["user"]).to_owned(), |team| format!("team {team}"));
                (holder, Vec::from_iter(items(&fields["rights"]).iter().map(text)))
            }
            "auto_apply_rules" | "drift_repair_rules" => (entry.label(), vec!["automatic approval"]),
            _ => continue,
        };
        let selector = selector(fields).unwrap_or_default();
        let matched = Vec::from_iter(
            workspaces.iter().filter(|(_, one)| selector.matches(&one.subject)).map(|(name, _)| *name),
        );
        for right in rights {
            all.entry((holder.clone(), right)).or_default().extend(matched.iter().copied());
        }
    }
    all
}

/// The users and groups that a team gains.
fn joined(old: &Value, new: &Value) -> Option<String> {
    let groups = added(old, new, "groups").into_iter().map(|group| format!("group {group}"));
    let all = Vec::from_iter(added(old, new, "members").into_iter().map(str::to_owned).chain(groups));
    (!all.is_empty()).then(|| all.join(", "))
}

fn summary(workspaces: &[&str]) -> String {
    if workspaces.is_empty() { "no workspace yet".to_owned() } else { abridge(workspaces, NAMED_MAX) }
}

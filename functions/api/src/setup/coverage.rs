//! Warns of the file's rules and grants that will match no workspace or user, or that cannot be met.
//!
//! The use cases cannot tell before the apply, because a rule can depend on workspaces, teams and grants of the same file.

use std::collections::{BTreeSet, HashMap};

use plumbline_core::delivery::approval_rules::{Hours, TimedRule};
use plumbline_core::formats::notices::texts;
use plumbline_core::platform::access::Role;
use plumbline_core::platform::grants::administration::{cloud_block_warning, grantee_warning};
use plumbline_core::platform::grants::{Grantees, Right};
use plumbline_core::platform::selectors::{Candidate, Selector};

use super::access::{self, Workspaces};
use super::conflicts::Conflict;
use super::entry::{Entry, items, pairs, selector, text};
use super::kinds::has;
use super::plan::{Plan, Step};

type Users<'a> = BTreeSet<&'a str>;

/// The business unit after the apply.
struct Outcome<'a> {
    plan: &'a Plan,
    entries: Vec<&'a Entry>,
    workspaces: Workspaces<'a>,
    /// The same workspaces, by name.
    sorted: Vec<Candidate>,
    /// The members of each team. A team that gains a group is missing, because its members are not known yet.
    teams: HashMap<&'a str, Users<'a>>,
}

pub(super) fn warnings(plan: &Plan) -> Vec<String> {
    let entries = plan.outcome();
    let workspaces = access::candidates(plan, &entries);
    let teams = entries.iter().filter(|entry| entry.kind.noun == "team");
    let teams = teams.filter_map(|team| Some((team.name.as_str(), members(plan, team)?))).collect();
    let outcome =
        Outcome { plan, sorted: workspaces.values().cloned().collect(), entries, workspaces, teams };
    let mut all = Vec::new();
    for entry in &plan.file.entries {
        let found = match entry.kind.section {
            "approval_rules" => outcome.of_approval_rule(entry),
            _ if entry.kind.gives_access() => outcome.of_access(entry),
            _ => continue,
        };
        all.extend(found.iter().map(|warning| entry.remark("", warning)));
    }
    all
}

/// The approval rules whose new hours or workspaces leave some workspace without a time to apply.
pub(super) fn disjoint_windows(plan: &Plan) -> Vec<Conflict> {
    let is_timed =
        |entry: &Entry| entry.kind.section == "approval_rules" && entry.fields["window"].is_object();
    let moves = |step: &&Step| {
        is_timed(&step.entry)
            && pairs(&step.changed)
                .any(|(name, _)| has("window other_hours workspace environment selector", name))
    };
    let moved = Vec::from_iter(plan.writes().filter(moves).map(|step| &step.entry));
    if moved.is_empty() {
        return Vec::new();
    }
    let entries = plan.outcome();
    let workspaces = access::candidates(plan, &entries);
    let timed = |rule: &Entry| {
        let window = serde_json::from_value(rule.fields["window"].clone()).ok()?;
        let other: Vec<_> = serde_json::from_value(rule.fields["other_hours"].clone()).ok()?;
        let workspaces = access::covered(rule, &workspaces).into_iter().map(str::to_owned).collect();
        Some(TimedRule { name: rule.name.clone(), hours: Hours::new(Some(&window), &other), workspaces })
    };
    let all = Vec::from_iter(entries.iter().copied().filter(|entry| is_timed(entry)).filter_map(timed));
    let conflict = |entry: &Entry| {
        let why =
            all.iter().find(|rule| rule.name == entry.name)?.find_disjoint(&all, plan.client.ctx.now)?;
        Some(Conflict::of(
            entry,
            entry.remark("window", &why),
            "Put all the hours in one rule with `other_hours`",
        ))
    };
    moved.into_iter().filter_map(conflict).collect()
}

impl<'a> Outcome<'a> {
    fn of_access(&self, entry: &'a Entry) -> Vec<String> {
        let selector = selector(&entry.fields).unwrap_or_default();
        let mut found = texts(&selector.coverage(&self.sorted).warnings);
        let Ok(rights) = serde_json::from_value::<Vec<Right>>(entry.fields["rights"].clone()) else {
            return found;
        };
        if let Some(users) = self.grantees(entry) {
            let mut counts = Grantees::default();
            for role in users.iter().filter_map(|user| self.plan.current.facts.roles.get(*user)) {
                counts.users += 1;
                counts.operators += i64::from(*role == Role::Operator);
                counts.admins += i64::from(*role == Role::Admin);
            }
            found.extend(grantee_warning(entry.fields["team"].is_string(), counts));
        }
        let mut with_uploads =
            self.entries.iter().filter(|one| one.kind.noun == "workspace" && one.fields["uploads"] != "off");
        if with_uploads.any(|one| selector.matches(&self.workspaces[one.name.as_str()].subject)) {
            found.extend(cloud_block_warning(&rights));
        }
        found
    }

    fn of_approval_rule(&self, rule: &'a Entry) -> Vec<String> {
        let (restriction, covered) = (access::restriction(rule), access::covered(rule, &self.workspaces));
        let mut found = Vec::new();
        if restriction.selector != Selector::default() {
            let only = self.workspaces.get(text(&rule.fields["workspace"]));
            found =
                texts(&restriction.coverage(only.map_or(&self.sorted[..], std::slice::from_ref)).warnings);
        }
        let needed = rule.fields["approvers_min"].as_u64().unwrap_or_default();
        if let Some(able) = self.fewest_approvers(rule, &covered).filter(|able| (*able as u64) < needed) {
            found.push(format!("cannot be met: {able} of its users can approve, and it requires {needed}."));
        }
        found
    }

    /// How many of the rule's users can approve in the workspace that has the fewest. `None` if that is unknown.
    fn fewest_approvers(&self, rule: &'a Entry, covered: &BTreeSet<&str>) -> Option<usize> {
        if self.plan.current.hidden.contains("grants") {
            return None;
        }
        let (users, teams) = (items(&rule.fields["users"]), items(&rule.fields["teams"]));
        let mut named = Users::from_iter(users.iter().map(text));
        for team in teams {
            named.extend(self.teams.get(text(team))?);
        }
        let roles = self.plan.current.facts.roles.iter().map(|(user, role)| (user.as_str(), *role));
        let eligible =
            roles.filter(|(user, _)| named.contains(user) || (users.is_empty() && teams.is_empty()));
        let (viewers, by_role): (HashMap<_, _>, HashMap<_, _>) =
            eligible.partition(|(_, role)| *role == Role::Viewer);
        let mut grants = Vec::new();
        for grant in self
            .entries
            .iter()
            .filter(|one| items(&one.fields["rights"]).iter().any(|right| right == "approve"))
        {
            let mut users = self.grantees(grant)?;
            users.retain(|user| viewers.contains_key(user));
            grants.push((selector(&grant.fields).ok()?, users));
        }
        let by_grant = |workspace: Option<&Candidate>| {
            let matching = grants
                .iter()
                .filter(|(selector, _)| workspace.is_none_or(|one| selector.matches(&one.subject)));
            BTreeSet::from_iter(matching.flat_map(|(_, users)| users)).len()
        };
        let fewest = covered.iter().map(|name| by_grant(self.workspaces.get(name))).min();
        Some(by_role.len() + fewest.unwrap_or_else(|| by_grant(None)))
    }

    fn grantees(&self, grant: &'a Entry) -> Option<Users<'a>> {
        match grant.fields["user"].as_str() {
            Some(user) => Some(Users::from([user])),
            None => self.teams.get(text(&grant.fields["team"])).cloned(),
        }
    }
}

fn members<'a>(plan: &'a Plan, team: &'a Entry) -> Option<Users<'a>> {
    let stored =
        plan.current.entries.iter().find(|old| old.kind.rank == team.kind.rank && old.name == team.name);
    let mut users = Users::from_iter(items(&team.fields["members"]).iter().map(text));
    for group in items(&team.fields["groups"]) {
        let stored = stored.filter(|old| items(&old.fields["groups"]).contains(group))?;
        let in_group = items(&stored.view["all_members"])
            .iter()
            .filter(|member| items(&member["groups"]).contains(group));
        users.extend(in_group.map(|member| text(&member["email"])));
    }
    Some(users)
}

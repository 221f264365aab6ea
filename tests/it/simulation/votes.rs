//! What the approval rules demand of a plan: how many votes, from whom, and when.

use std::collections::BTreeSet;

use uuid::Uuid;

use super::model::{Model, Run};
use super::operations::User;
use super::policies::{Demand, Right, Risk, Terms};

impl Model {
    /// The approval rules that match the run's plan.
    pub fn demands(&self, run: &Run) -> Vec<Demand> {
        let matching = |terms| match terms {
            Terms::ApprovalRule(demand) if run.risk() >= demand.risk_min => Some(demand),
            _ => None,
        };
        self.policies.terms(run.workspace).filter_map(matching).collect()
    }

    /// The first hour from now in which the apply may begin. `None` if its windows never overlap.
    pub fn next_opening(&self, run: &Run) -> Option<u32> {
        let is_exempt = run.origin.breaks_glass || run.risk() == Risk::NoOp || !run.mutates();
        let windows = Vec::from_iter(self.demands(run).into_iter().filter_map(|demand| demand.window));
        (self.hours..self.hours + 24)
            .find(|hour| is_exempt || windows.iter().all(|window| window.is_open(*hour)))
    }

    /// Whether the rules refuse the user's vote.
    pub fn refuses_vote(&self, run: &Run, user: User) -> bool {
        let demands = self.demands(run);
        let is_outsider = !demands.is_empty()
            && demands.iter().all(|one| one.needs_team)
            && !self.policies.team.contains(&user);
        let mut windows = demands.iter().filter_map(|one| one.window);
        let is_early =
            run.mutates() && windows.any(|window| !window.early_votes && !window.is_open(self.hours));
        !run.origin.breaks_glass && (is_outsider || is_early || self.is_excluded_author(run, user))
    }

    pub fn excludes_authors(&self, run: &Run) -> bool {
        !run.origin.breaks_glass && self.demands(run).iter().any(|demand| demand.not_author)
    }

    pub fn is_excluded_author(&self, run: &Run, user: User) -> bool {
        self.excludes_authors(run) && self.authors(run).contains(&user)
    }

    /// The voters who are entitled now, and who count for a rule if any matches.
    pub fn counted(&self, run: &Run, voters: impl Iterator<Item = User>) -> BTreeSet<User> {
        let demands = self.demands(run);
        voters
            .filter(|user| self.policies.may(*user, run.workspace, Right::Approve))
            .filter(|user| demands.is_empty() || demands.iter().any(|demand| self.counts(run, demand, *user)))
            .collect()
    }

    /// Whether the votes of the users who are entitled now meet every rule.
    pub fn are_enough(&self, id: Uuid, mut voters: BTreeSet<User>) -> bool {
        let run = &self.runs[&id];
        voters.retain(|user| self.policies.may(*user, run.workspace, Right::Approve));
        let is_met = |demand: &Demand| {
            voters.iter().filter(|user| self.counts(run, demand, **user)).count() >= demand.approvers
        };
        !voters.is_empty() && (run.origin.breaks_glass || self.demands(run).iter().all(is_met))
    }

    fn counts(&self, run: &Run, demand: &Demand, user: User) -> bool {
        let is_eligible = !demand.needs_team || self.policies.team.contains(&user);
        is_eligible && !(demand.not_author && self.authors(run).contains(&user))
    }
}

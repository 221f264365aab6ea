//! What all the rules that match a plan demand together: whose approval is accepted, and what is still missing.

use super::view::NOBODY;
use super::{ApprovalRuleView, Moment, RuleState, Vote, rules};
use crate::formats::ids::UserId;

/// The rules that apply to a plan, and the authors that they may exclude.
pub(super) struct Demands {
    /// Each with the time in its zone.
    pub(super) rules: Vec<(ApprovalRuleView, Moment)>,
    /// `None` stands for an author who is unknown.
    pub(super) authors: Vec<Option<UserId>>,
}

impl Demands {
    pub(super) fn without_windows(mut self) -> Self {
        self.rules.iter_mut().for_each(|(view, _)| view.rule.asked.window = None);
        self
    }

    pub(super) fn views(&self) -> impl Iterator<Item = &ApprovalRuleView> {
        self.rules.iter().map(|(view, _)| view)
    }

    /// `votes` are those of users who can still approve, here and below.
    pub(super) fn states(&self, votes: &[Vote]) -> Vec<RuleState> {
        self.views().map(|view| view.described(rules::standing(&view.rule, votes, &self.authors))).collect()
    }

    pub(super) fn are_met(&self, votes: &[Vote]) -> bool {
        self.states(votes).iter().all(|state| state.missing.is_none())
    }

    /// Why an approval is refused now. The author's exclusion and the time window of any rule apply to every approver.
    pub(super) fn objection(&self, who: Option<UserId>, votes: &[Vote]) -> Option<String> {
        let author = who.filter(|_| self.authors.contains(&who));
        // Once an edit has satisfied the rules, an earlier approver must be able to start the apply.
        let confirms = |user| self.has_counted(user, votes) && self.are_met(votes);
        let is_admitted = who.is_none_or(|user| self.admits(user) || confirms(user));
        self.rules.iter().find_map(|(view, now)| match view.required_from() {
            Some(from) if !is_admitted => {
                Some(format!("approval rule \"{}\" requires an approver from {from}", view.rule.asked.name))
            }
            _ => rules::refusal(
                &view.rule,
                who,
                author,
                (!view.rule.asked.early_votes).then_some((&view.hours(), *now)),
                !is_admitted,
            ),
        })
    }

    /// Whether the approval of a user with permission would start the apply, or count for a rule that is not met.
    pub(super) fn awaits(&self, user: UserId, votes: &[Vote]) -> bool {
        let advances = |(view, state): (&ApprovalRuleView, RuleState)| {
            state.missing.is_some() && rules::counts(&view.rule, user, &self.authors)
        };
        self.objection(Some(user), votes).is_none()
            && (self.are_met(votes)
                || (!self.has_counted(user, votes) && self.views().zip(self.states(votes)).any(advances)))
    }

    pub(super) fn has_counted(&self, user: UserId, votes: &[Vote]) -> bool {
        votes.iter().any(|vote| vote.user_id == user) && self.exclusion(user).is_none()
    }

    /// Why a user's vote counts for no rule. `None` if it counts for one, or if there is no rule.
    pub(super) fn exclusion(&self, user: UserId) -> Option<String> {
        if self.views().any(|view| rules::counts(&view.rule, user, &self.authors)) {
            return None;
        }
        let view = self.views().next()?;
        let name = &view.rule.asked.name;
        Some(match view.required_from() {
            _ if rules::lists(&view.rule, user) => {
                format!("approval rule \"{name}\" excludes the run's author")
            }
            Some(from) => format!("approval rule \"{name}\" requires an approver from {from}"),
            None => format!("the user is not a listed approver of approval rule \"{name}\""),
        })
    }

    /// Whether a user with permission has a vote that counts for the rule, or could give one.
    pub(super) fn could_count(&self, view: &ApprovalRuleView, user: UserId, votes: &[Vote]) -> bool {
        let is_barred =
            self.authors.contains(&Some(user)) && self.views().any(|view| view.rule.asked.not_author);
        rules::counts(&view.rule, user, &self.authors)
            && (votes.iter().any(|vote| vote.user_id == user) || (self.admits(user) && !is_barred))
    }

    /// One rule with teams is enough. Other users must be eligible under all rules without teams.
    fn admits(&self, user: UserId) -> bool {
        let (without_teams, with_teams): (Vec<_>, Vec<_>) =
            self.views().partition(|view| view.teams.is_empty());
        with_teams.iter().any(|view| rules::lists(&view.rule, user))
            || (!without_teams.is_empty() && without_teams.iter().all(|view| rules::lists(&view.rule, user)))
    }
}

/// Why a rule cannot be met if, of its `eligible` users, only `able` have permission to approve.
pub(super) fn shortage(view: &ApprovalRuleView, needed: usize, eligible: usize, able: usize) -> String {
    let approvers = &view.rule.asked.approvers;
    if *approvers == [NOBODY] && !view.teams.is_empty() {
        let (teams, have) = if view.teams.len() == 1 { ("team", "has") } else { ("teams", "have") };
        return format!("{teams} {} {have} no members", view.teams.join(" and "));
    }
    let approvals = if needed == 1 { "1 approval".to_owned() } else { format!("{needed} approvals") };
    let users = match able {
        0 => "no eligible user".to_owned(),
        1 => "only 1 eligible user".to_owned(),
        several => format!("only {several} eligible users"),
    };
    let lacking = match eligible - able {
        lacking if lacking == 0 || approvers.is_empty() => String::new(),
        1 => "; 1 of its users lacks permission to approve".to_owned(),
        several => format!("; {several} of its users lack permission to approve"),
    };
    format!("it requires {approvals}, but {users} can approve{lacking}")
}

//! Decisions about approvals.

use super::{ApprovalRule, Hours, NewApprovalRule, RuleState, Vote, Weekday, Window};
use crate::formats::ids::UserId;
use crate::formats::plans::RiskClass;
use crate::formats::text::is_line;

/// Longest name, in characters.
const NAME_CHARS_MAX: usize = 100;
/// People that one rule may name.
const APPROVERS_MAX: usize = 50;
/// Most approvals that a rule may ask for.
const APPROVALS_MAX: i16 = 10;

/// A time as the clocks of a rule's zone show it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Moment {
    /// The day.
    pub day: Weekday,
    /// Minutes since midnight.
    pub minute: u16,
}

/// Whether a rule is about plans of this kind. Where it holds, its store has looked at already.
pub fn applies(rule: &ApprovalRule, risk: RiskClass) -> bool {
    risk >= rule.asked.risk_min
}

/// Why a user's approval cannot count for a rule now. Checks the rule's list of approvers only with `checks_list`, and its
/// window only with `window`.
pub(super) fn refusal(
    rule: &ApprovalRule,
    who: Option<UserId>,
    author: Option<UserId>,
    window: Option<(&Hours, Moment)>,
    checks_list: bool,
) -> Option<String> {
    let name = &rule.asked.name;
    let Some(who) = who else {
        return Some(format!("approval rule \"{name}\" requires a user, but this API key has no owner"));
    };
    if rule.asked.not_author && author == Some(who) {
        return Some(format!("approval rule \"{name}\" does not allow you to approve your own run"));
    }
    if checks_list && !lists(rule, who) {
        return Some(format!("you are not a listed approver of approval rule \"{name}\""));
    }
    let (hours, _) = window.filter(|(hours, now)| !hours.is_open(*now))?;
    Some(format!("approval rule \"{name}\" allows approvals only {hours}"))
}

/// Whether the rule lists the user, or accepts any user.
pub(super) fn lists(rule: &ApprovalRule, user: UserId) -> bool {
    rule.asked.approvers.is_empty() || rule.asked.approvers.contains(&user)
}

/// Whether the vote of a user who has permission to approve counts for the rule.
pub(super) fn counts(rule: &ApprovalRule, user: UserId, authors: &[Option<UserId>]) -> bool {
    lists(rule, user) && !(rule.asked.not_author && authors.contains(&Some(user)))
}

/// A run's progress with a rule that applies to it. Any approver might be an unknown author, so `not_author` then needs one more.
pub(super) fn standing(rule: &ApprovalRule, votes: &[Vote], authors: &[Option<UserId>]) -> RuleState {
    let asked = &rule.asked;
    let counted = votes.iter().filter(|vote| counts(rule, vote.user_id, authors)).count();
    let counted = i16::try_from(counted).unwrap_or(i16::MAX);
    let is_unknown = asked.not_author && authors.contains(&None);
    let needed = asked.approvers_min + i16::from(is_unknown);
    let why =
        if is_unknown { ", because the author is unknown or has no linked Git host account" } else { "" };
    let missing = match needed - counted {
        ..=0 => None,
        1 => Some(format!("1 more approval required{why}")),
        more => Some(format!("{more} more approvals required{why}")),
    };
    RuleState { name: asked.name.clone(), counted, needed, missing }
}

impl Window {
    /// Whether it is open at a time of its own zone.
    pub fn is_open(&self, now: Moment) -> bool {
        let (Some(from), Some(to)) = (minute_of(&self.from), minute_of(&self.to)) else { return false };
        let begins_on = |day: Weekday| self.days.contains(&day);
        if from < to {
            return begins_on(now.day) && (from..to).contains(&now.minute);
        }
        let yesterday = Weekday::ALL[(now.day as usize + 6) % 7];
        (begins_on(now.day) && now.minute >= from) || (begins_on(yesterday) && now.minute < to)
    }

    /// The first field that cannot be, and why. Whether there is such a zone is for the database to say.
    pub(crate) fn check(&self) -> Result<(), (&'static str, String)> {
        let invalid = |field, reason: &str| Err((field, reason.to_owned()));
        if self.days.is_empty() {
            return invalid("window.days", "must list at least one day");
        }
        match (minute_of(&self.from), minute_of(&self.to)) {
            (Some(from), Some(to)) if from != to => Ok(()),
            (Some(_), Some(_)) => invalid("window.to", "must differ from the start time"),
            (None, _) => invalid("window.from", "must be a time such as 09:00"),
            (_, None) => invalid("window.to", "must be a time such as 17:00"),
        }
    }
}

/// Minutes since midnight of a text such as `09:30`.
pub(super) fn minute_of(text: &str) -> Option<u16> {
    let (hours, minutes) = text.split_once(':')?;
    let number = |text: &str, below: u16| {
        let is_plain = text.len() == 2 && text.bytes().all(|byte| byte.is_ascii_digit());
        text.parse::<u16>().ok().filter(|number| is_plain && *number < below)
    };
    Some(number(hours, 24)? * 60 + number(minutes, 60)?)
}

impl NewApprovalRule {
    /// The first field that cannot be, and why.
    pub(super) fn check(&self, has_teams: bool) -> Result<(), (&'static str, String)> {
        let invalid = |field, reason: &str| Err((field, reason.to_owned()));
        if !is_line(&self.name, NAME_CHARS_MAX) {
            return invalid("name", "must be one line of 1 to 100 characters");
        }
        if !(1..=APPROVALS_MAX).contains(&self.approvers_min) {
            return invalid("approvers_min", "must be between 1 and 10");
        }
        if self.approvers.len() > APPROVERS_MAX {
            return invalid("approvers", "must list at most 50 users");
        }
        let named = self.approvers.iter().collect::<std::collections::BTreeSet<_>>().len();
        if named < self.approvers.len() {
            return invalid("approvers", "must not list a user twice");
        }
        if !has_teams && named > 0 && named < usize::try_from(self.approvers_min).unwrap_or(0) {
            return invalid("approvers", "must list at least as many users as approvers_min");
        }
        self.window.as_ref().map_or(Ok(()), Window::check)?;
        Hours::check(self.window.as_ref(), &self.other_hours)?;
        if self.early_votes && self.window.is_none() {
            return invalid("early_votes", "requires a time window");
        }
        let Some(selector) = &self.selector else { return Ok(()) };
        if self.environment.is_some() && !selector.environments.is_empty() {
            return invalid(
                "environment",
                "cannot be combined with selector.environments; set one of them to null",
            );
        }
        selector.check().map_err(|invalid| (invalid.field, invalid.reason))
    }
}

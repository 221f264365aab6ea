//! Decides what keeps a pull request from being applied, from facts that each adapter collects.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use chrono::{DateTime, Utc};

use super::{Account, ForgeError, ForgeReview};

/// The pull request moved on while it was being checked.
pub(super) const HEAD_CHANGED: &str = "its head commit has changed";
pub(super) const CONFLICTS: &str = "it has merge conflicts";
pub(super) const NOT_COMPUTED: &str = "the Git host has not finished checking whether it can be merged";
pub(super) const BEHIND: &str = "it must be updated with the latest commits of its target branch";
pub(super) const UNRESOLVED: &str = "it has unresolved conversations";
const NOT_APPROVED: &str = "it has no approval of its current head";
/// Reading a pull request starts the computation of its mergeability, which usually takes a second or two.
pub(super) const MERGEABLE_PAUSES: [Duration; 3] =
    [Duration::from_millis(250), Duration::from_secs(1), Duration::from_secs(2)];
const NAMES_MAX: usize = 5;
const NAME_CHARS_MAX: usize = 100;

/// A review that approves, requests changes or was dismissed. Plain comments change no verdict and are left out.
pub(super) struct Review {
    pub id: i64,
    pub submitted_at: Option<DateTime<Utc>>,
    pub reviewer: Account,
    pub verdict: Verdict,
    pub is_at_head: bool,
    pub can_write: bool,
}

/// What a review says.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Verdict {
    Approved,
    ChangesRequested,
    Dismissed,
}

/// The latest result of a commit status, check run or CI job.
pub(super) struct Check {
    pub name: String,
    pub has_passed: bool,
}

/// The obstacles in `reviews`, which are oldest first. A push ends an approval, but not a request for changes.
pub(super) fn of_reviews(reviews: &[Review], author: &Account) -> Vec<String> {
    let latest: BTreeMap<i64, &Review> = reviews.iter().map(|review| (review.reviewer.id, review)).collect();
    let mut is_approved = false;
    let mut objectors = BTreeSet::new();
    for review in latest.values().filter(|review| review.can_write && review.reviewer.id > 0) {
        match review.verdict {
            Verdict::Approved => is_approved |= review.is_at_head && review.reviewer.id != author.id,
            Verdict::ChangesRequested => {
                objectors.insert(review.reviewer.login.as_str());
            }
            Verdict::Dismissed => {}
        }
    }
    let unapproved = (!is_approved).then(|| NOT_APPROVED.to_owned());
    let objection = names(&objectors).map(|names| format!("changes were requested by {names}"));
    unapproved.into_iter().chain(objection).collect()
}

/// The last of each user's `reviews`, which are oldest first. Deleted and built-in users are left out.
pub(super) fn latest(reviews: impl IntoIterator<Item = Review>) -> Vec<Review> {
    let mut latest = BTreeMap::new();
    latest.extend(reviews.into_iter().map(|review| (review.reviewer.id, review)));
    latest.into_values().filter(|review| review.reviewer.id > 0).collect()
}

/// The approvals in `reviews`, which are oldest first, that are the latest verdict of a user.
pub(super) fn approving(reviews: impl IntoIterator<Item = Review>) -> Vec<ForgeReview> {
    let mut latest = latest(reviews);
    latest.retain(|review| !review.reviewer.is_bot && review.verdict == Verdict::Approved);
    let approval = |Review { id, reviewer, is_at_head, submitted_at, .. }| ForgeReview {
        id,
        reviewer,
        is_at_head,
        submitted_at,
    };
    latest.into_iter().map(approval).collect()
}

/// The obstacle in `checks`, if any. Those whose name starts with `own_prefix` are ours.
pub(super) fn of_checks(checks: &[Check], own_prefix: &str) -> Option<String> {
    let unpassed = checks.iter().filter(|check| !check.has_passed).map(|check| check.name.as_str());
    let others: BTreeSet<&str> =
        unpassed.filter(|name| own_prefix.is_empty() || !name.starts_with(own_prefix)).collect();
    names(&others).map(|names| format!("it has checks that have not passed: {names}"))
}

/// Adds the `required` checks that have not reported, as not passed. `matches` takes a requirement and a check's name.
pub(super) fn require(
    checks: &mut Vec<Check>,
    required: &[String],
    drops_others: bool,
    matches: fn(&str, &str) -> bool,
) {
    checks.retain(|check| !drops_others || required.iter().any(|one| matches(one, &check.name)));
    let missing = required.iter().filter(|one| !checks.iter().any(|check| matches(one, &check.name)));
    let missing = Vec::from_iter(missing.map(|name| Check { name: name.clone(), has_passed: false }));
    checks.extend(missing);
}

/// A fact about the branch's rules. If the forge refuses to report it, that is added to `found` as an obstacle.
pub(super) fn known<T>(
    fact: Result<T, ForgeError>,
    found: &mut Vec<String>,
) -> Result<Option<T>, ForgeError> {
    match fact {
        Err(ForgeError::Refused(why) | ForgeError::NotFound(why)) => {
            found.push(format!("the rules of its target branch cannot be checked: {why}"));
            found.dedup();
            Ok(None)
        }
        other => other.map(Some),
    }
}

/// A short list on one line; `None` if there are no names.
pub(super) fn names(all: &BTreeSet<&str>) -> Option<String> {
    let clean =
        |name: &&str| String::from_iter(name.chars().filter(|c| !c.is_control()).take(NAME_CHARS_MAX));
    (!all.is_empty())
        .then(|| crate::formats::text::abridge(&Vec::from_iter(all.iter().map(clean)), NAMES_MAX))
}

#[cfg(test)]
mod tests {
    use super::Verdict::{Approved, ChangesRequested, Dismissed};
    use super::*;

    fn user(id: i64) -> Account {
        Account { id, login: format!("user{id}"), is_bot: false }
    }

    fn review(id: i64, verdict: Verdict) -> Review {
        Review { id, submitted_at: None, reviewer: user(id), verdict, is_at_head: true, can_write: true }
    }

    #[test]
    fn only_the_latest_review_of_another_writer_at_the_head_approves() {
        assert!(of_reviews(&[review(2, ChangesRequested), review(2, Approved)], &user(1)).is_empty());
        for reviews in [
            vec![],
            vec![review(1, Approved)],
            vec![review(0, Approved)],
            vec![review(2, Approved), review(2, Dismissed)],
            vec![Review { is_at_head: false, ..review(2, Approved) }],
            vec![Review { can_write: false, ..review(2, Approved) }],
        ] {
            assert_eq!(of_reviews(&reviews, &user(1)), [NOT_APPROVED]);
        }
    }

    #[test]
    fn a_request_for_changes_outlasts_a_push_and_another_approval() {
        let reviews = [Review { is_at_head: false, ..review(2, ChangesRequested) }, review(3, Approved)];
        assert_eq!(of_reviews(&reviews, &user(1)), ["changes were requested by user2"]);
    }

    #[test]
    fn only_the_latest_verdict_of_a_user_is_an_approving_review() {
        let reviews = [
            review(0, Approved),
            review(2, Approved),
            review(2, Dismissed),
            review(3, Approved),
            review(3, ChangesRequested),
            review(4, ChangesRequested),
            review(4, Approved),
        ];
        assert_eq!(Vec::from_iter(approving(reviews).into_iter().map(|review| review.reviewer)), [user(4)]);
    }

    #[test]
    fn our_own_checks_are_no_obstacle() {
        let check = |name: &str, has_passed| Check { name: name.into(), has_passed };
        let checks = [check("plumbline/default/apply", false), check("lint", true), check("test", false)];
        assert_eq!(of_checks(&checks[..2], "plumbline/"), None);
        assert_eq!(of_checks(&checks, "plumbline/").unwrap(), "it has checks that have not passed: test");
    }
}

//! Whether a workspace's tracked code matches its state. Pure.
//!
//! Invariant: only a complete and current plan of a state that is not empty, made from real inputs, can match.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::PlanSummary;
use crate::formats::notices::{CHECKOUT_CHANGED, Notice, UNACCEPTED_BACKEND, UNADOPTED_STATE};

/// How a workspace's code relates to its state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum VerdictStatus {
    /// The plan has no changes.
    Matches,
    /// The plan would change what is deployed, or did not find the workspace's state.
    Differs,
    /// The state is empty or absent.
    New,
    /// There is no complete and current plan.
    Unknown,
}

/// A verdict and its reason.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub(crate) struct StateVerdict {
    /// The verdict.
    pub status: VerdictStatus,
    /// For `differs`, the likely cause: `drift`, `inputs`, `unapplied_code` or the code of a notice. For `unknown`:
    /// `not_planned`, `planning`, `failed`, `outdated`, `partial_plan`, `not_terraform`, `unmatched_state` or the code of a notice.
    /// For `new`: `nothing_to_add`, or null.
    pub cause: Option<String>,
    /// The reason as text.
    pub summary: String,
}

/// A finished plan.
pub struct Facts<'a> {
    pub plan: &'a PlanSummary,
    pub notices: &'a [Notice],
    /// What has changed since the plan.
    pub outdated: Option<&'a str>,
    /// The plan found no state, or an empty one.
    pub is_empty: bool,
    /// The workspace has had a state in its own backend.
    pub is_pinned: bool,
    /// A state that no stack matches, unless an admin has chosen this workspace's state.
    pub unmatched_state: Option<&'a str>,
}

impl StateVerdict {
    pub(crate) fn unknown(cause: &str, summary: &str) -> Self {
        Self { status: VerdictStatus::Unknown, cause: Some(cause.into()), summary: summary.into() }
    }

    pub(crate) fn of(
        Facts { plan, notices, outdated, is_empty, is_pinned, unmatched_state }: Facts<'_>,
    ) -> Self {
        let differs = |cause: &str, summary| Self {
            status: VerdictStatus::Differs,
            cause: Some(cause.into()),
            summary,
        };
        if let Some(change) = outdated {
            return Self::unknown("outdated", change);
        }
        if let Some(state) = unmatched_state.filter(|_| is_empty) {
            let summary = format!("It has no state, but {state} matches no stack and may be its own");
            return Self::unknown("unmatched_state", &summary);
        }
        let is_wrong_state = |notice: &&Notice| {
            notice.code == UNADOPTED_STATE || (notice.code == UNACCEPTED_BACKEND && (is_pinned || !is_empty))
        };
        if let Some(notice) = notices.iter().find(is_wrong_state) {
            return differs(&notice.code, notice.summary.clone());
        }
        if is_empty {
            return Self {
                status: VerdictStatus::New,
                cause: (plan.add == 0 && plan.import == 0).then(|| "nothing_to_add".into()),
                summary: format!("No resources in its state; {}", counts(plan)),
            };
        }
        if let Some(doubt) = notices.iter().find(|notice| notice.doubts_plan()) {
            return Self::unknown(&doubt.code, &doubt.summary);
        }
        if plan.errored || !plan.complete || plan.deferred > 0 {
            return Self::unknown("partial_plan", "The plan is incomplete");
        }
        if !plan.has_changes() {
            return Self { status: VerdictStatus::Matches, cause: None, summary: "No changes".into() };
        }
        let (cause, text) = likely_cause(plan, notices);
        differs(cause, format!("{}. Likely cause: {text}", counts(plan)))
    }
}

fn likely_cause<'a>(plan: &PlanSummary, notices: &'a [Notice]) -> (&'a str, &'a str) {
    match notices.iter().find(|notice| notice.code == CHECKOUT_CHANGED) {
        Some(notice) => (&notice.code, &notice.summary),
        // Drift removes no resource from the configuration, and explains only the changes of the drifted ones.
        None if plan.drift > 0
            && plan.destroy == plan.replace
            && plan.drift * 2 >= plan.change + plan.replace =>
        {
            ("drift", "changes outside Terraform, or another account or region")
        }
        None if plan.change > 0 || plan.destroy > 0 => {
            ("inputs", "it was applied with other variables or other code")
        }
        None => ("unapplied_code", "code that has not been applied yet"),
    }
}

fn counts(plan: &PlanSummary) -> String {
    // `add` and `destroy` include the replacements.
    let counts = [
        (plan.add.saturating_sub(plan.replace), "add"),
        (plan.change, "change"),
        (plan.replace, "replace"),
        (plan.destroy.saturating_sub(plan.replace), "destroy"),
        (plan.import, "import"),
        (plan.moved, "move"),
        (plan.forget, "forget"),
        (plan.invoke, "invoke"),
    ];
    let listed =
        counts.iter().filter(|(count, _)| *count > 0).map(|(count, verb)| format!("{count} to {verb}"));
    match Vec::from_iter(listed).join(", ") {
        text if !text.is_empty() => text,
        _ if plan.unknown > 0 => "unrecognized changes".into(),
        _ if plan.outputs > 0 => "only outputs change".into(),
        _ => "nothing to add".into(),
    }
}

#[cfg(test)]
mod tests {
    use super::VerdictStatus::{Differs, Matches, New, Unknown};
    use super::*;
    use crate::formats::notices::MOCK_OUTPUTS;

    #[test]
    fn only_a_complete_plan_of_a_real_state_matches() {
        let same = || PlanSummary { complete: true, ..PlanSummary::default() };
        for (plan, code, is_empty, is_pinned, expected) in [
            (same(), "terraform_warning", false, true, (Matches, None)),
            (same(), "", true, false, (New, Some("nothing_to_add"))),
            (same(), UNACCEPTED_BACKEND, true, false, (New, Some("nothing_to_add"))),
            (same(), UNACCEPTED_BACKEND, true, true, (Differs, Some(UNACCEPTED_BACKEND))),
            (same(), UNACCEPTED_BACKEND, false, false, (Differs, Some(UNACCEPTED_BACKEND))),
            (PlanSummary { add: 1, ..same() }, "", true, false, (New, None)),
            (
                PlanSummary { add: 1, destroy: 1, replace: 1, drift: 1, ..same() },
                "",
                false,
                true,
                (Differs, Some("drift")),
            ),
            (same(), UNADOPTED_STATE, true, false, (Differs, Some(UNADOPTED_STATE))),
            (same(), MOCK_OUTPUTS, false, true, (Unknown, Some(MOCK_OUTPUTS))),
            (PlanSummary { complete: false, ..same() }, "", false, true, (Unknown, Some("partial_plan"))),
            (PlanSummary { outputs: 1, ..same() }, "", false, true, (Differs, Some("unapplied_code"))),
            (PlanSummary { destroy: 2, drift: 1, ..same() }, "", false, true, (Differs, Some("inputs"))),
            (PlanSummary { change: 1, drift: 1, ..same() }, "", false, true, (Differs, Some("drift"))),
        ] {
            let notices = &[Notice::warning(code, "text")];
            let verdict = StateVerdict::of(Facts {
                plan: &plan,
                notices,
                outdated: None,
                is_empty,
                is_pinned,
                unmatched_state: None,
            });
            assert_eq!((verdict.status, verdict.cause.as_deref()), expected, "{plan:?} {code}");
        }
    }

    #[test]
    fn an_empty_stack_beside_an_unmatched_state_is_not_new() {
        let (plan, unmatched_state) =
            (&PlanSummary { add: 1, ..PlanSummary::default() }, Some("s3://states/old"));
        let facts =
            Facts { plan, notices: &[], outdated: None, is_empty: true, is_pinned: false, unmatched_state };
        let verdict = StateVerdict::of(facts);
        assert_eq!(
            (verdict.status, verdict.cause.as_deref()),
            (VerdictStatus::Unknown, Some("unmatched_state"))
        );
    }
}

//! Tests of the simulation itself. Each disables a safeguard, and expects a property to break in a round that
//! otherwise passes.

use super::disturbances::{
    APPROVED_PULL, Disturbance, LAPTOP_HOTFIX, MISSED_WINDOW, NOT_AUTHOR, VARIABLE_HOTFIX,
};
use super::episode::Episode;
use super::operations::Action;
use super::rounds::{Phase, Step};
use super::setup;

const UNDOES: &str = "2: automation does not undo what a user applied";

#[tokio::test]
async fn a_rule_that_reverts_an_apply_from_a_laptop_is_found() {
    assert!(breaks(UNDOES, LAPTOP_HOTFIX, "NEW.outside_change := NULL").await);
}

#[tokio::test]
async fn an_apply_after_its_window_is_found() {
    let fault = "
        UPDATE approval_rules SET window_days = NULL, window_from = NULL, window_to = NULL, window_zone = NULL
        WHERE NEW.approved_at IS NOT NULL";
    assert!(breaks("1: an apply begins within its time windows", MISSED_WINDOW, fault).await);
}

/// A version 1 file only warns about a value that was changed elsewhere.
#[tokio::test]
async fn a_setup_file_and_a_rule_that_revert_a_hotfix_are_found() {
    let reset = &[Step::Do(Action::ApplySetup { version: 1 })];
    assert!(breaks(UNDOES, &[(Phase::Before, VARIABLE_HOTFIX), (Phase::Before, reset)], "NULL").await);
}

#[tokio::test]
async fn a_needless_objection_is_found() {
    let check = "10: automation is stopped by exactly the predicted objections";
    assert!(breaks(check, &[], "NEW.was_released := true").await);
}

#[tokio::test]
async fn a_withheld_carry_over_is_found() {
    let check = "10: exactly the predicted approvals carry over";
    assert!(breaks(check, APPROVED_PULL, "NEW.effect_digest := NULL").await);
}

#[tokio::test]
async fn a_needlessly_excluded_approver_is_found() {
    let check = "10: a vote is stopped by exactly the predicted objections";
    let fault = "NEW.authors := ARRAY(SELECT 'user/' || id FROM users)";
    assert!(breaks(check, &[(Phase::Before, &[NOT_AUTHOR])], fault).await);
}

/// Whether the check fails if the statement runs before every update of a run.
async fn breaks(check: &'static str, disturbance: &Disturbance, statement: &str) -> bool {
    let plane = setup::plane().await;
    let trigger = format!(
        "CREATE FUNCTION fault() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$ BEGIN {statement}; RETURN NEW; END $$;
         CREATE TRIGGER fault BEFORE UPDATE ON runs FOR EACH ROW EXECUTE FUNCTION fault()"
    );
    plane.db().conn().await.unwrap().batch(&trigger).await.unwrap();
    let mut episode = Episode::start(&plane, Some(check)).await;
    Box::pin(episode.play_rounds(&[disturbance])).await.is_err_and(|violation| violation.check == check)
}

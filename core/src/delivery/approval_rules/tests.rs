//! Tests of the pure half.

use chrono::DateTime;
use uuid::Uuid;

use super::demands::Demands;
use super::rules::standing;
use super::*;
use crate::formats::ids::UserId;
use crate::formats::plans::RiskClass;

const NOON: Moment = Moment { day: Weekday::Wed, minute: 12 * 60 };

fn user(number: u128) -> UserId {
    UserId(Uuid::from_u128(number))
}

fn rule(asked: NewApprovalRule) -> ApprovalRule {
    let created_at = DateTime::UNIX_EPOCH;
    ApprovalRule { id: Uuid::from_u128(1).into(), asked, created_by: None, created_at }
}

fn two_people() -> NewApprovalRule {
    NewApprovalRule {
        name: "two people".into(),
        workspace_id: None,
        environment: None,
        risk_min: RiskClass::Destroy,
        approvers_min: 2,
        not_author: true,
        approvers: Vec::new(),
        window: None,
        selector: None,
        early_votes: false,
        other_hours: Vec::new(),
    }
}

fn turned_away(
    rule: &ApprovalRule,
    who: Option<UserId>,
    author: Option<UserId>,
    now: Moment,
) -> Option<String> {
    rules::refusal(rule, who, author, Some((&Hours::new(rule.asked.window.as_ref(), &[]), now)), true)
}

fn votes(of: &[u128]) -> Vec<Vote> {
    let vote = |number: &u128| Vote { user_id: user(*number), comment: None, at: DateTime::UNIX_EPOCH };
    of.iter().map(vote).collect()
}

fn window(days: &[Weekday], from: &str, to: &str) -> Window {
    Window { days: days.to_vec(), from: from.into(), to: to.into(), zone: "UTC".into() }
}

#[test]
fn lighter_plans_need_no_rule_for_heavier_ones() {
    let rule = rule(two_people());
    assert!(!applies(&rule, RiskClass::InPlace));
    assert!(applies(&rule, RiskClass::Destroy));
    assert!(applies(&rule, RiskClass::StatefulDestroy));
}

#[test]
fn the_author_is_turned_away_and_never_counted() {
    let rule = rule(two_people());
    assert!(turned_away(&rule, Some(user(1)), Some(user(1)), NOON).unwrap().contains("your own run"));
    assert_eq!(turned_away(&rule, Some(user(2)), Some(user(1)), NOON), None);
    let state = standing(&rule, &votes(&[1, 2]), &[Some(user(1))]);
    assert_eq!((state.counted, state.missing.as_deref()), (1, Some("1 more approval required")));
    assert_eq!(standing(&rule, &votes(&[2, 3]), &[Some(user(1))]).missing, None);
}

#[test]
fn nobody_counts_who_is_not_named_or_not_a_person() {
    let rule = rule(NewApprovalRule { approvers: vec![user(7), user(8)], ..two_people() });
    assert!(turned_away(&rule, Some(user(2)), None, NOON).unwrap().contains("not a listed approver"));
    assert!(turned_away(&rule, None, None, NOON).unwrap().contains("has no owner"));
    assert_eq!(standing(&rule, &votes(&[2, 3, 7]), &[]).counted, 1);
}

#[test]
fn a_window_is_open_at_its_hours_also_over_midnight() {
    let open = |window: Window, day, minute| {
        let rule = rule(NewApprovalRule { window: Some(window), ..two_people() });
        turned_away(&rule, Some(user(2)), None, Moment { day, minute }).is_none()
    };
    let office = || window(&[Weekday::Mon], "09:00", "17:00");
    assert!(open(office(), Weekday::Mon, 9 * 60));
    assert!(!open(office(), Weekday::Mon, 17 * 60) && !open(office(), Weekday::Tue, 10 * 60));
    let night = || window(&[Weekday::Sun], "22:00", "02:00");
    assert!(open(night(), Weekday::Sun, 23 * 60) && open(night(), Weekday::Mon, 60));
    assert!(!open(night(), Weekday::Sun, 60) && !open(night(), Weekday::Mon, 23 * 60));
}

#[test]
fn a_rule_that_nobody_could_meet_is_refused() {
    let refused = |asked: NewApprovalRule| asked.check(false).unwrap_err().0;
    assert_eq!(refused(NewApprovalRule { approvers: vec![user(1)], ..two_people() }), "approvers");
    assert_eq!(refused(NewApprovalRule { approvers: vec![user(1), user(1)], ..two_people() }), "approvers");
    assert_eq!(refused(NewApprovalRule { approvers_min: 0, ..two_people() }), "approvers_min");
    assert_eq!(refused(NewApprovalRule { name: " ".into(), ..two_people() }), "name");
    let with = |window| NewApprovalRule { window: Some(window), ..two_people() };
    assert_eq!(refused(with(window(&[], "09:00", "17:00"))), "window.days");
    for bad in ["9:00", "24:00", "09:60", "nine", "", "+9:00"] {
        assert_eq!(refused(with(window(&[Weekday::Mon], bad, "17:00"))), "window.from", "{bad}");
    }
    assert_eq!(refused(with(window(&[Weekday::Mon], "09:00", "09:00"))), "window.to");
    assert!(two_people().check(false).is_ok());
}

#[test]
fn a_window_accepts_days_and_a_zone_in_any_case() {
    let read = |day: &str| {
        let typed =
            serde_json::json!({ "days": [day], "from": "09:00", "to": "17:00", "zone": "europe/VIENNA" });
        serde_json::from_value::<Window>(typed)
    };
    let window = read("Sat").unwrap();
    assert_eq!((window.days, window.zone.as_str()), (vec![Weekday::Sat], "Europe/Vienna"));
    assert!(read("Caturday").is_err());
}

/// A rule that needs one approval from these users, or from these members of a team with the rule's name.
fn view(name: &str, users: &[u128], members: Option<&[u128]>) -> ApprovalRuleView {
    let ids = |numbers: &[u128]| Vec::from_iter(numbers.iter().copied().map(user));
    let asked = NewApprovalRule {
        name: name.into(),
        approvers_min: 1,
        not_author: false,
        approvers: ids(users),
        ..two_people()
    };
    let teams = Vec::from_iter(members.map(|_| name.to_owned()));
    ApprovalRuleView::new(rule(asked), teams, &ids(members.unwrap_or_default()), 1)
}

fn demands(views: Vec<ApprovalRuleView>) -> Demands {
    Demands { rules: views.into_iter().map(|view| (view, NOON)).collect(), authors: vec![Some(user(9))] }
}

#[test]
fn a_team_member_votes_despite_other_lists_but_not_as_the_author_or_outside_a_window() {
    let mut all = demands(vec![view("dba", &[], Some(&[1, 9])), view("leads", &[2], None)]);
    let accepts = |all: &Demands, who| all.objection(Some(user(who)), &[]).is_none();
    assert_eq!([1, 2, 3, 9].map(|who| accepts(&all, who)), [true, true, false, true]);
    assert!(!all.are_met(&votes(&[1])) && !all.are_met(&votes(&[2])) && all.are_met(&votes(&[1, 2])));

    all.rules[1].0.rule.asked.not_author = true;
    assert!(!accepts(&all, 9) && !all.could_count(&all.rules[0].0, user(9), &[]));
    all.rules[1].0.rule.asked.window = Some(window(&[Weekday::Mon], "09:00", "17:00"));
    assert!(!accepts(&all, 1));
}

#[test]
fn without_teams_every_list_applies_until_earlier_votes_meet_the_rules() {
    let all = demands(vec![view("a", &[1], None), view("b", &[2], None)]);
    assert!(all.objection(Some(user(1)), &[]).unwrap().contains("not a listed approver"));
    assert!(!all.could_count(&all.rules[0].0, user(1), &[]));
    assert_eq!(all.objection(Some(user(1)), &votes(&[1, 2])), None);
    assert!(all.objection(Some(user(3)), &votes(&[1, 2, 3])).is_some());
}

#[test]
fn an_empty_team_accepts_nobody() {
    let all = demands(vec![view("dba", &[], Some(&[]))]);
    assert!(all.objection(Some(user(1)), &[]).is_some() && !all.are_met(&votes(&[1])));
    assert!(turned_away(&all.rules[0].0.rule, Some(user(1)), None, NOON).is_some());
}

fn other(day: Weekday, from: &str, to: &str) -> OtherHours {
    OtherHours { days: vec![day], from: from.into(), to: to.into() }
}

#[test]
fn other_hours_must_be_valid_and_add_to_the_window() {
    let night = window(&[Weekday::Mon, Weekday::Thu], "22:00", "04:00");
    let check = |hours| Hours::check(Some(&night), &[hours]).map_err(|(field, _)| field);
    assert_eq!(check(other(Weekday::Fri, "04:00", "12:00")), Ok(()));
    assert_eq!(check(other(Weekday::Thu, "09:00", "22:00")), Ok(()));
    for (day, from, to) in
        [(Weekday::Thu, "22:00", "23:00"), (Weekday::Thu, "20:00", "23:00"), (Weekday::Sat, "9:00", "12:00")]
    {
        assert_eq!(check(other(day, from, to)), Err("other_hours"), "{from}");
    }
    assert!(Hours::check(None, &[other(Weekday::Fri, "09:00", "12:00")]).is_err());
}

#[test]
fn windows_are_disjoint_only_where_their_rules_share_a_workspace() {
    let rule = |name: &str, from, to, zone: &str, workspace: &str| {
        let window = Window { zone: zone.into(), ..window(&[Weekday::Mon], from, to) };
        TimedRule {
            name: name.into(),
            hours: Hours::new(Some(&window), &[]),
            workspaces: [workspace.into()].into(),
        }
    };
    let stored = [rule("a", "09:00", "12:00", "UTC", "web"), rule("b", "11:00", "14:00", "UTC", "web")];
    let is_refused = |new: TimedRule| new.find_disjoint(&stored, DateTime::UNIX_EPOCH).is_some();
    assert!(is_refused(rule("c", "09:00", "11:00", "UTC", "web")));
    assert!(is_refused(rule("c", "11:00", "12:00", "Asia/Tokyo", "web")));
    assert!(!is_refused(rule("c", "20:00", "21:00", "Asia/Tokyo", "web")));
    assert!(!is_refused(rule("c", "09:00", "11:00", "UTC", "db")));
    assert!(!is_refused(rule("b", "09:00", "11:00", "UTC", "web")), "it replaces its namesake");
}

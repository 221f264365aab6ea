use crate::releases::{Helm, History};

/// A history as helm 3.19 prints it, with these statuses.
fn history(statuses: &[&str]) -> History {
    let entry = |(revision, status): (usize, &&str)| {
        format!(
            r#"{{"revision":{},"updated":"2026-05-04T03:02:01.123456789+02:00","status":"{status}",
                "chart":"app-0.{revision}.0","app_version":"","description":"Upgrade complete"}}"#,
            revision + 1
        )
    };
    let entries: Vec<String> = statuses.iter().enumerate().map(entry).collect();
    History::parse(format!("[{}]", entries.join(",")).as_bytes()).unwrap()
}

#[test]
fn an_upgrade_starts_from_what_is_deployed_whatever_came_after_it() {
    for (statuses, base) in [
        (&["superseded", "deployed"][..], Some(2)),
        (&["superseded", "deployed", "failed", "failed"], Some(2)),
        (&["superseded", "deployed", "pending-upgrade"], Some(2)),
        (&["failed"], Some(1)),
        (&["deployed", "uninstalled"], None),
        (&[], None),
    ] {
        let base_found = history(statuses).base().map(|base| base.revision);
        assert_eq!(base_found, base, "{statuses:?}");
    }
}

#[test]
fn only_what_was_left_in_the_middle_is_recovered_and_never_by_removing_it() {
    for (statuses, revision) in [
        (&["superseded", "deployed", "pending-upgrade"][..], Some(2)),
        (&["superseded", "failed", "pending-rollback"], Some(1)),
        (&["failed", "pending-upgrade"], Some(2)),
        (&["pending-install"], Some(1)),
        (&["superseded", "uninstalling"], Some(2)),
        (&["deployed", "uninstalling"], Some(1)),
        (&["deployed", "failed"], None),
        (&["deployed"], None),
        (&[], None),
    ] {
        assert_eq!(history(statuses).recovery(), revision, "{statuses:?}");
    }
}

#[test]
fn a_word_that_helm_may_learn_is_no_success() {
    let history = history(&["deployed", "pending-something"]);
    assert_eq!(history.latest().unwrap().status.as_str(), "unknown");
    assert!(History::parse(b"Error: release: not found").is_err());
}

#[test]
fn versions_are_those_whose_options_we_know() {
    let is_known = |text: &str| Helm::of(&text.parse().unwrap()).is_ok();
    assert!(is_known("3.13.0") && is_known("3.19.0") && is_known("4.2.0"));
    assert!(!is_known("3.12.3") && !is_known("2.17.0") && !is_known("5.0.0"));
}

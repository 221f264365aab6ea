//! Tests of when schedules are due.

use std::time::Duration;

use chrono::{DateTime, Utc};

use super::model::{NewSchedule, ScheduledCommand};
use super::{Timing, timing};

fn at(text: &str) -> DateTime<Utc> {
    text.parse().unwrap()
}

/// The times after `from`, as the zone's clock shows them.
fn times(cron: &str, zone: &str, from: &str, count: usize) -> Vec<String> {
    let timing = Timing::parse(cron, zone).unwrap();
    let zone: chrono_tz::Tz = zone.parse().unwrap();
    let all = std::iter::successors(timing.next(at(from)), |last| timing.next(*last));
    all.take(count).map(|due| due.with_timezone(&zone).format("%d %H:%M %z").to_string()).collect()
}

#[test]
fn a_time_that_does_not_exist_comes_once_right_after_the_gap() {
    // Vienna goes from 02:00 to 03:00, New York too, Lord Howe from 02:00 to 02:30, Beirut from midnight to 01:00.
    let cases = [
        ("30 2 * * *", "Europe/Vienna", "2027-03-27T12:00:00Z", ["28 03:00 +0200", "29 02:30 +0200"]),
        ("30 2 * * *", "America/New_York", "2027-03-13T12:00:00Z", ["14 03:00 -0400", "15 02:30 -0400"]),
        ("15 2 * * *", "Australia/Lord_Howe", "2027-10-02T12:00:00Z", ["03 02:30 +1100", "04 02:15 +1100"]),
        ("0 0 * * *", "Asia/Beirut", "2027-03-27T12:00:00Z", ["28 01:00 +0300", "29 00:00 +0300"]),
        // Each of the four times in the gap is the same moment, at which 03:00 is due as well.
        ("*/15 * * * *", "Europe/Vienna", "2027-03-28T00:44:00Z", ["28 01:45 +0100", "28 03:00 +0200"]),
        ("*/15 * * * *", "Europe/Vienna", "2027-03-28T00:50:00Z", ["28 03:00 +0200", "28 03:15 +0200"]),
    ];
    for (cron, zone, from, expected) in cases {
        assert_eq!(times(cron, zone, from, 2), expected, "{cron} in {zone}");
    }
}

#[test]
fn a_time_that_comes_twice_runs_once() {
    // Vienna goes from 03:00 back to 02:00, New York from 02:00 to 01:00, Lord Howe from 02:00 to 01:30.
    let cases = [
        ("30 2 * * *", "Europe/Vienna", "2027-10-30T12:00:00Z", ["31 02:30 +0200", "01 02:30 +0100"]),
        ("30 1 * * *", "America/New_York", "2027-11-06T12:00:00Z", ["07 01:30 -0400", "08 01:30 -0500"]),
        ("45 1 * * *", "Australia/Lord_Howe", "2027-04-03T12:00:00Z", ["04 01:45 +1100", "05 01:45 +1030"]),
        ("*/30 * * * *", "Europe/Vienna", "2027-10-31T00:15:00Z", ["31 02:30 +0200", "31 03:00 +0100"]),
        // From within the second pass: what was due in the first does not come again.
        ("*/30 * * * *", "Europe/Vienna", "2027-10-31T01:10:00Z", ["31 03:00 +0100", "31 03:30 +0100"]),
    ];
    for (cron, zone, from, expected) in cases {
        assert_eq!(times(cron, zone, from, 2), expected, "{cron} in {zone}");
    }
}

#[test]
fn names_and_words_say_what_they_say_elsewhere() {
    let from = "2027-01-01T00:00:00Z"; // A Friday.
    assert_eq!(times("0 9 * * mon-fri", "UTC", from, 2), ["01 09:00 +0000", "04 09:00 +0000"]);
    assert_eq!(times("@weekly", "UTC", from, 2), ["03 00:00 +0000", "10 00:00 +0000"]);
    assert_eq!(times("@monthly", "Asia/Kolkata", from, 1), ["01 00:00 +0530"]);
    // As cron has it: either day will do if both are named.
    assert_eq!(times("0 0 15 * sun", "UTC", from, 3), ["03 00:00 +0000", "10 00:00 +0000", "15 00:00 +0000"]);
}

fn refusal(cron: &str, time_zone: &str) -> Option<(&'static str, String)> {
    let new = NewSchedule {
        name: "nightly".into(),
        command: ScheduledCommand::Plan,
        cron: cron.into(),
        time_zone: time_zone.into(),
        enabled: true,
        auto_approve: false,
    };
    let checked = timing::check(&new, at("2027-01-01T00:00:00Z"), Duration::from_secs(300));
    checked.err().map(|error| (error.field, error.reason))
}

#[test]
fn what_never_comes_comes_too_often_or_says_nothing_is_refused_by_field() {
    for fits in ["*/5 * * * *", "0 0 29 2 *", "@hourly", "0,59 12 * * *"] {
        assert_eq!(refusal(fits, "Europe/Vienna"), None, "{fits}");
    }
    assert_eq!(refusal("0 0 30 2 *", "UTC"), Some(("cron", "never matches a future date".into())));
    for (too_often, minutes) in [("* * * * *", 1), ("*/7 * * * *", 4), ("0,58 0,23 * * *", 2)] {
        let (field, reason) = refusal(too_often, "UTC").expect("it is due too often");
        assert_eq!(field, "cron");
        assert!(reason.contains(&format!("runs {minutes} minutes apart")), "{too_often}: {reason}");
    }
    for wrong in ["", "0 0 * *", "0 0 0 * * *", "61 * * * *", "@reboot", "0 0 * * * 2027", "0 0\n* * *"] {
        assert_eq!(refusal(wrong, "UTC").expect("it is no expression").0, "cron", "{wrong:?}");
    }
    for wrong in ["", "Vienna", "CEST5", "../../etc/passwd"] {
        assert_eq!(refusal("@daily", wrong).expect("it is no zone").0, "time_zone", "{wrong:?}");
    }
}

#[test]
fn time_zones_and_weekdays_are_accepted_in_any_case() {
    for (typed, canonical) in [("utc", "UTC"), ("EUROPE/vienna", "Europe/Vienna")] {
        assert_eq!(Timing::parse("0 3 * * Sat", typed).unwrap().zone_name(), canonical);
    }
}

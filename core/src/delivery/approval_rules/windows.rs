//! When the time windows of a plan's approval rules let its apply begin.

use std::fmt;
use std::time::Duration;

use chrono::{DateTime, Datelike as _, NaiveDateTime, TimeDelta, Timelike as _, Utc};
use chrono_tz::Tz;

use super::{Moment, Weekday, Window};

/// Two weeks, because daylight saving time can skip a weekly window once.
const MINUTES_SEARCHED: i64 = 15 * 24 * 60;

/// An approval rule that applies to a plan.
pub(crate) struct Matching {
    pub(crate) name: String,
    pub(super) window: Option<Window>,
    /// The database's clock, and the same time in the window's zone.
    pub(super) now: (DateTime<Utc>, NaiveDateTime),
}

/// A window that keeps an apply from beginning now.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct ClosedWindow {
    pub(crate) rule: String,
    pub(crate) now: DateTime<Utc>,
    /// When the windows of all matching rules are open. `None` if they do not overlap.
    pub(crate) opens_at: Option<DateTime<Utc>>,
}

impl ClosedWindow {
    pub(crate) fn find(rules: &[Matching]) -> Option<Self> {
        let now = rules.first()?.now.0;
        let rule = rules.iter().find(|rule| !rule.is_open(now))?.name.clone();
        let minutes = (1..=MINUTES_SEARCHED).map(|later| now.timestamp() / 60 + later);
        let mut times = minutes.filter_map(|minute| DateTime::from_timestamp(minute * 60, 0));
        Some(Self { rule, now, opens_at: times.find(|at| rules.iter().all(|rule| rule.is_open(*at))) })
    }

    /// When to try the apply again.
    pub(crate) fn until(&self) -> DateTime<Utc> {
        self.opens_at.unwrap_or(self.now + TimeDelta::minutes(MINUTES_SEARCHED))
    }

    pub(crate) fn delay(&self) -> Duration {
        (self.until() - self.now).to_std().unwrap_or_default()
    }
}

impl Matching {
    fn is_open(&self, at: DateTime<Utc>) -> bool {
        let Some(window) = &self.window else { return true };
        let local = match window.zone.parse::<Tz>() {
            Ok(zone) => at.with_timezone(&zone).naive_local(),
            // Only the database knows this zone, so its current offset has to do.
            Err(_) => self.now.1 + (at - self.now.0),
        };
        window.is_open(moment(local))
    }
}

pub(super) fn moment(local: NaiveDateTime) -> Moment {
    let minute = u16::try_from(local.hour() * 60 + local.minute()).expect("a day has 1,440 minutes");
    Moment { day: Weekday::ALL[local.weekday().num_days_from_monday() as usize], minute }
}

impl fmt::Display for ClosedWindow {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the time window of approval rule \"{}\" ", self.rule)?;
        match self.opens_at {
            Some(at) => write!(f, "holds the apply until {}", at.format("%Y-%m-%d %H:%M UTC")),
            None => f.write_str("does not overlap with those of the other rules"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_apply_waits_until_all_windows_are_open() {
        // A Saturday. Vienna's clocks go from 02:00 to 03:00 in the following night.
        let now: DateTime<Utc> = "2027-03-27T12:00:40Z".parse().unwrap();
        let rule = |text: &str| {
            let [day, from, to, zone] =
                <[&str; 4]>::try_from(Vec::from_iter(text.split(' '))).unwrap().map(String::from);
            let window = Some(Window { days: vec![Weekday::parse(&day).unwrap()], from, to, zone });
            Matching { name: day, window, now: (now, now.naive_utc() + TimeDelta::hours(1)) }
        };
        for (windows, expected) in [
            ("sat 12:00 12:01 UTC", "open"),
            ("fri 22:00 13:00 UTC", "open"),
            ("sat 11:00 12:00 UTC", "until 2027-04-03 11:00"),
            ("sun 09:00 10:00 Europe/Vienna", "until 2027-03-28 07:00"),
            ("sun 02:00 02:30 Europe/Vienna", "until 2027-04-04 00:00"),
            ("sat 15:00 16:00 posix/CET", "until 2027-03-27 14:00"),
            ("sat 20:00 04:00 UTC, sun 01:00 09:00 UTC", "until 2027-03-28 01:00"),
            ("sat 09:00 17:00 UTC, sat 22:00 23:00 UTC", "does not overlap"),
        ] {
            let closed = ClosedWindow::find(&Vec::from_iter(windows.split(", ").map(rule)));
            let found = closed.map_or("open".to_owned(), |closed| closed.to_string());
            assert!(found.contains(expected), "{windows}: {found}");
        }
    }
}

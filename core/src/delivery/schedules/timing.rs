//! When a schedule is due.

use std::time::Duration;

use chrono::{DateTime, Utc};
use chrono_tz::Tz;
use croner::Cron;
use croner::parser::{CronParser, FixedTimeRule, Seconds, Year};

use super::model::NewSchedule;
use crate::formats::protocol::RunCommand;
use crate::formats::text::{find_time_zone, is_line};
use crate::targets::workspaces::InvalidField;

const NAME_CHARS_MAX: usize = 100;
const CRON_CHARS_MAX: usize = 200;
const MINUTES_PER_DAY: u32 = 24 * 60;

/// A cron expression on the clock of a time zone.
#[derive(Clone, Debug)]
pub struct Timing {
    cron: Cron,
    zone: Tz,
}

impl Timing {
    /// Five fields or a word such as `@daily`, and a zone of the tz database.
    pub fn parse(cron: &str, time_zone: &str) -> Result<Self, InvalidField> {
        if !is_line(cron, CRON_CHARS_MAX) {
            return Err(InvalidField::new("cron", "must be one line of 1 to 200 characters"));
        }
        let cron = CronParser::builder()
            .seconds(Seconds::Disallowed)
            .year(Year::Disallowed)
            // Where the clock is put forward, a time that does not exist comes right after the gap; where it is put back, a
            // time that comes twice counts once. Also for `*/30`.
            .fixed_time_rule(FixedTimeRule::All)
            .build()
            .parse(cron)
            .map_err(|error| {
                InvalidField::new("cron", format!("must be a cron expression such as 0 3 * * 1-5: {error}"))
            })?;
        let zone = find_time_zone(time_zone).ok_or_else(|| {
            InvalidField::new("time_zone", "must be an IANA time zone such as Europe/Vienna")
        })?;
        Ok(Self { cron, zone })
    }

    /// The time zone's name in its canonical spelling.
    pub fn zone_name(&self) -> &'static str {
        self.zone.name()
    }

    /// The first time after this one; `None` if there is none, as for 30 February.
    pub fn next(&self, after: DateTime<Utc>) -> Option<DateTime<Utc>> {
        let next = self.cron.find_next_occurrence(&after.with_timezone(&self.zone), false).ok()?;
        Some(next.with_timezone(&Utc))
    }

    /// The least time between two runs, by the clock on the wall, if every day were one of its days.
    fn least_gap(&self) -> Duration {
        let pattern = &self.cron.pattern;
        let is_due = |minute: &u32| {
            pattern.hour_match(minute / 60) == Ok(true) && pattern.minute_match(minute % 60) == Ok(true)
        };
        let times: Vec<u32> = (0..MINUTES_PER_DAY).filter(is_due).collect();
        let tomorrow = times.first().map(|first| first + MINUTES_PER_DAY);
        let following = times.iter().skip(1).copied().chain(tomorrow);
        let gap = times.iter().zip(following).map(|(one, next)| next - one).min();
        Duration::from_secs(u64::from(gap.unwrap_or(MINUTES_PER_DAY)) * 60)
    }
}

/// Refuses what could not run, or would run too often.
pub(super) fn check(
    new: &NewSchedule,
    now: DateTime<Utc>,
    gap_min: Duration,
) -> Result<Timing, InvalidField> {
    if !is_line(&new.name, NAME_CHARS_MAX) {
        return Err(InvalidField::new("name", "must be one line of 1 to 100 characters"));
    }
    if new.auto_approve && !RunCommand::from(new.command).mutates() {
        return Err(InvalidField::new("auto_approve", "requires the command apply or destroy"));
    }
    let timing = Timing::parse(&new.cron, &new.time_zone)?;
    if timing.next(now).is_none() {
        return Err(InvalidField::new("cron", "never matches a future date"));
    }
    let gap = timing.least_gap();
    if gap < gap_min {
        let (gap, least) = (gap.as_secs() / 60, gap_min.as_secs().div_ceil(60));
        let reason = format!("schedules runs {gap} minutes apart; the minimum interval is {least} minutes");
        return Err(InvalidField::new("cron", reason));
    }
    Ok(timing)
}

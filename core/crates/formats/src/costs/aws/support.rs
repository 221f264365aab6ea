//! When AWS starts to charge for extended support, by its release calendars.
//!
//! Extended support can cost more than the database itself. The calendars need an update about once a year.

use chrono::{Datelike as _, NaiveDate};

/// The engine, the beginning of its versions, its name in a usage type, and the first month of extended support.
const DATABASES: [(&str, &str, &str, (i32, u32)); 16] = [
    ("MySQL", "5.7", "MySQL5.7", (2024, 3)),
    ("MySQL", "8.0", "MySQL8.0", (2026, 8)),
    ("Aurora MySQL", "5.7", "AuroraMySQL2", (2024, 12)),
    ("Aurora MySQL", "8.0", "AuroraMySQL3", (2028, 5)),
    ("PostgreSQL", "11", "PostgreSQL11", (2024, 4)),
    ("PostgreSQL", "12", "PostgreSQL12", (2025, 3)),
    ("PostgreSQL", "13", "PostgreSQL13", (2026, 3)),
    ("PostgreSQL", "14", "PostgreSQL14", (2027, 3)),
    ("PostgreSQL", "15", "PostgreSQL15", (2028, 3)),
    ("PostgreSQL", "16", "PostgreSQL16", (2029, 3)),
    ("Aurora PostgreSQL", "11", "AuroraPostgreSQL11", (2024, 4)),
    ("Aurora PostgreSQL", "12", "AuroraPostgreSQL12", (2025, 3)),
    ("Aurora PostgreSQL", "13", "AuroraPostgreSQL13", (2026, 3)),
    ("Aurora PostgreSQL", "14", "AuroraPostgreSQL14", (2027, 3)),
    ("Aurora PostgreSQL", "15", "AuroraPostgreSQL15", (2028, 3)),
    ("Aurora PostgreSQL", "16", "AuroraPostgreSQL16", (2029, 3)),
];

fn months_since((year, month): (i32, u32), today: NaiveDate) -> i64 {
    i64::from(today.year() - year) * 12 + i64::from(today.month()) - i64::from(month)
}

/// The usage type, if the version is in extended support.
pub(super) fn database_usage(engine: &str, version: &str, today: NaiveDate) -> Option<String> {
    let is_version = |major: &str| {
        version.strip_prefix(major).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
    };
    let (_, _, name, start) =
        DATABASES.into_iter().find(|(own, major, ..)| *own == engine && is_version(major))?;
    let years = match months_since(start, today) {
        ..0 => return None,
        // Aurora MySQL keeps its first price.
        24.. if engine != "Aurora MySQL" => "Yr3",
        _ => "Yr1-Yr2",
    };
    Some(format!("ExtendedSupport:{years}:{name}"))
}

/// Standard support of 1.29 ended in March 2025, and that of each later version ends about four months after the last.
pub(super) fn is_eks_extended(version: &str, today: NaiveDate) -> bool {
    let minor = version.strip_prefix("1.").and_then(|minor| minor.parse::<u8>().ok());
    minor.is_some_and(|minor| months_since((2025, 4), today) >= (i64::from(minor) - 29) * 4)
}

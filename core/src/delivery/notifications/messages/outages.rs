//! The liveness watchdog's messages.

use chrono::{DateTime, Utc};

use super::{Message, displayable};

const UNTRACKED: &str = "The object store is also unavailable, so this message repeats at every check and no recovery message may follow.";

impl Message {
    /// A component of the installation is down. `since` is `None` if the watchdog cannot track the outage.
    pub fn outage(component: &str, since: Option<DateTime<Utc>>, reason: &str, public_url: &str) -> Self {
        let since_text = since.map_or_else(|| "unknown".to_owned(), time);
        let facts = [("Down since", since_text), ("Reason", displayable(reason))];
        let message =
            Self::about_installation("🚨", format!("The Plumbline {component} is down"), facts, public_url);
        Self { note: since.is_none().then(|| UNTRACKED.to_owned()), ..message }
    }

    /// A component is available again after an outage of `minutes`.
    pub fn recovery(component: &str, since: DateTime<Utc>, minutes: i64, public_url: &str) -> Self {
        let facts = [("Outage began", time(since)), ("Duration", format!("{minutes} min"))];
        Self::about_installation("✅", format!("The Plumbline {component} has recovered"), facts, public_url)
    }

    fn about_installation(
        icon: &'static str,
        title: String,
        facts: [(&'static str, String); 2],
        public_url: &str,
    ) -> Self {
        Self {
            icon,
            title,
            facts: [("Installation", public_url.to_owned())].into_iter().chain(facts).collect(),
            note: None,
            quote: None,
            link: ("Check readiness", format!("{public_url}/api/v1/health/ready")),
        }
    }
}

pub(super) fn time(at: DateTime<Utc>) -> String {
    at.format("%Y-%m-%d %H:%M UTC").to_string()
}

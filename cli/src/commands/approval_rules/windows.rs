//! The options and the display of a time window, for approval rules and auto-apply rules.

use clap::Args;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use crate::api::given;
use crate::failure::Usage;

// Not a doc comment: it would replace the help of the commands that flatten it.
#[derive(Debug, Args)]
pub(crate) struct WindowArgs {
    /// Days of the time window, comma-separated: mon, tue, wed, thu, fri, sat, sun. Applies begin only in the window.
    #[arg(long, value_delimiter = ',', requires_all = ["from", "to", "zone"])]
    days: Vec<String>,
    /// Start of the time window as HH:MM, such as 09:00.
    #[arg(long, requires = "days")]
    from: Option<String>,
    /// End of the time window as HH:MM. A time before `--from` means the next day.
    #[arg(long, requires = "days")]
    to: Option<String>,
    /// IANA time zone of the window, such as Europe/Vienna.
    #[arg(long, requires = "days")]
    zone: Option<String>,
    /// Further hours of the time window, such as fri=09:00-12:00 or sat,sun=22:00-04:00. Repeat it for more. An update
    /// replaces the whole list, and `none` empties it (the default).
    #[arg(long, value_name = "DAYS=FROM-TO")]
    other_hours: Vec<String>,
}

/// The window of a stored rule.
#[derive(Deserialize, Serialize)]
pub(crate) struct Hours {
    #[serde(skip_serializing_if = "Option::is_none")]
    window: Option<Window>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    other_hours: Vec<Period>,
}

#[derive(Deserialize, Serialize)]
struct Window {
    #[serde(flatten)]
    period: Period,
    zone: String,
}

#[derive(Deserialize, Serialize)]
struct Period {
    days: Vec<String>,
    from: String,
    to: String,
}

impl WindowArgs {
    /// The options that were passed, as request fields.
    pub(crate) fn fields(&self) -> anyhow::Result<Map<String, Value>> {
        let Self { days, from, to, zone, other_hours } = self;
        let window =
            (!days.is_empty()).then(|| json!({ "days": days, "from": from, "to": to, "zone": zone }));
        let other_hours = match other_hours.as_slice() {
            [] => None,
            [only] if only == "none" => Some(Vec::new()),
            all => Some(all.iter().map(|text| Period::parse(text)).collect::<anyhow::Result<_>>()?),
        };
        Ok(given(json!({ "window": window, "other_hours": other_hours })))
    }
}

impl Hours {
    /// Such as `mon,tue 09:00–17:00, fri 09:00–12:00 UTC`. `None` without a window.
    pub(crate) fn describe(&self) -> Option<String> {
        let Window { period, zone } = self.window.as_ref()?;
        let periods = std::iter::once(period).chain(&self.other_hours);
        let periods = periods.map(|Period { days, from, to }| format!("{} {from}–{to}", days.join(",")));
        Some(format!("{} {zone}", Vec::from_iter(periods).join(", ")))
    }
}

impl Period {
    fn parse(text: &str) -> anyhow::Result<Self> {
        let parts = text.split_once('=').and_then(|(days, times)| Some((days, times.split_once('-')?)));
        let Some((days, (from, to))) = parts else {
            return Err(Usage::error(format!(
                "--other-hours {text} is not DAYS=FROM-TO, such as fri=09:00-12:00"
            )));
        };
        Ok(Self { days: days.split(',').map(str::to_owned).collect(), from: from.into(), to: to.into() })
    }
}

//! The dry run of retention.

use clap::Args;
use serde::Deserialize;

use crate::api::routes;
use crate::app::App;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, bytes};

/// `plumb admin retention`
#[derive(Debug, Args)]
pub(crate) struct RetentionArgs {
    /// Try this value of `retention.clean_check_days` (default: the current setting).
    #[arg(long, value_name = "DAYS")]
    clean_check_days: Option<u16>,
    /// Try this value of `retention.plan_days` (default: the current setting).
    #[arg(long, value_name = "DAYS")]
    plan_days: Option<u16>,
    /// Try this value of `retention.apply_days` (default: the current setting).
    #[arg(long, value_name = "DAYS")]
    apply_days: Option<u16>,
    /// Try this value of `retention.run_log_days` (default: the current setting).
    #[arg(long, value_name = "DAYS")]
    run_log_days: Option<u16>,
    /// Try this value of `retention.run_artifact_days` (default: the current setting).
    #[arg(long, value_name = "DAYS")]
    run_artifact_days: Option<u16>,
}

#[derive(Deserialize)]
struct Preview {
    is_enabled: bool,
    effects: Vec<Effect>,
}

#[derive(Deserialize)]
struct Effect {
    setting: String,
    hours: Option<u64>,
    runs: Option<i64>,
    objects: i64,
    bytes: i64,
    is_estimate: bool,
    is_lower_bound: bool,
}

pub(crate) async fn preview(app: &App, args: &RetentionArgs) -> anyhow::Result<Outcome> {
    let call = app
        .client
        .call(routes::PREVIEW_RETENTION, [])
        .query("clean_check_days", args.clean_check_days)
        .query("plan_days", args.plan_days)
        .query("apply_days", args.apply_days)
        .query("run_log_days", args.run_log_days)
        .query("run_artifact_days", args.run_artifact_days);
    app.show(&call.send().await?, show)
}

fn show(screen: &Screen, preview: Preview) -> anyhow::Result<()> {
    let mut table = Table::new(&["SETTING", "PERIOD", "RUNS", "OBJECTS", "SIZE"]);
    for effect in preview.effects {
        let period = match effect.hours {
            None => "-".to_owned(),
            Some(hours) if hours.is_multiple_of(24) => format!("{} d", hours / 24),
            Some(hours) => format!("{hours} h"),
        };
        let prefix = match (effect.is_estimate, effect.is_lower_bound) {
            (true, _) => "about ",
            (false, true) => "at least ",
            (false, false) => "",
        };
        table.row([
            effect.setting,
            period,
            effect.runs.map_or_else(|| "-".to_owned(), |runs| format!("{prefix}{runs}")),
            format!("{prefix}{}", effect.objects),
            format!("{prefix}{}", bytes(effect.bytes)),
        ]);
    }
    table.print(screen, "No retention settings.", None)?;
    screen.note(if preview.is_enabled {
        "This dry run removed nothing. Retention is on; change a period with plumb config set."
    } else {
        "This dry run removed nothing. To turn retention on: plumb config set retention.enabled true"
    });
    Ok(())
}

//! The checks of the installation that `plumb doctor` prints. They only read the database.

use serde::Serialize;

use super::executors::warm;
use super::sweeps::{self, Failure};
use crate::Deps;
use crate::delivery::{notifications, prices};
use crate::formats::costs::aws::Gaps;
use crate::formats::text::abridge;
use crate::identity::oidc_logins::settings::Mode;
use crate::identity::users::sign_ons;
use crate::platform::access::{Ctx, Permission};
use crate::platform::config::{registry, service as config};
use crate::platform::db::{DbError, Query};
use crate::platform::tasks::holds::{self, PauseError};
use crate::platform::tasks::pools::{self, PoolLoad};
use crate::platform::tasks::waits;

const USERS_NAMED_MAX: usize = 50;
const WARM_REMEDY: &str = "Runs start cold instead. Check the quota, the executor's log, and that its image has the server's version.";
const CHANNEL_REMEDY: &str =
    "Correct the channel with `plumb integration set`, and try it with `plumb integration test`.";
const PAUSE_REMEDY: &str = "Run `plumb admin resume`.";
const POOL_REMEDY: &str = "Start an agent that has the runs' executor profiles, with a token from `plumb pool create-token`. \
    Test its connection with `plumbline-server agent --check`.";
const PRICES_OFF_REMEDY: &str = "Run `plumb config set prices.download_aws true`, which downloads them from \
    pricing.us-east-1.amazonaws.com. Policies then see an estimate.";
const PRICES_FAILED_REMEDY: &str = "Earlier prices stay in use, and the download is repeated hourly. In a closed network, use \
    `plumb prices import`, and run `plumb config set prices.download_aws false`.";
const PRICES_GAP_REMEDY: &str = "Check the region's name and the mirror, or import a complete file. Until then, a budget blocks these resources.";
const PRICES_OLD_REMEDY: &str =
    "Import newer prices with `plumb prices import`. Newer instance types have no price until then.";
/// AWS publishes most files more often.
const PRICES_DAYS_MAX: i64 = 365;
const SWEEP_REMEDY: &str =
    "Correct the cause, and the sweep retries automatically. Search the log for `sweep failed`.";

/// The checks of the installation.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct InstallationChecks {
    /// The results. Several can have the same name.
    pub checks: Vec<Check>,
}

/// The result of one check of the installation.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
#[schema(as = InstallationCheck)]
pub struct Check {
    /// What was checked, such as `sweeps`.
    pub name: &'static str,
    /// `ok` or `warning`.
    pub status: &'static str,
    /// What was found.
    pub detail: String,
    /// What to do about a warning.
    pub remedy: Option<&'static str>,
}

impl Check {
    fn ok(name: &'static str, detail: String) -> Self {
        Self { name, status: "ok", detail, remedy: None }
    }

    fn warning(name: &'static str, detail: String, remedy: &'static str) -> Self {
        Self { name, status: "warning", detail, remedy: Some(remedy) }
    }
}

/// Runs every check. Superadmins only, because the details can name objects of any business unit.
#[plumbline_macros::boxed]
pub async fn list(deps: &Deps, ctx: &Ctx) -> Result<Vec<Check>, PauseError> {
    ctx.require(Permission::AdministerPlatform)?;
    let is_paused = holds::status(deps, ctx).await?.paused.is_some();
    let conn = deps.db.conn().await?;
    let failures = sweeps::oldest_failures(&conn).await?;
    let mut checks = Vec::from_iter(failures.into_iter().map(failing_sweep));
    if checks.is_empty() {
        checks.push(Check::ok("sweeps", "no sweep has reported a failure".into()));
    }
    if !config::is_retention_enabled(&conn, &deps.limits).await? {
        checks.push(Check::warning(
            "retention",
            "off, so old runs and deleted workspaces keep their data".into(),
            "Preview it with `plumb admin retention`, then run `plumb config set retention.enabled true`.",
        ));
    }
    checks.extend(Box::pin(aws_prices(&conn, deps)).await?);
    checks.extend(sign_on(&conn, deps).await?);
    checks.extend(suspension(&conn, deps).await?);
    checks.extend(notifications::failing_channels(&conn).await?.into_iter().map(|[unit, channel, error]| {
        Check::warning(
            "notifications",
            format!("{unit}: the last {channel} message failed: {error}"),
            CHANNEL_REMEDY,
        )
    }));
    if is_paused {
        let detail = "the installation is paused, so no runs or warm executors start";
        checks.push(Check::warning("pause", detail.into(), PAUSE_REMEDY));
    }
    checks.extend(pools::loads(&conn).await?.iter().map(pool));
    let slots = warm::list_slots(&conn).await?;
    if !slots.is_empty() && !is_paused {
        let ready = format!("{} of {} ready", slots.iter().filter(|slot| slot.is_ready).count(), slots.len());
        checks.push(match slots.iter().filter(|slot| !slot.is_ready).find_map(|slot| slot.error.as_ref()) {
            Some(error) => Check::warning("warm executors", format!("{ready}: {error}"), WARM_REMEDY),
            None => Check::ok("warm executors", ready),
        });
    }
    Ok(checks)
}

async fn aws_prices(query: &impl Query, deps: &Deps) -> Result<Vec<Check>, DbError> {
    let is_downloading = prices::service::source(query, deps).await?.is_some();
    let mut regions = prices::service::status(query).await?;
    regions.retain(|_, status| is_downloading || !status.tables.is_empty());
    if regions.is_empty() && !is_downloading && deps.overrides.aws_prices_url.is_some() {
        let detail = "off, so only Infracost or a price catalog can estimate costs";
        return Ok(vec![Check::warning("aws prices", detail.into(), PRICES_OFF_REMEDY)]);
    }
    let today = chrono::Utc::now().date_naive();
    let check = |(region, status): (String, prices::service::RegionStatus)| {
        let failures = status.failures.iter().filter(|_| is_downloading);
        let failures =
            Vec::from_iter(failures.map(|(error, offers)| format!("{}: {error}", offers.join(", "))));
        let published_on = status.tables.iter().map(|table| table.published_on).min();
        let is_pending = is_downloading && status.pending > 0;
        let gaps = if is_pending { Gaps::default() } else { Gaps::of(&region, &status.tables) };
        let facts = match published_on {
            None if !is_pending => vec!["no prices".to_owned()],
            _ => Vec::from_iter(
                [
                    published_on.map(|date| format!("prices of {date}")),
                    is_pending.then(|| format!("{} downloads are queued", status.pending)),
                    (!gaps.names.is_empty()).then(|| format!("no price for: {}", gaps.names.join(", "))),
                ]
                .into_iter()
                .flatten(),
            ),
        };
        let detail = format!("{region}: {}", [&facts[..], &failures].concat().join("; "));
        if !failures.is_empty() {
            Check::warning("aws prices", detail, PRICES_FAILED_REMEDY)
        } else if gaps.is_faulty {
            Check::warning("aws prices", detail, PRICES_GAP_REMEDY)
        } else if !is_downloading
            && published_on.is_some_and(|date| (today - date).num_days() > PRICES_DAYS_MAX)
        {
            Check::warning("aws prices", detail, PRICES_OLD_REMEDY)
        } else {
            Check::ok("aws prices", detail)
        }
    };
    Ok(regions.into_iter().map(check).collect())
}

async fn sign_on(query: &impl Query, deps: &Deps) -> Result<Option<Check>, DbError> {
    let values = config::platform(query, &[&registry::SIGN_ON_MAX_HOURS, &registry::AUTH_PROVIDER]).await?;
    if Mode::of(&values, deps) == Mode::Local {
        return Ok(None);
    }
    Ok(Some(match values.integer(&registry::SIGN_ON_MAX_HOURS, &deps.limits) {
        0 => Check::warning(
            "sign-on",
            "a session can be refreshed for ever, so a user who was removed at the provider keeps their roles".into(),
            "Run `plumb config set auth.sign_on_max_hours 24`.",
        ),
        hours => Check::ok("sign-on", format!("a new sign-on lasts at most {hours} hours")),
    }))
}

async fn suspension(query: &impl Query, deps: &Deps) -> Result<Option<Check>, DbError> {
    let values = config::platform(query, &[&registry::SUSPEND_AFTER_DAYS, &registry::AUTH_PROVIDER]).await?;
    if Mode::of(&values, deps) != Mode::Both
        || values.integer(&registry::SUSPEND_AFTER_DAYS, &deps.limits) == 0
    {
        return Ok(None);
    }
    let users = sign_ons::list_uncontrolled(query).await?;
    Ok((!users.is_empty()).then(|| {
        Check::warning(
            "suspension",
            format!(
                "these users only have a password, and are never suspended: {}",
                abridge(&users, USERS_NAMED_MAX)
            ),
            "Have them sign on through the provider once, or run `plumb config set auth.provider oidc`.",
        )
    }))
}

fn pool(load: &PoolLoad) -> Check {
    let PoolLoad { business_unit, name, agents_online, queued, .. } = load;
    let agents = match agents_online {
        0 => waits::offline(name, load.last_seen_at),
        _ => format!("agents online in the pool `{name}`: {agents_online}"),
    };
    let detail = format!("{business_unit}: {agents}; waiting runs: {queued}");
    if load.unserved_seconds.is_some() || (*agents_online == 0 && (load.has_workspaces || *queued > 0)) {
        Check::warning("pools", detail, POOL_REMEDY)
    } else {
        Check::ok("pools", detail)
    }
}

fn failing_sweep(Failure { sweep, item, error, attempts, first_failed_at, others }: Failure) -> Check {
    let item = item.map(|item| format!(" on {item}")).unwrap_or_default();
    let others = if others > 0 { format!(", other failing items: {others}") } else { String::new() };
    let since = first_failed_at.format("%Y-%m-%d %H:%M UTC");
    let detail = format!("{sweep} has failed{item} since {since} (attempts: {attempts}{others}): {error}");
    Check::warning("sweeps", detail, SWEEP_REMEDY)
}

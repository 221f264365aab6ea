//! Why a task has no executor yet. Each condition of the claim has a reason here.

use chrono::{DateTime, Utc};

use crate::formats::protocol::VERSION;
use crate::formats::text::truncate;

/// The code of the wait that every task has, however idle the queue is.
pub(crate) const STARTING: &str = "executor_starting";
/// How many queued tasks of a business unit are read to find a position.
pub(super) const POSITION_MAX: i64 = 1_000;
/// How long a claimable task can wait for a worker before that is reported.
const UNCLAIMED_SECONDS_MAX: f64 = 60.0;
const CAUSE_CHARS_MAX: usize = 300;

/// A task that is queued or launching, and the state of the queue.
pub(super) struct Facts {
    pub(super) is_launching: bool,
    /// Negative during a backoff.
    pub(super) due_seconds: f64,
    /// Who froze the unit and why, if the freeze holds this task.
    pub(super) freeze: Option<String>,
    pub(super) pause: Option<String>,
    /// Why the platform has not started the executor.
    pub(super) startup_reason: Option<String>,
    /// Why the last attempt ended. Executors redact it, as they do a run's error.
    pub(super) last_error: Option<String>,
    /// The unit's claimable tasks that come first, up to [`POSITION_MAX`].
    pub(super) ahead: i64,
    pub(super) unit_max: i32,
    /// Free slots of the unit.
    pub(super) unit_room: i64,
    /// Free slots of the installation.
    pub(super) installation_room: i64,
    /// Launches that the rate limit allows now.
    pub(super) launch_room: i64,
    /// Set for a pool's task. `ahead` then counts the pool's tasks, and the installation's limits do not apply.
    pub(super) pool: Option<PoolFacts>,
}

/// The agents that a task waits for.
pub(super) struct PoolFacts {
    pub(super) name: String,
    /// The task's executor profile.
    pub(super) profile: Option<String>,
    pub(super) is_online: bool,
    pub(super) last_seen_at: Option<DateTime<Utc>>,
    /// Free slots of the online agents that have the profile. `None` if there is no such agent.
    pub(super) room: Option<i64>,
    /// The protocol version of an agent that has the profile and syncs, but gets no tasks.
    pub(super) other_protocol: Option<i64>,
}

/// What a task waits for.
pub(crate) struct Wait {
    /// Published as a run's `waiting_code`.
    pub(crate) code: &'static str,
    pub(crate) reason: String,
    /// The unit's tasks that come first; 0 unless the task waits for capacity.
    pub(crate) position: i64,
}

/// `None` if a worker is about to claim the task. Of several reasons, returns the one that usually lasts longest.
pub(super) fn explain(facts: &Facts) -> Option<Wait> {
    let wait = |code, reason: String| Wait { code, reason, position: 0 };
    let delay = facts.startup_reason.as_ref();
    let delay = delay.map(|why| wait("executor_delayed", format!("the executor has not started: {why}")));
    if facts.is_launching {
        return delay.or_else(|| Some(wait(STARTING, "the executor is starting".into())));
    }
    if let Some(freeze) = &facts.freeze {
        return Some(wait("freeze", format!("the business unit was frozen by {freeze}")));
    }
    if let Some(pause) = &facts.pause {
        return Some(wait("pause", format!("the installation is paused: {pause}")));
    }
    if let Some((code, reason)) = facts.pool.as_ref().and_then(unserved) {
        return Some(wait(code, reason));
    }
    if facts.due_seconds < 0.0 {
        let cause = facts.last_error.as_ref().and_then(|error| error.lines().next());
        let cause = cause.map(|line| format!(": {}", truncate(line, CAUSE_CHARS_MAX))).unwrap_or_default();
        let reason =
            format!("the next attempt starts after a delay, because the last did not complete{cause}");
        return delay.or_else(|| Some(wait("retry_backoff", reason)));
    }
    let is_overdue = facts.pool.is_none() && facts.due_seconds > UNCLAIMED_SECONDS_MAX;
    capacity(facts)
        .or(delay)
        .or_else(|| is_overdue.then(|| wait("worker", "no worker has claimed the task yet".into())))
}

/// Says that a pool is offline, and since when.
pub(crate) fn offline(pool: &str, last_seen_at: Option<DateTime<Utc>>) -> String {
    let contact =
        last_seen_at.map_or_else(|| "never".to_owned(), |at| at.format("%Y-%m-%d %H:%M UTC").to_string());
    format!("no agent of the pool `{pool}` is online (last contact: {contact})")
}

fn unserved(pool: &PoolFacts) -> Option<(&'static str, String)> {
    if let (None, Some(protocol)) = (pool.room, pool.other_protocol) {
        let reason = format!(
            "an agent of the pool `{}` uses protocol version {protocol}, but the server requires version {VERSION}; \
             install the server's release on the pool's agents",
            pool.name
        );
        return Some(("pool_version", reason));
    }
    if !pool.is_online {
        return Some(("pool_offline", offline(&pool.name, pool.last_seen_at)));
    }
    let (name, profile) = (&pool.name, pool.profile.as_ref().filter(|_| pool.room.is_none())?);
    Some((
        "pool_profile",
        format!("no online agent of the pool `{name}` has the executor profile `{profile}`"),
    ))
}

/// The tasks ahead count as started, so the reason stays the same between the end of a task and the next claim.
fn capacity(facts: &Facts) -> Option<Wait> {
    let room = facts.pool.as_ref().map_or(facts.installation_room, |pool| pool.room.unwrap_or(0));
    let (code, mut reason) = if facts.unit_room.min(room) > facts.ahead {
        if facts.pool.is_some() || facts.launch_room > facts.ahead {
            return None;
        }
        ("launch_rate", "the installation is at its launch rate limit".to_owned())
    } else if facts.unit_room <= room {
        ("unit_limit", format!("the business unit is at its executor limit of {}", facts.unit_max))
    } else if let Some(pool) = &facts.pool {
        ("pool_busy", format!("the agents of the pool `{}` are busy", pool.name))
    } else {
        ("installation_limit", "the installation is at its executor limit".to_owned())
    };
    if facts.ahead >= POSITION_MAX {
        reason.push_str(", and the queue is too long to count in full");
    }
    Some(Wait { code, reason, position: facts.ahead })
}

//! Sending messages to where units want them, and trying whether they arrive.

mod mail;
mod posts;

use std::time::Duration;

use plumbline_core::Deps;
use plumbline_core::delivery::notifications::tasks::{Delivery, Destination, open};
use plumbline_core::delivery::notifications::wait_after;
use plumbline_core::platform::adapters::web::WebError;
use plumbline_core::platform::config::ChannelTest;
use plumbline_core::platform::tasks::service::record_progress;
use plumbline_core::platform::tasks::{ClaimedTask, FailedAttempt};
use serde_json::{Value, json};

/// One message, from the first look at the host's name to the last answer. Short, because a dead host has this much of
/// one of its unit's places for short tasks.
const TIMEOUT: Duration = Duration::from_secs(10);
/// The field of a task's payload with the recipients that a retry leaves out.
const REACHED: &str = "reached_recipients";

/// Why a message has not arrived: a sentence for people, without a secret.
enum NotSent {
    /// Later it may.
    Later(String),
    /// The same, after this long.
    After(String, Duration),
    /// Whoever takes messages there will never take this one.
    Refused(String),
}

impl From<WebError> for NotSent {
    fn from(error: WebError) -> Self {
        match error {
            WebError::Refused(why) => Self::Refused(why),
            WebError::Unavailable(why) => Self::Later(why),
            WebError::Busy(why, wait) => Self::After(why, wait),
        }
    }
}

/// Tells one channel what became of a run. A channel that is set up no more is no failure.
pub(crate) async fn notify(deps: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
    let delivery = match open(deps, task).await? {
        Ok(delivery) => delivery,
        Err(why) => return Ok(json!({ "sent": false, "detail": why })),
    };
    let wait = |asked| wait_after(task.attempts, asked);
    let mut reached: Vec<String> = serde_json::from_value(task.payload[REACHED].clone()).unwrap_or_default();
    let sent = send(deps, &delivery, &mut reached).await;
    if sent.is_err() && !reached.is_empty() {
        record_progress(&deps.db, task.lease, &json!({ REACHED: reached })).await?;
    }
    match sent {
        Ok(()) => Ok(json!({ "sent": true })),
        Err(NotSent::Later(why)) => Err(FailedAttempt::RetryAfter(why, wait(None))),
        Err(NotSent::After(why, asked)) => Err(FailedAttempt::RetryAfter(why, wait(Some(asked)))),
        Err(NotSent::Refused(why)) => Err(FailedAttempt::Permanent(why)),
    }
}

/// A [`ChannelTest`]: sends a message, once.
pub(crate) async fn test(deps: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
    let detail = match open(deps, task).await? {
        Ok(delivery) => try_out(deps, &delivery).await.err(),
        Err(why) => Some(why),
    };
    Ok(json!(ChannelTest { ok: detail.is_none(), detail }))
}

/// Sends once; whatever goes wrong is the answer.
pub(crate) async fn try_out(deps: &Deps, delivery: &Delivery) -> Result<(), String> {
    let (NotSent::Later(why) | NotSent::After(why, _) | NotSent::Refused(why)) =
        match send(deps, delivery, &mut Vec::new()).await {
            Ok(()) => return Ok(()),
            Err(not_sent) => not_sent,
        };
    Err(why)
}

async fn send(deps: &Deps, delivery: &Delivery, reached: &mut Vec<String>) -> Result<(), NotSent> {
    match &delivery.to {
        Destination::SlackBot { token, body } => posts::slack(deps, token, body).await,
        Destination::Hook { url, body } => posts::hook(deps, url, body).await,
        Destination::Webhook { url, secret, body } => {
            posts::webhook(deps, delivery.id, url, secret.as_ref(), body).await
        }
        Destination::Mail(letter) => mail::send(deps, delivery.id, letter, reached).await,
    }
}

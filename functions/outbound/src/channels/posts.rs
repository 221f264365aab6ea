//! Messages that are posted.

use chrono::Utc;
use plumbline_core::Deps;
use plumbline_core::delivery::notifications::messages::webhook::signature;
use plumbline_core::platform::adapters::web::{self, Answer, Question, Reach, below};
use plumbline_core::platform::secrets::SecretText;
use serde::Deserialize;
use serde_json::Value;
use url::Url;
use uuid::Uuid;

use super::{NotSent, TIMEOUT};
use crate::asking::word;

/// Longest answer that is read. Nobody needs what it says.
const ANSWER_BYTES_MAX: usize = 64 << 10;

#[derive(Deserialize)]
struct SlackAnswer {
    ok: bool,
    error: Option<String>,
}

/// What Slack says when it is Slack that does not work.
const SLACK_AWAY: [&str; 5] =
    ["internal_error", "fatal_error", "service_unavailable", "request_timeout", "ratelimited"];

/// By the Web API, which says 200 also to what it refuses.
pub(super) async fn slack(deps: &Deps, token: &SecretText, body: &Value) -> Result<(), NotSent> {
    let url = below(&deps.endpoints.slack, &["chat.postMessage"])?;
    let answer = ask(deps, Question::json(&url, body).bearer(token)).await?;
    let said: SlackAnswer = serde_json::from_slice(&answer.body)
        .map_err(|_| NotSent::Later("cannot parse the response from Slack".into()))?;
    let error = said.error.as_deref().and_then(word).unwrap_or("no reason given");
    match said.ok {
        true => Ok(()),
        false if SLACK_AWAY.contains(&error) => Err(NotSent::Later(format!("Slack is unavailable: {error}"))),
        false => Err(NotSent::Refused(format!("Slack rejected the message: {error}"))),
    }
}

/// To an address that is itself the permission.
pub(super) async fn hook(deps: &Deps, url: &SecretText, body: &Value) -> Result<(), NotSent> {
    ask(deps, Question::json(&parsed(url)?, body)).await.map(drop)
}

/// To a program, which can check that it comes from here.
pub(super) async fn webhook(
    deps: &Deps,
    id: Uuid,
    url: &SecretText,
    secret: Option<&SecretText>,
    body: &Value,
) -> Result<(), NotSent> {
    let (url, text, timestamp) = (parsed(url)?, body.to_string(), Utc::now().timestamp());
    let event = body["event"].as_str().unwrap_or_default().to_owned();
    let signature = secret.map(|secret| signature(secret, timestamp, &text));
    let mut question = Question::json_text(&url, text.into())
        .header("x-plumbline-delivery", id.to_string().into())
        .header("x-plumbline-event", event.into())
        .header("x-plumbline-timestamp", timestamp.to_string().into());
    if let Some(signature) = signature {
        question = question.header("x-plumbline-signature", signature.into());
    }
    ask(deps, question).await.map(drop)
}

fn parsed(url: &SecretText) -> Result<Url, NotSent> {
    Url::parse(url).map_err(|_| NotSent::Refused("the configured webhook URL is invalid; update it".into()))
}

async fn ask(deps: &Deps, question: Question<'_>) -> Result<Answer, NotSent> {
    let reach = Reach::of(deps, TIMEOUT, ANSWER_BYTES_MAX);
    let host = question.host().to_owned();
    let answer = web::ask(question, reach).await?;
    if answer.status.is_success() {
        return Ok(answer);
    }
    // Slack's webhooks respond with a code such as `channel_is_archived`. Other text could quote the message.
    let is_code =
        |code: &&str| code.contains('_') && code.bytes().all(|b| b.is_ascii_lowercase() || b == b'_');
    let code = str::from_utf8(&answer.body).ok().and_then(word).filter(is_code);
    let code = code.map(|code| format!(": {code}")).unwrap_or_default();
    Err(NotSent::Refused(format!("{host} rejected the message ({}){code}", answer.status)))
}

//! Trying what a unit has set up for Slack and Infracost.

use plumbline_core::Deps;
use plumbline_core::delivery::notifications::tasks::open;
use plumbline_core::platform::adapters::web::{Answer, Question, below};
use plumbline_core::platform::config::tasks::{open_infracost_key, open_slack_token};
use plumbline_core::platform::config::{InfracostTest, SlackTest};
use plumbline_core::platform::secrets::SecretText;
use plumbline_core::platform::tasks::{ClaimedTask, FailedAttempt};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::asking::{Asker, Failed, read, word};
use crate::channels;

#[derive(Deserialize)]
struct SlackAnswer {
    ok: bool,
    error: Option<String>,
    team: Option<String>,
    user: Option<String>,
}

/// A [`SlackTest`]: asks Slack who the bot is, and sends a message to where messages go.
pub(crate) async fn slack(deps: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
    let channel = open(deps, task).await?;
    let bot = match open_slack_token(deps, task).await? {
        Ok(token) => ask_slack(deps, &token).await.map(|answer| (answer.team, answer.user)),
        // An incoming webhook needs no bot.
        Err(_) if channel.is_ok() => Ok((None, None)),
        Err(why) => Err(Failed(why)),
    };
    let (ok, detail) = match (&bot, channel) {
        (Ok(_), Ok(delivery)) => {
            let failure = channels::try_out(deps, &delivery).await.err();
            (failure.is_none(), failure)
        }
        // A bot without a channel is fine so far.
        (Ok(_), Err(why)) => (true, Some(format!("no test message was sent: {why}"))),
        (Err(Failed(why)), _) => (false, Some(why.clone())),
    };
    let (team_name, bot_name) = bot.unwrap_or_default();
    Ok(json!(SlackTest { ok, detail, team_name, bot_name }))
}

async fn ask_slack(deps: &Deps, token: &SecretText) -> Result<SlackAnswer, Failed> {
    let asker = Asker::new(deps);
    let url = below(&deps.endpoints.slack, &["auth.test"])?;
    let answer = asker.ask(Question::form(&url, &[]).bearer(token)).await?;
    let said: SlackAnswer = read("Slack", &answer)?;
    if said.ok {
        return Ok(said);
    }
    let error = said.error.as_deref().and_then(word).unwrap_or("no reason given");
    Err(Failed(format!("Slack rejected the bot token: {error}")))
}

/// An [`InfracostTest`]: asks for no price at all.
pub(crate) async fn infracost(deps: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
    let found = match open_infracost_key(deps, task).await? {
        Ok(key) => ask_infracost(deps, key).await,
        Err(why) => Err(Failed(why)),
    };
    let detail = found.err().map(|Failed(why)| why);
    Ok(json!(InfracostTest { ok: detail.is_none(), detail }))
}

async fn ask_infracost(deps: &Deps, key: SecretText) -> Result<(), Failed> {
    let asker = Asker::new(deps);
    let url = below(&deps.endpoints.infracost, &["graphql"])?;
    let nothing = json!([{ "query": "query { __typename }", "variables": {} }]);
    let question = Question::json(&url, &nothing);
    // The Infracost CLI chooses the header in the same way, so the test authenticates as runs do.
    let question =
        if key.starts_with("ics") { question.bearer(&key) } else { question.header("x-api-key", key) };
    match asker.ask(question).await? {
        Answer { status, body } if status.is_success() => {
            let is_list = serde_json::from_slice::<Vec<Value>>(&body).is_ok();
            if is_list { Ok(()) } else { Err(Failed("cannot parse the response from Infracost".into())) }
        }
        Answer { status, .. } if [401, 403].contains(&status.as_u16()) => {
            Err(Failed(format!("Infracost rejected the API key ({status})")))
        }
        Answer { status, .. } => Err(Failed(format!("Infracost returned {status}"))),
    }
}

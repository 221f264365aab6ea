//! Which news is told, to whom, and when a channel that does not answer is tried again.

use std::time::Duration;

use super::redaction::redact;
use super::{Channel, Encryption, Event, News};
use crate::delivery::runs::{EndReason, RunStatus};
use crate::formats::notices::Notices;
use crate::platform::config::{Setting, registry as keys};

/// Longest text of an error in a message, in characters.
const ERROR_CHARS_MAX: usize = 600;
/// The waits after each failed attempt but the last, in seconds. Together almost four hours: a channel that was away for a
/// morning still gets its messages.
const WAIT_SECONDS: [u64; 7] = [10, 60, 300, 900, 1800, 3600, 7200];
/// Longest time that a receiver may ask us to stay away.
const RETRY_AFTER_MAX: Duration = Duration::from_secs(7200);

impl News<'_> {
    /// What channels are told; `None` if it has been told already, or is nothing that anybody waits for.
    pub(super) fn event(&self) -> Option<Event> {
        match self {
            Self::AwaitingApproval => Some(Event::AwaitingApproval),
            Self::AutoApproved => Some(Event::AutoApproved),
            Self::Drifted => Some(Event::Drifted),
            // The approval said it in the same moment.
            Self::Ended { to: RunStatus::Applied, reason: Some(EndReason::NoChanges), .. } => None,
            Self::Ended { to, .. } => match to {
                RunStatus::Applied => Some(Event::Applied),
                RunStatus::Failed => Some(Event::Failed),
                RunStatus::Cancelled => Some(Event::Cancelled),
                RunStatus::Pending
                | RunStatus::Running
                | RunStatus::Planning
                | RunStatus::Planned
                | RunStatus::AwaitingApproval
                | RunStatus::Applying => None,
            },
        }
    }
}

/// The groups of settings that configure a channel. Every setting of one group must be set.
pub(super) fn needs(channel: Channel) -> &'static [&'static [&'static Setting]] {
    match channel {
        Channel::Slack => {
            const { &[&[&keys::SLACK_BOT_TOKEN, &keys::SLACK_CHANNEL_ID], &[&keys::SLACK_WEBHOOK_URL]] }
        }
        Channel::Teams => const { &[&[&keys::TEAMS_WEBHOOK_URL]] },
        Channel::Smtp => const { &[&[&keys::SMTP_HOST, &keys::SMTP_FROM, &keys::SMTP_TO]] },
        Channel::Webhook => const { &[&[&keys::NOTIFICATION_WEBHOOK_URL]] },
    }
}

/// The setting that lists the events of a channel.
pub(super) fn events(channel: Channel) -> &'static Setting {
    match channel {
        Channel::Slack => &keys::SLACK_EVENTS,
        Channel::Teams => &keys::TEAMS_EVENTS,
        Channel::Smtp => &keys::SMTP_EVENTS,
        Channel::Webhook => &keys::NOTIFICATION_EVENTS,
    }
}

/// Every setting that says whether a channel is told.
pub(super) fn asked_settings() -> Vec<&'static Setting> {
    let required = Channel::ALL.iter().flat_map(|channel| needs(*channel).iter().copied().flatten().copied());
    required.chain(Channel::ALL.iter().copied().map(events)).collect()
}

/// Whether an event is one of a setting's words.
pub(super) fn is_wanted(events: &str, event: Event) -> bool {
    events.split(',').any(|word| word.trim() == event.as_str())
}

/// A directory as people know it: account and region have their own places in a message. `None` for the root.
pub(super) fn leaf_path(working_dir: &str, account: &str, region: &str) -> Option<String> {
    let without = |path: &str, folder: &str| {
        let rest = path.strip_prefix(folder)?;
        if rest.is_empty() { Some(String::new()) } else { rest.strip_prefix('/').map(str::to_owned) }
    };
    let path =
        without(working_dir, &["account-", account].concat()).unwrap_or_else(|| working_dir.to_owned());
    let path = without(&path, region).unwrap_or(path);
    (!matches!(path.as_str(), "" | ".")).then_some(path)
}

/// The beginning of an error, without what looks like a secret.
pub(super) fn excerpt(error: &str) -> String {
    let clean = redact(error);
    match clean.char_indices().nth(ERROR_CHARS_MAX) {
        None => clean,
        Some((end, _)) => [&clean[..end], "…"].concat(),
    }
}

/// The field of a task's payload that holds what a rule decided about the run.
pub(super) const RULE_DECISION: &str = "rule_decision";

/// The field of a task's payload that holds [`first_notices`].
pub(super) const RUN_NOTICES: &str = "run_notices";

/// The first notices of a run as a message may carry them: without details, and without what looks like a secret.
pub(super) fn first_notices(all: Notices) -> Notices {
    const NOTICES_MAX: usize = 5;
    let Notices { mut notices, notices_omitted } = all.without_details();
    let rest = notices.split_off(NOTICES_MAX.min(notices.len()));
    Notices {
        notices: notices.into_iter().map(|notice| notice.map_text(|text| excerpt(&text))).collect(),
        notices_omitted: rest.iter().fold(notices_omitted, |sum, notice| sum.saturating_add(notice.count)),
    }
}

/// How long a message waits after a failed attempt; `asked` is what the receiver wishes, who is believed within bounds.
pub fn wait_after(attempts: i32, asked: Option<Duration>) -> Duration {
    let failed = usize::try_from(attempts.saturating_sub(1)).unwrap_or(0).min(WAIT_SECONDS.len() - 1);
    let own = Duration::from_secs(WAIT_SECONDS[failed]);
    own.max(asked.unwrap_or_default().min(RETRY_AFTER_MAX))
}

/// How a host that takes mail is spoken to at a port.
pub(crate) fn encryption_at(port: u16) -> Encryption {
    match port {
        25 => Encryption::IfOffered,
        465 => Encryption::Tls,
        _ => Encryption::StartTls,
    }
}

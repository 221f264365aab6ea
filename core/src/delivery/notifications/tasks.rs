//! What the queued task of a message needs: the message as its channel takes it, and where it goes. The function that
//! does it only sends.

use serde_json::Value;
use uuid::Uuid;

use super::messages::{Message, mail, slack, teams, webhook};
use super::{Channel, Encryption, Errand, encryption_at, rules, store};
use crate::Deps;
use crate::formats::notices::Notices;
use crate::platform::config::{self, Setting, Values, registry as keys};
use crate::platform::secrets::{SealError, SecretText};
use crate::platform::tasks::service::database;
use crate::platform::tasks::{ClaimedTask, FailedAttempt};

/// A message that is ready to go, and what lets it in where it goes.
pub struct Delivery {
    /// The same at every attempt.
    pub id: Uuid,
    /// Where and what.
    pub to: Destination,
}

/// Where a message goes, and what it is there.
pub enum Destination {
    /// A channel in Slack, by the unit's bot.
    SlackBot {
        /// The bot's token.
        token: SecretText,
        /// What `chat.postMessage` takes.
        body: Value,
    },
    /// Whoever gave this address out: Slack or Teams.
    Hook {
        /// The address; whoever has it may post there.
        url: SecretText,
        /// What is posted.
        body: Value,
    },
    /// A program of the unit's own.
    Webhook {
        /// Its address.
        url: SecretText,
        /// What signs the body; without it nothing does.
        secret: Option<SecretText>,
        /// What is posted.
        body: Value,
    },
    /// A host that takes mail.
    Mail(Box<Letter>),
}

/// A mail and the host that takes it.
pub struct Letter {
    /// The host's name or address.
    pub host: String,
    /// Its port.
    pub port: u16,
    /// How it is spoken to.
    pub encryption: Encryption,
    /// More authorities for its certificate, in PEM.
    pub authorities: Option<String>,
    /// Who signs in, and with what.
    pub login: Option<(String, SecretText)>,
    /// Replaces `login`.
    pub oauth: Option<SmtpOAuth>,
    /// Who it is from.
    pub from: String,
    /// Whom it is for.
    pub to: Vec<String>,
    /// One line.
    pub subject: String,
    /// Plain text.
    pub text: String,
}

/// A Microsoft Entra application that signs in to a mailbox with the client credentials grant.
pub struct SmtpOAuth {
    /// The mailbox's address.
    pub mailbox: String,
    /// The application's tenant.
    pub tenant_id: String,
    /// The application's ID.
    pub client_id: String,
    /// The application's secret.
    pub client_secret: SecretText,
}

static SMTP_OAUTH: [&Setting; 3] =
    [&keys::SMTP_OAUTH_TENANT_ID, &keys::SMTP_OAUTH_CLIENT_ID, &keys::SMTP_OAUTH_CLIENT_SECRET];

/// What a message is made of, whatever its channel.
struct Said {
    id: Uuid,
    message: Message,
    for_programs: Value,
}

/// The message of a task and its current destination. `Ok(Err(_))` explains why it cannot be sent: the
/// business unit's channel was removed or is unusable.
pub async fn open(deps: &Deps, task: &ClaimedTask) -> Result<Result<Delivery, String>, FailedAttempt> {
    let errand: Errand = serde_json::from_value(task.payload.clone())
        .map_err(|_| FailedAttempt::Permanent("the notification task has an invalid payload".into()))?;
    let said = say(deps, task, &errand).await?;
    let channel = errand.integration;
    let mut settings: Vec<&'static Setting> =
        rules::needs(channel).iter().copied().flatten().copied().collect();
    settings.extend(match channel {
        Channel::Slack | Channel::Teams => &[][..],
        Channel::Smtp => {
            const { &[&keys::SMTP_PORT, &keys::SMTP_USERNAME, &keys::SMTP_PASSWORD, &keys::SMTP_AUTHORITIES] }
        }
        Channel::Webhook => const { &[&keys::NOTIFICATION_SECRET] },
    });
    if matches!(channel, Channel::Smtp) {
        settings.extend(SMTP_OAUTH);
    }
    let conn = deps.db.conn().await.map_err(database)?;
    let values = config::service::of_unit(&conn, task.business_unit_id, &settings).await.map_err(database)?;
    let set = Set { deps, values };
    Ok(match set.destination(channel, said) {
        Ok(delivery) => Ok(delivery),
        Err(Unset::Missing) => Err(missing(channel)),
        Err(Unset::PartialOAuth) => {
            Err(format!("set all or none of {}", SMTP_OAUTH.map(|setting| setting.name).join(", ")))
        }
        Err(Unset::Seal(SealError::Unreadable(why))) => {
            Err(format!("cannot decrypt the channel's settings ({why}); set them again"))
        }
        Err(Unset::Seal(SealError::Key(error))) => return Err(FailedAttempt::Permanent(error.to_string())),
    })
}

async fn say(deps: &Deps, task: &ClaimedTask, errand: &Errand) -> Result<Said, FailedAttempt> {
    if let Some(notice) = &errand.service_notice {
        let message = Message::of_service(notice, &deps.public_url);
        return Ok(Said {
            id: notice.id,
            message,
            for_programs: webhook::render_service(notice, &deps.public_url),
        });
    }
    let conn = deps.db.conn().await.map_err(database)?;
    let Some(notice) = &errand.notice else {
        let (id, unit) = (task.lease.task_id.into(), task.business_unit_id);
        let slug = store::slug(&conn, unit).await.map_err(database)?;
        let message = Message::test(&slug, &deps.public_url);
        return Ok(Said { id, message, for_programs: webhook::render_test(id, &slug) });
    };
    let name = match notice.run.triggered_by {
        Some(user) => {
            let name = store::name(&conn, user).await.map_err(database)?;
            Some(name.unwrap_or_else(|| "a deleted user".into()))
        }
        None => None,
    };
    let (name, url) = (name.as_deref(), &*deps.public_url);
    let (mut message, mut for_programs) =
        (Message::of(notice, name, url), webhook::render(notice, name, url));
    if let Ok(run_notices) = serde_json::from_value::<Notices>(task.payload[rules::RUN_NOTICES].clone()) {
        message.add_notices(&run_notices);
        webhook::add_notices(&mut for_programs, &run_notices);
    }
    if let Ok(decision) = serde_json::from_value(task.payload[rules::RULE_DECISION].clone()) {
        message.add_decision(notice, &decision);
        webhook::add_decision(&mut for_programs, &decision);
    }
    if notice.run.branch == crate::formats::uploads::BRANCH
        && let Some(upload) = store::find_upload(&conn, notice.run.id).await.map_err(database)?
    {
        message.add_upload(&upload);
        webhook::add_upload(&mut for_programs, &upload);
    }
    Ok(Said { id: notice.id, message, for_programs })
}

/// Why a channel cannot be used.
enum Unset {
    Missing,
    PartialOAuth,
    Seal(SealError),
}

impl From<SealError> for Unset {
    fn from(error: SealError) -> Self {
        Self::Seal(error)
    }
}

fn missing(channel: Channel) -> String {
    let group = |all: &&[&Setting]| all.iter().map(|setting| setting.name).collect::<Vec<_>>().join(", ");
    let groups: Vec<String> = rules::needs(channel).iter().map(group).collect();
    format!("the channel is not configured; set {}", groups.join(", or "))
}

/// What the unit has set of one channel.
struct Set<'d> {
    deps: &'d Deps,
    values: Values,
}

impl Set<'_> {
    fn destination(&self, channel: Channel, said: Said) -> Result<Delivery, Unset> {
        let Said { id, message, for_programs } = said;
        let to = match channel {
            Channel::Slack => self.slack(slack::render(&message, id))?,
            Channel::Teams => {
                let url = self.secret(&keys::TEAMS_WEBHOOK_URL)?.ok_or(Unset::Missing)?;
                Destination::Hook { url, body: teams::render(&message, id) }
            }
            Channel::Smtp => Destination::Mail(Box::new(self.letter(&message)?)),
            Channel::Webhook => Destination::Webhook {
                url: self.secret(&keys::NOTIFICATION_WEBHOOK_URL)?.ok_or(Unset::Missing)?,
                secret: self.secret(&keys::NOTIFICATION_SECRET)?,
                body: for_programs,
            },
        };
        Ok(Delivery { id, to })
    }

    fn smtp_oauth(&self, from: &str) -> Result<Option<SmtpOAuth>, Unset> {
        let [tenant_id, client_id, client_secret] = SMTP_OAUTH;
        match (self.text(tenant_id), self.text(client_id), self.secret(client_secret)?) {
            (None, None, None) => Ok(None),
            (Some(tenant_id), Some(client_id), Some(client_secret)) => {
                let mailbox = self.text(&keys::SMTP_USERNAME).unwrap_or_else(|| from.to_owned());
                Ok(Some(SmtpOAuth { mailbox, tenant_id, client_id, client_secret }))
            }
            _ => Err(Unset::PartialOAuth),
        }
    }

    /// The bot, or the incoming webhook where there is none.
    fn slack(&self, mut body: Value) -> Result<Destination, Unset> {
        let bot = self.secret(&keys::SLACK_BOT_TOKEN)?.zip(self.text(&keys::SLACK_CHANNEL_ID));
        if let Some((token, channel)) = bot {
            body["channel"] = channel.into();
            return Ok(Destination::SlackBot { token, body });
        }
        let url = self.secret(&keys::SLACK_WEBHOOK_URL)?.ok_or(Unset::Missing)?;
        Ok(Destination::Hook { url, body })
    }

    fn letter(&self, message: &Message) -> Result<Letter, Unset> {
        let port = self.values.integer(&keys::SMTP_PORT, &self.deps.limits);
        let port = u16::try_from(port).map_err(|_| Unset::Missing)?;
        let to = self.text(&keys::SMTP_TO).ok_or(Unset::Missing)?;
        let from = self.text(&keys::SMTP_FROM).ok_or(Unset::Missing)?;
        Ok(Letter {
            host: self.text(&keys::SMTP_HOST).ok_or(Unset::Missing)?,
            port,
            encryption: encryption_at(port),
            authorities: self.text(&keys::SMTP_AUTHORITIES),
            login: self.text(&keys::SMTP_USERNAME).zip(self.secret(&keys::SMTP_PASSWORD)?),
            oauth: self.smtp_oauth(&from)?,
            from,
            to: to.split(',').map(|one| one.trim().to_owned()).collect(),
            subject: mail::subject(message),
            text: mail::text(message),
        })
    }

    fn text(&self, setting: &Setting) -> Option<String> {
        self.values.text(setting, &self.deps.limits)
    }

    fn secret(&self, setting: &Setting) -> Result<Option<SecretText>, SealError> {
        self.values.secret(setting, &self.deps.keys)
    }
}

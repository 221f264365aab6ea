//! The part of a repository sync that calls the forge's API, in `outbound`.
//!
//! A poll of an idle repository makes one conditional request, which GitHub does not count against the quota. With a
//! GitHub App it makes none; see `activity`.

use serde::{Deserialize, Serialize};

use super::{activity, quotas};
use crate::delivery::pull_requests::ListedPull;
use crate::delivery::repositories::access::{Access, Client, interrupted};
use crate::delivery::repositories::store::Stored;
use crate::platform::config::{self, registry};
use crate::platform::tasks::ClaimedTask;
use crate::targets::forges::{Forge, ForgeError};

pub(super) const NO_PULL_REQUESTS: &str = "the repository is readable, but the forge does not list its pull requests; check that it has a commit and that \
     pull requests are enabled";

/// Why a sync runs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Origin {
    Poll,
    /// `plumb repo connect` or `plumb repo sync`.
    Request,
    /// A webhook delivery, or a change within Plumbline.
    Event,
}

impl Origin {
    pub(super) fn of(task: &ClaimedTask) -> Self {
        if task.payload["is_poll"] == true {
            Self::Poll
        } else if task.payload.get("webhook_url").is_some() {
            Self::Request
        } else {
            Self::Event
        }
    }
}

/// What the forge reported.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Reported {
    /// Recently updated pull requests; `None` if the repository has no forge or no opted-in workspace.
    pub(super) listing: Option<Result<Vec<ListedPull>, String>>,
    /// Covers `listing`, and must be stored only with it.
    pub(super) etag: Option<String>,
    /// `listing` is an error because the poll was held back.
    pub(super) is_held: bool,
    pub(super) webhook_error: Option<String>,
    /// `None` if it was not requested, or the request failed.
    pub(super) is_private: Option<bool>,
    /// The forge rejected the listing, as it does at a repository's old path.
    #[serde(skip)]
    pub(super) is_rejected: bool,
    /// The repository exists but its pull requests do not, as on Gitea for some seconds after the first push.
    #[serde(skip)]
    pub(super) lacks_pull_requests: bool,
}

/// Registers the webhook if the task names one, and lists pull requests if `lists` is set.
pub(super) async fn read(access: Access<'_>, stored: &Stored, lists: bool) -> (Reported, Option<Client>) {
    let (deps, origin) = (access.deps, Origin::of(access.task));
    let webhook_url = access.task.payload["webhook_url"].as_str();
    let mut reported = Reported::default();
    let failed = |why: String, is_held: bool| {
        let webhook_error = webhook_url.map(|_| why.clone());
        (Reported { listing: lists.then_some(Err(why)), is_held, webhook_error, ..Reported::default() }, None)
    };
    if !lists && webhook_url.is_none() && !stored.awaits_visibility {
        return (reported, None);
    }
    let client = match open(access, origin).await {
        Ok(Ok(client)) => client,
        Ok(Err(hold)) => return failed(hold, true),
        Err(error) => return failed(error.to_string(), false),
    };
    if let Some(url) = webhook_url {
        let registered = register(access, &*client.forge, url).await;
        reported.webhook_error = client.settle(deps, registered).await.err().map(|error| error.to_string());
    }
    let listed = if lists { Some(list(access, &client, stored).await) } else { None };
    let is_missing = matches!(listed, Some(Err(ForgeError::NotFound(_))));
    if origin == Origin::Request || stored.awaits_visibility || is_missing {
        let is_private = client.forge.is_private().await;
        reported.is_private = client.settle(deps, is_private).await.ok();
    }
    reported.is_rejected = is_missing || matches!(listed, Some(Err(ForgeError::Refused(_))));
    reported.lacks_pull_requests = is_missing && reported.is_private.is_some();
    reported.listing = match listed {
        None => None,
        Some(Ok((listed, etag))) => {
            reported.etag = etag;
            Some(Ok(listed))
        }
        Some(Err(_)) if reported.lacks_pull_requests => Some(Err(NO_PULL_REQUESTS.into())),
        Some(Err(error)) => Some(Err(error.to_string())),
    };
    (reported, Some(client))
}

/// The forge's API, or why this poll must not use it.
async fn open(access: Access<'_>, origin: Origin) -> Result<Result<Client, String>, ForgeError> {
    let (credential, url) = access.api_credential().await?;
    if origin == Origin::Poll
        && let Some(hold) = quotas::find_hold(access.deps, credential.shown.id).await.map_err(interrupted)?
    {
        return Ok(Err(hold));
    }
    access.connect(&credential, &url).await.map(Ok)
}

/// The updated pull requests and their ETag.
async fn list(
    access: Access<'_>,
    client: &Client,
    stored: &Stored,
) -> Result<(Vec<ListedPull>, Option<String>), ForgeError> {
    if client.is_app
        && Origin::of(access.task) == Origin::Poll
        && activity::is_idle(access.deps, client, stored).await.map_err(interrupted)?
    {
        return Ok((Vec::new(), stored.pull_requests_etag.clone()));
    }
    let listing = client.forge.poll(stored.pull_requests_since, stored.pull_requests_etag.as_deref()).await;
    let listing = client.settle(access.deps, listing).await?;
    if let Some(quota) = listing.quota {
        quotas::hold_if_low(access.deps, client.credential, quota).await.map_err(interrupted)?;
    }
    Ok((listing.pulls.iter().map(ListedPull::of).collect(), listing.etag))
}

async fn register(access: Access<'_>, forge: &dyn Forge, url: &str) -> Result<(), ForgeError> {
    let (deps, setting) = (access.deps, &registry::WEBHOOK_SECRET);
    let conn = deps.db.conn().await.map_err(interrupted)?;
    let values = config::service::of_unit(&conn, access.repository.business_unit_id, &[setting]).await;
    drop(conn);
    match values.map_err(interrupted)?.secret(setting, &deps.keys) {
        Ok(Some(secret)) => forge.ensure_webhook(url, secret.expose()).await,
        Ok(None) | Err(_) => {
            Err(ForgeError::Refused("the business unit has no usable webhook secret".into()))
        }
    }
}

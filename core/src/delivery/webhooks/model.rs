//! A webhook request, the facts that are read from it, and the response.

use serde::Serialize;

use crate::delivery::repositories::DeliveryVerdict;
use crate::formats::forges::ForgeKind;

/// Largest accepted body. Lambda limits the whole request event to 6 MiB.
pub const BODY_BYTES_MAX: usize = 5 * 1024 * 1024;

/// A request as it arrived. It has no `Debug`, because GitLab sends the secret in a header.
#[derive(Clone, Copy)]
pub struct RawDelivery<'a> {
    /// The forge that the route names. Headers cannot identify it: Forgejo and Gitea also send GitHub's.
    pub forge: ForgeKind,
    /// Header names in lower case, with their values.
    pub headers: &'a [(&'a str, &'a [u8])],
    /// The exact bytes that were signed.
    pub body: &'a [u8],
}

impl<'a> RawDelivery<'a> {
    /// The value of the first of `names` that is present, even if it is empty or invalid.
    pub(super) fn header(&self, names: &[&str]) -> Option<&'a [u8]> {
        let headers = self.headers;
        let found = names.iter().find_map(|wanted| headers.iter().find(|(name, _)| name == wanted));
        found.map(|(_, value)| *value)
    }
}

/// The facts of a delivery. Every text is bounded and free of control characters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Payload {
    /// The forge's ID of the delivery, or a digest of the body if there is no usable ID.
    pub delivery_key: String,
    /// The forge's name of the event.
    pub event: String,
    /// The keys of the repository's clone, SSH and web URLs, in that order, after its former keys if the event
    /// announces a move. Empty only if the event is irrelevant.
    pub repository_keys: Vec<String>,
    /// What may have changed.
    pub hint: Hint,
}

/// What a delivery says may have changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Hint {
    /// A branch has a new tip.
    Push(Push),
    /// GitHub's merge queue changed, or the repository was renamed or transferred. Both need a repository sync.
    MergeQueue,
    /// The pull request with this number changed or has a new command.
    PullRequest(i64),
    /// Nothing that needs a sync.
    Irrelevant {
        /// Why, for the delivery log.
        reason: &'static str,
        /// The pull request, if the event is about one.
        pull_request_number: Option<i64>,
    },
}

impl Hint {
    /// The pull request that the event is about, whether or not it needs a sync.
    pub fn pull_request_number(&self) -> Option<i64> {
        match self {
            Self::PullRequest(number) => Some(*number),
            Self::Irrelevant { pull_request_number, .. } => *pull_request_number,
            Self::Push(_) | Self::MergeQueue => None,
        }
    }

    /// `None` unless the event is a push to a branch.
    pub fn push(&self) -> Option<&Push> {
        match self {
            Self::Push(push) => Some(push),
            Self::MergeQueue | Self::PullRequest(_) | Self::Irrelevant { .. } => None,
        }
    }
}

/// A push that created or moved a branch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Push {
    /// The branch, without `refs/heads/`.
    pub branch: String,
    /// The new tip, in lower case.
    pub commit_sha: String,
    /// The numeric ID of the account that pushed; `None` if the payload has no valid ID.
    pub sender_id: Option<i64>,
}

/// Why a request is not an event of its forge. It never quotes the request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum MalformedPayload {
    /// The event header is unusable.
    #[error("the header that names the event is missing or invalid")]
    Event,
    /// The body is unusable.
    #[error("the body must be a JSON object, or a form with a JSON object in the field `payload`")]
    Body,
    /// A field that the event needs is unusable.
    #[error("the field `{0}` is missing or invalid")]
    Field(&'static str),
}

/// The response to an accepted delivery. Forges show it in their delivery logs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Receipt {
    /// `queued` or `ignored`.
    pub verdict: DeliveryVerdict,
    /// Why a sync was or was not queued.
    pub reason: String,
}

//! What the server or the way to it can answer instead of what was asked, as sentences for a tired person.

use std::time::Duration;

use serde::Deserialize;
use serde_json::{Map, Value};

/// A problem document (RFC 9457).
#[derive(Clone, Debug, Default, Deserialize)]
pub(crate) struct Problem {
    /// `urn:plumbline:problem:<slug>`.
    #[serde(default, rename = "type")]
    pub kind: String,
    /// A short sentence about this kind of problem.
    #[serde(default)]
    pub title: String,
    /// The HTTP status.
    #[serde(default)]
    pub status: u16,
    /// What is the matter this time.
    #[serde(default)]
    pub detail: String,
    /// Facts for programs.
    #[serde(flatten)]
    pub facts: Map<String, Value>,
}

impl Problem {
    /// The last part of its type.
    pub(crate) fn slug(&self) -> &str {
        self.kind.rsplit(':').next().unwrap_or_default()
    }

    fn sentence(&self) -> String {
        match (self.detail.trim(), self.title.trim()) {
            ("", "") => format!("the server returned HTTP {}", self.status),
            ("", title) => title.to_owned(),
            (detail, _) => detail.to_owned(),
        }
    }

    fn next_step(&self) -> &'static str {
        match (self.slug(), self.status) {
            ("unit-required", _) => {
                "Select a business unit with --business-unit SLUG or PLUMB_BUSINESS_UNIT."
            }
            ("access-unconfirmed", _) => "To confirm it, run the command again with --confirm-access.",
            ("invalid-field", _)
                if self.facts.get("field").is_some_and(|field| field == "confirm_windows") =>
            {
                "Add the hours to the other rule with --other-hours, or run the command again with --confirm-windows."
            }
            ("workspace-exists", _) => {
                "To deploy the same directory again, pass another --environment, --terraform-workspace or --var-file."
            }
            ("target-ambiguous", _) => "Select the target with --to WORKSPACE.",
            ("stale-plan", _) => {
                "The state has changed since this plan was created. Plan again: plumb run apply WORKSPACE"
            }
            ("workspace-blocked", _) => {
                "See the cause: plumb workspace show WORKSPACE; after fixing it: plumb workspace unblock WORKSPACE --note TEXT"
            }
            ("workspace-locked", _) => {
                "Ask the lock holder or an admin to unlock the workspace: plumb unlock WORKSPACE"
            }
            ("digest-mismatch", _) => {
                "The plan has changed since you reviewed it. Review it again: plumb run show RUN"
            }
            ("state-not-recovered", _) => "To continue without that state, add --discard-newer-state.",
            ("state-too-large", _) => {
                "Use `plumb tf WORKSPACE -- apply` or `plumb state push`, which support states of any size."
            }
            ("plan-expired", _) => "Plan again: plumb run apply WORKSPACE",
            ("too-many-waiting", _) => {
                "List pending runs: plumb run list --status pending; cancel one: plumb run cancel RUN"
            }
            ("instance-status", _) => "Check the instance's status and events: plumb instance status ID",
            ("wrong-credentials" | "details-expired", _) => "",
            ("password-change-required", _) => "Change it: plumb password",
            (_, 401) => "Sign in: plumb login",
            (_, 403) if self.facts.contains_key("grantable") => "Ask an admin for a grant.",
            (_, 403) => {
                "Check your roles with `plumb whoami`, or select another --business-unit SLUG. An API key is limited by \
                 its capability, and by its owner's current role."
            }
            (_, 404) => "Check the ID. If it belongs to another business unit, pass --business-unit SLUG.",
            (_, 409) => "Check the current status with the matching `show` command, then try again.",
            (_, 412) => "The resource was modified concurrently. Run the command again.",
            (_, 413) => "Reduce the size of the request.",
            (_, 429) => "Too many requests; wait a moment, then try again.",
            (_, 503) => "The server is temporarily unavailable; try again in a moment.",
            (_, 500..) => "Ask the server's operator to check its log at the time of this error.",
            _ => "",
        }
    }
}

/// Why a call gave no answer to work with.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ApiError {
    /// The server refused.
    #[error("{}", .0.sentence())]
    Problem(Box<Problem>),
    /// Nothing came back.
    #[error("cannot reach {server}: {cause}")]
    Unreachable {
        /// The server's address.
        server: String,
        /// In words, without the address.
        cause: String,
    },
    /// The session is over, or there never was one.
    #[error("you are not signed in to {server}")]
    SignedOut {
        /// The server's address.
        server: String,
    },
    /// Something answered that is not a Plumbline server.
    #[error("{server} returned HTTP {status} and does not appear to be a Plumbline server")]
    NotPlumbline {
        /// The server's address.
        server: String,
        /// The HTTP status.
        status: u16,
    },
    /// API Gateway got no response from the server's function.
    #[error(
        "API Gateway returned HTTP 500: the server is at its AWS Lambda concurrency limit, or has crashed"
    )]
    Gateway,
    /// A redirect that would give up encryption, or leads nowhere.
    #[error("{server} redirected the download to an insecure or invalid URL")]
    BadRedirect {
        /// The server's address.
        server: String,
    },
}

impl ApiError {
    /// What to do next; empty if nothing helps.
    pub(crate) fn next_step(&self) -> String {
        match self {
            Self::Problem(problem) => problem.next_step().into(),
            Self::Unreachable { server, .. } => format!(
                "Check that the server is running and that its URL is {server} (--server, PLUMB_SERVER). \
                 Behind a proxy, check HTTPS_PROXY and NO_PROXY. For a private CA, set SSL_CERT_FILE."
            ),
            Self::SignedOut { server } => format!("Sign in: plumb login --server {server}"),
            Self::NotPlumbline { .. } => "Check the server URL in --server or PLUMB_SERVER.".into(),
            Self::Gateway => "Check whether the command took effect before you run it again.".into(),
            Self::BadRedirect { .. } => {
                "Ask the server's operator to check that its public URLs use HTTPS.".into()
            }
        }
    }

    /// Facts of a problem document that a person can use, as `name: value`.
    pub(crate) fn facts(&self) -> Vec<String> {
        let Self::Problem(problem) = self else { return Vec::new() };
        problem
            .facts
            .iter()
            .filter(|(name, _)| {
                !matches!(name.as_str(), "instance" | "required_role" | "grantable" | "selectors")
            })
            .filter_map(|(name, value)| match value {
                Value::String(text) => Some(format!("{name}: {text}")),
                Value::Null => None,
                Value::Object(_) | Value::Array(_) | Value::Bool(_) | Value::Number(_) => {
                    Some(format!("{name}: {value}"))
                }
            })
            .collect()
    }

    /// Of a request that got no answer. The address is left out of the cause: it may carry a signature.
    pub(super) fn unreachable(server: &str, error: &reqwest::Error) -> Self {
        let mut cause: &dyn std::error::Error = error;
        while let Some(source) = cause.source() {
            cause = source;
        }
        let words = if error.is_timeout() { "the request timed out".into() } else { cause.to_string() };
        Self::Unreachable { server: server.into(), cause: words }
    }

    /// Of an answer that is not a success.
    pub(super) async fn of(server: &str, response: reqwest::Response) -> Self {
        let status = response.status().as_u16();
        let is_from_gateway = super::throttling::is_from_gateway(response.headers());
        let body = response.text().await.unwrap_or_default();
        match serde_json::from_str::<Problem>(&body) {
            Ok(mut problem) if !problem.kind.is_empty() || !problem.title.is_empty() => {
                problem.status = status;
                Self::Problem(Box::new(problem))
            }
            _ if status == 500 && is_from_gateway => Self::Gateway,
            // A gateway before the server may answer these by itself.
            _ if matches!(status, 429 | 502..=504) => {
                Self::Problem(Box::new(Problem { status, ..Problem::default() }))
            }
            _ => Self::NotPlumbline { server: server.into(), status },
        }
    }
}

/// What `Retry-After` asks for, if it is a number of seconds.
pub(super) fn retry_after(response: &reqwest::Response) -> Option<Duration> {
    let value = response.headers().get(reqwest::header::RETRY_AFTER)?;
    value.to_str().ok()?.trim().parse().ok().map(Duration::from_secs)
}

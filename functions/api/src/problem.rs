//! Errors on the wire: RFC 9457 problem documents. The only place that turns the features' errors into HTTP.
//!
//! Every slug has an entry in `docs/reference/errors.md`.

mod auto_apply;
mod cloud_accounts;
mod config;
mod gates;
mod git_credentials;
mod grants;
mod identity;
mod instances;
mod inventory;
mod issuer_keys;
mod modules;
mod oidc_logins;
mod policies;
mod pools;
mod promotions;
mod repositories;
mod resources;
mod schedules;
mod tasks;
mod teams;
mod terraform_logins;
mod tfstates;
mod variables;
mod webhooks;
mod workspaces;

use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use plumbline_core::platform::access::Role;
use plumbline_core::platform::grants::{Operation, missing_rights};
use serde::Serialize;
use serde_json::{Map, Value};

/// An error response in RFC 9457 format.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct Problem {
    /// The error type, as `urn:plumbline:problem:<slug>`.
    #[serde(rename = "type")]
    pub kind: String,
    /// A short summary of the error type.
    pub title: String,
    /// The HTTP status code.
    pub status: u16,
    /// What failed in this request and how to resolve it.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub detail: String,
    /// Additional machine-readable fields, which depend on the error type.
    #[serde(flatten)]
    #[schema(value_type = Object)]
    pub facts: Map<String, Value>,
    /// Seconds until trying again makes sense; sent as `Retry-After`.
    #[serde(skip)]
    pub retry_after_seconds: Option<u64>,
}

impl Problem {
    /// A problem of the given kind.
    pub fn new(
        status: StatusCode,
        slug: &'static str,
        title: &'static str,
        detail: impl Into<String>,
    ) -> Self {
        Self {
            kind: format!("urn:plumbline:problem:{slug}"),
            title: title.into(),
            status: status.as_u16(),
            detail: detail.into(),
            facts: Map::new(),
            retry_after_seconds: None,
        }
    }

    /// The same problem with one more fact.
    #[must_use]
    pub fn with(mut self, name: &str, value: impl Into<Value>) -> Self {
        self.facts.insert(name.into(), value.into());
        self
    }

    /// The same problem with a wait after which trying again makes sense.
    #[must_use]
    pub fn retry_after(mut self, seconds: u64) -> Self {
        self.retry_after_seconds = Some(seconds);
        self
    }

    /// Another tenant's row, or none: the caller cannot tell which.
    pub fn not_found(what: &str) -> Self {
        Self::new(StatusCode::NOT_FOUND, "not-found", "Not found", format!("The {what} was not found."))
    }

    /// A defect of ours. The cause is logged here, once; the caller gets no detail.
    pub fn internal(error: &(dyn std::error::Error + 'static)) -> Self {
        let mut causes = error.to_string();
        let mut next = error.source();
        while let Some(cause) = next {
            causes.push_str(": ");
            causes.push_str(&cause.to_string());
            next = cause.source();
        }
        tracing::error!(error = causes, "request failed with an internal error");
        Self::new(StatusCode::INTERNAL_SERVER_ERROR, "internal", "Internal error", "")
    }

    /// A route that nobody may call, because what it needs is not said. A defect of ours, logged where it is found.
    pub(crate) fn closed() -> Self {
        Self::new(StatusCode::INTERNAL_SERVER_ERROR, "internal", "Internal error", "")
    }

    /// A link was requested for a log that is not in the object store yet.
    pub(crate) fn no_download_link() -> Self {
        Self::new(
            StatusCode::CONFLICT,
            "no-download-link",
            "The log has no download link yet",
            "A log gets a download link shortly after its run ends. To get the log so far, omit redirect=false.",
        )
    }

    /// Passes by itself.
    pub fn unavailable(detail: impl Into<String>) -> Self {
        let mut problem =
            Self::new(StatusCode::SERVICE_UNAVAILABLE, "unavailable", "Temporarily unavailable", detail);
        problem.retry_after_seconds = Some(2);
        problem
    }
}

impl IntoResponse for Problem {
    fn into_response(self) -> Response {
        let status = StatusCode::from_u16(self.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
        let body = serde_json::to_vec(&self).unwrap_or_default();
        let mut response =
            (status, [(header::CONTENT_TYPE, "application/problem+json")], body).into_response();
        if let Some(seconds) = self.retry_after_seconds {
            response.headers_mut().insert(header::RETRY_AFTER, seconds.into());
        }
        if status == StatusCode::UNAUTHORIZED {
            response.headers_mut().insert(header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
        }
        response
    }
}

impl From<plumbline_core::platform::access::AccessError> for Problem {
    fn from(error: plumbline_core::platform::access::AccessError) -> Self {
        use plumbline_core::platform::access::AccessError;
        match error {
            AccessError::UnitRequired => Self::new(
                StatusCode::BAD_REQUEST,
                "unit-required",
                "A single business unit must be selected",
                error.to_string(),
            ),
            AccessError::Forbidden { needs: Some(role), .. } => {
                Self::new(StatusCode::FORBIDDEN, "forbidden", "Permission denied", error.to_string())
                    .with("required_role", role.as_str())
            }
            AccessError::Forbidden { needs: None, .. }
            | AccessError::KeyForbidden { .. }
            | AccessError::KeysForbidden
            | AccessError::KeyConfined
            | AccessError::PersonRequired => {
                Self::new(StatusCode::FORBIDDEN, "forbidden", "Permission denied", error.to_string())
            }
            AccessError::UnitArchived => Self::new(
                StatusCode::CONFLICT,
                "unit-archived",
                "The business unit is archived",
                error.to_string(),
            ),
        }
    }
}

impl From<plumbline_core::platform::db::DbError> for Problem {
    fn from(error: plumbline_core::platform::db::DbError) -> Self {
        use plumbline_core::platform::db::DbError;
        if error.is_transient() {
            tracing::warn!(error = %error, "the database is not available");
            return Self::unavailable("The database is temporarily unavailable. Retry shortly.");
        }
        if let DbError::Missing { constraint } = &error {
            if constraint == "workspace_proposed" {
                return Self::new(
                    StatusCode::CONFLICT,
                    "workspace-proposed",
                    "The workspace is only proposed, or archived",
                    "If a pull request adds this workspace, merge it first. If one has removed it, it can only be read or deleted.",
                );
            }
            // Each feature looks first; only what was removed since then ends here.
            tracing::warn!(constraint, "a referenced row was deleted concurrently");
            return Self::new(
                StatusCode::CONFLICT,
                "removed-meanwhile",
                "A referenced resource was deleted",
                "A resource that this request refers to was deleted concurrently. Check that it exists and retry.",
            );
        }
        Self::internal(&error)
    }
}

impl From<plumbline_core::delivery::runs::RunError> for Problem {
    fn from(error: plumbline_core::delivery::runs::RunError) -> Self {
        use plumbline_core::delivery::runs::RunError;
        use plumbline_core::targets::cloud_accounts::CredentialsError;
        let sentence = error.to_string();
        let conflict = |slug, title, detail| Self::new(StatusCode::CONFLICT, slug, title, detail);
        match error {
            RunError::NotFound(RunError::EXPIRED) => Self::new(
                StatusCode::NOT_FOUND,
                "details-expired",
                "The run's details have expired",
                "This part of the run has expired. Its summary, gate results and approvals are kept.",
            ),
            RunError::NotFound(what) => Self::not_found(what),
            RunError::IllegalMove { from, to } => {
                conflict("illegal-transition", "The run's status does not allow this", sentence)
                    .with("from", from.as_str())
                    .with("to", to.as_str())
            }
            RunError::StalePlan { .. } => conflict("stale-plan", "The plan is stale", sentence),
            RunError::DigestMismatch { actual } => {
                conflict("digest-mismatch", "The plan has changed since it was reviewed", sentence)
                    .with("approval_digest", actual.to_string())
            }
            RunError::PlanExpired => conflict("plan-expired", "The plan has expired", sentence),
            RunError::GateClosed(refused) => {
                conflict("gate-closed", "A gate failed", sentence).with("gate", refused.gate.as_str())
            }
            RunError::NotCounted(_) => {
                conflict("approval-not-counted", "The approval does not count", sentence)
            }
            RunError::WorkspaceBlocked { .. } => {
                conflict("workspace-blocked", "The workspace is blocked", sentence)
            }
            RunError::WorkspaceLocked(locked) => Self::workspace_locked(&locked, sentence),
            RunError::TooManyWaiting { .. } => {
                conflict("too-many-waiting", "Too many runs are waiting for this workspace", sentence)
            }
            RunError::Invalid { field, .. } => {
                Self::new(StatusCode::UNPROCESSABLE_ENTITY, "invalid-field", "Invalid field value", sentence)
                    .with("field", field)
            }
            RunError::Artifact { .. } => conflict("artifact-refused", "The artifact was rejected", sentence),
            RunError::LogGap { expected } => {
                conflict("log-gap", "The log chunk is out of order", sentence).with("next_offset", expected)
            }
            RunError::LogNotStored { bytes } => {
                conflict("log-not-stored", "The log is too large to return", sentence).with("bytes", bytes)
            }
            RunError::Step { .. } => conflict("step-refused", "The step report was rejected", sentence),
            RunError::CommentStays => conflict("comment-stays", "The comment cannot be deleted", sentence),
            RunError::LeaseLost => conflict("lease-lost", "The task lease was lost", sentence),
            RunError::Access(error) => error.into(),
            RunError::Blob(error) => error.into(),
            RunError::State(error) => error.into(),
            RunError::Workspace(error) => error.into(),
            RunError::Variables(error) => error.into(),
            RunError::Db(error) => error.into(),
            RunError::Seal(error) => Self::internal(&error),
            RunError::Credentials(CredentialsError::Db(error)) => error.into(),
            RunError::Credentials(error) => Self::internal(&error),
        }
    }
}

impl From<plumbline_core::platform::ports::BlobError> for Problem {
    fn from(error: plumbline_core::platform::ports::BlobError) -> Self {
        use plumbline_core::platform::ports::BlobError;
        match &error {
            BlobError::StoreMissing { name, reason } => Self::new(
                StatusCode::FAILED_DEPENDENCY,
                "store-missing",
                "The object store is missing",
                format!("The bucket or directory {name} was not found ({reason}). Restore it and retry."),
            ),
            BlobError::Unusable { name, reason } => Self::new(
                StatusCode::FAILED_DEPENDENCY,
                "state-store-unusable",
                "The state store is not accessible",
                format!("Cannot access the state store {name}: {reason}. Fix this and retry."),
            )
            .with("store", name.as_str()),
            BlobError::Unavailable(_) => {
                tracing::warn!(error = %error, "the object store is not available");
                Self::unavailable("The object store is temporarily unavailable. Retry shortly.")
            }
            BlobError::NotFound(_) | BlobError::Conflict(_) | BlobError::Refused(_) => Self::internal(&error),
        }
    }
}

/// Converts the error of a request that needs the operations on one workspace. If the caller's role was too low, the
/// detail names the rights that a grant would have to give, and `grantable` is set.
pub fn naming_rights(error: impl Into<Problem>, operations: &[Operation]) -> Problem {
    let mut problem = error.into();
    if problem.facts.get("required_role").is_some_and(|role| role == Role::Operator.as_str()) {
        problem.facts.remove("required_role");
        problem.detail = missing_rights(operations);
        return problem.with("grantable", true);
    }
    problem
}

/// Errors are written as clauses; a detail is a sentence.
fn sentence(clause: &str) -> String {
    let mut letters = clause.chars();
    letters.next().map_or_else(String::new, |first| format!("{}{}.", first.to_uppercase(), letters.as_str()))
}

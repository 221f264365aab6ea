//! The warnings in a response.

use plumbline_core::formats::notices::Notice;
use serde::Serialize;

/// The schemas of the responses that can have warnings. Generated clients know them by these names.
pub(crate) const SCHEMAS: [&str; 18] = [
    "AutoApplyRule",
    "AwsAccount",
    "AwsLogin",
    "AzureSubscription",
    "CheckovView",
    "ConnectedRepository",
    "DirectoryRules",
    "GcpProject",
    "Grant",
    "InfracostView",
    "Repository",
    "Schedule",
    "ServiceView",
    "StateConsumers",
    "TrustRuleView",
    "UploadModeResult",
    "Workspace",
    "WorkspaceGit",
];

#[derive(Serialize, utoipa::ToSchema)]
pub(crate) struct WriteNotices {
    /// What a write exposes or endangers, in its response; for a service, what an order would. Absent without warnings.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    notices: Vec<Notice>,
}

#[derive(Serialize)]
pub(crate) struct Warned<T> {
    #[serde(flatten)]
    body: T,
    #[serde(flatten)]
    notices: WriteNotices,
}

pub(crate) fn warned<T>(body: T, notices: impl IntoIterator<Item = Notice>) -> Warned<T> {
    Warned { body, notices: WriteNotices { notices: notices.into_iter().collect() } }
}

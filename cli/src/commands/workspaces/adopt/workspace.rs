//! A workspace with the settings of its backend, for which the released view has no fields.

use plumbline_core::formats::states::locations::BackendLocation;
use plumbline_core::state_backend::tfstates::ExternalStateView;
use serde::Deserialize;

use crate::api::views;

#[derive(Clone, Deserialize)]
pub(super) struct Workspace {
    #[serde(flatten)]
    view: views::Workspace,
    #[serde(default)]
    pub backend_config: Vec<String>,
    #[serde(default)]
    pub variant: serde_json::Value,
    pub wrapper: Option<String>,
    state_mode: Option<String>,
    external_state: Option<ExternalStateView>,
}

impl Workspace {
    /// Whether its state stays in its own backend.
    pub(super) fn is_external(&self) -> bool {
        self.state_mode.as_deref() == Some("external")
    }

    /// `None` until a run of the tracked branch has reported it.
    pub(super) fn reported_backend(&self) -> Option<&BackendLocation> {
        self.external_state.as_ref()?.backend.as_ref()
    }
}

impl std::ops::Deref for Workspace {
    type Target = views::Workspace;

    fn deref(&self) -> &Self::Target {
        &self.view
    }
}

//! The candidates whose state stays in their own backend.

use super::Candidate;
use super::rules::Survey;
use crate::formats::states::locations::can_keep;
use crate::formats::workspaces::backends::StateMode;
use crate::targets::workspaces::WorkspaceKind;

const NOT_KEPT: &str = "it has no backend that can be kept, so Plumbline stores its state";

/// Applies `keep_backend` to the candidates whose entries choose no mode, and completes partial `backend` blocks.
pub(super) fn apply(survey: &Survey<'_>, keep_backend: bool, candidates: &mut [Candidate]) {
    for candidate in candidates {
        if candidate.kind != WorkspaceKind::Terraform || candidate.settings.wrapper.is_some() {
            continue;
        }
        if keep_backend && candidate.settings.state_mode.is_none() && !candidate.already_imported {
            if candidate.backend.as_ref().is_some_and(|backend| backend.is_foreign && can_keep(&backend.kind))
            {
                candidate.settings.state_mode = Some(StateMode::External);
            } else {
                candidate.warnings.push(NOT_KEPT.to_owned());
            }
        }
        if candidate.settings.state_mode == Some(StateMode::External) {
            candidate.settings.backend_config = Vec::from_iter(survey.backend_file(
                &candidate.path,
                &candidate.var_files,
                &candidate.settings.variant,
            ));
            candidate.settings.backend_config.extend(candidate.settings.variant.backend_settings());
        }
    }
}

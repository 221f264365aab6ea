//! Decides whether the applies of upstream workspaces can resolve the errors of a plan.

use crate::formats::notices::{Notice, Notices};

/// What the upstream workspaces of one workspace will provide once they are applied.
#[derive(Default)]
pub(super) struct Awaited {
    pub(super) outputs: Vec<String>,
    /// Whether one of them has no state yet.
    pub(super) has_first_state: bool,
    /// Whether one of them is deferred too, so that its outputs are unknown.
    pub(super) has_unknown_outputs: bool,
}

impl Awaited {
    /// Whether there are errors, and the applies can resolve all of them. A misspelled output is not deferred.
    pub(super) fn explains(&self, notices: &Notices) -> bool {
        let mut errors = notices.notices.iter().filter(|notice| notice.is_error()).peekable();
        notices.notices_omitted == 0 && errors.peek().is_some() && errors.all(|error| self.resolves(error))
    }

    fn resolves(&self, error: &Notice) -> bool {
        let detail = error.detail.as_deref().unwrap_or_default();
        let is_direct = detail.contains("data.terraform_remote_state.");
        let names = |name: &String| {
            let forms =
                [format!("named \"{name}\""), format!("[\"{name}\"]"), format!(".outputs.{name} is ")];
            forms.iter().any(|form| detail.contains(form))
        };
        match error.summary.as_str() {
            "Unable to find remote state" => self.has_first_state,
            "Unsupported attribute" | "Invalid index" if is_direct && self.has_unknown_outputs => true,
            // The outputs are often assigned to a local value first.
            "Unsupported attribute" | "Invalid index" => {
                (is_direct || detail.contains("│ local.")) && self.outputs.iter().any(names)
            }
            _ => false,
        }
    }
}

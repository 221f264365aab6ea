//! What a schedule does without a review.

use serde::Deserialize;

use super::model::ScheduledCommand;
use crate::formats::notices::{Notice, UNREVIEWED_APPLY, UNREVIEWED_DESTROY};

const APPLY: &str = "The schedule approves its own runs: the tracked branch is applied without a review, including its hooks.";
const DESTROY: &str =
    "The schedule approves its own runs: all resources and their data are destroyed without a review.";

/// A schedule after a write.
#[derive(Debug, Deserialize)]
pub struct Written {
    pub command: ScheduledCommand,
    pub auto_approve: Option<bool>,
    pub enabled: Option<bool>,
}

impl Written {
    pub fn warning(&self) -> Option<Notice> {
        (self.auto_approve == Some(true) && self.enabled != Some(false)).then(|| match self.command {
            ScheduledCommand::Destroy => Notice::warning(UNREVIEWED_DESTROY, DESTROY),
            _ => Notice::warning(UNREVIEWED_APPLY, APPLY),
        })
    }
}

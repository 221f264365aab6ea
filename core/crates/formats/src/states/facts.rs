//! The top-level fields of a state, and the reasons to reject a body.

use serde_json::Number;

/// What a write is judged by.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StateFacts {
    /// Rises with every change.
    pub serial: i64,
    /// The same for all versions of one state.
    pub lineage: String,
    /// What wrote it.
    pub terraform_version: Option<String>,
    /// Encrypted by the client: its resources cannot be read.
    pub opaque: bool,
    /// Objects that it manages; `None` if they cannot be read, or were not counted.
    pub resource_count: Option<u64>,
}

/// Why bytes are no Terraform state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BadState {
    /// No bytes.
    #[error("the body is empty; send a Terraform state, a JSON object with `serial` and `lineage`")]
    Empty,
    /// Binary, or another encoding.
    #[error("the body is not UTF-8; send an uncompressed Terraform state file, not a plan file")]
    NotUtf8,
    /// Not JSON.
    #[error("the body is not valid JSON; it may have been truncated in transit")]
    NotJson,
    /// A list, a number.
    #[error("the body is JSON, but not an object")]
    NotAnObject,
    /// `{}`.
    #[error("the body is an empty object: an empty state still has `version`, `serial` and `lineage`")]
    EmptyObject,
    /// `terraform show -json PLAN`.
    #[error("the body is a JSON plan (`terraform show -json` of a plan file), not a state")]
    PlanJson,
    /// `terraform show -json`.
    #[error("the body is the output of `terraform show -json`, not a state: use `terraform state pull`")]
    ShowJson,
    /// An old state.
    #[error("the state format is too old; Plumbline supports versions 3 and 4 (Terraform 0.7 or newer)")]
    OldVersion,
    /// A state of a Terraform that does not exist yet.
    #[error("the state format is newer than version 4, the latest that Plumbline supports")]
    NewVersion,
    /// No version.
    #[error("the state's `version` is missing or invalid; it must be 3 or 4")]
    NoVersion,
    /// Readers would disagree on which one counts.
    #[error("the state has a duplicate top-level field, such as `serial` or `lineage`")]
    TwiceTheSame,
    /// No reader gets to its end.
    #[error("the body is nested more than {DEPTH_MAX} levels deep, which Terraform cannot read")]
    TooDeep,
    /// No lineage.
    #[error("the state's `lineage` must be a string of 1 to 255 bytes without control characters")]
    NoLineage,
    /// No serial.
    #[error("the state's `serial` must be an integer from 0 to 2^53 - 1")]
    NoSerial,
}

/// The most that every reader of JSON keeps exact. The next one, which a rollback takes, is a number still.
pub const SERIAL_MAX: i64 = (1 << 53) - 1;
/// Levels that Go's decoder, and with it Terraform, reads.
pub const DEPTH_MAX: usize = 10_000;

/// What stands at the top of a body. `None`: nothing there, or nothing of that kind.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Says {
    /// Of the format.
    pub version: Option<i64>,
    /// Rises with every change.
    pub serial: Option<Number>,
    /// The same for all versions of one state.
    pub lineage: Option<String>,
    /// What wrote it.
    pub terraform_version: Option<String>,
    /// Encrypted by OpenTofu.
    pub is_opaque: bool,
    /// `terraform show -json`.
    pub is_shown: bool,
    /// `terraform show -json PLAN`.
    pub is_plan: bool,
}

impl Says {
    const LINEAGE_LENGTH_MAX: usize = 255;
    const VERSION_LENGTH_MAX: usize = 64;

    /// What a write is judged by.
    pub fn judge(&self) -> Result<StateFacts, BadState> {
        if self.is_plan {
            return Err(BadState::PlanJson);
        }
        if self.is_shown {
            return Err(BadState::ShowJson);
        }
        let says_nothing = self.version.is_none() && self.serial.is_none() && self.lineage.is_none();
        if !self.is_opaque && says_nothing {
            return Err(BadState::EmptyObject);
        }
        // A state that its client encrypted has a version of its own, or none.
        if !self.is_opaque {
            match self.version {
                Some(3 | 4) => {}
                Some(..3) => return Err(BadState::OldVersion),
                Some(5..) => return Err(BadState::NewVersion),
                None => return Err(BadState::NoVersion),
            }
        }
        let usable = |text: &&String| !text.is_empty() && !text.contains(char::is_control);
        Ok(StateFacts {
            lineage: self
                .lineage
                .as_ref()
                .filter(usable)
                .filter(|text| text.len() <= Self::LINEAGE_LENGTH_MAX)
                .cloned()
                .ok_or(BadState::NoLineage)?,
            serial: self
                .serial
                .as_ref()
                .and_then(Number::as_i64)
                .filter(|serial| (0..=SERIAL_MAX).contains(serial))
                .ok_or(BadState::NoSerial)?,
            terraform_version: self
                .terraform_version
                .as_ref()
                .filter(usable)
                .filter(|text| text.len() <= Self::VERSION_LENGTH_MAX)
                .cloned(),
            opaque: self.is_opaque,
            resource_count: None,
        })
    }

    /// Why this cannot be what was announced. What is missing counts only if all has been read.
    pub fn contradicts(&self, is_whole: bool, serial: i64, lineage: &str) -> Option<&'static str> {
        let is_missing = (self.serial.is_none() || self.lineage.is_none()) && is_whole;
        let is_other_serial = self.serial.as_ref().is_some_and(|said| said.as_i64() != Some(serial));
        let is_other_lineage = self.lineage.as_ref().is_some_and(|said| said != lineage);
        match self.judge() {
            Err(BadState::PlanJson | BadState::ShowJson | BadState::OldVersion | BadState::NewVersion) => {
                Some("the body is not a version 3 or 4 state")
            }
            _ if is_other_serial => Some("the body's serial differs from the declared serial"),
            _ if is_other_lineage => Some("the body's lineage differs from the declared lineage"),
            _ if is_missing => Some("the body is missing its serial or lineage"),
            _ => None,
        }
    }
}

//! The outputs of a state, without what is sensitive unless that is asked for.

use std::io::Read;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::Unreadable;
use super::scanner::Copied;
use super::walk::{Output, Visitor, walk};

/// Outputs in one answer.
const OUTPUTS_MAX: usize = 1_000;
/// Longest value in an answer, in bytes of JSON.
const VALUE_BYTES_MAX: usize = 64 << 10;
/// All values of an answer together, in bytes of JSON: below what a function may answer.
const ANSWER_BYTES_MAX: usize = 2 << 20;

/// Reason an output's value is omitted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Withheld {
    /// The output is sensitive.
    Sensitive,
    /// The value exceeds 64 KiB, or the response would be too large.
    TooLong,
}

/// An output value of a state.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct StateOutput {
    /// Output name.
    pub name: String,
    /// Type in Terraform's JSON notation, such as `"string"` or `["list","string"]`.
    #[serde(rename = "type")]
    #[schema(value_type = Object)]
    pub kind: Value,
    /// Whether the configuration marks it as sensitive, or a run has found a secret in it.
    pub sensitive: bool,
    /// Output value, of any JSON type. `null` if it is withheld.
    #[schema(value_type = Object)]
    pub value: Value,
    /// Reason the value is withheld, if it is.
    pub withheld: Option<Withheld>,
    /// Size of the JSON-encoded value, in bytes. Absent if the value is sensitive and withheld.
    pub size_bytes: Option<u64>,
}

/// Without the value, which may be a secret.
impl std::fmt::Debug for StateOutput {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("StateOutput").field("name", &self.name).finish_non_exhaustive()
    }
}

/// The outputs of a state, in the order they appear in it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct StateOutputs {
    /// The outputs, at most 1,000.
    pub items: Vec<StateOutput>,
    /// Whether the state has more outputs than are listed.
    pub truncated: bool,
}

struct Reading<'a> {
    redacted: &'a [String],
    shows_sensitive: bool,
    bytes_left: usize,
    outputs: StateOutputs,
}

impl Visitor for Reading<'_> {
    type Kept = ();

    fn instance(&mut self) {}

    fn output_bytes_max(&self) -> Option<usize> {
        Some(VALUE_BYTES_MAX)
    }

    /// Terraform writes them before the resources, which are nearly all of a large state.
    fn has_enough(&self, after: &str) -> bool {
        after == "outputs"
    }

    fn output(&mut self, name: &str, output: &Output<'_>) -> Result<(), Unreadable> {
        if self.outputs.items.len() == OUTPUTS_MAX {
            self.outputs.truncated = true;
            return Ok(());
        }
        let sensitive = output.is_sensitive || self.redacted.iter().any(|one| one == name);
        let is_hidden = sensitive && !self.shows_sensitive;
        let (value, withheld) = match output.value {
            _ if is_hidden => (Value::Null, Some(Withheld::Sensitive)),
            Copied::Whole(json) if json.len() <= self.bytes_left => {
                self.bytes_left -= json.len();
                (parse(json)?, None)
            }
            Copied::Whole(_) | Copied::Long(_) => (Value::Null, Some(Withheld::TooLong)),
        };
        let kind = match output.kind {
            Copied::Whole(json) => parse(json)?,
            Copied::Long(_) => Value::Null,
        };
        self.outputs.items.push(StateOutput {
            name: name.to_owned(),
            kind,
            sensitive,
            value,
            withheld,
            size_bytes: (!is_hidden).then_some(output.value_bytes),
        });
        Ok(())
    }
}

fn parse(json: &[u8]) -> Result<Value, Unreadable> {
    serde_json::from_slice(json).map_err(|_| Unreadable::Broken)
}

/// The outputs, with their sensitive values only if `shows_sensitive`. Those named in `redacted` are sensitive too.
pub(in crate::state_backend::tfstates) fn outputs(
    source: impl Read,
    redacted: &[String],
    shows_sensitive: bool,
) -> Result<StateOutputs, Unreadable> {
    let outputs = StateOutputs::default();
    let mut reading = Reading { redacted, shows_sensitive, bytes_left: ANSWER_BYTES_MAX, outputs };
    walk(source, &mut reading)?;
    Ok(reading.outputs)
}

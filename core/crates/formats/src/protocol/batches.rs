//! `POST reports`: several reports of a run's attempt in one request.
//!
//! A batch can be repeated. A rejected batch may be stored in part; each report also has a route of its own.

use serde::{Deserialize, Serialize};

use super::code::CodeReport;
use super::usage::UsageReport;
use super::{ArtifactKind, RunPhase, StepReport};
use crate::notices::Notices;
use crate::plans::Restoration;
use crate::plans::additions::PlanAdditions;

/// Reports in one batch.
pub const REPORTS_MAX: usize = 256;
/// Far below the request limit of Lambda, whatever the server's own limit is.
const BATCH_BYTES_MAX: usize = 1 << 20;

/// The limits of a batch.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct BatchTerms {
    /// The largest body.
    pub bytes_max: usize,
    /// The longest time that a report waits for others.
    pub delay_ms: u32,
}

impl BatchTerms {
    /// The log of an apply waits less, because it shows what changed if the executor dies.
    pub fn new(phase: RunPhase, body_bytes_max: usize) -> Self {
        let delay_ms = match phase {
            RunPhase::Plan => 2000,
            RunPhase::Apply => 500,
        };
        Self { bytes_max: body_bytes_max.min(BATCH_BYTES_MAX), delay_ms }
    }
}

/// The request body.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ReportBatch {
    /// Oldest first.
    pub reports: Vec<BatchedReport>,
}

/// One report.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum BatchedReport {
    /// As `PUT steps/{position}`.
    Step(StepChange),
    /// As `PUT steps/{position}/log`.
    Log(LogChunk),
    /// As `PUT steps/{position}/notices`.
    Notices(i16, Notices),
    /// As `PUT code`.
    Code(CodeReport),
    /// As `PUT plan/usage`.
    Usage(UsageReport),
    /// As `PUT plan/additions`.
    Additions(PlanAdditions),
    /// As `PUT plan/restoration`.
    Restoration(Restoration),
    /// As `POST artifacts`, the upload and its commit.
    Artifact(InlineArtifact),
}

/// A step's new status.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct StepChange {
    /// The step.
    pub position: i16,
    /// Its status and results.
    pub report: StepReport,
    /// How long ago the status changed. It is not a time, because the clocks may differ.
    pub age_ms: u32,
}

/// A part of a step's log.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LogChunk {
    /// The step.
    pub position: i16,
    /// Where the part starts in the log.
    pub offset: u64,
    /// The redacted output.
    #[serde(with = "encoded")]
    pub bytes: Vec<u8>,
}

/// A small artifact, which the server writes to the object store.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct InlineArtifact {
    /// Its type.
    pub kind: ArtifactKind,
    /// Its content, which may hold secrets.
    #[serde(with = "encoded")]
    pub bytes: Vec<u8>,
}

mod encoded {
    use base64::Engine as _;
    use base64::engine::general_purpose::STANDARD;
    use serde::de::Error as _;
    use serde::{Deserialize as _, Deserializer, Serializer};

    pub(super) fn serialize<S: Serializer>(bytes: &[u8], to: S) -> Result<S::Ok, S::Error> {
        to.serialize_str(&STANDARD.encode(bytes))
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<u8>, D::Error> {
        STANDARD.decode(String::deserialize(from)?).map_err(|_| D::Error::custom("must be Base64"))
    }
}

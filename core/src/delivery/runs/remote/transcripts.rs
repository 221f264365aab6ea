//! The log of a phase as one stream that only grows: STX, the logs of its steps, a summary and ETX.

use std::ops::Range;

use crate::formats::protocol::RunPhase;

/// The space that a discarded step log takes beyond its length: enough for its heading and the note about the retry.
pub(crate) const STEP_RESERVE_BYTES: i64 = 128;

const STX: u8 = 2;
const ETX: u8 = 3;
const RETRY: &str = "\nThe attempt was interrupted. Retrying.\n";
/// Clients drop the first three lines of an apply log.
const DROPPED_LINES: &str = "Plumbline\nApply\n\n";

/// The log of a step's current attempt.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StepLog {
    pub position: i16,
    pub name: String,
    pub attempt: i32,
    pub length: usize,
    /// The space that earlier attempts take.
    pub discarded: usize,
    pub has_ended: bool,
    /// Set once the log is in the object store.
    pub key: Option<String>,
}

/// A section of the stream.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Part<'a> {
    Text(String),
    /// This many spaces, in place of the logs of earlier attempts.
    Padding(usize),
    Step(&'a StepLog),
}

impl Part<'_> {
    fn length(&self) -> usize {
        match self {
            Self::Text(text) => text.len(),
            Self::Padding(length) => *length,
            Self::Step(step) => step.length,
        }
    }
}

/// The stream so far. `awaited` is what the phase had to wait for, if anything.
/// `summary` is set once the phase has ended.
pub fn parts<'a>(
    phase: RunPhase,
    awaited: Option<&str>,
    steps: &'a [StepLog],
    summary: Option<&str>,
) -> Vec<Part<'a>> {
    let banner = if phase == RunPhase::Apply { DROPPED_LINES } else { "" };
    let note = awaited.map(|awaited| format!("Waiting for {awaited}\n")).unwrap_or_default();
    let mut parts = vec![Part::Text(format!("{}{banner}{note}", char::from(STX)))];
    let discarded: usize = steps.iter().map(|step| step.discarded).sum();
    if discarded > 0 {
        parts.extend([Part::Padding(discarded.saturating_sub(RETRY.len())), Part::Text(RETRY.into())]);
    }
    for step in steps {
        if step.length > 0 {
            parts.extend([Part::Text(heading(&step.name)), Part::Step(step)]);
        }
        // Steps can overlap, and this one can still grow.
        if !step.has_ended && summary.is_none() {
            break;
        }
    }
    let ending = summary.map(|summary| format!("{}{summary}{}", heading("summary"), char::from(ETX)));
    parts.extend(ending.map(Part::Text));
    parts
}

/// The pieces of the parts that make up at most `limit` bytes from `offset`.
pub fn window(parts: Vec<Part<'_>>, mut offset: usize, mut limit: usize) -> Vec<(Part<'_>, Range<usize>)> {
    let mut pieces = Vec::new();
    for part in parts {
        let length = part.length();
        let start = offset.min(length);
        let taken = limit.min(length - start);
        offset -= start;
        limit -= taken;
        if taken > 0 {
            pieces.push((part, start..start + taken));
        }
    }
    pieces
}

/// Replaces the stream's markers in a tool's output, without changing its length.
pub(crate) fn mask_markers(bytes: &mut [u8]) {
    bytes.iter_mut().filter(|byte| matches!(**byte, STX | ETX)).for_each(|byte| *byte = b'?');
}

fn heading(name: &str) -> String {
    format!("\n--- {name} ---\n")
}

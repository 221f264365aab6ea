//! The views of a plan as one object that is read in pieces.
//!
//! The first line is the index, a small JSON object: counts, risk, and where every so many changes begin. One line for
//! each change follows, the most dangerous first; the last line is the graph. A reader asks for the first
//! [`INDEX_BYTES_MAX`] bytes once, and then for one range per page. As changes are sorted by their heaviest class, those
//! of one class stand together, and a page of one class is a range, too.

use std::ops::Range;

use serde::{Deserialize, Serialize};

use super::diff::paths::numeric_order;
use super::{PlanChange, PlanGraph, PlanRisk, PlanSummary, RiskClass};
use crate::text::truncate;

/// No index is longer, in bytes; its line break included.
pub const INDEX_BYTES_MAX: u64 = 64 << 10;

/// Changes between two places that the index names.
const STRIDE: usize = 50;

/// Places that an index names; longer plans have longer strides.
const STOPS_MAX: usize = 2_000;

/// Longest version of Terraform that is repeated, in characters.
const VERSION_CHARS_MAX: usize = 50;

/// A book that is not one, or the wrong piece of one.
#[derive(Debug, thiserror::Error)]
#[error("cannot parse the plan index: {0}")]
pub struct BookUnreadable(#[from] serde_json::Error);

/// The views of one plan.
pub struct PlanBook {
    /// What the first line says.
    pub index: PlanIndex,
    /// The whole object, index included.
    pub bytes: Vec<u8>,
}

/// What is known about a plan without reading its changes, and where to find them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlanIndex {
    /// Counts.
    pub summary: PlanSummary,
    /// What is dangerous in it.
    pub risk: PlanRisk,
    /// Whether the plan had no marks for sensitive values, so that they were hidden by the names of attributes.
    pub hidden_by_name: bool,
    /// The Terraform that made the plan.
    pub terraform_version: Option<String>,
    /// How many changes have each class as their heaviest, in the order of the changes.
    pub counts: Vec<RiskCount>,
    /// Changes between two stops.
    stride: usize,
    /// Where every `stride`-th change begins, and where the last one ends, from the end of the index.
    stops: Vec<u64>,
    /// Length of the graph's line.
    graph_bytes: u64,
    /// Length of the index itself.
    #[serde(skip)]
    own_bytes: u64,
}

/// Number of changes whose highest risk class is `risk`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct RiskCount {
    /// Risk class.
    pub risk: RiskClass,
    /// Number of changes; at least 1.
    pub changes: usize,
}

/// Which bytes of a book hold a page, and which of the changes in them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PageRange {
    /// The bytes to read.
    pub range: Range<u64>,
    /// Pass as `cursor` to get the next page; `None` on the last one.
    pub next_cursor: Option<usize>,
    /// The position of the page's first change.
    pub from: usize,
    skip: usize,
    take: usize,
}

/// What the index says besides where things are.
pub(super) struct Facts {
    pub(super) summary: PlanSummary,
    pub(super) risk: PlanRisk,
    pub(super) hidden_by_name: bool,
    pub(super) terraform_version: Option<String>,
}

/// One change, written.
pub(super) struct Entry {
    /// Heaviest first.
    pub(super) classes: Vec<RiskClass>,
    pub(super) address: String,
    pub(super) line: Vec<u8>,
}

impl Entry {
    fn heaviest(&self) -> RiskClass {
        self.classes.first().copied().unwrap_or(RiskClass::NoOp)
    }
}

impl PlanBook {
    pub(super) fn write(facts: Facts, mut entries: Vec<Entry>, graph: &[u8]) -> Self {
        entries.sort_by(|a, b| a.line.cmp(&b.line));
        entries
            .sort_by_cached_key(|entry| (std::cmp::Reverse(entry.heaviest()), numeric_order(&entry.address)));
        let count = |risk| {
            let changes = entries.iter().filter(|entry| entry.heaviest() == risk).count();
            RiskCount { risk, changes }
        };
        let counts = RiskClass::ALL.into_iter().map(count).filter(|count| count.changes > 0).collect();
        let stride = STRIDE.max(entries.len().div_ceil(STOPS_MAX));
        let (mut stops, mut at) = (Vec::new(), 0);
        for (position, entry) in entries.iter().enumerate() {
            if position % stride == 0 {
                stops.push(at);
            }
            at += bytes(&entry.line) + 1;
        }
        stops.push(at);
        let version = |version: String| truncate(&version, VERSION_CHARS_MAX);
        let mut index = PlanIndex {
            summary: facts.summary,
            risk: facts.risk,
            hidden_by_name: facts.hidden_by_name,
            terraform_version: facts.terraform_version.map(version),
            counts,
            stride,
            stops,
            graph_bytes: bytes(graph),
            own_bytes: 0,
        };
        let mut written = serde_json::to_vec(&index).expect("plain data with text keys is always JSON");
        written.push(b'\n');
        index.own_bytes = bytes(&written);
        let lines: usize = entries.iter().map(|entry| entry.line.len() + 1).sum();
        written.reserve_exact(lines + graph.len());
        for entry in entries {
            written.extend(entry.line);
            written.push(b'\n');
        }
        written.extend(graph);
        Self { index, bytes: written }
    }
}

fn bytes(part: &[u8]) -> u64 {
    u64::try_from(part.len()).expect("no part of the memory is longer than 64 bits can say")
}

impl PlanIndex {
    /// Reads the index from a book's first [`INDEX_BYTES_MAX`] bytes, or all of a shorter one.
    pub fn read(start: &[u8]) -> Result<Self, BookUnreadable> {
        let line = start.split(|byte| *byte == b'\n').next().unwrap_or_default();
        let index: Self = serde_json::from_slice(line)?;
        Ok(Self { own_bytes: bytes(line) + 1, ..index })
    }

    /// Where the next `limit` changes are, after `cursor`, of one class or of all.
    pub fn page(&self, risk: Option<RiskClass>, cursor: Option<usize>, limit: usize) -> PageRange {
        let all = self.positions(risk);
        let from = cursor.unwrap_or(all.start).clamp(all.start, all.end);
        let to = from.saturating_add(limit).min(all.end);
        let stop = |at: usize| {
            self.own_bytes + self.stops.get(at).or(self.stops.last()).copied().unwrap_or_default()
        };
        let first = from / self.stride.max(1);
        PageRange {
            range: if from == to { 0..0 } else { stop(first)..stop(to.div_ceil(self.stride.max(1))) },
            next_cursor: (to < all.end).then_some(to),
            from,
            skip: from - first * self.stride,
            take: to - from,
        }
    }

    /// Where the graph is; see [`read_graph`](Self::read_graph).
    pub fn graph_range(&self) -> Range<u64> {
        let start = self.own_bytes + self.stops.last().copied().unwrap_or_default();
        start..start + self.graph_bytes
    }

    /// Reads the graph from the bytes of its range.
    pub fn read_graph(bytes: &[u8]) -> Result<PlanGraph, BookUnreadable> {
        Ok(serde_json::from_slice(bytes)?)
    }

    /// The positions of the changes whose heaviest class this is.
    fn positions(&self, wanted: Option<RiskClass>) -> Range<usize> {
        let mut start = 0;
        for RiskCount { risk, changes } in &self.counts {
            if wanted == Some(*risk) {
                return start..start + changes;
            }
            start += changes;
        }
        if wanted.is_none() { 0..start } else { start..start }
    }
}

impl PageRange {
    /// Reads the page from the bytes of its range.
    pub fn read(&self, bytes: &[u8]) -> Result<Vec<PlanChange>, BookUnreadable> {
        Ok(self.lines(bytes).map(serde_json::from_slice).collect::<Result<_, _>>()?)
    }

    /// The JSON of each change of the page, from the bytes of its range.
    pub fn lines<'a>(&self, bytes: &'a [u8]) -> impl Iterator<Item = &'a [u8]> + use<'a> {
        bytes.split(|byte| *byte == b'\n').skip(self.skip).take(self.take)
    }
}

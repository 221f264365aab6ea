//! Tests of the pure half, over a corpus of plans in `tests/fixtures/plans`.

mod access;
mod additions;
mod books;
mod cases;
mod cautions;
mod corpus;
mod counts;
mod drift;
mod effects;
mod examination;
mod findings;
mod firewalls;
mod goldens;
mod redaction;
mod requests;
mod restorations;
mod sensitive;

use std::path::{Path, PathBuf};

use serde_json::Value;

use super::{Known, PlanBook, PlanUnreadable, read_plan};

/// The corpus; its scripts make it again.
fn corpus() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../tests/fixtures/plans")
}

fn read(path: &Path) -> Vec<u8> {
    std::fs::read(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

fn read_json(path: &Path) -> Value {
    serde_json::from_slice(&read(path)).unwrap()
}

/// A plan as it is stored: redacted, and its views.
struct Stored {
    redacted: Value,
    book: PlanBook,
}

fn store(bytes: &[u8]) -> Result<Stored, PlanUnreadable> {
    let plan = read_plan(bytes, Known::NOTHING)?;
    Ok(Stored { redacted: serde_json::from_slice(&plan.json).unwrap(), book: plan.book })
}

/// The files of one part of the corpus that are plans, or are taken for some, by name.
fn plans(part: &str) -> Vec<(String, Vec<u8>)> {
    let files = std::fs::read_dir(corpus().join(part)).unwrap().map(|file| file.unwrap().path());
    let name = |path: &PathBuf| path.file_name().unwrap().to_str().unwrap().to_owned();
    let mut plans: Vec<_> = files.map(|path| (name(&path), read(&path))).collect();
    plans.retain(|(name, _)| !["lines.json", "counts.json"].contains(&name.as_str()));
    plans.sort();
    plans
}

//! A text compared with its next version, line by line.

use similar::ChangeTag;
use similar::algorithms::{Capture, lcs};

use super::excerpts::{align, excerpts};
use super::{CUT_MARK, VALUE_BYTES_MAX, cut_value};
use crate::text::truncate;

/// Unchanged lines around a change.
const CONTEXT_LINES: usize = 2;

/// Room for the lines of one comparison: two of the longest, and their context.
const LINES_BYTES_MAX: usize = 2 * VALUE_BYTES_MAX + 2_000;

/// Longer lines lose their unchanged parts.
const LINE_CHARS_MAX: usize = 200;

/// Equal lines in a row that end a difference in a large text.
const ANCHOR_LINES: usize = 3;

/// Pairs of lines up to which the diff is minimal.
const PAIRS_MAX: usize = 250_000;

/// The lines that go (`- `), come (`+ `) and stand around them (`  `). `…` stands for what is left out.
pub(super) fn diff_lines(before: &str, after: &str) -> Vec<String> {
    if before.lines().eq(after.lines()) {
        return vec!["… (only line endings differ)".to_owned()];
    }
    let count = |ending: &str| before.matches(ending).count() + after.matches(ending).count();
    let crlf = if count("\r\n") == count("\n") { "\n" } else { "␍\n" };
    let [before, after] = [before, after].map(|text| text.replace("\r\n", crlf));
    let (old, new): (Vec<&str>, Vec<&str>) = (before.lines().collect(), after.lines().collect());
    let start = old.iter().zip(&new).take_while(|(old, new)| old == new).count();
    let rest = old[start..].iter().rev().zip(new[start..].iter().rev());
    let end = rest.take_while(|(old, new)| old == new).count();
    let mut all: Vec<(char, &str)> = old[..start].iter().map(|line| (' ', *line)).collect();
    all.extend(changed(&old[start..old.len() - end], &new[start..new.len() - end]));
    all.extend(old[old.len() - end..].iter().map(|line| (' ', *line)));
    let mut shown = around_changes(&all);
    if !old.is_empty() && !new.is_empty() && before.ends_with('\n') != after.ends_with('\n') {
        shown.push(format!("… (final newline {})", if after.ends_with('\n') { "added" } else { "removed" }));
    }
    shown
}

/// The longest common subsequence stays; all else goes or comes.
fn changed<'a>(old: &[&'a str], new: &[&'a str]) -> Vec<(char, &'a str)> {
    if old.len().saturating_mul(new.len()) > PAIRS_MAX {
        let hunks = align(old, new, ANCHOR_LINES);
        let (mut old, mut new, mut lines) = (old.iter(), new.iter(), Vec::new());
        for hunk in hunks {
            lines.extend(old.by_ref().zip(new.by_ref()).take(hunk.equal).map(|(line, _)| (' ', *line)));
            lines.extend(old.by_ref().take(hunk.removed).map(|line| ('-', *line)));
            lines.extend(new.by_ref().take(hunk.added).map(|line| ('+', *line)));
        }
        return lines;
    }
    // No heuristics and no deadline: the result depends only on the input.
    let mut diff = Capture::new();
    let Ok(()) = lcs::diff_deadline_raw(&mut diff, old, 0..old.len(), new, 0..new.len(), None);
    let changes = diff.ops().iter().flat_map(|op| op.iter_changes(old, new));
    let lines = changes.map(|change| match change.tag() {
        ChangeTag::Equal => (' ', change.value()),
        ChangeTag::Delete => ('-', change.value()),
        ChangeTag::Insert => ('+', change.value()),
    });
    lines.collect()
}

fn around_changes(all: &[(char, &str)]) -> Vec<String> {
    let mut is_near = vec![false; all.len()];
    for (at, _) in all.iter().enumerate().filter(|(_, (sign, _))| *sign != ' ') {
        let end = (at + CONTEXT_LINES + 1).min(all.len());
        is_near[at.saturating_sub(CONTEXT_LINES)..end].fill(true);
    }
    let (mut shown, mut bytes) = (Vec::new(), 0);
    let runs = all.chunk_by(|one, next| one.0 != ' ' && next.0 != ' ');
    for (at, line) in runs.flat_map(shorten).enumerate() {
        if !is_near[at] && at > 0 && !is_near[at - 1] {
            continue;
        }
        let line = if is_near[at] { line } else { "…".to_owned() };
        bytes += line.len() + "\"\",".len();
        if bytes > LINES_BYTES_MAX {
            shown.push(format!("{CUT_MARK}{} lines)", all.len()));
            break;
        }
        shown.push(line);
    }
    shown
}

/// Formats an unchanged line, or a run of changed lines in which each added line is compared with a removed one.
fn shorten(run: &[(char, &str)]) -> Vec<String> {
    if let [(' ', line)] = run {
        let start = truncate(line, LINE_CHARS_MAX);
        return vec![format!("  {start}{}", if start.len() < line.len() { "…" } else { "" })];
    }
    let mut texts = Vec::from_iter(run.iter().map(|(_, line)| (*line).to_owned()));
    let long =
        |sign: char| (0..run.len()).filter(move |at| run[*at].0 == sign && run[*at].1.len() > LINE_CHARS_MAX);
    for (old, new) in long('-').zip(long('+')) {
        [texts[old], texts[new]] = excerpts(run[old].1, run[new].1, LINE_CHARS_MAX);
    }
    run.iter().zip(texts).map(|((sign, _), text)| format!("{sign} {}", cut_value(&text))).collect()
}

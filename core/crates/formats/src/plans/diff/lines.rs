//! A text compared with its next version, line by line.

use similar::ChangeTag;
use similar::algorithms::{Capture, lcs};

use super::cut;

/// Unchanged lines around a change.
const CONTEXT_LINES: usize = 2;

/// Lines of one comparison that are shown.
const LINES_MAX: usize = 100;

/// Longest line that is shown, in characters.
const LINE_CHARS_MAX: usize = 200;

/// Pairs of lines that are compared; beyond that, everything between the common ends counts as replaced.
const PAIRS_MAX: usize = 250_000;

/// The lines that go (`- `), come (`+ `) and stand around them (`  `). `…` stands for what is left out.
pub(super) fn diff_lines(before: &str, after: &str) -> Vec<String> {
    let (old, new): (Vec<&str>, Vec<&str>) = (before.lines().collect(), after.lines().collect());
    let start = old.iter().zip(&new).take_while(|(old, new)| old == new).count();
    let rest = old[start..].iter().rev().zip(new[start..].iter().rev());
    let end = rest.take_while(|(old, new)| old == new).count();
    let mut all: Vec<(char, &str)> = old[..start].iter().map(|line| (' ', *line)).collect();
    all.extend(changed(&old[start..old.len() - end], &new[start..new.len() - end]));
    all.extend(old[old.len() - end..].iter().map(|line| (' ', *line)));
    if all.iter().all(|(sign, _)| *sign == ' ') {
        return vec!["… (only line endings differ)".to_owned()];
    }
    around_changes(&all)
}

/// The longest common subsequence stays; all else goes or comes.
fn changed<'a>(old: &[&'a str], new: &[&'a str]) -> Vec<(char, &'a str)> {
    if old.len().saturating_mul(new.len()) > PAIRS_MAX {
        return old.iter().map(|line| ('-', *line)).chain(new.iter().map(|line| ('+', *line))).collect();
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
    let mut shown = Vec::new();
    for (at, (sign, line)) in all.iter().enumerate() {
        if shown.len() >= LINES_MAX {
            shown.push(format!("… (cut: {} lines)", all.len()));
            break;
        }
        if is_near[at] {
            shown.push(format!("{sign} {}", cut(line, LINE_CHARS_MAX)));
        } else if at == 0 || is_near[at - 1] {
            shown.push("…".to_owned());
        }
    }
    shown
}

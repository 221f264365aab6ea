//! A text compared with its next version, line by line.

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
        return vec!["… (only the ends of lines differ)".to_owned()];
    }
    around_changes(&all)
}

/// The longest common subsequence stays; all else goes or comes.
fn changed<'a>(old: &[&'a str], new: &[&'a str]) -> Vec<(char, &'a str)> {
    let gone = |lines: &[&'a str]| lines.iter().map(|line| ('-', *line)).collect::<Vec<_>>();
    let come = |lines: &[&'a str]| lines.iter().map(|line| ('+', *line)).collect::<Vec<_>>();
    if old.len().saturating_mul(new.len()) > PAIRS_MAX {
        return [gone(old), come(new)].concat();
    }
    // `common[i][j]` is how many lines `old[i..]` and `new[j..]` have in common.
    let mut common = vec![vec![0_u32; new.len() + 1]; old.len() + 1];
    for i in (0..old.len()).rev() {
        for j in (0..new.len()).rev() {
            common[i][j] = if old[i] == new[j] {
                common[i + 1][j + 1] + 1
            } else {
                common[i + 1][j].max(common[i][j + 1])
            };
        }
    }
    let (mut i, mut j, mut lines) = (0, 0, Vec::new());
    while i < old.len() && j < new.len() {
        if old[i] == new[j] {
            lines.push((' ', old[i]));
            (i, j) = (i + 1, j + 1);
        } else if common[i + 1][j] >= common[i][j + 1] {
            lines.push(('-', old[i]));
            i += 1;
        } else {
            lines.push(('+', new[j]));
            j += 1;
        }
    }
    lines.extend(gone(&old[i..]));
    lines.extend(come(&new[j..]));
    lines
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

//! The literal values that a repository's CI files give a variable. Pure.
//!
//! The files are read line by line, because YAML, Make and the shell write assignments alike.

use std::collections::BTreeSet;

use super::tree::{Tree, split};
use crate::targets::workspaces::variants::check_value;

/// Names that are followed from one variable, as in `STAGE: ${{ matrix.stage }}`.
const REFERENCES_MAX: usize = 8;
/// Lines below a key in which its list of values is expected.
const BLOCK_LINES_MAX: usize = 40;

pub(in crate::targets) fn is_pipeline(path: &str) -> bool {
    let name = split(path).1;
    let markers =
        [".github/workflows/", ".github/actions/", ".circleci/", ".gitlab", "-pipelines", "buildspec"];
    name == "Makefile"
        || ((name.ends_with(".yml") || name.ends_with(".yaml"))
            && markers.iter().any(|marker| path.contains(marker)))
}

pub(super) fn values(tree: &Tree, variable: &str) -> BTreeSet<String> {
    let files = tree.contents.iter().filter(|(path, _)| is_pipeline(path));
    let texts = files.filter_map(|(_, bytes)| str::from_utf8(bytes.as_ref().ok()?).ok());
    let lines = Vec::from_iter(texts.flat_map(str::lines).filter(|line| !line.trim_start().starts_with('#')));
    let (mut found, mut names) = (BTreeSet::new(), vec![variable]);
    for next in 0..REFERENCES_MAX {
        let Some(&name) = names.get(next) else { break };
        for text in (0..lines.len()).flat_map(|at| assigned(&lines[at..], name)) {
            let text = text.trim_start_matches([' ', '"', '\'']);
            let word = text
                .trim_start_matches(['$', '{', '(', '<', ' '])
                .split([' ', '"', '\'', ';', '}', ')', '>'])
                .next();
            let Some(word) = word.filter(|word| check_value(word).is_ok()) else { continue };
            if !text.starts_with(['$', '<']) {
                found.insert(word.to_owned());
            } else if is_whole_reference(text) {
                let reference = word.rsplit('.').next().filter(|name| !names.contains(name));
                names.extend(reference);
            }
        }
    }
    found
}

/// In `${STAGE}-eu`, the values of `STAGE` are not those of the variable.
fn is_whole_reference(text: &str) -> bool {
    let after =
        text.split_once(['}', ')', '>']).map_or("", |(_, after)| after.trim_start_matches(['}', '>']));
    after.is_empty() || after.starts_with([' ', '"', '\'', ';'])
}

/// The texts that start with a value that the first line gives `name`.
fn assigned<'t>(lines: &[&'t str], name: &str) -> Vec<&'t str> {
    let line = lines[0];
    let Some((before, after)) = line.split_once(name) else { return Vec::new() };
    let is_key = before.trim_matches([' ', '-']).is_empty() && after.starts_with(':');
    let is_word = before.is_empty() || before.ends_with([' ', '\t', '"']);
    let rest = match after.trim_start_matches([' ', '?', ':']).strip_prefix('=') {
        Some(rest) if is_word => return vec![rest],
        None if is_key => after[1..].trim(),
        _ => return Vec::new(),
    };
    if !rest.is_empty() {
        return items(rest);
    }
    let block = lines[1..]
        .iter()
        .take(BLOCK_LINES_MAX)
        .take_while(|line| line.len() - line.trim_start_matches([' ', '-']).len() > before.len());
    let values = block.filter_map(|line| {
        ["- ", "options:", "default:"].iter().find_map(|start| line.trim().strip_prefix(start))
    });
    values.flat_map(items).collect()
}

fn items(text: &str) -> Vec<&str> {
    match text.trim().strip_prefix('[').and_then(|list| list.split_once(']')) {
        Some((list, _)) => list.split(',').collect(),
        None => vec![text],
    }
}

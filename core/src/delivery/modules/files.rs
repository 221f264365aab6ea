//! Lays out the files of a module's archive. Terraform unpacks a symbolic link as an empty file, so links become copies.

use std::collections::BTreeMap;

use crate::formats::inputs::{Entry, Tree};

/// Entries that are examined for one archive.
const ENTRIES_MAX: usize = 20_000;
/// Links that are followed for one path.
const LINKS_MAX: usize = 16;
const SUBMODULE_MODE: u32 = 0o160_000;

/// The files of an archive by path, and what was left out.
#[derive(Debug, Default)]
pub(super) struct Layout<'t> {
    pub(super) files: BTreeMap<String, &'t Entry>,
    pub(super) omitted: Vec<Omission>,
}

/// A path whose content is not in the archive.
#[derive(Debug)]
pub(super) struct Omission {
    pub(super) path: String,
    /// Such as "a Git submodule".
    pub(super) what: &'static str,
}

/// `links` has the target of every symbolic link of the tree, by path. The error is the reason.
pub(super) fn lay_out<'t>(
    tree: &'t Tree,
    selected: &[&'t Entry],
    links: &BTreeMap<String, String>,
) -> Result<Layout<'t>, String> {
    let mut layout = Layout::default();
    let mut pending: Vec<(String, &'t Entry)> =
        selected.iter().map(|entry| (entry.path.clone(), *entry)).collect();
    for _ in 0..=ENTRIES_MAX {
        let Some((path, entry)) = pending.pop() else { return Ok(layout) };
        if path.contains('\0')
            || path.split('/').any(|part| part == ".." || part.eq_ignore_ascii_case(".git"))
        {
            layout.omitted.push(Omission { path, what: "a file with an unsupported name" });
        } else if entry.mode == SUBMODULE_MODE {
            layout.omitted.push(Omission { path, what: "a Git submodule" });
        } else if entry.is_symlink() {
            let targets = targets(tree, links, entry, &path);
            if targets.is_empty() {
                let what = "a symbolic link that is broken, circular or leaves the repository";
                layout.omitted.push(Omission { path, what });
            }
            pending.extend(targets);
        } else {
            layout.files.insert(path, entry);
        }
    }
    Err(format!("the module has more than {ENTRIES_MAX} files"))
}

/// The entries that a link stands for, with the paths that they get if the link is at `path`.
fn targets<'t>(
    tree: &'t Tree,
    links: &BTreeMap<String, String>,
    link: &Entry,
    path: &str,
) -> Vec<(String, &'t Entry)> {
    let Some(real) = resolve(links, &link.path) else { return Vec::new() };
    let all = tree.entries_below("");
    if let Ok(at) = all.binary_search_by(|entry| entry.path.cmp(&real)) {
        return vec![(path.to_owned(), &all[at])];
    }
    if real.is_empty() || link.path.starts_with(&format!("{real}/")) {
        return Vec::new();
    }
    let below = tree.entries_below(&real).iter();
    below.map(|entry| (format!("{path}{}", &entry.path[real.len()..]), entry)).collect()
}

/// A path without links. `None` if it leaves the repository or the links form a loop.
pub(super) fn resolve(links: &BTreeMap<String, String>, path: &str) -> Option<String> {
    let mut real: Vec<&str> = Vec::new();
    let mut rest: Vec<&str> = path.rsplit('/').collect();
    let mut followed = 0;
    while let Some(part) = rest.pop() {
        match part {
            "" | "." => {}
            ".." => {
                real.pop()?;
            }
            name => {
                real.push(name);
                let Some(target) = links.get(&real.join("/")) else { continue };
                followed += 1;
                if followed > LINKS_MAX || target.starts_with('/') {
                    return None;
                }
                real.pop();
                rest.extend(target.rsplit('/'));
            }
        }
    }
    Some(real.join("/"))
}

//! Applies an older pull request's edits to the paths that the base branch has since moved them to, as Git's merge does.

use std::collections::{BTreeMap, BTreeSet};

use super::directories::{Directories, is_sample};
use crate::formats::configurations::{is_backend_file, is_var_file};
use crate::formats::inputs::{Entry, Tree};
use crate::platform::adapters::{BareClone, GitError};
use crate::targets::discovery::comparison::service::moved_directories;
use crate::targets::discovery::shown;

const REBASE: &str = "both the base branch and this pull request changed this path, and one of them moved or deleted it; rebase the pull request";

/// The expected result of a merge.
pub(super) struct Merged {
    pub tree: Tree,
    /// Sorted.
    pub changed: Vec<String>,
    /// The edits that cannot be followed, by path.
    pub problems: Vec<(String, String)>,
}

impl Merged {
    /// Takes every changed path from the head.
    pub(super) fn new([ancestor, base, head]: [&Tree; 3]) -> Self {
        let changed = ancestor.changed_paths(head);
        Self { tree: base.with_changes(&changed, head), changed, problems: Vec::new() }
    }

    /// Keeps the pull request from restoring a stack that the base branch has moved or deleted.
    pub(super) async fn follow(
        &mut self,
        clone: &mut BareClone<'_>,
        merge_base: &str,
        [ancestor, base, head]: [&Tree; 3],
    ) -> Result<(), GitError> {
        if merge_base == clone.commit_sha
            || self.changed.iter().all(|path| base.contains(path) && head.contains(path))
        {
            return Ok(());
        }
        let [before, at_base, at_head, after] = [ancestor, base, head, &self.tree].map(Directories::of);
        // A new directory below a moved stack is a part of it, but everything is below the root.
        let vanished = |path: &str| {
            let owner =
                before.owner(path).filter(|owner| !at_base.0.contains_key(owner) && !is_sample(owner))?;
            let is_nested = at_head.owner(path).is_some_and(|own| own.len() > owner.len());
            (!base.contains(path) && (!is_nested || base.entries_below(owner).is_empty())).then_some(owner)
        };
        let mut moved = BTreeMap::new();
        if self.changed.iter().any(|path| vanished(path).is_some()) {
            clone.include(merge_base).await?;
            moved = moved_directories(clone, (ancestor, base)).await?;
        }
        let adds_directory =
            at_head.0.keys().any(|path| !before.0.contains_key(path) && !at_base.0.contains_key(path));
        // The base branch has added code to a directory that the pull request moves or deletes.
        let left_behind =
            before.0.keys().filter(|path| !at_head.0.contains_key(*path) && after.0.contains_key(*path));
        let mut stale = BTreeSet::from_iter(left_behind.copied());
        let (mut kept, mut targets, mut listing) = (Vec::new(), Vec::new(), String::new());
        for path in &self.changed {
            let (place, target) = if let Some(owner) = vanished(path) {
                let to = moved.get(owner);
                if !at_head.0.contains_key(owner) {
                    let is_agreed = to.map_or(!adds_directory, |to| at_head.0.contains_key(to.as_str()));
                    stale.extend((!is_agreed).then_some(owner));
                    continue;
                }
                let target = to.map(|to| format!("{to}/{}", path[owner.len()..].trim_start_matches('/')));
                (owner, target.map(|target| target.trim_start_matches('/').to_owned()))
            } else if (is_var_file(path) || is_backend_file(path))
                && ancestor.contains(path)
                && head.contains(path)
                && !base.contains(path)
            {
                (path.as_str(), renamed(ancestor, base, path))
            } else {
                kept.push(path.clone());
                continue;
            };
            // Git reports a conflict for a file that is added to, or deleted from, a moved directory.
            let target = target
                .filter(|target| ancestor.contains(path) && base.contains(target) && !target.contains('\0'));
            match target.zip(entry(head, path)) {
                Some((target, Entry { mode, id, .. })) => {
                    listing.push_str(&format!("{mode:o} blob {id}\t{target}\0"));
                    targets.push(target);
                }
                None => _ = stale.insert(place),
            }
        }
        self.problems =
            stale.iter().map(|path| (shown(path).replace('\0', "%"), REBASE.to_owned())).collect();
        if kept.len() < self.changed.len() {
            targets.sort();
            let edits = Tree::parse(listing.as_bytes()).map_err(|reason| GitError::Refused(reason.into()))?;
            self.tree = base.with_changes(&kept, head).with_changes(&targets, &edits);
            self.changed = BTreeSet::from_iter(kept.into_iter().chain(targets)).into_iter().collect();
        }
        Ok(())
    }

    /// Whether the base branch has changed each of the changed paths too.
    pub(super) fn is_overtaken(&self, ancestor: &Tree, base: &Tree) -> bool {
        self.changed.iter().all(|path| entry(ancestor, path) != entry(base, path))
    }

    /// The files that both sides have edited. `tree` lacks the base branch's edits to them.
    pub(super) fn contested(&self, ancestor: &Tree, base: &Tree) -> Vec<String> {
        let is_contested = |path: &&String| {
            let entries = [ancestor, base, &self.tree].map(|tree| entry(tree, path));
            !entries.contains(&None) && entries[1] != entries[0] && entries[1] != entries[2]
        };
        self.changed.iter().filter(is_contested).cloned().collect()
    }
}

/// The only new file with the same content.
fn renamed(before: &Tree, after: &Tree, path: &str) -> Option<String> {
    let id = &entry(before, path)?.id;
    let mut copies =
        after.entries_below("").iter().filter(|new| new.id == *id && !before.contains(&new.path));
    copies.next().filter(|_| copies.next().is_none()).map(|new| new.path.clone())
}

fn entry<'t>(tree: &'t Tree, path: &str) -> Option<&'t Entry> {
    let all = tree.entries_below("");
    all.binary_search_by(|entry| entry.path.as_str().cmp(path)).ok().map(|at| &all[at])
}

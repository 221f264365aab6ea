//! Recognizes the directories and stacks of one tree in another. Each must be the single best match of the other.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

use super::sides::{Side, Stack};
use crate::targets::discovery::environments::words;
use crate::targets::discovery::matching::{Words, pair, spelled};
use crate::targets::discovery::tree::shown;
use crate::targets::discovery::{environment_named, resources, var_files};
use crate::targets::workspaces::WorkspaceKind;

/// Similarities, in thousandths.
const MOSTLY: usize = 500;
const NEARLY: usize = 900;
const WHOLLY: usize = 1000;

/// What a directory is recognized by.
struct Signature<'s> {
    path: &'s str,
    kind: Option<WorkspaceKind>,
    is_root: bool,
    is_unit: bool,
    stacks: &'s [Stack],
    /// Resources, module calls and the remote sources of a unit.
    addresses: BTreeSet<u64>,
    lines: BTreeSet<u64>,
    words: Words,
    /// The environments and the region that its path names.
    places: [Words; 2],
}

/// The new path of each directory that has lost its code to a new one. The root is the empty string.
pub(super) fn directories(base: &Side<'_>, head: &Side<'_>) -> BTreeMap<String, String> {
    let (old, new) = (signatures(base, head), signatures(head, base));
    let pairs = pair(old.len(), new.len(), |from, to| old[from].likeness(&new[to]).map(Reverse));
    pairs.into_iter().map(|(from, to)| (old[from].path.to_owned(), new[to].path.to_owned())).collect()
}

/// The position at the head of each candidate that stays in its directory.
pub(super) fn staying(base: &Side<'_>, head: &Side<'_>) -> BTreeMap<usize, usize> {
    let mut found = BTreeMap::new();
    for directory in BTreeSet::from_iter(base.stacks.iter().map(|one| &one.directory)) {
        let (old, new) = (base.within(directory), head.within(directory));
        let pairs = pair(old.len(), new.len(), |from, to| {
            let (old, new) = (&base.stacks[old.start + from], &head.stacks[new.start + to]);
            // An edited location is a change within the stack, which its plan reports.
            let is_replaced =
                old.variant.backend_file != new.variant.backend_file && old.has_other_state(new);
            same_deployment(old, new).filter(|_| !is_replaced).map(Reverse)
        });
        found.extend(pairs.into_iter().map(|(from, to)| (old.start + from, new.start + to)));
    }
    found
}

/// The evidence that a stack has become a new one; greater is stronger. `directory` is where its code is now.
pub(super) fn succession(
    (base, old): (&Side<'_>, &Stack),
    (head, new): (&Side<'_>, &Stack),
    directory: &str,
) -> Option<impl Ord + use<>> {
    if old.workspace != new.workspace
        || old.variant.variables != new.variant.variables
        || old.has_other_state(new)
    {
        return None;
    }
    let is_there = new.directory == directory;
    let deployment = is_there.then(|| same_deployment(old, new)).flatten();
    let is_renamed = is_there && {
        let [before, after] = [old, new].map(|one| environment_named(&one.label.join("-")));
        let text = own_text(base, old).filter(|text| !text.trim().is_empty());
        before.zip(after).is_none_or(|(before, after)| before == after)
            && text.is_some()
            && text == own_text(head, new)
    };
    let evidence = (old.has_same_state(new), old.is_same_project(new), deployment, is_renamed);
    (evidence != (false, false, None, false)).then_some(evidence)
}

fn own_text<'t>(side: &Side<'t>, stack: &Stack) -> Option<&'t str> {
    side.text(&stack.directory, stack.var_files.last().or(stack.variant.backend_file.as_ref())?)
}

/// The evidence that two stacks are the same deployment of one root module; greater is stronger.
fn same_deployment(old: &Stack, new: &Stack) -> Option<[bool; 3]> {
    let label = |one: &Stack| spelled(&one.label.iter().cloned().collect());
    let evidence = [
        old.is_same_project(new),
        old.var_files.last() == new.var_files.last() && old.variant == new.variant,
        old.project.is_none() && new.project.is_none() && label(old) == label(new),
    ];
    (old.workspace == new.workspace
        && old.variant.variables == new.variant.variables
        && evidence.contains(&true))
    .then_some(evidence)
}

/// Of the directories that have code only on this side.
fn signatures<'s>(side: &'s Side<'_>, other: &Side<'_>) -> Vec<Signature<'s>> {
    let hash = |text: &String| BuildHasherDefault::<DefaultHasher>::default().hash_one(text);
    let all =
        side.survey.directories.all.iter().filter(|(path, _)| side.has_code(path) && !other.has_code(path));
    Vec::from_iter(all.map(|(path, directory)| {
        let sources = side.unit(path).into_iter().flat_map(|unit| &unit.remote_sources);
        let (stacks, named) =
            (&side.stacks[side.within(shown(path))], spelled(&Words::from_iter(words(path))));
        let environments =
            named.iter().filter(|word| environment_named(word).is_some_and(|name| name != "shared"));
        Signature {
            path,
            kind: directory.kind(),
            is_root: side.survey.roots.contains(path) || !stacks.is_empty(),
            is_unit: directory.is_unit,
            stacks,
            addresses: resources::declared(&side.survey, side.tree, path)
                .iter()
                .chain(sources)
                .map(hash)
                .collect(),
            lines: side.lines(path).iter().map(hash).collect(),
            places: [environments.cloned().collect(), Words::from_iter(var_files::region(&words(path)))],
            words: named,
        }
    }))
}

impl Signature<'_> {
    /// Greater is more alike; `None` if they are unrelated.
    fn likeness(&self, new: &Self) -> Option<impl Ord + use<>> {
        let any = |test: fn(&Stack, &Stack) -> bool| {
            self.stacks.iter().any(|old| new.stacks.iter().any(|new| test(old, new)))
        };
        let declared = [any(Stack::has_same_state), any(Stack::is_same_project)];
        let is_elsewhere =
            self.places.iter().zip(&new.places).any(|(old, new)| !old.is_subset(new) && !new.is_subset(old));
        if self.kind != new.kind
            || (self.is_root && !new.is_root)
            || (is_elsewhere && !declared.contains(&true))
        {
            return None;
        }
        let same_end =
            self.path.rsplit('/').zip(new.path.rsplit('/')).take_while(|(old, new)| old == new).count();
        let lines = similarity(&self.lines, &new.lines);
        let has_addresses = !self.addresses.is_empty() && !new.addresses.is_empty();
        // Unrelated root modules share their provider settings, and unrelated units can differ in a single input.
        let is_similar = match has_addresses {
            true if similarity(&self.addresses, &new.addresses) <= MOSTLY => false,
            true if !self.is_unit => true,
            _ if same_end > 0 => lines > MOSTLY || self.lines == new.lines,
            _ if self.is_unit => lines == WHOLLY,
            _ => lines > NEARLY,
        };
        (is_similar || declared.contains(&true))
            .then(|| (declared, lines == WHOLLY, same_end, lines, similarity(&self.words, &new.words)))
    }
}

fn similarity<T: Ord>(one: &BTreeSet<T>, other: &BTreeSet<T>) -> usize {
    (2 * WHOLLY * one.intersection(other).count()).checked_div(one.len() + other.len()).unwrap_or_default()
}

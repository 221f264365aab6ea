//! Follows the code's edits to the dependencies between existing workspaces, and keeps those that users have made.

use std::collections::BTreeMap;

use super::model::{Move, Relocation};
use super::rules::Comparison;
use super::sides::Side;
use crate::formats::ids::WorkspaceId;
use crate::targets::discovery::unit_edges::{Edge, add_edge};

/// The upstream workspaces of each workspace.
pub(super) type Edges = BTreeMap<WorkspaceId, Vec<WorkspaceId>>;

impl Comparison<'_> {
    /// Returns the dependencies after the merge. One that cannot be stored is left out, as in an import.
    pub(super) fn update_dependencies(&mut self) -> Edges {
        let workspaces = self.workspaces;
        let tracking = || workspaces.own.iter().filter(|known| known.kind_on_branch.is_some());
        let origins =
            BTreeMap::from_iter(tracking().filter_map(|known| Some((known.id, self.origin(known)?))));
        let successors = BTreeMap::from_iter(
            self.owners.iter().flat_map(|(at, ids)| ids.iter().map(move |id| (*id, *at))),
        );
        let (before, after) = (declared(&self.base, &origins), declared(&self.head, &successors));
        let mut edges =
            Edges::from_iter(workspaces.stored.iter().map(|(id, one)| (*id, one.depends_on.clone())));
        let mut edits = Vec::new();
        // All removals come first, or a dependency that was reversed would look like a cycle.
        for known in tracking() {
            let (Some(old), Some(new)) = (before.get(&known.id), after.get(&known.id)) else { continue };
            let directory = &self.head.stacks[successors[&known.id]].directory;
            if old == new || self.changes.problems.iter().any(|(path, _)| path == directory) {
                continue;
            }
            let is_complete = self.head.unit(directory).is_none_or(|unit| unit.has_all_dependencies());
            // The dependency on a removed stack still orders its destroy.
            let is_dropped = |id: &WorkspaceId| {
                is_complete && old.contains(id) && !new.contains(id) && after.contains_key(id)
            };
            let removed =
                Vec::from_iter(edges.entry(known.id).or_default().extract_if(.., |id| is_dropped(id)));
            edits.push((known, Vec::from_iter(new.iter().copied().filter(|id| !old.contains(id))), removed));
        }
        for (known, mut added, removed) in edits {
            added.retain(|id| add_edge(&mut edges, known.id, *id) == Edge::Added);
            if added.is_empty() && removed.is_empty() {
                continue;
            }
            let moved = &mut self.changes.moved;
            let earlier = moved.iter().position(|one| one.workspace == known.id);
            let to = Relocation {
                added_upstream: (!added.is_empty()).then_some(added),
                removed_upstream: (!removed.is_empty()).then_some(removed),
                ..earlier.map(|at| moved.remove(at).to).unwrap_or_default()
            };
            moved.push(Move { workspace: known.id, from: known.workspace.tf_working_dir.clone(), to });
        }
        edges
    }

    /// Their inputs are unchanged, so only a plan shows whether they still work.
    pub(super) fn dangling(&self) -> Vec<WorkspaceId> {
        let is_gone = |path: &String| self.base.has_code(path) && !self.head.has_code(path);
        let units = self
            .owners
            .iter()
            .filter_map(|(at, ids)| Some((self.head.unit(&self.head.stacks[*at].directory)?, ids)));
        units
            .filter(|(unit, _)| unit.dependencies.keys().any(is_gone))
            .flat_map(|(_, ids)| ids.clone())
            .collect()
    }
}

/// `positions` has the candidate of each workspace.
fn declared(side: &Side<'_>, positions: &BTreeMap<WorkspaceId, usize>) -> Edges {
    let mut named = BTreeMap::<&str, Vec<WorkspaceId>>::new();
    for (id, at) in positions {
        named.entry(&side.candidates[*at].listed_name).or_default().push(*id);
    }
    Edges::from_iter(positions.iter().map(|(id, at)| {
        let names = side.candidates[*at].settings.depends_on.iter();
        (*id, Vec::from_iter(names.filter_map(|name| named.get(name.as_str())).flatten().copied()))
    }))
}

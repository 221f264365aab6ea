//! The new candidates, with the settings and dependencies that an import would give them.

use std::collections::BTreeMap;

use super::dependencies::Edges;
use super::model::{NewStack, StackChanges};
use super::relocations::validate;
use super::rules::{Comparison, UNREADABLE};
use super::sides::Stack;
use crate::formats::ids::WorkspaceId;
use crate::targets::discovery::listing::{self, Known};
use crate::targets::discovery::needs::{self, Choices, Supplies};
use crate::targets::discovery::unit_edges::{Edge, add_edge};
use crate::targets::discovery::{Candidate, ImportEntry, kept_backends, key};

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Node {
    Existing(WorkspaceId),
    Added(usize),
}

impl Comparison<'_> {
    pub(super) fn add(&mut self, within: Option<&StackChanges>, edges: &Edges) {
        let head = &self.head;
        let mut new = Vec::from_iter((0..head.stacks.len()).filter(|at| self.is_new(*at)));
        // A file that cannot be parsed hides its module calls, so a new child module would look like a stack.
        let unreadable =
            head.survey.directories.all.iter().filter(|(_, one)| !one.module.unreadable.is_empty());
        if unreadable
            .map(|(path, _)| path)
            .any(|path| head.survey.roots.contains(path) && !self.base.is_broken(path, []))
        {
            new.retain(|at| {
                let candidate = &head.candidates[*at];
                candidate.backend.is_some()
                    || candidate.settings.wrapper.is_some()
                    || candidate.settings.atlantis_project.is_some()
                    || head.is_broken(&candidate.path, [])
            });
        }
        if new.is_empty() {
            return;
        }
        let mut candidates = Vec::from_iter(new.iter().map(|at| head.candidates[*at].clone()));
        let mut taken = self.names();
        let colliding = candidates.iter_mut().filter(|one| !taken.insert(one.name.clone())).collect();
        listing::rename(&head.survey, colliding, &taken);
        // A kept backend needs no state, so the needs come first.
        needs::assess(
            (&head.survey, head.tree),
            (&[], &Supplies::default()),
            &Choices::default(),
            &mut candidates,
        );
        kept_backends::apply(&head.survey, true, &mut candidates);

        let used = self
            .workspaces
            .own
            .iter()
            .flat_map(|known| [&self.base, head].map(|side| (known, side.stack_of(&known.workspace))));
        let (used, mut positions) = (Vec::from_iter(used), Vec::new());
        for (at, candidate) in new.iter().zip(candidates) {
            let stack = &head.stacks[*at];
            let is_plain = stack.project.is_none() && head.within(&stack.directory).len() == 1;
            match self.obstacle(stack, &used, &new).map_or_else(|| describe(candidate, stack, is_plain), Err)
            {
                Ok(added)
                    if within.is_none_or(|all| all.added.iter().any(|other| is_same(other, &added))) =>
                {
                    self.changes.added.push(added);
                    positions.push(*at);
                }
                Ok(_) => {}
                Err(reason) => self.changes.problems.push((stack.directory.clone(), reason)),
            }
        }
        self.link(&positions, edges);
    }

    fn is_new(&self, at: usize) -> bool {
        let (base, Stack { directory, project, label, .. }) = (&self.base, &self.head.stacks[at]);
        if self.owners.contains_key(&at) {
            return false;
        }
        if project.is_some() || !base.survey.directories.all.contains_key(key(directory)) {
            return true;
        }
        if base.within(directory).is_empty() {
            // A module does not become a stack by losing its last caller.
            return base.survey.roots.contains(key(directory))
                || base.lines(directory) != self.head.lines(directory);
        }
        // Nor does the code that remains when its last environment is removed.
        !label.is_empty() && !base.is_broken(directory, [])
    }

    /// Why a new stack cannot get a workspace. The environments of one directory can share a backend that is not kept.
    fn obstacle(&self, stack: &Stack, used: &[(&Known, Stack)], new: &[usize]) -> Option<String> {
        if self.head.is_broken(&stack.directory, stack.files()) {
            return Some(UNREADABLE.into());
        }
        stack.state.as_ref()?;
        let owner = used.iter().find(|(known, other)| {
            other.state == stack.state
                && (!stack.is_state_shared || self.workspaces.stored[&known.id].keeps_backend)
        });
        let mut others = new.iter().map(|at| &self.head.stacks[*at]);
        let other = match owner {
            Some((known, _)) => format!("workspace {}", known.workspace.name),
            None => others
                .find(|other| other.state == stack.state && other.directory != stack.directory)?
                .directory
                .clone(),
        };
        Some(format!("the new stack declares the same state as {other}; give it its own backend location"))
    }

    /// `added` has the candidate of each added stack. A dependency that cannot be stored is left out, as in an import.
    fn link(&mut self, added: &[usize], edges: &Edges) {
        let existing = |ids: &[WorkspaceId]| Vec::from_iter(ids.iter().copied().map(Node::Existing));
        let name = |at: &usize| &self.head.candidates[*at].listed_name;
        let mut nodes = BTreeMap::from_iter(self.owners.iter().map(|(at, ids)| (name(at), existing(ids))));
        nodes.extend(added.iter().enumerate().map(|(position, at)| (name(at), vec![Node::Added(position)])));
        let named = |name: &String| nodes.get(name).cloned().unwrap_or_default();
        let mut edges =
            BTreeMap::from_iter(edges.iter().map(|(id, upstream)| (Node::Existing(*id), existing(upstream))));
        for one in &self.head.candidates {
            for from in named(&one.listed_name) {
                for to in one.settings.depends_on.iter().flat_map(named) {
                    match (from, to) {
                        (Node::Existing(_), Node::Existing(_)) => continue,
                        _ if add_edge(&mut edges, from, to) != Edge::Added => continue,
                        (Node::Added(at), Node::Existing(id)) => self.changes.added[at].upstream.push(id),
                        (Node::Added(at), Node::Added(other)) => {
                            self.changes.added[at].new_upstream.push(other)
                        }
                        (Node::Existing(id), Node::Added(at)) => self.changes.added[at].dependents.push(id),
                    }
                }
            }
        }
    }
}

fn is_same(one: &NewStack, other: &NewStack) -> bool {
    (&one.directory, &one.terraform_workspace, &one.variant)
        == (&other.directory, &other.terraform_workspace, &other.variant)
        && (one.var_files.last() == other.var_files.last() || (one.is_plain && other.is_plain))
}

fn describe(candidate: Candidate, stack: &Stack, is_plain: bool) -> Result<NewStack, String> {
    let (location, backend) = (candidate.state_location().map(str::to_owned), candidate.backend());
    let valid = validate(ImportEntry {
        tool_version: candidate.settings.tool_version.clone(),
        trigger_paths: Some(candidate.settings.trigger_paths.clone()),
        variant: Some(candidate.settings.variant.clone()),
        ..ImportEntry::from(&candidate)
    })?;
    Ok(NewStack {
        name: candidate.name,
        directory: valid.tf_working_dir().to_owned(),
        kind: candidate.kind,
        environment: candidate.environment,
        is_environment_guessed: candidate.environment_guessed,
        region: candidate.region,
        tool: candidate.tool,
        tool_version: candidate.settings.tool_version,
        var_files: valid.var_files().to_vec(),
        terraform_workspace: valid.terraform_workspace().map(str::to_owned),
        variant: candidate.settings.variant,
        backend,
        declares_state: candidate.readiness.needs_state(),
        location,
        state: stack.state.clone(),
        trigger_paths: candidate.settings.trigger_paths,
        atlantis_project: candidate.settings.link,
        is_plain,
        upstream: Vec::new(),
        new_upstream: Vec::new(),
        dependents: Vec::new(),
    })
}

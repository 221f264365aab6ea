//! Decides for each workspace whether it stays, moves or is removed.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::model::{Move, Relocation, StackChanges};
use super::pairs;
use super::sides::{Side, Stack, projects};
use crate::formats::atlantis::{Config, FILES};
use crate::formats::ids::WorkspaceId;
use crate::targets::discovery::listing::Known;
use crate::targets::discovery::matching::pair;
use crate::targets::discovery::tree::{Tree, shown};
use crate::targets::discovery::{atlantis, key, var_files};
use crate::targets::workspaces::{Tool, WorkspaceKind};

pub(super) const UNREADABLE: &str = "a file of this stack cannot be parsed; fix its syntax";

/// The workspaces of a business unit, seen from one branch of a repository.
#[derive(Default)]
pub(in crate::targets::discovery) struct Workspaces {
    /// The repository's name.
    pub repository: String,
    pub branch: String,
    pub own: Vec<Known>,
    /// They only reserve names.
    pub foreign: Vec<Known>,
    /// Has every member of `own`.
    pub stored: BTreeMap<WorkspaceId, Stored>,
}

/// The settings of a workspace that an import does not load.
pub(in crate::targets::discovery) struct Stored {
    pub is_of_repository: bool,
    pub kind_on_branch: Option<WorkspaceKind>,
    pub has_wrapper: bool,
    pub keeps_backend: bool,
    pub tool: Tool,
    pub tool_version: Option<String>,
    pub trigger_paths: Vec<String>,
    pub depends_on: Vec<WorkspaceId>,
}

pub(super) struct Comparison<'t> {
    pub base: Side<'t>,
    pub head: Side<'t>,
    pub workspaces: &'t Workspaces,
    /// The candidates at the head that are not new, each with its workspaces on the branch.
    pub owners: BTreeMap<usize, Vec<WorkspaceId>>,
    pub changes: StackChanges,
}

/// The workspaces of a stack that is no longer where it was.
struct Departure<'t> {
    /// Its candidate at the base, if discovery lists it.
    origin: Option<usize>,
    workspaces: Vec<&'t Known>,
}

/// With `within`, only the changes of the stacks that it lists.
pub(in crate::targets::discovery) fn compare(
    before: &Tree,
    after: &Tree,
    workspaces: &Workspaces,
    within: Option<&StackChanges>,
) -> StackChanges {
    let has_projects = |tree, file: &Option<atlantis::File>| !projects(tree, file.as_ref()).is_empty();
    let (old, new) = match (atlantis::read(before), atlantis::read(after)) {
        (Ok(_), Err(_)) => {
            // The parser's message can quote the file.
            let file = FILES.iter().find_map(|path| Some((*path, after.contents.get(*path)?)));
            let problems = Vec::from_iter(file.map(|(path, bytes)| {
                let line = bytes.as_ref().ok().and_then(|bytes| Config::parse(bytes).err()?.line());
                let place = line.map(|line| format!(" in line {line}")).unwrap_or_default();
                (path.into(), format!("it has an error{place}, which discovery of this branch shows"))
            }));
            return StackChanges { problems, ..StackChanges::default() };
        }
        (Ok(old), Ok(new @ Some(_))) if has_projects(after, &new) || !has_projects(before, &old) => {
            (old, new)
        }
        _ => (None, None),
    };
    let (base, head) =
        (Side::new(before, old.as_ref(), workspaces), Side::new(after, new.as_ref(), workspaces));
    let errors = head.errors.iter().filter(|error| !base.errors.iter().any(|old| old.path == error.path));
    let problems = errors.map(|error| (error.path.clone(), error.reason.clone())).collect();
    let changes = StackChanges { problems, ..StackChanges::default() };
    let mut comparison = Comparison { base, head, workspaces, owners: BTreeMap::new(), changes };
    let departures = comparison.keep_staying();
    comparison.follow(&departures);
    comparison.changes.dangling = comparison.dangling();
    let edges = comparison.update_dependencies();
    comparison.add(within, &edges);

    let warnings = new.map(|new| comparison.warnings(old.as_ref(), &new)).unwrap_or_default();
    let mut changes = StackChanges { warnings, ..comparison.changes };
    if let Some(within) = within {
        changes.moved.retain(|one| within.moved.iter().any(|other| other.workspace == one.workspace));
        changes.removed.retain(|id| within.removed.contains(id));
        changes.restored.retain(|id| within.restored.contains(id));
        changes.problems.retain(|problem| within.problems.contains(problem));
        changes.warnings.retain(|warning| within.warnings.contains(warning));
    }
    changes.moved.sort_by_key(|one| one.workspace);
    changes.removed.sort();
    changes.problems.sort();
    changes.problems.dedup();
    changes
}

impl<'t> Comparison<'t> {
    /// Updates the workspaces that stay, and returns the others.
    fn keep_staying(&mut self) -> Vec<Departure<'t>> {
        let staying = pairs::staying(&self.base, &self.head);
        let stayed = BTreeSet::from_iter(staying.values().copied());
        self.owners.extend(stayed.iter().map(|at| (*at, Vec::new())));
        let mut departures = Vec::<Departure<'t>>::new();
        for known in &self.workspaces.own {
            let (directory, is_tracking) = (&known.workspace.tf_working_dir, known.kind_on_branch.is_some());
            let origin = self.origin(known);
            let both = origin.and_then(|from| Some((from, *staying.get(&from)?)));
            if is_tracking && self.has_departed(known, origin, both) {
                match departures.iter_mut().find(|other| origin.is_some() && other.origin == origin) {
                    Some(departure) => departure.workspaces.push(known),
                    None => departures.push(Departure { origin, workspaces: vec![known] }),
                }
                continue;
            }
            let mut closest = self.head.closest(known);
            if let Some((from, to)) = both {
                if closest.is_empty() || closest.contains(&to) {
                    closest = vec![to];
                }
                let (old, new) = (&self.base.stacks[from], &self.head.stacks[to]);
                let relocation = self.relocation(known, directory, origin, Some(to));
                if is_tracking
                    && relocation != Relocation::default()
                    && !self.base.is_broken(directory, old.files())
                    && !self.head.is_broken(directory, old.files().chain(new.files()))
                {
                    self.record(known, relocation);
                }
            }
            if is_tracking && closest.iter().any(|at| !stayed.contains(at)) {
                self.changes.restored.push(known.id);
            }
            for at in closest {
                self.owners.entry(at).or_default().extend(is_tracking.then_some(known.id));
            }
        }
        departures
    }

    /// Moves or removes the workspaces.
    fn follow(&mut self, departures: &[Departure<'t>]) {
        if departures.is_empty() {
            return;
        }
        let (base, head) = (&self.base, &self.head);
        let moved = pairs::directories(base, head);
        // A stack can move in two steps: its copy got no workspace, because it declares the same state.
        let is_copy = |at: usize| {
            let mut kept =
                departures.iter().filter(|one| self.workspaces.stored[&one.workspaces[0].id].keeps_backend);
            kept.any(|one| one.origin.is_some_and(|old| base.stacks[old].has_same_state(&head.stacks[at])))
        };
        let is_free = |at: &usize| self.owners.get(at).is_none_or(|ids| ids.is_empty() && is_copy(*at));
        let free = Vec::from_iter((0..head.stacks.len()).filter(is_free));
        let unlisted =
            Vec::from_iter(departures.iter().map(|one| base.stack_of(&one.workspaces[0].workspace)));
        let successors = BTreeMap::from_iter(pair(departures.len(), free.len(), |from, to| {
            let old = departures[from].origin.map_or(&unlisted[from], |at| &base.stacks[at]);
            let directory = moved.get(key(&old.directory)).map_or(old.directory.as_str(), |path| shown(path));
            pairs::succession((base, old), (head, &head.stacks[free[to]]), directory).map(Reverse)
        }));
        // Code that cannot be parsed may be the new location of any stack.
        let broken =
            free.iter().map(|at| &head.stacks[*at]).find(|one| head.is_broken(&one.directory, one.files()));
        let broken = broken.map(|one| (one.directory.clone(), UNREADABLE.to_owned()));
        for (at, Departure { origin, workspaces }) in departures.iter().enumerate() {
            let successor = successors.get(&at).map(|to| free[*to]);
            for known in workspaces {
                let relocation = match successor {
                    Some(to) => {
                        self.owners.entry(to).or_default().push(known.id);
                        Some(self.relocation(known, &self.head.stacks[to].directory, *origin, successor))
                    }
                    None => moved
                        .get(key(&known.workspace.tf_working_dir))
                        .filter(|_| {
                            !origin.is_some_and(|at| self.has_moved_project(known, &self.base.stacks[at]))
                        })
                        .and_then(|directory| self.carry_along(known, shown(directory))),
                };
                match (relocation, &broken) {
                    (Some(relocation), _) => self.record(known, relocation),
                    (None, Some(problem)) => self.changes.problems.push(problem.clone()),
                    (None, None) => self.changes.removed.push(known.id),
                }
            }
        }
    }

    /// Moves a workspace that is no candidate with its directory, if its files and its state are the same there.
    fn carry_along(&mut self, known: &Known, directory: &str) -> Option<Relocation> {
        let relocation = self.relocation(known, directory, None, None);
        let moved = Known { workspace: relocation.applied_to(&known.workspace), ..known.clone() };
        let (old, new) = (self.base.stack_of(&known.workspace), self.head.stack_of(&moved.workspace));
        let is_lost = |file: &String| {
            self.base.find(&old.directory, file).is_some() && self.head.find(directory, file).is_none()
        };
        if old.has_other_state(&new) || new.files().any(is_lost) {
            return None;
        }
        for at in self.head.closest(&moved) {
            self.owners.entry(at).or_default().push(known.id);
        }
        Some(relocation)
    }

    fn record(&mut self, known: &Known, to: Relocation) {
        let from = known.workspace.tf_working_dir.clone();
        match self.check(known, &to) {
            Err(reason) => self.changes.problems.push((to.tf_working_dir.unwrap_or(from), reason)),
            Ok(()) if to == Relocation::default() => {}
            Ok(()) => self.changes.moved.push(Move { workspace: known.id, from, to }),
        }
    }

    /// The workspace's candidate at the base.
    pub(super) fn origin(&self, known: &Known) -> Option<usize> {
        let [at] = self.base.closest(known)[..] else { return None };
        let (stack, own) = (&self.base.stacks[at], &known.workspace.var_files);
        // The only candidate of a directory resembles all of its workspaces, even one that another file defines.
        let is_defined_alike =
            !stack.label.is_empty() && stack.var_files.last().is_some_and(|file| own.contains(file));
        let loses_other_file =
            own.last().is_some_and(|file| !stack.var_files.contains(file) && self.is_gone(known, file));
        (is_defined_alike || !loses_other_file).then_some(at)
    }

    /// `both` has the positions of its candidate, if that stays.
    fn has_departed(&self, known: &Known, origin: Option<usize>, both: Option<(usize, usize)>) -> bool {
        let (workspace, directory) = (&known.workspace, &known.workspace.tf_working_dir);
        if !self.base.has_code(directory) || !self.head.has_code(directory) {
            return self.base.has_code(directory);
        }
        let loses_backend = workspace.backend_config.iter().any(|file| self.is_gone(known, file));
        let has_evidence = if let Some((from, to)) = both {
            let (old, new) = (&self.base.stacks[from], &self.head.stacks[to]);
            loses_backend && new.variant.backend_file.is_none() && !old.has_same_state(new)
        } else {
            let old = origin.map(|at| &self.base.stacks[at]);
            let listed =
                old.and_then(|old| old.var_files.last()).filter(|file| workspace.var_files.contains(file));
            let own = listed
                .or(workspace.var_files.last())
                .filter(|file| !var_files::label(file, key(directory)).is_empty());
            loses_backend
                || own
                    .or(workspace.variant.backend_file.as_ref())
                    .is_some_and(|file| self.is_gone(known, file))
                || old.is_some_and(|old| self.has_moved_project(known, old))
        };
        has_evidence && !self.head.is_broken(directory, [])
    }

    /// A project that is merely no longer listed stays managed.
    fn has_moved_project(&self, known: &Known, old: &Stack) -> bool {
        let is_moved = |new: &Stack| {
            old.is_same_project(new) && new.directory != old.directory && new.workspace == old.workspace
        };
        old.workspace == known.workspace.terraform_workspace && self.head.stacks.iter().any(is_moved)
    }

    fn is_gone(&self, known: &Known, file: &str) -> bool {
        let directory = &known.workspace.tf_working_dir;
        self.base.find(directory, file).is_some() && self.head.find(directory, file).is_none()
    }

    /// The names of all workspaces. A removed workspace keeps its name until its resources are dealt with.
    pub(super) fn names(&self) -> BTreeSet<String> {
        self.workspaces
            .own
            .iter()
            .chain(&self.workspaces.foreign)
            .map(|one| one.workspace.name.clone())
            .collect()
    }
}

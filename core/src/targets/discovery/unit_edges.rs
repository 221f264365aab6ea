//! Turns the dependencies of Terragrunt units into `depends_on` and output sharing, also for workspaces that exist. Pure.

use std::collections::{BTreeMap, BTreeSet};

use super::dependencies::{UPSTREAM_MAX, cycle_warning};
use super::listing::Known;
use super::rules::{Survey, key};
use super::tree::shown;
use super::{Candidate, UpdatedDependencies};
use crate::formats::ids::WorkspaceId;
use crate::formats::inputs::check_trigger_paths;
use crate::formats::workspaces::backends::{StateMode, Wrapper};
use crate::targets::workspaces::stages::Relation;
pub(super) use crate::targets::workspaces::stages::Stage;
use crate::targets::workspaces::variants::Variant;

/// The workspace names of each working directory.
pub(super) type Names = BTreeMap<String, Vec<(String, Stage)>>;
/// By the working directory and variant of each unit. The empty variant stands for any other.
pub(super) type Graph = BTreeMap<(String, Variant), Upstream>;

impl Stage {
    pub(super) fn of(candidate: &Candidate) -> Self {
        Self {
            variant: candidate.settings.variant.clone(),
            terraform_workspace: candidate.terraform_workspace.clone(),
            place: [&candidate.environment, &candidate.aws_account_id, &candidate.region].map(String::clone),
        }
    }
}

/// The working directories that one unit needs.
#[derive(Default)]
pub(super) struct Upstream {
    /// They apply first.
    before: BTreeSet<String>,
    /// Terragrunt reads their outputs.
    outputs: BTreeSet<String>,
    /// Otherwise users have added edges that the code does not show.
    is_complete: bool,
}

/// A workspace of the business unit.
pub(super) struct Node {
    pub id: WorkspaceId,
    pub name: String,
    /// `None` unless it tracks the imported repository and branch.
    pub directory: Option<String>,
    pub is_unit: bool,
    pub depends_on: Vec<WorkspaceId>,
    pub stage: Stage,
}

/// What an import stores.
#[derive(Default)]
pub(super) struct Changes {
    /// Each with its new `depends_on`.
    pub updated: Vec<(UpdatedDependencies, Vec<WorkspaceId>)>,
    /// Pairs of producer and consumer.
    pub shared: Vec<(WorkspaceId, WorkspaceId)>,
    pub unshared: Vec<(WorkspaceId, WorkspaceId)>,
}

pub(super) fn names(listed: &[Candidate], existing: &[Known]) -> Names {
    let mut names = Names::new();
    let known = existing.iter().filter(|known| known.kind_on_branch.is_some());
    let known = known.map(|Known { workspace: one, .. }| {
        let place = [&one.environment, &one.aws_account_id, &one.region].map(String::clone);
        let stage = Stage {
            variant: one.variant.clone(),
            terraform_workspace: one.terraform_workspace.clone(),
            place,
        };
        (&one.tf_working_dir, &one.name, stage)
    });
    for (path, name, stage) in
        known.chain(listed.iter().map(|one| (&one.path, &one.listed_name, Stage::of(one))))
    {
        let names = names.entry(path.clone()).or_default();
        if names.iter().all(|(other, _)| other != name) {
            names.push((name.clone(), stage));
        }
    }
    names
}

/// Gives a unit's candidate its wrapper, its external state, its trigger paths and its `depends_on`.
pub(super) fn link(survey: &Survey<'_>, names: &Names, stage: &Stage, candidate: &mut Candidate) {
    let Some(unit) = survey.directories.units.find(key(&candidate.path), &stage.variant) else { return };
    (candidate.settings.wrapper, candidate.settings.state_mode) =
        (Some(Wrapper::Terragrunt), Some(StateMode::External));
    // Change detection also reads them from the code, so a list that cannot be stored loses nothing.
    let paths = Vec::from_iter(unit.trigger_paths.iter().cloned());
    if candidate.settings.trigger_paths.is_empty() && check_trigger_paths(&paths).is_ok() {
        candidate.settings.trigger_paths = paths;
    }
    for path in unit.dependencies.keys().map(|path| shown(path)) {
        let Some(upstream) = names.get(path) else {
            let exists = survey.directories.units.all.contains_key(key(path));
            let why =
                if exists { "that directory is skipped" } else { "that directory has no terragrunt.hcl" };
            candidate.warnings.push(format!("the dependency on {path} is left out: {why}"));
            continue;
        };
        let peers = stage.peers(upstream, |name| Relation {
            is_upstream: candidate.settings.depends_on.contains(name),
            ..Relation::default()
        });
        if peers.is_empty() {
            candidate.warnings.push(format!(
                "the dependency on {path} is left out: it has no workspace in this environment"
            ));
        }
        for name in peers {
            if candidate.settings.depends_on.contains(name) {
                continue;
            }
            if candidate.settings.depends_on.len() < UPSTREAM_MAX {
                candidate.settings.depends_on.push(name.clone());
            } else {
                candidate.warnings.push(limit_warning(name));
            }
        }
    }
}

/// `listed` adds the order that `atlantis.yaml` specifies.
pub(super) fn graph(survey: &Survey<'_>, listed: &[Candidate]) -> Graph {
    let units = &survey.directories.units;
    let (mut graph, any) = (Graph::new(), Variant::default());
    let variants = units
        .variants
        .iter()
        .flat_map(|(path, all)| all.iter().map(move |(variant, unit)| (path, variant, unit)));
    for (path, variant, unit) in units.all.iter().map(|(path, unit)| (path, &any, unit)).chain(variants) {
        let (mut outputs, mut pending) = (BTreeSet::new(), vec![unit]);
        while let Some(unit) = pending.pop() {
            for (upstream, _) in unit.dependencies.iter().filter(|(_, reads_outputs)| **reads_outputs) {
                // Without `remote_state`, Terragrunt evaluates the whole upstream unit, with its own dependencies.
                if outputs.insert(shown(upstream).to_owned()) {
                    pending.extend(units.find(upstream, variant).filter(|unit| !unit.has_remote_state));
                }
            }
        }
        let before = unit.dependencies.keys().map(|path| shown(path).to_owned()).collect();
        let is_complete = unit.has_all_dependencies();
        graph.insert((shown(path).to_owned(), variant.clone()), Upstream { before, outputs, is_complete });
    }
    let paths = BTreeMap::from_iter(listed.iter().map(|one| (&one.listed_name, &one.path)));
    for one in listed {
        if let Some(upstream) = graph.get_mut(&(one.path.clone(), one.settings.variant.clone())) {
            let ordered = one.settings.depends_on.iter().filter_map(|name| paths.get(name));
            upstream.before.extend(ordered.map(|path| (*path).clone()));
        }
    }
    graph
}

/// Only edges between the units of the branch are removed. The `created` workspaces already have their edges.
pub(super) fn reconcile(graph: &Graph, nodes: &[Node], created: &BTreeSet<WorkspaceId>) -> Changes {
    let by_id = BTreeMap::from_iter(nodes.iter().map(|node| (node.id, node)));
    let mut by_directory: BTreeMap<&str, Vec<(WorkspaceId, Stage)>> = BTreeMap::new();
    for (directory, node) in nodes.iter().filter_map(|node| Some((node.directory.as_deref()?, node))) {
        by_directory.entry(directory).or_default().push((node.id, node.stage.clone()));
    }
    let ids = |paths: &BTreeSet<String>, own: WorkspaceId| {
        let ids = paths.iter().filter_map(|path| by_directory.get(path.as_str())).flat_map(|all| {
            let node = by_id[&own];
            node.stage.peers(all, |id| Relation {
                is_upstream: node.depends_on.contains(id),
                ..Relation::default()
            })
        });
        Vec::from_iter(ids.copied().filter(|id| *id != own))
    };
    let units = Vec::from_iter(nodes.iter().filter(|node| node.is_unit).filter_map(|node| {
        let find = |variant: Variant| graph.get(&(node.directory.clone()?, variant));
        Some((node, find(node.stage.variant.clone()).or_else(|| find(Variant::default()))?))
    }));
    let mut edges = BTreeMap::from_iter(nodes.iter().map(|node| (node.id, node.depends_on.clone())));
    let mut changes = Changes::default();
    // All removals come first, or a dependency that was reversed would look like a cycle.
    for (node, upstream) in &units {
        let (before, outputs) = (ids(&upstream.before, node.id), ids(&upstream.outputs, node.id));
        if upstream.is_complete && !created.contains(&node.id) {
            let is_unit =
                |id: &WorkspaceId| by_id.get(id).is_some_and(|one| one.is_unit && one.directory.is_some());
            let own = edges.entry(node.id).or_default();
            let removed = own.extract_if(.., |id| is_unit(id) && !before.contains(id));
            changes.unshared.extend(removed.filter(|id| !outputs.contains(id)).map(|id| (id, node.id)));
        }
        changes.shared.extend(outputs.into_iter().map(|id| (id, node.id)));
    }
    for (node, upstream) in units.into_iter().filter(|(node, _)| !created.contains(&node.id)) {
        let mut warnings = Vec::new();
        for id in ids(&upstream.before, node.id) {
            match add_edge(&mut edges, node.id, id) {
                Edge::Added | Edge::Present => {}
                Edge::OverLimit => warnings.push(limit_warning(&by_id[&id].name)),
                Edge::Cyclic => warnings.push(cycle_warning(&by_id[&id].name)),
            }
        }
        let own = &edges[&node.id];
        if *own != node.depends_on || !warnings.is_empty() {
            let depends_on = own.iter().filter_map(|id| Some(by_id.get(id)?.name.clone())).collect();
            let updated = UpdatedDependencies { id: node.id, name: node.name.clone(), depends_on, warnings };
            changes.updated.push((updated, own.clone()));
        }
    }
    changes
}

/// The `depends_on` of one unit, whose code has changed from the directories `before` to those `now`. Edges that the code
/// never had are the users' own, and stay.
pub(super) fn follow(
    mut nodes: Vec<Node>,
    id: WorkspaceId,
    before: &BTreeSet<String>,
    now: BTreeSet<String>,
) -> Vec<WorkspaceId> {
    let is_dropped = |node: &&Node| {
        node.directory.as_ref().is_some_and(|path| before.contains(path) && !now.contains(path))
    };
    let dropped = Vec::from_iter(nodes.iter().filter(is_dropped).map(|node| node.id));
    let Some(own) = nodes.iter_mut().find(|node| node.id == id) else { return Vec::new() };
    own.depends_on.retain(|id| !dropped.contains(id));
    let (kept, place) =
        (own.depends_on.clone(), (own.directory.clone().unwrap_or_default(), own.stage.variant.clone()));
    nodes.iter_mut().for_each(|node| node.is_unit = node.id == id);
    let graph = Graph::from([(place, Upstream { before: now, ..Upstream::default() })]);
    reconcile(&graph, &nodes, &BTreeSet::new()).updated.pop().map_or(kept, |(_, depends_on)| depends_on)
}

#[derive(PartialEq, Eq)]
pub(super) enum Edge {
    Added,
    Present,
    OverLimit,
    Cyclic,
}

/// Adds a dependency if it can be stored.
pub(super) fn add_edge<T: Copy + Ord>(edges: &mut BTreeMap<T, Vec<T>>, from: T, to: T) -> Edge {
    let own = edges.entry(from).or_default();
    if own.contains(&to) {
        Edge::Present
    } else if own.len() >= UPSTREAM_MAX {
        Edge::OverLimit
    } else if reaches(edges, to, from) {
        Edge::Cyclic
    } else {
        edges.entry(from).or_default().push(to);
        Edge::Added
    }
}

fn reaches<T: Copy + Ord>(edges: &BTreeMap<T, Vec<T>>, from: T, to: T) -> bool {
    let (mut seen, mut pending) = (BTreeSet::new(), vec![from]);
    while let Some(id) = pending.pop() {
        if seen.insert(id) {
            pending.extend(edges.get(&id).into_iter().flatten());
        }
    }
    seen.contains(&to)
}

fn limit_warning(upstream: &str) -> String {
    format!(
        "the dependency on {upstream} is left out: a workspace can have at most {UPSTREAM_MAX} upstream workspaces"
    )
}

//! The dependencies of imported workspaces: from Atlantis projects to names, and from names to IDs, without cycles. Pure.

use std::collections::{BTreeMap, BTreeSet};

use super::Candidate;
use super::listing::Known;
use crate::formats::atlantis::Project;
use crate::formats::ids::WorkspaceId;

/// Upstream workspaces that one workspace can have.
pub(super) const UPSTREAM_MAX: usize = 50;

/// Sets `depends_on`. A group depends only on the previous one, because a run also waits for indirect upstream workspaces.
pub(super) fn order(projects: &[&Project], candidates: &mut [Candidate]) {
    let labels = Vec::from_iter(
        candidates.iter().map(|one| one.settings.atlantis_project.clone().unwrap_or_default()),
    );
    let positions = BTreeMap::from_iter(labels.iter().zip(0usize..));
    let group = |project: &Project| project.execution_order_group.unwrap_or(0);
    let mut groups: BTreeMap<i64, Vec<usize>> = BTreeMap::new();
    for (at, project) in projects.iter().enumerate() {
        groups.entry(group(project)).or_default().push(at);
    }
    let mut edges: Vec<Vec<usize>> = Vec::new();
    for (project, candidate) in projects.iter().zip(candidates.iter_mut()) {
        let (warnings, mut upstream) = (&mut candidate.warnings, BTreeSet::new());
        let too_many = format!("a workspace can have at most {UPSTREAM_MAX} upstream workspaces");
        for name in &project.depends_on {
            match positions.get(name) {
                Some(at) if upstream.len() < UPSTREAM_MAX => drop(upstream.insert(*at)),
                Some(_) => warnings.push(format!("`depends_on: {name}` is not translated: {too_many}")),
                None => warnings
                    .push(format!("`depends_on: {name}` is not translated: no such project is imported")),
            }
        }
        if let Some((_, previous)) = groups.range(..group(project)).next_back() {
            if upstream.len() + previous.iter().filter(|at| !upstream.contains(*at)).count() <= UPSTREAM_MAX {
                upstream.extend(previous);
            } else {
                warnings.push(format!(
                    "`execution_order_group` is not translated: the previous group has {} projects, and {too_many}",
                    previous.len()
                ));
            }
        }
        edges.push(upstream.into_iter().collect());
    }
    for (from, to) in cycle_edges(&edges) {
        edges[from].retain(|at| *at != to);
        candidates[from].warnings.push(cycle_warning(&labels[to]));
    }
    for (candidate, upstream) in candidates.iter_mut().zip(edges) {
        candidate.settings.depends_on = upstream.into_iter().map(|at| labels[at].clone()).collect();
    }
}

/// The upstream workspaces of each new workspace. A dependency that cannot be stored becomes a warning.
pub(super) fn resolve(created: &mut [(WorkspaceId, Candidate)], existing: &[Known]) -> Vec<Vec<WorkspaceId>> {
    // Later names win. A name that several workspaces have on the same level selects none.
    let mut ids: BTreeMap<String, Option<(WorkspaceId, String)>> = BTreeMap::new();
    let old = |is_own: bool| {
        let level = existing.iter().filter(move |known| known.workspace.is_of_repository == is_own);
        Vec::from_iter(level.map(|known| (&known.workspace.name, known.id, &known.workspace.name)))
    };
    let listed = created.iter().map(|(id, one)| (&one.listed_name, *id, &one.name)).collect();
    let named = created.iter().map(|(id, one)| (&one.name, *id, &one.name)).collect();
    for level in [old(false), old(true), listed, named] {
        let mut unique = BTreeMap::new();
        for (alias, id, name) in level {
            unique.entry(alias.clone()).and_modify(|found| *found = None).or_insert(Some((id, name.clone())));
        }
        ids.extend(unique);
    }
    let mut upstream: Vec<Vec<(WorkspaceId, String)>> = Vec::new();
    for (_, one) in created.iter_mut() {
        let mut found = Vec::new();
        for name in &one.settings.depends_on {
            match ids.get(name).and_then(Option::as_ref) {
                Some(workspace) if found.contains(workspace) => {}
                Some(workspace) => found.push(workspace.clone()),
                None => one.warnings.push(format!(
                    "the dependency on {name} is not stored: no workspace has that name, or several do; add it with plumb \
                     workspace git NAME --depends-on UPSTREAM"
                )),
            }
        }
        upstream.push(found);
    }
    // An existing workspace cannot depend on a new one, so a cycle has only new workspaces.
    let positions = BTreeMap::from_iter(created.iter().enumerate().map(|(at, (id, _))| (*id, at)));
    let new = |all: &Vec<(WorkspaceId, String)>| {
        all.iter().filter_map(|(id, _)| positions.get(id).copied()).collect()
    };
    for (from, to) in cycle_edges(&Vec::from_iter(upstream.iter().map(new))) {
        upstream[from].retain(|(id, _)| *id != created[to].0);
        let warning = cycle_warning(&created[to].1.name);
        created[from].1.warnings.push(warning);
    }
    let store = |((_, one), found): (&mut (WorkspaceId, Candidate), Vec<(WorkspaceId, String)>)| {
        let ids: Vec<WorkspaceId>;
        (ids, one.settings.depends_on) = found.into_iter().unzip();
        ids
    };
    created.iter_mut().zip(upstream).map(store).collect()
}

pub(super) fn cycle_warning(upstream: &str) -> String {
    format!("the dependency on {upstream} is left out: it would form a cycle")
}

/// Edges without which the graph has no cycle. `edges` has the successors of each node.
fn cycle_edges(edges: &[Vec<usize>]) -> Vec<(usize, usize)> {
    let (mut is_seen, mut is_open) = (vec![false; edges.len()], vec![false; edges.len()]);
    let mut found = Vec::new();
    for (start, successors) in edges.iter().enumerate() {
        if std::mem::replace(&mut is_seen[start], true) {
            continue;
        }
        is_open[start] = true;
        let mut path = vec![(start, successors.iter())];
        while let Some((from, rest)) = path.last_mut() {
            match rest.next().copied() {
                Some(to) if is_open[to] => found.push((*from, to)),
                Some(to) if is_seen[to] => {}
                Some(to) => {
                    (is_seen[to], is_open[to]) = (true, true);
                    path.push((to, edges[to].iter()));
                }
                None => {
                    is_open[*from] = false;
                    path.pop();
                }
            }
        }
    }
    found
}

//! Chooses the part of the workspace graph that is shown.

use std::collections::{HashMap, HashSet, VecDeque};

use super::{EstateEdge, EstateGraph, EstateNode, GraphFilter};
use crate::formats::ids::WorkspaceId;
use crate::orchestration::overviews::HealthStatus;

/// More is unreadable, and takes a browser seconds to lay out.
pub(super) const NODES_MAX: usize = 120;
pub(super) const EDGES_MAX: usize = 300;

/// For each workspace, the positions of its upstream and of its downstream workspaces.
type Neighbours = Vec<[Vec<usize>; 2]>;

/// The graph within the limits. Edges to workspaces that are not in `all` are ignored. `None` if the focused workspace is
/// not in `all`.
pub(super) fn select(
    all: &[EstateNode],
    mut edges: Vec<EstateEdge>,
    filter: &GraphFilter,
) -> Option<EstateGraph> {
    let positions: HashMap<WorkspaceId, usize> =
        all.iter().enumerate().map(|(at, node)| (node.id, at)).collect();
    edges.retain(|edge| positions.contains_key(&edge.from) && positions.contains_key(&edge.to));
    let mut neighbours: Neighbours = vec![Default::default(); all.len()];
    for edge in &edges {
        let (from, to) = (positions[&edge.from], positions[&edge.to]);
        neighbours[from][0].push(to);
        neighbours[to][1].push(from);
    }
    let matches = |at: &usize| {
        let node = &all[*at];
        filter.focus == Some(node.id)
            || (filter.health.is_none_or(|status| status == node.health.status)
                && filter.status.is_none_or(|status| status == node.status.first.code)
                && filter.environment.as_ref().is_none_or(|environment| *environment == node.environment))
    };
    let mut order = match filter.focus {
        Some(id) => by_distance(*positions.get(&id)?, &neighbours),
        None => by_urgency(all, (0..all.len()).filter(matches).collect(), &neighbours),
    };
    let mut seen = HashSet::new();
    order.retain(|at| matches(at) && seen.insert(*at));
    let matching = order.len();
    order.truncate(NODES_MAX);

    let ranks: HashMap<WorkspaceId, usize> =
        order.iter().enumerate().map(|(rank, at)| (all[*at].id, rank)).collect();
    edges.retain(|edge| ranks.contains_key(&edge.from) && ranks.contains_key(&edge.to));
    edges.sort_by_key(|edge| ranks[&edge.from].min(ranks[&edge.to]));
    let truncated = matching > NODES_MAX || edges.len() > EDGES_MAX;
    edges.truncate(EDGES_MAX);
    let shown = |at: usize| {
        let node = &all[at];
        let drawn = edges.iter().filter(|edge| edge.from == node.id || edge.to == node.id).count();
        let [upstream, downstream] = &neighbours[at];
        EstateNode { omitted_edges: upstream.len() + downstream.len() - drawn, ..node.clone() }
    };
    let nodes = order.into_iter().map(shown).collect();
    Some(EstateGraph { nodes, edges, matching, truncated })
}

/// A workspace, then all that are upstream or downstream of it, nearest first. Shared outputs can form cycles.
fn by_distance(focus: usize, neighbours: &Neighbours) -> Vec<usize> {
    let mut queue = VecDeque::from([(focus, 0), (focus, 1)]);
    let mut seen: HashSet<(usize, usize)> = queue.iter().copied().collect();
    let mut order = Vec::new();
    while let Some((at, direction)) = queue.pop_front() {
        order.push(at);
        let next = neighbours[at][direction].iter().map(|next| (*next, direction));
        queue.extend(next.filter(|step| seen.insert(*step)));
    }
    order
}

/// Workspaces that need attention get the first half of the room, so that neither they nor the dependencies displace the
/// other. Then each workspace is followed by its neighbours. The result has duplicates.
fn by_urgency(all: &[EstateNode], mut wanted: Vec<usize>, neighbours: &Neighbours) -> Vec<usize> {
    let is_urgent = |at: &usize| all[*at].health.status == HealthStatus::Attention;
    wanted.sort_by_key(|at| (neighbours[*at].iter().all(Vec::is_empty), !is_urgent(at)));
    let mut order = Vec::from_iter(wanted.iter().copied().filter(is_urgent).take(NODES_MAX / 2));
    for at in wanted {
        order.push(at);
        order.extend(neighbours[at].iter().flatten());
    }
    order
}

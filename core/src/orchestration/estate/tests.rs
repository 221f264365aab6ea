use std::collections::BTreeSet;

use uuid::Uuid;

use super::rules::{EDGES_MAX, NODES_MAX, select};
use super::{EstateEdge, EstateGraph, EstateNode, GraphFilter};
use crate::formats::ids::WorkspaceId;
use crate::orchestration::overviews::{
    Health, HealthStatus, WorkspaceCondition, WorkspaceStatus, WorkspaceStatusCode,
};

fn id(number: u128) -> WorkspaceId {
    Uuid::from_u128(number).into()
}

fn workspaces(count: u128, needs_attention: impl Fn(u128) -> bool) -> Vec<EstateNode> {
    let node = |number| {
        let status = if needs_attention(number) { HealthStatus::Attention } else { HealthStatus::NotChecked };
        let first = WorkspaceCondition {
            code: WorkspaceStatusCode::Unknown,
            reason: String::new(),
            run_id: None,
            action: None,
        };
        EstateNode {
            status: WorkspaceStatus { first, others: Vec::new() },
            id: id(number),
            name: number.to_string(),
            environment: "prod".into(),
            health: Health { status, summary: String::new(), reasons: Vec::new() },
            omitted_edges: 0,
        }
    };
    (0..count).map(node).collect()
}

fn edges(pairs: impl IntoIterator<Item = (u128, u128)>) -> Vec<EstateEdge> {
    pairs.into_iter().map(|(from, to)| EstateEdge { from: id(from), to: id(to), is_ordered: true }).collect()
}

/// Each workspace with the number of its omitted edges.
fn shown(graph: &EstateGraph) -> Vec<(u128, usize)> {
    graph.nodes.iter().map(|node| (node.id.0.as_u128(), node.omitted_edges)).collect()
}

#[test]
fn a_focus_shows_upstream_and_downstream_workspaces_but_no_siblings() {
    let all = workspaces(7, |_| false);
    let pairs = [(1, 0), (2, 1), (3, 2), (4, 3), (3, 4), (5, 1)];
    let focus = |number| GraphFilter { focus: Some(id(number)), ..GraphFilter::default() };

    let graph = select(&all, edges(pairs), &focus(2)).unwrap();

    assert_eq!(shown(&graph), [(2, 0), (1, 1), (3, 0), (0, 0), (4, 0)]);
    assert_eq!((graph.edges.len(), graph.matching, graph.truncated), (5, 5, false));
    assert!(select(&all, edges(pairs), &focus(7)).is_none());
}

#[test]
fn a_filter_counts_the_edges_that_it_hides_but_not_those_to_unknown_workspaces() {
    let all = workspaces(3, |number| number == 1);
    let filter = GraphFilter { health: Some(HealthStatus::Attention), ..GraphFilter::default() };

    let graph = select(&all, edges([(1, 0), (2, 1), (1, 99)]), &filter).unwrap();

    assert_eq!((shown(&graph), graph.matching, graph.truncated), (vec![(1, 2)], 1, false));
}

#[test]
fn a_large_estate_keeps_both_its_problems_and_its_dependencies() {
    let all = workspaces(10_000, |number| number >= 9_000);

    let graph = select(&all, edges((1..5_000).map(|number| (number, 0))), &GraphFilter::default()).unwrap();

    let urgent = graph.nodes.iter().filter(|node| node.health.status == HealthStatus::Attention).count();
    assert_eq!((graph.nodes.len(), urgent, graph.edges.len()), (NODES_MAX, 60, 59));
    assert_eq!((graph.matching, graph.truncated), (10_000, true));
    assert!(shown(&graph).contains(&(0, 4_999 - 59)));
}

#[test]
fn too_many_edges_are_cut_and_counted() {
    let pairs = BTreeSet::from_iter((0..40).flat_map(|from| (0..from).map(move |to| (from, to))));

    let graph = select(&workspaces(40, |_| false), edges(pairs.clone()), &GraphFilter::default()).unwrap();

    let omitted: usize = graph.nodes.iter().map(|node| node.omitted_edges).sum();
    assert_eq!((graph.edges.len(), graph.truncated), (EDGES_MAX, true));
    assert_eq!(omitted, 2 * (pairs.len() - EDGES_MAX));
}

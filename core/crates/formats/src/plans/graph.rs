//! The resources of a plan and what each of them needs, for drawing.
//!
//! Nodes are every planned change and, from the state, what the plan leaves alone. Edges come from the configuration.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::PlanAction;
use super::format::Part;
use crate::text::words;

/// Resources of one graph.
const NODES_MAX: usize = 2_000;

/// Edges of one graph.
const EDGES_MAX: usize = 10_000;

/// What stands before the names of the providers that everybody knows.
const WELL_KNOWN_PROVIDERS: &str = "registry.terraform.io/hashicorp/";

/// Resource dependency graph of a plan.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct PlanGraph {
    /// Resources in the plan, in plan order, followed by the remaining resources in the state.
    pub nodes: Vec<GraphNode>,
    /// Dependencies, without duplicates.
    pub edges: Vec<GraphEdge>,
    /// Whether the graph was truncated at 2,000 nodes or 10,000 edges.
    pub truncated: bool,
}

/// Resource in the dependency graph.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct GraphNode {
    /// Node ID, referenced by edges.
    pub id: String,
    /// Terraform address.
    pub address: String,
    /// Resource type.
    #[serde(rename = "type")]
    pub resource_type: String,
    /// Resource name in the configuration.
    pub name: String,
    /// Provider source address; HashiCorp providers use their short name, such as `aws`.
    pub provider: String,
    /// Address of the containing module.
    pub module: Option<String>,
    /// Planned action.
    pub change: PlanAction,
    /// `managed` or `data`.
    pub mode: String,
}

/// Dependency between two resources.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, utoipa::ToSchema)]
pub struct GraphEdge {
    /// ID of the dependent node.
    pub from: String,
    /// ID of the node that it depends on.
    pub to: String,
    /// How the dependency is declared.
    pub kind: EdgeKind,
}

words! {
    /// How a dependency is declared in the configuration.
    EdgeKind {
        /// By `depends_on`.
        DependsOn => "depends_on",
        /// By using one of its attributes.
        Ref => "ref",
        /// By using an output of a module; the edge leads to the module's first resource.
        ModuleIn => "module_in",
    }
}

/// The graph of a redacted plan.
pub(super) fn graph(plan: &Value) -> PlanGraph {
    let mut nodes: Vec<GraphNode> = list(plan, "resource_changes").filter_map(node).collect();
    let known: BTreeSet<String> = nodes.iter().map(|node| node.address.clone()).collect();
    if let Some(module) = plan.pointer("/prior_state/values/root_module") {
        add_untouched(module, None, &known, &mut nodes);
    }
    let mut truncated = nodes.len() > NODES_MAX;
    nodes.truncate(NODES_MAX);
    let mut places = Places::default();
    for (at, node) in nodes.iter().enumerate() {
        places.add(at, node);
    }
    let mut edges = BTreeSet::new();
    if let Some(module) = plan.pointer("/configuration/root_module") {
        add_edges(module, "", &places, &nodes, &mut edges);
    }
    truncated |= edges.len() >= EDGES_MAX;
    PlanGraph { nodes, edges: edges.into_iter().collect(), truncated }
}

fn list<'a>(value: &'a Value, name: &str) -> impl Iterator<Item = &'a Value> {
    value.get(name).and_then(Value::as_array).into_iter().flatten()
}

fn text<'a>(value: &'a Value, name: &str) -> Option<&'a str> {
    value.get(name).and_then(Value::as_str)
}

/// `None` for an entry without an address, which nothing can lead to.
fn node(resource: &Value) -> Option<GraphNode> {
    let address = text(resource, "address")?.to_owned();
    let mode = text(resource, "mode").unwrap_or("managed");
    let change = match resource.pointer("/change/actions").and_then(Value::as_array) {
        Some(actions) => PlanAction::of(Some(mode), actions.iter().filter_map(Value::as_str)),
        None => PlanAction::NoOp,
    };
    let provider = text(resource, "provider_name").unwrap_or_default();
    Some(GraphNode {
        id: match text(resource, "deposed") {
            Some(deposed) => format!("{address} (deposed {deposed})"),
            None => address.clone(),
        },
        address,
        resource_type: text(resource, "type").unwrap_or_default().to_owned(),
        name: text(resource, "name").unwrap_or_default().to_owned(),
        provider: provider.strip_prefix(WELL_KNOWN_PROVIDERS).unwrap_or(provider).to_owned(),
        module: text(resource, "module_address").map(str::to_owned),
        change,
        mode: mode.to_owned(),
    })
}

fn add_untouched(
    module: &Value,
    address: Option<&str>,
    known: &BTreeSet<String>,
    nodes: &mut Vec<GraphNode>,
) {
    let untouched = list(module, "resources").filter(|resource| text(resource, "mode") != Some("data"));
    for found in untouched.filter_map(node).filter(|node| !known.contains(&node.address)) {
        nodes.push(GraphNode { module: address.map(str::to_owned), ..found });
    }
    for child in list(module, "child_modules") {
        add_untouched(child, text(child, "address"), known, nodes);
    }
}

/// Nodes by their places in the configuration, which knows no instances.
#[derive(Default)]
struct Places {
    /// Place of a resource: its instances, by their keys.
    resources: BTreeMap<String, BTreeMap<String, usize>>,
    /// Place of a module: its first resource.
    modules: BTreeMap<String, usize>,
}

impl Places {
    fn add(&mut self, at: usize, node: &GraphNode) {
        let (place, keys) = split_keys(&node.address);
        self.resources.entry(place).or_default().entry(keys).or_insert(at);
        if let Some(module) = &node.module {
            self.modules.entry(split_keys(module).0).or_insert(at);
        }
    }

    /// The instance with the same keys, else the first one: an edge for each pair would be a square of edges.
    fn resource(&self, place: &str, keys: &str) -> Option<usize> {
        let instances = self.resources.get(place)?;
        instances.get(keys).or_else(|| instances.values().next()).copied()
    }
}

/// `module.a["x"].b.c[0]` is `module.a.b.c` with the keys `["x"][0]`.
fn split_keys(address: &str) -> (String, String) {
    let (mut place, mut keys) = (String::new(), String::new());
    let (mut is_key, mut is_quoted, mut is_escaped) = (false, false, false);
    for c in address.chars() {
        is_key |= c == '[';
        if is_key {
            keys.push(c)
        } else {
            place.push(c)
        }
        match c {
            '"' if !is_escaped => is_quoted = !is_quoted,
            ']' if !is_quoted => is_key = false,
            _ => {}
        }
        is_escaped = c == '\\' && !is_escaped;
    }
    (place, keys)
}

fn add_edges(
    module: &Value,
    prefix: &str,
    places: &Places,
    nodes: &[GraphNode],
    edges: &mut BTreeSet<GraphEdge>,
) {
    for resource in list(module, "resources") {
        let Some(address) = text(resource, "address") else { continue };
        let Some(instances) = places.resources.get(&format!("{prefix}{address}")) else { continue };
        let mut needs = BTreeSet::new();
        for needed in list(resource, "depends_on").filter_map(Value::as_str) {
            needs.extend(target(needed, EdgeKind::DependsOn));
        }
        for key in ["expressions", "count_expression", "for_each_expression"] {
            if let Some(inner) = resource.get(key) {
                add_references(inner, Part::Declaration.child(key), &mut needs);
            }
        }
        for (keys, from) in instances {
            for (place, kind) in &needs {
                let place = format!("{prefix}{place}");
                let to = match kind {
                    EdgeKind::ModuleIn => places.modules.get(&place).copied(),
                    EdgeKind::DependsOn | EdgeKind::Ref => places.resource(&place, keys),
                };
                let to = to.or_else(|| places.modules.get(&place).copied()).filter(|to| to != from);
                if let Some(to) = to
                    && edges.len() < EDGES_MAX
                {
                    let [from, to] = [*from, to].map(|at| nodes[at].id.clone());
                    edges.insert(GraphEdge { from, to, kind: *kind });
                }
            }
        }
    }
    let calls = module.get("module_calls").and_then(Value::as_object);
    for (name, call) in calls.into_iter().flatten() {
        if let Some(inner) = call.get("module") {
            add_edges(inner, &format!("{prefix}module.{name}."), places, nodes, edges);
        }
    }
}

fn add_references(expression: &Value, part: Part, needs: &mut BTreeSet<(String, EdgeKind)>) {
    match expression {
        _ if part.is_data() => {}
        Value::Object(object) => {
            for reference in list(expression, "references").filter_map(Value::as_str) {
                needs.extend(target(reference, EdgeKind::Ref));
            }
            object.iter().for_each(|(key, inner)| add_references(inner, part.child(key), needs));
        }
        Value::Array(items) => items.iter().for_each(|item| add_references(item, part, needs)),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}

/// The place that a reference leads to: its first two parts, or three for a data source.
fn target(reference: &str, kind: EdgeKind) -> Option<(String, EdgeKind)> {
    let (place, _) = split_keys(reference);
    let parts: Vec<&str> = place.split('.').collect();
    match parts[..] {
        ["module", name, ..] => {
            let kind = if kind == EdgeKind::Ref { EdgeKind::ModuleIn } else { kind };
            Some((format!("module.{name}"), kind))
        }
        ["data", resource_type, name, ..] => Some((format!("data.{resource_type}.{name}"), kind)),
        ["var" | "local" | "each" | "count" | "path" | "self" | "terraform", ..] => None,
        [resource_type, name, ..] => Some((format!("{resource_type}.{name}"), kind)),
        _ => None,
    }
}

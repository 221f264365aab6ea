//! Builds the graph of references of many workspaces at once, so that a shared module is examined for all of them together.

use std::collections::HashMap;
use std::ops::Range;

use super::contents::{Contents, Format, Request};
use super::references::{Node, References};
use super::{InputSpec, Inputs, Tree};

/// Finds the inputs of workspaces in one tree.
pub struct Resolver<'a, 's> {
    tree: &'a Tree,
    specs: &'s [InputSpec],
    /// Starts with the workspaces, in the order of `specs`.
    vertices: Vec<Vertex>,
    positions: HashMap<Node, usize>,
    /// Nodes that have not been examined completely, with their positions in `vertices`.
    pending: Vec<(usize, Node)>,
}

/// The result of [`Resolver::advance`].
pub enum Progress<'a> {
    /// Add these files to the [`Contents`] and advance again. Files that are left out are requested again.
    Needs(Vec<Request<'a>>),
    /// All inputs are known.
    Done(Inputs<'a>),
}

#[derive(Default)]
struct Vertex {
    ranges: Vec<Range<usize>>,
    edges: Vec<usize>,
    is_missing: bool,
}

impl<'a, 's> Resolver<'a, 's> {
    /// Starts with no file read.
    pub fn new(tree: &'a Tree, specs: &'s [InputSpec]) -> Self {
        let mut resolver =
            Self { tree, specs, vertices: Vec::new(), positions: HashMap::new(), pending: Vec::new() };
        for at in 0..specs.len() {
            resolver.ensure_vertex(Node::Workspace(at));
        }
        resolver
    }

    /// Follows references as far as `contents` allows. Takes one call for symlinks and one per level of module calls.
    pub fn advance(&mut self, contents: &Contents) -> Progress<'a> {
        let mut requests = self.unread_symlinks(contents);
        if requests.is_empty() {
            requests = self.examine_pending(contents);
        }
        if requests.is_empty() {
            return Progress::Done(self.inputs());
        }
        requests.sort_by(|one, other| (one.format, &one.entry.id).cmp(&(other.format, &other.entry.id)));
        requests.dedup_by(|one, other| one.format == other.format && one.entry.id == other.entry.id);
        Progress::Needs(requests)
    }

    /// All symlinks are read at once, or each link of a chain would take a batch of its own.
    fn unread_symlinks(&self, contents: &Contents) -> Vec<Request<'a>> {
        let tree = self.tree;
        let symlinks = tree.entries.iter().filter(|entry| entry.is_symlink() && entry.has_utf8_path());
        let unread = symlinks.filter(|entry| contents.find(entry, Format::Symlink).is_none());
        unread.map(|entry| Request { entry, format: Format::Symlink }).collect()
    }

    fn examine_pending(&mut self, contents: &Contents) -> Vec<Request<'a>> {
        let (mut requests, mut waiting) = (Vec::new(), Vec::new());
        while let Some((at, node)) = self.pending.pop() {
            let found = References::of(&node, self.specs, self.tree, contents);
            if found.requests.is_empty() {
                let edges = found.nodes.into_iter().map(|node| self.ensure_vertex(node)).collect();
                self.vertices[at] = Vertex { ranges: found.ranges, edges, is_missing: found.is_missing };
            } else {
                requests.extend(found.requests);
                waiting.push((at, node));
            }
        }
        self.pending = waiting;
        requests
    }

    fn ensure_vertex(&mut self, node: Node) -> usize {
        *self.positions.entry(node).or_insert_with_key(|node| {
            self.pending.push((self.vertices.len(), node.clone()));
            self.vertices.push(Vertex::default());
            self.vertices.len() - 1
        })
    }

    fn inputs(&self) -> Inputs<'a> {
        // The last workspace that reached each vertex. This ends cycles without a new set per workspace.
        let mut reached_by = vec![usize::MAX; self.vertices.len()];
        let mut workspaces = Vec::with_capacity(self.specs.len());
        for workspace in 0..self.specs.len() {
            let (mut ranges, mut stack) = (Vec::new(), vec![workspace]);
            while let Some(at) = stack.pop() {
                if std::mem::replace(&mut reached_by[at], workspace) != workspace {
                    ranges.extend_from_slice(&self.vertices[at].ranges);
                    stack.extend_from_slice(&self.vertices[at].edges);
                }
            }
            workspaces.push((!self.vertices[workspace].is_missing).then_some(ranges));
        }
        Inputs::new(self.tree, workspaces)
    }
}

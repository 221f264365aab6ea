//! Builds the graph of references of many workspaces at once, so that a shared module is examined for all of them together.

use std::collections::HashMap;
use std::sync::OnceLock;

use super::contents::{Contents, Format, Request};
use super::references::{Facts, Node, References};
use super::tree::NameIndex;
use super::{Entry, InputSpec, Inputs, Tree};
use crate::terragrunt::Stack;
use crate::workspaces::WorkspaceKind;

/// Finds the inputs of workspaces in one tree.
pub struct Resolver<'a, 's> {
    tree: &'a Tree,
    specs: &'s [InputSpec],
    /// Starts with the workspaces, in the order of `specs`.
    vertices: Vec<Vertex>,
    positions: HashMap<Node, usize>,
    /// Nodes that have not been examined completely, with their positions in `vertices`.
    pending: Vec<(usize, Node)>,
    /// Built for the first path whose start is unknown.
    names: OnceLock<NameIndex<'a>>,
    has_root_reads: bool,
    is_survey: bool,
}

/// The result of [`Resolver::advance`].
pub enum Progress<'a> {
    /// Add these files to the [`Contents`] and advance again. Files that are left out are requested again.
    Needs(Vec<Request<'a>>),
    /// All inputs are known.
    Done(Inputs<'a>),
}

/// What a survey found out about one directory.
pub struct Reach<'a> {
    /// The directories that it uses as modules or charts, also indirectly. The root is the empty string.
    pub uses: Vec<(WorkspaceKind, String)>,
    /// Its configuration files by name, with symlinks resolved.
    pub files: Vec<(String, &'a Entry)>,
    /// The modules that its `terragrunt.hcl` names as its source.
    pub sources: Vec<String>,
    /// The files that its `terragrunt.hcl` includes.
    pub includes: Vec<String>,
    /// A unit's dependencies and trigger paths, and the values and files that its environment variables can select.
    pub settings: Vec<String>,
    /// Whether its own files read the name of the Terraform workspace.
    pub uses_workspace_name: bool,
    /// What its stack file declares.
    pub stack: Option<Stack>,
    /// Whether it has a `helm` block.
    pub has_release: bool,
    /// Whether it is a unit with `atlantis_skip`, or a template that needs `values`.
    pub is_skipped: bool,
    /// Whether it is a unit without an include or a backend.
    pub is_bare: bool,
    /// Whether it may have further inputs, because a file is unreadable or a module source is computed.
    pub is_opaque: bool,
}

#[derive(Default)]
struct Vertex {
    facts: Facts,
    edges: Vec<usize>,
}

impl<'a, 's> Resolver<'a, 's> {
    /// Starts with no file read.
    pub fn new(tree: &'a Tree, specs: &'s [InputSpec]) -> Self {
        let mut resolver = Self {
            tree,
            specs,
            vertices: Vec::new(),
            positions: HashMap::new(),
            pending: Vec::new(),
            names: OnceLock::new(),
            has_root_reads: false,
            is_survey: false,
        };
        for at in 0..specs.len() {
            resolver.ensure_vertex(Node::Workspace(at));
        }
        resolver
    }

    /// For directories that need not be workspaces. It also follows charts without a release, and reports
    /// [`Reach::is_opaque`] instead of making the whole repository an input. Do not store its fingerprints.
    pub fn survey(tree: &'a Tree, specs: &'s [InputSpec]) -> Self {
        Self { is_survey: true, ..Self::new(tree, specs) }
    }

    /// One per spec, once a survey is done.
    pub fn reaches(&self) -> Vec<Reach<'a>> {
        let tree = self.tree;
        self.map_workspaces(|own, reached| Reach {
            uses: reached.iter().flat_map(|facts| facts.uses.iter().cloned()).collect(),
            files: own.files.iter().map(|(name, at)| (name.clone(), &tree.entries[*at])).collect(),
            sources: reached.iter().flat_map(|facts| facts.roots.iter().cloned()).collect(),
            includes: reached.iter().flat_map(|facts| facts.includes.iter().cloned()).collect(),
            settings: reached.iter().flat_map(|facts| facts.settings.iter().cloned()).collect(),
            uses_workspace_name: own.uses_workspace_name,
            stack: own.stack.as_deref().cloned(),
            has_release: own.has_release,
            is_bare: reached.iter().any(|facts| facts.is_bare),
            is_skipped: reached.iter().any(|facts| facts.is_skipped),
            is_opaque: reached.iter().any(|facts| facts.is_opaque),
        })
    }

    /// Follows references as far as `contents` allows. Takes one call for symlinks and one per level of module calls.
    pub fn advance(&mut self, contents: &Contents) -> Progress<'a> {
        let mut requests = self.unread_symlinks(contents);
        if requests.is_empty() {
            requests = self.examine_pending(contents);
        }
        if requests.is_empty() && !std::mem::replace(&mut self.has_root_reads, true) {
            self.add_root_reads();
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
            let mut found = References::new(self.tree, contents, self.is_survey);
            found.add_node(&node, self.specs, &self.names);
            if found.requests.is_empty() {
                let edges = found.nodes.into_iter().map(|node| self.ensure_vertex(node)).collect();
                self.vertices[at] = Vertex { facts: found.facts, edges };
            } else {
                requests.extend(found.requests);
                waiting.push((at, node));
            }
        }
        self.pending = waiting;
        requests
    }

    /// A shared module is examined once, but its relative paths differ for each workspace that calls it.
    fn add_root_reads(&mut self) {
        if self.vertices.iter().all(|vertex| vertex.facts.root_reads.is_empty()) {
            return;
        }
        let reads = self.map_workspaces(|own, reached| {
            let reads = reached.iter().flat_map(|facts| facts.root_reads.iter().cloned());
            let roots = own.directory.iter().chain(reached.iter().flat_map(|facts| &facts.roots));
            (Vec::from_iter(roots.cloned()), Vec::from_iter(reads))
        });
        for (at, (roots, reads)) in reads.into_iter().enumerate() {
            let has_gaps = !self.specs[at].nested.is_empty();
            for read in reads.into_iter().filter(|read| has_gaps || read.leaves_directory()) {
                for root in &roots {
                    let edge = self.ensure_vertex(Node::Read(root.clone(), read.clone()));
                    self.vertices[at].edges.push(edge);
                }
            }
        }
    }

    fn ensure_vertex(&mut self, node: Node) -> usize {
        *self.positions.entry(node).or_insert_with_key(|node| {
            self.pending.push((self.vertices.len(), node.clone()));
            self.vertices.push(Vertex::default());
            self.vertices.len() - 1
        })
    }

    fn inputs(&self) -> Inputs<'a> {
        let workspaces = self.map_workspaces(|own, reached| {
            let mut ranges = Vec::from_iter(reached.iter().flat_map(|facts| facts.ranges.iter().cloned()));
            if !self.is_survey && reached.iter().any(|facts| facts.is_opaque) {
                ranges.push(0..self.tree.entries.len());
            }
            own.directory.is_some().then_some(ranges)
        });
        let directories = self.vertices.iter().filter_map(|vertex| vertex.facts.directory.clone());
        let declaring = self.vertices[..self.specs.len()]
            .iter()
            .map(|own| own.facts.is_unit || own.facts.uses_workspace_name);
        Inputs::new(self.tree, workspaces, directories.collect(), declaring.collect())
    }

    /// Calls `map` with each workspace and everything that it reaches, including itself.
    fn map_workspaces<T>(&self, map: impl Fn(&Facts, &[&Facts]) -> T) -> Vec<T> {
        // The last workspace that reached each vertex. This ends cycles without a new set per workspace.
        let mut reached_by = vec![usize::MAX; self.vertices.len()];
        let mut workspaces = Vec::with_capacity(self.specs.len());
        for workspace in 0..self.specs.len() {
            let (mut reached, mut stack) = (Vec::new(), vec![workspace]);
            while let Some(at) = stack.pop() {
                if std::mem::replace(&mut reached_by[at], workspace) != workspace {
                    reached.push(&self.vertices[at].facts);
                    stack.extend_from_slice(&self.vertices[at].edges);
                }
            }
            workspaces.push(map(&self.vertices[workspace].facts, &reached));
        }
        workspaces
    }
}

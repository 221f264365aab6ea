//! The direct inputs of one workspace, module, chart, symlink or glob, and its references to others.
//!
//! Paths are relative to the repository root, which is the empty string. A `directory` has no symlink in its path.

use std::cell::LazyCell;
use std::ops::Range;
use std::sync::OnceLock;

use super::contents::{Contents, Format, Parsed, Request};
use super::reads::{Base, Read, reads};
use super::tree::{NameIndex, Tree, join, join_lexically, parent, relative};
use super::{InputSpec, globs};
use crate::configurations::{is_backend_file, is_configuration_file, is_var_file, tool_versions};
use crate::releases::ChartSource;
use crate::terragrunt::{Origin, PathPattern, STACK_FILE, Stack, UNIT_FILE, Unit};
use crate::workspaces::WorkspaceKind;

/// Symlinks that Linux follows in one path.
const SYMLINKS_MAX: usize = 40;
const SETTINGS_FILES: [&str; 4] =
    ["plumbline.yaml", "plumbline.yml", "terraducktel.yaml", "terraducktel.yml"];
const VERSION_FILES: [&str; 2] = [".terraform-version", ".opentofu-version"];
const CHART_FILES: [&str; 2] = ["Chart.yaml", "requirements.yaml"];

/// Something that has inputs.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Node {
    /// The position of its spec.
    Workspace(usize),
    Module(String),
    Chart(String),
    /// The directory of a Terragrunt unit.
    Unit(String),
    /// The directory of a unit that a stack generates.
    GeneratedUnit(String),
    /// The files that a unit from a remote catalog may read.
    RemoteTemplate,
    /// The files of mise and asdf in this directory and above it.
    SharedVersions(String),
    /// The local `source` of a unit.
    Source(PathPattern),
    /// A file, or a directory with everything below it.
    Path(String),
    Glob(String),
    /// The directory that the path is relative to.
    Read(String, Read),
    /// A path below any directory.
    Ending(Read),
}

/// What is known about one node.
#[derive(Default)]
pub(super) struct Facts {
    /// Positions in the tree.
    pub ranges: Vec<Range<usize>>,
    /// Paths that are relative to each workspace that reaches the node.
    pub root_reads: Vec<Read>,
    /// The modules that Terragrunt runs as root modules, to which `root_reads` are also relative.
    pub roots: Vec<String>,
    /// The files that a unit includes.
    pub includes: Vec<String>,
    /// See [`super::Reach::settings`]. Only a survey records them.
    pub settings: Vec<String>,
    pub uses_workspace_name: bool,
    pub is_unit: bool,
    /// The directories that it uses as modules or charts.
    pub uses: Vec<(WorkspaceKind, String)>,
    /// The names and real positions of its configuration files. Only a survey records them.
    pub files: Vec<(String, usize)>,
    /// The real path of a workspace's working directory, if it exists.
    pub directory: Option<String>,
    /// What its stack file declares. Only a survey records it.
    pub stack: Option<Box<Stack>>,
    pub has_release: bool,
    /// Whether it is a unit with `atlantis_skip`, or a template that needs `values`.
    pub is_skipped: bool,
    pub is_bare: bool,
    /// Whether it may refer to any file of the repository.
    pub is_opaque: bool,
}

/// The result of examining one node. It is incomplete while `requests` is not empty.
pub(super) struct References<'a, 'c> {
    pub facts: Facts,
    pub nodes: Vec<Node>,
    pub requests: Vec<Request<'a>>,
    pub tree: &'a Tree,
    pub is_survey: bool,
    contents: &'c Contents,
}

pub(super) enum Location {
    Directory(String),
    File(usize),
    /// Missing, outside the repository, or behind a loop of symlinks.
    Nowhere,
}

impl<'a, 'c> References<'a, 'c> {
    pub(super) fn new(tree: &'a Tree, contents: &'c Contents, is_survey: bool) -> Self {
        Self { facts: Facts::default(), nodes: Vec::new(), requests: Vec::new(), is_survey, tree, contents }
    }

    pub(super) fn add_node(&mut self, node: &Node, specs: &[InputSpec], names: &OnceLock<NameIndex<'a>>) {
        match node {
            Node::Workspace(at) => self.add_workspace(&specs[*at]),
            Node::Glob(glob) => {
                let (path, pattern) = globs::split(glob);
                self.add_matches(path, pattern);
            }
            Node::Read(directory, read) => self.add_read(directory, read),
            Node::Ending(read) => {
                let tree = self.tree;
                self.add_ending(read, names.get_or_init(|| tree.index_names()));
            }
            Node::Unit(directory) => self.add_unit(directory, Unit::evaluate_in_place),
            Node::GeneratedUnit(directory) => self.add_unit(directory, Unit::evaluate),
            Node::RemoteTemplate => self.add_remote_template(),
            Node::SharedVersions(directory) => self.add_shared_versions(directory),
            Node::Source(source) => self.add_source(source),
            Node::Path(path) => drop(self.add_path(path)),
            Node::Module(path) => {
                if let Some(directory) = self.add_path(path) {
                    self.add_configuration(&directory, false);
                    self.facts.uses.push((WorkspaceKind::Terraform, directory));
                }
            }
            Node::Chart(path) => {
                if let Some(directory) = self.add_path(path) {
                    self.add_chart_dependencies(&directory);
                    self.facts.uses.push((WorkspaceKind::Helm, directory));
                }
            }
        }
    }

    fn add_workspace(&mut self, spec: &InputSpec) {
        let Some((directory, origin)) = self.locate_working_dir(spec) else { return };
        let own = if spec.working_dir == "." { "" } else { spec.working_dir.as_str() };
        let nested = spec.nested.iter().filter_map(|nested| relative(own, nested));
        let gap = |path: String| {
            self.tree
                .find(&path)
                .filter(|_| is_var_file(&path) || is_backend_file(&path))
                .map_or_else(|| self.tree.below(&path), |at| at..at + 1)
        };
        let mut gaps: Vec<_> = nested.map(|nested| gap(join(&directory, nested))).collect();
        gaps.sort_by_key(|gap| gap.start);
        let Range { mut start, end } = self.tree.below(&directory);
        for gap in gaps {
            self.add_range(start..gap.start);
            start = start.max(gap.end);
        }
        self.add_range(start..end);

        for file in &spec.var_files {
            self.locate(&directory, file);
        }
        self.nodes
            .extend(spec.trigger_paths.iter().filter_map(|glob| join_lexically("", glob)).map(Node::Glob));
        match spec.kind {
            WorkspaceKind::Terraform => {
                self.add_configuration(&directory, !spec.nested.is_empty());
                for name in VERSION_FILES {
                    self.add_version_file(&directory, name);
                }
                self.add_shared_versions(&directory);
                let is_generated = origin != Origin::Committed;
                self.facts.is_unit = is_generated || self.tree.contains(&join(&directory, UNIT_FILE));
                if is_generated {
                    self.nodes.push(Node::GeneratedUnit(directory.clone()));
                } else if self.facts.is_unit {
                    self.nodes.push(Node::Unit(directory.clone()));
                }
            }
            WorkspaceKind::Helm => self.add_release(&directory, &spec.working_dir),
        }
        if self.is_survey {
            self.add_chart_dependencies(&directory);
            let has_stack = self.tree.contains(&join(&directory, STACK_FILE));
            self.facts.stack = has_stack.then(|| Box::new(self.peek(|files| Stack::read(files, &directory))));
        }
        self.facts.directory = Some(directory);
    }

    /// The real path of a working directory that is committed or generated.
    fn locate_working_dir(&mut self, spec: &InputSpec) -> Option<(String, Origin)> {
        let (directory, is_committed) = match self.locate("", &spec.working_dir) {
            Location::Directory(directory) => (directory, true),
            Location::Nowhere => (join_lexically("", &spec.working_dir)?, false),
            Location::File(_) => return None,
        };
        match self.peek(|files| Origin::of(files, &directory)) {
            Origin::Removed => None,
            origin @ Origin::Generated { .. } if spec.kind == WorkspaceKind::Terraform => {
                Some((directory, origin))
            }
            Origin::Committed | Origin::Generated { .. } => {
                is_committed.then_some((directory, Origin::Committed))
            }
        }
    }

    /// Reads both `x.tf` and `x.tofu`, and files that an override replaces, so the result holds for either tool.
    /// `has_gaps` says that parts of the directory are not inputs yet.
    fn add_configuration(&mut self, directory: &str, has_gaps: bool) {
        let mut files = Vec::new();
        let tree = self.tree;
        let names =
            tree.entries[tree.below(directory)].iter().filter_map(|entry| relative(directory, &entry.path));
        for name in names.filter(|name| !name.contains('/') && is_configuration_file(name)) {
            let format = if name.ends_with(".json") { Format::Json } else { Format::Hcl };
            let Location::File(at) = self.locate(directory, name) else { continue };
            self.facts.files.extend(self.is_survey.then(|| (name.to_owned(), at)));
            if let Some(Parsed::Code(code)) = self.parsed(at, format) {
                let modules = code.sources.iter().filter_map(|source| join_lexically(directory, source));
                self.nodes.extend(modules.map(Node::Module));
                self.facts.uses_workspace_name |= code.uses_workspace_name;
                files.push(code);
            }
        }
        if !self.requests.is_empty() || !files.iter().any(|code| code.has_path) {
            return;
        }
        for read in reads(&Vec::from_iter(files.iter().map(|code| code.strings()))) {
            match read.base {
                Base::Root => self.facts.root_reads.push(read),
                Base::Unknown => self.nodes.push(Node::Ending(read)),
                Base::Module if has_gaps || read.leaves_directory() => {
                    self.nodes.push(Node::Read(directory.to_owned(), read));
                }
                Base::Module => {}
            }
        }
    }

    /// Tests only the entries that have the path's rarest name.
    fn add_ending(&mut self, read: &Read, names: &NameIndex<'_>) {
        let entries = read.names().map(|name| names.get(name).map_or(&[][..], Vec::as_slice));
        let Some(entries) = entries.min_by_key(|all| all.len()).filter(|all| !all.is_empty()) else { return };
        let pattern = format!("**/{}/{}", globset::escape(&read.path), read.pattern);
        let Some(matcher) = globs::matcher(pattern.trim_end_matches('/')) else { return };
        for &at in entries {
            if matcher.is_match(&self.tree.entries[at].path) {
                self.add_range(at..at + 1);
            }
        }
    }

    fn add_read(&mut self, directory: &str, read: &Read) {
        self.add_matches(&join(directory, &read.path), &read.pattern);
        if self.is_survey {
            let entries = self.facts.ranges.iter().flat_map(|range| &self.tree.entries[range.clone()]);
            let charts = entries.filter_map(|entry| entry.path.strip_suffix("/Chart.yaml"));
            self.facts.uses.extend(charts.map(|chart| (WorkspaceKind::Helm, chart.to_owned())));
        }
    }

    /// The executor uses the nearest file that specifies a version.
    pub(super) fn add_version_file(&mut self, mut directory: &str, name: &str) {
        while !matches!(self.read(directory, name, Format::Version), Some(Parsed::Version))
            && !directory.is_empty()
        {
            directory = parent(directory);
        }
    }

    /// A file that pins only other tools is not an input.
    fn add_shared_versions(&mut self, directory: &str) {
        for name in tool_versions::SHARED_FILES {
            let parsed = self.peek(|files| files.read(directory, name, Format::SharedVersions(name)));
            if matches!(parsed, Some(Parsed::Version)) {
                self.locate(directory, name);
            }
        }
        self.nodes
            .extend((!directory.is_empty()).then(|| Node::SharedVersions(parent(directory).to_owned())));
    }

    fn add_release(&mut self, directory: &str, working_dir: &str) {
        for name in SETTINGS_FILES {
            let Some(Parsed::Release(block)) = self.read(directory, name, Format::Settings) else { continue };
            self.facts.has_release = true;
            let Ok(settings) = block.as_ref().clone().check(working_dir, None) else {
                self.add_everything();
                continue;
            };
            self.nodes.extend(settings.values.into_iter().map(Node::Path));
            if let ChartSource::Directory(chart) = settings.chart {
                self.nodes.push(Node::Chart(chart));
            }
        }
    }

    fn add_chart_dependencies(&mut self, directory: &str) {
        for name in CHART_FILES {
            if let Some(Parsed::Paths(paths)) = self.read(directory, name, Format::Chart) {
                self.nodes
                    .extend(paths.iter().filter_map(|path| join_lexically(directory, path)).map(Node::Chart));
            }
        }
    }

    fn add_matches(&mut self, path: &str, pattern: &str) {
        if pattern.is_empty() {
            self.add_path(path);
            return;
        }
        let Location::Directory(directory) = self.locate("", path) else { return };
        let Some(matcher) = globs::matcher(pattern) else {
            self.add_everything();
            return;
        };
        let parents = LazyCell::new(|| globs::directory_matcher(pattern));
        let tree = self.tree;
        for at in tree.below(&directory) {
            let entry = &tree.entries[at];
            let name = relative(&directory, &entry.path).unwrap_or_default();
            // Matches inside a submodule or a linked directory have no entries under this name, so all of it counts.
            let may_hide_matches = (entry.is_submodule() || entry.is_symlink())
                && (*parents).as_ref().is_none_or(|parents| parents.is_match(name))
                && matches!(self.peek(|files| files.locate("", &entry.path)), Location::Directory(_));
            if may_hide_matches || matcher.is_match(name) {
                self.add_range(at..at + 1);
            }
        }
    }

    /// Adds a file or a whole directory. Returns the real path of a directory.
    fn add_path(&mut self, path: &str) -> Option<String> {
        let Location::Directory(directory) = self.locate("", path) else { return None };
        self.add_range(self.tree.below(&directory));
        Some(directory)
    }

    /// Adds entries and the targets of the symlinks among them.
    fn add_range(&mut self, range: Range<usize>) {
        if range.is_empty() {
            return;
        }
        let symlinks = self.tree.entries[range.clone()].iter().filter(|entry| entry.is_symlink());
        self.nodes.extend(symlinks.map(|entry| Node::Path(entry.path.clone())));
        self.facts.ranges.push(range);
    }

    pub(super) fn add_everything(&mut self) {
        self.facts.is_opaque = true;
    }

    /// Reads files without making them inputs.
    pub(super) fn peek<T>(&mut self, read: impl FnOnce(&mut Self) -> T) -> T {
        let (count, was_opaque) = (self.facts.ranges.len(), self.facts.is_opaque);
        let result = read(self);
        self.facts.ranges.truncate(count);
        self.facts.is_opaque = was_opaque;
        result
    }

    /// Follows a path as the operating system would, and adds every file, symlink and submodule on the way.
    pub(super) fn locate(&mut self, directory: &str, path: &str) -> Location {
        let mut current = directory.to_owned();
        let mut rest: Vec<&str> = path.rsplit('/').collect();
        let (mut symlinks, mut submodule) = (0, None);
        while let Some(name) = rest.pop() {
            match name {
                "" | "." => continue,
                ".." if current.is_empty() => return Location::Nowhere,
                ".." => current = parent(&current).to_owned(),
                _ => current = join(&current, name),
            }
            let Some(at) = self.tree.find(&current) else { continue };
            let entry = &self.tree.entries[at];
            self.facts.ranges.push(at..at + 1);
            if entry.is_submodule() {
                submodule = Some(join(&current, ""));
                continue;
            }
            if !entry.is_symlink() {
                return Location::File(at);
            }
            symlinks += 1;
            let Some(Parsed::Paths(targets)) = self.parsed(at, Format::Symlink) else {
                return Location::Nowhere;
            };
            let target =
                targets.first().filter(|target| symlinks <= SYMLINKS_MAX && !target.starts_with('/'));
            let Some(target) = target else { return Location::Nowhere };
            rest.extend(target.rsplit('/'));
            current = parent(&current).to_owned();
        }
        // The content of a submodule is unknown, so any directory in it is assumed to exist.
        let is_in_submodule = submodule.is_some_and(|prefix| join(&current, "").starts_with(&prefix));
        let exists = is_in_submodule || !self.tree.below(&current).is_empty();
        if exists { Location::Directory(current) } else { Location::Nowhere }
    }

    /// Adds a file and returns what it says. `None` if it does not exist or has not been supplied yet.
    pub(super) fn read(&mut self, directory: &str, name: &str, format: Format) -> Option<&'c Parsed> {
        let Location::File(at) = self.locate(directory, name) else { return None };
        self.parsed(at, format)
    }

    fn parsed(&mut self, at: usize, format: Format) -> Option<&'c Parsed> {
        let (tree, contents) = (self.tree, self.contents);
        let entry = &tree.entries[at];
        if !entry.has_utf8_path() {
            self.add_everything();
            return None;
        }
        let parsed = contents.find(entry, format);
        match parsed {
            None => self.requests.push(Request { entry, format }),
            Some(Parsed::Unreadable) => self.add_everything(),
            Some(_) => {}
        }
        parsed
    }
}

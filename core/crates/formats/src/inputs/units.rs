//! The inputs of a Terragrunt unit beyond its own directory.

use std::collections::BTreeSet;

use super::contents::{Format, Parsed};
use super::reads::{ANYTHING, Base, Read};
use super::references::{Location, Node, References};
use super::tree::parent;
use crate::configurations::is_configuration_file;
use crate::terragrunt::{Expectations, File, Files, Origin, PathPattern, STACK_FILE, Unit};

impl References<'_, '_> {
    /// The evaluation adds each file that it finds or parses.
    pub(super) fn add_unit(&mut self, directory: &str, evaluate: fn(&mut dyn Files<'_>, &str) -> Unit) {
        let unit = evaluate(self, directory);
        if self.is_survey {
            self.add_settings(directory, &unit);
        }
        if let Origin::Generated { template, .. } = &unit.origin {
            self.nodes.push(template.clone().map_or(Node::RemoteTemplate, Node::Module));
        }
        self.add_version_file(directory, ".terragrunt-version");
        if !unit.problems.is_empty() || unit.reads.iter().chain(&unit.modules).any(PathPattern::is_unknown) {
            self.add_everything();
        }
        for path in unit.reads.iter().filter(|path| !path.is_unknown()) {
            match path.known() {
                // Only a file counts: a hook's argument may be the root of the repository.
                Some(path) => drop(self.locate("", path)),
                None => self.nodes.push(node(path)),
            }
        }
        self.nodes.extend(unit.mentions.iter().map(node));
        self.facts.is_bare = unit.is_bare();
        for call in &unit.calls {
            let modules = self.modules(call);
            self.nodes.extend(modules.into_iter().map(Node::Module));
        }
        for module in unit.modules.into_iter().filter(|module| !module.is_unknown()) {
            self.nodes.push(Node::Source(module));
        }
        self.facts.includes.extend(unit.includes);
        self.facts.is_skipped =
            unit.is_skipped_by_atlantis || (unit.lacks_values && unit.origin == Origin::Committed);
        self.nodes.extend(unit.trigger_paths.into_iter().map(Node::Glob));
    }

    fn add_settings(&mut self, directory: &str, unit: &Unit) {
        self.facts.settings.extend(unit.dependencies.keys().chain(&unit.trigger_paths).cloned());
        if unit.variables.is_empty() {
            return;
        }
        let mut expected = Expectations::default();
        self.peek(|files| expected.add(files, directory));
        self.facts.settings.extend(unit.variables.keys().flat_map(|name| expected.values(name)));
        for read in unit.reads.iter().filter(|read| read.known().is_none() && !read.is_unknown()) {
            let paths = self.tree.entries_below(read.split().0).iter().map(|entry| &entry.path);
            self.facts.settings.extend(paths.filter(|path| read.matches(path)).cloned());
        }
    }

    /// Adds everything but the stack files. Each unit adds those that generate it.
    pub(super) fn add_remote_template(&mut self) {
        if self.is_survey {
            return self.add_everything();
        }
        let mut start = 0;
        for between in self.tree.entries.split(|entry| entry.path.rsplit('/').next() == Some(STACK_FILE)) {
            self.facts.ranges.push(start..start + between.len());
            start += between.len() + 1;
        }
    }

    /// Adds every module that a unit's `source` can be.
    pub(super) fn add_source(&mut self, source: &PathPattern) {
        let modules = self.modules(source);
        self.facts.roots.extend(modules.iter().cloned());
        self.nodes.extend(modules.into_iter().map(Node::Module));
    }

    fn modules(&self, source: &PathPattern) -> BTreeSet<String> {
        match source.known() {
            Some(module) => BTreeSet::from([module.to_owned()]),
            None => {
                let paths = self.tree.entries_below(source.split().0).iter().map(|entry| entry.path.as_str());
                let files = paths.filter(|path| path.rsplit('/').next().is_some_and(is_configuration_file));
                files.map(parent).filter(|module| source.matches(module)).map(str::to_owned).collect()
            }
        }
    }
}

impl<'c> Files<'c> for References<'_, 'c> {
    fn exists(&mut self, path: &str) -> bool {
        match self.locate("", path) {
            Location::File(_) => true,
            // Any path in a submodule is taken for a directory.
            Location::Directory(_) => !path.ends_with(STACK_FILE),
            Location::Nowhere => false,
        }
    }

    /// No reason is shown: any failure makes the whole repository the input.
    fn read(&mut self, path: &str) -> Result<&'c File, String> {
        match References::read(self, "", path, Format::Terragrunt) {
            Some(Parsed::Terragrunt(file)) => Ok(file),
            _ => Err(String::new()),
        }
    }

    fn text(&mut self, path: &str) -> Option<String> {
        match References::read(self, "", path, Format::Text) {
            Some(Parsed::Text(text)) => Some(text.clone()),
            _ => None,
        }
    }
}

/// A file, a directory, or the matches of a partly computed path.
fn node(path: &PathPattern) -> Node {
    if let Some(path) = path.known() {
        return Node::Path(path.to_owned());
    }
    let (start, pieces) = path.split();
    let pattern = Vec::from_iter(pieces.map(globset::escape)).join(ANYTHING);
    Node::Read(start.to_owned(), Read { base: Base::Module, path: String::new(), pattern })
}

//! Discovery of one of the two compared trees.

use std::collections::BTreeSet;
use std::ops::Range;

use super::rules::Workspaces;
use crate::formats::atlantis::{Config, Project};
use crate::formats::configurations::{StateIdentity, parse_literals};
use crate::formats::terragrunt::{Origin, UNIT_FILE, Unit};
use crate::targets::discovery::listing::{self, Known, Listing};
use crate::targets::discovery::rules::{Survey, key};
use crate::targets::discovery::selectors::Selectors;
use crate::targets::discovery::tree::{Tree, ancestors, split};
use crate::targets::discovery::{Candidate, Oddity, atlantis, needs};
use crate::targets::workspaces::imports::Existing;
use crate::targets::workspaces::variants::Variant;

pub(super) struct Side<'t> {
    pub tree: &'t Tree,
    pub survey: Survey<'t>,
    /// Sorted by directory.
    pub candidates: Vec<Candidate>,
    /// One for each candidate.
    pub stacks: Vec<Stack>,
    pub errors: Vec<Oddity>,
    pub projects: Vec<Project>,
}

/// What identifies a candidate or a workspace. Files are relative to the directory.
pub(super) struct Stack {
    pub directory: String,
    pub var_files: Vec<String>,
    /// Its `backend_file` is also set where only a kept backend would use the file.
    pub variant: Variant,
    pub workspace: Option<String>,
    pub project: Option<String>,
    pub label: Vec<String>,
    /// `None` unless the code names one remote state.
    pub state: Option<StateIdentity>,
    /// Whether Terragrunt computes the state's key, usually from the path.
    pub is_key_derived: bool,
    /// Whether another stack of the directory declares the same state, which then identifies neither.
    pub is_state_shared: bool,
}

impl Stack {
    pub(super) fn files(&self) -> impl Iterator<Item = &String> {
        self.var_files.iter().chain(&self.variant.backend_file)
    }

    pub(super) fn has_same_state(&self, other: &Self) -> bool {
        self.state.is_some() && self.state == other.state && !self.is_state_shared
    }

    pub(super) fn has_other_state(&self, other: &Self) -> bool {
        [self, other].iter().all(|one| one.state.is_some() && !one.is_key_derived)
            && self.state != other.state
    }

    pub(super) fn is_same_project(&self, other: &Self) -> bool {
        self.project.is_some() && self.project == other.project
    }

    pub(super) fn is_of(&self, project: &Project) -> bool {
        match &project.name {
            Some(_) => project.name == self.project,
            None => {
                project.dir.matches(&self.directory)
                    && (project.workspace() == self.workspace.as_deref().unwrap_or("default")
                        || self.project == Some(project.label(&self.directory)))
            }
        }
    }
}

impl<'t> Side<'t> {
    pub(super) fn new(tree: &'t Tree, file: Option<&atlantis::File>, workspaces: &'t Workspaces) -> Self {
        let survey = listing::survey(tree, &workspaces.repository, &Selectors::new(), &workspaces.own);
        // The repository's own workspaces are matched later, when it is known where each one goes.
        let Listing { candidates, errors, .. } =
            listing::list(&survey, tree, file, &workspaces.branch, &workspaces.foreign);
        let projects = projects(tree, file);
        let mut side = Self { tree, survey, candidates, stacks: Vec::new(), errors, projects };
        let stacks = side.candidates.iter().map(|one| Stack {
            project: one.settings.atlantis_project.clone(),
            label: one.deployment.label.clone(),
            ..side.stack(
                &one.path,
                &one.var_files,
                one.terraform_workspace.as_deref(),
                one.settings.variant.clone(),
            )
        });
        side.stacks = stacks.collect();
        for at in 0..side.stacks.len() {
            let (one, mut siblings) = (&side.stacks[at], side.within(&side.stacks[at].directory));
            side.stacks[at].is_state_shared =
                siblings.any(|other| other != at && side.stacks[other].state == one.state);
        }
        side
    }

    /// A workspace with these settings, whether discovery lists it or not.
    pub(super) fn stack_of(&self, one: &Existing) -> Stack {
        let mut variant = one.variant.clone();
        for entry in &one.backend_config {
            match entry.split_once('=') {
                Some((name, value)) => _ = variant.backend_config.insert(name.into(), value.into()),
                None => variant.backend_file = Some(entry.clone()),
            }
        }
        self.stack(&one.tf_working_dir, &one.var_files, one.terraform_workspace.as_deref(), variant)
    }

    /// The positions of a directory's candidates.
    pub(super) fn within(&self, directory: &str) -> Range<usize> {
        self.stacks.partition_point(|one| one.directory.as_str() < directory)
            ..self.stacks.partition_point(|one| one.directory.as_str() <= directory)
    }

    /// The candidates that resemble a workspace most.
    pub(super) fn closest(&self, known: &Known) -> Vec<usize> {
        let all = self.within(&known.workspace.tf_working_dir);
        let rank = |at: usize| listing::resemblance(&self.candidates[at], known, all.len() > 1);
        let best = all.clone().filter_map(rank).min();
        all.clone().filter(|at| best.is_some() && rank(*at) == best).collect()
    }

    pub(super) fn unit(&self, directory: &str) -> Option<&Unit> {
        self.survey.directories.units.all.get(key(directory))
    }

    /// Also true where discovery cannot tell, such as in a submodule.
    pub(super) fn has_code(&self, directory: &str) -> bool {
        let (Some(path), directories) = (self.tree.resolve(directory), &self.survey.directories) else {
            return true;
        };
        let is_left_over = self.unit(&path).is_some_and(|unit| unit.origin == Origin::Removed);
        (directories.all.contains_key(path.as_str()) && !is_left_over)
            || directories.units.may_generate(self.tree, &path)
            || ancestors(&path).any(|above| self.tree.submodules.iter().any(|one| one == above))
    }

    /// The path from the repository root, if the file exists.
    pub(super) fn find(&self, directory: &str, file: &str) -> Option<String> {
        self.tree.resolve(&format!("{directory}/{file}")).filter(|path| self.tree.paths.contains(path))
    }

    pub(super) fn text(&self, directory: &str, file: &str) -> Option<&'t str> {
        str::from_utf8(self.tree.contents.get(&self.find(directory, file)?)?.as_ref().ok()?).ok()
    }

    /// The distinct lines of a directory's own code, without the differences that its depth and formatting cause.
    pub(super) fn lines(&self, directory: &str) -> BTreeSet<String> {
        let directory = self.source(directory);
        let below = self.tree.contents.range(directory.to_owned()..).map(|(path, _)| path);
        let own =
            below.take_while(|path| path.starts_with(directory)).filter(|path| split(path).0 == directory);
        let lines = own.filter_map(|path| self.text("", path)).flat_map(str::lines);
        lines
            .map(|line| line.replace("../", "").replace([' ', '\t'], ""))
            .filter(|line| line.len() > 1)
            .collect()
    }

    /// Whether the code of a directory, or one of these files, cannot be parsed.
    pub(super) fn is_broken<'f>(&self, directory: &str, files: impl IntoIterator<Item = &'f String>) -> bool {
        let is_invalid = |directory: &str, file: &str| {
            let content = self.find(directory, file).and_then(|path| self.tree.contents.get(&path));
            content.is_some_and(|read| !read.as_ref().is_ok_and(|bytes| parse_literals(file, bytes).is_ok()))
        };
        self.survey.directories.all.get(key(directory)).is_some_and(|one| !one.module.unreadable.is_empty())
            || files.into_iter().any(|file| is_invalid(directory, file))
            || self.unit_files(directory).iter().any(|file| is_invalid("", file))
    }

    fn stack(
        &self,
        directory: &str,
        var_files: &[String],
        workspace: Option<&str>,
        mut variant: Variant,
    ) -> Stack {
        let workspace = workspace.filter(|name| *name != "default");
        variant.backend_file = self.survey.backend_file(directory, var_files, &variant);
        let state = needs::state(&self.survey, self.tree, directory, var_files, workspace, &variant);
        let is_key_derived = self.unit(directory).is_some_and(|unit| {
            let (settings, files) = (&unit.provisions.backend_settings, self.unit_files(directory));
            let name = ["key", "prefix", "address", "path"].iter().find_map(|name| settings.get(*name));
            let mut texts = files.iter().filter_map(|file| self.text("", file));
            unit.has_remote_state
                && !name.is_some_and(|name| texts.any(|text| text.contains(&name.to_string())))
        });
        Stack {
            directory: directory.to_owned(),
            var_files: var_files.to_vec(),
            variant,
            workspace: workspace.map(str::to_owned),
            project: None,
            label: self.survey.deployment(directory, var_files).label,
            state: state.filter(|state| !state.is_local()),
            is_key_derived,
            is_state_shared: false,
        }
    }

    /// The template of a generated unit, or else the directory itself.
    fn source<'a>(&'a self, directory: &'a str) -> &'a str {
        match self.unit(directory).map(|unit| &unit.origin) {
            Some(Origin::Generated { template: Some(template), .. }) => template,
            _ => key(directory),
        }
    }

    fn unit_files(&self, directory: &str) -> Vec<String> {
        let Some(unit) = self.unit(directory) else { return Vec::new() };
        unit.includes.iter().cloned().chain([format!("{}/{UNIT_FILE}", self.source(directory))]).collect()
    }
}

/// Includes the projects that are not candidates.
pub(super) fn projects(tree: &Tree, file: Option<&atlantis::File>) -> Vec<Project> {
    let config =
        file.and_then(|file| Config::parse(tree.contents.get(&file.summary.path)?.as_ref().ok()?).ok());
    config.map(|config| config.projects).unwrap_or_default()
}

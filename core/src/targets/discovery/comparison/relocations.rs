//! Applies the difference between two candidates to a workspace, and keeps its other settings.

use super::model::Relocation;
use super::rules::{Comparison, UNREADABLE};
use crate::formats::atlantis;
use crate::formats::inputs::check_trigger_paths;
use crate::targets::discovery::listing::Known;
use crate::targets::discovery::service::settings_for;
use crate::targets::discovery::var_files::relative;
use crate::targets::discovery::{ImportEntry, key};
use crate::targets::workspaces::imports::Existing;
use crate::targets::workspaces::{LocalRepos, Settings};

impl Comparison<'_> {
    /// `origin` and `successor` are the workspace's candidates at the base and at the head.
    pub(super) fn relocation(
        &self,
        known: &Known,
        directory: &str,
        origin: Option<usize>,
        successor: Option<usize>,
    ) -> Relocation {
        let (own, stored) = (&known.workspace, &self.workspaces.stored[&known.id]);
        let from = own.tf_working_dir.as_str();
        let files =
            |all: &[String]| Vec::from_iter(all.iter().map(|file| self.moved_file(file, from, directory)));
        let globs = |all: &[String]| Vec::from_iter(all.iter().map(|glob| moved_glob(glob, from, directory)));
        let (mut var_files, mut backend_config) = (files(&own.var_files), files(&own.backend_config));
        let (mut variant, mut trigger_paths) = (own.variant.clone(), globs(&stored.trigger_paths));
        variant.backend_file = files(variant.backend_file.as_slice()).pop();
        let (mut tool, mut tool_version, mut atlantis_project) = (None, None, None);
        if let Some(new) = successor.map(|at| &self.head.stacks[at]) {
            let unlisted = self.base.stack_of(own);
            let old = origin.map_or(&unlisted, |at| &self.base.stacks[at]);
            let is_missing = |file: &String| self.head.find(directory, file).is_none();
            if origin.is_some() {
                merge(&mut var_files, &files(&old.var_files), &new.var_files);
            } else if let Some((own, new)) =
                var_files.last_mut().filter(|file| is_missing(file)).zip(new.var_files.last())
            {
                own.clone_from(new);
            }
            // A backend file selects the state, so it is replaced only when it is gone.
            if let Some(gone) = files(old.variant.backend_file.as_slice()).pop().filter(is_missing) {
                let replace =
                    |file: String| if file == gone { new.variant.backend_file.clone() } else { Some(file) };
                backend_config = backend_config.into_iter().filter_map(replace).collect();
                variant.backend_file = variant.backend_file.and_then(replace);
            } else if old.variant.backend_file.is_none() && old.has_same_state(new) && stored.keeps_backend {
                merge(&mut backend_config, &[], new.variant.backend_file.as_slice());
            }
        }
        if let Some((from, to)) = origin.zip(successor) {
            let (old, new) = (&self.base.candidates[from], &self.head.candidates[to]);
            merge(&mut trigger_paths, &globs(&old.settings.trigger_paths), &new.settings.trigger_paths);
            let (before, after) = (&old.settings, &new.settings);
            let file = after.trigger_paths.last().filter(|_| !after.values.is_empty());
            // A workspace without that trigger path follows no workflow until its values change.
            let is_followed = file.is_some_and(|file| stored.trigger_paths.contains(file));
            if before.link != after.link && (is_followed || before.values != after.values)
                || before.values != after.values && !is_followed
            {
                atlantis_project.clone_from(&after.link);
                trigger_paths.extend(file.filter(|file| !trigger_paths.contains(file)).cloned());
            }
            // A push that restores the values must start a run.
            let dropped = stored.trigger_paths.iter().filter(|path| atlantis::FILES.contains(&path.as_str()));
            trigger_paths
                .extend(Vec::from_iter(dropped.filter(|path| !trigger_paths.contains(path)).cloned()));
            tool = changed(&old.tool, new.tool);
            tool_version = changed(&old.settings.tool_version, new.settings.tool_version.clone());
        }
        Relocation {
            tf_working_dir: changed(&own.tf_working_dir, directory.to_owned()),
            var_files: changed(&own.var_files, var_files),
            backend_config: changed(&own.backend_config, backend_config),
            variant: changed(&own.variant, variant).map(|variant| (!variant.is_empty()).then_some(variant)),
            tool: tool.filter(|tool| *tool != stored.tool),
            tool_version: tool_version.filter(|version| *version != stored.tool_version),
            trigger_paths: changed(&stored.trigger_paths, trigger_paths),
            atlantis_project,
            ..Relocation::default()
        }
    }

    /// The error is the reason for the user.
    pub(super) fn check(&self, known: &Known, to: &Relocation) -> Result<(), String> {
        let (name, new) = (&known.workspace.name, to.applied_to(&known.workspace));
        if self.head.is_broken(&new.tf_working_dir, &new.var_files) {
            return Err(UNREADABLE.into());
        }
        if to.tf_working_dir.is_some()
            && self.base.unit(&known.workspace.tf_working_dir).is_some()
                != self.head.unit(&new.tf_working_dir).is_some()
        {
            return Err(format!(
                "workspace {name} cannot move and start or stop using Terragrunt in one pull request"
            ));
        }
        let is_twin = |other: &&Known| other.id != known.id && identity(&other.workspace) == identity(&new);
        if let Some(twin) = self.workspaces.own.iter().find(is_twin) {
            return Err(format!(
                "workspace {name} cannot move here, because workspace {} has the same settings",
                twin.workspace.name
            ));
        }
        let entry = ImportEntry {
            path: new.tf_working_dir,
            var_files: Some(new.var_files),
            variant: Some(new.variant),
            tool_version: to.tool_version.clone().flatten(),
            trigger_paths: to.trigger_paths.clone(),
            ..ImportEntry::default()
        };
        validate(entry).map(drop)
    }

    /// A file that stays behind gets a new relative path.
    fn moved_file(&self, file: &str, from: &str, to: &str) -> String {
        let has_moved = from == to || (!file.starts_with("../") && self.head.find(to, file).is_some());
        let behind = self.head.find(from, file).filter(|_| !has_moved);
        behind.map_or_else(|| file.to_owned(), |path| relative(key(to), &path))
    }
}

impl Relocation {
    pub(super) fn applied_to(&self, workspace: &Existing) -> Existing {
        let (new, old) = (self.clone(), workspace.clone());
        Existing {
            tf_working_dir: new.tf_working_dir.unwrap_or(old.tf_working_dir),
            var_files: new.var_files.unwrap_or(old.var_files),
            backend_config: new.backend_config.unwrap_or(old.backend_config),
            variant: new.variant.map_or(old.variant, Option::unwrap_or_default),
            ..old
        }
    }
}

/// The error is the reason for the user.
pub(super) fn validate(entry: ImportEntry) -> Result<Settings, String> {
    check_trigger_paths(entry.trigger_paths.as_deref().unwrap_or_default())
        .map_err(|reason| format!("trigger_paths: {reason}"))?;
    entry.variant.iter().try_for_each(|variant| variant.check(&entry.path))?;
    Settings::validate_with(settings_for(entry, "", "main"), LocalRepos::Allowed, false)
        .map_err(|wrong| wrong.to_string())
}

/// What no two workspaces of a repository can share.
fn identity(one: &Existing) -> impl PartialEq {
    let place = [&one.tf_working_dir, &one.aws_account_id, &one.region, &one.environment];
    (place, &one.var_files, &one.terraform_workspace, &one.variant)
}

fn changed<T: PartialEq>(old: &T, new: T) -> Option<T> {
    (*old != new).then_some(new)
}

fn moved_glob(glob: &str, from: &str, to: &str) -> String {
    let (sign, path) = glob.split_at(usize::from(glob.starts_with('!')));
    let rest = path.strip_prefix(from).filter(|rest| rest.is_empty() || rest.starts_with('/'));
    rest.map_or_else(
        || glob.to_owned(),
        |rest| [sign, format!("{to}{rest}").trim_start_matches("./")].concat(),
    )
}

/// Makes the edits from `base` to `head` in `own`. The order matters, because later var files override earlier ones.
fn merge(own: &mut Vec<String>, base: &[String], head: &[String]) {
    if own == base {
        return head.clone_into(own);
    }
    for (at, item) in head.iter().enumerate().filter(|(_, item)| !base.contains(item)) {
        let position = |item: &String| own.iter().position(|other| other == item);
        let place = match base.get(at).filter(|old| base.len() == head.len() && !head.contains(old)) {
            _ if own.contains(item) => None,
            Some(replaced) => position(replaced),
            None => Some(head[..at].iter().rev().find_map(position).map_or(0, |previous| previous + 1)),
        };
        if let Some(place) = place {
            own.insert(place, item.clone());
        }
    }
    own.retain(|item| head.contains(item) || !base.contains(item));
}

//! From the files of a repository to candidates. Pure.

use std::collections::{BTreeMap, BTreeSet};

use super::backend_files::BackendFiles;
use super::directories::{Directories, Directory};
use super::environments::{self, Environment};
use super::places::{GLOBAL, account_and_region};
use super::selectors::{self, Selectors};
use super::tree::{Tree, shown};
use super::var_files::{self, Deployment};
use super::{Candidate, DeclaredBackend, Oddity, ProjectSettings, Readiness, SkippedEntry, names};
use crate::formats::configurations::{Backend, backend_file, is_backend_file};
use crate::targets::workspaces::variants::Variant;
use crate::targets::workspaces::{WorkspaceKind, check_working_dir};

/// Candidates that one discovery returns at most.
pub const CANDIDATES_MAX: usize = 1000;
/// Errors, and skipped paths, that one discovery returns at most.
const REPORTED_MAX: usize = 2000;
pub(super) const SHARED_BACKEND: &str = "several workspaces share this backend block, and none can apply until an admin has chosen \
                                         one; a state check finds their Terraform workspaces";

/// What is in a repository.
#[derive(Clone, Debug, Default)]
pub struct Found {
    /// By path; at most [`CANDIDATES_MAX`].
    pub candidates: Vec<Candidate>,
    /// Directories that would be candidates if their path were valid, by path.
    pub oddities: Vec<Oddity>,
    /// Everything else that was left out, by path.
    pub skipped: Vec<SkippedEntry>,
}

/// Finds candidates by path alone, without the contents of files. `repository` names a stack in the root.
pub fn discover<'p>(files: impl IntoIterator<Item = &'p str>, repository: &str) -> Found {
    Survey::new(&without_contents(files), repository).found()
}

/// The last word of a repository's address, for naming a stack in its root.
pub(crate) fn repository_name(repo_url: &str) -> &str {
    let name = repo_url.trim_end_matches('/').rsplit(['/', ':']).next().unwrap_or_default();
    name.strip_suffix(".git").unwrap_or(name)
}

/// The analysis of one commit.
pub(super) struct Survey<'t> {
    pub repository: &'t str,
    pub directories: Directories<'t>,
    /// The directories that are candidates.
    pub roots: BTreeSet<&'t str>,
    pub deployments: BTreeMap<&'t str, Vec<Deployment>>,
    pub candidates_max: usize,
    backend_files: Vec<&'t str>,
    oddities: Vec<Oddity>,
    skipped: Vec<SkippedEntry>,
}

impl<'t> Survey<'t> {
    pub(super) fn new(tree: &'t Tree, repository: &'t str) -> Self {
        Self::with_selectors(tree, repository, &Selectors::new())
    }

    /// `given` replaces the values that the repository suggests for these environment variables.
    pub(super) fn with_selectors(tree: &'t Tree, repository: &'t str, given: &Selectors) -> Self {
        let directories = Directories::parse(tree, repository, given);
        let (mut roots, mut oddities, mut skipped) = (BTreeSet::new(), Vec::new(), Vec::new());
        let mut skip =
            |path: &str, reason: String| skipped.push(SkippedEntry { path: path.to_owned(), reason });
        for (path, directory) in &directories.all {
            if let Some(reason) = directories.skip_reason(path, directory) {
                skip(shown(path), reason);
            } else if let Err(reason) = check_path(shown(path)) {
                oddities.push(Oddity { path: shown(path).to_owned(), reason });
            } else {
                roots.insert(*path);
                for unreadable in &directory.module.unreadable {
                    let file = format!("{path}/{}", unreadable.file);
                    skip(file.trim_start_matches('/'), format!("unreadable file: {}", unreadable.reason));
                }
            }
        }
        for path in &tree.submodules {
            skip(path, "Git submodule; import its repository separately".into());
        }
        for link in tree.links.keys() {
            if let Some(target) = tree.resolve(link).filter(|target| roots.contains(target.as_str())) {
                skip(link, format!("symlink to {}", shown(&target)));
            }
        }
        // Terragrunt passes a unit's var files itself.
        let is_terraform = |root: &&str| {
            let directory = &directories.all[*root];
            !directory.is_unit && directory.kind() == Some(WorkspaceKind::Terraform)
        };
        let modules = roots.iter().copied().filter(is_terraform).collect();
        let mut unused = Vec::new();
        let backends = BackendFiles::find(tree, &directories, &modules);
        let mut deployments = var_files::assign(tree, &directories, &modules, &backends.paths(), &mut unused);
        unused.extend(backends.assign(&mut deployments));
        selectors::split_roots(tree, &directories, &roots, given, &mut deployments);
        let reads = directories.units.reads();
        skipped.extend(unused.into_iter().filter(|file| !reads.contains(file.path.as_str())));
        skipped.sort_by(|one, other| one.path.cmp(&other.path));
        let backend_files =
            tree.paths.iter().map(String::as_str).filter(|path| is_backend_file(path)).collect();
        let candidates_max = if tree.is_exhaustive { usize::MAX } else { CANDIDATES_MAX };
        Self { repository, directories, roots, deployments, candidates_max, backend_files, oddities, skipped }
    }

    /// All candidates, with names that are unique among them.
    pub(super) fn found(&self) -> Found {
        let mut candidates = Vec::from_iter(self.roots.iter().flat_map(|root| self.candidates(shown(root))));
        let (mut oddities, mut skipped) = (self.oddities.clone(), self.skipped.clone());
        let mut limit = |count: usize, max: usize, what: &str| {
            if count > max {
                oddities
                    .insert(0, Oddity { path: ".".into(), reason: format!("{} more {what}", count - max) });
            }
        };
        limit(self.oddities.len(), REPORTED_MAX, "errors are not shown");
        limit(skipped.len(), REPORTED_MAX, "skipped paths are not shown");
        limit(candidates.len(), self.candidates_max, "candidates are not shown: import them by their paths");
        oddities.truncate(oddities.len() - self.oddities.len().saturating_sub(REPORTED_MAX));
        skipped.truncate(REPORTED_MAX);
        candidates.truncate(self.candidates_max);
        self.rename(candidates.iter_mut().collect(), &BTreeSet::new());
        Found { candidates, oddities, skipped }
    }

    /// The candidates in a directory, one for each deployment. Empty if there is no code in it.
    pub(super) fn candidates(&self, path: &str) -> Vec<Candidate> {
        let only = [Deployment::default()];
        let deployments = self.deployments.get(key(path)).map_or(only.as_slice(), Vec::as_slice);
        deployments.iter().filter_map(|deployment| self.candidate(path, deployment)).collect()
    }

    /// The candidate for one deployment of a directory. Its name may not be unique.
    pub(super) fn candidate(&self, path: &str, deployment: &Deployment) -> Option<Candidate> {
        let directory = self.directories.all.get(key(path))?;
        let parts: Vec<&str> = path.split('/').collect();
        let (account, region) = account_and_region(&parts).unwrap_or((GLOBAL, GLOBAL));
        let backend = directory.module.backend.as_ref().map(|backend| DeclaredBackend {
            kind: backend.kind.clone(),
            location: backend.location(),
            is_foreign: backend.is_foreign(),
        });
        let stated =
            environments::choose(parts.iter().copied().chain(deployment.label.iter().map(String::as_str)));
        let location = backend.as_ref().map_or("", |backend| backend.location.as_str());
        let hinted = environments::find([location, self.repository]).filter(|found| found.name != "shared");
        let environment = match (stated, hinted) {
            (Some(stated), Some(hinted)) if stated.is_guess && hinted.name == "prod" => {
                Environment { is_guess: true, ..hinted }
            }
            (Some(stated), _) => stated,
            (None, hinted) => {
                hinted.map_or(Environment::UNKNOWN, |hinted| Environment { is_guess: true, ..hinted })
            }
        };
        let cloud_name = directory.module.backend.as_ref().and_then(Backend::cloud_workspace);
        let uses_name = cloud_name.is_none() && self.directories.uses_workspace_name(key(path));
        let guessed_name = (uses_name
            && !deployment.label.is_empty()
            && !deployment.is_split
            && deployment.workspace.is_none())
        .then(|| workspace_name(deployment));
        let warnings = self.warnings(path, directory, deployment, uses_name, guessed_name.as_deref());
        Some(Candidate {
            path: path.to_owned(),
            name: names::choices(key(path), &deployment.label, self.repository).into_iter().next()?,
            aws_account_id: account.to_owned(),
            region: var_files::region(&deployment.label).unwrap_or_else(|| region.to_owned()),
            environment: environment.name.to_owned(),
            environment_guessed: environment.is_guess,
            kind: directory.kind()?,
            tool: self.directories.tool(key(path), directory),
            cluster_id: None,
            var_files: deployment.files.clone(),
            warnings,
            terraform_workspace: cloud_name
                .map(str::to_owned)
                .or(guessed_name)
                .or(deployment.workspace.clone()),
            backend,
            already_imported: false,
            settings: ProjectSettings { variant: deployment.variant.clone(), ..ProjectSettings::default() },
            readiness: Readiness::default(),
            moved_from: None,
            listed_name: String::new(),
            deployment: deployment.clone(),
        })
    }

    /// The `-backend-config` file of a directory's deployment with these var files, relative to the directory.
    pub(super) fn backend_file(&self, path: &str, var_files: &[String], variant: &Variant) -> Option<String> {
        let backend = self.directories.all.get(key(path))?.module.backend.as_ref()?;
        variant
            .backend_file
            .clone()
            .or_else(|| backend_file(path, var_files, &self.backend_files))
            .filter(|_| backend.kind != "cloud")
    }

    /// The deployment of a directory with these var files, whether discovery found it or a user specified it.
    pub(super) fn deployment(&self, path: &str, files: &[String]) -> Deployment {
        let found = self
            .deployments
            .get(key(path))
            .and_then(|all| all.iter().find(|one| one.files == files && !one.is_split));
        found.cloned().unwrap_or_else(|| Deployment {
            label: files.last().map(|file| var_files::label(file, key(path))).unwrap_or_default(),
            files: files.to_vec(),
            ..Deployment::default()
        })
    }

    /// Gives the candidates names that differ from each other and from `taken`.
    pub(super) fn rename(&self, candidates: Vec<&mut Candidate>, taken: &BTreeSet<String>) {
        let choices = Vec::from_iter(
            candidates
                .iter()
                .map(|one| names::choices(key(&one.path), &one.deployment.label, self.repository)),
        );
        for (candidate, name) in candidates.into_iter().zip(names::unique(&choices, taken)) {
            candidate.name = name;
        }
    }

    fn warnings(
        &self,
        path: &str,
        directory: &Directory<'_>,
        deployment: &Deployment,
        uses_name: bool,
        name: Option<&str>,
    ) -> Vec<String> {
        let mut warnings = Vec::from_iter(directory.helm_warning());
        warnings.extend(self.directories.units.warnings(key(path), &deployment.variant));
        let backend_file = self.backend_file(path, &deployment.files, &deployment.variant);
        if backend_file.as_ref().is_some_and(|file| file.starts_with("../")) {
            warnings.push(
                "its backend file is outside its directory; check that it is deployed with that file".into(),
            );
        }
        let has_siblings = self.deployments.get(key(path)).is_some_and(|all| all.len() > 1);
        if let Some(name) = name {
            warnings
                .push(format!("the code uses terraform.workspace; `{name}` is a guess from the var file"));
        } else if uses_name && deployment.workspace.is_none() {
            warnings.push(
                "the code uses terraform.workspace; a state check finds its Terraform workspaces".into(),
            );
        } else if has_siblings
            && directory.module.backend.is_some()
            && backend_file.is_none()
            && !deployment.is_split
            && deployment.workspace.is_none()
            && deployment.variant.is_empty()
        {
            warnings.push(SHARED_BACKEND.into());
        }
        if !directory.module.unreadable.is_empty() {
            warnings
                .push("some files are unreadable, so the backend and module calls may be incomplete".into());
        }
        warnings
    }
}

/// The name of the file or directory that has the deployment's label, in its original spelling.
pub(super) fn workspace_name(deployment: &Deployment) -> String {
    let segments = deployment.files.iter().flat_map(|file| file.split(['/', '.']));
    let mut named = segments.filter(|segment| environments::words(segment) == deployment.label);
    named.next().map_or_else(|| deployment.label.join("-"), str::to_owned)
}

pub(crate) fn key(path: &str) -> &str {
    if path == "." { "" } else { path }
}

pub(super) fn without_contents<'p>(files: impl IntoIterator<Item = &'p str>) -> Tree {
    Tree { paths: files.into_iter().map(str::to_owned).collect(), ..Tree::default() }
}

fn check_path(path: &str) -> Result<(), String> {
    match check_working_dir(path) {
        Ok(_) if path.contains(char::REPLACEMENT_CHARACTER) => return Err("the path is not UTF-8".into()),
        Ok(same) if same == path => {}
        Ok(_) => return Err("the path has empty segments".into()),
        Err(reason) => return Err(format!("the path {reason}")),
    }
    account_and_region(&path.split('/').collect::<Vec<_>>()).map(drop)
}

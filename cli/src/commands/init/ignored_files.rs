//! Finds the files that a stack reads and Git does not have.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use plumbline_core::formats::configurations::{is_tool_directory, is_var_file};
use plumbline_core::formats::inputs::files_read;
use plumbline_core::formats::terragrunt::{Unit, is_in_stack_directory};
use plumbline_core::formats::text_files;
use plumbline_core::formats::variables::ignored_files::{IgnoredFile, check_path, relative};

use super::stacks::Stack;
use super::var_files;
use crate::checkout::git;
use crate::commands::workspaces::adopt::{backend_config, dependents};
use crate::commands::workspaces::files;
use crate::commands::workspaces::import::text;
use crate::failure::sentence;

/// The files of a checkout that are not in Git. Paths start at its root.
pub(super) struct Untracked {
    root: PathBuf,
    /// Those that Git ignores, and var files. Other untracked files are about to be committed.
    pub(super) paths: Vec<String>,
    units: Vec<(String, Unit)>,
}

impl Untracked {
    pub(super) async fn list(root: &Path, has_units: bool) -> anyhow::Result<Self> {
        let list = async |arguments: &str| git(root, &Vec::from_iter(arguments.split(' '))).await;
        // With --directory, Git does not list what is in `.terraform` or `node_modules`.
        let ignored = list("ls-files -z --others --ignored --exclude-standard --directory").await?;
        let others =
            list("ls-files -z --others --exclude-standard -- *.tfvars *.tfvars.json *.terraform.lock.hcl")
                .await?;
        let mut paths = BTreeSet::new();
        for path in ignored.split_terminator('\0').chain(others.split_terminator('\0')) {
            if path.split('/').any(is_tool_directory) || is_in_stack_directory(path) {
                continue;
            }
            match path.strip_suffix('/') {
                Some(directory) => paths.extend(backend_config::list(root, Path::new(directory), |_| true)),
                None => paths.extend([path.to_owned()]),
            }
        }
        paths.retain(|path| root.join(path).is_file());
        let units = if has_units && !paths.is_empty() { dependents::units(root) } else { Vec::new() };
        Ok(Self { root: root.to_owned(), paths: paths.into_iter().collect(), units })
    }

    /// The paths that a stack reads. `is_alone`: no other stack has its directory.
    pub(super) fn read_by(&self, stack: &Stack, is_alone: bool) -> BTreeSet<&str> {
        let (root, tool) = (&self.root, text(&stack.candidate, "tool"));
        let unit =
            self.unit(stack.path.trim_start_matches('.')).filter(|_| !stack.candidate["wrapper"].is_null());
        // Terragrunt also evaluates the units whose outputs it reads.
        let (mut evaluated, mut at) = (Vec::from_iter(unit), 0);
        while let Some(&next) = evaluated.get(at) {
            let upstream = next.dependencies.iter().filter(|(_, is_read)| **is_read);
            for unit in upstream.filter_map(|(directory, _)| self.unit(directory)) {
                if !evaluated.iter().any(|known| std::ptr::eq(*known, unit)) {
                    evaluated.push(unit);
                }
            }
            at += 1;
        }
        let sources = unit.into_iter().flat_map(|unit| &unit.modules).filter_map(|module| module.known());
        let mut found = BTreeSet::from_iter(
            sources
                .chain([stack.path.as_str()])
                .flat_map(|module| files_read(&tool, root, module, &self.paths)),
        );
        let absolute = Vec::from_iter(self.paths.iter().map(|path| root.join(path)));
        let backend_file = stack.needed_state().and_then(|state| state.backend_file);
        let named = var_files::of_stack(root, &absolute, stack, is_alone).into_iter();
        let named = named.chain(backend_file.map(|file| root.join(&stack.path).join(file)));
        // A committed link can lead to an ignored file.
        let named = Vec::from_iter(named.flat_map(|file| [file.canonicalize().ok(), Some(file)]).flatten());
        let is_read = |path: &str| {
            named.contains(&root.join(path))
                || evaluated.iter().any(|unit| {
                    unit.includes.contains(path)
                        || unit.reads.iter().any(|read| !read.is_unknown() && read.matches(path))
                })
        };
        found.extend(self.paths.iter().map(String::as_str).filter(|path| is_read(path)));
        found
    }

    fn unit(&self, directory: &str) -> Option<&Unit> {
        self.units.iter().find(|(own, _)| Path::new(own) == Path::new(directory)).map(|(_, unit)| unit)
    }

    /// `None` for a file that is not offered, such as a build artifact or a state. The error is a warning.
    pub(super) fn load(&self, stack: &Stack, path: &str) -> Result<Option<IgnoredFile>, String> {
        let Ok(own) = check_path(&stack.path, &relative(&stack.path, path)) else { return Ok(None) };
        let unusable = |why: String| {
            format!("{} reads {path}, which is not in Git and cannot be uploaded: {why}", stack.name)
        };
        let is_binary = std::fs::File::open(self.root.join(path)).is_ok_and(|file| {
            let mut start = Vec::new();
            let _ = std::io::Read::read_to_end(&mut std::io::Read::take(file, 512), &mut start);
            text_files::decode_lossy(&start).contains('\0') || start.starts_with(b"PK\x03\x04")
        });
        if is_binary && !is_var_file(path) {
            return Ok(None);
        }
        let content = files::read(&self.root.join(path)).map_err(|error| unusable(sentence(&error)))?;
        let file = IgnoredFile { path: own, content, public_keys: Vec::new() };
        file.check().map_err(|(_, why)| unusable(why))?;
        Ok(Some(file))
    }
}

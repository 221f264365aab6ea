//! Loads the Rego and Gatekeeper files of a policy repository, and the data files that they read.
//!
//! As with `conftest --data`, a data file is merged into `data` at the path of its directory. Conftest fails on any
//! file that is invalid or conflicts with another, and repositories are full of such example inputs and tool settings.
//! So a file is loaded only if it can define something that a policy reads; then any fault in it is an error.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use plumbline_formats::text_files::{decode, decode_lossy};
use plumbline_policy::{SourceFile, is_gatekeeper_file, is_policy_list};

use super::references::{DataPath, References};
use crate::files::read_left_by_child;

const DATA_EXTENSIONS: [&str; 3] = [".json", ".yaml", ".yml"];
/// The files in which HCP Terraform and Scalr list their policies.
const POLICY_LISTS: [&str; 3] = ["policies.hcl", "policies.json", "scalr-policy.hcl"];
/// Directory entries that are visited. Symlinks to directories can multiply them.
const ENTRIES_MAX: usize = 100_000;
/// Files that are loaded.
const FILES_MAX: usize = 2_000;
/// Size of one file, and of all loaded files together.
const BYTES_MAX: u64 = 32 << 20;

/// The files for the engine, and lines for the step's log.
#[derive(Debug, Default)]
pub(super) struct Loaded {
    pub(super) files: Vec<SourceFile>,
    pub(super) notes: Vec<String>,
    bytes: u64,
}

/// Loads `directory`, a canonical path inside `clone`.
pub(super) fn load(clone: &Path, directory: &Path) -> Result<Loaded, String> {
    let clone = clone.canonicalize().map_err(|error| format!("the clone cannot be read: {error}"))?;
    let mut tree = Tree { clone, ..Tree::default() };
    tree.visit(directory, "")?;
    let mut loaded = Loaded { notes: tree.notes, ..Loaded::default() };
    let (mut references, mut seen) = (References::default(), BTreeSet::new());
    for (name, path) in &tree.files {
        // A module that is loaded twice through a symlink would conflict with itself.
        if name.ends_with(".rego") && !name.ends_with("_test.rego") && seen.insert(path) {
            references.add(loaded.add(name, &read(name, path)?)?);
        } else if let Some(bytes) = gatekeeper_file(name, path).filter(|_| seen.insert(path)) {
            loaded.add(name, &bytes)?;
        }
    }
    if loaded.files.is_empty() {
        return Err(
            "the policy directory has no .rego files or Gatekeeper constraints; check repo_dir".into()
        );
    }
    let mut defined: BTreeSet<&DataPath> = BTreeSet::new();
    for (name, path) in &tree.files {
        if POLICY_LISTS.iter().any(|list| name.rsplit('/').next() == Some(list)) {
            let bytes = read(name, path)?;
            let text = searchable(&bytes);
            if is_policy_list(&SourceFile { path: name.clone(), text }) {
                loaded.add(name, &bytes)?;
                continue;
            }
        }
        let Some(place) = place_of_data(name).filter(|_| !seen.contains(path)) else { continue };
        let mut wanted: Vec<&DataPath> =
            references.read.iter().filter(|read| overlap(read, &place)).collect();
        if wanted.is_empty() {
            continue;
        }
        let bytes = read(name, path)?;
        let text = searchable(&bytes);
        wanted.retain(|read| read.get(place.len()).is_none_or(|key| may_have_key(&text, key)));
        if !wanted.is_empty() {
            loaded.add(name, &bytes)?;
            defined.extend(wanted);
        }
    }
    let known = || references.packages.iter().chain(defined.iter().copied());
    // One warning covers everything below an undefined path, such as the mock inputs of unit tests.
    let undefined =
        references.read.iter().filter(|read| !known().any(|path| overlap(path, read))).filter_map(|read| {
            (1..=read.len())
                .map(|end| &read[..end])
                .find(|start| !known().any(|path| path.starts_with(start)))
        });
    // Conftest itself defines `data.conftest`.
    for path in undefined.filter(|path| path[0] != "conftest").collect::<BTreeSet<_>>() {
        let path = path.join(".");
        loaded.notes.push(format!("Warning: no package or data file of the repository defines data.{path}"));
    }
    Ok(loaded)
}

impl Loaded {
    /// Returns the decoded text.
    fn add(&mut self, name: &str, bytes: &[u8]) -> Result<&str, String> {
        self.bytes += bytes.len() as u64;
        if self.files.len() == FILES_MAX || self.bytes > BYTES_MAX {
            let limit = format!("{FILES_MAX} files or {} MiB", BYTES_MAX >> 20);
            return Err(format!("the policies and their data exceed {limit}; set a narrower repo_dir"));
        }
        let text = decode(bytes).map_err(|error| format!("{name} is {error}"))?.into_owned();
        self.files.push(SourceFile { path: name.to_owned(), text });
        Ok(&self.files[self.files.len() - 1].text)
    }
}

/// A file in an unsupported encoding is still recognized as relevant, so that it is reported and not skipped.
fn searchable(bytes: &[u8]) -> String {
    decode_lossy(bytes).replace('\0', "").replace("\r\n", "\n")
}

fn read(name: &str, path: &Path) -> Result<Vec<u8>, String> {
    read_left_by_child(path, BYTES_MAX)
        .and_then(|bytes| bytes.ok_or_else(|| std::io::ErrorKind::NotFound.into()))
        .map_err(|error| format!("{name} cannot be read: {error}"))
}

/// The content of a file with Gatekeeper's templates or constraints. An unrelated file may be too large to read.
fn gatekeeper_file(name: &str, path: &Path) -> Option<Vec<u8>> {
    place_of_data(name)?;
    let bytes = read(name, path).ok()?;
    let text = searchable(&bytes);
    is_gatekeeper_file(&text).then_some(bytes)
}

/// Where a file is merged into `data`; `None` if it is not a data file.
fn place_of_data(name: &str) -> Option<DataPath> {
    let directories = name.split('/').take(name.matches('/').count());
    let is_data = DATA_EXTENSIONS.iter().any(|extension| name.ends_with(extension));
    is_data.then(|| directories.map(str::to_owned).collect())
}

/// Whether one path is inside the other.
fn overlap(one: &[String], other: &[String]) -> bool {
    one.starts_with(other) || other.starts_with(one)
}

/// Searches the text instead of parsing it, so that a needed file with a syntax error is loaded and reported.
fn may_have_key(text: &str, key: &str) -> bool {
    let is_word = |character: char| character.is_alphanumeric() || character == '_' || character == '-';
    let is_key = |(at, _): (usize, &str)| {
        let after = text[at + key.len()..].trim_start_matches(['"', '\'']);
        !text[..at].ends_with(is_word) && after.trim_start().starts_with(':')
    };
    // Encoders may escape other characters.
    !key.chars().all(|character| character.is_ascii() && is_word(character))
        || text.match_indices(key).any(is_key)
}

/// The files below the policy directory.
#[derive(Default)]
struct Tree {
    clone: PathBuf,
    /// Names relative to the policy directory, with their canonical paths.
    files: Vec<(String, PathBuf)>,
    notes: Vec<String>,
    ancestors: Vec<PathBuf>,
    entries: usize,
}

impl Tree {
    fn visit(&mut self, directory: &Path, prefix: &str) -> Result<(), String> {
        if self.ancestors.iter().any(|ancestor| ancestor == directory) {
            return Err(format!("{prefix} is a symlink loop"));
        }
        self.ancestors.push(directory.to_owned());
        let mut entries: Vec<fs::DirEntry> = fs::read_dir(directory)
            .and_then(Iterator::collect)
            .map_err(|error| format!("./{prefix} cannot be read: {error}"))?;
        self.entries += entries.len();
        if self.entries > ENTRIES_MAX {
            return Err(format!("there are more than {ENTRIES_MAX} files; set a narrower repo_dir"));
        }
        entries.sort_by_key(fs::DirEntry::file_name);
        for entry in entries.iter().filter(|entry| entry.file_name() != ".git") {
            let own_name = entry.file_name().to_string_lossy().into_owned();
            let name = format!("{prefix}{own_name}");
            let path = self.resolve(&name, &entry.path())?;
            if !path.is_dir() {
                self.files.push((name, path));
            } else if own_name.starts_with('.') {
                self.notes.push(format!("Skipping the hidden directory {name}"));
            } else {
                self.visit(&path, &format!("{name}/"))?;
            }
        }
        self.ancestors.pop();
        Ok(())
    }

    /// Missing and outside targets get the same error, which reveals nothing about this machine.
    fn resolve(&self, name: &str, path: &Path) -> Result<PathBuf, String> {
        let is_inside = |target: &PathBuf| {
            target.strip_prefix(&self.clone).is_ok_and(|inside| inside.iter().all(|part| part != ".git"))
        };
        let target = path.canonicalize().ok().filter(is_inside);
        target.ok_or_else(|| format!("the symlink {name} does not point to a file in the repository"))
    }
}

#[cfg(test)]
mod tests;

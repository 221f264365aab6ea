//! Builds the archive of one version from a clone: the module's directory, and the local modules and files that it uses.
//! Paths are relative to the repository root, so that relative sources keep working. Nothing is checked out or run.

use std::collections::{BTreeMap, BTreeSet};

use flate2::Compression;
use flate2::write::GzEncoder;

use super::files::{self, Omission};
use super::{ModuleContents, completeness, contents};
use crate::formats::configurations::is_configuration_file;
use crate::formats::inputs::{Contents, Entry, InputSpec, Resolver, Tree};
use crate::formats::workspaces::WorkspaceKind;
use crate::platform::adapters::{BareClone, Blob, GitError};
use crate::targets::changes;

const WARNINGS_MAX: usize = 20;
const LINK_BYTES_MAX: u64 = 4096;

/// A version that is ready to be stored.
pub(super) struct Archive {
    pub(super) bytes: Vec<u8>,
    pub(super) contents: ModuleContents,
}

struct File {
    path: String,
    is_executable: bool,
    bytes: Vec<u8>,
}

/// Archives the directory `path` of the cloned commit; `None` if it has no Terraform files.
/// A commit that cannot be published is [`GitError::Refused`].
pub(super) async fn build(
    clone: &BareClone<'_>,
    path: &str,
    bytes_max: u64,
) -> Result<Option<Archive>, GitError> {
    let tree = Tree::parse(&clone.list(&clone.commit_sha).await?).map_err(refused)?;
    let (selected, warnings) = select(clone, &tree, path).await?;
    let links = read_links(clone, &tree).await?;
    let layout = files::lay_out(&tree, &selected, &links).map_err(GitError::Refused)?;

    let ids: Vec<&str> = layout.files.values().map(|entry| entry.id.as_str()).collect();
    let blobs = clone.read_up_to(&ids, bytes_max).await?;
    let mut all = Vec::new();
    for ((name, entry), blob) in layout.files.into_iter().zip(blobs) {
        let Blob::Content(bytes) = blob else {
            let mebibytes = bytes_max >> 20;
            return Err(GitError::Refused(format!("the module's files exceed the limit of {mebibytes} MiB")));
        };
        all.push(File { path: name, is_executable: entry.mode & 0o100 != 0, bytes });
    }
    let (path, omitted) = (path.to_owned(), layout.omitted);
    let packing = tokio::task::spawn_blocking(move || finish(&all, &path, omitted, warnings));
    packing.await.map_err(|_| refused("the module could not be parsed"))?
}

/// The entries that the module needs, and a warning if there may be more.
async fn select<'t>(
    clone: &BareClone<'_>,
    tree: &'t Tree,
    path: &str,
) -> Result<(Vec<&'t Entry>, Vec<String>), GitError> {
    let all = tree.entries_below("").iter();
    if path == "." {
        return Ok((all.collect(), Vec::new()));
    }
    let specs = specs(tree, path);
    // Only a survey leaves out the rest of the repository when a file cannot be parsed.
    let mut resolver = Resolver::survey(tree, &specs);
    let inputs = changes::finish(clone, &mut resolver, &mut Contents::default()).await?;
    let inputs = inputs.ok_or_else(|| refused("the module's local modules are nested too deeply"))?;
    let selected = all.filter(|entry| inputs.contain_any(std::slice::from_ref(&entry.path)).contains(&true));
    let mut warnings = Vec::new();
    if resolver.reaches().iter().any(|reach| reach.is_opaque) {
        warnings.push(format!(
            "A file cannot be parsed or a module source is computed, so files outside {path} may be missing."
        ));
    }
    Ok((selected.collect(), warnings))
}

/// The module, and the submodules that a consumer can select with `//DIRECTORY`.
fn specs(tree: &Tree, path: &str) -> Vec<InputSpec> {
    let standard = format!("{path}/modules/");
    let nested = tree
        .entries_below(path)
        .iter()
        .filter(|entry| entry.path.starts_with(&standard) || !completeness::is_auxiliary(&entry.path, path));
    let nested = nested.filter_map(|entry| entry.path.rsplit_once('/'));
    let nested = nested.filter(|(_, name)| is_configuration_file(name)).map(|(directory, _)| directory);
    let directories: BTreeSet<&str> = nested.chain([path]).collect();
    let spec = |directory: &str| InputSpec {
        kind: WorkspaceKind::Terraform,
        working_dir: directory.to_owned(),
        var_files: Vec::new(),
        trigger_paths: Vec::new(),
        nested: Vec::new(),
    };
    directories.into_iter().map(spec).collect()
}

/// The target of every symbolic link, by path.
async fn read_links(clone: &BareClone<'_>, tree: &Tree) -> Result<BTreeMap<String, String>, GitError> {
    let links: Vec<&Entry> = tree.entries_below("").iter().filter(|entry| entry.is_symlink()).collect();
    let ids: Vec<&str> = links.iter().map(|entry| entry.id.as_str()).collect();
    let blobs = clone.read_up_to(&ids, LINK_BYTES_MAX).await?;
    let targets = blobs.into_iter().map(|blob| match blob {
        Blob::Content(bytes) => String::from_utf8_lossy(&bytes).into_owned(),
        // Treated like a link that leaves the repository.
        Blob::TooLarge | Blob::Omitted => "/".to_owned(),
    });
    Ok(links.iter().map(|entry| entry.path.clone()).zip(targets).collect())
}

fn finish(
    all: &[File],
    path: &str,
    omitted: Vec<Omission>,
    mut warnings: Vec<String>,
) -> Result<Option<Archive>, GitError> {
    let directory = if path == "." { "" } else { path };
    let by_path: BTreeMap<&str, &[u8]> =
        all.iter().map(|file| (file.path.as_str(), file.bytes.as_slice())).collect();
    warnings.extend(completeness::check(&by_path, directory, omitted).map_err(GitError::Refused)?);
    let own = completeness::files_in(&by_path, directory);
    let Some(mut contents) = contents::read(&own) else { return Ok(None) };
    contents.warnings.extend(warnings);
    contents.warnings.sort();
    if contents.warnings.len() > WARNINGS_MAX {
        let omitted = contents.warnings.len() - WARNINGS_MAX;
        contents.warnings.truncate(WARNINGS_MAX);
        contents.warnings.push(format!("{omitted} more warnings are not shown."));
    }
    let bytes =
        pack(all).map_err(|error| GitError::Refused(format!("the files cannot be archived: {error}")))?;
    Ok(Some(Archive { bytes, contents }))
}

/// The same files give the same bytes, so a repeated task writes the same object.
fn pack(all: &[File]) -> std::io::Result<Vec<u8>> {
    let mut builder = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::default()));
    for file in all {
        let mut header = tar::Header::new_gnu();
        header.set_entry_type(tar::EntryType::Regular);
        header.set_size(file.bytes.len() as u64);
        header.set_mode(if file.is_executable { 0o755 } else { 0o644 });
        builder.append_data(&mut header, &file.path, file.bytes.as_slice())?;
    }
    builder.into_inner()?.finish()
}

fn refused(reason: &str) -> GitError {
    GitError::Refused(reason.to_owned())
}

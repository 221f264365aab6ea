//! Whether an archive has everything that its module needs. A version cannot be corrected, so an incomplete one is refused.

use std::collections::{BTreeMap, BTreeSet};

use super::files::{self, Omission};
use crate::formats::configurations::Module;
use crate::formats::text::truncate;

const SOURCE_CHARS_MAX: usize = 200;
const LFS_POINTER_START: &[u8] = b"version https://git-lfs.";
/// Like hidden files and directories, these are not expected to be used by a consumer.
const AUXILIARY_NAMES: [&str; 4] = ["docs", "examples", "test", "tests"];

/// Checks the files of the module in `directory`. Returns the warnings, or the reason to refuse the version.
pub(super) fn check(
    all: &BTreeMap<&str, &[u8]>,
    directory: &str,
    mut omitted: Vec<Omission>,
) -> Result<Vec<String>, String> {
    let pointers = all.iter().filter(|(_, bytes)| bytes.starts_with(LFS_POINTER_START));
    omitted.extend(pointers.map(|(path, _)| Omission { path: (*path).to_owned(), what: "a Git LFS file" }));
    let mut warnings = Vec::new();
    for Omission { path, what } in omitted {
        if !is_auxiliary(&path, directory) {
            return Err(format!(
                "{path:?} is {what}, which cannot be included. Commit its content or remove it, and tag again"
            ));
        }
        warnings.push(format!("{path:?} is {what}, and its content is not included."));
    }
    check_calls(all, directory)?;
    Ok(warnings)
}

/// Whether consumers of the module in `directory` are not expected to use the path.
pub(super) fn is_auxiliary(path: &str, directory: &str) -> bool {
    let mut names = relative(path, directory).unwrap_or(path).split('/');
    names.any(|name| name.starts_with('.') || AUXILIARY_NAMES.contains(&name))
}

/// The files that are directly in a directory, by name. The root is the empty string.
pub(super) fn files_in<'a>(
    all: &BTreeMap<&'a str, &'a [u8]>,
    directory: &str,
) -> BTreeMap<&'a str, &'a [u8]> {
    let below = all.iter().filter_map(|(&path, &bytes)| Some((relative(path, directory)?, bytes)));
    below.filter(|(name, _)| !name.contains('/')).collect()
}

/// Follows the local module calls as `terraform init` will in the unpacked archive.
fn check_calls(all: &BTreeMap<&str, &[u8]>, start: &str) -> Result<(), String> {
    let (mut pending, mut seen) = (vec![start.to_owned()], BTreeSet::new());
    while let Some(directory) = pending.pop() {
        for call in Module::parse(files_in(all, &directory)).calls {
            let source = call.source.replace('\\', "/");
            if !source.starts_with("./") && !source.starts_with("../") {
                continue;
            }
            let called = files::resolve(&BTreeMap::new(), &format!("{directory}/{source}"));
            let called = called.filter(|called| all.keys().any(|path| relative(path, called).is_some()));
            let Some(called) = called else {
                let source = truncate(&source, SOURCE_CHARS_MAX);
                return Err(format!(
                    "the local module {source:?}, which is called in \"/{}\", is not in the repository",
                    directory.escape_debug()
                ));
            };
            if seen.insert(called.clone()) {
                pending.push(called);
            }
        }
    }
    Ok(())
}

fn relative<'a>(path: &'a str, directory: &str) -> Option<&'a str> {
    if directory.is_empty() { Some(path) } else { path.strip_prefix(directory)?.strip_prefix('/') }
}

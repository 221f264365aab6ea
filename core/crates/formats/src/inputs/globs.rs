//! The `trigger_paths` globs. `*` and `?` stay within one name, `**` crosses directories, and a matching directory
//! includes everything below it.

use globset::{Glob, GlobBuilder, GlobSet};

use super::tree::parent;
use crate::repositories::check_working_dir;

const GLOBS_MAX: usize = 50;
pub(super) const WILDCARDS: [char; 4] = ['*', '?', '[', '{'];

/// Refuses globs that are invalid, too many or too long. The error is the reason.
pub fn check_trigger_paths(globs: &[String]) -> Result<(), String> {
    if globs.len() > GLOBS_MAX {
        return Err(format!("must list at most {GLOBS_MAX} globs"));
    }
    for (at, glob) in globs.iter().enumerate() {
        check(glob).map_err(|why| format!("glob {} {why}", at + 1))?;
    }
    Ok(())
}

/// Splits a glob into its leading path without wildcards and the pattern below that path, which may be empty.
pub(super) fn split(glob: &str) -> (&str, &str) {
    let Some(wildcard) = glob.find(WILDCARDS) else { return (glob, "") };
    let directory = parent(&glob[..wildcard]);
    (directory, glob[directory.len()..].trim_start_matches('/'))
}

pub(super) fn is_valid(pattern: &str) -> bool {
    build(pattern).is_ok()
}

/// Matches the paths that a pattern includes. `None` if it is invalid.
pub(super) fn matcher(pattern: &str) -> Option<GlobSet> {
    GlobSet::new([build(pattern).ok()?, build(&format!("{pattern}/**")).ok()?]).ok()
}

/// Matches the directories in which a pattern can have matches.
pub(super) fn directory_matcher(pattern: &str) -> Option<GlobSet> {
    let directories = pattern.match_indices('/').map(|(at, _)| &pattern[..at]);
    let globs: Option<Vec<Glob>> = directories.map(|part| build(part).ok()).collect();
    GlobSet::new(globs?).ok()
}

fn check(glob: &str) -> Result<(), String> {
    if glob.trim().is_empty() {
        return Err("must not be empty".into());
    }
    if glob.starts_with('!') {
        return Err("must not begin with !; exclusions are not supported".into());
    }
    let glob = check_working_dir(glob)?;
    build(&glob).map(drop).map_err(|error| format!("is invalid: {}", error.kind()))
}

fn build(pattern: &str) -> Result<Glob, globset::Error> {
    GlobBuilder::new(pattern).literal_separator(true).build()
}

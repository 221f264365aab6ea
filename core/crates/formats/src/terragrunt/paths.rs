//! Paths as Terragrunt computes them, and what they mean in the repository.

use std::fmt;

use crate::evaluation::{ROOT, UNKNOWN};

/// A path from the repository root, in which a wildcard stands for any text. The root is the empty string.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct PathPattern(pub(super) String);

impl PathPattern {
    /// The path, if it has no wildcard.
    pub fn known(&self) -> Option<&str> {
        Some(self.0.as_str()).filter(|path| !path.contains(UNKNOWN))
    }

    /// Whether it matches every path.
    pub fn is_unknown(&self) -> bool {
        !self.0.is_empty() && self.0.chars().all(|character| character == UNKNOWN)
    }

    /// Whether this can be the path.
    pub fn matches(&self, path: &str) -> bool {
        let mut pieces = self.0.split(UNKNOWN);
        let Some(mut rest) = path.strip_prefix(pieces.next().unwrap_or_default()) else { return false };
        let Some(last) = pieces.next_back() else { return rest.is_empty() };
        for piece in pieces {
            let Some((_, after)) = rest.split_once(piece) else { return false };
            rest = after;
        }
        rest.ends_with(last)
    }

    /// The directory before the first wildcard, and the texts between the wildcards below it.
    pub(crate) fn split(&self) -> (&str, std::str::Split<'_, char>) {
        let directory = parent(self.0.split(UNKNOWN).next().unwrap_or_default());
        (directory, self.0[directory.len()..].trim_start_matches('/').split(UNKNOWN))
    }

    /// Resolves `path` from a directory of the repository. `None` if it leads outside.
    pub(super) fn new(directory: &str, path: &str) -> Option<Self> {
        let (directory, path) = match path.strip_prefix(ROOT) {
            Some(path) => ("", path),
            None if path.starts_with(UNKNOWN) => ("", path),
            None if path.starts_with(['/', '~']) => return None,
            None => (directory, path),
        };
        let mut names: Vec<&str> = Vec::new();
        for name in directory.split('/').chain(path.split('/')) {
            match name {
                "" | "." => {}
                // A wildcard can be any number of directories, so its parent can be anywhere.
                ".." if names.last().is_some_and(|last| last.contains(UNKNOWN)) => names = vec!["\0"],
                ".." => drop(names.pop()?),
                _ => names.push(name),
            }
        }
        // A wildcard can also be empty.
        Some(Self(names.join("/").replace('\u{1}', "\0").replace("\0/", "\0")))
    }
}

impl fmt::Display for PathPattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&if self.0.is_empty() { ".".to_owned() } else { self.0.replace(UNKNOWN, "*") })
    }
}

pub(super) fn absolute(path: &str) -> String {
    if path.is_empty() { ROOT.to_owned() } else { format!("{ROOT}/{path}") }
}

pub(super) fn parent(path: &str) -> &str {
    path.rsplit_once('/').map_or("", |(directory, _)| directory)
}

pub(super) fn join(directory: &str, name: &str) -> String {
    if directory.is_empty() { name.to_owned() } else { format!("{directory}/{name}") }
}

/// The path itself, then each parent up to the root.
pub(super) fn ancestors(path: &str) -> impl Iterator<Item = &str> {
    std::iter::successors(Some(path), |path| (!path.is_empty()).then(|| parent(path)))
}

/// The path that leads from one directory of the repository to another.
pub(super) fn relative(from: &str, to: &str) -> String {
    let [from, to] = [from, to].map(|path| Vec::from_iter(path.split('/').filter(|name| !name.is_empty())));
    let common = from.iter().zip(&to).take_while(|(one, other)| one == other).count();
    let names = Vec::from_iter(from[common..].iter().map(|_| "..").chain(to[common..].iter().copied()));
    if names.is_empty() { ".".to_owned() } else { names.join("/") }
}

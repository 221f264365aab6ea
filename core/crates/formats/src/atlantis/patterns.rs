//! The patterns of `atlantis.yaml`: directories, `when_modified` and `branch`.

use globset::{GlobBuilder, GlobMatcher};
use serde::Deserialize;

use crate::inputs::check_trigger_paths;
use crate::repositories::check_working_dir;

/// A directory, or a glob of directories. The root is `.`.
#[derive(Default, Deserialize)]
#[serde(try_from = "String")]
pub struct DirectoryPattern {
    path: String,
    glob: Option<GlobMatcher>,
}

impl TryFrom<String> for DirectoryPattern {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        let path = check_working_dir(text.trim_start_matches('/'))?;
        let glob = path
            .contains(['*', '?', '[', '{'])
            .then(|| GlobBuilder::new(&path).literal_separator(true).build());
        let glob = glob.transpose().map_err(|_| "is not a valid glob")?;
        Ok(Self { path, glob: glob.map(|glob| glob.compile_matcher()) })
    }
}

impl DirectoryPattern {
    /// The canonical spelling.
    pub fn as_str(&self) -> &str {
        &self.path
    }

    /// Whether it has wildcards.
    pub fn is_glob(&self) -> bool {
        self.glob.is_some()
    }

    /// `a/**` also matches `a`.
    pub fn matches(&self, directory: &str) -> bool {
        match &self.glob {
            None => self.path == directory,
            Some(_) if directory == "." => self.path == "**",
            Some(glob) => {
                glob.is_match(directory)
                    || (self.path.ends_with("/**") && glob.is_match(format!("{directory}/_")))
            }
        }
    }
}

/// A regular expression between slashes.
#[derive(Deserialize)]
#[serde(try_from = "String")]
pub(super) struct BranchPattern(pub(super) String);

impl TryFrom<String> for BranchPattern {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        let is_valid = text.len() >= 2 && text.starts_with('/') && text.ends_with('/');
        is_valid.then_some(Self(text)).ok_or("must be a regular expression between slashes, such as /main/")
    }
}

impl BranchPattern {
    /// `None` if the expression needs more than literals, anchors, alternatives, `.`, `.*` and `.+`.
    pub(super) fn matches(&self, branch: &str) -> Option<bool> {
        // A glob cannot anchor one alternative, so the anchors become characters that no branch name has.
        let mut glob = String::from("*{");
        let mut rest = self.0[1..self.0.len() - 1].chars().peekable();
        while let Some(character) = rest.next() {
            match character {
                '$' => glob.push('~'),
                '(' => glob.push('{'),
                '|' => glob.push(','),
                ')' => glob.push('}'),
                '.' if rest.next_if_eq(&'*').is_some() => glob.push('*'),
                '.' if rest.next_if_eq(&'+').is_some() => glob.push_str("[!^~]*"),
                '.' => glob.push_str("[!^~]"),
                '\\' => glob.push(rest.next().filter(|escaped| "./-_".contains(*escaped))?),
                _ if character.is_alphanumeric() || "^/-_".contains(character) => glob.push(character),
                _ => return None,
            }
        }
        let glob = GlobBuilder::new(&format!("{glob}}}*")).empty_alternates(true).build().ok()?;
        Some(glob.compile_matcher().is_match(format!("^{branch}~")))
    }
}

/// The patterns of `when_modified` from the repository root, without those that only select among the directory's files.
pub(super) fn trigger_paths(
    when_modified: &[String],
    directory: &str,
    notes: &mut Vec<String>,
) -> Vec<String> {
    let own = if directory == "." { String::new() } else { format!("{directory}/") };
    let mut paths: Vec<String> = Vec::new();
    for pattern in when_modified.iter().map(|pattern| pattern.trim()) {
        let mut note = |why: &str| notes.push(format!("`when_modified: {pattern}` is not translated: {why}"));
        if pattern.starts_with('!') {
            note("there are no exclusions, so these files can start a run");
            continue;
        }
        let Some(path) = join(directory, pattern) else {
            note("it is outside the repository");
            continue;
        };
        let is_own =
            path.strip_prefix(&own).is_some_and(|rest| !rest.trim_start_matches("**/").contains('/'));
        if is_own || path == directory || paths.contains(&path) {
            continue;
        }
        paths.push(path);
        if let Err(reason) = check_trigger_paths(&paths) {
            paths.pop();
            note(&format!("trigger paths: {reason}"));
        }
    }
    paths
}

/// `None` if the pattern leaves the repository.
fn join(directory: &str, pattern: &str) -> Option<String> {
    let mut parts: Vec<String> = Vec::new();
    for part in directory.split('/').chain(pattern.split('/')) {
        match (part, part.strip_prefix("**")) {
            ("" | ".", _) => {}
            ("..", _) => drop(parts.pop()?),
            ("**", _) => parts.push(part.into()),
            // For Atlantis, `**.tf` crosses directories.
            (_, Some(end)) => parts.push(format!("**/*{end}")),
            (_, None) => parts.push(part.replace("**", "*")),
        }
    }
    Some(if parts.is_empty() { "**".into() } else { parts.join("/") })
}

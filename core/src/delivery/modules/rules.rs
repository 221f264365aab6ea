//! Which modules are valid, and what a repository's tags mean for a module.

use std::collections::BTreeMap;

use semver::{BuildMetadata, Version};

use super::{ModuleVersion, NewRegistryModule, TagProblem, TagProblemKind};
use crate::formats::fields::InvalidField;
use crate::formats::repositories::{check_branch, check_working_dir};

const NAME_BYTES_MAX: usize = 64;

/// A tag whose version is not published yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Candidate {
    pub(super) version: Version,
    pub(super) tag: String,
    pub(super) commit_sha: String,
    /// Whether an earlier attempt failed temporarily.
    pub(super) is_retry: bool,
}

/// The difference between a repository's tags and a module's versions.
#[derive(Debug, Default)]
pub(super) struct Comparison {
    /// Highest version first. Retries come last, so that they cannot starve the others.
    pub(super) candidates: Vec<Candidate>,
    pub(super) problems: Vec<TagProblem>,
}

impl Candidate {
    pub(super) fn problem(&self, kind: TagProblemKind, reason: String) -> TagProblem {
        problem(&self.tag, &self.commit_sha, kind, reason)
    }
}

/// Whether Terraform accepts this as a module's name or namespace.
pub(super) fn is_name(name: &str) -> bool {
    (1..=NAME_BYTES_MAX).contains(&name.len())
        && name.trim_matches(['-', '_']) == name
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_'))
}

/// Checks everything but the URL, and returns the module's directory in its one spelling.
pub(super) fn check(new: &NewRegistryModule) -> Result<String, InvalidField> {
    if !is_name(&new.name) {
        let reason = "must be 1 to 64 letters, digits, dashes and underscores, and begin and end with a letter or digit";
        return Err(InvalidField::new("name", reason));
    }
    if !is_name(&new.provider) || !new.provider.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9'))
    {
        return Err(InvalidField::new("provider", "must be 1 to 64 lower-case letters and digits"));
    }
    check_branch(&format!("{}0", new.tag_prefix)).map_err(|why| InvalidField::new("tag_prefix", why))?;
    let path = check_working_dir(&new.path).map_err(|why| InvalidField::new("path", why))?;
    // Terraform takes the directory from the download URL without decoding it, and expands wildcards in it.
    if !path.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-/".contains(&byte)) {
        return Err(InvalidField::new("path", "must consist of letters, digits and the characters . _ - /"));
    }
    Ok(path)
}

/// The highest release, or else the highest pre-release.
pub(super) fn latest(versions: &[String]) -> Option<String> {
    let parsed = versions.iter().filter_map(|text| Version::parse(text).ok());
    parsed.max_by_key(|version| (version.pre.is_empty(), version.clone())).map(|version| version.to_string())
}

/// Compares `tags`, the commits by tag name, with the published versions. `known` are the last sync's problems.
pub(super) fn compare(
    prefix: &str,
    tags: &BTreeMap<String, String>,
    published: &[ModuleVersion],
    known: &[TagProblem],
) -> Comparison {
    let mut found = Comparison::default();
    found.problems.extend(published.iter().filter_map(|version| change_of(version, tags)));
    let known: BTreeMap<&str, &TagProblem> = known.iter().map(|one| (one.tag.as_str(), one)).collect();
    let published: BTreeMap<&str, &ModuleVersion> =
        published.iter().map(|one| (one.version.as_str(), one)).collect();
    // The tags and commits of each version that is not published.
    let mut new: BTreeMap<Version, Vec<(&String, &String)>> = BTreeMap::new();
    for (tag, commit) in tags {
        let Some(text) = version_text(prefix, tag) else { continue };
        let Some(version) = parse(text) else {
            let reason = "The tag is not a semantic version such as 1.2.3.".to_owned();
            found.problems.push(problem(tag, commit, TagProblemKind::Invalid, reason));
            continue;
        };
        let owner = published.get(version.to_string().as_str()).copied();
        match owner {
            Some(owner) if owner.tag != *tag && owner.commit_sha != *commit => {
                let reason =
                    format!("Version {version} belongs to the tag {}, which has another commit.", owner.tag);
                found.problems.push(problem(tag, commit, TagProblemKind::Duplicate, reason));
            }
            Some(_) => {}
            None => new.entry(version).or_default().push((tag, commit)),
        }
    }
    for (version, same) in new {
        let (tag, commit) = same[0];
        if same.iter().any(|&(_, other)| other != commit) {
            let reason = format!(
                "Version {version} is not published, because its tags have different commits. Delete all but one of them."
            );
            for (tag, commit) in same {
                found.problems.push(problem(tag, commit, TagProblemKind::Duplicate, reason.clone()));
            }
            continue;
        }
        let earlier = known.get(tag.as_str()).copied().filter(|earlier| {
            earlier.commit_sha == *commit
                && matches!(
                    earlier.kind,
                    TagProblemKind::Empty | TagProblemKind::Failed | TagProblemKind::Unavailable
                )
        });
        found.problems.extend(earlier.cloned());
        if earlier.is_none_or(|earlier| earlier.kind == TagProblemKind::Unavailable) {
            let is_retry = earlier.is_some();
            found.candidates.push(Candidate {
                version,
                tag: tag.clone(),
                commit_sha: commit.clone(),
                is_retry,
            });
        }
    }
    found
        .candidates
        .sort_by(|one, other| (one.is_retry, &other.version).cmp(&(other.is_retry, &one.version)));
    found
}

/// The part of a tag that is meant as a version. `None` for other modules' tags, and for those like `latest` or `v1`.
pub(super) fn version_text<'a>(prefix: &str, tag: &'a str) -> Option<&'a str> {
    let rest = tag.strip_prefix(prefix)?;
    let text = rest.strip_prefix('v').unwrap_or(rest);
    (text.starts_with(|first: char| first.is_ascii_digit()) && text.contains('.')).then_some(text)
}

/// Terraform ignores build metadata when it compares versions.
fn parse(text: &str) -> Option<Version> {
    let mut version = Version::parse(text).ok()?;
    version.build = BuildMetadata::EMPTY;
    Some(version)
}

fn change_of(published: &ModuleVersion, tags: &BTreeMap<String, String>) -> Option<TagProblem> {
    let ModuleVersion { version, tag, commit_sha, .. } = published;
    let (kind, commit, change) = match tags.get(tag) {
        Some(commit) if commit == commit_sha => return None,
        Some(commit) => (TagProblemKind::Moved, commit, "moved"),
        None => (TagProblemKind::Deleted, commit_sha, "deleted"),
    };
    let short = commit_sha.get(..12).unwrap_or(commit_sha.as_str());
    let reason = format!(
        "The tag was {change}. Version {version} is still served from commit {short}; tag a new version to change it."
    );
    Some(problem(tag, commit, kind, reason))
}

fn problem(tag: &str, commit_sha: &str, kind: TagProblemKind, reason: String) -> TagProblem {
    TagProblem { tag: tag.to_owned(), commit_sha: commit_sha.to_owned(), kind, reason }
}

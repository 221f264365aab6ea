//! Derives the address of a repository's API from its clone URL.

use url::Url;

use super::ForgeError;
use crate::formats::repositories::{RepoUrl, Transport};
use crate::formats::text::percent_encode;

/// Where a repository is in its forge's API.
pub(super) struct Address {
    /// The API's base URL, without a trailing slash.
    pub api: String,
    /// The repository's path below the base URL, with a leading slash.
    pub repository: String,
}

/// GitHub.com, GitHub Enterprise Cloud with data residency, or GitHub Enterprise Server.
pub(super) fn github(url: &RepoUrl) -> Result<Address, ForgeError> {
    let (origin, segments) = split(url)?;
    let [owner, name] = segments.as_slice() else { return Err(wrong_path("OWNER/REPOSITORY")) };
    let host = url.endpoint().map_or("", |(host, _)| host);
    let api = if host == "github.com" || host.ends_with(".ghe.com") {
        origin.replacen("://", "://api.", 1)
    } else {
        format!("{origin}/api/v3")
    };
    Ok(Address { api, repository: format!("/repos/{owner}/{name}") })
}

/// Forgejo or Gitea. Segments before the owner are the sub-path of the installation.
pub(super) fn forgejo(url: &RepoUrl) -> Result<Address, ForgeError> {
    let (origin, segments) = split(url)?;
    let [prefix @ .., owner, name] = segments.as_slice() else { return Err(wrong_path("OWNER/REPOSITORY")) };
    let root = prefix.iter().fold(origin, |root, segment| format!("{root}/{segment}"));
    Ok(Address { api: format!("{root}/api/v1"), repository: format!("/repos/{owner}/{name}") })
}

/// GitLab at the root of its host: a sub-path cannot be told from a group.
pub(super) fn gitlab(url: &RepoUrl) -> Result<Address, ForgeError> {
    let (origin, segments) = split(url)?;
    if segments.len() < 2 {
        return Err(wrong_path("GROUP/PROJECT"));
    }
    let project = percent_encode(&segments.join("/"));
    Ok(Address { api: format!("{origin}/api/v4"), repository: format!("/projects/{project}") })
}

/// `current` if it is a valid path other than `known`. Forges ignore case.
pub(super) fn moved(known: &str, current: String) -> Option<String> {
    (!current.eq_ignore_ascii_case(known) && current.split('/').all(is_name)).then_some(current)
}

/// Scheme, host and port, and the path segments without `.git`. No segment needs escaping.
fn split(url: &RepoUrl) -> Result<(String, Vec<&str>), ForgeError> {
    let parsed = Url::parse(url.as_str()).ok().filter(|_| url.transport() == Transport::Http);
    let parsed = parsed
        .ok_or_else(|| ForgeError::Refused("the Git host's API needs the repository's HTTPS URL".into()))?;
    let path = url.path();
    let segments: Vec<&str> = path.strip_suffix(".git").unwrap_or(path).split('/').collect();
    if !segments.iter().copied().all(is_name) {
        return Err(wrong_path("made of letters, digits and - . _ + ~ between single slashes"));
    }
    Ok((parsed.origin().ascii_serialization(), segments))
}

fn is_name(segment: &str) -> bool {
    !matches!(segment, "" | "." | "..")
        && segment.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._+~".contains(&byte))
}

fn wrong_path(form: &str) -> ForgeError {
    ForgeError::Refused(format!("the path of the repository URL must be {form}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::formats::repositories::LocalRepos;

    fn derive(forge: fn(&RepoUrl) -> Result<Address, ForgeError>, url: &str) -> Option<String> {
        let address = forge(&RepoUrl::parse(url, LocalRepos::Allowed).unwrap()).ok()?;
        Some(address.api + &address.repository)
    }

    #[test]
    fn each_github_edition_has_its_own_api_address() {
        for (url, expected) in [
            ("https://github.com/acme/infra.git", "https://api.github.com/repos/acme/infra"),
            ("https://acme.ghe.com/acme/infra", "https://api.acme.ghe.com/repos/acme/infra"),
            ("https://git.example:8443/acme/infra", "https://git.example:8443/api/v3/repos/acme/infra"),
            ("http://[::1]:3000/acme/infra", "http://[::1]:3000/api/v3/repos/acme/infra"),
        ] {
            assert_eq!(derive(github, url).as_deref(), Some(expected));
        }
    }

    #[test]
    fn extra_segments_are_a_sub_path_on_forgejo_and_groups_on_gitlab() {
        let url = "https://git.example/a/b/c.git";
        assert_eq!(derive(forgejo, url).as_deref(), Some("https://git.example/a/api/v1/repos/b/c"));
        assert_eq!(derive(gitlab, url).as_deref(), Some("https://git.example/api/v4/projects/a%2Fb%2Fc"));
        assert_eq!(derive(github, url), None);
    }

    #[test]
    fn a_url_that_names_no_repository_over_http_is_refused() {
        for url in [
            "ssh://git@git.example/a/b",
            "/srv/a/b",
            "https://git.example/a",
            "https://git.example/a//b",
            "https://git.example/a/...git",
            "https://git.example/a/b%2Fc",
        ] {
            assert_eq!([derive(github, url), derive(forgejo, url), derive(gitlab, url)], [None, None, None]);
        }
    }
}

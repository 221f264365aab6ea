//! The Git hosting products that Plumbline talks to, and how repositories and accounts on them are identified.

use crate::repositories::RepoUrl;
use crate::text::words;
use crate::text_files::trim_token;

/// The verbs of the commands that users post as pull request comments.
pub const COMMENT_VERBS: &str =
    "plan apply approve reject confirm destroy keep retry link cancel unlock help";

words! {
    /// The product that hosts a repository.
    ForgeKind {
        /// GitHub.com or GitHub Enterprise.
        Github => "github",
        /// Forgejo or Gitea.
        Forgejo => "forgejo",
        /// GitLab.com or self-managed GitLab.
        Gitlab => "gitlab",
        /// Plain Git: pushes start runs, and there are no pull requests.
        None => "none",
    }
}

words! {
    /// Status of a pull request.
    PullRequestStatus {
        /// Open.
        Open => "open",
        /// Merged.
        Merged => "merged",
        /// Closed without being merged.
        Closed => "closed",
    }
}

impl ForgeKind {
    /// The ref under which the forge publishes the head of a pull request.
    pub fn head_ref(self, number: i64) -> String {
        match self {
            Self::Gitlab => format!("refs/merge-requests/{number}/head"),
            Self::Github | Self::Forgejo | Self::None => format!("refs/pull/{number}/head"),
        }
    }

    /// The product of a public host; `None` for any other host.
    pub fn of_host(host: &str) -> Option<Self> {
        match host {
            "github.com" => Some(Self::Github),
            "gitlab.com" => Some(Self::Gitlab),
            "codeberg.org" | "gitea.com" => Some(Self::Forgejo),
            _ => None,
        }
    }
}

/// Host and path of a repository without scheme, port, case or `.git`, so that its SSH and HTTPS URLs are equal.
pub fn repository_key(url: &RepoUrl) -> String {
    let Some((host, _)) = url.endpoint() else { return url.as_str().to_owned() };
    let host = ["ssh.github.com", "altssh.gitlab.com"]
        .contains(&host)
        .then(|| host.split_once('.'))
        .flatten()
        .map_or(host, |(_, rest)| rest);
    let path = url.path().to_lowercase();
    format!("{}/{}", host.to_lowercase(), path.strip_suffix(".git").unwrap_or(&path))
}

/// The host of a repository key.
pub fn host_of_key(key: &str) -> &str {
    key.split('/').next().unwrap_or_default()
}

/// Identifies an account on the forge of a repository. Logins can be renamed and reused; the numeric ID cannot.
pub fn account_key(repository_key: &str, account_id: i64) -> String {
    format!("{}/{account_id}", host_of_key(repository_key))
}

/// The pull request of a GitHub merge queue branch, such as `gh-readonly-queue/main/pr-12-<sha>`.
pub fn queued_pull_request(branch: &str) -> Option<i64> {
    let last = branch.strip_prefix("gh-readonly-queue/")?.rsplit('/').next()?;
    last.strip_prefix("pr-")?.split('-').next()?.parse().ok()
}

/// The content of a comment that is one code block, and otherwise the comment.
pub fn unfenced(comment: &str) -> &str {
    let block =
        comment.trim().strip_prefix("```").and_then(|rest| rest.strip_suffix("```")?.split_once('\n'));
    block.filter(|(_, code)| !code.contains("```")).map_or(comment, |(_, code)| code)
}

/// Whether a comment starts with the word `plumb` or `atlantis`. The command parser decides what it means.
pub fn may_be_command(comment: &str) -> bool {
    let first = trim_token(unfenced(comment)).split_whitespace().next().unwrap_or_default().trim_matches('`');
    first.eq_ignore_ascii_case("plumb") || first == "atlantis"
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repositories::LocalRepos;

    #[test]
    fn every_url_of_a_repository_has_one_key() {
        let key = |url| repository_key(&RepoUrl::parse(url, LocalRepos::Allowed).unwrap());
        for url in [
            "https://github.com/Acme/Infra",
            "https://GitHub.com/acme/infra.git/",
            "git@github.com:acme/infra.git",
            "ssh://git@ssh.github.com:443/acme/infra.git",
        ] {
            assert_eq!(key(url), "github.com/acme/infra", "{url}");
        }
        assert_eq!(key("https://github.com/acme/infra-old"), "github.com/acme/infra-old");
        assert_eq!(key("/srv/Infra.git"), "/srv/Infra.git");
    }

    #[test]
    fn a_merge_queue_branch_names_its_pull_request() {
        assert_eq!(queued_pull_request("gh-readonly-queue/release/1.x/pr-12-c0ffee"), Some(12));
        assert_eq!(queued_pull_request("feature/pr-12-c0ffee"), None);
    }
}

//! Matching branches and pull requests to workspaces, with real Git and local repositories.

mod stacks;
mod uncovered;

use std::sync::Arc;

use plumbline_core::formats::inputs::InputSpec;
use plumbline_core::formats::repositories::{LocalRepos, RepoUrl};
use plumbline_core::formats::workspaces::WorkspaceKind;
use plumbline_core::platform::adapters::GitError;
use plumbline_core::targets::changes::{Impact, Remote};
use plumbline_test_support::git::git;
use plumbline_test_support::plane::TestPlane;

const HEAD_REF: &str = "refs/pull/1/head";

struct Repository {
    plane: TestPlane,
    directory: tempfile::TempDir,
    url: RepoUrl,
}

impl Repository {
    async fn new(allows_filters: bool) -> Self {
        let directory = tempfile::tempdir().expect("a directory");
        let path = directory.path().display().to_string();
        let url = RepoUrl::parse(&path, LocalRepos::Allowed).expect("a local path");
        let mut plane = TestPlane::start().await;
        plane.deps.local_repos_root = Some(path.into());
        let repository = Self { plane, directory, url };
        repository.git(&["init", "--quiet", "--template=", "--initial-branch=main"]);
        repository.git(&["config", "uploadpack.allowFilter", &allows_filters.to_string()]);
        repository
    }

    fn remote(&self) -> Remote<'_> {
        Remote { deps: &self.plane.deps, url: &self.url, login: None }
    }

    fn git(&self, args: &[&str]) -> String {
        git(self.directory.path(), args)
    }

    fn commit(&self, files: &[(&str, &str)]) -> String {
        for (path, content) in files {
            let path = self.directory.path().join(path);
            std::fs::create_dir_all(path.parent().expect("a parent")).expect("a directory");
            std::fs::write(path, content).expect("a file");
        }
        self.git(&["add", "."]);
        self.git(&["commit", "--quiet", "-m", "Change"]);
        self.git(&["rev-parse", "HEAD"])
    }
}

fn specs(directories: &[&str]) -> Vec<InputSpec> {
    let spec = |directory: &&str| InputSpec {
        kind: WorkspaceKind::Terraform,
        working_dir: (*directory).to_owned(),
        var_files: Vec::new(),
        trigger_paths: Vec::new(),
        nested: Vec::new(),
    };
    directories.iter().map(spec).collect()
}

fn call(source: &str) -> String {
    format!("module \"m\" {{\n  source = \"{source}\"\n}}\n")
}

#[tokio::test]
async fn a_module_change_alters_the_fingerprints_of_its_callers_only() {
    for allows_filters in [true, false] {
        let mut repository = Repository::new(allows_filters).await;
        // The two large files do not fit into one batch.
        Arc::make_mut(&mut repository.plane.deps.limits).git_output_bytes_max = 2_000;
        let (one, other) = ("#".repeat(1_200), " ".repeat(1_200));
        let specs = specs(&["app", "db", "missing"]);
        repository.commit(&[("app/main.tf", &call("../m")), ("db/a.tf", &one), ("db/b.tf", &other)]);
        let before = repository.remote().read_tip("main", &specs).await.unwrap();

        let commit = repository.commit(&[("m/main.tf", "")]);
        let after = repository.remote().read_tip("main", &specs).await.unwrap();

        assert_eq!(after.commit_sha, commit);
        assert_ne!(after.fingerprints[0], before.fingerprints[0]);
        assert!(after.fingerprints[1].is_some());
        assert_eq!(after.fingerprints[1..], [before.fingerprints[1], None]);
    }
}

#[tokio::test]
async fn a_tag_or_an_option_is_never_read_as_a_branch() {
    let repository = Repository::new(true).await;
    repository.commit(&[("a", "")]);
    for tag in ["main", "release", "refs/heads/other"] {
        repository.git(&["tag", tag]);
    }
    let tip = repository.commit(&[("b", "")]);
    let remote = repository.remote();

    assert_eq!(Vec::from_iter(remote.branches().await.unwrap()), [("main".to_owned(), tip.clone())]);
    assert_eq!(remote.read_tip("main", &[]).await.unwrap().commit_sha, tip);
    for name in ["release", "other", "--mirror", "main:other", "*"] {
        assert!(matches!(remote.read_tip(name, &[]).await, Err(GitError::Refused(_))), "{name}");
    }
}

#[tokio::test]
async fn a_pull_request_affects_the_workspaces_whose_inputs_it_changes() {
    let repository = Repository::new(true).await;
    let files = ["old/main.tf", "idle/main.tf", "late/main.tf", "m/main.tf", "gone/main.tf"];
    repository.commit(&files.map(|path| (path, path)));
    repository.git(&["checkout", "--quiet", "--detach"]);
    repository.git(&["mv", "old", "new"]);
    let head = repository.commit(&[("m/added.tf", "")]);
    repository.git(&["update-ref", HEAD_REF, &head]);
    repository.git(&["checkout", "--quiet", "main"]);
    // More commits than the first fetch covers.
    for _ in 0..32 {
        repository.git(&["commit", "--quiet", "--allow-empty", "-m", "Nothing"]);
    }
    repository.git(&["rm", "--quiet", "-r", "gone"]);
    let base = repository.commit(&[("idle/main.tf", "# newer"), ("late/main.tf", &call("../m"))]);
    let specs = specs(&["old", "new", "late", "idle", "gone"]);

    let comparison = repository.remote().compare("main", HEAD_REF, &head, &specs).await.unwrap();

    let tip = repository.remote().read_tip("main", &specs).await.unwrap();
    let impact = |at: usize, is_removed| Some(Impact { base_fingerprint: tip.fingerprints[at], is_removed });
    assert_eq!(comparison.base_sha, base);
    assert_eq!(comparison.impacts, [impact(0, true), impact(1, false), impact(2, false), None, None]);
}

#[tokio::test]
async fn a_late_head_is_retried_and_an_unrelated_one_is_refused() {
    let repository = Repository::new(false).await;
    let base = repository.commit(&[("a", "")]);
    let head = repository.git(&["commit-tree", "-m", "Unrelated", "HEAD^{tree}"]);
    let remote = repository.remote();
    let compare = || remote.compare("main", HEAD_REF, &head, &[]);

    assert!(matches!(compare().await, Err(GitError::Unavailable(_))));
    repository.git(&["update-ref", HEAD_REF, &base]);
    assert!(matches!(compare().await, Err(GitError::Unavailable(_))));
    repository.git(&["update-ref", HEAD_REF, &head]);
    assert!(matches!(compare().await, Err(GitError::Refused(why)) if why.contains("no history in common")));
}

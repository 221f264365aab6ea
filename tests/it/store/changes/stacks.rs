//! The stacks that a pull request adds, moves and removes while its base branch changes.

use plumbline_core::platform::db::Query;
use plumbline_core::targets::changes::{Estate, Examined, StackChanges};

use super::{HEAD_REF, Repository, specs};

const CODE: &str = "resource \"terraform_data\" \"cache\" {}\n";
const INSERT: &str = "
    WITH r AS (INSERT INTO repositories (id, business_unit_id, key, url) VALUES (gen_random_uuid(), $1, 'key', 'url') RETURNING id)
    INSERT INTO workspaces (id, business_unit_id, name, environment, aws_account_id, region, repo_url, tf_working_dir, repository_id)
    SELECT gen_random_uuid(), $1, $2, 'dev', 'global', 'global', 'https://host/a', $2, r.id FROM r RETURNING repository_id";

impl Repository {
    /// A repository with one workspace.
    async fn with_workspace(directory: &str) -> (Self, Estate) {
        let repository = Self::new(true).await;
        let unit = repository.plane.unit("blue").await;
        let conn = repository.plane.db().conn().await.expect("a connection");
        let row = conn.query_one(INSERT, &[&unit, &directory]).await.expect("a workspace");
        drop(conn);
        (repository, Estate { unit, repository: row.get(0) })
    }

    fn open(&self, start: &str, removed: &[&str], written: &[(&str, &str)]) -> String {
        self.git(&["checkout", "--quiet", "--detach", start]);
        for path in removed {
            self.git(&["rm", "--quiet", "-r", path]);
        }
        let head = self.commit(written);
        self.git(&["update-ref", HEAD_REF, &head]);
        self.git(&["checkout", "--quiet", "main"]);
        head
    }

    async fn examined(&self, head: &str, directory: &str, estate: Estate) -> Examined {
        self.remote()
            .examine("main", HEAD_REF, head, &specs(&[directory]), &[], Some(estate))
            .await
            .expect("a comparison")
    }
}

#[tokio::test]
async fn added_and_moved_stacks_are_not_uncovered() {
    let (repository, estate) = Repository::with_workspace("cache").await;
    repository.commit(&[("cache/main.tf", CODE)]);
    let head =
        repository.open("main", &["cache"], &[("redis/main.tf", CODE), ("web/Chart.yaml", "name: web")]);

    let Examined { stacks, uncovered, .. } = repository.examined(&head, "cache", estate).await;

    assert_eq!(stacks.moved[0].to.tf_working_dir.as_deref(), Some("redis"));
    assert_eq!(Vec::from_iter(stacks.added.iter().map(|one| &one.directory)), ["web"]);
    assert_eq!(uncovered, []);
}

#[tokio::test]
async fn an_older_pull_request_does_not_restore_a_moved_or_deleted_stack() {
    let (repository, estate) = Repository::with_workspace("redis").await;
    let start = repository.commit(&[("cache/main.tf", CODE), ("legacy/main.tf", "# legacy")]);
    repository.git(&["rm", "--quiet", "-r", "cache", "legacy"]);
    repository.commit(&[("redis/main.tf", &format!("# Moved.\n{CODE}"))]);

    for (path, is_followed) in [("cache/main.tf", true), ("cache/new.tf", false), ("legacy/main.tf", false)] {
        let head = repository.open(&start, &[], &[(path, &format!("{CODE}# Edited.\n"))]);
        let Examined { stacks, uncovered, comparison, .. } =
            repository.examined(&head, "redis", estate).await;

        assert!(stacks.added.is_empty() && uncovered.is_empty(), "{path}");
        assert_eq!([comparison.impacts[0].is_some(), stacks.problems.is_empty()], [is_followed; 2], "{path}");
    }
}

#[tokio::test]
async fn an_older_pull_request_does_not_remove_a_newer_project() {
    let (repository, estate) = Repository::with_workspace("b").await;
    let config = "version: 3\nprojects:\n- {dir: a}\n";
    let start = repository.commit(&[("atlantis.yaml", config), ("a/main.tf", "")]);
    repository.commit(&[("atlantis.yaml", &format!("{config}- {{dir: b}}\n")), ("b/main.tf", "")]);
    let head = repository.open(&start, &[], &[("atlantis.yaml", &format!("# Edited.\n{config}"))]);

    assert_eq!(repository.examined(&head, "b", estate).await.stacks, StackChanges::default());
}

#[tokio::test]
async fn a_merge_reports_its_own_changes_that_still_hold() {
    for method in ["--no-ff", "--squash"] {
        let (repository, estate) = Repository::with_workspace("cache").await;
        repository.commit(&[("cache/main.tf", CODE)]);
        let head = repository.open(
            "main",
            &["cache"],
            &[("kept/main.tf", "locals {}"), ("reverted/main.tf", "locals {}")],
        );
        let parent = repository.commit(&[("earlier/main.tf", "locals {}")]);
        repository.git(&["merge", "--quiet", "--no-commit", method, &head]);
        let merge = repository.commit(&[]);
        repository.git(&["rm", "--quiet", "-r", "reverted"]);
        repository.commit(&[("later/main.tf", "")]);

        let (stacks, commit) =
            repository.remote().examine_merge("main", (&head, &merge), estate).await.unwrap();

        assert_eq!(Vec::from_iter(stacks.added.iter().map(|one| &one.directory)), ["kept"], "{method}");
        assert_eq!((stacks.removed.len(), commit), (1, parent), "{method}");
    }
}

#[tokio::test]
async fn a_refused_stack_is_reported_once() {
    let state = "terraform {\n backend \"s3\" {\n bucket = \"b\"\n key = \"k\"\n }\n}\n";
    let (repository, estate) = Repository::with_workspace("cache").await;
    repository.commit(&[("cache/main.tf", state)]);
    let head = repository.open("main", &[], &[("copy/main.tf", state)]);

    let Examined { stacks, uncovered, .. } = repository.examined(&head, "cache", estate).await;

    assert_eq!(Vec::from_iter(stacks.problems.iter().map(|(path, _)| path)), ["copy"]);
    assert_eq!(uncovered, []);
}

#[tokio::test]
async fn settings_that_are_edited_in_a_unit_are_proposed() {
    let (repository, estate) = Repository::with_workspace("app").await;
    repository.commit(&[("app/terragrunt.hcl", "# app")]);
    let unit = "locals {\n extra_atlantis_dependencies = [\"../sizes.json\"]\n}\n";
    let head = repository.open("main", &[], &[("app/terragrunt.hcl", unit)]);

    let moved = repository.examined(&head, "app", estate).await.stacks.moved;

    assert!(moved[0].to.trigger_paths.is_some());
}

//! The open pull requests of a release continue on a new Gitea that has the released commits, comments and webhook.

use std::path::Path;
use std::time::Duration;

use plumbline_emulator::Options;
use plumbline_test_support::emulator::program::{programs, scratch};
use plumbline_test_support::forges::gitea::{Gitea, GiteaRepository};
use plumbline_test_support::forges::{Host as _, MergeStyle, NewPull};
use plumbline_test_support::polling::{TIMEOUT, poll};
use reqwest::Method;
use serde_json::{Value, json};

use super::{
    Estate, RELEASE_0_4_0, RELEASE_0_5_0, RELEASE_0_6_0, Release, fixture, read_fixture, send, text,
};

const OWNER: &str = "acme";
const AUTHOR: &str = "ada";
const NUMBER: i64 = 2;
const PROPOSAL_NUMBER: i64 = 3;

#[tokio::test(flavor = "multi_thread")]
async fn a_push_to_a_pull_request_of_release_0_4_0_is_planned_and_updates_its_comment() {
    Box::pin(push(RELEASE_0_4_0)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_push_to_a_pull_request_of_release_0_5_0_is_planned_and_updates_its_comment() {
    Box::pin(push(RELEASE_0_5_0)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_push_to_a_pull_request_of_release_0_6_0_is_planned_and_updates_its_comment() {
    Box::pin(push(RELEASE_0_6_0)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stack_that_release_0_5_0_proposed_is_applied_after_the_merge() {
    Box::pin(merge_proposal(RELEASE_0_5_0)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stack_that_release_0_6_0_proposed_is_applied_after_the_merge() {
    Box::pin(merge_proposal(RELEASE_0_6_0)).await;
}

async fn merge_proposal(release: Release) {
    let Some(gitea) = Gitea::start().await else { return };
    let directory = scratch();
    let (estate, repository) = Box::pin(restore(release, &gitea, directory.path())).await;
    let admin = estate.sign_in("admin@localhost").await;
    let pull_request = path_of(&estate, "pull-requests", "number", &json!(PROPOSAL_NUMBER));
    let proposal = &estate.recorded(&pull_request)["proposals"][0];
    assert_eq!([&proposal["kind"], &proposal["directory"]], ["added", "stacks/search"]);
    let workspace = text(&proposal["workspace_id"]);
    let plan = json!({ "workspace_id": workspace, "command": "plan" });
    let refused = estate.as_admin(Method::POST, "runs").json(&plan).send().await.unwrap();
    assert_eq!(refused.json::<Value>().await.unwrap()["type"], "urn:plumbline:problem:workspace-proposed");

    let merge = repository.merge(AUTHOR, PROPOSAL_NUMBER, MergeStyle::Commit).await;

    let waiting = poll(TIMEOUT, Duration::from_millis(200), || async {
        let runs = admin.get(&format!("runs?workspace_id={workspace}")).await;
        let newest = &runs["items"][0];
        if newest["status"] == "awaiting_approval" { Ok(newest.clone()) } else { Err(runs.to_string()) }
    })
    .await;
    let id = text(&waiting["id"]);
    admin.post(&format!("approvals/{id}/approve"), json!({ "digest": waiting["approval_digest"] })).await;
    assert_eq!(admin.run(id, "applied").await["commit_sha"], merge);
    let planned = admin.post("runs", plan).await;
    assert_eq!(admin.run(text(&planned["id"]), "planned").await["has_changes"], false);
    estate.emulator.stop().await.unwrap();
}

async fn push(release: Release) {
    let Some(gitea) = Gitea::start().await else { return };
    let directory = scratch();
    let (estate, repository) = Box::pin(restore(release, &gitea, directory.path())).await;
    let (url, forge) = (repository.url(), &estate.expected["forge"]);

    let module = format!("module \"shared\" {{ source = \"git::{url}//shared?ref=v1\" }}\n");
    let code = format!("{module}resource \"terraform_data\" \"search\" {{}}\n");
    let head = repository.commit(AUTHOR, "cache", &[("app/main.tf", Some(code.as_str()))]).await;

    // The third resource in the code is in the released state.
    let parts = [&head[..7], "2 to add", "terraform_data.cache", "terraform_data.search"];
    let comments = poll(TIMEOUT, Duration::from_millis(200), || async {
        let comments = repository.comments(NUMBER).await;
        let is_planned = comments.iter().any(|comment| parts.iter().all(|part| comment.body.contains(*part)));
        if is_planned { Ok(comments) } else { Err(format!("{comments:#?}")) }
    })
    .await;
    assert!(comments.len() == 1 && forge["comment"]["id"] == comments[0].id, "{comments:#?}");
    let pull_request = path_of(&estate, "pull-requests", "number", &json!(NUMBER));
    assert_eq!(send(estate.as_admin(Method::GET, &pull_request)).await["head_sha"], head);
    estate.emulator.stop().await.unwrap();
}

async fn restore<'a>(release: Release, gitea: &'a Gitea, directory: &Path) -> (Estate, GiteaRepository<'a>) {
    let (repository, token) = (gitea.repository("infra").await, gitea.token(OWNER).await);
    let url = repository.url();
    let expected: Value = serde_json::from_str(&read_fixture(release.version, "expected.json")).unwrap();
    let forge = &expected["forge"];
    restore_commits(release, directory, &url, &token).await;
    let mut pulls = vec![(NUMBER, "cache", &forge["comment"])];
    pulls.extend(expected.get("proposal_comment").map(|comment| (PROPOSAL_NUMBER, "search", comment)));
    restore_pull_requests(&repository, &pulls).await;
    // The port and the token are new.
    let dump = read_fixture(release.version, "database.sql");
    let dump = dump.replace(text(&forge["host"]), url.split('/').nth(2).unwrap());
    let options = Options::scratch(directory.join("home"), programs());
    let estate = Estate::open_at(release, options, &dump, "saved_at").await;
    let credential = path_of(&estate, "git-credentials", "name", &json!("gitea"));
    let update = estate.as_admin(Method::PATCH, &credential).header("If-Match", "*");
    send(update.json(&json!({ "token": token }))).await;
    restore_webhook(&repository, estate.emulator.url(), &forge["webhook"]).await;
    (estate, repository)
}

async fn restore_commits(release: Release, directory: &Path, url: &str, token: &str) {
    let bundle = fixture(release.version, "infra.bundle");
    let remote = url.replace("://", &format!("://{OWNER}:{token}@"));
    let clone = ["clone", "--quiet", "--bare", bundle.to_str().unwrap(), "infra.git"];
    for arguments in [clone, ["-C", "infra.git", "push", "--mirror", remote.as_str()]] {
        let mut git = tokio::process::Command::new("git");
        git.args(arguments).current_dir(directory).env("GIT_CONFIG_GLOBAL", "/dev/null");
        let output = git.output().await.unwrap();
        assert!(output.status.success(), "{output:?}");
    }
}

/// Takes each pull request's number, branch and comment. Gitea assigns numbers and comment IDs in sequence, so the
/// earlier values are used up first.
async fn restore_pull_requests(repository: &GiteaRepository<'_>, pulls: &[(i64, &str, &Value)]) {
    repository.send(OWNER, Method::POST, "/issues", json!({ "title": "Placeholder" })).await;
    for (number, branch, _) in pulls {
        assert_eq!(repository.open(NewPull { author: AUTHOR, ..NewPull::of(branch) }).await, *number);
    }
    for (number, _, comment) in pulls {
        let id = comment["id"].as_i64().unwrap();
        while repository.comment(OWNER, 1, "Placeholder").await < id - 1 {}
        assert_eq!(repository.comment(OWNER, *number, text(&comment["body"])).await, id);
    }
}

async fn restore_webhook(repository: &GiteaRepository<'_>, server: &str, webhook: &Value) {
    let url = format!("{server}{}", text(&webhook["path"]));
    let config = json!({ "url": url, "content_type": "json", "secret": webhook["secret"] });
    let hook = json!({ "type": "gitea", "active": true, "events": webhook["events"], "config": config });
    repository.send(OWNER, Method::POST, "/hooks", hook).await;
}

/// The API path of the recorded item whose `field` has the value.
fn path_of(estate: &Estate, collection: &str, field: &str, value: &Value) -> String {
    let items = estate.recorded(collection)["items"].as_array().unwrap();
    format!("{collection}/{}", text(&items.iter().find(|item| item[field] == *value).unwrap()["id"]))
}

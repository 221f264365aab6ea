//! The open pull request of release 0.4.0 continues on a new Gitea that has the released commits, comment and webhook.

use std::path::Path;
use std::time::Duration;

use plumbline_emulator::Options;
use plumbline_test_support::emulator::program::{programs, scratch};
use plumbline_test_support::forges::gitea::{Gitea, GiteaRepository};
use plumbline_test_support::forges::{Host as _, NewPull};
use plumbline_test_support::polling::{TIMEOUT, poll};
use reqwest::Method;
use serde_json::{Value, json};

use super::{Estate, RELEASE_0_4_0, fixture, read_fixture, send, text};

const OWNER: &str = "acme";
const AUTHOR: &str = "ada";
const NUMBER: i64 = 2;

#[tokio::test(flavor = "multi_thread")]
async fn a_push_to_a_pull_request_of_release_0_4_0_is_planned_and_updates_its_comment() {
    let Some(gitea) = Gitea::start().await else { return };
    let directory = scratch();
    let (repository, token) = (gitea.repository("infra").await, gitea.token(OWNER).await);
    let url = repository.url();
    let expected: Value =
        serde_json::from_str(&read_fixture(RELEASE_0_4_0.version, "expected.json")).unwrap();
    let forge = &expected["forge"];
    restore_commits(directory.path(), &url, &token).await;
    restore_pull_request(&repository, &forge["comment"]).await;
    // The port and the token are new.
    let dump = read_fixture(RELEASE_0_4_0.version, "database.sql");
    let dump = dump.replace(text(&forge["host"]), url.split('/').nth(2).unwrap());
    let options = Options::scratch(directory.path().join("home"), programs());
    let estate = Estate::open_dump(RELEASE_0_4_0, options, &dump).await;
    let credential = path_of(&estate, "git-credentials", "name", "gitea");
    let update = estate.as_admin(Method::PATCH, &credential).header("If-Match", "*");
    send(update.json(&json!({ "token": token }))).await;
    restore_webhook(&repository, estate.emulator.url(), &forge["webhook"]).await;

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
    let pull_request = path_of(&estate, "pull-requests", "status", "open");
    assert_eq!(send(estate.as_admin(Method::GET, &pull_request)).await["head_sha"], head);
    estate.emulator.stop().await.unwrap();
}

async fn restore_commits(directory: &Path, url: &str, token: &str) {
    let bundle = fixture(RELEASE_0_4_0.version, "infra.bundle");
    let remote = url.replace("://", &format!("://{OWNER}:{token}@"));
    let clone = ["clone", "--quiet", "--bare", bundle.to_str().unwrap(), "infra.git"];
    for arguments in [clone, ["-C", "infra.git", "push", "--mirror", remote.as_str()]] {
        let mut git = tokio::process::Command::new("git");
        git.args(arguments).current_dir(directory).env("GIT_CONFIG_GLOBAL", "/dev/null");
        let output = git.output().await.unwrap();
        assert!(output.status.success(), "{output:?}");
    }
}

/// Gitea assigns numbers and comment IDs in sequence, so the earlier values are used up first.
async fn restore_pull_request(repository: &GiteaRepository<'_>, comment: &Value) {
    repository.send(OWNER, Method::POST, "/issues", json!({ "title": "Placeholder" })).await;
    assert_eq!(repository.open(NewPull { author: AUTHOR, ..NewPull::of("cache") }).await, NUMBER);
    let id = comment["id"].as_i64().unwrap();
    while repository.comment(OWNER, 1, "Placeholder").await < id - 1 {}
    assert_eq!(repository.comment(OWNER, NUMBER, text(&comment["body"])).await, id);
}

async fn restore_webhook(repository: &GiteaRepository<'_>, server: &str, webhook: &Value) {
    let url = format!("{server}{}", text(&webhook["path"]));
    let config = json!({ "url": url, "content_type": "json", "secret": webhook["secret"] });
    let hook = json!({ "type": "gitea", "active": true, "events": webhook["events"], "config": config });
    repository.send(OWNER, Method::POST, "/hooks", hook).await;
}

/// The API path of the recorded item whose `field` has the value.
fn path_of(estate: &Estate, collection: &str, field: &str, value: &str) -> String {
    let items = estate.recorded(collection)["items"].as_array().unwrap();
    format!("{collection}/{}", text(&items.iter().find(|item| item[field] == value).unwrap()["id"]))
}

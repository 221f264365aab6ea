//! One story for each way in which the set of stacks changes. Carol is an admin.

use plumbline_core::targets::forges::StatusState;
use plumbline_test_support::forges::{ALICE, Host as _};

use super::backends::PASSWORD;
use super::setup::{PROJECTS, root};
use super::{Estate, Mode};
use crate::emulator::gitea::busy_day::pull::{APPLY, APPROVE, CHOOSE, MERGE, Pull, READY};
use crate::emulator::gitea::busy_day::{CAROL, resource};

/// No rule covers `api`, so only an admin can give the stack the backend's password.
pub(super) async fn new_environment(estate: &Estate<'_>) {
    let Estate { day, backends, .. } = estate;
    let address = backends.address("api-staging");
    let files =
        [("api/env/staging.tfvars", Some("size = 2\n")), ("api/backends/staging.tfbackend", Some(&address))];
    let pull = day.open(ALICE, &files).await;
    let waiting = pull.follow_until("\nplumb confirm").await;
    waiting.has(&[
        "1 awaiting confirmation",
        "requires auth",
        "**new stack**",
        "`env/common.tfvars`",
        "`backends/staging.tfbackend`",
    ]);
    pull.plan_status_is(StatusState::Pending).await;

    let confirm = waiting.offer("confirm").replace("WORKSPACE", "api-prod").replace("ENVIRONMENT", "staging");
    day.repository.comment(ALICE, pull.number, &confirm).await;
    pull.wait("the refusal", async || pull.find("Only an admin").await).await;
    pull.command(CAROL, &confirm).await;

    let approved = pull.follow_until(estate.last_step()).await;
    approved.has(&["| planned", "10.0.0.0/8"]).lacks(&["0.0.0.0/0", "has no credentials", PASSWORD]);
    assert_eq!(backends.resources("api-staging"), None);
    pull.finish(1).await.has(&["Merged as", "1 applied"]);
}

/// Plumbline has never applied this stack.
pub(super) async fn removed_directory(estate: &Estate<'_>) {
    let pull = estate.day.open(ALICE, &[("prod/legacy/main.tf", None)]).await;
    destroy(estate, &pull, "legacy").await;
}

pub(super) async fn new_directory(estate: &Estate<'_>) {
    let pull = estate.day.write("prod/search/main.tf", &root(&estate.backends, "search")).await;
    let approved = pull.follow_until(estate.last_step()).await;
    approved.has(&["**new stack**", "terraform_data.search"]).lacks(&["accept-backend", "plumb confirm"]);
    if estate.mode == Mode::BeforeMerge {
        // The review has approved the plan, so the command needs no code.
        pull.command(ALICE, "atlantis apply").await;
    }
    pull.finish(1).await.has(&["Merged as", "1 applied"]).lacks(&["failed"]);
}

pub(super) async fn removed_environment(estate: &Estate<'_>) {
    let pull =
        estate.day.open(ALICE, &[("api/env/qa.tfvars", None), ("api/backends/qa.tfbackend", None)]).await;
    destroy(estate, &pull, "api-qa").await;
}

pub(super) async fn new_project(estate: &Estate<'_>) {
    let version = &estate.tool_version;
    let projects = format!(
        "{PROJECTS}  terraform_version: v{version}\n- {{name: dns-eu, dir: prod/dns, workspace: eu}}\n"
    );
    let pull = estate.day.write("atlantis.yaml", &projects).await;
    let approved = pull.follow_until(estate.last_step()).await;
    approved.has(&["`dns-eu`", "Terraform workspace `eu`", "1 to add", "**new settings**", version]);
    pull.finish(1).await.has(&["Merged as", "1 applied"]).lacks(&["failed"]);
}

pub(super) async fn move_beside_an_edit(estate: &Estate<'_>) {
    let Estate { day, backends, .. } = estate;
    let (before, code) = (backends.resources("cache").unwrap(), root(backends, "cache"));
    let moving = day.open(ALICE, &[("prod/cache/main.tf", None), ("prod/redis/main.tf", Some(&code))]).await;
    moving.follow_until(READY).await.has(&["1 moved", "from `prod/cache` to `prod/redis`"]);

    let replica = resource("replica", "1");
    let edit = day.write("prod/cache/replica.tf", &replica).await;
    edit.follow_until(APPROVE).await.has(&["`cache`", "1 to add"]).lacks(&["Not planned", "prod/redis"]);
    edit.plan_status_is(StatusState::Success).await;

    moving.finish(0).await.has(&["Merged as"]).lacks(&["failed"]);
    assert_eq!(backends.resources("cache").unwrap(), before);

    // Merging the edit as it is would bring the old directory back.
    edit.shows(&["rebase the pull request"]).await.lacks(&["**new stack**"]);
    edit.push_all(&[("prod/cache/replica.tf", None), ("prod/redis/replica.tf", Some(&replica))]).await;
    edit.follow_until(APPROVE).await.has(&["`cache`", "1 to add"]).lacks(&["**new stack**"]);

    edit.command(ALICE, "plumb plan -w cache --replace terraform_data.cache").await;
    edit.follow_until(APPROVE).await.has(&["terraform_data.cache"]);
    edit.finish(1).await.has(&["Merged as", "1 applied"]);
    assert_ne!(backends.resources("cache").unwrap()["cache"], before["cache"]);
}

pub(super) async fn kept_resources(Estate { day, backends, .. }: &Estate<'_>) {
    let before = backends.resources("vault");
    let pull = day.open(ALICE, &[("prod/vault/main.tf", None)]).await;
    pull.command(ALICE, pull.follow_until(CHOOSE).await.offer("keep")).await;
    pull.finish(0).await.has(&["Merged as", "1 removed", "**keep**"]);
    assert_eq!(backends.resources("vault"), before);
}

async fn destroy(estate: &Estate<'_>, pull: &Pull<'_>, workspace: &str) {
    let count = || estate.backends.resources(workspace).unwrap().len();
    let undecided = pull.follow_until(CHOOSE).await;
    let command = undecided.has(&["is **removed**", "1 to destroy"]).offer("destroy");
    assert_eq!(command, format!("plumb destroy -w {workspace}"));
    pull.plan_status_is(StatusState::Pending).await;

    pull.command(ALICE, command).await;
    pull.follow_until(estate.last_step()).await;
    assert_eq!(count(), 1);
    pull.finish(1).await.has(&["Merged as", "Its resources are destroyed"]).lacks(&["failed"]);
    assert_eq!(count(), 0);
}

impl Estate<'_> {
    /// The step that starts the apply. A new stack with the wrong apply mode never reaches it.
    fn last_step(&self) -> &'static str {
        match self.mode {
            Mode::BeforeMerge => APPLY,
            Mode::AfterMerge => MERGE,
        }
    }
}

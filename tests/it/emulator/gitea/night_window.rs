//! Changes that are approved by day and applied at night. Each story has its own workspace.

use std::time::Duration;

use chrono::{Timelike as _, Utc};
use plumbline_core::platform::db::testing::set_clock_offset;
use plumbline_test_support::forges::gitea::Gitea;
use plumbline_test_support::forges::{ALICE, BOB, Host as _, MAIN, MergeStyle, NewPull};
use serde_json::{Value, json};

use super::Flow;

const NIGHTLY: [&str; 7] = ["revert", "second", "hidden", "secret", "edit", "withdrawn", "outage"];
const HOURS_UNTIL_NIGHT: u32 = 4;
/// What the comment of a held apply says.
const HELD: [&str; 3] = ["1 waiting", "the time window of approval rule", "**Next:** No action is needed."];

#[tokio::test]
async fn on_a_real_gitea_each_held_apply_ends_at_night_as_its_users_were_told_by_day() {
    let Some(gitea) = Gitea::start().await else { return };
    let mut flow = Flow::connect(&gitea).await;
    Box::pin(set_up(&mut flow)).await;

    Box::pin(merge_twice_without_a_window(&mut flow)).await;
    Box::pin(revert_a_removal(&mut flow)).await;
    let mut approved = Box::pin(add_a_second_change(&mut flow)).await.to_vec();
    let [replaced, replacing] = Box::pin(replace_a_sensitive_value(&mut flow)).await;
    approved.push(replacing);
    approved.push(Box::pin(rotate_secrets(&mut flow)).await);
    approved.push(Box::pin(edit_a_comment(&mut flow)).await);
    Box::pin(withdraw_an_approval(&mut flow)).await;
    Box::pin(break_glass(&mut flow)).await;
    Box::pin(pause_a_schedule(&flow)).await;
    let mut expected = json!({
        "app": { "a": 1, "b": 1 }, "revert": { "ledger": 1 }, "second": { "ledger": 1 }, "secret": { "ledger": 1 },
        "edit": { "ledger": 1 }, "withdrawn": { "ledger": 1 }, "outage": { "ledger": 2, "logs": 1 },
        "hidden": { "ledger": 1 },
    });
    assert_eq!(flow.inputs().await, expected);

    flow.set_clock(HOURS_UNTIL_NIGHT).await;
    for number in approved {
        flow.number = number;
        flow.comment_with(&["1 applied", "Nothing left to do."]).await;
    }
    flow.number = replaced;
    flow.comment_with(&["1 possibly not applied", "**Next:** Check that"]).await;

    expected["hidden"]["key"] = json!(2);
    expected["second"] = json!({ "ledger": 1, "one": 1, "two": 1 });
    expected["secret"]["db"] = json!("new-password");
    expected["edit"]["cache"] = json!(1);
    assert_eq!(flow.inputs().await, expected);
    let runs = flow.list("plumb run list --limit 100").await;
    assert!(runs.iter().all(|run| run["completed_at"].is_string()), "{runs:#?}");
    assert_eq!(flow.list("plumb task list --status dead").await, Vec::<Value>::new());
    flow.terminal.emulator.stop().await.unwrap();
}

/// Every nightly workspace starts with the applied resource `ledger`.
async fn set_up(flow: &mut Flow<'_>) {
    let ledgers = NIGHTLY.map(|name| (format!("{name}/ledger.tf"), resource("ledger", "1")));
    let mains = NIGHTLY.map(|name| (format!("{name}/main.tf"), "terraform {}\n".to_owned()));
    let files = ledgers.iter().chain(&mains).map(|(path, code)| (path.as_str(), Some(code.as_str())));
    flow.repository.commit(ALICE, MAIN, &Vec::from_iter(files)).await;
    let create = format!("--environment prod --repo-url {} --repo-ref {MAIN}", flow.repository.url());
    for name in NIGHTLY {
        flow.plumb(&format!("workspace create {name} {create} --dir {name}")).await;
        flow.apply_now(name).await;
        flow.plumb(&format!("workspace git {name} --enable")).await;
    }
    let [from, to] = [0, 3].map(|later| (Utc::now().hour() + HOURS_UNTIL_NIGHT + later) % 24);
    let window = format!("--days mon,tue,wed,thu,fri,sat,sun --from {from:02}:00 --to {to:02}:00 --zone UTC");
    flow.plumb(&format!("approval-rule create night --environment prod {window} --early-votes")).await;

    flow.propose("link", "app/link.tf", Some("# Link your account here.\n")).await;
    let link = flow.terminal.ok(&format!("plumb git-host link 127.0.0.1 {BOB}")).await.stdout;
    flow.repository.comment(BOB, flow.number, link.trim()).await;
    flow.comment_with(&["Your account is linked."]).await;
    flow.repository.close(flow.number).await;
}

async fn merge_twice_without_a_window(flow: &mut Flow<'_>) {
    flow.plumb("auto-apply create dev --environment dev --max-risk additive").await;
    flow.propose("a", "app/a.tf", Some(&resource("a", "1"))).await;
    let first = flow.number;
    flow.propose("b", "app/b.tf", Some(&resource("b", "1"))).await;
    flow.comment_with(&["| planned"]).await;

    let merge = flow.repository.merge(ALICE, first, MergeStyle::Commit).await;
    let is_approved = |run: &Value| run["commit_sha"] == merge && run["approved_at"].is_string();
    flow.wait("an approval", async || flow.list("plumb run list").await.into_iter().find(is_approved)).await;
    let merges = [flow.merge().await, merge];

    flow.comment_with(&["1 applied"]).await;
    let applies = flow.list("plumb run list -w app --command apply").await;
    let results =
        applies.iter().map(|run| json!([run["commit_sha"], run["status"], run["plan_summary"]["add"]]));
    assert_eq!(Vec::from_iter(results), merges.map(|commit| json!([commit, "applied", 1])));
}

async fn revert_a_removal(flow: &mut Flow<'_>) {
    let held = flow.hold("remove", "revert/ledger.tf", None).await;
    let removal = flow.number;
    assert_says(&flow.plumb("status").await, "waiting to apply");

    flow.propose("restore", "revert/ledger.tf", Some(&resource("ledger", "1"))).await;
    let named = format!("{held}) of #{removal} that is **still to be applied**");
    flow.comment_with(&["1 unchanged", &named, "**Next:** Merge to replace the approved run"]).await;
    flow.merge().await;
    flow.comment_with(&["Nothing to apply", "Nothing left to do."]).await;

    let revert = std::mem::replace(&mut flow.number, removal);
    flow.comment_with(&["1 not applied", &format!("because #{revert} altered or reverted the change")]).await;
    assert_says(&flow.show(&held).await, "the branch has the newer commit");
}

/// Returns both pull requests. The value of the first is sensitive, so only its digest shows that it is applied.
async fn add_a_second_change(flow: &mut Flow<'_>) -> [i64; 2] {
    flow.hold("one", "second/one.tf", Some(&resource("one", "sensitive(1)"))).await;
    let first = flow.number;
    flow.hold("two", "second/two.tf", Some(&resource("two", "1"))).await;
    flow.comment_with(&["2 to add", &format!("the unapplied change of #{first}")]).await;

    let second = std::mem::replace(&mut flow.number, first);
    flow.held_comment_with(&format!("shares the run of #{second}")).await;
    [first, second]
}

/// Returns both pull requests.
async fn replace_a_sensitive_value(flow: &mut Flow<'_>) -> [i64; 2] {
    flow.hold("first-key", "hidden/key.tf", Some(&resource("key", "sensitive(1)"))).await;
    let first = flow.number;
    flow.hold("second-key", "hidden/key.tf", Some(&resource("key", "sensitive(2)"))).await;
    [first, flow.number]
}

/// The plan does not depend on the token, but on the password. Returns the pull request.
async fn rotate_secrets(flow: &mut Flow<'_>) -> i64 {
    flow.set_secret("password", "old-password").await;
    flow.set_secret("API_TOKEN --env", "old-token-value").await;
    let code =
        "variable \"password\" {\n  sensitive = true\n}\n".to_owned() + &resource("db", "var.password");
    let held = flow.hold("db", "secret/db.tf", Some(&code)).await;

    flow.set_secret("API_TOKEN --env", "new-token-value").await;
    flow.held_comment_with(&flow.successor("secret", &held).await).await;
    assert_says(&flow.show(&held).await, "variables changed since the plan: API_TOKEN");

    flow.set_secret("password", "new-password").await;
    let waiting =
        flow.comment_with(&["1 awaiting approval", "variables changed since the plan: password"]).await;
    flow.approve(&waiting).await;
    flow.comment_with(&HELD).await;
    flow.number
}

/// Returns the pull request.
async fn edit_a_comment(flow: &mut Flow<'_>) -> i64 {
    let held = flow.hold("cache", "edit/cache.tf", Some(&resource("cache", "1"))).await;

    let code = "# Expires after an hour.\n".to_owned() + &resource("cache", "1");
    flow.repository.commit(ALICE, MAIN, &[("edit/cache.tf", Some(code.as_str()))]).await;

    let successor = flow.successor("edit", &held).await;
    flow.held_comment_with(&successor).await;
    assert_says(&flow.show(&successor).await, "carried over from run");
    flow.number
}

async fn withdraw_an_approval(flow: &mut Flow<'_>) {
    flow.hold("queue", "withdrawn/queue.tf", Some(&resource("queue", "1"))).await;
    flow.comment_with(&["`plumb reject` withdraws the approval"]).await;

    flow.repository.comment(BOB, flow.number, "plumb reject").await;

    flow.comment_with(&["1 rejected", "the branch still has its change"]).await;
    let status = flow.plumb("status").await;
    assert!(!status.contains("withdrawn"), "{status}");
}

/// The fix is merged first, so the run that awaits its approval has replaced the held one.
async fn break_glass(flow: &mut Flow<'_>) {
    flow.hold("logs", "outage/logs.tf", Some(&resource("logs", "1"))).await;
    flow.propose("fix", "outage/ledger.tf", Some(&resource("ledger", "2"))).await;
    flow.comment_with(&["| planned"]).await;
    flow.merge().await;
    flow.comment_with(&["1 awaiting approval"]).await;

    flow.apply_now("outage --break-glass 'the site is down'").await;

    flow.comment_with(&["1 applied", "Nothing left to do."]).await;
}

/// No schedule approves a plan under an approval rule, so a freeze holds this one.
async fn pause_a_schedule(flow: &Flow<'_>) {
    flow.plumb("unit freeze default --reason 'the release'").await;
    let create = "plumb schedule create app teardown --run destroy --cron @hourly --auto-approve";
    let schedule = flow.terminal.json(create).await["id"].take();
    flow.set_clock(1).await;
    let is_held = async || flow.list("plumb run list -w app --status applying").await.pop();
    let held = flow.wait("the scheduled destroy", is_held).await["id"].take();

    assert_says(&flow.plumb(&format!("schedule pause {schedule}")).await, held.as_str().unwrap());

    let says_why = async || {
        let run = flow.list("plumb run list -w app --command destroy").await.pop()?;
        (run["id"] == held && run["error"].as_str()?.contains("\"teardown\" was paused")).then_some(())
    };
    flow.wait("the destroy to end", says_why).await;
    flow.plumb("unit unfreeze default").await;
}

/// `input` is an expression.
fn resource(name: &str, input: &str) -> String {
    format!("resource \"terraform_data\" \"{name}\" {{\n  input = {input}\n}}\n")
}

#[track_caller]
fn assert_says(text: &str, part: &str) {
    assert!(text.contains(part), "{part:?} is missing in:\n{text}");
}

impl Flow<'_> {
    /// Returns all that the command printed.
    async fn plumb(&self, arguments: &str) -> String {
        let printed = self.terminal.ok(&format!("plumb {arguments}")).await;
        printed.stdout + &printed.stderr
    }

    async fn apply_now(&self, arguments: &str) {
        let planned = self.terminal.run(&format!("plumb apply {arguments}")).await;
        let run = planned.word_after("plumb approve ").unwrap_or_else(|| panic!("{planned:?}"));
        self.plumb(&format!("approve {run} --yes")).await;
    }

    async fn set_secret(&self, key: &str, value: &str) {
        self.terminal
            .ok(&format!("printf {value} | plumb var set {key} --secret --value-stdin -w secret"))
            .await;
    }

    /// Sets the clock ahead of the real time.
    async fn set_clock(&self, hours: u32) {
        let conn = self.terminal.emulator.deps.db.conn().await.unwrap();
        set_clock_offset(&conn, Duration::from_hours(hours.into())).await.unwrap();
    }

    /// Opens a pull request that writes or deletes a file.
    async fn propose(&mut self, branch: &str, path: &str, code: Option<&str>) {
        self.repository.commit(ALICE, branch, &[(path, code)]).await;
        self.number = self.repository.open(NewPull::of(branch)).await;
    }

    async fn merge(&self) -> String {
        self.repository.merge(ALICE, self.number, MergeStyle::Commit).await
    }

    /// Proposes, approves and merges a change, and returns the ID of its held run.
    async fn hold(&mut self, branch: &str, path: &str, code: Option<&str>) -> String {
        self.propose(branch, path, code).await;
        self.approve(&self.comment_with(&["| planned"]).await).await;
        self.comment_with(&["**Next:** Merge"]).await;
        let merge = self.merge().await;
        self.comment_with(&HELD).await;
        self.run_of(&merge, "applying").await
    }

    async fn held_comment_with(&self, text: &str) {
        self.comment_with(&[HELD.as_slice(), &[text]].concat()).await;
    }

    /// Waits until another approved run has taken the place of a held one, and returns its ID.
    async fn successor(&self, workspace: &str, held: &str) -> String {
        let probe = async || {
            let approved =
                self.list(&format!("plumb run list -w {workspace} --status applying")).await.pop()?;
            approved["id"].as_str().filter(|id| *id != held).map(str::to_owned)
        };
        self.wait(&format!("a run in place of {held}"), probe).await
    }

    /// The input of each resource in the states, by workspace and name.
    async fn inputs(&self) -> Value {
        let mut inputs = json!({});
        for workspace in NIGHTLY.into_iter().chain(["app"]) {
            let pulled = self.terminal.ok(&format!("plumb state pull {workspace}")).await.stdout;
            let tfstate: Value = serde_json::from_str(&pulled).unwrap();
            for one in tfstate["resources"].as_array().unwrap() {
                let input = &one["instances"][0]["attributes"]["input"]["value"];
                inputs[workspace][one["name"].as_str().unwrap()] = input.clone();
            }
        }
        inputs
    }
}

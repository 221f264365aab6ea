//! A day of pull requests on a protected branch, in which users act only on the forge.
//!
//! Each story has its own workspaces and no access to the CLI. A failed story does not stop the others.

mod after_merge;
mod before_merge;
mod comments;
mod pull;
mod setup;
mod stacks;

use std::cell::Cell;
use std::panic::AssertUnwindSafe;
use std::path::PathBuf;
use std::time::Instant;

use futures::future::LocalBoxFuture;
use futures::{FutureExt as _, StreamExt as _, stream};
use plumbline_core::platform::db::Query as _;
use plumbline_test_support::forges::gitea::{Gitea, GiteaRepository};
use serde_json::json;

use crate::emulator::terminal::Terminal;

/// In the team `sre`, like Bob.
const CAROL: &str = "carol";
/// Has no Plumbline user.
const UNLINKED: &str = "dave";
const BOT: &str = "renovate";

// The API does not return effect digests. Votes that are carried over have other audit actions.
const APPROVALS: &str = "
    SELECT w.name, count(DISTINCT r.id) FROM audit_entries a JOIN runs r ON r.id = a.run_id JOIN workspaces w ON w.id = r.workspace_id
    WHERE a.action IN ('run.vote', 'run.approve')
    GROUP BY w.name, r.effect_digest, r.base_lineage, r.base_serial, a.user_id";

struct Day<'a> {
    repository: GiteaRepository<'a>,
    /// The state URL of `prod-net`.
    net_state: String,
    /// A provisioner fails until this file exists.
    quota: PathBuf,
    opened: Cell<usize>,
}

impl<'a> Day<'a> {
    fn new(repository: GiteaRepository<'a>, terminal: &Terminal) -> Self {
        Self {
            repository,
            net_state: String::new(),
            quota: terminal.checkout.join("quota"),
            opened: Cell::new(0),
        }
    }
}

type Story<'a> = (&'static str, LocalBoxFuture<'a, ()>);

macro_rules! stories {
    ($day:expr, $($story:path),+ $(,)?) => { vec![$((stringify!($story), $story($day).boxed_local())),+] };
}
use stories;

#[tokio::test]
async fn on_a_real_gitea_a_busy_day_needs_nothing_but_the_next_step_of_each_comment() {
    let Some(gitea) = Gitea::start().await else { return };
    let (terminal, day) = Box::pin(setup::start(&gitea)).await;

    // After every merge, Gitea briefly reports all open pull requests as not mergeable, which refuses an apply.
    let sequential = stories![
        &day,
        before_merge::dependent_workspace,
        before_merge::failure_and_unlock,
        before_merge::closing_after_the_apply,
        before_merge::waiting_for_a_holder,
    ];
    let mut failed = failures(sequential, 1).await;
    let concurrent = stories![
        &day,
        comments::first_pull_request,
        comments::module_change,
        after_merge::failure_and_revert,
        after_merge::failure_and_fix,
        after_merge::failure_and_retry,
        after_merge::three_in_one_workspace,
        after_merge::rejected_change,
        after_merge::rebase_over_a_bot,
        comments::long_values_and_removal,
        comments::var_files,
    ];
    failed.extend(failures(concurrent, 3).await);
    failed.extend(failures(stories![&day, before_merge::branch_protection], 1).await);
    failed.extend(failures(stories![&terminal, no_plan_was_approved_twice, state_equals_main], 1).await);

    let dead = terminal.json("plumb task list --status dead").await;
    terminal.emulator.stop().await.unwrap();
    assert!(failed.is_empty(), "failed, with the details above: {failed:#?}\ndead tasks: {dead}");
    assert_eq!(dead["items"], json!([]));
    assert!(day.opened.get() > 24, "only {} pull requests", day.opened.get());
}

/// Runs the stories, and returns the names of those that panicked.
async fn failures(stories: Vec<Story<'_>>, concurrency: usize) -> Vec<&'static str> {
    let results = stream::iter(stories).map(|(name, story)| async move {
        let started = Instant::now();
        let has_failed = AssertUnwindSafe(story).catch_unwind().await.is_err();
        eprintln!("{name}: {} after {:.0?}", if has_failed { "FAILED" } else { "passed" }, started.elapsed());
        has_failed.then_some(name)
    });
    results.buffer_unordered(concurrency).filter_map(std::future::ready).collect().await
}

async fn no_plan_was_approved_twice(terminal: &Terminal) {
    let conn = terminal.emulator.deps.db.conn().await.unwrap();
    let rows = conn.query(APPROVALS, &[]).await.unwrap();
    assert!(rows.len() >= 24, "only {} approvals", rows.len());
    let repeated = rows.iter().filter(|row| row.get::<_, i64>(1) > 1);
    let names = Vec::from_iter(repeated.map(|row| row.get::<_, String>(0)));
    assert!(names.is_empty(), "a user approved equivalent plans in {names:?}");
}

async fn state_equals_main(terminal: &Terminal) {
    let live = terminal.json("plumb run list -w api-live --command apply").await;
    assert_eq!(live["items"], json!([]), "another workspace's var file started a run");

    let names = setup::directories().filter(|one| one != comments::REMOVED).map(|one| one.replace('/', "-"));
    let names = names.chain(["api-qa".to_owned(), "api-live".to_owned()]);
    let plans = stream::iter(names).map(|name| async move {
        terminal.ok(&format!("plumb run plan {name}")).await;
        let runs = terminal.json(&format!("plumb run list -w {name} --limit 1")).await;
        (runs["items"][0]["has_changes"] != false).then_some(name)
    });
    let changed: Vec<String> = plans.buffer_unordered(4).filter_map(std::future::ready).collect().await;
    assert!(changed.is_empty(), "the main branch is not applied in {changed:?}");
}

/// `input` is an expression.
fn resource(name: &str, input: &str) -> String {
    format!("resource \"terraform_data\" \"{name}\" {{\n  input = {input}\n}}\n")
}

/// The resource `first`, and then `job`, whose creation runs a command.
fn job(command: &str) -> String {
    let provisioner = format!("provisioner \"local-exec\" {{\n    command = \"{command}\"\n  }}");
    resource("first", "1") + &resource("job", &format!("terraform_data.first.output\n  {provisioner}"))
}

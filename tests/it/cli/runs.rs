//! Runs: triggering, following, exit codes, logs.

use plumbline_test_support::cli::server::{FakeServer, Plumb, Reply, ran};
use plumbline_test_support::polling::eventually;
use serde_json::{Value, json};

pub(super) const RUN: &str = "0190f3c2-0000-7000-8000-0000000000d1";
const WORKSPACE: &str = "0190f3c2-0000-7000-8000-0000000000b1";

/// A run as the server shows it.
pub(super) fn run(command: &str, status: &str) -> Value {
    let planned = !matches!(status, "pending" | "planning");
    let summary = json!({ "add": 2, "change": 1, "destroy": 0, "outputs": 1 });
    json!({ "id": RUN, "workspace_id": WORKSPACE, "command": command, "status": status, "branch": "main",
            "plan_summary": if planned { summary } else { Value::Null },
            "has_changes": if planned { json!(true) } else { Value::Null },
            "commit_sha": planned.then(|| "cd".repeat(20)),
            "approval_digest": "ab".repeat(32), "error": (status == "failed").then_some("the provider said no") })
}

/// A server where one run of a command goes through these statuses.
pub(super) async fn server_with(command: &str, statuses: &[&str]) -> FakeServer {
    let server = FakeServer::start().await;
    server.on("POST", "/runs", [Reply::status(201, &run(command, "pending"))]);
    server.on(
        "GET",
        &format!("/runs/{RUN}"),
        statuses.iter().map(|status| Reply::json(&run(command, status))),
    );
    server.on("GET", &format!("/runs/{RUN}/steps"), [Reply::json(&json!({ "items": [] }))]);
    let changes = json!([{ "address": "terraform_data.old", "action": "replace", "risk": ["replace"] },
                         { "address": "terraform_data.web[\"a\"]", "action": "create", "risk": ["additive"] },
                         { "address": "data.aws_ami.read", "action": "read", "risk": ["no_op"] }]);
    server.on("GET", &format!("/runs/{RUN}/plan/changes"), [Reply::json(&json!({ "items": changes }))]);
    server
}

#[tokio::test]
async fn an_apply_that_waits_for_approval_shows_the_plan_and_exits_with_3() {
    let server = server_with("apply", &["pending", "planning", "awaiting_approval"]).await;
    let plumb = Plumb::signed_in(&server).await;

    let ran = plumb.run(&["run", "apply", WORKSPACE, "--message", "more"]).await;

    assert_eq!(ran.code, 3, "{ran:?}");
    assert!(
        ran.stdout.starts_with("Plan: 2 to add, 1 to change, 0 to destroy, 1 outputs to change.\n"),
        "{ran:?}"
    );
    assert!(ran.stdout.contains("    + terraform_data.web[\"a\"]\n"), "{ran:?}");
    assert!(ran.stdout.contains("  -/+ terraform_data.old\n"), "{ran:?}");
    assert!(!ran.stdout.contains("data.aws_ami.read"), "{ran:?}");
    assert!(ran.stdout.contains(&format!("plumb approve {RUN}")), "{ran:?}");
    let link = format!("{}/runs/{RUN}\n", server.url());
    assert!(ran.stderr.contains(&link) && ran.stdout.contains(&link), "{ran:?}");
}

#[tokio::test]
async fn an_apply_that_differs_from_its_plan_ends_with_a_warning() {
    let server = FakeServer::start().await;
    let mut applied = run("apply", "applied");
    applied["apply_differences"] = json!(["Dial shop/main: spec.level differs."]);
    server.on("POST", "/runs", [Reply::status(201, &run("apply", "pending"))]);
    server.on("GET", &format!("/runs/{RUN}"), [Reply::json(&applied)]);
    for list in ["steps", "plan/changes"] {
        server.on("GET", &format!("/runs/{RUN}/{list}"), [Reply::json(&json!({ "items": [] }))]);
    }
    let plumb = Plumb::signed_in(&server).await;

    for command in [["run", "apply", WORKSPACE], ["run", "show", RUN]] {
        let ran = plumb.run(&command).await;

        let expected = "differs from the plan:\n  Dial shop/main: spec.level differs.\n";
        assert!(ran.code == 0 && ran.stdout.ends_with(expected), "{ran:?}");
    }
}

const RELEASE_PLAN: &str = r#"Release shop/web will be upgraded
  hook Job shop/migrate: runs at pre-upgrade
        - args: ["add-column"]
        + args: ["drop-all-tables"]
  warning for Dial shop/main: not validated by the API server

  ~ Secret shop/login will be changed
      data.password: "(sensitive value)" -> "(generated on every render)"

  ! Deployment shop/web was changed outside of Helm
      metadata.labels.debug: "1"
"#;

#[tokio::test]
async fn a_helm_run_shows_hook_fields_warnings_manual_edits_and_why_an_object_always_changes() {
    let mut planned = run("plan", "planned");
    planned["workspace_kind"] = json!("helm");
    let changes = json!({ "items": [
        { "address": "Secret shop/login", "kind": "resource", "action": "update", "reason": "generated_on_every_render" },
        { "address": "output.hook Job shop/migrate", "kind": "output", "action": "update" },
    ] });
    let details = ["+ args: [\"drop-all-tables\"]", "warning for Dial", "! Deployment shop/web was changed"];
    let names = ["Hook fields and warnings are not shown", "~ hook Job shop/migrate"];
    for (text, parts) in [
        (Reply::bytes(RELEASE_PLAN.into()), &details[..]),
        (Reply::problem(403, "forbidden", "your role cannot read logs"), &names[..]),
    ] {
        let server = FakeServer::start().await;
        server.on("GET", &format!("/runs/{RUN}"), [Reply::json(&planned)]);
        server.on("GET", &format!("/runs/{RUN}/plan/changes"), [Reply::json(&changes)]);
        server.on("GET", &format!("/runs/{RUN}/plan/text"), [text]);

        let ran = Plumb::signed_in(&server).await.run(&["run", "show", RUN]).await;

        let always = [
            "Plan: 2 to create, 1 to change, 0 to delete, 1 release-level change.\n",
            "~ Secret shop/login  (the chart generates a new value on every render",
        ];
        assert!(
            ran.code == 0 && always.iter().chain(parts).all(|part| ran.stdout.contains(*part)),
            "{ran:?}"
        );
        assert!(!ran.stdout.contains("output") && !ran.stdout.contains("data.password"), "{ran:?}");
    }
}

#[tokio::test]
async fn the_exit_code_says_how_a_run_ended() {
    for (command, status, code) in [
        ("plan", "planned", 0),
        ("apply", "applied", 0),
        ("destroy", "awaiting_approval", 3),
        ("apply", "failed", 1),
        ("apply", "cancelled", 1),
    ] {
        let server = server_with(command, &[status]).await;
        let plumb = Plumb::signed_in(&server).await;

        let ran = plumb.run(&["run", command, WORKSPACE, "--json"]).await;

        assert_eq!(ran.code, code, "{command} {status}: {ran:?}");
        assert_eq!(ran.json()["status"], status, "one document, the run at its end");
        assert_eq!(server.asked("POST", "/runs")[0].body["allow_destroy"], command == "destroy");
    }
}

#[tokio::test]
async fn a_trigger_carries_its_options_and_a_key_of_its_own() {
    let server = server_with("plan", &["planned"]).await;
    let plumb = Plumb::signed_in(&server).await;
    let mut command = plumb.command(&[
        "run",
        "plan",
        WORKSPACE,
        "--no-wait",
        "--branch",
        "feature/x",
        "--var",
        "size=3=3",
        "--secret-var",
        "PIN",
        "--idempotency-key",
        "build-17",
    ]);

    let ran = ran(command.env("PIN", "1234").output().await.expect("plumb ends"));

    assert_eq!(ran.code, 0, "{ran:?}");
    assert!(ran.stdout.contains(RUN) && !ran.stdout.contains("1234"), "{ran:?}");
    let asked = &server.asked("POST", "/runs")[0];
    assert_eq!(asked.header("idempotency-key"), Some("build-17"));
    let variables = json!([{ "key": "size", "value": "3=3", "is_secret": false },
                           { "key": "PIN", "value": "1234", "is_secret": true }]);
    assert_eq!(asked.body["variables"], variables);
    assert_eq!(asked.body["branch"], "feature/x");
    assert!(server.asked("GET", &format!("/runs/{RUN}")).is_empty(), "it did not wait");
}

#[tokio::test]
async fn a_secret_is_never_taken_from_the_command_line() {
    let server = server_with("plan", &["planned"]).await;
    let plumb = Plumb::signed_in(&server).await;

    let ran = plumb.run(&["run", "plan", WORKSPACE, "--secret-var", "PIN=1234"]).await;

    assert_eq!(ran.code, 2, "{ran:?}");
    assert!(ran.stderr.contains("export PIN") && !ran.stderr.contains("1234"), "{ran:?}");
    assert!(server.asked("POST", "/runs").is_empty());
}

fn step(status: &str, bytes: usize) -> Value {
    json!({ "items": [{ "position": 1, "phase": "plan", "name": "init", "attempt": 1, "status": status,
                        "log_bytes": bytes, "duration_seconds": 4 }] })
}

fn chunk(offset: usize, text: &str, complete: bool) -> Reply {
    Reply::json(&json!({ "position": 1, "offset": offset, "next_offset": offset + text.len(), "text": text,
                         "complete": complete }))
}

/// One step whose log grows while the run is watched.
async fn server_with_growing_log() -> FakeServer {
    // The status is polled at most ten times between two reads of the steps.
    let server = server_with("plan", &[&["planning"; 12][..], &["planned"]].concat()).await;
    let steps = [("running", 6), ("running", 6), ("succeeded", 22)];
    let steps = steps.map(|(status, bytes)| Reply::json(&step(status, bytes)));
    server.on("GET", &format!("/runs/{RUN}/steps"), steps);
    let path = format!("/runs/{RUN}/logs");
    server.on(
        "GET",
        &path,
        [chunk(0, "one\ntw", false), chunk(6, "", false), chunk(6, "o\nthree\u{1b}[2J\n", true)],
    );
    server
}

#[tokio::test]
async fn followed_logs_are_read_by_offset_and_each_byte_once() {
    let server = server_with_growing_log().await;
    let plumb = Plumb::signed_in(&server).await;

    let ran = plumb.run(&["run", "logs", RUN, "--follow"]).await;

    assert_eq!(ran.code, 0, "{ran:?}");
    assert_eq!(ran.stdout, "one\ntwo\nthree\u{1b}[2J\n", "a pipe gets the log as it is");
    let asked = server.asked("GET", &format!("/runs/{RUN}/logs"));
    let offsets: Vec<&str> = asked.iter().map(|asked| asked.query.as_str()).collect();
    assert_eq!(offsets, ["position=1&offset=0", "position=1&offset=6", "position=1&offset=6"]);
}

#[tokio::test]
async fn logs_without_colour_have_no_control_sequences_but_a_redirected_step_is_raw() {
    let parts = ["\u{1b}[2Kgone\u{1b}]0;title\u{7}\n\u{1b}[3", "2mgreen\u{1b}[0m\r\u{9b}\u{202e}\n"];
    let raw = parts.concat();
    for (more, shown) in [(&[][..], "[2Kgone]0;title\ngreen\n"), (&["--step", "1"][..], raw.as_str())] {
        let server = FakeServer::start().await;
        server.on("GET", &format!("/runs/{RUN}/steps"), [Reply::json(&step("succeeded", 40))]);
        let chunks = [chunk(0, parts[0], false), chunk(parts[0].len(), parts[1], true)];
        server.on("GET", &format!("/runs/{RUN}/logs"), chunks);
        let plumb = Plumb::signed_in(&server).await;

        let ran = plumb.run(&[&["run", "logs", RUN, "--no-color"], more].concat()).await;

        assert_eq!((ran.code, ran.stdout.as_str()), (0, shown), "{ran:?}");
    }
}

#[tokio::test]
async fn a_followed_run_shows_steps_and_harmless_logs_on_stderr_and_the_answer_on_stdout() {
    let server = server_with_growing_log().await;
    let plumb = Plumb::signed_in(&server).await;

    let ran = plumb.run(&["run", "plan", WORKSPACE]).await;

    assert_eq!(ran.code, 0, "{ran:?}");
    let log = "• plan init\n  │ one\n  │ two\n  │ three[2J\n✓ plan init (4 s)\n";
    assert!(ran.stderr.contains(log), "{ran:?}");
    assert!(ran.stdout.starts_with("Plan: ") && !ran.stdout.contains("three"), "{ran:?}");
}

#[tokio::test]
async fn quiet_means_nothing_on_stderr() {
    let server = server_with_growing_log().await;
    let plumb = Plumb::signed_in(&server).await;

    let ran = plumb.run(&["run", "plan", WORKSPACE, "--quiet"]).await;

    assert_eq!((ran.code, ran.stderr.as_str()), (0, ""));
}

#[tokio::test]
async fn the_log_of_one_step_is_printed_byte_for_byte() {
    let server = server_with("plan", &["planned"]).await;
    let plumb = Plumb::signed_in(&server).await;
    let path = format!("/runs/{RUN}/logs");
    server.on("GET", &path, [chunk(0, "first\n", false), chunk(6, "second", true)]);

    let ran = plumb.run(&["run", "logs", RUN, "--step", "1"]).await;

    assert_eq!((ran.code, ran.stdout.as_str()), (0, "first\nsecond"));
}

#[tokio::test]
async fn ctrl_c_stops_watching_and_says_how_to_go_on() {
    let server = server_with("apply", &["planning"]).await;
    let plumb = Plumb::signed_in(&server).await;
    let child = plumb.command(&["run", "apply", WORKSPACE]).spawn().expect("plumb starts");
    let pid = nix::unistd::Pid::from_raw(child.id().expect("running").try_into().expect("a pid"));
    eventually("it watches the run", || server.asked("GET", &format!("/runs/{RUN}/steps")).len() >= 2).await;

    nix::sys::signal::kill(pid, nix::sys::signal::Signal::SIGINT).expect("sent");
    let ran = ran(child.wait_with_output().await.expect("plumb ends"));

    assert_eq!(ran.code, 130, "{ran:?}");
    assert!(ran.stderr.contains("continues on the server"), "{ran:?}");
    assert!(ran.stderr.contains(&format!("plumb run logs {RUN} --follow")), "{ran:?}");
    assert!(ran.stderr.contains(&format!("plumb run cancel {RUN}")), "{ran:?}");
    assert!(server.asked("POST", &format!("/runs/{RUN}/cancel")).is_empty());
}

#[tokio::test]
async fn a_waiting_run_says_for_what_it_waits() {
    let server = server_with("apply", &[]).await;
    let plumb = Plumb::signed_in(&server).await;
    let mut waits = run("apply", "pending");
    waits["waiting"] = json!({ "position": 2, "reason": "another run is active in the workspace" });
    let (mut closer, mut starting) = (waits.clone(), waits.clone());
    closer["waiting"]["position"] = json!(1);
    starting["waiting"] = json!({ "position": 0, "reason": "the executor is starting" });
    starting["waiting_code"] = json!("executor_starting");
    let path = format!("/runs/{RUN}");
    server.on(
        "GET",
        &path,
        [
            Reply::json(&waits),
            Reply::json(&waits),
            Reply::json(&closer),
            Reply::json(&starting),
            Reply::json(&run("apply", "applied")),
        ],
    );

    let ran = plumb.run(&["run", "apply", WORKSPACE]).await;

    assert_eq!(ran.code, 0, "{ran:?}");
    let said = "waiting: another run is active in the workspace (2 runs ahead)";
    assert_eq!(ran.stderr.matches("waiting: ").count(), 1, "{ran:?}");
    assert_eq!(ran.stderr.matches(said).count(), 1, "{ran:?}");
}

#[tokio::test]
async fn a_drift_repair_that_reverts_nothing_fails() {
    for (reason, code) in [(None, 0), (Some("no_changes"), 1)] {
        let server = server_with("apply", &[]).await;
        let plumb = Plumb::signed_in(&server).await;
        let mut ended = run("apply", "applied");
        ended["status_reason"] = json!(reason);
        server.on("POST", &format!("/drift/{WORKSPACE}/repair"), [Reply::json(&run("apply", "pending"))]);
        server.on("GET", &format!("/runs/{RUN}"), [Reply::json(&ended)]);

        let ran = plumb.run(&["drift", "repair", WORKSPACE]).await;

        assert_eq!((ran.code, ran.stderr.contains("No drift was repaired")), (code, code == 1), "{ran:?}");
        assert_eq!(server.asked("GET", &format!("/runs/{RUN}")).len(), 1);
    }
}

#[tokio::test]
async fn show_labels_the_reason_for_waiting_once() {
    let server = server_with("apply", &[]).await;
    let plumb = Plumb::signed_in(&server).await;
    let mut waits = run("apply", "pending");
    waits["waiting"] =
        json!({ "position": 1, "reason": "another run is active in the workspace", "blocking_run_id": RUN });
    waits["break_glass"] = json!({ "at": "2026-01-05T10:00:00Z", "reason": "the site is down" });
    server.on("GET", &format!("/runs/{RUN}"), [Reply::json(&waits)]);

    let ran = plumb.run(&["run", "show", RUN]).await;

    assert!(ran.stdout.contains("the site is down"), "{ran:?}");
    let line = ran.stdout.lines().find(|line| line.contains("another run is active")).unwrap();
    assert_eq!(line.matches("waiting").count(), 1, "{ran:?}");
    assert!(line.contains(&format!("see run {RUN}")), "{ran:?}");
}

#[tokio::test]
async fn a_user_who_cannot_approve_is_told_why_instead_of_the_command() {
    let server = server_with("apply", &["pending"]).await;
    let mut waiting = run("apply", "awaiting_approval");
    let refused = json!({ "allowed": false, "reason": "You need the approve right." });
    waiting["actions"] = json!({ "approve": refused, "reject": refused });
    server.on("GET", &format!("/runs/{RUN}"), [Reply::json(&waiting)]);

    let ran = Plumb::signed_in(&server).await.run(&["run", "apply", WORKSPACE]).await;

    assert_eq!(ran.code, 3, "{ran:?}");
    assert!(ran.stdout.contains("You cannot approve it now. You need the approve right."), "{ran:?}");
    assert!(!ran.stdout.contains("plumb approve") && !ran.stdout.contains("plumb reject"), "{ran:?}");
}

#[tokio::test]
async fn an_early_diff_is_printed_once_beside_the_result_and_a_slow_plan_suggests_it() {
    let server = server_with("plan", &["planned"]).await;
    let with = |status: &str, early_diff: &str| {
        let mut run = run("plan", status);
        run["early_diff"] = json!(early_diff);
        Reply::json(&run)
    };
    let replies =
        [with("planning", "available"), with("planning", "available"), with("planned", "suggested")];
    server.on("GET", &format!("/runs/{RUN}"), replies);
    let change =
        json!({ "address": "a.early", "action": "update", "attributes": [{ "path": "size", "after": 2 }] });
    let diff = json!({ "early_diff": { "changes": [change], "omitted": 3 } });
    server.on("GET", &format!("/runs/{RUN}/early-diff"), [Reply::json(&diff)]);

    let ran = Plumb::signed_in(&server).await.run(&["run", "plan", WORKSPACE]).await;

    for text in
        ["Preliminary changes", "~ a.early\n        size: (not set) → 2\n  and 3 more", "--early-diff true"]
    {
        assert_eq!(ran.stderr.matches(text).count(), 1, "{text}: {ran:?}");
    }
    assert!(ran.code == 0 && !ran.stdout.contains("a.early"), "{ran:?}");
}

#[tokio::test]
async fn a_cancelled_apply_states_its_effect() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    server.on("POST", &format!("/runs/{RUN}/cancel"), [Reply::json(&run("apply", "applying"))]);
    let cancelled = plumb.run(&["run", "cancel", RUN]).await;
    assert!(cancelled.stdout.contains("are not rolled back"), "{cancelled:?}");
}

#[tokio::test]
async fn a_summary_labels_its_changes_and_counts_the_rest() {
    let server = server_with("apply", &["awaiting_approval"]).await;
    let plumb = Plumb::signed_in(&server).await;
    let first = json!({ "total": 5, "next_cursor": "3", "items": [
        { "address": "a.imported", "action": "no_op", "import_id": "i-1" },
        { "address": "a.moved", "action": "no_op", "previous_address": "a.old" },
        { "address": "a.edited", "action": "update", "reason": "found_only_by_refresh" },
    ] });
    let last = json!({ "items": [{ "address": "a.last", "action": "create" }] });
    server.on("GET", &format!("/runs/{RUN}/plan/changes"), [&first, &first, &last].map(Reply::json));

    let shown = plumb.run(&["run", "show", RUN]).await;
    let all = plumb.run(&["run", "changes", RUN, "--all", "--json"]).await;

    let rest = format!("and 2 more: plumb run changes {RUN} --all");
    for part in ["(imported from i-1)", "(moved from a.old)", "(found only by refresh)", &rest] {
        assert!(shown.stdout.contains(part), "{part}: {shown:?}");
    }
    assert_eq!(all.json()["items"][3]["address"], "a.last", "{all:?}");
}

#[tokio::test]
async fn an_unknown_status_is_answered_with_the_known_ones() {
    let plumb = Plumb::signed_in(&FakeServer::start().await).await;
    let ran = plumb.run(&["run", "list", "--status", "failed,bogus"]).await;
    assert!(ran.code == 1 && ran.stderr.contains("`bogus`; use pending, "), "{ran:?}");
}

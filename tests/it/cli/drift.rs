//! `plumb drift`: a result that is missing or stale never looks clean.

use plumbline_test_support::cli::server::{FakeServer, Plumb, Ran, Reply, ran};
use plumbline_test_support::emulator::program::scratch;
use plumbline_test_support::emulator::session::Session;
use plumbline_test_support::emulator::template::initialised;
use plumbline_test_support::git::git;
use serde_json::{Value, json};

use super::runs::{RUN, run, server_with};

const WORKSPACE: &str = "0190f3c2-0000-7000-8000-0000000000b1";

pub(super) fn workspace(name: &str, status: &str, stale_reason: Option<&str>) -> Value {
    let verdict = match stale_reason.or((status == "unknown").then_some("never checked")) {
        Some(reason) => json!({ "outcome": "not_checked", "code": "any", "summary": reason }),
        None => json!({ "outcome": if status == "drifted" { "problem" } else { "confirmed" }, "code": "any",
            "summary": "Checked.", "examined": { "by": "check", "at": "2020-01-31T13:00:00Z" } }),
    };
    json!({ "verdict": verdict, "is_untracked_known": true,
        "workspace_id": WORKSPACE, "workspace_name": name, "environment": "prod", "region": "eu-west-1",
        "drift_status": status, "stale_reason": stale_reason, "is_checking": false,
        "counts": { "modified": i64::from(status == "drifted"), "deleted": 0, "mismatch": 0, "untracked": 0 } })
}

pub(super) fn fleet(workspaces: &[Value]) -> Value {
    let count = |is_match: fn(&Value) -> bool| workspaces.iter().filter(|one| is_match(one)).count();
    json!({ "totals": { "modified": 0, "deleted": 0, "mismatch": 0, "untracked": 0 },
        "workspaces_total": workspaces.len(), "by_workspace": workspaces,
        "is_untracked_known": true,
        "verdict": { "outcome": "not_checked", "summary": "Summary.", "unscheduled": 0,
            "problem": count(|one| one["verdict"]["outcome"] == "problem"),
            "confirmed": count(|one| one["verdict"]["outcome"] == "confirmed"),
            "not_checked": count(|one| one["verdict"]["outcome"] == "not_checked") },
        "workspaces_checking": count(|one| one["is_checking"] == true) })
}

pub(super) fn report(mut workspace: Value, resources: &[Value]) -> Value {
    workspace["has_drift"] = json!(workspace["drift_status"] == "drifted");
    workspace["resources"] = json!(resources);
    workspace["is_truncated"] = json!(false);
    workspace
}

#[tokio::test]
async fn stale_and_unknown_workspaces_are_not_clean_in_the_table_or_the_csv() {
    let server = FakeServer::start().await;
    let mut workspaces =
        [workspace("=old", "clean", Some("the check failed")), workspace("new", "unknown", None)];
    workspaces[1]["is_untracked_known"] = json!(false);
    server.on("GET", "/drift/summary", [Reply::json(&fleet(&workspaces))]);
    let plumb = Plumb::signed_in(&server).await;

    let table = plumb.run(&["drift", "list"]).await;
    let csv = plumb.run(&["drift", "list", "--csv"]).await;

    for shown in [&table, &csv] {
        assert!(shown.code == 0 && !shown.stdout.replace(" 0 clean,", "").contains("clean"), "{shown:?}");
        assert!(shown.stdout.contains("the check failed"), "{shown:?}");
    }
    assert!(csv.stdout.contains(r#""'=old","prod","eu-west-1","stale","0","0","0""#), "{csv:?}");
    assert!(csv.stdout.contains(r#""new","prod","eu-west-1","unknown","","","","""#), "{csv:?}");
}

#[tokio::test]
async fn a_scan_shows_the_report_and_fails_unless_its_result_was_recorded() {
    let finding = |address: &str, drift_type: &str| {
        json!({ "address": address, "type": "aws_vpc", "provider": "hashicorp/aws", "drift_type": drift_type,
            "planned_action": "update", "attributes": ["tags.team"], "detected_at": "2020-01-31T12:00:00Z" })
    };
    let mut drifted = workspace("web", "drifted", None);
    drifted["run_id"] = json!(RUN);
    let drifted = report(drifted, &[finding("aws_vpc.a", "tolerated"), finding("aws_vpc.b", "modified")]);
    let stale = report(workspace("web", "clean", Some("an apply overlapped the check")), &[]);
    let in_order =
        ["aws_vpc.b", "tags.team", "Tolerated", "aws_vpc.a", "plumb run changes", "Repair:", "Accept:"];
    for (status, report, code, parts) in [
        ("planned", &drifted, 0, &in_order[..]),
        ("planned", &stale, 1, &["not checked", "an apply overlapped the check"]),
        ("failed", &stale, 1, &["not checked"]),
    ] {
        let server = server_with("drift", &[status]).await;
        server.on(
            "POST",
            &format!("/drift/{WORKSPACE}/scan"),
            [Reply::status(202, &run("drift", "pending"))],
        );
        server.on("GET", &format!("/drift/{WORKSPACE}"), [Reply::json(report)]);
        let plumb = Plumb::signed_in(&server).await;

        let text = plumb.run(&["drift", "scan", WORKSPACE]).await;
        let document = plumb.run(&["drift", "scan", WORKSPACE, "--json"]).await;

        assert_eq!((text.code, document.code, &document.json()), (code, code, report), "{text:?}");
        let places: Vec<usize> = parts.iter().map(|part| text.stdout.find(part).expect(part)).collect();
        assert!(places.is_sorted(), "{text:?}");
        assert_eq!(text.stderr.contains("the provider said no"), status == "failed", "{text:?}");
    }
}

#[tokio::test]
async fn a_helm_report_counts_tolerated_differences_and_gives_the_reason_for_each() {
    let finding = |address: &str, action: &str| {
        json!({ "address": address, "type": "", "provider": "", "drift_type": "tolerated",
            "planned_action": action, "attributes": [], "detected_at": "2020-01-31T12:00:00Z" })
    };
    let findings = [finding("Secret shop/login", "update"), finding("Deployment shop/web", "no_op")];
    let server = FakeServer::start().await;
    let clean = report(workspace("web", "clean", None), &findings);
    server.on("GET", &format!("/drift/{WORKSPACE}"), [Reply::json(&clean)]);

    let shown = Plumb::signed_in(&server).await.run(&["drift", "show", WORKSPACE]).await;

    let parts = ["2 tolerated", "added outside of Helm", "Deployment", "generated on every render", "Secret"];
    assert!(parts.map(|part| shown.stdout.find(part).expect(part)).is_sorted(), "{shown:?}");
}

#[tokio::test]
async fn a_fleet_scan_waits_for_exactly_the_requested_workspaces_even_if_a_check_has_already_failed() {
    let mut unrelated = workspace("other", "unknown", None);
    unrelated["workspace_id"] = json!(RUN);
    unrelated["is_checking"] = json!(true);
    let mut checking = workspace("web", "unknown", None);
    checking["is_checking"] = json!(true);
    let [busy, clean, failed] =
        [checking, workspace("web", "clean", None), workspace("web", "clean", Some("the check failed"))]
            .map(|web| fleet(&[web, unrelated.clone()]));
    let started = json!({ "requested": 1, "skipped": 0, "workspace_ids": [WORKSPACE],
        "skipped_workspaces": [], "requested_at": "2020-01-31T12:00:00Z" });
    for (first, last, code) in [(&failed, &failed, 1), (&busy, &failed, 1), (&busy, &clean, 0)] {
        let server = FakeServer::start().await;
        server.on("POST", "/drift/scan", [Reply::status(202, &started)]);
        server.on("GET", "/drift/summary", [first, first, last].map(Reply::json));

        let scanned = Plumb::signed_in(&server).await.run(&["drift", "scan", "--json"]).await;

        assert_eq!((scanned.code, &scanned.json()), (code, last), "{scanned:?}");
    }
}

#[tokio::test]
async fn a_fleet_scan_fails_unless_every_workspace_has_a_check_from_after_the_request() {
    let skipped = |code: &str| json!([{ "workspace_id": WORKSPACE, "workspace_name": "web", "code": code, "reason": "its state is locked" }]);
    let (before, after) = ("2020-01-31T11:00:00Z", "2020-01-31T13:00:00Z");
    for (ids, skips, by, at, code, note) in [
        (json!([WORKSPACE]), json!([]), "check", after, 0, ""),
        (json!([WORKSPACE]), json!([]), "check", before, 1, "The check of web has no result"),
        (json!([WORKSPACE]), json!([]), "apply", after, 1, "The check of web has no result"),
        (json!([]), skipped("already_running"), "check", after, 0, ""),
        (json!([]), skipped("not_applied"), "check", before, 0, "web was skipped"),
        (json!([]), skipped("state_locked"), "check", before, 1, "web was skipped: its state is locked"),
    ] {
        let mut web = workspace("web", "clean", None);
        web["verdict"] = json!({ "outcome": "confirmed", "code": "no_drift", "summary": "", "examined": { "by": by, "at": at } });
        let count = |list: &Value| list.as_array().unwrap().len();
        let started = json!({ "requested": count(&ids), "skipped": count(&skips), "workspace_ids": ids,
            "skipped_workspaces": skips, "requested_at": "2020-01-31T12:00:00Z" });
        let server = FakeServer::start().await;
        server.on("POST", "/drift/scan", [Reply::status(202, &started)]);
        server.on("GET", "/drift/summary", [Reply::json(&fleet(&[web]))]);

        let scanned = Plumb::signed_in(&server).await.run(&["drift", "scan"]).await;

        assert!(scanned.code == code && scanned.stderr.contains(note), "{started}: {scanned:?}");
    }
}

#[tokio::test]
async fn a_drift_run_with_only_mismatches_does_not_read_as_clean() {
    let server = server_with("drift", &["planned"]).await;

    let checked = Plumb::signed_in(&server).await.run(&["run", "drift", WORKSPACE]).await;

    assert!(checked.code == 0 && checked.stdout.starts_with("Drift found. Plan: 2 to add"), "{checked:?}");
    assert!(checked.stderr.contains(&format!("plumb drift show {WORKSPACE}")), "{checked:?}");
}

#[tokio::test]
async fn a_clean_drift_run_ends_and_counts_the_tolerated_differences_that_it_lists() {
    let server = FakeServer::start().await;
    let mut clean = run("drift", "planned");
    clean["has_changes"] = json!(false);
    let secret = |kind: &str| json!({ "address": "Secret shop/login", "kind": kind, "action": "update" });
    server.on("POST", "/runs", [Reply::status(201, &run("drift", "pending"))]);
    server.on("GET", &format!("/runs/{RUN}"), [Reply::json(&clean)]);
    server.on("GET", &format!("/runs/{RUN}/steps"), [Reply::json(&json!({ "items": [] }))]);
    let changes = json!({ "items": [secret("resource"), secret("drift")] });
    server.on("GET", &format!("/runs/{RUN}/plan/changes"), [Reply::json(&changes)]);
    let plumb = Plumb::signed_in(&server).await;

    for command in [["run", "drift", WORKSPACE], ["run", "show", RUN]] {
        let shown = plumb.run(&command).await;

        let expected = "No drift. 1 difference below is tolerated.\n    ~ Secret shop/login\n";
        assert!(shown.code == 0 && shown.stdout.ends_with(expected), "{shown:?}");
    }
}

#[tokio::test]
async fn a_drift_run_whose_plan_is_in_doubt_does_not_read_as_clean() {
    let server = FakeServer::start().await;
    let mut doubted = run("drift", "planned");
    doubted["has_changes"] = json!(false);
    doubted["notices"] = json!([{ "code": "outdated_upstream_outputs", "severity": "warning", "count": 1,
        "summary": "The outputs of net are outdated" }]);
    server.on("GET", &format!("/runs/{RUN}"), [Reply::json(&doubted)]);
    for list in ["steps", "plan/changes"] {
        server.on("GET", &format!("/runs/{RUN}/{list}"), [Reply::json(&json!({ "items": [] }))]);
    }

    let shown = Plumb::signed_in(&server).await.run(&["run", "show", RUN]).await;

    assert!(shown.stdout.contains("Not checked: The outputs of net are outdated."), "{shown:?}");
    assert!(!shown.stdout.contains("No drift"), "{shown:?}");
}

/// Runs a command line whose arguments have no spaces, and requires its exit code.
async fn call(plumb: &Plumb, line: &str, code: i32) -> Ran {
    let mut command = plumb.command(&line.split(' ').collect::<Vec<_>>());
    let done = ran(command.env("PLUMB_BUSINESS_UNIT", "default").output().await.expect("plumb runs"));
    assert_eq!(done.code, code, "{line}: {done:?}");
    done
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_drift_and_inventory_commands_work_against_the_real_server() {
    let scratch = scratch();
    let repository = scratch.path().join("repositories/stack");
    std::fs::create_dir_all(&repository).unwrap();
    git(&repository, &["init", "--quiet"]);
    let commit = |input: &str| {
        let main = format!("resource \"terraform_data\" \"web\" {{\n  input = \"{input}\"\n}}\n");
        std::fs::write(repository.join("main.tf"), main).unwrap();
        git(&repository, &["add", "-A"]);
        git(&repository, &["commit", "--quiet", "-m", input]);
    };
    commit("applied");
    let mut options = initialised(scratch.path().join("home")).await;
    options.repositories = Some(scratch.path().join("repositories"));
    let emulator = plumbline_emulator::Emulator::start(options).await.expect("it starts");
    let session = Session::sign_in(&emulator.facts).await;
    let workspace = session.import(&repository.display().to_string()).await.remove(0);
    session.apply(&workspace).await;
    commit("pending");
    let plumb = Plumb::new(&emulator.facts.url);
    let password = std::fs::read_to_string(&emulator.facts.password_file).unwrap();
    plumb.run_with(&["login", "--email", &emulator.facts.admin_email, "--password-stdin"], &password).await;

    let filters =
        format!("--status ghost --provider aws --account 1 --region r --type t -w {workspace} --tag k=v");
    for (line, code, expected) in [
        ("drift list --outcome not_checked", 0, "Matched at the last apply"),
        ("drift list", 0, "unmanaged unknown"),
        ("workspace list --status in_sync", 0, "in_sync"),
        ("rule list", 0, "The security scan is off."),
        (&format!("rule list {workspace}"), 0, "Who must approve"),
        ("gate set scan warn", 0, "warn"),
        ("exception waive scan CKV_1 --reason known --days 2", 0, "Waived"),
        ("exception list", 0, "(soon)"),
        ("status", 0, "Exceptions that end soon"),
        ("drift scan", 0, "1 drifted"),
        ("workspace list --status not_applied --sort status", 0, "Changes are not deployed"),
        (&format!("workspace show {workspace}"), 0, "Next: plumb run apply"),
        ("integration set drift interval_hours=0", 0, "interval_hours  0"),
        ("drift list", 0, "Scheduled drift checks are off"),
        (&format!("drift show {workspace}"), 0, "mismatch  terraform_data.web"),
        ("drift list --status drifted --csv", 0, r#""drifted","0","0","1""#),
        (&format!("drift scan {workspace} --json"), 0, r#""has_drift":true"#),
        ("integration set drift interval_hours=24", 0, "interval_hours  24"),
        ("integration set inventory interval_minutes=0", 0, "interval_minutes  0"),
        ("inventory summary", 0, "plumb account"),
        ("inventory scans", 0, "plumb account"),
        ("inventory scan", 1, "no cloud account to scan"),
        (&format!("inventory list {filters} --search s"), 0, "No matching assets."),
        ("inventory import-blocks --json", 0, r#""imports":[]"#),
        (&format!("inventory import-blocks {RUN}"), 1, "asset"),
        ("inventory ignore add --type ec2:* --dry-run", 0, "would ignore: 0"),
        ("inventory ignore add --tag team=lab", 0, "Added ignore rule"),
    ] {
        let done = call(&plumb, line, code).await;
        assert!(done.stdout.contains(expected) || done.stderr.contains(expected), "{line}: {done:?}");
    }
    let rules = call(&plumb, "inventory ignore list --json", 0).await.json();
    call(&plumb, &format!("inventory ignore delete {}", rules["items"][0]["id"].as_str().unwrap()), 0).await;
    emulator.stop().await.expect("it stops");
}

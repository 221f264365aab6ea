//! Variables and variable sets.

use std::io::Write as _;

use plumbline_test_support::cli::server::{FakeServer, Plumb, Reply, ran};
use serde_json::{Value, json};

const ID: &str = "0190f3c2-0000-7000-8000-0000000000d1";
const SET: &str = "0190f3c2-0000-7000-8000-0000000000d2";
const WORKSPACE: &str = "0190f3c2-0000-7000-8000-0000000000b1";

fn variable(key: &str, value: Value, is_secret: bool) -> Value {
    json!({ "id": ID, "scope": "global", "key": key, "value": value, "masked_tail": is_secret.then_some("…1234"),
            "is_secret": is_secret, "is_hcl": false, "is_readable": true, "description": "what for", "version": 3 })
}

fn page(items: &[Value]) -> Reply {
    Reply::json(&json!({ "items": items }))
}

#[tokio::test]
async fn set_creates_what_is_missing_and_edits_the_version_that_it_read() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    server.on("GET", "/variables", [page(&[]), page(&[variable("region", json!("old"), false)])]);
    server.on("POST", "/variables", [Reply::status(201, &variable("region", json!("eu"), false))]);
    let one = format!("/variables/{ID}");
    let seen = Reply::json(&variable("region", json!("old"), false)).header("etag", "\"v3\"");
    server.on("GET", &one, [seen]);
    server.on("PATCH", &one, [Reply::json(&variable("region", json!("eu"), false))]);
    server.on("DELETE", &one, [Reply::empty(204)]);

    let created = plumb.run(&["var", "set", "region", "=eu ${x}"]).await;
    assert_eq!(created.code, 0, "{created:?}");
    assert!(created.stdout.contains("Created the variable region"), "{created:?}");
    let asked = &server.asked("POST", "/variables")[0];
    assert_eq!(asked.body, json!({ "key": "region", "value": "=eu ${x}" }));
    assert!(asked.header("idempotency-key").is_some());

    let changed = plumb.run(&["var", "set", "region", "eu", "--hcl", "--description", "d"]).await;
    assert_eq!(changed.code, 0, "{changed:?}");
    let asked = &server.asked("PATCH", &one)[0];
    assert_eq!(asked.body, json!({ "value": "eu", "is_hcl": true, "description": "d" }));
    assert_eq!(asked.header("if-match"), Some("\"v3\""));

    assert_eq!(plumb.run(&["var", "set", "region"]).await.code, 2, "nothing to change");
    assert_eq!(plumb.run(&["var", "delete", "region"]).await.code, 2, "nobody to ask");
    assert_eq!(plumb.run(&["var", "delete", "other", "--yes"]).await.code, 1);
    let deleted = plumb.run(&["var", "delete", "region", "--yes"]).await;
    assert_eq!(deleted.code, 0, "{deleted:?}");
    assert_eq!(server.asked("DELETE", &one).len(), 1);
}

#[tokio::test]
async fn a_secret_comes_from_stdin_or_a_file_and_never_from_an_argument() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let own = format!("/workspaces/{WORKSPACE}/variables");
    server.on("GET", &own, [page(&[])]);
    server.on("POST", &own, [Reply::status(201, &variable("key", json!(null), true))]);

    let argument = plumb.run(&["var", "set", "key", "hush-hush", "--secret", "-w", WORKSPACE]).await;
    assert_eq!(argument.code, 2, "{argument:?}");
    assert!(
        argument.stderr.contains("--value-stdin") && !argument.stderr.contains("hush-hush"),
        "{argument:?}"
    );

    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("key.pem");
    std::fs::write(&file, "-----BEGIN-----\r\nhush\n").unwrap();
    let path = file.to_str().unwrap();
    let from_file =
        plumb.run(&["var", "set", "key", "--secret", "--value-file", path, "-w", WORKSPACE]).await;
    assert_eq!(from_file.code, 0, "{from_file:?}");
    assert!(from_file.stderr.contains("ends with a newline"), "{from_file:?}");
    let arguments = ["var", "set", "key", "--secret", "--value-stdin", "-w", WORKSPACE];
    let from_stdin = plumb.run_with(&arguments, "hush from stdin").await;
    assert_eq!(from_stdin.code, 0, "{from_stdin:?}");
    let asked = server.asked("POST", &own);
    assert_eq!(
        asked[0].body,
        json!({ "key": "key", "value": "-----BEGIN-----\r\nhush\n", "is_secret": true })
    );
    assert_eq!(asked[1].body["value"], "hush from stdin");

    std::fs::write(&file, [0xff, 0xfe]).unwrap();
    let binary = plumb.run(&["var", "set", "key", "--value-file", path, "-w", WORKSPACE]).await;
    assert!(binary.code == 2 && binary.stderr.contains("not valid UTF-8"), "{binary:?}");
    std::fs::write(&file, "x".repeat((64 << 10) + 1)).unwrap();
    let long = plumb.run(&["var", "set", "key", "--value-file", path, "-w", WORKSPACE]).await;
    assert!(long.code == 2 && long.stderr.contains("64 KiB"), "{long:?}");

    // What is a secret already is one, whether the command says so or not.
    server.on("GET", &own, [page(&[variable("key", json!(null), true)])]);
    let again = plumb.run(&["var", "set", "key", "hush-hush", "-w", WORKSPACE]).await;
    assert!(again.code == 2 && again.stderr.contains("--value-stdin"), "{again:?}");
    assert_eq!(server.asked("POST", &own).len(), 2);
}

#[tokio::test]
async fn lists_show_tails_of_secrets_and_what_cannot_be_opened() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let mut lost = variable("lost", json!(null), false);
    lost["is_readable"] = json!(false);
    let items = [variable("region", json!("eu\nwest"), false), variable("password", json!(null), true), lost];
    server.on("GET", "/variables", [page(&items)]);

    let listed = plumb.run(&["var", "list"]).await;

    assert_eq!(listed.code, 0, "{listed:?}");
    for shown in ["region    eu west", "(secret…1234)", "(cannot be decrypted; set it again)"] {
        assert!(listed.stdout.contains(shown), "{shown}: {listed:?}");
    }
}

#[tokio::test]
async fn the_merged_view_says_where_each_value_comes_from() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let merged = json!({ "key": "region", "value": "eu", "masked_tail": null, "is_secret": false, "is_hcl": true,
        "is_readable": true, "source": { "scope": "workspace" },
        "overrides": [{ "scope": "variable_set", "name": "shared", "priority": 1, "id": SET }, { "scope": "global" }] });
    let view = |pinned: Option<bool>| {
        Reply::json(
            &json!({ "items": [merged], "total_bytes": 8, "fits": pinned.is_some(), "pinned": pinned }),
        )
    };
    server.on("GET", &format!("/workspaces/{WORKSPACE}/variables/effective"), [view(None)]);
    server.on("GET", &format!("/runs/{ID}/variables"), [view(Some(false))]);

    let effective = plumb.run(&["var", "effective", WORKSPACE]).await;
    assert!(effective.stdout.contains("workspace"), "{effective:?}");
    assert!(effective.stdout.contains("variable_set shared, global"), "{effective:?}");
    assert!(effective.stderr.contains("exceed the limit for a run"), "{effective:?}");
    let of_run = plumb.run(&["run", "variables", ID]).await;
    assert!(of_run.stdout.contains("variable_set shared, global"), "{of_run:?}");
    assert!(of_run.stderr.contains("has not started"), "{of_run:?}");
}

#[tokio::test]
async fn a_variable_set_is_found_by_name_and_attached() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let set = json!({ "id": SET, "name": "shared", "description": null, "priority": 7, "all_workspaces": false,
                      "version": 2 });
    let one = format!("/variable-sets/{SET}");
    server.on("GET", "/variable-sets", [page(std::slice::from_ref(&set))]);
    server.on("POST", "/variable-sets", [Reply::status(201, &set)]);
    server.on("GET", &one, [Reply::json(&set).header("etag", "\"v2\"")]);
    server.on("PATCH", &one, [Reply::json(&set)]);
    server.on("DELETE", &one, [Reply::empty(204)]);
    let attached =
        json!({ "workspace_id": WORKSPACE, "workspace_name": "web", "created_at": "2020-01-01T00:00:00Z" });
    server.on("GET", &format!("{one}/workspaces"), [page(&[attached])]);
    for method in ["PUT", "DELETE"] {
        server.on(method, &format!("{one}/workspaces/{WORKSPACE}"), [Reply::empty(204)]);
    }
    server.on("GET", &format!("{one}/variables"), [page(&[])]);
    server.on("POST", &format!("{one}/variables"), [Reply::status(201, &variable("k", json!("v"), false))]);

    for arguments in [
        &["variable-set", "create", "shared", "--priority", "7"][..],
        &["variable-set", "update", "shared", "--all-workspaces", "true"],
        &["variable-set", "attach", "shared", WORKSPACE],
        &["variable-set", "detach", "shared", WORKSPACE],
        &["var", "set", "k", "v", "--variable-set", "shared"],
        &["variable-set", "list"],
        &["variable-set", "delete", "shared", "--yes"],
    ] {
        let done = plumb.run(arguments).await;
        assert_eq!(done.code, 0, "{arguments:?}: {done:?}");
    }
    assert_eq!(server.asked("POST", "/variable-sets")[0].body, json!({ "name": "shared", "priority": 7 }));
    let edit = &server.asked("PATCH", &one)[0];
    assert_eq!((&edit.body, edit.header("if-match")), (&json!({ "all_workspaces": true }), Some("\"v2\"")));
    assert_eq!(server.asked("PUT", &format!("{one}/workspaces/{WORKSPACE}")).len(), 1);
    assert_eq!(server.asked("POST", &format!("{one}/variables")).len(), 1);
    let shown = plumb.run(&["variable-set", "show", "shared"]).await;
    assert!(shown.stdout.contains("attached to     web"), "{shown:?}");
    let unknown = plumb.run(&["variable-set", "show", "other"]).await;
    assert!(unknown.code == 1 && unknown.stderr.contains("variable set `other` not found"), "{unknown:?}");
}

#[tokio::test]
async fn a_secret_file_is_sent_in_base64_and_one_that_is_too_large_is_refused() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    server.on("GET", "/variables", [page(&[])]);
    server.on("POST", "/variables", [Reply::status(201, &variable("file:key", Value::Null, true))]);
    let file = tempfile::NamedTempFile::new().unwrap();
    let set = ["var", "set", "file:key", "--value-file", file.path().to_str().unwrap()];

    std::fs::write(&file, [0, 255, b'\r', b'\n']).unwrap();
    assert_eq!(plumb.run(&set).await.code, 0);
    std::fs::write(&file, vec![b'a'; 50_000]).unwrap();
    let large = plumb.run(&set).await;

    assert!(large.code == 2 && large.stderr.contains("48 KiB"), "{large:?}");
    let bodies = Vec::from_iter(server.asked("POST", "/variables").into_iter().map(|asked| asked.body));
    assert_eq!(bodies, [json!({ "key": "file:key", "value": "AP8NCg==", "is_secret": true })]);
}

#[tokio::test]
async fn import_sends_the_bytes_of_the_file_and_only_previews_without_confirmation() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let item = json!({ "line": 1, "key": "A", "category": "env", "status": "new", "value": "1",
                       "is_secret": false, "is_hcl": false });
    server.on(
        "POST",
        "/variables/import",
        [Reply::json(&json!({ "format": "env", "revision": "r1", "items": [item] }))],
    );
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join(".env");
    let arguments = ["var", "import", file.to_str().unwrap(), "--secret", "A"];

    std::fs::write(&file, b"\xff\xfeA\0=\0").unwrap();
    let unconfirmed = plumb.run(&arguments).await;
    std::fs::write(&file, vec![b'#'; 513 << 10]).unwrap();
    let large = plumb.run(&arguments).await;

    assert!(unconfirmed.code == 2 && unconfirmed.stderr.contains("--yes"), "{unconfirmed:?}");
    assert!(large.code == 2 && large.stderr.contains("512 KiB"), "{large:?}");
    let sent = Vec::from_iter(server.asked("POST", "/variables/import").into_iter().map(|asked| asked.body));
    let preview = json!({ "content": "//5BAD0A", "is_base64": true, "file_name": ".env", "secret_keys": ["A"],
                          "dry_run": true });
    assert_eq!(sent, [preview]);
}

#[tokio::test]
async fn an_outdated_import_shows_a_new_preview_and_asks_again() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let preview = |revision: &str, previous: &str| {
        let item = json!({ "key": "A", "category": "env", "status": "changed", "value": "1", "previous": previous,
                           "is_secret": false, "is_hcl": false });
        Reply::json(&json!({ "revision": revision, "items": [item] }))
    };
    let outdated = Reply::problem(412, "changed-meanwhile", "A variable changed.");
    server.on("POST", "/variables/import", [preview("r1", "2"), outdated, preview("r2", "9")]);
    let terminal = nix::pty::openpty(None, None).unwrap();
    let mut keyboard = std::fs::File::from(terminal.master);
    keyboard.write_all(b"yes\nno\n").unwrap();

    let child = plumb.command(&["var", "import", "/dev/null"]).stdin(terminal.slave).spawn().unwrap();
    let declined = ran(child.wait_with_output().await.unwrap());

    assert!(declined.code == 1 && declined.stdout.contains("9 -> 1"), "{declined:?}");
    let sent = server.asked("POST", "/variables/import").into_iter();
    let sent = Vec::from_iter(sent.map(|asked| json!([asked.body["dry_run"], asked.body["revision"]])));
    assert_eq!(sent, [json!([true, null]), json!([false, "r1"]), json!([true, null])]);
}

#[tokio::test]
async fn set_prints_the_servers_warnings_also_if_the_code_cannot_be_read() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let own = format!("/workspaces/{WORKSPACE}/variables");
    server.on("GET", &own, [page(&[])]);
    server.on("POST", &own, [Reply::status(201, &variable("TOKEN", json!("v"), false))]);
    let warning = json!({ "code": "exposed_secret", "message": "Viewers can read it." });
    let advice = json!({ "is_secret": true, "is_hcl": false, "warnings": [warning] });
    let checked = json!({ "is_code_outdated": true, "items": [advice] });
    server.on("POST", "/variables/check", [Reply::json(&checked)]);

    let warned = plumb.run(&["var", "set", "TOKEN", "v", "--env", "-w", WORKSPACE]).await;
    let intended = plumb.run(&["var", "set", "TOKEN", "v", "--no-secret", "-w", WORKSPACE]).await;

    for part in ["Warning: TOKEN: Viewers can read it.", "--secret", "not checked against the current code"] {
        assert!(warned.code == 0 && warned.stderr.contains(part), "{part}: {warned:?}");
    }
    assert!(intended.code == 0 && !intended.stderr.contains("Viewers"), "{intended:?}");
    let draft =
        json!({ "key": "TOKEN", "category": "env", "value": "v", "is_secret": false, "is_hcl": false });
    assert_eq!(server.asked("POST", "/variables/check")[0].body["items"], json!([draft]));
}

#[tokio::test]
async fn a_secret_at_a_terminal_is_hidden_and_must_be_one_line() {
    use nix::sys::termios::{LocalFlags, tcgetattr};
    use tokio::io::AsyncReadExt as _;

    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    server.on("GET", "/variables", [page(&[])]);
    server.on("POST", "/variables", [Reply::status(201, &variable("key", Value::Null, true))]);

    for (typed, code) in [("hush \n", 0), ("\n", 2), ("first\nsecond", 2)] {
        let terminal = nix::pty::openpty(None, None).unwrap();
        let (mut keyboard, slave) = (std::fs::File::from(terminal.master), terminal.slave);
        let echoes = || tcgetattr(&slave).unwrap().local_flags.contains(LocalFlags::ECHO);
        let mut command = plumb.command(&["var", "set", "key", "--secret", "--value-stdin"]);
        let mut child = command.stdin(slave.try_clone().unwrap()).spawn().unwrap();
        let mut prompt = [0_u8; 12];
        child.stderr.as_mut().unwrap().read_exact(&mut prompt).await.unwrap();
        assert_eq!((&prompt, echoes()), (b"Value of key", false));

        keyboard.write_all(typed.as_bytes()).unwrap();
        let done = ran(child.wait_with_output().await.unwrap());
        assert_eq!((done.code, echoes()), (code, true), "{done:?}");
    }
    let bodies = Vec::from_iter(server.asked("POST", "/variables").into_iter().map(|asked| asked.body));
    assert_eq!(bodies, [json!({ "key": "key", "value": "hush ", "is_secret": true })]);
}

#[tokio::test]
async fn init_refuses_a_pasted_secret_of_several_lines() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    server.on("GET", "/integrations/checkov", [Reply::json(&json!({}))]);
    server.on("GET", "/git-credentials", [page(&[])]);
    server.on("GET", "/workspaces", [page(&[])]);

    for (typed, expected) in [("first\nsecond\n", "accepts one line"), ("\n", "Git token was entered")] {
        let terminal = nix::pty::openpty(None, None).unwrap();
        let mut keyboard = std::fs::File::from(terminal.master);
        keyboard.write_all(typed.as_bytes()).unwrap();
        let mut command = plumb.command(&["init", "--token-stdin", "--repo-url", "https://git.test/a/b"]);
        let child = command.stdin(terminal.slave).spawn().unwrap();
        let done = ran(child.wait_with_output().await.unwrap());
        assert!(done.code != 0 && done.stderr.contains(expected), "{done:?}");
    }
    assert!(server.asked("POST", "/git-credentials").is_empty());
}

#[tokio::test]
async fn a_mistyped_rotation_is_stored_as_a_secret() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    server.on("GET", "/variables", [page(&[])]);
    server.on("POST", "/variables", [Reply::status(201, &variable("salt", Value::Null, true))]);
    let warning = json!({ "code": "similar_secret", "message": "The other keeps its value." });
    let advice = json!({ "is_secret": true, "is_hcl": false, "warnings": [warning] });
    let checked = json!({ "is_code_outdated": false, "items": [advice] });
    server.on("POST", "/variables/check", [Reply::json(&checked)]);

    let warned = plumb.run(&["var", "set", "salt", "v"]).await;
    plumb.run(&["var", "set", "salt", "v", "--no-secret"]).await;

    for part in ["keeps its value", "Set in the business unit"] {
        assert!(warned.code == 0 && warned.stderr.contains(part), "{part}: {warned:?}");
    }
    let sent = server.asked("POST", "/variables");
    assert_eq!(json!([sent[0].body["is_secret"], sent[1].body["is_secret"]]), json!([true, false]));
}

#[tokio::test]
async fn empty_stdin_does_not_replace_a_secret() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    server.on("GET", "/variables", [page(&[variable("key", json!(null), true)])]);

    let refused = plumb.run(&["var", "set", "key", "--value-stdin"]).await;

    assert!(refused.code == 2 && refused.stderr.contains("the secret was kept"), "{refused:?}");
}

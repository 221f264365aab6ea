//! Importing `.tfvars` and `.env` files. The syntax is tested in `plumbline-formats`.

use http::StatusCode;
use plumbline_core::formats::variables::files;
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

use super::VariablesExt as _;
use super::{SECRET, text};

/// Each variable of a successful import as `key status value`.
async fn import(world: &WorkspaceFixture, body: Value) -> Vec<String> {
    let (status, _, answer) = world.api("POST", &format!("{}/import", world.own()), body).await;
    assert_eq!(status, StatusCode::OK, "{answer}");
    assert!(!answer.to_string().contains(SECRET), "{answer}");
    let show = |one: &Value| format!("{} {} {}", text(&one["key"]), text(&one["status"]), one["value"]);
    answer["items"].as_array().unwrap().iter().map(show).collect()
}

async fn audited(world: &WorkspaceFixture, action: &str) -> Vec<String> {
    let (_, log) = world.get(&format!("audit?action=workspace_variable.{action}")).await;
    log["items"].as_array().unwrap().iter().map(|entry| text(&entry["details"]["key"]).to_owned()).collect()
}

#[tokio::test]
async fn a_preview_changes_nothing_and_the_import_does_what_it_showed() {
    let world = WorkspaceFixture::new().await;
    world.set(&world.own(), json!({ "key": "same", "value": "a" })).await;
    world.set(&world.own(), json!({ "key": "size", "value": "1", "description": "kept" })).await;
    world.set(&world.own(), json!({ "key": "hidden", "value": SECRET, "is_secret": true })).await;
    let file = format!(
        "\u{feff}same = \"a\"\r\nsize = 9007199254740993\r\nhidden = \"{SECRET}\"\r\n\
         db_password = \"{SECRET}\"\r\nchosen = [\"{SECRET}\"]\r\n"
    );
    let content = files::encode(&Vec::from_iter(file.encode_utf16().flat_map(u16::to_le_bytes)));
    let body = |dry_run| json!({ "content": content, "is_base64": true, "secret_keys": ["chosen"], "dry_run": dry_run });
    let expected = [
        r#"same unchanged "a""#,
        r#"size changed "9007199254740993""#,
        "hidden replaced null",
        "db_password new null",
        "chosen new null",
    ];
    let before = world.effective().await;

    assert_eq!(import(&world, body(true)).await, expected);
    assert_eq!(world.effective().await, before);
    assert_eq!(import(&world, body(false)).await, expected);

    let (_, listed) = world.get(&world.own()).await;
    let all = listed["items"].as_array().unwrap();
    let size = all.iter().find(|one| one["key"] == "size").unwrap();
    assert_eq!([&size["value"], &size["description"]], ["9007199254740993", "kept"]);
    assert_eq!(size["is_hcl"], true);
    assert_eq!(all.iter().filter(|one| one["is_secret"] == true).count(), 3);
    assert_eq!(audited(&world, "update").await, ["hidden", "size"]);
    assert_eq!(audited(&world, "create").await[..2], ["chosen", "db_password"]);
}

#[tokio::test]
async fn an_inherited_secret_stays_secret_and_an_empty_value_erases_none() {
    let world = WorkspaceFixture::new().await;
    world.set("variables", json!({ "key": "salt", "value": SECRET, "is_secret": true })).await;
    let kept = json!({ "key": "KEPT", "category": "env", "value": SECRET, "is_secret": true });
    let kept = world.set(&world.own(), kept).await;

    let shown = import(&world, json!({ "content": format!("export TF_VAR_salt={SECRET}\nKEPT=") })).await;

    assert_eq!(shown, ["TF_VAR_salt new null", "KEPT unchanged null"]);
    assert_eq!(world.get(&format!("{}/{}", world.own(), text(&kept["id"]))).await.1, kept);
}

async fn preview(world: &WorkspaceFixture, scope: &str, content: &str) -> Value {
    world.api("POST", &format!("{scope}/import"), json!({ "content": content, "dry_run": true })).await.2
}

#[tokio::test]
async fn an_import_is_refused_if_a_variable_that_it_names_changed_after_the_preview() {
    let world = WorkspaceFixture::new().await;
    let (own, content) = (world.own(), "a = 1\nb = 2\nc = 3");
    let made = world.set(&own, json!({ "key": "a", "value": "1" })).await;
    let one = format!("{own}/{}", text(&made["id"]));
    for (method, path, change, expected) in [
        ("PATCH", one.as_str(), Some(json!({ "value": "9" })), 412),
        ("DELETE", one.as_str(), None, 412),
        ("POST", own.as_str(), Some(json!({ "key": "b", "value": SECRET, "is_secret": true })), 412),
        ("POST", "variables", Some(json!({ "key": "c", "value": "8" })), 412),
        ("POST", own.as_str(), Some(json!({ "key": "other", "value": "7" })), 200),
    ] {
        let body =
            json!({ "content": content, "revision": preview(&world, &own, content).await["revision"] });
        assert!(world.api(method, path, change).await.0.is_success(), "{method} {path}");
        let before = world.effective().await;

        let (status, _, answer) = world.api("POST", &format!("{own}/import"), body).await;

        assert_eq!(status.as_u16(), expected, "{method} {path}: {answer}");
        assert_eq!(world.effective().await == before, expected == 412);
    }
}

#[tokio::test]
async fn a_preview_reports_overrides_and_empty_secrets_and_an_empty_value_hides_no_inherited_secret() {
    let world = WorkspaceFixture::new().await;
    let set = world.variable_set(json!({ "name": "shared", "all_workspaces": true })).await;
    let (own, set) = (world.own(), format!("variable-sets/{set}/variables"));
    world.set("variables", json!({ "key": "size", "value": "1" })).await;
    world.set(&set, json!({ "key": "size", "value": "2" })).await;
    world.set(&set, json!({ "key": "salt", "value": SECRET, "is_secret": true })).await;
    for (scope, content, warning) in [
        (&own, "size = 3", "Overrides the value from the variable set shared."),
        (&set, "size = 3", "Overrides the value from the business unit."),
        (&own, "salt = \"\"", "the secret from the variable set shared is kept"),
        (&set, "salt = null", "the stored secret is kept"),
        (&own, "api_token = \"\"", "The secret is empty."),
    ] {
        let shown = preview(&world, scope, content).await;
        assert!(text(&shown["items"][0]["warning"]).contains(warning), "{shown}");
    }
    let before = world.effective().await;
    assert_eq!(import(&world, json!({ "content": "salt = \"\"" })).await, ["salt unchanged null"]);
    assert_eq!(world.effective().await, before);
}

#[tokio::test]
async fn a_connection_string_with_a_password_becomes_secret() {
    let world = WorkspaceFixture::new().await;
    let content = format!("DSN='Server=db;Password={SECRET}'\nSECRET_KEY_BASE={SECRET}");
    assert_eq!(
        import(&world, json!({ "content": content })).await,
        ["DSN new null", "SECRET_KEY_BASE new null"]
    );
}

#[tokio::test]
async fn decomposed_text_is_composed_only_where_terraform_would_do_so() {
    let world = WorkspaceFixture::new().await;
    for (content, expected) in [
        ("a = \"e\u{301}\"", "a new \"\u{e9}\""),
        ("{\"b\": \"e\u{301}\"}", "b new \"\u{e9}\""),
        ("TF_VAR_c=e\u{301}", "TF_VAR_c new \"\u{e9}\""),
        ("D=e\u{301}", "D new \"e\u{301}\""),
    ] {
        assert_eq!(import(&world, json!({ "content": content })).await, [expected]);
    }
}

#[tokio::test]
async fn a_refused_file_imports_nothing_and_is_not_quoted() {
    let world = WorkspaceFixture::new().await;
    world.set(&world.own(), json!({ "key": "first", "value": "a" })).await;
    let before = world.effective().await;
    let full = String::from_iter((0..200).map(|n| format!("A{n}=1\n")));
    for (body, reason) in [
        (json!({ "content": format!("A=1\nB=\"{SECRET}") }), "line 2: "),
        (json!({ "content": format!("A=1\n\nPATH={SECRET}") }), "line 3: "),
        (json!({ "content": format!("A=1\nB={}", SECRET.repeat(3000)) }), "line 2: "),
        (json!({ "content": "{\"a\": 1,\n\"file:b\": \"YQ==\"}" }), "line 2: "),
        (json!({ "content": full }), "at most 200 variables"),
        (json!({ "content": "# nothing" }), "no variables"),
        (json!({ "content": "A=1", "secret_keys": ["a"] }), "not in the file"),
    ] {
        let (status, _, problem) = world.api("POST", &format!("{}/import", world.own()), body).await;
        assert_eq!(status, StatusCode::UNPROCESSABLE_ENTITY, "{problem}");
        assert!(
            text(&problem["detail"]).contains(reason) && !problem.to_string().contains(SECRET),
            "{problem}"
        );
    }
    assert_eq!(world.effective().await, before);
}

//! Chart values from variables, dropped values, and values that are secret by their keys.

use serde_json::{Value, json};

use crate::protocol::Variable;
use crate::releases::value_secrets::{remove_references, secrets_in_values};
use crate::releases::values::{dropped, dropped_notice, generates_secret, merge_files, variables_file};
use crate::releases::{History, Manifest, ReleaseName};
use crate::variables::helm::{ValuePath, expression_parts};

fn variable(key: &str, value: &str, is_hcl: bool) -> Variable {
    Variable { key: key.into(), value: value.into(), is_secret: false, is_hcl, warn_if_unused: false }
}

#[test]
fn a_path_has_exactly_one_spelling() {
    for path in ["a", "a.b-c", r"labels.app\.io/name", "a[0][12].b", r"a\[\\"] {
        assert_eq!(ValuePath::of_key(&format!("helm:{path}")).unwrap().to_string(), path);
    }
    for path in
        ["", "a.", ".a", "[0]", "a[", "a[0", "a[01]", "a[1000]", "a[0]b", "a]", r"a\b", "a\\", "a=b", "a\n"]
    {
        assert!(ValuePath::of_key(&format!("helm:{path}")).is_err(), "{path:?}");
    }
}

#[test]
fn variables_override_files_and_keep_the_other_items_of_a_list() {
    let file = "users: [{name: a}, {name: b}]\nauth: {user: me}\n".as_bytes();
    let awkward = "no\n\u{85}\u{2028}\u{7f}\"é😀";
    let variables = [
        variable("helm:users[1].password", "0123", false),
        variable("helm:users[0].admin", "true", true),
        variable("helm:auth.password", awkward, false),
        variable(r"helm:labels.app\.io", "true", false),
        variable("helm:labels", r#"{"team": 3}"#, true),
        variable("replicas", "9", false),
    ];

    let last = variables_file(&variables, merge_files([file]).as_ref()).unwrap().unwrap();

    let expected = json!({
        "users": [{ "name": "a", "admin": true }, { "name": "b", "password": "0123" }],
        "auth": { "user": "me", "password": awkward },
        "labels": { "team": 3, "app.io": "true" },
    });
    assert_eq!(merge_files([file, last.as_bytes()]), Some(expected));
    assert_eq!(variables_file(&variables[5..], None), Ok(None));
    assert!(variables_file(&variables, None).is_err(), "the list's other items are unknown");
    assert_eq!(expression_parts(&variables[4]), ["3"]);
}

#[test]
fn missing_and_emptied_values_are_dropped_and_changed_or_default_ones_are_not() {
    let installed =
        json!({ "a": { "it's": "hunter2" }, "blank": "x", "default": 1, "list": [1, 2], "tag": "v1" });
    let wanted = json!({ "blank": "", "list": [1], "tag": "v2" });
    let release = ReleaseName { namespace: "shop".into(), name: "web".into() };

    let found = dropped(&installed, &wanted, &json!({ "default": 1, "list": [1, 2] }));

    let notice = dropped_notice(&found, &release, "ID", |_, value| value.is_string()).unwrap();
    assert!(notice.doubts_plan() && notice.summary.ends_with(": a.it's, blank, list[1]"), "{notice:?}");
    let command = r#"helm get values web -n shop -o json | jq -j 'getpath(["a","it'\''s"])' | plumb var set 'helm:a.it'\''s' --secret --value-stdin --workspace ID"#;
    assert!(notice.remedy.unwrap().contains(command));
    assert!(notice.detail.unwrap().contains("'helm:list[1]' --hcl --value-stdin"));
    assert!(dropped(&Value::Null, &wanted, &Value::Null).is_empty());
}

#[test]
fn a_rollback_has_the_origin_of_the_revision_that_it_restored() {
    let history = |first: &str| {
        let revision = |number: u32, status: &str, description: &str| {
            json!({ "revision": number, "updated": "2026-01-01T00:00:00Z", "status": status, "chart": "web-1",
                    "app_version": "", "description": description })
        };
        let all = json!([revision(1, "superseded", first), revision(2, "deployed", "Rollback to 1")]);
        History::parse(all.to_string().as_bytes()).unwrap()
    };
    assert!(history("Applied by Plumbline, inputs 0123").is_base_ours());
    assert!(!history("Install complete").is_base_ours());
    assert_eq!(history("Applied by Plumbline, inputs 0123").last_of_ours().unwrap().revision, 1);
}

#[test]
fn credentials_are_found_by_key_and_settings_and_names_are_not() {
    let values = json!({
        "db": { "rootPassword": "found-1", "existingSecret": "public", "tokenTTL": "public", "password": "short" },
        "env": [{ "name": "API_KEY", "value": "found-2" }, { "name": "MODE", "value": "public" }],
        "secrets": { "smtp": "found-3", "mount": { "path": "public" } },
        "nats": { "users": [{ "user": "public", "pass": "found-4" }] },
        "tokenSecret": { "name": "public", "key": "public" },
        "secretKeys": { "adminPasswordKey": "public" },
        "imagePullSecrets": ["public"],
        "tlsSecret": "web-tls",
    });

    let mut found = secrets_in_values(&values);
    remove_references(
        &mut found,
        &json!({ "tls": [{ "secretName": "web-tls" }], "data": { "key": "found-1" } }),
    );

    assert_eq!(Vec::from_iter(found), ["found-1", "found-2", "found-3", "found-4"]);
}

#[test]
fn secret_and_large_numbers_are_suggested_as_strings() {
    let installed = json!({ "account": 80_417_365_529_183_u64, "pin": 4711, "replicas": 999_999 });
    let release = ReleaseName { namespace: "shop".into(), name: "web".into() };

    let found = dropped(&installed, &json!({}), &Value::Null);

    let commands = dropped_notice(&found, &release, "ID", |_, value| *value == 4711).unwrap().detail.unwrap();
    for expected in ["account' --value-stdin", "pin' --secret --value-stdin", "replicas' --hcl --value-stdin"]
    {
        assert!(commands.contains(expected), "{commands}");
    }
}

#[test]
fn an_integer_that_helm_would_print_with_an_exponent_is_an_error() {
    let file = |value, is_hcl| variables_file(&[variable("helm:id", value, is_hcl)], None);
    for value in ["7391402", "-7391402", r#"{"a": [7391402]}"#, "739140200000000000000001"] {
        let error = file(value, true).unwrap_err();
        assert!(error.contains("set it as a string") && !error.contains("7391402"), "{error}");
    }
    assert!(
        file("999999", true).is_ok() && file("7391402.0", true).is_ok() && file("7391402", false).is_ok()
    );
}

#[test]
fn passwords_in_urls_and_assignments_are_found_and_placeholders_are_not() {
    let values = json!([
        "postgres://app:found%2F1@db:5432/x",
        "--password=found&2",
        "Server=db;Password=found-3;User Id=public",
        "https://host:8443/a@public?token=found-4&mode=public",
        "user = public\ndb.password = \"found 5\"\n",
        "--password=$(DB_PASSWORD) --token=$API_TOKEN --token-ttl=public password= user=public",
        "redis://:${PASSWORD}@cache ssh://public@host",
    ]);

    let found = Vec::from_iter(secrets_in_values(&values));

    assert_eq!(found, ["found 5", "found%2F1", "found&2", "found-3", "found-4", "found/1"]);
}

#[test]
fn only_a_secret_that_differs_between_renders_is_a_generated_secret() {
    let render = |kind: &str, value: &str| {
        let text = format!("apiVersion: v1\nkind: {kind}\nmetadata: {{name: a}}\ndata: {{key: {value}}}\n");
        Manifest::parse(text.as_bytes(), "shop").unwrap()
    };
    assert!(generates_secret(&render("Secret", "b25l"), &render("Secret", "dHdv")));
    assert!(!generates_secret(&render("Secret", "b25l"), &render("Secret", "b25l")));
    assert!(!generates_secret(&render("ConfigMap", "b25l"), &render("ConfigMap", "dHdv")));
}

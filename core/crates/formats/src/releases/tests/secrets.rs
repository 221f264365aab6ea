//! Secret values in manifests, values files and the output of `helm`.

use crate::releases::{Manifest, likely_secrets, without_secret_data};

fn secret(fields: &str) -> Manifest {
    let text = format!(
        "# Source: app/templates/a.yaml\napiVersion: v1\nkind: Secret\nmetadata: {{name: login}}\n{fields}"
    );
    Manifest::parse(text.as_bytes(), "team").unwrap()
}

#[test]
fn every_value_is_known_as_written_and_decoded_whatever_its_length() {
    let mut texts = secret("data: {a: cGlu, b: not-encoded!, c: 1234}\nstringData: {a: word}").secret_texts();
    texts.sort();
    assert_eq!(texts, ["1234", "cGlu", "d29yZA==", "not-encoded!", "pin", "word"]);
}

#[test]
fn a_value_that_the_api_server_would_reject_is_named_and_not_quoted() {
    for (fields, cause) in [
        ("data: {key: hunter2!}", "data.key is not valid base64"),
        ("data: {key: hunter2}", "data.key is not valid base64"),
        ("data: {key: 12345678}", "data.key is not a string"),
        ("stringData: {key: {hunter2: 1}}", "stringData.key is not a string"),
        ("stringData: hunter2", "stringData is not a map"),
    ] {
        let error = secret(fields).check_secrets().unwrap_err().to_string();
        assert!(
            error.contains("Secret team/login in app/templates/a.yaml") && error.contains(cause),
            "{error}"
        );
        assert!(!error.contains("hunter2") && !error.contains("12345678"), "{error}");
    }
    let valid = "data: {a: \"aHVu\\ndGVy\\n\", b: '', c: null, d: YR==}\nstringData: {e: '1'}";
    assert_eq!(secret(valid).check_secrets(), Ok(()));
}

#[test]
fn values_files_are_searched_by_key_and_references_to_secrets_are_left_alone() {
    let values = "auth: {password: one, user: me, existingSecret: name}\nsecrets: {db: [two], on: true}\n\
                  apiToken: 3\ntls: {secretName: name}\nimagePullSecrets: [name]";
    let mut found = likely_secrets(values.as_bytes());
    found.sort();
    assert_eq!(found, ["3", "one", "two"]);
}

#[test]
fn no_values_file_is_skipped_in_the_search_for_secrets() {
    for values in [
        "password: old\npassword: hunter2\n",
        "a: 1\n---\npassword: hunter2\n",
        "a: &a {password: hunter2}\nb: {<<: *a}\n1: one\n",
        "broken: [\npassword: 'hunter2' # comment\n",
        "auth: {user: me, password: hunter2}\n}\n",
        "a: &a hunter2\npassword: *a\nb: .inf\n",
        "password: |\n  hunter2\n]\n",
    ] {
        assert!(likely_secrets(values.as_bytes()).contains(&"hunter2".to_owned()), "{values}");
    }
}

/// The messages are shortened from those of Helm 3.19 and 4.2 with Kubernetes 1.34.
#[test]
fn quoted_data_and_notes_are_removed_and_the_cause_stays() {
    for (output, kept) in [
        (
            r#"Error: cannot patch "login" with kind Secret:  "" is invalid: patch: Invalid value: "{\"data\":{\"a\":\"hunter2\"},\"type\":\"Opaque\"}": illegal base64 data at input byte 6"#,
            "patch: Invalid value: (secret): illegal base64 data at input byte 6\n",
        ),
        (r#"Error: kind Secret: Invalid value: "{\"data\":{\"a\":\"x}hunter2"#, "Invalid value: (secret)\n"),
        (
            r#"level=WARN error="(a/login; /v1, Kind=Secret): .data.a: expected string, got &value.valueUnstructured{Value:hunter2}""#,
            ".data.a: expected string, got &(secret)\n",
        ),
        (
            "Error: YAML parse error on a.yaml: yaml: unknown anchor 'hunter2' referenced",
            "a.yaml: yaml: unknown anchor",
        ),
        (
            "STATUS: deployed\nNOTES:\nSign in with\nhunter2\n",
            "STATUS: deployed\nThe chart's notes are omitted",
        ),
        (
            r#"Error: Secret "A" is invalid: Invalid value: "A": must match '[a-z]'"#,
            r#""A": must match '[a-z]'"#,
        ),
    ] {
        let shown = without_secret_data(output);
        assert!(shown.contains(kept) && !shown.contains("hunter2"), "{shown}");
    }
}

use serde_json::{Value, json};

use super::{Inputs, compare, parse, targets};

const GOOD: &str = "
services:
  postgres:
    description: A database
    helm: { chart: postgres, repo: 'https://charts.example.com', version: 1.2.3, cluster: main, values: { a: 1, b: { c: 2 } } }
    sizes:
      small: { values: { b: { d: 3 } } }
      large: { values: { a: 9 } }
    ttl: { default: 7d, maximum: 30d }
    inputs:
      type: object
      additionalProperties: false
      properties: { replicas: { type: integer, maximum: 5 } }
    maintenance_window: { days: [sat], from: '22:00', to: '04:00', zone: Europe/Vienna }
    outputs: { password: { secret: '{release}-auth', key: password } }
    endpoint: '{release}.{namespace}.svc:5432'
";

#[test]
fn a_good_file_is_read_and_what_is_wrong_is_named_with_its_place() {
    parse(GOOD).expect("a good file");
    for (was, is, place) in [
        ("version: 1.2.3", "version: ^1.2", "services.postgres.helm.version"),
        ("repo: 'https://charts.example.com', ", "", "services.postgres.helm.repo"),
        ("default: 7d", "default: 31d", "services.postgres.ttl.default"),
        ("default: 7d", "default: soon", "services.postgres.ttl.default"),
        ("days: [sat]", "days: []", "services.postgres.maintenance_window.days"),
        ("additionalProperties: false", "additionalProperties: true", "services.postgres.inputs"),
        ("type: integer", "type: number of things", "services.postgres.inputs"),
        ("{release}-auth", "{unit}-auth", "services.postgres.outputs.password.secret"),
        ("postgres:\n", "Post_gres:\n", "services.Post_gres"),
        ("sizes:", "sises:", "sises"),
    ] {
        let error = parse(&GOOD.replacen(was, is, 1)).expect_err(place);
        assert!(error.field == "catalog" && error.reason.contains(place), "{place}: {}", error.reason);
    }
}

#[test]
fn sizes_lie_over_the_chart_and_each_has_its_own_digest() {
    let file = parse(GOOD).expect("a good file");
    let targets = targets(&file.services["postgres"]);
    assert_eq!(json!(targets["small"].0)["values"], json!({ "a": 1, "b": { "c": 2, "d": 3 } }));
    assert_eq!(json!(targets["large"].0)["values"], json!({ "a": 9, "b": { "c": 2 } }));
    let digests = |text: &str| {
        let file = parse(text).expect("a good file");
        let targets = super::targets(&file.services["postgres"]);
        (targets["small"].1, targets["large"].1)
    };
    let before = digests(GOOD);
    assert_ne!(before.0, before.1);
    // Only what is installed counts, and only for the size that it is installed for.
    assert_eq!(digests(&GOOD.replace("A database", "The database")), before);
    let after = digests(&GOOD.replace("d: 3", "d: 4"));
    assert!(after.0 != before.0 && after.1 == before.1);
    let after = digests(&GOOD.replace("1.2.3", "1.2.4"));
    assert!(after.0 != before.0 && after.1 != before.1);
}

#[test]
fn inputs_are_what_the_schema_allows_and_nothing_else() {
    let file = parse(GOOD).expect("a good file");
    let service = &file.services["postgres"];
    let check = |asked: Value| {
        let Value::Object(asked) = asked else { panic!("an object") };
        Inputs::check(service, asked)
    };
    check(json!({})).expect("nothing is required");
    check(json!({ "replicas": 3 })).expect("allowed");
    for asked in [json!({ "replicas": 6 }), json!({ "replicas": "3" }), json!({ "image": "evil" })] {
        assert_eq!(check(asked.clone()).expect_err("refused").field, "inputs", "{asked}");
    }
}

#[test]
fn differences_are_named_by_their_place() {
    let before = parse(GOOD).expect("a good file").services;
    let after = parse(&GOOD.replace("1.2.3", "1.2.4").replace("a: 9", "a: 8")).expect("a good file").services;
    let changes = compare(&before, &after);
    assert_eq!(changes[0].fields, ["helm.version", "sizes.large.values.a"]);
    assert!(compare(&before, &before).is_empty());
    assert_eq!(compare(&before, &Default::default())[0].change, "removed");
    assert_eq!(compare(&Default::default(), &before)[0].change, "added");
}

#[test]
fn a_module_is_checked_as_its_workspace_would_be() {
    let good = "services: { db: { description: D, sizes: { small: { values: { disk: 1 } } },
        terraform: { repo: 'https://git.example.com/db.git', path: db, version: v1 } } }";
    parse(good).expect("a good file");
    for (was, is, place) in [
        ("https://", "https://me:secret@", "terraform.repo"),
        ("https://", "https://secret@", "terraform.repo"),
        ("path: db", "path: ../db", "terraform.path"),
        ("v1", "../heads/main", "terraform.version"),
        ("disk", "a disk", "invalid variable \"a disk\""),
        ("disk: 1", r#"disk: "\0""#, "NUL"),
        ("D,", "D, endpoint: here,", "endpoint_output"),
        ("D,", "D, helm: { chart: a, version: 1.0.0, cluster: a },", "either helm or terraform"),
    ] {
        let error = parse(&good.replacen(was, is, 1)).expect_err(place);
        assert!(error.reason.contains(place), "{place}: {}", error.reason);
    }
}

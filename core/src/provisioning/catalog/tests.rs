use serde_json::{Value, json};

use super::rules::compare;
use super::{InputLayers, Placeholders, Resolver, apply_patch, parse, targets};
use crate::formats::text_files::decode;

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
        ("sizes:", "sises:", "`sises`; the nearest known key is `sizes`"),
        ("days: [sat]", "days: [someday]", "services.postgres.maintenance_window.days: a day must be mon,"),
        ("c: 2", "c: 2, c: 3", "duplicate key `c`"),
        ("c: 2", "c: ['{secret.admin}']", "services.postgres.helm.values uses {secret.admin}"),
        ("d: 3", "d: 'x{secret.}'", "services.postgres.sizes.small.values uses {secret.}"),
        ("ttl:", "secrets: { admin: { length: 15 } }\n    ttl:", "services.postgres.secrets.admin.length"),
        ("ttl:", "secrets: { 'a b': {} }\n    ttl:", "services.postgres.secrets.a b"),
        ("cluster: main", "cluster: main, namespace: '{size}'", "services.postgres.helm.namespace"),
    ] {
        let error = parse(&GOOD.replacen(was, is, 1)).expect_err(place);
        assert!(error.field == "catalog" && error.reason.contains(place), "{place}: {}", error.reason);
    }
}

#[test]
fn unused_secrets_and_misspelled_placeholders_are_refused() {
    let declared = GOOD.replace("ttl:", "secrets: { admin: {} }\n    ttl:");
    let reason = parse(&declared).unwrap_err().reason;
    assert!(
        reason.contains("services.postgres.secrets.admin is not used; write '{secret.admin}'"),
        "{reason}"
    );

    let used = declared.replace("d: 3", "d: '{secret.admin}'");
    parse(&used.replace("c: 2", "c: '{{ .Values.secrets.admin }} ${secret.other}'")).unwrap();
    for typo in [
        "'{secrets.admin}'",
        "{secret.admin}",
        "'{{ secret.admin }}'",
        "'${secret.admin}'",
        "'{ secret.admin }'",
    ] {
        let value = format!("c: [{typo}]");
        let reason = parse(&used.replace("c: 2", &value)).unwrap_err().reason;
        let expected =
            "services.postgres.helm.values.b.c[0] has a misspelled placeholder; write '{secret.admin}'";
        assert!(reason.contains(expected), "{typo}: {reason}");
        parse(&GOOD.replace("c: 2", &value)).expect("the service declares no secrets");
    }
}

#[test]
fn a_key_at_the_wrong_level_is_refused_with_the_right_level() {
    for (before, key, expected) in [
        (
            "cluster:",
            "secrets: {}, ",
            "helm.secrets is at the wrong level; move it to services.postgres.secrets",
        ),
        ("values: { a: 9", "volumes: delete, ", "move it to services.postgres.volumes"),
        ("ttl:", "values: {}\n    ", "move it to services.postgres.helm.values"),
        ("services:", "volumes: delete\n", "move it to services.NAME.volumes (line 2)"),
    ] {
        let reason = parse(&GOOD.replacen(before, &format!("{key}{before}"), 1)).unwrap_err().reason;
        assert!(reason.contains(expected), "{expected}: {reason}");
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
    assert_eq!(digests(&GOOD.replace("cluster: main", "cluster: main, namespace: 'db-{unit}'")), before);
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
        Resolver::of(service).resolve("small", &InputLayers { given: asked, ..InputLayers::default() })
    };
    check(json!({})).expect("nothing is required");
    check(json!({ "replicas": 3 })).expect("allowed");
    for asked in [json!({ "replicas": 6 }), json!({ "replicas": "3" }), json!({ "image": "evil" })] {
        assert_eq!(check(asked.clone()).expect_err("refused").field, "inputs", "{asked}");
    }
}

#[test]
fn a_patch_changes_only_the_named_inputs_and_an_unknown_input_lists_the_valid_ones() {
    let disk = "disk: { type: object, additionalProperties: false, properties: { gb: {}, fast: {} } }";
    let file = parse(&GOOD.replace("properties: { replicas", &format!("properties: {{ {disk}, replicas")));
    let file = file.expect("a good file");
    let patched = |current: Value, patch: Value| {
        let [current, patch] = [&current, &patch].map(|value| value.as_object().expect("an object"));
        let service = &file.services["postgres"];
        let mut inputs = InputLayers { given: current.clone(), ..InputLayers::default() };
        apply_patch(service.inputs.as_ref().expect("a schema"), &mut inputs.given, patch);
        Resolver::of(service).resolve("small", &inputs).map(|inputs| json!(inputs.merged()))
    };
    for (current, patch, expected) in [
        (
            json!({ "replicas": 2, "disk": { "gb": 1, "fast": true } }),
            json!({ "disk": { "gb": 5, "fast": null } }),
            json!({ "replicas": 2, "disk": { "gb": 5 } }),
        ),
        (json!({}), json!({ "disk": { "gb": null } }), json!({})),
        (json!({ "no_longer_offered": 1 }), json!({ "no_longer_offered": null }), json!({})),
    ] {
        assert_eq!(patched(current, patch), Ok(expected));
    }
    assert_eq!(
        patched(json!({}), json!({ "disk": { "size": 5 } })).expect_err("refused").reason,
        r#"unknown input "disk.size"; valid inputs: disk.fast, disk.gb, replicas"#
    );
}

#[test]
fn defaults_yield_to_values_and_inputs_and_create_no_invalid_object() {
    let object = "type: object, additionalProperties: false";
    let properties = format!(
        "b: {{ {object}, properties: {{ d: {{ default: 9 }}, e: {{ default: 8 }} }} }}, nothing: {{ default: null }}, \
         backup: {{ {object}, required: [bucket], properties: {{ bucket: {{}}, days: {{ default: 7 }} }} }}"
    );
    let text = GOOD.replace("properties: { replicas", &format!("properties: {{ {properties}, replicas"));
    let file = parse(&text).expect("a good file");
    for (size, given, kept, expected) in [
        ("small", json!({}), json!({}), json!({ "b": { "e": 8 } })),
        ("large", json!({}), json!({ "b": { "e": 1 }, "gone": 1 }), json!({ "b": { "d": 9, "e": 1 } })),
        ("small", json!({ "b": { "e": 0 } }), json!({ "b": { "d": 9 } }), json!({})),
        (
            "small",
            json!({ "backup": { "bucket": "x" } }),
            json!({}),
            json!({ "b": { "e": 8 }, "backup": { "days": 7 } }),
        ),
    ] {
        let [given, defaults] = [given, kept].map(|value| value.as_object().expect("an object").clone());
        let resolved =
            Resolver::of(&file.services["postgres"]).resolve(size, &InputLayers { given, defaults });
        assert_eq!(json!(resolved.expect("valid inputs").defaults), expected);
    }
    let wrong = parse(&text.replace("default: 8", "type: string, default: 8")).expect_err("refused");
    assert!(wrong.reason.contains("invalid default for b.e"), "{wrong}");
    for (word, known) in [("defualt", "default"), ("maxlength", "maxLength"), ("min_items", "minItems")] {
        let wrong = parse(&text.replace("default: 8", &format!("{word}: 8"))).expect_err("refused");
        assert!(wrong.reason.ends_with(&format!("did you mean `{known}`?")), "{wrong}");
    }
    assert!(parse(&text.replace("default: 8", "x-order: 8")).is_ok());
}

#[test]
fn placeholders_are_replaced_once_and_other_templates_are_kept() {
    let secrets = [("admin".to_owned(), "{unit}".to_owned())].into();
    let placeholders = Placeholders { release: "r", namespace: "n", unit: "u", secrets: &secrets };
    let kept = "{{ .Release.Name }} {{namespace}} ${release} {other} {release";
    let Value::Object(mut values) = json!({
        "{unit}": [{ "host": "{release}{unit}.{namespace}" }, 1], "auth": "{\"p\":{secret.admin}}", "kept": kept,
    }) else {
        panic!("an object")
    };
    placeholders.fill(&mut values);
    assert_eq!(
        json!(values),
        json!({ "{unit}": [{ "host": "ru.n" }, 1], "auth": "{\"p\":{unit}}", "kept": kept })
    );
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
        ("D,", "D, secrets: { admin: {} },", "secrets or volumes"),
        ("D,", "D, volumes: retain,", "secrets or volumes"),
        ("D,", "D, helm: { chart: a, version: 1.0.0, cluster: a },", "either helm or terraform"),
    ] {
        let error = parse(&good.replacen(was, is, 1)).expect_err(place);
        assert!(error.reason.contains(place), "{place}: {}", error.reason);
    }
}

#[test]
fn chart_values_get_the_types_of_helm_and_other_values_do_not() {
    let file =
        parse(include_str!("../../../../tests/fixtures/cases/files/yaml/catalog-values.yaml")).unwrap();
    assert_eq!(
        json!(file.services["cache"])["helm"]["values"],
        json!({ "public": false, "mode": 420, "web": { "cpu": 1 }, "worker": { "cpu": 1, "memory": 2 } })
    );

    let text = GOOD.replace("large: { values: { a: 9 }", "no: { values: { on: off, ratio: 1.0 }");
    let text = text.replace("type: integer, maximum: 5", "enum: [yes, no]").replace("[sat]", "[Sat, SUN]");
    let service = json!(parse(&text).unwrap().services["postgres"]);
    // `1.0` stays a float: as `1` it would change the digest of a stored catalog and start a rollout.
    assert_eq!(service["sizes"]["no"]["values"], json!({ "true": false, "ratio": 1.0 }));
    assert_eq!(service["inputs"]["properties"]["replicas"]["enum"], json!(["yes", "no"]));
    assert_eq!(service["maintenance_window"]["days"], json!(["sat", "sun"]));

    let module = "services: { db: { description: D, sizes: { small: { values: { n: no, mode: 0644 } } },
        terraform: { repo: 'https://git.example.com/db.git', version: 1.10 } } }";
    let service = json!(parse(module).unwrap().services["db"]);
    assert_eq!(service["sizes"]["small"]["values"], json!({ "n": "no", "mode": "0644" }));
    assert_eq!(service["terraform"]["version"], "1.10");
}

#[test]
fn a_catalog_saved_on_windows_is_the_same_catalog() {
    assert_eq!(parse(&format!("\u{feff}{}", GOOD.replace('\n', "\r\n"))).unwrap(), parse(GOOD).unwrap());
    let utf16 = include_bytes!("../../../../tests/fixtures/cases/files/saved/catalog-utf16.yaml");
    assert!(parse(&decode(utf16).unwrap()).unwrap().services.contains_key("cache"));
}

#[test]
fn duplicate_services_and_values_past_the_limits_are_refused() {
    let with = |value: String| GOOD.replace("a: 9", &format!("a: {value}"));
    let aliases = |count: usize| with(format!("[&a {}{}]", "x".repeat(100_000), ", *a".repeat(count)));
    let twice = include_str!("../../../../tests/fixtures/cases/files/yaml/catalog-twice.yaml");
    for (text, part) in [
        (twice.to_owned(), "duplicate key `cache`, first set on line 2 (line 11)"),
        (aliases(1000), "aliases expand to more than 4 MiB"),
        (aliases(30_000), "aliases expand to more than 4 MiB"),
        (with("[".repeat(20_000) + &"]".repeat(20_000)), "nested more than 100 levels"),
    ] {
        let reason = parse(&text).map(drop).unwrap_err().reason;
        assert!(reason.contains(part), "{reason}");
    }
}

#[test]
fn replaceable_is_a_list_of_addresses_in_a_module() {
    let file = |list: &str| {
        let module = format!("repo: 'https://git.example.com/a.git', version: v1, replaceable: {list}");
        format!("services:\n  db: {{ description: A, terraform: {{ {module} }}, sizes: {{ small: {{}} }} }}")
    };
    assert_eq!(super::rules::parse_all(&file("[a.b, '*']")).unwrap().1["db"].replaceable, ["a.b", "*"]);
    for wrong in
        [file("true"), file("[aws_iam_access_key]"), GOOD.replace("cluster:", "replaceable: [a.b], cluster:")]
    {
        assert!(parse(&wrong).unwrap_err().reason.contains("replaceable"), "{wrong}");
    }
}

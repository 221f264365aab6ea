use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::{Value, json};

use super::{Dialect, Reader, from_slice, parse};

fn helm(text: &str, dialect: Dialect) -> Result<Value, String> {
    let value = parse(text.as_bytes(), dialect).and_then(|node| node.to_helm_json(dialect));
    value.map_err(|error| error.to_string())
}

/// Helm converts every number in its values to a 64-bit float.
fn as_floats(value: Value) -> Value {
    match value {
        Value::Number(number) => json!(number.to_string().parse::<f64>().unwrap()),
        Value::Array(items) => items.into_iter().map(as_floats).collect(),
        Value::Object(map) => map.into_iter().map(|(key, value)| (key, as_floats(value))).collect(),
        other => other,
    }
}

/// Each row is a value and what `toJson` printed for it in `helm template`, with Helm 3.19 and 4.2 alike.
#[test]
fn values_mean_what_they_mean_to_helm() {
    for row in include_str!("fixtures/helm-values.txt").lines() {
        let (written, printed) = row.split_once(" => ").unwrap();
        // Not `serde_json`, which may round the last digit of a float.
        let number = printed.parse::<f64>().map(|number| json!(number));
        let expected = number.unwrap_or_else(|_| as_floats(serde_json::from_str(printed).unwrap()));
        let found = helm(&format!("key: {written}\n"), Dialect::Helm).map(as_floats);
        assert_eq!(found, Ok(json!({ "key": expected })), "{written}");
    }
    for refused in ["a: .inf", "a: {~: 1}", "a: {[1]: 1}", "a: {<<: 1}", "a: {<<: ~}", "a: &a [*a]"] {
        assert!(helm(refused, Dialect::Helm).is_err(), "{refused}");
    }
}

#[test]
fn layouts_that_helm_accepts_against_the_specification_are_accepted() {
    for (text, expected) in [
        ("a: \"x\ny\"\n", json!("x y")),
        ("a:\n  b: [\n1,\n]\n", json!({ "b": [1] })),
        ("a:\t1\n", json!(1)),
        ("a: [apply, -f, -]\n", json!(["apply", "-f", "-"])),
        ("a:\n  b:\n  |-\n    text\n", json!({ "b": "text" })),
        ("a:\n  b: 1 # comment\u{2028}  hidden: true\n", json!({ "b": 1, "hidden": true })),
        ("a: |\n  text", json!("text")),
        ("# é\na: ['é'#one\n]#two\n", json!(["é"])),
    ] {
        assert_eq!(helm(text, Dialect::Helm), Ok(json!({ "a": expected })), "{text}");
    }
}

#[test]
fn typed_fields_get_text_as_written_and_untyped_values_follow_yaml_1_2() {
    #[derive(Debug, PartialEq, Deserialize)]
    struct File {
        names: BTreeMap<String, String>,
        wait: bool,
        empty: Vec<String>,
        rest: Value,
    }
    let text = "names: {no: on, 1.10: 1.10, mode: 0644, <<: {no: merged, more: 1e3}}\nwait: no\nempty:\n\
                rest: [no, 0644, 1_000, 0x1F, -3, 1.5, true, ~, '1', 123456789012345678901234567890]\n---\n";
    let file: File = from_slice(text.as_bytes(), Dialect::Strict).unwrap();
    assert_eq!(json!(file.names), json!({ "no": "on", "1.10": "1.10", "mode": "0644", "more": "1e3" }));
    assert!(!file.wait && file.empty.is_empty());
    let large = "123456789012345678901234567890";
    assert_eq!(file.rest, json!(["no", "0644", "1_000", 31, -3, 1.5, true, null, "1", large]));
}

#[test]
fn strict_files_refuse_duplicate_keys_and_custom_tags() {
    for (text, message) in [
        ("a:\n- b: 1\n  c: 2\n  'b': 3\n", "duplicate key `b`, first set on line 2 (line 4)"),
        ("a:\n  yes: 1\n  on: 2\n", "a.on: duplicate key `true`, first set on line 2 (line 3)"),
        ("a: ! grep x\n", "custom tags are not supported; quote a value that starts with ! (line 1)"),
    ] {
        assert_eq!(helm(text, Dialect::Strict), Err(message.to_owned()));
        assert!(helm(text, Dialect::Helm).is_ok(), "{text}");
    }
}

#[test]
fn errors_give_the_line_and_never_a_value() {
    for text in [
        "hunter2",
        "\"hunter2",
        "*hunter2",
        "@hunter2",
        "!hunter2 x",
        "!!binary hunter2",
        "[hunter2]",
        "777777",
        "hunter2\u{1}",
    ] {
        let error = from_slice::<BTreeMap<String, u8>>(format!("a: {text}").as_bytes(), Dialect::Strict);
        let error = error.unwrap_err().to_string();
        assert!(error.contains("(line "), "{error}");
        assert!(["hunter2", "@", "777"].iter().all(|part| !error.contains(part)), "{error}");
    }
}

#[test]
fn input_past_a_limit_is_refused() {
    let nested = |depth: usize, inner: &str| format!("{}{inner}{}", "[".repeat(depth), "]".repeat(depth));
    let doubling: String = (1..40).map(|n| format!("- &a{n} [*a{0}, *a{0}]\n", n - 1)).collect();
    assert!(helm(&nested(100, ""), Dialect::Helm).is_ok());
    for (text, part) in [
        (nested(101, ""), "100 levels"),
        ("- ".repeat(20_000), "100 levels"),
        (format!("- &a {}\n- {}", nested(60, ""), nested(60, "*a")), "100 levels"),
        (format!("- &a0 []\n{doubling}"), "4 MiB"),
        ("- 1\n".repeat(250_000), "250,000"),
    ] {
        let error = helm(&text, Dialect::Helm).map(drop).unwrap_err();
        assert!(error.contains(part), "{error}");
    }
    let three_megabytes = format!("[&a {}{}]", "x".repeat(10_000), ", *a".repeat(300));
    let mut reader = Reader::new(Dialect::Helm);
    assert!(reader.document(three_megabytes.as_bytes()).is_ok());
    assert!(reader.document(three_megabytes.as_bytes()).is_err(), "the limit covers all documents");
}

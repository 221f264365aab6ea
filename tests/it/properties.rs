//! Seeded property tests of the parsers and of plan redaction.

use plumbline_core::delivery::webhooks::{RawDelivery, payloads};
use plumbline_core::formats::configurations::Module;
use plumbline_core::formats::costs::Decimal;
use plumbline_core::formats::forges::ForgeKind;
use plumbline_core::formats::plans::{Known, read_plan};
use plumbline_core::formats::releases::Manifest;
use plumbline_core::formats::text::parse_seconds;
use plumbline_core::targets::variables::hcl;
use plumbline_core::targets::workspaces::{LocalRepos, RepoUrl};
use proptest::collection::{btree_map, btree_set, vec};
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::RngSeed;
use serde_json::{Value, json};

const SECRET: &str = "secret-value-4711";

fn config() -> ProptestConfig {
    let rng_seed = RngSeed::Fixed(plumbline_test_support::soak::seed(1));
    ProptestConfig { rng_seed, failure_persistence: None, ..ProptestConfig::default() }
}

/// Text made of the given fragments, which reaches deeper into a parser than random characters do.
fn fragments(fragments: &'static [&'static str], count_max: usize) -> impl Strategy<Value = String> {
    vec(select(fragments), 0..count_max).prop_map(|parts| parts.concat())
}

fn any_json() -> impl Strategy<Value = Value> {
    let leaf = prop_oneof![
        Just(Value::Null),
        any::<bool>().prop_map(Value::from),
        any::<i32>().prop_map(Value::from),
        "\\PC{0,8}".prop_map(Value::from),
    ];
    leaf.prop_recursive(3, 16, 4, |inner| {
        prop_oneof![
            vec(inner.clone(), 0..4).prop_map(Value::from),
            btree_map("[a-z]{1,4}", inner, 0..4).prop_map(|map| json!(map)),
        ]
    })
}

/// A value with [`SECRET`] somewhere inside, and the sensitivity marks that Terraform would write for it.
fn marked_secret() -> impl Strategy<Value = (Value, Value)> {
    Just((json!(SECRET), json!(true))).prop_recursive(4, 8, 1, |inner| {
        // Keys include those that have a meaning elsewhere in a plan.
        let key = select(&["a", "before", "after", "values", "sensitive", "address", "change"][..]);
        (inner, any_json(), key, 0..3).prop_map(|((value, mark), sibling, key, shape)| match shape {
            0 => (json!([sibling, value]), json!([false, mark])),
            1 => (json!({ key: value, "other": sibling }), json!({ key: mark })),
            _ => (json!({ key: value }), json!(true)),
        })
    })
}

fn plan_with(change: &Value, unmarked: &Value) -> Vec<u8> {
    let resource = |name: &str, change: &Value| json!({ "address": format!("thing.{name}"), "mode": "managed", "type": "thing", "name": name, "change": change });
    let copy = json!({ "actions": ["create"], "before": null, "after": { "copy": unmarked },
                       "before_sensitive": false, "after_sensitive": {} });
    let plan = json!({ "format_version": "1.2", "terraform_version": "1.11.4", "planned_values": {},
                       "resource_changes": [resource("a", change), resource("b", &copy)] });
    plan.to_string().into_bytes()
}

const HCL: &[&str] = &[
    "\"",
    "\\",
    "[",
    "]",
    "{",
    "}",
    "(",
    ")",
    "\n",
    "\r\n",
    "#",
    "//",
    "/*",
    "*/",
    "${",
    "%{",
    "<<E\n",
    "\nE\n",
    "=",
    ",",
    " ",
    "a",
    "1",
    "\nvariable \"injected\" {}\n",
];
const URL: &[&str] = &[
    "https://",
    "ssh://",
    "ext::",
    "file://",
    "git@",
    "user:pw@",
    "Host.example",
    "[::1]",
    ":22",
    ":",
    "/",
    "repo",
    ".git",
    "-",
    "..",
    "%2F",
    "?",
    "#",
    "ü",
];
const YAML: &[&str] = &[
    "---\n",
    "apiVersion: v1\n",
    "kind: Secret\n",
    "kind: List\n",
    "metadata:\n",
    "  name: a\n",
    "data:\n",
    "items:\n",
    "- ",
    "  k: ",
    "&a ",
    "*a",
    "<<: ",
    "[",
    "{",
    "|\n",
    "\n",
    "# c\n",
    "\u{feff}",
    "YQ==",
];

proptest! {
    #![proptest_config(config())]

    #[test]
    fn a_marked_value_is_in_no_view_of_the_plan((value, mark) in marked_secret(), other in any_json(), is_new: bool) {
        let (secret, plain) = (json!({ "field": value }), json!({ "field": other }));
        let marks = json!({ "field": mark });
        let change = if is_new {
            json!({ "actions": ["update"], "before": plain, "before_sensitive": {}, "after": secret, "after_sensitive": marks })
        } else {
            json!({ "actions": ["update"], "before": secret, "before_sensitive": marks, "after": plain, "after_sensitive": {} })
        };
        let read = read_plan(&plan_with(&change, &value), Known::NOTHING).unwrap();
        for view in [read.json, read.book.bytes] {
            let view = String::from_utf8(view).unwrap();
            prop_assert!(view.contains("thing.a") && !view.contains(SECRET), "{view}");
        }
    }

    #[test]
    fn a_malformed_change_is_refused_or_read_but_never_dropped(
        actions in prop_oneof![any_json(), Just(json!(["delete"]))], before in any_json(), marks in any_json(),
    ) {
        let change = json!({ "actions": actions, "before": before, "before_sensitive": marks, "after_unknown": marks });
        if let Ok(read) = read_plan(&plan_with(&change, &Value::Null), Known::NOTHING) {
            prop_assert!(String::from_utf8(read.book.bytes).unwrap().contains("thing.a"));
        }
    }

    #[test]
    fn an_accepted_hcl_value_cannot_declare_anything(text in fragments(HCL, 7)) {
        if hcl::check(&text).is_ok() {
            let file = format!("a = (\n{text}\n)\n");
            prop_assert!(Module::parse([("main.tf", file.as_bytes())]).variables.is_empty(), "{file}");
        }
    }

    #[test]
    fn declared_variables_are_found_whatever_their_defaults_contain(
        names in btree_set("[a-z][a-z0-9_-]{0,8}", 0..4), default in fragments(HCL, 12), is_crlf: bool,
    ) {
        let default = json!(default.replace("${", "$${").replace("%{", "%%{"));
        let file: String = names.iter().map(|name| format!("variable \"{name}\" {{\n  default = {default}\n}}\n")).collect();
        let file = if is_crlf { file.replace('\n', "\r\n") } else { file };
        let module = Module::parse([("main.tf", file.as_bytes())]);
        prop_assert_eq!((module.variables, module.unreadable), (names, vec![]));
    }

    #[test]
    fn an_accepted_repository_url_is_canonical_and_safe_for_git(scheme in select(&URL[..5]), rest in fragments(URL, 6)) {
        if let Ok(url) = RepoUrl::parse(&format!("{scheme}{rest}"), LocalRepos::Refused) {
            prop_assert_eq!(RepoUrl::parse(url.as_str(), LocalRepos::Refused), Ok(url.clone()));
            let (host, _) = url.endpoint().expect("a remote repository");
            prop_assert!(!host.starts_with('-') && !url.as_str().starts_with("ext::"), "{url:?}");
        }
    }

    #[test]
    fn a_manifest_is_refused_or_has_at_most_one_object_per_kind_line(text in fragments(YAML, 14)) {
        if let Ok(manifest) = Manifest::parse(text.as_bytes(), "default") {
            prop_assert!(manifest.objects().len() <= text.matches("kind: ").count());
        }
    }

    #[test]
    fn decimals_survive_formatting_and_subtract_exactly(
        a in "-?[0-9]{1,15}(\\.[0-9]{1,12})?", b in "-?[0-9]{1,15}(\\.[0-9]{1,9})?",
    ) {
        let (a, b): (Decimal, Decimal) = (a.parse().unwrap(), b.parse().unwrap());
        prop_assert_eq!(a.to_string().parse(), Ok(a));
        prop_assert_eq!(a + b - b, a);
        prop_assert_eq!(a.times(Decimal::whole(1)), Some(a));
    }

    #[test]
    fn a_webhook_payload_is_rejected_or_safe_to_store(
        event in select(&["push", "pull_request", "issue_comment", "merge_group", "star"][..]),
        branch in fragments(&["main", "/", "..", "-", "é", "\0", "\n"], 4),
        path in fragments(&["acme", "/", ".git", "%00", "İ", "\0"], 4),
        number: i64,
        field in select(&["ref", "after", "action", "number", "issue", "comment", "sender", "other"][..]),
        replacement in any_json(),
    ) {
        let mut body = json!({
            "ref": format!("refs/heads/{branch}"), "after": "a".repeat(40), "action": "opened", "number": number,
            "issue": { "number": number, "pull_request": {} }, "comment": { "body": branch }, "sender": { "id": number },
            "repository": { "clone_url": format!("https://git.example.com/a{path}") },
        });
        body[field] = replacement;
        let body = body.to_string();
        let headers = [("x-github-event", event.as_bytes()), ("x-github-delivery", branch.as_bytes())];
        let delivery = RawDelivery { forge: ForgeKind::Github, headers: &headers, body: body.as_bytes() };
        if let Ok((payload, _)) = payloads::read(&delivery) {
            let push = payload.hint.push();
            let mut texts = vec![payload.delivery_key.clone(), payload.repository_keys.concat()];
            texts.extend(push.map(|push| push.branch.clone()));
            prop_assert!(!texts.concat().contains(char::is_control), "{:?}", payload);
            let number = payload.hint.pull_request_number().or(push.and_then(|push| push.sender_id));
            prop_assert!(number.is_none_or(|number| number > 0), "{:?}", payload);
        }
    }

    #[test]
    fn a_duration_is_the_sum_of_its_parts_or_is_refused(hours: u64, minutes in 0..999_u64, shift in 0..64_u32) {
        let hours = hours >> shift;
        let expected = u64::try_from(u128::from(hours) * 3600 + u128::from(minutes) * 60).ok();
        prop_assert_eq!(parse_seconds(&format!("{hours}h{minutes}m")), expected);
    }
}

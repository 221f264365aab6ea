//! Sensitive values, by their marks and everywhere else.

use serde_json::{Value, json};

use crate::plans::read_plan;
use crate::plans::redaction::{Known, MASK, MASK_CHANGED, redact_plan};

fn redacted(mut plan: Value) -> Value {
    redact_plan(&mut plan, Known { variables: &["told"], ..Known::NOTHING });
    plan
}

#[test]
fn changes_are_redacted_by_their_marks() {
    let plan = redacted(json!({"resource_changes": [{"change": {
        "before": {"password": "old", "name": "n", "list": [{"k": "s"}, {"k": "t"}]},
        "before_sensitive": {"password": true, "list": [{"k": true}, {}]},
        "after": {"password": "new", "name": "n"}, "after_sensitive": true,
    }}]}));
    assert_eq!(
        plan["resource_changes"][0]["change"]["before"],
        json!({"password": MASK, "name": MASK, "list": [{"k": MASK}, {"k": "t"}]})
    );
    assert_eq!(plan["resource_changes"][0]["change"]["after"], MASK);
}

#[test]
fn state_values_and_outputs_are_redacted_at_every_depth() {
    let module = json!({
        "outputs": {"o": {"sensitive": true, "value": {"a": 1}}, "p": {"sensitive": false, "value": 2}},
        "root_module": {"child_modules": [{"resources": [
            {"values": {"t": "s", "u": "v"}, "sensitive_values": {"t": true}}
        ]}]},
    });
    let plan = redacted(json!({"planned_values": module, "prior_state": {"values": module}}));
    for values in [&plan["planned_values"], &plan["prior_state"]["values"]] {
        assert_eq!(values["outputs"]["o"]["value"], MASK);
        assert_eq!(values["outputs"]["p"]["value"], 2);
        assert_eq!(
            values["root_module"]["child_modules"][0]["resources"][0]["values"],
            json!({"t": MASK, "u": "v"})
        );
    }
}

#[test]
fn secret_variables_and_provider_literals_are_redacted() {
    let plan = redacted(json!({
        "variables": {"told": {"value": 1}, "declared": {"value": 2}, "open": {"value": 3}},
        "configuration": {
            "provider_config": {"x": {"expressions": {"token": {"constant_value": "t"}}}},
            "root_module": {"variables": {"declared": {"sensitive": true, "default": "d"}, "open": {"default": 3}}},
        },
    }));
    assert_eq!(
        plan["variables"],
        json!({"told": {"value": MASK}, "declared": {"value": MASK}, "open": {"value": 3}})
    );
    let configuration = &plan["configuration"];
    assert_eq!(configuration["provider_config"]["x"]["expressions"]["token"]["constant_value"], MASK);
    assert_eq!(configuration["root_module"]["variables"]["declared"]["default"], MASK);
    assert_eq!(configuration["root_module"]["variables"]["open"]["default"], 3);
}

/// The two sides of a change whose marks are these.
fn sides(before: &Value, after: &Value, marks: &Value) -> [Value; 2] {
    let change = json!({ "before": before, "after": after,
                         "before_sensitive": marks[0], "after_sensitive": marks[1] });
    let plan = redacted(json!({ "resource_changes": [{ "change": change }] }));
    let change = &plan["resource_changes"][0]["change"];
    [change["before"].clone(), change["after"].clone()]
}

#[test]
fn a_mark_that_does_not_fit_hides_the_whole_value() {
    let [before, after] = sides(&json!("text"), &json!(["a", "b"]), &json!([{ "inner": true }, [true]]));
    assert_eq!([before, after], [MASK, MASK_CHANGED]);
    let open = sides(&json!("text"), &json!("other"), &json!([{ "inner": false }, false]));
    assert_eq!(open, ["text", "other"]);
}

#[test]
fn a_value_that_loses_or_gains_its_mark_is_hidden_on_both_sides() {
    let (old, new) = (json!({ "pin": "7", "n": 1 }), json!({ "pin": "7", "n": 2 }));
    let hidden = [json!({ "pin": MASK, "n": 1 }), json!({ "pin": MASK, "n": 2 })];
    assert_eq!(sides(&old, &new, &json!([{ "pin": true }, {}])), hidden);
    assert_eq!(sides(&old, &new, &json!([{}, { "pin": true }])), hidden);
    let part = sides(&json!({ "a": ["7"] }), &json!({ "a": ["8", "7"] }), &json!([{ "a": true }, {}]));
    assert_eq!(part, [json!({ "a": MASK }), json!({ "a": ["8", MASK] })]);
}

#[test]
fn a_secret_is_hidden_wherever_the_plan_repeats_it_but_not_in_addresses_and_actions() {
    let plan = redacted(json!({
        "resource_changes": [
            { "address": "a.update", "change": { "actions": ["update"], "before": {}, "after": { "p": "update" },
              "before_sensitive": {}, "after_sensitive": { "p": true } } },
            { "address": "a.c", "change": { "actions": ["update"], "before": {}, "after": { "q": "update" },
              "before_sensitive": {}, "after_sensitive": {} } },
        ],
        "configuration": { "root_module": { "resources": [
            { "address": "a.update", "expressions": { "p": { "constant_value": "update" } } }] } },
    }));
    assert_eq!(plan["resource_changes"][0]["address"], "a.update");
    assert_eq!(plan["resource_changes"][1]["change"]["actions"], json!(["update"]));
    assert_eq!(plan["resource_changes"][1]["change"]["after"]["q"], MASK);
    let written = &plan["configuration"]["root_module"]["resources"][0]["expressions"]["p"];
    assert_eq!(written["constant_value"], MASK);
}

#[test]
fn a_known_secret_is_taken_out_of_every_value_and_the_plan_stays_a_plan() {
    let scrub = |text: &str| {
        let cleaned = ["update", "8080", "hunter2"]
            .iter()
            .fold(text.to_owned(), |text, known| text.replace(known, "***"));
        (cleaned != text).then_some(cleaned)
    };
    let json = json!({ "format_version": "1.2", "resource_changes": [{
        "address": "a.b[\"hunter2\"]", "mode": "managed", "type": "a",
        "change": { "actions": ["update"], "before": { "mode": "update", "port": 80 },
                    "after": { "mode": "none", "port": 8080, "hunter2": "on" } },
    }] });
    let plan = read_plan(json.to_string().as_bytes(), Known { variables: &[], scrub: &scrub }).unwrap();
    assert_eq!(plan.book.index.summary.change, 1);
    let json: Value = serde_json::from_slice(&plan.json).unwrap();
    let resource = &json["resource_changes"][0];
    assert_eq!(resource["address"], "a.b[\"***\"]");
    assert_eq!(resource["change"]["before"], json!({ "mode": "***", "port": 80 }));
    assert_eq!(resource["change"]["after"], json!({ "mode": "none", "port": MASK, "***": "on" }));
    let book = String::from_utf8(plan.book.bytes).unwrap();
    assert!(!book.contains("hunter2") && !book.contains("8080"), "{book}");
}

/// Every key of the plan format that a user can also choose as a name.
const FORMAT_KEYS: [&str; 22] = [
    "actions",
    "address",
    "after",
    "after_sensitive",
    "before",
    "before_sensitive",
    "change",
    "config_values",
    "constant_value",
    "default",
    "expressions",
    "format_version",
    "importing",
    "mode",
    "provider_config",
    "references",
    "sensitive",
    "sensitive_values",
    "type",
    "value",
    "values",
    "variables",
];

/// A plan that uses both names for outputs, variables, modules, arguments, attributes and map keys.
fn plan_with_names(open: &str, secret: &str) -> Value {
    let output = |value: &str, is_sensitive: bool| {
        json!({ "actions": ["create"], "before": null, "after": value,
                "before_sensitive": false, "after_sensitive": is_sensitive })
    };
    let attributes = json!({ open: { open: "shown", secret: true }, secret: "hidden-attribute" });
    let state = json!({
        "outputs": {
            open: { "sensitive": false, "value": "shown known-value" },
            secret: { "sensitive": true, "value": "hidden-output" },
        },
        "root_module": { "resources": [
            { "address": "a.b", "values": attributes, "sensitive_values": { secret: true } },
        ] },
    });
    let variables =
        json!({ open: { "default": "shown" }, secret: { "default": "hidden-default", "sensitive": true } });
    let arguments = json!({
        open: { "constant_value": { open: ["a.c"], secret: "shown" } },
        secret: { "constant_value": "hidden-attribute" },
    });
    let call = json!({ "expressions": arguments, "module": { "variables": variables } });
    json!({
        "format_version": "1.2",
        "variables": { open: { "value": "shown known-value" }, secret: { "value": "hidden-variable" } },
        "planned_values": state,
        "prior_state": { "values": state },
        "output_changes": { open: output("shown known-value", false), secret: output("hidden-output", true) },
        "resource_changes": [
            { "address": "a.b", "change": { "actions": ["create"], "before": null, "after": attributes,
              "before_sensitive": false, "after_sensitive": { secret: true } } },
            { "address": "a.c", "change": { "actions": ["no-op"] } },
        ],
        "configuration": {
            "provider_config": { open: { "name": "p", "expressions": { secret: { "constant_value": "hidden-p" } } } },
            "root_module": {
                "variables": variables,
                "module_calls": { open: call, secret: call },
                "resources": [{ "address": "a.b", "expressions": arguments }],
            },
        },
        "manifests": [{ "data": { open: "shown", secret: "shown" } }],
    })
}

#[test]
fn a_name_that_a_user_chose_is_never_taken_for_a_part_of_the_format() {
    let scrub = |text: &str| text.contains("known-value").then(|| text.replace("known-value", "***"));
    let read = |open: &str, secret: &str| {
        let json = plan_with_names(open, secret).to_string();
        read_plan(json.as_bytes(), Known { variables: &[], scrub: &scrub }).unwrap()
    };
    let plain = read("name_1", "name_2");
    let json = String::from_utf8(plain.json).unwrap();
    assert!(json.contains("shown") && !json.contains("hidden") && !json.contains("known-value"), "{json}");
    assert_eq!(plain.book.index.summary.outputs, 2);

    for open in FORMAT_KEYS {
        for secret in FORMAT_KEYS.into_iter().filter(|secret| *secret != open) {
            let plan = read(open, secret);
            let expected = json.replace("name_1", open).replace("name_2", secret);
            let [found, expected] = [&plan.json[..], expected.as_bytes()]
                .map(|json| serde_json::from_slice::<Value>(json).unwrap());
            assert_eq!(found, expected, "{open} and {secret}");
            let index = &plan.book.index;
            assert_eq!((&index.summary, index.hidden_by_name), (&plain.book.index.summary, false));
            let views = String::from_utf8(plan.book.bytes).unwrap();
            assert!(
                views.contains(r#""edges":[]"#) && !views.contains("hidden-"),
                "{open} and {secret}: {views}"
            );
        }
    }
}

#[test]
fn a_known_secret_that_is_a_map_key_is_removed_from_the_marks_too() {
    let scrub = |text: &str| (text == "hunter2").then(|| "***".to_owned());
    let json = json!({ "format_version": "1.2", "resource_changes": [{ "address": "a.b", "change": {
        "actions": ["create"], "after": { "hunter2": 1 }, "after_sensitive": { "hunter2": true },
        "after_unknown": { "hunter2": false },
    } }] });
    let plan = read_plan(json.to_string().as_bytes(), Known { variables: &[], scrub: &scrub }).unwrap();
    assert!(!String::from_utf8(plan.json).unwrap().contains("hunter2"));
}

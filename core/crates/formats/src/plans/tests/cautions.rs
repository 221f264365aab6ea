//! Cautions, over the model-labelled changes in `cautions.txt`.

use serde_json::{Value, json};

use super::{corpus, read};
use crate::effects::Effects;
use crate::plans::{RiskClass, assess_plan};
use crate::yaml::{self, Dialect};

/// An entry of `resource_changes` from the notation that `cautions.txt` describes.
pub(super) fn resource(kind: &str, before: &str, after: &str) -> Value {
    let [mut before, mut after] = [before, after].map(|text| {
        blocks(yaml::parse(text.as_bytes(), Dialect::Helm).unwrap().to_helm_json(Dialect::Helm).unwrap())
    });
    let unknown = marks(&mut after, &|value| value == "unknown", true);
    let [old, new] = [&mut before, &mut after]
        .map(|side| marks(side, &|value| value.as_str().is_some_and(|text| text.starts_with("hush")), false));
    let action = if before.is_null() { "create" } else { "update" };
    json!({
        "address": format!("{kind}.a"), "mode": "managed", "type": kind,
        "change": { "actions": [action], "before": before, "after": after, "after_unknown": unknown,
                    "before_sensitive": old, "after_sensitive": new },
    })
}

fn blocks(value: Value) -> Value {
    let member = |(key, inner): (String, Value)| {
        let mut names = key.split('>');
        let first = names.next().unwrap().to_owned();
        (first, names.rev().fold(blocks(inner), |inner, name| json!([{ name: inner }])))
    };
    match value {
        Value::Object(members) => members.into_iter().map(member).collect(),
        Value::Array(items) => items.into_iter().map(blocks).collect(),
        scalar => scalar,
    }
}

fn marks(value: &mut Value, is_marked: &dyn Fn(&Value) -> bool, removes: bool) -> Value {
    match value {
        Value::Object(members) => {
            members.iter_mut().map(|(key, inner)| (key.clone(), marks(inner, is_marked, removes))).collect()
        }
        Value::Array(items) => items.iter_mut().map(|item| marks(item, is_marked, removes)).collect(),
        _ if !is_marked(value) => false.into(),
        _ => {
            if removes {
                value.take();
            }
            true.into()
        }
    }
}

pub(super) fn assess(resources: &[Value]) -> (RiskClass, Effects) {
    let plan = json!({ "format_version": "1.2", "resource_changes": resources });
    let (risk, effects) = assess_plan(plan.to_string().as_bytes()).unwrap();
    (risk.highest, effects)
}

#[test]
fn harmful_changes_have_a_caution_and_harmless_ones_have_none() {
    let table = String::from_utf8(read(&corpus().join("cautions.txt"))).unwrap();
    let rows: Vec<&str> = table.lines().filter(|line| !line.is_empty() && !line.starts_with('#')).collect();
    let mut wrong = Vec::new();
    for plan in rows.chunk_by(|_, next| next.starts_with('+')) {
        let resources = plan.iter().map(|row| {
            let [_, kind, before, after] = Vec::from_iter(row.split(" | "))[..] else { panic!("{row}") };
            resource(kind, before, after)
        });
        let (row, (risk, effects)) = (plan[0], assess(&Vec::from_iter(resources)));
        let (expected, _) = row.split_once(" | ").unwrap();
        let mut found = Vec::from_iter(effects.cautions.iter().map(|caution| caution.code.as_str()));
        found.dedup();
        assert!(found.is_empty() || risk >= RiskClass::InPlace, "{row}");
        if found.is_empty() || risk > RiskClass::InPlace {
            found.push(risk.as_str());
        }
        if found.join(" ") != expected {
            wrong.push(format!("{}: {row}", found.join(" ")));
        }
    }
    assert!(rows.len() > 200 && wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn a_caution_names_its_attribute_and_no_value() {
    let before = "{settings>backup_configuration>enabled: true, root_password: hush-old}";
    let after = "{settings>backup_configuration>enabled: false, root_password: hush-new}";
    let (_, effects) = assess(&[resource("google_sql_database_instance", before, after)]);
    let paths = Vec::from_iter(effects.cautions.iter().filter_map(|caution| caution.attribute.as_deref()));
    assert_eq!(paths, ["root_password", "settings[0].backup_configuration[0].enabled"]);
    assert!(!json!(effects).to_string().contains("hush"));
}

#[test]
fn configuring_an_object_of_the_same_plan_is_no_caution() {
    let expiry =
        resource("aws_s3_bucket_lifecycle_configuration", "null", "{bucket: logs, rule>expiration>days: 1}");
    for (other, name, cautions) in
        [("aws_s3_bucket", "{bucket: logs}", 0), ("aws_sqs_queue", "{name: logs}", 1)]
    {
        let (_, effects) = assess(&[resource(other, "null", name), expiry.clone()]);
        assert_eq!(effects.cautions.len(), cautions, "{other}");
    }
}

#[test]
fn what_the_provider_fills_into_a_replacement_is_no_caution() {
    let before = "{subnet_id: s-1, monitoring: true, ami: a, disable_api_termination: true}";
    let mut replaced =
        resource("aws_instance", before, "{subnet_id: unknown, ami: b, disable_api_termination: false}");
    replaced["change"]["actions"] = json!(["delete", "create"]);
    let (risk, effects) = assess(&[replaced]);
    let paths = Vec::from_iter(effects.cautions.iter().filter_map(|caution| caution.attribute.as_deref()));
    assert_eq!((risk, paths), (RiskClass::Replace, vec!["disable_api_termination"]));
}

//! When the plan is scanned, what Checkov sees of it, and how the findings are merged.

use serde_json::json;

use super::*;
use crate::gates::scan_variables::UNKNOWN;

fn source_scan(files: &[(&str, &str)], findings: Vec<Finding>) -> SourceScan {
    let mut code = PlannedCode::default();
    code.files.extend(files.iter().map(|(name, text)| (name.into(), text.as_bytes().to_vec())));
    code.modules.extend([("", ""), ("m", "m"), ("n", "m")].map(|(key, path)| (key.into(), path.into())));
    SourceScan::new(code, Scanned { findings, ..Scanned::default() })
}

fn finding(rule: &str, resource: &str, place: &str) -> Finding {
    let resource = (!resource.is_empty()).then_some(resource);
    let finding =
        json!({ "rule": rule, "severity": "block", "message": "", "resource": resource, "place": place });
    serde_json::from_value(finding).unwrap()
}

#[test]
fn the_plan_is_scanned_unless_checkov_read_only_literals() {
    let literal = ("main.tf", "resource \"aws_vpc\" \"a\" {\n provider = aws.b\n tags = { a = [1] }\n}");
    for (name, text, expected) in [
        ("b.tf", "resource \"terraform_data\" \"b\" { input = var.b }", false),
        ("b.tf", "module \"m\" { b = var.b }", false),
        ("b.tf", "module \"m\" { count = var.b }", true),
        ("m/b.tf", "resource \"aws_vpc\" \"b\" {\n c { d = [local.e] }\n}", true),
        ("override.tf", "resource \"aws_vpc\" \"a\" { b = 1 }", true),
        ("b.tf.json", "{}", true),
        ("b.tf", "resource {", true),
    ] {
        assert_eq!(source_scan(&[literal, (name, text)], Vec::new()).needs_plan, expected, "{text}");
    }
    let unparsed = source_scan(&[literal], vec![finding(UNREADABLE_FILE, "", "main.tf")]);
    assert_eq!((unparsed.needs_plan, unparsed.findings[0].severity), (true, Severity::Info));
}

#[test]
fn checkov_sees_only_configured_arguments_and_masked_values_are_unknown() {
    let main = "resource \"aws_vpc\" \"a\" {\n known = x\n unset = x\n later = x\n masked = x\n\
                dynamic \"rule\" {\n content { port = x }\n }\n}";
    let change = json!({
        "after": { "known": 1, "unset": null, "default": 2, "rule": "(sensitive value)",
                   "masked": ["(secret)", "(sensitive value, changed)"] },
        "after_unknown": { "later": true, "id": true },
    });
    let deleted = json!({ "address": "aws_vpc.a[1]", "type": "aws_vpc", "change": { "after": null } });
    let kept = json!({ "address": "aws_vpc.a[0]", "type": "aws_vpc", "change": change });
    let blocks = source_scan(&[("main.tf", main)], Vec::new()).blocks;
    assert_eq!(input::reduce(&json!({ "resource_changes": [deleted] }), &json!({}), &blocks), None);
    let reduced = input::reduce(&json!({ "resource_changes": [kept] }), &json!({}), &blocks).unwrap();
    assert_eq!(
        reduced["planned_values"]["root_module"]["resources"][0]["values"],
        json!({ "known": 1, "later": UNKNOWN, "masked": [UNKNOWN, UNKNOWN], "rule": { "port": UNKNOWN } })
    );
}

#[test]
fn a_plan_finding_is_added_unless_the_source_scan_reported_its_instance() {
    let files = [("main.tf", "resource \"t\" \"a\" {}"), ("m/m.tf", "resource \"t\" \"b\" {}")];
    for (source, place, planned, count) in [
        ("t.a", "main.tf:1", "t.a[0]", 1),
        ("t.a[0]", "main.tf:1", "t.a[1]", 2),
        ("t.a", "main.tf:1", "module.m.t.a", 2),
        ("t.d", "main.tf:2", "data.t.d", 1),
        ("module.m.t.b", "m/m.tf:1", r#"module.m["x\"].y"].t.b"#, 1),
        ("module.m.t.b", "m/m.tf:1", "module.n.t.b", 2),
        ("t.b", "m/m.tf:1", "module.m.t.b", 1),
    ] {
        let scan = source_scan(&files, vec![finding("CKV_1", source, place)]);
        let merged = scan.merge(vec![finding("CKV_1", planned, "plan.json")]);
        assert_eq!((merged.len(), merged[0].resource.as_deref()), (count, Some(source)), "{planned}");
    }
}

#[test]
fn a_skip_comment_in_a_module_call_covers_only_that_call() {
    let main = "module \"m\" {\n #checkov:skip=CKV_0,CKV_1:reviewed\n}\nmodule \"n\" {}";
    let scan = source_scan(&[("main.tf", main), ("m/m.tf", "\n# b\nresource \"t\" \"b\" {}")], Vec::new());
    let merged = scan.merge(["module.m[0].t.b", "module.n.t.b"].map(|one| finding("CKV_1", one, "")).into());
    assert_eq!(merged[0].waived.as_ref().unwrap().reason, "reviewed");
    assert_eq!(merged[1], finding("CKV_1", "module.n.t.b", "m/m.tf:3"));
}

#[test]
fn a_mask_hides_from_checkov_only_what_can_be_a_credential() {
    let main = "resource \"aws_vpc\" \"a\" {\n tags = x\n rule {\n port = x\n cidrs = x\n note = x\n open = x\n pin = x\n }\n}";
    let plan = |after| json!({ "resource_changes": [{ "address": "aws_vpc.a", "type": "aws_vpc", "change": { "after": after } }] });
    let rule = json!({ "port": 22, "cidrs": ["0.0.0.0/0", "10.1.2.3/32"], "note": "hunter2", "open": true, "pin": 123_456 });
    let raw = plan(json!({ "tags": { "hunter2": true }, "rule": [rule] }));
    let redacted = plan(json!({ "tags": "(sensitive value)", "rule": "(sensitive value)" }));

    let reduced =
        input::reduce(&redacted, &raw, &source_scan(&[("main.tf", main)], Vec::new()).blocks).unwrap();

    let rule =
        json!({ "port": 22, "cidrs": ["0.0.0.0/0", UNKNOWN], "note": UNKNOWN, "open": true, "pin": UNKNOWN });
    assert_eq!(
        reduced["planned_values"]["root_module"]["resources"][0]["values"],
        json!({ "tags": UNKNOWN, "rule": [rule] })
    );
}

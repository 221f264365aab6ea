//! Access that was added outside Terraform.

use serde_json::{Value, json};

use super::{corpus, read, read_json};
use crate::plans::MASK;
use crate::plans::additions::{ManagedMembers, PlanAdditions, find_additions, parent_types};

/// `modules` has the key and the source of each module.
fn find(plan: &Value, modules: &[(&str, &str)]) -> PlanAdditions {
    let files = |key: &str| {
        let (_, source) = modules.iter().find(|(name, _)| *name == key)?;
        let name = if source.starts_with('{') { "main.tf.json" } else { "main.tf" };
        Some(vec![(name.to_owned(), source.as_bytes().to_vec())])
    };
    let scrub = |text: &str| text.contains("known-secret").then(|| text.replace("known-secret", "***"));
    find_additions(plan.to_string().as_bytes(), &files, &scrub).unwrap()
}

fn recorded(name: &str) -> PlanAdditions {
    let folder = corpus().join("additions");
    find(&read_json(&folder.join(name)), &[("", &String::from_utf8(read(&folder.join("main.tf"))).unwrap())])
}

fn lines(report: &PlanAdditions) -> Vec<String> {
    let lines = report.found.iter().map(|one| format!("{}.{}: {}", one.address, one.attribute, one.value));
    let mut lines: Vec<String> = lines.collect();
    lines.sort();
    lines
}

fn values(report: &PlanAdditions) -> Vec<&str> {
    report.found.iter().map(|one| one.value.as_str()).collect()
}

/// A plan without changes, whose state has resources of these types.
fn plan(resources: &[(&str, Value)]) -> Value {
    let resource = |(kind, values): &(&str, Value)| json!({ "address": format!("{kind}.it"), "mode": "managed", "type": kind, "values": values, "sensitive_values": {} });
    let resources: Value = resources.iter().map(resource).collect();
    json!({ "format_version": "1.2", "prior_state": { "values": { "root_module": { "resources": resources } } } })
}

/// The first resource is a parent without arguments.
fn find_in(resources: &[(&str, Value)]) -> PlanAdditions {
    find(&plan(resources), &[("", &format!(r#"resource "{}" "it" {{}}"#, resources[0].0))])
}

fn group(rules: &Value) -> (&'static str, Value) {
    ("aws_security_group", json!({ "id": "sg-1", "ingress": rules }))
}

fn ssh_from(cidr: &str) -> Value {
    json!({ "protocol": "tcp", "from_port": 22, "to_port": 22, "cidr_blocks": [cidr] })
}

#[test]
fn an_untouched_stack_has_no_addition() {
    let report = recorded("untouched.json");
    assert_eq!(lines(&report), [""; 0]);
    assert_eq!(report.partly_checked, ["aws_security_group.ignored.ingress"]);
}

#[test]
fn every_manual_grant_that_the_plan_keeps_is_found_and_stays_after_an_apply() {
    let granted = recorded("granted.json");
    let expected = [
        "aws_default_security_group.main.ingress: tcp 22 from 0.0.0.0/0",
        r#"aws_iam_role.app.inline_policy: admin: {"Action":"*","Effect":"Allow","Resource":"*"}"#,
        "aws_iam_role.app.managed_policy_arns: arn:aws:iam::123456789012:policy/admin",
        r#"aws_kms_key.plain.policy: {"Action":"kms:Decrypt","Effect":"Allow","Principal":"*","Resource":"*"}"#,
        "aws_network_acl.main.ingress: rule 90: allow tcp 22 from 0.0.0.0/0",
        "aws_route_table.main.route: 192.0.2.0/24 gateway_id=igw-",
        r#"aws_s3_bucket.plain.policy: {"Action":"s3:GetObject","Effect":"Allow","Principal":"*","#,
        "aws_security_group.db.ingress: tcp 22 from 0.0.0.0/0",
        "aws_security_group.db.ingress: tcp 5432 from 203.0.113.0/24",
        "aws_security_group.ignored.ingress: tcp 22 from 0.0.0.0/0",
        r#"aws_sns_topic.plain.policy: {"Action":"SNS:Publish","Effect":"Allow","Principal":{"AWS":"arn:aws:iam::111122223333:root"}"#,
        r#"aws_sqs_queue.plain.policy: {"Action":"sqs:*","#,
    ];
    let found = lines(&granted);
    assert_eq!(found.len(), expected.len(), "{found:#?}");
    for (line, start) in found.iter().zip(expected) {
        assert!(line.starts_with(start), "{line}");
    }

    let absorbed = recorded("absorbed.json");
    assert_eq!(absorbed.found.len(), granted.found.len() - 1, "{:#?}", lines(&absorbed));
    for member in &granted.found {
        let is_found =
            absorbed.found.iter().any(|later| later.fingerprint == member.fingerprint && !later.is_new);
        let is_undecided = absorbed.undecided.contains(&member.fingerprint);
        assert!(member.is_new && is_found != is_undecided, "{member:?}");
        assert_eq!(is_undecided, member.address == "aws_security_group.ignored");
    }
}

#[test]
fn a_grant_beyond_a_canned_acl_is_found() {
    let everyone = "http://acs.amazonaws.com/groups/global/AllUsers";
    let grants = json!([{ "id": "", "type": "Group", "uri": everyone, "permissions": ["READ", "WRITE"] }]);
    let report = find_in(&[
        ("aws_s3_bucket", json!({ "id": "site", "bucket": "site", "grant": grants })),
        ("aws_s3_bucket_acl", json!({ "bucket": "site", "acl": "public-read" })),
    ]);
    assert_eq!(values(&report), [format!("WRITE for {everyone}")]);
}

#[test]
fn a_rule_resource_explains_its_rule_in_any_spelling() {
    let rules = json!([
        { "protocol": "icmp", "from_port": -1, "to_port": -1, "cidr_blocks": ["10.0.0.0/8"] },
        { "protocol": "58", "from_port": -1, "to_port": -1, "ipv6_cidr_blocks": ["2001:db8::/64"] },
        { "protocol": "50", "from_port": 0, "to_port": 0, "security_groups": ["111122223333/sg-2"], "self": true },
    ]);
    let child = |mut rule: Value| {
        (rule["security_group_id"], rule["type"]) = (json!("sg-1"), json!("ingress"));
        rule
    };
    let mut resources = vec![
        group(&rules),
        (
            "aws_vpc_security_group_ingress_rule",
            child(json!({ "ip_protocol": "1", "cidr_ipv4": "10.1.2.3/8" })),
        ),
        (
            "aws_vpc_security_group_ingress_rule",
            child(json!({ "ip_protocol": "ICMPv6", "cidr_ipv6": "2001:DB8:0::/64" })),
        ),
        (
            "aws_security_group_rule",
            child(json!({ "protocol": "50", "to_port": 65535, "source_security_group_id": "sg-2" })),
        ),
        (
            "aws_vpc_security_group_egress_rule",
            child(json!({ "ip_protocol": "50", "referenced_security_group_id": "sg-1" })),
        ),
    ];
    assert_eq!(values(&find_in(&resources)), ["50 from sg-1"], "an egress rule explains no ingress");
    resources.push(("aws_security_group_rule", child(json!({ "protocol": "50", "self": true }))));
    assert_eq!(find_in(&resources), PlanAdditions::default());
}

#[test]
fn azure_rules_and_local_routes_are_explained() {
    let id = "/subscriptions/s/resourceGroups/Shop/providers/Microsoft.Network/networkSecurityGroups/web";
    let rules =
        json!([{ "name": "https" }, { "name": "ssh", "access": "Allow", "destination_port_range": "22" }]);
    let child = json!({ "id": format!("{}/securityRules/HTTPS", id.to_lowercase()), "name": "HTTPS" });
    let report = find_in(&[
        ("azurerm_network_security_group", json!({ "id": id, "security_rule": rules })),
        ("azurerm_network_security_rule", child),
    ]);
    assert_eq!(values(&report), ["ssh access=Allow destination_port_range=22"]);

    let table = json!({ "id": "rtb-1", "route": [{ "cidr_block": "10.0.0.0/16", "gateway_id": "local" }] });
    assert_eq!(find_in(&[("aws_route_table", table)]), PlanAdditions::default());
}

#[test]
fn a_child_in_another_state_has_a_key_of_its_member_unless_that_state_has_the_parent() {
    let role = json!({ "id": "app", "managed_policy_arns": ["arn:aws:iam::aws:policy/ReadOnlyAccess"] });
    let keys = find_in(&[("aws_iam_role", role.clone())]).found[0].keys;
    let mut other = ManagedMembers::default();
    let attachment = json!({ "roles": ["web", "app"], "policy_arn": role["managed_policy_arns"][0] });
    other.add("aws_iam_policy_attachment", &attachment);
    assert!(other.of_other_states().contains(&keys[1]));
    other.add("aws_iam_role", &role);
    assert!(
        !other.of_other_states().contains(&keys[1]),
        "it belongs to a role of the same name in that state"
    );
}

#[test]
fn what_the_plan_removes_or_takes_over_is_no_addition() {
    let bucket = json!({ "id": "logs", "policy": r#"{"Statement":{"Effect":"Allow"}}"# });
    let with_change = |kind: &str, actions: &[&str], after: &Value| {
        let mut plan = plan(&[("aws_s3_bucket", bucket.clone())]);
        let change = json!({ "actions": actions, "after": after });
        plan["resource_changes"] =
            json!([{ "address": format!("{kind}.it"), "type": kind, "change": change }]);
        find(&plan, &[("", r#"resource "aws_s3_bucket" "it" {}"#)]).found.len()
    };
    assert_eq!(with_change("aws_s3_bucket", &["update"], &bucket), 1);
    assert_eq!(with_change("aws_s3_bucket", &["update"], &json!({ "policy": "" })), 0);
    assert_eq!(with_change("aws_s3_bucket", &["delete", "create"], &bucket), 0);
    assert_eq!(with_change("aws_s3_bucket_policy", &["create"], &json!({ "bucket": "logs" })), 0);
    assert_eq!(with_change("aws_s3_bucket_policy", &["create"], &json!({ "bucket": "other" })), 1);
}

#[test]
fn a_policy_keeps_its_fingerprint_when_aws_rewrites_it() {
    let fingerprint = |policy: &str| {
        find_in(&[("aws_sqs_queue", json!({ "id": "jobs", "policy": policy }))]).found[0].fingerprint
    };
    let original = fingerprint(r#"{"Statement": [{"Action": ["b", "a"], "Principal": {"AWS": ["x"]}}]}"#);
    assert_eq!(original, fingerprint(r#"{"Statement":{"Principal":{"AWS":"x"},"Action":["a","b"]}}"#));
    assert_ne!(original, fingerprint(r#"{"Statement":{"Principal":{"AWS":"x"},"Action":["a","b","c"]}}"#));
}

#[test]
fn the_configuration_decides_whether_a_member_in_the_state_is_an_addition() {
    let mut plan = plan(&[group(&json!([ssh_from("0.0.0.0/0")]))]);
    plan["prior_state"]["values"]["root_module"]["resources"][0]["address"] =
        json!(r#"module.net["a.b"].aws_security_group.it[0]"#);
    plan["variables"] = json!({ "none": { "value": [] }, "text": { "value": "[]" } });
    let module = |body: &str| {
        format!(
            "variable \"rules\" {{\n default = []\n}}\nlocals {{\n rules = var.rules\n}}\nresource \"aws_security_group\" \"it\" {{\n{body}\n}}"
        )
    };
    let dynamic =
        module("dynamic \"ingress\" {\n for_each = { for rule in local.rules : rule.name => rule }\n}");
    let json = |body: &str| format!(r#"{{"resource": {{"aws_security_group": {{"it": {body}}}}}}}"#);
    for (source, argument, expected) in [
        (module(""), "", "addition"),
        (module("ingress {}"), "", "configured"),
        (module("ingress {}\nlifecycle {\n ignore_changes = [ingress]\n}"), "", "undecided"),
        (module("ingress = var.on ? null : []"), "", "addition"),
        (dynamic.clone(), "", "addition"),
        (dynamic.clone(), "rules = [{ name = aws_vpc.main.id }]", "configured"),
        (dynamic.clone(), "rules = var.none", "addition"),
        (dynamic.clone(), "rules = var.text", "undecided"),
        (dynamic.clone(), "rules = concat(var.none, [])", "addition"),
        (dynamic.clone(), "rules = concat(data.a.b.rules, [{}])", "configured"),
        (dynamic, "rules = concat(var.none, data.a.b.rules)", "undecided"),
        (json("{}"), "", "addition"),
        (json(r#"{"dynamic": {"ingress": {}}}"#), "", "undecided"),
        ("not a configuration".to_owned(), "", "undecided"),
    ] {
        let report = find(&plan, &[("", &format!("module \"net\" {{\n{argument}\n}}")), ("net", &source)]);
        let outcome = match (report.found.len(), report.undecided.len()) {
            (1, 0) => "addition",
            (0, 1) => "undecided",
            _ => "configured",
        };
        assert_eq!(outcome, expected, "{source} with {argument}");
    }
}

#[test]
fn sensitive_values_are_hidden() {
    let mut rule = ssh_from("198.51.100.77/32");
    rule["description"] = json!("for known-secret\u{1b}");
    let mut plan =
        plan(&[group(&json!([rule])), ("aws_ssm_parameter", json!({ "value": "198.51.100.77/32" }))]);
    let source = [("", r#"resource "aws_security_group" "it" {}"#)];
    let resources = "/prior_state/values/root_module/resources";
    plan.pointer_mut(resources).unwrap()[1]["sensitive_values"] = json!({ "value": true });
    assert_eq!(values(&find(&plan, &source)), [format!("tcp 22 from {MASK} (for *** )")]);
    plan.pointer_mut(resources).unwrap()[0]["sensitive_values"] = json!({ "ingress": true });
    assert_eq!(values(&find(&plan, &source)), [MASK]);
}

#[test]
fn a_report_is_capped_visibly() {
    let rules: Value = (0..1_001).map(|n| ssh_from(&format!("10.0.{}.{}/32", n / 256, n % 256))).collect();
    let report = find_in(&[group(&rules)]);
    assert_eq!((report.found.len(), report.is_truncated), (1_000, true));

    let report = find_in(&[("aws_sqs_queue", json!({ "id": "jobs", "policy": "é".repeat(5_000) }))]);
    let value = &report.found[0].value;
    assert!(value.len() <= 2_000 && value.ends_with('…') && !report.is_truncated, "{value}");
}

#[test]
fn the_guide_lists_every_covered_type() {
    let guide = String::from_utf8(read(&corpus().join("../../../docs/guides/drift.md"))).unwrap();
    for name in parent_types() {
        assert!(guide.contains(&format!("`{name}`")), "{name}");
    }
}

#[test]
fn only_ignored_changes_of_access_make_a_resource_partly_checked() {
    let policy = r#"{"Statement":{"Action":"s3:*","Principal":"*"}}"#;
    let plan = plan(&[
        ("aws_s3_bucket", json!({ "id": "site", "policy": policy })),
        ("aws_s3_bucket_policy", json!({ "bucket": "site", "policy": policy })),
    ]);
    let partly_checked = |ignored: &str| {
        let body = format!("{{\n lifecycle {{\n ignore_changes = {ignored}\n }}\n}}\n");
        let source =
            format!(r#"resource "aws_s3_bucket" "it" {body}resource "aws_s3_bucket_policy" "it" {body}"#);
        find(&plan, &[("", source.as_str())]).partly_checked
    };
    assert_eq!(partly_checked("[tags]"), [""; 0]);
    for ignored in ["[tags, policy]", "all"] {
        assert_eq!(partly_checked(ignored), ["aws_s3_bucket_policy.it.policy"]);
    }
}

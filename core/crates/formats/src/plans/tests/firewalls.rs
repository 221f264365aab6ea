//! The risk of firewall rules.

use serde_json::{Value, json};

use super::store;
use crate::plans::RiskClass;

fn widens(resource_type: &str, before: &Value, after: &Value) -> bool {
    let action = match (before, after) {
        (Value::Null, _) => "create",
        (_, Value::Null) => "delete",
        _ => "update",
    };
    let change = json!({ "actions": [action], "before": before, "after": after, "after_unknown": {},
                         "before_sensitive": {}, "after_sensitive": {} });
    let resource = json!({ "address": format!("{resource_type}.a"), "mode": "managed", "type": resource_type,
                           "name": "a", "change": change });
    let plan = json!({ "format_version": "1.2", "terraform_version": "1.11.4", "planned_values": {},
                       "resource_changes": [resource] });
    store(plan.to_string().as_bytes()).unwrap().book.index.risk.highest == RiskClass::IamWidening
}

fn with(rule: &Value, changes: &Value) -> Value {
    let mut rule = rule.clone();
    rule.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
    rule
}

#[test]
fn only_a_rule_that_admits_every_address_widens_access() {
    let cases = [
        (
            "aws_security_group_rule",
            json!({ "type": "ingress", "from_port": 22, "cidr_blocks": ["10.0.0.0/8", "0.0.0.0/0"] }),
            json!([{ "type": "egress" }, { "cidr_blocks": ["10.0.0.0/20"] }, { "cidr_blocks": [null] }]),
        ),
        (
            "aws_vpc_security_group_ingress_rule",
            json!({ "from_port": 22, "cidr_ipv4": null, "cidr_ipv6": "::/0" }),
            json!([{ "cidr_ipv6": "2001:db8::/32" }]),
        ),
        (
            "azurerm_network_security_rule",
            json!({ "direction": "Inbound", "access": "Allow", "source_address_prefix": "Internet" }),
            json!([{ "direction": "Outbound" }, { "access": "Deny" }, { "source_address_prefix": "VirtualNetwork" }]),
        ),
        (
            "google_compute_firewall",
            json!({ "allow": [{ "protocol": "tcp" }], "deny": [], "source_ranges": ["0.0.0.0/0"] }),
            json!([{ "direction": "EGRESS" }, { "disabled": true }, { "allow": [], "deny": [{ "protocol": "tcp" }] }]),
        ),
    ];
    for (kind, open, restrictions) in cases {
        assert!(widens(kind, &Value::Null, &open), "{kind}");
        assert!(!widens(kind, &open, &Value::Null), "{kind}");
        assert!(!widens(kind, &open, &with(&open, &json!({ "description": "SSH" }))), "{kind}");
        for restriction in restrictions.as_array().unwrap() {
            let closed = with(&open, restriction);
            assert!(widens(kind, &closed, &open), "{kind} {restriction}");
            assert!(!widens(kind, &open, &closed), "{kind} {restriction}");
            assert!(!widens(kind, &Value::Null, &closed), "{kind} {restriction}");
        }
    }
}

#[test]
fn inline_rules_are_compared_in_any_order() {
    let group = |ports: &[u16]| {
        let rule = |port| json!({ "from_port": port, "to_port": port, "cidr_blocks": ["0.0.0.0/0"] });
        json!({ "ingress": ports.iter().map(rule).collect::<Value>(), "egress": [rule(&0)] })
    };
    assert!(widens("aws_security_group", &group(&[443]), &group(&[22, 443])));
    assert!(!widens("aws_security_group", &group(&[22, 443]), &group(&[443])));
    assert!(!widens("aws_security_group", &Value::Null, &group(&[])));
}

#[test]
fn an_empty_attribute_equals_an_unset_one() {
    let group = |ports: Value| json!({ "security_rule": [{ "source_address_prefix": "*", "destination_port_range": ports }] });
    assert!(!widens("azurerm_network_security_group", &group(json!("")), &group(Value::Null)));
    assert!(widens("azurerm_network_security_group", &group(json!("")), &group(json!("22"))));
}

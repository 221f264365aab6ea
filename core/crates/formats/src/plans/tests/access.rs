//! The risk of resources that grant access to others or expose them.

use serde_json::{Value, json};

use super::store;
use crate::plans::RiskClass;

fn risk(resource_type: &str, change: &Value) -> RiskClass {
    let mut change = change.clone();
    let action = if change["before"].is_null() { "create" } else { "update" };
    change["actions"] = json!([action]);
    change["before_sensitive"] = json!({});
    if change["after_sensitive"].is_null() {
        change["after_sensitive"] = json!({});
    }
    let resource = json!({ "address": format!("{resource_type}.a"), "mode": "managed", "type": resource_type,
                           "name": "a", "change": change });
    let plan = json!({ "format_version": "1.2", "terraform_version": "1.11.4", "planned_values": {},
                       "resource_changes": [resource] });
    store(plan.to_string().as_bytes()).unwrap().book.index.risk.highest
}

fn created(resource_type: &str, after: &Value, unknown: &Value) -> RiskClass {
    risk(resource_type, &json!({ "before": null, "after": after, "after_unknown": unknown }))
}

#[test]
fn a_new_grant_widens_access() {
    for kind in [
        "aws_ami_launch_permission",
        "aws_snapshot_create_volume_permission",
        "aws_identitystore_group_membership",
        "aws_ram_resource_association",
        "aws_vpc_endpoint_service_allowed_principal",
        "azurerm_eventhub_authorization_rule",
        "azurerm_mssql_firewall_rule",
        "google_bigquery_dataset_access",
        "google_storage_object_access_control",
        "google_storage_object_acl",
        "kubernetes_ingress_v1",
    ] {
        assert_eq!(created(kind, &json!({ "name": "a" }), &json!({})), RiskClass::IamWidening, "{kind}");
    }
}

#[test]
fn only_the_open_value_of_a_setting_widens_access() {
    let block = |acls: bool| {
        json!({ "block_public_acls": acls, "block_public_policy": true, "ignore_public_acls": true,
                "restrict_public_buckets": true })
    };
    let set = |name: &str, open: Value, closed: Value| [open, closed].map(|value| json!({ name: value }));
    let cases = [
        ("aws_s3_bucket_public_access_block", [block(false), block(true)]),
        ("aws_s3_bucket_acl", set("acl", json!("public-read-write"), json!("private"))),
        ("aws_s3_object", set("acl", json!("public-read"), json!("private"))),
        ("aws_db_snapshot", set("shared_accounts", json!(["all"]), json!([]))),
        ("aws_db_instance", set("publicly_accessible", json!(true), json!(false))),
        ("aws_lambda_function_url", set("authorization_type", json!("NONE"), json!("AWS_IAM"))),
        (
            "aws_ebs_snapshot_block_public_access",
            set("state", json!("unblocked"), json!("block-all-sharing")),
        ),
        ("aws_network_acl_rule", set("cidr_block", json!("0.0.0.0/0"), json!("10.0.0.0/8"))),
        ("azurerm_storage_container", set("container_access_type", json!("blob"), json!("private"))),
        ("google_compute_firewall_policy_rule", set("action", json!("allow"), json!("deny"))),
        ("google_bigquery_dataset", set("access", json!([{ "iam_member": "allUsers" }]), json!([]))),
        ("kubernetes_manifest", set("manifest", json!({ "kind": "RoleBinding" }), json!({ "kind": "Pod" }))),
        (
            "kubernetes_service_v1",
            set("spec", json!([{ "type": "NodePort" }]), json!([{ "type": "ClusterIP" }])),
        ),
    ];
    for (kind, [open, closed]) in cases {
        assert_eq!(created(kind, &open, &json!({})), RiskClass::IamWidening, "{kind}");
        // A rule that denies traffic is a caution.
        let class = if closed["action"] == "deny" { RiskClass::InPlace } else { RiskClass::Additive };
        assert_eq!(created(kind, &closed, &json!({})), class, "{kind}");
        assert_eq!(risk(kind, &json!({ "before": closed, "after": open })), RiskClass::IamWidening, "{kind}");
    }
}

#[test]
fn an_unknown_or_sensitive_value_widens_access() {
    for (kind, name) in [
        ("aws_s3_bucket_acl", "acl"),
        ("aws_s3_bucket_public_access_block", "block_public_acls"),
        ("aws_db_snapshot", "shared_accounts"),
        ("aws_lambda_function_url", "authorization_type"),
        ("aws_opensearch_domain_policy", "access_policies"),
        ("aws_cloudwatch_log_resource_policy", "policy_document"),
        ("aws_vpc_security_group_ingress_rule", "cidr_ipv4"),
    ] {
        assert_eq!(created(kind, &json!({}), &json!({ name: true })), RiskClass::IamWidening, "{kind}");
        let hidden =
            json!({ "before": null, "after": { name: "hidden" }, "after_sensitive": { name: true } });
        assert_eq!(risk(kind, &hidden), RiskClass::IamWidening, "{kind}");
    }
}

#[test]
fn provider_defaults_and_similar_names_do_not_widen_access() {
    let public = json!({ "public_network_access_enabled": true });
    for (kind, after, unknown) in [
        ("aws_sqs_queue", json!({ "tags": { "acl": "public-read" } }), json!({ "policy": true })),
        ("aws_s3_bucket", json!({ "bucket": "a" }), json!({ "acl": true, "grant": true, "policy": true })),
        ("aws_security_group", json!({ "name": "a" }), json!({ "ingress": true })),
        ("aws_wafv2_web_acl", json!({ "name": "a" }), json!({})),
        ("aws_iam_policy", json!({ "name": "a" }), json!({})),
        ("azurerm_storage_share", json!({ "name": "a" }), json!({})),
        ("azurerm_storage_account", public.clone(), json!({})),
        ("terraform_data", json!({ "input": { "acl": "public-read" } }), json!({})),
    ] {
        assert_eq!(created(kind, &after, &unknown), RiskClass::Additive, "{kind}");
    }
    let opened = json!({ "before": { "public_network_access_enabled": false }, "after": public });
    assert_eq!(risk("azurerm_storage_account", &opened), RiskClass::IamWidening);
}

#[test]
fn an_import_that_changes_tags_is_additive() {
    let change = json!({ "before": { "tags": { "team": "a" } }, "after": { "tags": { "team": "b" } },
                         "importing": { "id": "a" } });
    assert_eq!(risk("aws_eks_access_entry", &change), RiskClass::Additive);
}

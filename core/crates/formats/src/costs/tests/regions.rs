//! The region of the priced plan. Every plan passes through redaction, as in a run.

use serde_json::{Value, json};

use super::{of, plan, with_example};
use crate::costs::{PricedPlan, RunRegions};
use crate::plans::{Known, MASK, read_plan};

const SECRET: &str = "ap-secret-1";

fn priced(raw: &[u8], aws: Option<&str>) -> PricedPlan {
    let redacted = read_plan(raw, Known::NOTHING).expect("a plan").json;
    let run = RunRegions { aws, google: None, is_secret: &|text| text.contains(SECRET) };
    PricedPlan::new(&redacted, raw, &run).expect("a plan")
}

/// The recorded plan with this region expression, in which no resource reveals a region.
fn with_region(expression: &Value, edit: impl FnOnce(&mut Value)) -> Vec<u8> {
    plan(|plan| {
        plan["configuration"]["provider_config"]["aws"]["expressions"]["region"] = expression.clone();
        plan["variables"] = json!({ "region": { "value": "eu-north-1" }, "env": { "value": "prod" },
            "site": { "value": { "region": "sa-east-1" } } });
        for resource in plan["resource_changes"].as_array_mut().expect("changes") {
            for side in ["before", "after"] {
                if let Some(attributes) = resource["change"][side].as_object_mut() {
                    attributes.retain(|name, _| name != "arn" && name != "region");
                }
            }
        }
        edit(plan);
    })
}

fn provider(priced: &PricedPlan, key: &str) -> Value {
    let plan: Value = serde_json::from_slice(&priced.json).expect("JSON");
    plan["configuration"]["provider_config"][key]["expressions"].clone()
}

#[test]
fn a_region_is_read_or_assumed_and_an_assumption_is_reported() {
    let default = Some("eu-central-1");
    for (expression, default, region, assumed) in [
        (json!({ "constant_value": "eu-west-1" }), default, Some("eu-west-1"), None),
        (json!({ "references": ["var.region"] }), default, Some("eu-north-1"), None),
        (json!({ "references": ["var.site.region", "var.site"] }), default, Some("sa-east-1"), None),
        (Value::Null, default, default, None),
        (json!({ "references": ["local.region"] }), default, default, default),
        (json!({ "references": ["var.env"] }), default, default, default),
        (json!({ "references": ["var.region", "var.env"] }), default, default, default),
        (json!({ "constant_value": SECRET }), default, default, default),
        (Value::Null, Some(SECRET), None, Some("us-east-1")),
        (json!({ "references": ["local.region"] }), None, None, Some("us-east-1")),
    ] {
        let priced = priced(&with_region(&expression, |_| {}), default);
        let arguments = provider(&priced, "aws");
        assert_eq!(arguments["region"]["constant_value"].as_str(), region, "{expression}");
        assert_eq!(arguments["secret_key"]["constant_value"], MASK);

        let mut report = with_example(&priced.json);
        let notice = priced.annotate(&mut report, true);
        let remarks = of(&report, "aws_ebs_volume.photos").remarks.join("\n");
        assert_eq!(notice.is_some(), assumed.is_some(), "{expression}");
        if let Some((notice, assumed)) = notice.zip(assumed) {
            assert!(notice.summary.contains(assumed), "{notice:?}");
            assert!(remarks.contains(&format!("{assumed} is assumed")), "{remarks}");
        }
    }
}

#[test]
fn existing_resources_reveal_the_region_of_their_provider() {
    let raw = with_region(&json!({ "references": ["local.region"] }), |plan| {
        plan["resource_changes"][3]["change"]["before"]["arn"] =
            json!("arn:aws:ec2:eu-west-3:1:instance/i-1");
    });
    let priced = priced(&raw, Some("eu-central-1"));
    assert_eq!(provider(&priced, "aws")["region"]["constant_value"], "eu-west-3");
    assert!(priced.annotate(&mut with_example(&priced.json), true).is_none());
}

#[test]
fn a_resource_in_a_module_is_priced_in_the_region_of_its_provider_alias() {
    let address = r#"module.copy["a]\"b"].aws_ebs_volume.photos[0]"#;
    let raw = with_region(&json!({ "constant_value": "us-east-1" }), |plan| {
        let configuration = &mut plan["configuration"];
        configuration["provider_config"]["aws.paris"] = json!({ "name": "aws", "alias": "paris",
            "full_name": "registry.terraform.io/hashicorp/aws",
            "expressions": { "region": { "constant_value": "eu-west-3" } } });
        let block = json!({ "address": "aws_ebs_volume.photos", "provider_config_key": "aws.paris" });
        configuration["root_module"]["module_calls"] =
            json!({ "copy": { "module": { "resources": [block] } } });
        let changes = plan["resource_changes"].as_array_mut().expect("changes");
        let photos = changes.iter_mut().find(|one| one["address"] == "aws_ebs_volume.photos");
        photos.expect("a volume")["address"] = json!(address);
    });
    let report = with_example(&priced(&raw, None).json);
    assert_eq!(of(&report, address).remarks, ["the resource is in eu-west-3, but prices are for us-east-1"]);
    assert!(!of(&report, "aws_instance.shop").remarks.concat().contains("prices are for"));
}

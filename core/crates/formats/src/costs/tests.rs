//! Reports and budgets, over a plan as Terraform 1.11 and the AWS provider 5.100 wrote it (`recorded/plan.json`).

mod regions;

use serde_json::{Value, json};

use super::{Catalogue, CostError, CostReport, ResourceCost, estimate, findings, infracost};
use crate::gates::{Finding, Severity};
use crate::protocol::CostSettings;
use crate::text_files::{in_every_encoding, normalize};

const PLAN: &[u8] = include_bytes!("recorded/plan.json");

/// Address, before, after and difference.
type Row<'a> = (&'a str, Option<String>, Option<String>, Option<String>);

fn row(resource: &ResourceCost) -> Row<'_> {
    let text = |amount: &Option<super::Decimal>| amount.map(|amount| amount.to_string());
    (&resource.address, text(&resource.before), text(&resource.after), text(&resource.delta))
}

fn amounts<'a>(address: &'a str, before: &str, after: &str, delta: &str) -> Row<'a> {
    (address, Some(before.into()), Some(after.into()), Some(delta.into()))
}

fn of<'a>(report: &'a CostReport, address: &str) -> &'a ResourceCost {
    report.resources.iter().find(|resource| resource.address == address).expect("it is in the report")
}

fn plan(change: impl FnOnce(&mut Value)) -> Vec<u8> {
    let mut plan = serde_json::from_slice(PLAN).expect("JSON");
    change(&mut plan);
    plan.to_string().into_bytes()
}

fn with_example(plan: &[u8]) -> CostReport {
    estimate(plan, &Catalogue::example()).expect("a report")
}

fn settings(monthly_increase_max: Option<i64>) -> CostSettings {
    CostSettings { infracost_key: None, currency: "USD".into(), monthly_increase_max }
}

#[test]
fn every_resource_has_its_cost_before_and_after() {
    let report = with_example(PLAN);
    assert_eq!(
        report.resources.iter().map(row).collect::<Vec<_>>(),
        [
            // 10 GB of gp2, which nobody destroys.
            amounts("aws_ebs_volume.old", "1.00", "1.00", "0.00"),
            // 100 GB of gp3.
            amounts("aws_ebs_volume.photos", "0.00", "8.00", "8.00"),
            // 730 h × 0.0104 and × 0.0416, each with 50 GB of gp3.
            amounts("aws_instance.shop", "11.592", "34.368", "22.776"),
            ("aws_msk_cluster.events", Some("0.00".into()), None, None),
            // 730 h × 0.045.
            amounts("aws_nat_gateway.old", "32.85", "0.00", "-32.85"),
            amounts("aws_s3_bucket.receipts", "0.00", "0.00", "0.00"),
        ]
    );
    let sums = [report.before, report.after, report.delta].map(|sum| sum.to_string());
    assert_eq!(sums, ["45.442", "43.368", "-2.074"]);
    assert_eq!((report.currency.as_str(), report.unpriced), ("USD", 1));
    assert!(report.source.contains("2026-08-21: examples"), "{}", report.source);
    let why = of(&report, "aws_msk_cluster.events").reason.as_deref();
    assert_eq!(why, Some("the price catalogue has no entry for aws_msk_cluster"));
    assert!(of(&report, "aws_s3_bucket.receipts").remarks[0].starts_with("usage-based charges"));
    assert!(of(&report, "aws_ebs_volume.old").remarks[0].contains("is still billed"));
}

#[test]
fn what_a_targeted_plan_leaves_alone_costs_what_it_did() {
    let targeted = plan(|plan| {
        let changes = plan["resource_changes"].as_array_mut().expect("changes");
        changes.retain(|change| change["address"] == "aws_ebs_volume.photos");
    });
    let report = with_example(&targeted);
    assert_eq!((report.before.to_string(), report.delta.to_string()), ("45.442".into(), "8.00".into()));
}

#[test]
fn what_is_assumed_is_said() {
    let vague = plan(|plan| {
        plan["variables"]["region"]["value"] = json!("eu-west-1");
        let change = &mut plan["resource_changes"][3]["change"];
        change["after"]["root_block_device"] = json!([]);
        change["after_unknown"]["root_block_device"] = json!(true);
    });
    let report = with_example(&vague);
    let shop = of(&report, "aws_instance.shop");
    // 730 h × 0.0416 with 8 GB of gp3.
    assert_eq!(shop.after.map(|after| after.to_string()), Some("31.008".into()));
    for part in
        ["the resource is in eu-west-1, but prices are for us-east-1", "volume_size is known only after"]
    {
        assert!(shop.remarks.iter().any(|remark| remark.contains(part)), "{part}: {:?}", shop.remarks);
    }
}

#[test]
fn a_type_that_is_known_only_after_the_apply_has_no_price_and_a_sensitive_one_is_not_shown() {
    let unknown = plan(|plan| {
        let change = &mut plan["resource_changes"][3]["change"];
        change["after"]["instance_type"] = Value::Null;
        change["after_unknown"]["instance_type"] = json!(true);
        change["before"]["instance_type"] = json!("x9.secret");
        change["before_sensitive"] = json!({"instance_type": true});
    });
    let report = with_example(&unknown);
    let shop = of(&report, "aws_instance.shop");
    assert_eq!(row(shop), ("aws_instance.shop", None, None, None));
    assert_eq!(shop.reason.as_deref(), Some("instance_type is known only after the apply"));
    assert!(!format!("{report:?}").contains("x9"), "{report:?}");
}

#[test]
fn what_is_no_plan_is_an_error_and_never_free() {
    let state = br#"{"format_version": "1.0", "values": {"root_module": {}}}"#;
    for text in [&b""[..], b"{}", b"[]", b"Terraform will perform", br#"{"format_version": "2.0"}"#, state] {
        let said = estimate(text, &Catalogue::example());
        assert!(matches!(said, Err(CostError::Plan(_))), "{}: {said:?}", String::from_utf8_lossy(text));
    }
}

#[test]
fn a_wrong_catalogue_is_refused_with_the_place() {
    let good = include_str!("../../../../../docs/examples/prices.json");
    assert!(Catalogue::parse(good.as_bytes()).is_ok());
    for (was, is, expected) in [
        ("\"format\": 1", "\"format\": 2", "invalid at format: unsupported format 2"),
        ("\"USD\"", "\"dollars\"", "invalid at currency"),
        ("\"aws_iam_*\"", "\"aws_*\"", "invalid at free[0]: aws_db_instance is also listed with prices"),
        ("\"0.045\"", "0.045", "expected a price string"),
        ("\"0.045\"", "\"-0.045\"", "resources.aws_nat_gateway.parts[0].price: must not be negative"),
        ("\"0.045\"", "{}", "resources.aws_nat_gateway.parts[0].price: expected a price: nested"),
        ("\"t3.large\"", "\"t3.micro\"", "duplicate key `t3.micro`"),
        (
            "\"by\": [\"instance_type\"]",
            "\"by\": [\"instance_type\", \"tenancy\"]",
            "expected an object keyed by tenancy",
        ),
        (
            "\"load_balancer_type\": ",
            "\"internal\": ",
            "defaults.internal: no price depends on this attribute",
        ),
        ("\"note\"", "\"notes\"", "unknown field `notes`"),
    ] {
        let wrong = good.replacen(was, is, 1);
        assert_ne!(wrong, good, "{was}");
        let said = Catalogue::parse(wrong.as_bytes()).expect_err(expected).to_string();
        assert!(said.contains(expected), "{expected}: {said}");
    }
}

fn rules(findings: &[Finding]) -> Vec<(&str, Severity, Option<&str>)> {
    findings.iter().map(|one| (one.rule.as_str(), one.severity, one.resource.as_deref())).collect()
}

#[test]
fn a_budget_blocks_what_costs_more_and_in_enforce_what_has_no_price() {
    let report = with_example(PLAN);
    let unpriced = Some("aws_msk_cluster.events");
    assert_eq!(
        rules(&findings(&report, &settings(Some(0)), true)),
        [("no-price", Severity::Block, unpriced)]
    );
    assert_eq!(
        rules(&findings(&report, &settings(Some(0)), false)),
        [("no-price", Severity::Warn, unpriced)]
    );
    assert_eq!(findings(&report, &settings(None), true), []);

    // Without the gateway that goes, 30.776 more.
    let dearer = plan(|plan| {
        let changes = plan["resource_changes"].as_array_mut().expect("changes");
        changes.retain(|change| change["type"] != "aws_nat_gateway" && change["type"] != "aws_msk_cluster");
    });
    let report = with_example(&dearer);
    assert_eq!(findings(&report, &settings(Some(31)), true), []);
    let over = findings(&report, &settings(Some(30)), true);
    assert_eq!(rules(&over), [("monthly-increase", Severity::Block, None)]);
    assert_eq!(over[0].message, "Monthly cost increases by 30.776 USD, but the budget allows 30");
    let euros = CostSettings { currency: "EUR".into(), ..settings(Some(31)) };
    assert_eq!(rules(&findings(&report, &euros, true)), [("currency", Severity::Block, None)]);
}

/// An answer for the recorded plan, in the format of Infracost 0.10 (`internal/output/output.go` there).
fn answer() -> Value {
    let resource = |name: &str, cost: Value, part: Value| json!({"name": name, "monthlyCost": cost, "costComponents": [part]});
    let hours = |cost: &str| json!({"name": "Instance usage", "monthlyCost": cost, "priceNotFound": false});
    let by_use = json!({"name": "Storage", "monthlyCost": null, "priceNotFound": false});
    json!({
        "version": "0.2",
        "currency": "USD",
        "projects": [{
            "name": "plan",
            "metadata": {"path": "plan.json", "type": "terraform_plan_json"},
            "pastBreakdown": {"resources": [
                resource("aws_instance.shop", json!("11.592"), hours("7.592")),
                resource("aws_nat_gateway.old", json!("32.85"), hours("32.85")),
                resource("aws_ebs_volume.old", json!("1"), hours("1")),
            ]},
            "breakdown": {"resources": [
                resource("aws_instance.shop", json!("34.368"), hours("30.368")),
                resource("aws_ebs_volume.photos", json!("8"), hours("8")),
                resource("aws_s3_bucket.receipts", json!(null), by_use),
                resource("aws_msk_cluster.events", json!("0"), json!({"name": "Broker", "monthlyCost": "0", "priceNotFound": true})),
            ]},
            "summary": {"noPriceResourceCounts": {"aws_iam_role": 1}, "unsupportedResourceCounts": {}},
        }],
    })
}

fn ask_infracost(answer: &Value) -> Result<CostReport, CostError> {
    infracost::estimate(PLAN, Some(0), answer.to_string().as_bytes(), b"", None)
}

#[test]
fn infracost_and_the_catalogue_give_the_same_report() {
    let (asked, looked_up) = (ask_infracost(&answer()).expect("a report"), with_example(PLAN));
    let rows = |report: &CostReport| {
        report.resources.iter().map(|one| format!("{:?}", row(one))).collect::<Vec<_>>()
    };
    assert_eq!(rows(&asked), rows(&looked_up));
    assert_eq!((asked.delta, asked.unpriced), (looked_up.delta, 1));
    let why = of(&asked, "aws_msk_cluster.events").reason.as_deref();
    assert_eq!(why, Some("Infracost found no price for Broker"));
}

#[test]
fn what_infracost_does_not_know_has_no_price() {
    let mut answer = answer();
    answer["projects"][0]["breakdown"]["resources"].as_array_mut().expect("resources").remove(0);
    let report = ask_infracost(&answer).expect("a report");
    let shop = of(&report, "aws_instance.shop");
    assert_eq!(shop.reason.as_deref(), Some("Infracost has no price for this aws_instance"));
    assert_eq!(shop.delta, None);
}

#[test]
fn free_types_that_the_price_source_does_not_know_do_not_block() {
    let answer = answer().to_string();
    let listing =
        include_str!("../../../../../docs/examples/prices.json").replace("aws_subnet", "acme_label");
    let listing = Catalogue::parse(listing.as_bytes()).expect("a catalog");
    for (kind, is_built_in) in [("helm_release", true), ("aws_eks_access_entry", true), ("acme_label", false)]
    {
        let plan = plan(|plan| {
            let added = json!({ "address": format!("{kind}.new"), "mode": "managed", "type": kind,
                "change": { "actions": ["create"], "before": null, "after": {} } });
            plan["resource_changes"] = json!([added]);
        });
        let blocks = |report: &CostReport| !findings(report, &settings(Some(0)), true).is_empty();
        let with = |catalogue: Option<&Catalogue>| {
            infracost::estimate(&plan, Some(0), answer.as_bytes(), b"", catalogue).expect("a report")
        };
        assert_eq!(blocks(&with(None)), !is_built_in, "{kind}");
        assert!(!blocks(&with(Some(&listing))), "{kind}");
        assert_eq!(blocks(&with_example(&plan)), !is_built_in, "{kind}");
    }
}

#[test]
fn a_call_of_infracost_that_failed_is_an_error_and_never_free() {
    let said = infracost::estimate(PLAN, Some(1), b"", b"Error: Invalid API Key\n", None);
    assert_eq!(
        said.expect_err("no report").to_string(),
        "the Infracost estimate failed: exit code 1: Error: Invalid API Key"
    );
    assert!(infracost::estimate(PLAN, None, answer().to_string().as_bytes(), b"", None).is_err());

    // It leaves out a project that it cannot read, with costs of 0 and exit code 0.
    let mut left_out = answer();
    left_out["projects"][0]["metadata"]["errors"] = json!([{"code": 102, "message": "cannot read the plan"}]);
    let mut later = answer();
    later["version"] = json!("1.0");
    let mut two = answer();
    let project = two["projects"][0].clone();
    two["projects"].as_array_mut().expect("projects").push(project);
    for (answer, expected) in [
        (left_out, "cannot read the plan"),
        (later, "format 1.0"),
        (two, "1 project, found 2"),
        (json!({}), "missing"),
    ] {
        let said = ask_infracost(&answer).expect_err("no report").to_string();
        assert!(said.contains(expected), "{expected}: {said}");
    }
}

#[test]
fn a_price_catalogue_is_read_in_every_encoding() {
    let saved = include_str!("../../../../../tests/fixtures/cases/files/saved/prices-bom.json");
    for bytes in in_every_encoding(&normalize(saved)) {
        assert_eq!(Catalogue::parse(&bytes).expect("a catalogue").currency(), "USD");
    }
}

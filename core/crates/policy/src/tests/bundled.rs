//! The policies that come with Plumbline.

use super::*;
use crate::{TestOutcome, bundled, plan_of};

#[test]
fn every_unit_test_of_the_bundled_policies_passes() {
    let mut all = Policy {
        files: bundled(Severity::Block).into_iter().flat_map(|one| one.files).collect(),
        ..repository(&[])
    };
    all.files.sort_by(|one, other| one.path.cmp(&other.path));
    all.files.dedup();
    let results = engine().verify(&all).unwrap().unwrap();
    assert!(results.len() > 30, "only {} tests", results.len());
    for result in results {
        assert_eq!(result.outcome, TestOutcome::Passed, "{:?}", result.test);
    }
}

#[test]
fn a_masked_value_gives_a_warning_instead_of_a_verdict() {
    let mask = "(sensitive value)";
    let block = |acls: Value| json!({"block_public_acls": acls, "block_public_policy": true, "ignore_public_acls": true, "restrict_public_buckets": true});
    let rows = [
        ("aws_s3_bucket_acl", json!({"acl": mask})),
        ("aws_s3_bucket_public_access_block", block(json!(mask))),
        ("aws_ebs_volume", json!({"encrypted": "(sensitive value, changed)"})),
        ("aws_instance", json!({"root_block_device": [{"encrypted": mask}]})),
        ("aws_opensearch_domain", json!({"encrypt_at_rest": mask})),
        ("aws_vpc", json!({"tags": mask})),
        ("aws_subnet", json!({"tags": {"Owner": mask}})),
        ("aws_iam_policy", json!({"policy": mask})),
        ("aws_iam_role", json!({"inline_policy": [{"policy": mask}]})),
    ];
    let change = |(kind, after): &(&str, Value)| json!({"address": kind, "type": kind, "change": {"actions": ["create"], "after": after}});
    let changes: Vec<Value> = rows.iter().map(change).collect();
    let found = evaluate(&json!({"resource_changes": changes}), &bundled(Severity::Block));
    assert_eq!(said(&found).len(), rows.len(), "{found:#?}");
    for (kind, _) in rows {
        let finding =
            found.findings.iter().find(|finding| finding.resource.as_deref() == Some(kind)).unwrap();
        assert!(
            finding.severity == Severity::Warn && finding.message.contains("could not be judged"),
            "{finding:?}"
        );
    }
}

#[test]
fn the_default_limits_suffice_for_a_plan_of_14_mb() {
    let found = report(&engine(), &plan_of(14_000_000), &bundled(Severity::Block));
    assert_eq!((found.evaluation.errors, found.warnings), (Vec::new(), Vec::new()));
    assert_eq!(found.evaluation.rules_evaluated, 9);
}

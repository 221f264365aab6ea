//! What a state check makes of the candidates. The files and the objects of the buckets are given.

use std::collections::BTreeSet;

use serde_json::json;

use super::layouts::tree;
use super::listings::known;
use crate::formats::configurations::Module;
use crate::formats::protocol::state_checks::{Layout, Located, StateReport};
use crate::platform::access::Actor;
use crate::targets::discovery::listing::Known;
use crate::targets::discovery::needs::Supplies;
use crate::targets::discovery::observations::Observed;
use crate::targets::discovery::{Candidate, analysis};

const WHOLE: &str = "bucket = \"b\"\nkey = \"app\"";

/// `paths` are var files, and roots with this backend. An object is `BUCKET/KEY`, or `BUCKET/KEY=RESOURCE`.
/// The check leaves out the roots below `skipped`.
fn check(backend: &str, paths: &str, objects: &str, gap: Option<&str>) -> Vec<String> {
    check_beside(&[], backend, paths, objects, gap)
}

fn check_beside(
    existing: &[Known],
    backend: &str,
    paths: &str,
    objects: &str,
    gap: Option<&str>,
) -> Vec<String> {
    let code = format!(
        "terraform {{\nbackend \"s3\" {{\n{backend}\n}}\n}}\nvariable \"size\" {{}}\nresource \"a\" \"own\" {{}}\n"
    );
    let files = Vec::from_iter(
        paths.split(' ').map(|path| (path, if path.ends_with(".tf") { code.as_str() } else { "size = 1" })),
    );
    let discover = |observed| {
        let payload = serde_json::from_value(
            json!({ "repo_url": "https://git.example.com/infra", "actor": Actor::System }),
        )
        .unwrap();
        analysis::run(
            payload,
            ("main".into(), String::new(), tree(&files)),
            (existing, &Supplies::default()),
            observed,
        )
        .unwrap()
        .0
    };
    let settings = Module::parse([("main.tf", code.as_bytes())]).backend.unwrap().settings;
    let located = Located {
        bucket: settings.get("bucket").map(|name| format!("s3://{name}")),
        layout: Layout::S3 { workspace_prefix: "env:".into() },
        key: settings.get("key").cloned(),
        defaults: [].into(),
        gap: gap.map(str::to_owned),
    };
    let (mut request, mut report) = (discover(None).state_probes.remove(0).check, StateReport::default());
    request.probes.retain(|probe| !probe.directory.starts_with("skipped/"));
    report.backends.extend(request.probes.iter().map(|probe| (probe.clone(), Ok(located.clone()))));
    for object in objects.split_whitespace() {
        let (object, resource) = object.split_once('=').unwrap_or((object, "a.own"));
        let (bucket, key) = object.split_once('/').unwrap();
        report.objects.entry(format!("s3://{bucket}")).or_default().insert(key.into());
        report.searched.insert(format!("s3://{bucket}"));
        if resource != "unreadable" {
            report.samples.insert(format!("s3://{object}"), BTreeSet::from([resource.into()]));
        }
    }
    let mut observed = Observed::default();
    observed.add(request, Ok(report));
    let found = discover(Some(&observed));
    let line = |candidate: Candidate| {
        let checked = candidate.settings.state_check.unwrap();
        format!("{} {:?} {}", candidate.name, checked.status, checked.location.unwrap_or_default())
    };
    let lines = found.candidates.into_iter().map(line).chain(found.other_states);
    Vec::from_iter(BTreeSet::from_iter(lines.map(|line| line.replace("s3://", "").trim().to_owned())))
}

#[test]
fn a_terraform_workspace_goes_to_the_only_var_file_that_it_fits() {
    for (objects, expected) in [
        ("b/app b/env:/dev/app", "app-dev Confirmed b/env:/dev/app, app-prod Unchecked b/app"),
        ("b/env:/production/app", "app-dev Absent b/env:/dev/app, app-prod Confirmed b/env:/production/app"),
        ("b/app", "app-dev Unchecked b/app, app-prod Unchecked b/app"),
        (
            "b/app b/env:/dev/app b/env:/live/app",
            "app-dev Confirmed b/env:/dev/app, app-prod Unchecked b/env:/prod/app, b/app, b/env:/live/app",
        ),
        (
            "b/env:/dev/app b/env:/prod-old/app",
            "app-dev Confirmed b/env:/dev/app, app-prod Unchecked b/env:/prod/app, b/env:/prod-old/app",
        ),
    ] {
        assert_eq!(
            check(WHOLE, "app/main.tf app/dev.tfvars app/prod.tfvars", objects, None).join(", "),
            expected
        );
    }
}

#[test]
fn a_root_without_var_files_has_a_candidate_for_each_state() {
    assert_eq!(
        check(WHOLE, "app/main.tf", "b/app b/env:/oak/app b/dns", None),
        ["app Confirmed b/app", "app-oak Confirmed b/env:/oak/app", "b/dns"]
    );
}

#[test]
fn only_a_complete_listing_shows_that_a_state_is_absent() {
    assert_eq!(check(WHOLE, "app/main.tf", "", None), ["app Absent b/app"]);
    assert_eq!(check(WHOLE, "app/main.tf", "", Some("AccessDenied")), ["app Unchecked b/app"]);
}

#[test]
fn a_partial_backend_gets_the_state_with_its_name_and_its_resources() {
    for (paths, objects, expected) in [
        (
            "app/main.tf db/main.tf",
            "b/app.tfstate b/db.tfstate=a.other",
            "app Confirmed b/app.tfstate, b/db.tfstate, db Unchecked",
        ),
        ("app/main.tf", "x-dev/app x-prod/app", "app-dev Confirmed x-dev/app, app-prod Confirmed x-prod/app"),
        (
            "app/main.tf app/dev.tfvars app/prod.tfvars",
            "x-prd/app x-qa/app",
            "app-dev Unchecked, app-prod Confirmed x-prd/app, app-qa Confirmed x-qa/app",
        ),
        ("eu-west-1/cdn/main.tf", "x/us-east-1/cdn", "cdn Unchecked, x/us-east-1/cdn"),
        ("app/dev/main.tf", "x-prod/app", "app-dev Unchecked, x-prod/app"),
        ("app/prod/main.tf", "x-non-prod/app", "app-prod Unchecked, x-non-prod/app"),
        (
            "oak/app/main.tf skipped/app/main.tf",
            "x-skipped/app",
            "oak-app Unchecked, skipped-app Unchecked, x-skipped/app",
        ),
        ("app/main.tf app/dev.tfvars", "b/prod/app", "app-dev Unchecked, app-prod Confirmed b/prod/app"),
        (
            "app/main.tf",
            "x/prod/terraform.tfstate y/shop/app",
            "app Unchecked, x/prod/terraform.tfstate, y/shop/app",
        ),
    ] {
        assert_eq!(check("", paths, objects, None).join(", "), expected);
    }
}

#[test]
fn the_resources_of_a_state_can_contradict_its_key() {
    for (objects, expected) in [
        ("b/app=a.other", "app Unchecked b/app"),
        ("b/app b/env:/db/app=a.other", "app Confirmed b/app, b/env:/db/app"),
        ("b/live", "app Unchecked b/app, b/live"),
        ("b/live=a.other", "app Absent b/app, b/live"),
    ] {
        assert_eq!(check(WHOLE, "app/main.tf", objects, None).join(", "), expected);
    }
}

#[test]
fn an_unreadable_state_is_unchecked() {
    assert_eq!(check(WHOLE, "app/main.tf", "b/app=unreadable", None), ["app Unchecked b/app"]);
}

#[test]
fn the_state_of_an_existing_workspace_is_neither_offered_nor_unexplained() {
    for (object, expected) in [("b/app", "app Unchecked b/app"), ("b/live", "app Absent b/app")] {
        let mut other = Known { kind_on_branch: None, ..known("shop", "shop", None) };
        other.locations.pinned = Some(format!("s3://{object}"));
        assert_eq!(check_beside(&[other], WHOLE, "app/main.tf", object, None), [expected]);
    }
}

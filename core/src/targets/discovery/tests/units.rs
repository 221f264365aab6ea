//! Terragrunt units as candidates, and their dependencies on a repeated import.

use std::collections::BTreeSet;

use uuid::Uuid;

use super::layouts::tree;
use crate::formats::ids::WorkspaceId;
use crate::targets::discovery::listing::list;
use crate::targets::discovery::rules::Survey;
use crate::targets::discovery::unit_edges::{Node, Stage, graph, reconcile};

const INCLUDE: &str = "include {\n path = find_in_parent_folders()\n}\n";

fn dependency(name: &str) -> String {
    format!("dependency \"{name}\" {{\n config_path = \"../{name}\"\n}}\n")
}

#[test]
fn units_are_candidates_and_their_includes_and_modules_are_not() {
    let app = format!(
        "{INCLUDE}{}{}terraform {{\n source = \"${{get_repo_root()}}/${{basename(get_terragrunt_dir())}}\"\n}}\n",
        dependency("vpc"),
        dependency("gone")
    );
    let tree = tree(&[
        ("app/main.tf", "terraform {\n backend \"s3\" {\n encrypt = true\n }\n}\n"),
        ("parts/net/main.tf", ""),
        ("prod/app/terragrunt.hcl", &app),
        ("prod/broken/terragrunt.hcl", "a = = 1\n"),
        ("prod/terragrunt.hcl", "a = read_tfvars_file(\"../prod.tfvars\")\n"),
        ("prod/prod.tfvars", ""),
        ("prod/vpc/terragrunt.hcl", "terraform {\n source = \"../../parts/${get_env(\"KIND\")}\"\n}\n"),
        ("stack/terragrunt.stack.hcl", ""),
    ]);
    let found = list(&Survey::new(&tree, "infra"), &tree, None, "main", &[]);

    assert_eq!(Vec::from_iter(found.candidates.iter().map(|one| &one.name)), ["app", "broken", "vpc"]);
    assert_eq!(found.candidates[0].settings.depends_on, ["vpc"]);
    let warnings = found.candidates.iter().flat_map(|one| &one.warnings);
    assert_eq!(
        Vec::from_iter(warnings.filter_map(|warning| warning.split(';').next())),
        [
            "the dependency on prod/gone is left out: that directory has no terragrunt.hcl",
            "prod/broken/terragrunt.hcl cannot be read: invalid HCL at line 1",
            "these paths are partly computed, so a change to any match starts a run: parts/*",
        ]
    );
    assert_eq!(
        Vec::from_iter(found.skipped.iter().map(|one| format!("{}: {}", one.path, one.reason))),
        [
            "app: module called by prod/app",
            "parts/net: may be the module of the Terragrunt unit prod/vpc, whose source is parts/*",
            "prod: Terragrunt configuration included by prod/app",
            "stack: Terragrunt stack; pass --check to generate and list its units",
        ]
    );
}

#[test]
fn a_repeated_import_replaces_the_edges_between_units_and_keeps_the_others() {
    let computed = "dependency \"x\" {\n config_path = get_env(\"X\")\n}\n";
    let tree = tree(&[
        ("a/terragrunt.hcl", &dependency("b")),
        ("b/terragrunt.hcl", &dependency("c")),
        ("c/terragrunt.hcl", ""),
        ("d/terragrunt.hcl", computed),
        ("e/terragrunt.hcl", &dependency("c")),
    ]);
    let names = ["a", "b", "c", "d", "e", "plain"];
    let id =
        |name: &str| WorkspaceId(Uuid::from_u128(names.iter().position(|it| *it == name).unwrap() as u128));
    let node = |name: &str, upstream: &[&str]| Node {
        id: id(name),
        name: name.into(),
        directory: Some(name.into()),
        is_unit: name != "plain",
        stage: Stage::default(),
        depends_on: upstream.iter().map(|name| id(name)).collect(),
    };
    let nodes = [
        node("a", &[]),
        node("b", &["a"]),
        node("c", &["plain"]),
        node("d", &["c"]),
        node("e", &[]),
        node("plain", &["e"]),
    ];

    let changes = reconcile(&graph(&Survey::new(&tree, "infra"), &[]), &nodes, &BTreeSet::new());

    let updated = changes
        .updated
        .iter()
        .map(|(one, _)| format!("{}: {:?} {:?}", one.name, one.depends_on, one.warnings));
    assert_eq!(
        Vec::from_iter(updated),
        [
            r#"a: ["b"] []"#,
            r#"b: ["c"] []"#,
            r#"e: [] ["the dependency on c is left out: it would form a cycle"]"#
        ]
    );
    // `b` has no `remote_state`, so `a` also reads the outputs of `c`.
    let shared = [("b", "a"), ("c", "a"), ("c", "b"), ("c", "e")];
    assert_eq!(changes.shared, shared.map(|(producer, consumer)| (id(producer), id(consumer))));
    assert_eq!(changes.unshared, [(id("a"), id("b"))]);
}

#[test]
fn a_dependency_stays_within_its_environment() {
    let tree = tree(&[("app/terragrunt.hcl", &dependency("net")), ("net/terragrunt.hcl", "")]);
    let id = |number| WorkspaceId(Uuid::from_u128(number));
    let node = |number, directory: &str, environment: &str, depends_on| Node {
        id: id(number),
        name: format!("{directory}-{environment}"),
        directory: Some(directory.into()),
        is_unit: true,
        depends_on,
        stage: Stage { place: [environment, "global", "global"].map(str::to_owned), ..Stage::default() },
    };
    let nodes = [
        node(0, "net", "dev", vec![]),
        node(1, "net", "prod", vec![]),
        node(2, "app", "dev", vec![id(0)]),
        node(3, "app", "prod", vec![id(0), id(1)]),
    ];

    let changes = reconcile(&graph(&Survey::new(&tree, "infra"), &[]), &nodes, &BTreeSet::new());

    assert_eq!(
        Vec::from_iter(changes.updated.into_iter().map(|(one, ids)| (one.id, ids))),
        [(id(3), vec![id(1)])]
    );
    assert_eq!(changes.shared, [(id(0), id(2)), (id(1), id(3))]);
    assert_eq!(changes.unshared, [(id(0), id(3))]);
}

#[test]
fn only_a_state_check_proposes_the_units_of_a_stack() {
    let stack =
        "unit \"app\" {\n source = \"../catalog/app\"\n path = \"app\"\n values = { part = \"web\" }\n}\n";
    let mut tree = tree(&[
        ("catalog/app/terragrunt.hcl", "terraform { source = \"${get_repo_root()}/${values.part}\" }\n"),
        ("catalog/unused/terragrunt.hcl", "inputs = values\n"),
        ("plain/main.tf", ""),
        ("prod/.terragrunt-stack/old/terragrunt.hcl", ""),
        ("prod/terragrunt.stack.hcl", stack),
        ("web/main.tf", ""),
    ]);
    let paths =
        |survey: Survey<'_>| Vec::from_iter(survey.found().candidates.into_iter().map(|one| one.path));
    assert_eq!(paths(Survey::new(&tree, "infra")), ["plain"]);

    let unit = "prod/.terragrunt-stack/app";
    tree.stacks.entry("prod".into()).or_default().units.entry(unit.into()).or_default();
    assert_eq!(paths(Survey::new(&tree, "infra")), ["plain", unit]);
}

//! Listings with `atlantis.yaml`, existing workspaces and entries.

use serde_json::{Value, json};
use uuid::Uuid;

use super::layouts::tree;
use crate::formats::ids::WorkspaceId;
use crate::targets::discovery::listing::{Known, Listing, list, survey};
use crate::targets::discovery::{Candidate, ImportEntry, atlantis, dependencies, entries};
use crate::targets::workspaces::WorkspaceKind;
use crate::targets::workspaces::imports::Existing;

const TWO_WORKSPACES: &str = "version: 3\nprojects:\n- {name: net, dir: net}\n\
                              - {name: billing, dir: app, workspace: prod, terraform_version: v1.5.7, depends_on: [net]}\n\
                              - {dir: app, workspace: dev}\n";

/// A repository with empty files, and the entries completed if there are any.
pub(super) fn listed(config: &str, files: &[&str], existing: &[Known], requested: Value) -> Listing {
    let mut files = Vec::from_iter(files.iter().map(|file| file.split_once('=').unwrap_or((file, ""))));
    files.extend((!config.is_empty()).then_some(("atlantis.yaml", config)));
    let tree = tree(&files);
    let survey = survey(&tree, "infra", &Default::default(), existing);
    let mut found = list(&survey, &tree, atlantis::read(&tree).unwrap().as_ref(), "main", existing);
    if let Some(requested) = serde_json::from_value::<Option<Vec<ImportEntry>>>(requested).unwrap() {
        found.candidates =
            entries::complete(&survey, &requested, &found.candidates, existing, &mut found.skipped);
    }
    found
}

pub(super) fn known(name: &str, path: &str, terraform_workspace: Option<&str>) -> Known {
    let workspace = Existing {
        name: name.into(),
        is_of_repository: true,
        aws_account_id: "global".into(),
        region: "global".into(),
        environment: "prod".into(),
        tf_working_dir: path.into(),
        var_files: Vec::new(),
        terraform_workspace: terraform_workspace.map(str::to_owned),
        variant: Default::default(),
        backend_config: Vec::new(),
    };
    Known {
        variables: Default::default(),
        locations: Default::default(),
        id: WorkspaceId(Uuid::max()),
        workspace,
        kind_on_branch: Some(WorkspaceKind::Terraform),
        is_unit: false,
    }
}

/// Some fields of each candidate, as a client sees them.
pub(super) fn fields(found: &Listing, names: &[&str]) -> Value {
    let row = |one: &Candidate| Value::from_iter(names.iter().map(|name| json!(one)[name].clone()));
    found.candidates.iter().map(row).collect()
}

#[test]
fn projects_replace_the_guesses() {
    let files = ["app/main.tf", "app/env/prod.tfvars", "app/env/qa.tfvars", "net/main.tf", "other/main.tf"];
    let found = listed(TWO_WORKSPACES, &files, &[], Value::Null);
    assert_eq!(
        fields(
            &found,
            &["name", "environment", "terraform_workspace", "tool_version", "var_files", "depends_on"]
        ),
        json!([
            ["billing", "prod", "prod", "1.5.7", ["env/prod.tfvars"], ["net"]],
            ["app-dev", "dev", "dev", null, [], null],
            ["net", "dev", null, null, [], null],
        ])
    );
    assert_eq!(Vec::from_iter(found.skipped.iter().map(|one| &one.path)), ["app/env/qa.tfvars", "other"]);
}

#[test]
fn a_project_that_cannot_be_imported_is_named_with_the_reason() {
    let config = "version: 3\nprojects:\n- {name: a, dir: gone}\n- {name: b, dir: unit}\n- {dir: 'none/*'}\n\
                  - {name: c, dir: app, branch: /release/}\n- {name: _d~e, dir: app, depends_on: [b]}\n";
    let found = listed(config, &["unit/cdktf.json", "app/main.tf"], &[], Value::Null);
    let errors = found.errors.iter().map(|one| one.reason.as_str());
    assert_eq!(
        Vec::from_iter(errors.chain(found.skipped.iter().map(|one| one.reason.as_str()))),
        [
            "project a: the directory does not exist or has no Terraform code",
            "project none/*:default: the directory does not exist or has no Terraform code",
            "project c: `branch: /release/` does not match main; import it with --ref",
            "project b: CDK for Terraform is not supported",
        ]
    );
    let warnings = [
        "the project name `_d~e` is not a valid workspace name",
        "`depends_on: b` is not translated: no such project is imported",
    ];
    assert_eq!(fields(&found, &["name", "warnings"]), json!([["d-e", warnings]]));
}

#[test]
fn the_settings_file_wins() {
    let config = "version: 3\nprojects: [{dir: '*', terraform_version: 1.5.7}]";
    let files = [
        "a/main.tf",
        "a/plumbline.yaml=tool: tofu",
        "b/main.tf",
        "b/plumbline.yaml=tool_version: 1.9.8",
        "c/main.tf",
    ];
    let warning = ["plumbline.yaml overrides `terraform_version`"];
    assert_eq!(
        fields(&listed(config, &files, &[], Value::Null), &["tool", "tool_version", "warnings"]),
        json!([["tofu", null, warning], ["terraform", null, warning], ["terraform", "1.5.7", []]])
    );
}

#[test]
fn a_group_depends_on_the_previous_one_within_the_limit_and_without_cycles() {
    let config = "version: 3\nprojects:\n- {dir: 'wide/*'}\n- {name: b, dir: b, execution_order_group: 1}\n\
                  - {name: c, dir: c, execution_order_group: 5, depends_on: [c]}\n\
                  - {name: d, dir: d, execution_order_group: 6}\n";
    let files = Vec::from_iter((0..51).map(|n| format!("wide/w{n}/main.tf")));
    let files =
        Vec::from_iter(files.iter().map(String::as_str).chain(["b/main.tf", "c/main.tf", "d/main.tf"]));
    let mut found = listed(config, &files, &[], Value::Null);
    found.candidates.truncate(3);
    assert_eq!(fields(&found, &["depends_on"]), json!([[null], [["b"]], [["c"]]]));
    assert!(found.candidates[0].warnings[0].contains("the previous group has 51 projects"));
    assert!(found.candidates[1].warnings[0].contains("cycle"));
}

#[test]
fn each_workspace_of_a_directory_accounts_for_one_project() {
    for existing in [known("old", "app", Some("prod")), known("old", "app", None)] {
        let found = listed(TWO_WORKSPACES, &["app/main.tf"], &[existing], Value::Null);
        assert_eq!(fields(&found, &["name", "already_imported"]), json!([["old", true], ["app-dev", false]]));
    }
}

#[test]
fn entries_select_projects_and_dependencies_follow_a_rename() {
    let requested = json!([
        { "path": "app", "terraform_workspace": "prod" },
        { "path": "app", "atlantis_project": "app:dev", "depends_on": ["nowhere"] },
        { "path": "net", "name": "network", "depends_on": ["billing"] },
    ]);
    let found = listed(TWO_WORKSPACES, &["app/main.tf", "net/main.tf"], &[], requested);
    assert_eq!(
        fields(&found, &["name", "tool_version"]),
        json!([["billing", "1.5.7"], ["app-dev", null], ["network", null]])
    );

    let mut created = Vec::from_iter((0..).map(|n| WorkspaceId(Uuid::from_u128(n))).zip(found.candidates));
    let upstream = dependencies::resolve(&mut created, &[]);

    assert_eq!(upstream, [vec![created[2].0], vec![], vec![]]);
    assert!(created[1].1.warnings[0].contains("nowhere is not stored"));
    assert!(created[2].1.warnings[0].contains("cycle"));
}

#[test]
fn the_likeliest_new_directories_are_flagged_as_a_move() {
    let cases: [(&[&str], &[&str]); 5] = [
        (&["prod/redis/main.tf", "staging/cache/main.tf"], &["prod/redis"]),
        (&["prod/queue/main.tf", "prod/data/cache/main.tf"], &["prod/data/cache"]),
        (&["prod/queue/main.tf", "prod/redis/main.tf"], &["prod/queue", "prod/redis"]),
        (&["services/redis/main.tf", "prod/web/Chart.yaml"], &["services/redis"]),
        (&["prod/cache/main.tf", "prod/redis/main.tf"], &[]),
    ];
    let existing = [known("cache", "prod/cache", None)];
    for (files, expected) in cases {
        let found = listed("", files, &existing, Value::Null);
        let commands =
            found.candidates.iter().filter_map(|one| Some(one.moved_from.as_ref()?.command.clone()));
        let expected = expected.iter().map(|path| format!("plumb workspace update cache --dir {path}"));
        assert_eq!(Vec::from_iter(commands), Vec::from_iter(expected), "{files:?}");
    }
    let unclear = listed("", &["a/x/main.tf", "b/y/main.tf"], &existing, Value::Null);
    assert!(unclear.errors[0].reason.contains("plumb workspace update cache --dir NEW"));
}

#[test]
fn a_workspace_moves_to_the_directory_that_has_its_backend() {
    let mut web = known("web", "web", None);
    web.locations.declared = Some("s3 (key=web)".into());
    let site = "site/main.tf=terraform {\nbackend \"s3\" {\nkey = \"web\"\n}\n}\n";

    let found = listed("", &["dns/main.tf", site], &[web], Value::Null);

    assert_eq!(Vec::from_iter(found.candidates.iter().map(|one| one.moved_from.is_some())), [false, true]);
}

#[test]
fn only_a_unit_that_requires_values_is_a_template() {
    let files = [
        "app/terragrunt.hcl=inputs = { n = try(values.n, 1) }",
        "app/main.tf",
        "db/terragrunt.hcl=inputs = { n = values.n }",
        "db/main.tf",
    ];

    assert_eq!(fields(&listed("", &files, &[], Value::Null), &["path"]), json!([["app"]]));
}

#[test]
fn a_unit_moves_only_to_a_unit() {
    let existing = [Known { is_unit: true, ..known("cache", "prod/cache", None) }];
    let moves = |found: &Listing| {
        let moved = found.candidates.iter().filter(|one| one.moved_from.is_some());
        Vec::from_iter(moved.map(|one| one.path.clone()))
    };

    let found = listed("", &["prod/queue/main.tf", "prod/redis/terragrunt.hcl"], &existing, Value::Null);
    assert_eq!(moves(&found), ["prod/redis"]);

    let found = listed("", &["prod/queue/main.tf"], &existing, Value::Null);
    assert!(moves(&found).is_empty());
    assert!(found.errors[0].reason.contains("plumb workspace update cache --dir NEW"));
}

#[test]
fn a_project_gets_the_backend_file_of_its_workflow() {
    let config = "version: 3\nprojects: [{name: a, dir: app, workflow: w}, {name: b, dir: app, workflow: w}]\n\
                  workflows: {w: {plan: {steps: [{init: {extra_args: [-backend-config=$PROJECT_NAME.txt]}}, plan]}}}";
    let files = ["app/main.tf=terraform {\n  backend \"s3\" {}\n}\n", "app/a.txt", "app/b.txt"];
    assert_eq!(
        fields(&listed(config, &files, &[], Value::Null), &["variant", "warnings"]),
        json!([[{ "backend_file": "a.txt" }, []], [{ "backend_file": "b.txt" }, []]])
    );
}

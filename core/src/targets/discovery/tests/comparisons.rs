//! The stacks that a change adds, moves and removes.

use std::collections::BTreeMap;

use serde_json::json;
use uuid::Uuid;

use super::layouts::tree;
use super::listings::known;
use crate::formats::ids::WorkspaceId;
use crate::targets::discovery::CANDIDATES_MAX;
use crate::targets::discovery::comparison::model::StackChanges;
use crate::targets::discovery::comparison::rules::{Stored, Workspaces, compare};
use crate::targets::discovery::tree::Tree;

const CODE: &str = "variable \"size\" {}\nresource \"terraform_data\" \"a\" {}\n";
const API: [(&str, &str); 7] = [
    ("api/main.tf", CODE),
    ("api/state.tf", "terraform {\n backend \"s3\" {\n bucket = \"b\"\n }\n}\n"),
    ("api/env/common.tfvars", "size = 0"),
    ("api/env/prod.tfvars", "size = 1"),
    ("api/env/qa.tfvars", "size = 2"),
    ("api/backends/prod.tfbackend", "key = \"prod\""),
    ("api/backends/qa.tfbackend", "key = \"qa\""),
];

#[derive(Clone, Copy, Debug)]
enum Edit<'a> {
    Put(&'a str, &'a str),
    /// Applies to all paths with this prefix, as does `Rename`.
    Delete(&'a str),
    Rename(&'a str, &'a str),
}
use Edit::{Delete, Put, Rename};

fn edited(files: &[(&str, &str)], edits: &[Edit<'_>]) -> Tree {
    let mut all = BTreeMap::from_iter(files.iter().map(|(path, text)| ((*path).to_owned(), *text)));
    for edit in edits {
        match *edit {
            Put(path, text) => _ = all.insert(path.into(), text),
            Delete(prefix) => all.retain(|path, _| !path.starts_with(prefix)),
            Rename(from, to) => {
                let rename =
                    |path: &str| path.strip_prefix(from).map_or(path.into(), |rest| [to, rest].concat());
                all = all.iter().map(|(path, text)| (rename(path), *text)).collect();
            }
        }
    }
    Tree {
        is_exhaustive: true,
        ..tree(&Vec::from_iter(all.iter().map(|(path, text)| (path.as_str(), *text))))
    }
}

fn imported(files: &[(&str, &str)]) -> Workspaces {
    let mut all = Workspaces { repository: "infra".into(), branch: "main".into(), ..Workspaces::default() };
    for (new, number) in compare(&Tree::default(), &edited(files, &[]), &all, None).added.into_iter().zip(0..)
    {
        let mut one = known(&new.name, &new.directory, new.terraform_workspace.as_deref());
        (one.id, one.is_unit) = (WorkspaceId(Uuid::from_u128(number)), new.backend.wrapper.is_some());
        let stored = Stored {
            is_of_repository: true,
            kind_on_branch: Some(new.kind),
            has_wrapper: one.is_unit,
            keeps_backend: new.backend.is_external(),
            tool: new.tool,
            tool_version: new.tool_version,
            trigger_paths: new.trigger_paths,
            depends_on: Vec::new(),
        };
        (one.workspace.var_files, one.workspace.variant) = (new.var_files, new.variant);
        (one.workspace.environment, one.workspace.backend_config) =
            (new.environment, new.backend.backend_config);
        all.stored.insert(one.id, stored);
        all.own.push(one);
    }
    all
}

fn changes(files: &[(&str, &str)], workspaces: &Workspaces, edits: &[Edit<'_>]) -> StackChanges {
    compare(&edited(files, &[]), &edited(files, edits), workspaces, None)
}

/// An expectation lists `+added`, `moved>new values`, `-removed` and `!problem`.
fn check(files: &[(&str, &str)], workspaces: &Workspaces, cases: &[(&[Edit<'_>], &str)]) {
    let name = |id| &workspaces.own.iter().find(|one| one.id == id).unwrap().workspace.name;
    for (edits, expected) in cases {
        let found = changes(files, workspaces, edits);
        assert_eq!(serde_json::from_value::<StackChanges>(json!(found)).unwrap(), found);
        let mut parts = Vec::from_iter(found.added.iter().map(|one| format!("+{}", one.name)));
        for one in &found.moved {
            let values: BTreeMap<String, serde_json::Value> = serde_json::from_value(json!(one.to)).unwrap();
            let values = String::from_iter(values.values().map(|value| format!(">{value}").replace('"', "")));
            parts.push(format!("{}{values}", name(one.workspace)));
        }
        parts.extend(found.removed.iter().map(|id| format!("-{}", name(*id))));
        parts.extend(found.problems.iter().map(|(path, _)| format!("!{path}")));
        assert_eq!(parts.join(" "), *expected, "{edits:?}");
    }
}

#[test]
fn a_directory_moves_only_to_its_single_best_match() {
    let files = [("envs/dev/main.tf", CODE), ("envs/prod/main.tf", CODE)];
    check(
        &files,
        &imported(&files),
        &[
            (&[Put("search/main.tf", CODE)], "+search"),
            (&[Rename("envs", "live")], "dev>live/dev prod>live/prod"),
            (&[Rename("envs/dev", "envs/staging")], "+staging -dev"),
            (&[Rename("envs/dev", "a"), Put("b/main.tf", CODE)], "+a +b -dev"),
            (&[Delete("envs/dev"), Put("envs/dev/README.md", "")], "-dev"),
            (&[Put("envs/dev/main.tf", "{"), Put("child/main.tf", CODE)], ""),
            (&[Delete("envs/dev"), Put("a/main.tf", "{")], "!a"),
            (&[Put("envs/dev/call.tf", "module \"m\" { source = \"../prod\" }")], ""),
        ],
    );
}

#[test]
fn a_literal_state_location_decides_and_never_gets_two_workspaces() {
    let [own, other] = ["a", "b"]
        .map(|key| format!("terraform {{\n backend \"s3\" {{\n bucket = \"b\"\n key = \"{key}\"\n }}\n}}\n"));
    let files = [("cache/main.tf", CODE), ("cache/state.tf", &own)];
    check(
        &files,
        &imported(&files),
        &[
            (&[Rename("cache", "redis"), Put("redis/main.tf", "")], "cache>redis"),
            (&[Rename("cache", "redis"), Put("redis/state.tf", &other)], "+redis -cache"),
            (&[Put("copy/state.tf", &own)], "!copy"),
            (&[Put("cache/state.tf", &other)], ""),
        ],
    );
    check(
        &[files[0], files[1], ("copy/state.tf", &own)],
        &imported(&files),
        &[(&[Delete("cache")], "cache>copy")],
    );
}

#[test]
fn environments_follow_their_files() {
    let add =
        [Put("api/env/staging.tfvars", "size = 2"), Put("api/backends/staging.tfbackend", "key = \"s\"")];
    let remove = [Delete("api/env/qa"), Delete("api/backends/qa")];
    let mut workspaces = imported(&API);
    workspaces.own[0].workspace.var_files.push("mine.json".into());
    check(
        &API,
        &workspaces,
        &[
            (&add, "+api-staging"),
            (&remove, "-api-qa"),
            (&remove[1..], "-api-qa"),
            (&[add, remove].concat(), "+api-staging -api-qa"),
            (&[&add[..], &remove, &[Rename("api", "web")]].concat(), "+web-staging api-prod>web -api-qa"),
            (&[Delete("api/env/common")], "api-prod>[env/prod.tfvars,mine.json] api-qa>[env/qa.tfvars]"),
            (&[Rename("api/backends/qa", "api/qa")], "api-qa>[qa.tfbackend]>{backend_file:qa.tfbackend}"),
            (&[Put("api/state.tf", "{")], ""),
        ],
    );
    let new = changes(&API, &workspaces, &add).added.remove(0);
    assert_eq!(new.var_files, ["env/common.tfvars", "env/staging.tfvars"]);
    assert_eq!(new.backend.backend_config, ["backends/staging.tfbackend"]);
    assert!(new.declares_state && !new.is_plain);
}

#[test]
fn a_workspace_that_discovery_does_not_list_moves_and_is_removed() {
    let mut workspaces = imported(&[("a/main.tf", CODE)]);
    workspaces.own[0].workspace.tf_working_dir = "examples/a".into();
    workspaces.own[0].workspace.var_files = vec!["../eu.json".into()];
    check(
        &[("examples/a/main.tf", CODE), ("examples/eu.json", "{}")],
        &workspaces,
        &[
            (&[Rename("examples/a", "examples/b/c")], "a>examples/b/c>[../../eu.json]"),
            (&[Delete("examples/a")], "-a"),
            (&[Delete("examples/eu")], "-a"),
        ],
    );
}

#[test]
fn atlantis_projects_are_stacks() {
    let config = |rest: &str| format!("version: 3\nprojects:\n- {{name: dns, dir: dns}}\n{rest}");
    let base = config("- {name: app, dir: app, terraform_version: v1.5.7}");
    let files =
        [("atlantis.yaml", base.as_str()), ("app/main.tf", CODE), ("dns/main.tf", ""), ("other/main.tf", "")];
    let workspaces = imported(&files);
    for (rest, expected) in [
        ("- {name: app, dir: app}\n- {name: dns-eu, dir: dns, workspace: eu}", "+dns-eu app>null"),
        ("- {name: renamed, dir: app, terraform_version: v1.6.0}", "app>1.6.0"),
        ("- {name: app, dir: other, terraform_version: v1.5.7}", "app>other"),
        ("- {name: app, dir: app, workspace: eu}", ""),
        ("- {name: app, dir: typo}", "!typo"),
        ("", ""),
        ("- {", "!atlantis.yaml"),
    ] {
        check(&files, &workspaces, &[(&[Put("atlantis.yaml", &config(rest))], expected)]);
    }
    check(&files, &workspaces, &[(&[Delete("atlantis.yaml")], "")]);
}

#[test]
fn an_edit_that_the_workspace_does_not_follow_is_a_warning() {
    let config = |project: &str, key: &str| {
        let steps = format!("[{{init: {{extra_args: [-backend-config=key={key}]}}}}, plan]");
        format!(
            "version: 3\nprojects: [{{dir: dns}}, {project}]\nworkflows: {{w: {{plan: {{steps: {steps}}}}}}}"
        )
    };
    let project = |keys: &str| format!("{{name: api, dir: api, workflow: w, {keys}}}");
    let base = config(&project(""), "a");
    let files = [("atlantis.yaml", base.as_str()), API[0], API[1], ("dns/main.tf", CODE)];
    let workspaces = imported(&files);
    assert_eq!(workspaces.own[0].workspace.backend_config, ["key=a"]);
    for (edited, expected) in [
        (config(&project(""), "b"), "NAME --backend-config`"),
        (config(&project("workspace: eu"), "a"), "NAME --terraform-workspace`"),
        (config(&project("plan_requirements: [approved]"), "a"), "--pull-request-plans after_review`"),
        (config("", "a"), "its workspace stays managed"),
    ] {
        let mut found = changes(&files, &workspaces, &[Put("atlantis.yaml", &edited)]);
        let warnings = std::mem::take(&mut found.warnings);
        assert!(
            warnings.iter().any(|one| one.subject == "api" && one.text.contains(expected)),
            "{warnings:?}"
        );
        assert!(found.added.is_empty() && found.moved.is_empty() && found.removed.is_empty(), "{found:?}");
    }
}

#[test]
fn units_move_with_a_derived_key_and_get_their_dependencies() {
    let root = "remote_state {\n backend = \"s3\"\n config = { bucket = \"b\", key = \"${path_relative_to_include()}/s\" }\n}\n";
    let unit = |paths: &str| {
        format!(
            "include {{\n path = find_in_parent_folders(\"root.hcl\")\n}}\ndependencies {{\n paths = [{paths}]\n}}\n"
        )
    };
    let [plain, on_net, on_db] = ["", "\"../net\"", "\"../db\""].map(unit);
    let files = [("root.hcl", root), ("app/terragrunt.hcl", &on_net), ("net/terragrunt.hcl", &plain)];
    let workspaces = imported(&files);
    check(&files, &workspaces, &[(&[Rename("app", "web")], "app>web")]);

    let edits = [
        Put("db/terragrunt.hcl", &on_net),
        Put("app/terragrunt.hcl", &on_db),
        Put("job/terragrunt.hcl", &on_db),
    ];
    let added = changes(&files, &workspaces, &edits).added;
    assert_eq!(added[0].dependents, [workspaces.own[0].id]);
    assert_eq!(added[0].upstream, [workspaces.own[1].id]);
    assert_eq!(added[1].new_upstream, [0]);
}

#[test]
fn a_template_that_no_unit_includes_is_no_stack() {
    let state = "remote_state {\n backend = \"s3\"\n config = { bucket = \"b\", key = \"k\" }\n}\n";
    let all =
        imported(&[("_modules/queue/terragrunt.hcl", "inputs = {}"), ("modules/net/terragrunt.hcl", state)]);
    assert_eq!(Vec::from_iter(all.own.iter().map(|one| &one.workspace.tf_working_dir)), ["modules/net"]);
}

#[test]
fn the_declared_units_of_a_terragrunt_stack_are_stacks() {
    let [net, vpc] = ["net", "vpc"]
        .map(|path| format!("unit \"{path}\" {{\n source = \"../catalog/net\"\n path = \"{path}\"\n}}\n"));
    let file = "live/terragrunt.stack.hcl";
    let files = [(file, net.as_str()), ("catalog/net/terragrunt.hcl", "# net")];
    check(
        &files,
        &imported(&files),
        &[
            (&[Put(file, &format!("{net}{vpc}"))], "+vpc"),
            (&[Put(file, &vpc)], "net>live/.terragrunt-stack/vpc"),
            (&[Put(file, "")], "-net"),
            (&[Put(file, "{")], ""),
        ],
    );
}

#[test]
fn the_limit_on_candidates_hides_no_change() {
    let paths = Vec::from_iter((0..CANDIDATES_MAX).map(|at| format!("a{at}/main.tf")));
    for extra in [("README.md", ""), ("atlantis.yaml", "version: 3\n")] {
        let files = Vec::from_iter(paths.iter().map(|path| (path.as_str(), "")).chain([extra]));
        check(&files, &imported(&[]), &[(&[Put("z/main.tf", "")], "+z")]);
    }
}

#[test]
fn edited_dependencies_change_only_the_edges_that_the_code_declared() {
    let [on_a, on_b] = ["a", "b"].map(|name| format!("dependencies {{\n paths = [\"../{name}\"]\n}}\n"));
    let files =
        [("a/terragrunt.hcl", on_b.as_str()), ("b/terragrunt.hcl", "# b"), ("c/terragrunt.hcl", "# c")];
    let mut workspaces = imported(&files);
    let [a, b, c] = [0, 1, 2].map(|at| workspaces.own[at].id);
    workspaces.stored.get_mut(&a).unwrap().depends_on = vec![b, c];
    let reverse = [Put("a/terragrunt.hcl", "# a"), Put("b/terragrunt.hcl", &on_a)];

    let moved = changes(&files, &workspaces, &reverse).moved;

    assert_eq!(
        Vec::from_iter(moved.iter().map(|one| (one.workspace, json!(one.to)))),
        [(a, json!({ "removed_upstream": [b] })), (b, json!({ "added_upstream": [a] }))]
    );
    assert_eq!(changes(&files, &workspaces, &[Delete("b/")]).dangling, [a]);
    // A cycle, and a file that cannot be parsed.
    for edit in [reverse[1], Put("a/terragrunt.hcl", "{")] {
        assert!(changes(&files, &workspaces, &[edit]).moved.is_empty(), "{edit:?}");
    }
}

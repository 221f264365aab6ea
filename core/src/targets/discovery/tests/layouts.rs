//! Layouts that are recognized from the contents of files.

use crate::targets::discovery::Found;
use crate::targets::discovery::directories::is_read;
use crate::targets::discovery::rules::Survey;
use crate::targets::discovery::tree::Tree;

const ROOT: &str = "variable \"size\" {}\nvariable \"zone\" {}\n";
const SIZE: &str = "size = 1\n";
const ZONE: &str = "zone = \"a\"\n";
const BACKEND: &str =
    "terraform {\n backend \"s3\" {\n key = \"prod/a.tfstate\"\n secret_key = \"hush\"\n }\n}\n";

fn survey(files: &[(&str, &str)]) -> Found {
    Survey::new(&tree(files), "infra").found()
}

/// A content that starts with `->` is the target of a symlink.
pub(super) fn tree(files: &[(&str, &str)]) -> Tree {
    let mut tree = Tree::default();
    for (path, content) in files {
        tree.paths.insert((*path).into());
        tree.links.extend(content.strip_prefix("->").map(|target| ((*path).into(), target.into())));
    }
    for (path, _) in files.iter().filter(|(path, _)| is_read(path)) {
        let target = tree.resolve(path).and_then(|target| files.iter().find(|(path, _)| *path == target));
        // A directory without any code is no stack.
        let content =
            target.map(
                |(_, content)| {
                    if content.is_empty() && path.ends_with(".tf") { "locals {}" } else { content }
                },
            );
        tree.contents
            .insert((*path).into(), content.map(|content| content.as_bytes().to_vec()).ok_or("broken"));
    }
    tree
}

/// Name, environment and var files of each candidate.
fn workspaces(found: &Found) -> Vec<String> {
    let line = |one: &crate::targets::discovery::Candidate| {
        let flag = if one.environment_guessed { "?" } else { "" };
        format!("{}@{}{flag} {}", one.name, one.environment, one.var_files.join(" ")).trim_end().to_owned()
    };
    found.candidates.iter().map(line).collect()
}

fn skipped(found: &Found) -> Vec<String> {
    found.skipped.iter().map(|one| format!("{}: {}", one.path, one.reason)).collect()
}

#[test]
fn each_deployment_gets_its_own_var_files() {
    let check = |files: &[(&str, &str)], expected: &[&str]| {
        assert_eq!(workspaces(&survey(&[&[("app/main.tf", ROOT)], files].concat())), expected);
    };
    check(
        &[
            ("app/env/dev.tfvars", SIZE),
            ("app/env/prod.tfvars.json", r#"{"size": 1}"#),
            ("app/env/common.tfvars", ZONE),
        ],
        &[
            "app-dev@dev env/common.tfvars env/dev.tfvars",
            "app-prod@prod env/common.tfvars env/prod.tfvars.json",
        ],
    );
    check(
        &[("app/prod.tfvars", SIZE), ("app/terraform.tfvars", ZONE), ("app/a.auto.tfvars", ZONE)],
        &["app-prod@prod prod.tfvars"],
    );
    check(&[("app/envs/prod/terraform.tfvars", SIZE)], &["app-prod@prod envs/prod/terraform.tfvars"]);
    check(&[("app/env/acme.tfvars", SIZE)], &["app-acme@dev? env/acme.tfvars"]);
    check(
        &[("app/env/prod/a.tfvars", SIZE), ("app/env/prod/b.tfvars", ZONE)],
        &["app-prod@prod env/prod/a.tfvars env/prod/b.tfvars"],
    );
    check(
        &[("app/prod/blue.tfvars", SIZE), ("app/prod/green.tfvars", SIZE), ("app/prod/common.tfvars", SIZE)],
        &[
            "app-prod-blue@prod prod/common.tfvars prod/blue.tfvars",
            "app-prod-green@prod prod/common.tfvars prod/green.tfvars",
        ],
    );
    check(
        &[("app/env/prod.tfvars", SIZE), ("app/env/prod-backend.tf", BACKEND)],
        &["app-prod@prod env/prod.tfvars"],
    );
    check(
        &[
            ("app/zone.tf", "->../variables/zone.tf"),
            ("variables/zone.tf", ROOT),
            ("variables/prod/app.tfvars", SIZE),
        ],
        &["app-prod@prod ../variables/prod/app.tfvars"],
    );
    check(
        &[("app/projects/oak.tfvars", SIZE), ("app/projects/elm.tfvars", SIZE)],
        &["app-projects-elm@dev? projects/elm.tfvars", "app-projects-oak@dev? projects/oak.tfvars"],
    );
    check(
        &[
            ("db/main.tf", ROOT),
            ("env/prod/prod.tfvars", SIZE),
            ("env/sbox/sbox.tfvars", "size = 1\nunused = 2\n"),
        ],
        &[
            "app-prod@prod ../env/prod/prod.tfvars",
            "app-sbox@dev? ../env/sbox/sbox.tfvars",
            "db-prod@prod ../env/prod/prod.tfvars",
            "db-sbox@dev? ../env/sbox/sbox.tfvars",
        ],
    );
    check(&[("env/prod.tfvars", SIZE)], &["app-prod@prod ../env/prod.tfvars"]);
    check(
        &[
            ("db/main.tf", ROOT),
            ("vars/prod/app.tfvars", SIZE),
            ("vars/prod/db.tfvars", SIZE),
            ("vars/prod/common.tfvars", ZONE),
        ],
        &[
            "app-prod@prod ../vars/prod/common.tfvars ../vars/prod/app.tfvars",
            "db-prod@prod ../vars/prod/common.tfvars ../vars/prod/db.tfvars",
        ],
    );
}

#[test]
fn var_files_that_select_no_deployment_are_listed() {
    let found = survey(&[
        ("main.tf", ROOT),
        ("env/prod.backend.tfvars", "bucket = \"states\"\n"),
        ("mine.tfvars", SIZE),
        ("terraform.tfvars", SIZE),
        ("prod.example.tfvars", SIZE),
    ]);
    assert_eq!(workspaces(&found), ["infra@dev?"]);
    let expected = [
        "env/prod.backend.tfvars: var file not assigned to a workspace: it sets no variable that . declares",
        "mine.tfvars: var file not assigned to a workspace: it is optional, and has no counterpart",
        "prod.example.tfvars: example var file",
    ];
    assert_eq!(skipped(&found), expected);
}

#[test]
fn the_terraform_workspace_is_guessed_only_if_the_code_uses_it() {
    let call = format!("{ROOT}module \"a\" {{ source = \"../names\" }}\n");
    let found = survey(&[
        ("app/main.tf", &call),
        ("app/env/Prod_EU.tfvars", SIZE),
        ("names/main.tf", "locals { name = terraform.workspace }\n"),
        ("web/main.tf", ROOT),
        ("web/env/prod.tfvars", SIZE),
    ]);
    let guesses: Vec<_> =
        found.candidates.iter().map(|one| (one.terraform_workspace.as_deref(), one.warnings.len())).collect();
    assert_eq!(guesses, [(Some("Prod_EU"), 1), (None, 0)]);
}

#[test]
fn modules_and_other_code_are_skipped_with_a_reason() {
    let found = survey(&[
        ("app/main.tofu.json", r#"{"module": {"a": {"source": "./lib/network"}}}"#),
        ("app/lib", "->../library"),
        ("app/backend.tf", "->../common/backend.tf"),
        ("app/broken.tf", "resource {"),
        ("app/loop.tf", "->loop.tf"),
        (
            "app/remote.tf",
            "module \"b\" { source = \"git::https://git.example.com/infra.git//tagged?ref=v1\" }\n",
        ),
        ("common/backend.tf", BACKEND),
        ("examples/basic/main.tf", "module \"a\" { source = \"../../app\" }\n"),
        ("library/network/main.tf", ""),
        ("unit/terragrunt.hcl", "terraform { source = \"..//wrapped\" }\n"),
        ("modules/stack/main.tf", BACKEND),
        ("modules/unused/main.tf", ""),
        ("tagged/main.tf", ""),
        ("wrapped/main.tf", "terraform {\n backend \"s3\" {}\n}\n"),
    ]);
    assert_eq!(workspaces(&found), ["app@prod?", "stack@prod?", "unit@dev?"]);
    let app = &found.candidates[0];
    assert_eq!(
        (app.tool.as_str(), app.backend.as_ref().unwrap().location.as_str()),
        ("tofu", "s3 (key=prod/a.tfstate)")
    );
    let expected = [
        "app/broken.tf: unreadable file: invalid HCL at line 1",
        "app/loop.tf: unreadable file: broken",
        "common: its files are shared through symlinks, such as app/backend.tf",
        "examples/basic: example or test code (inside examples)",
        "library/network: module called by app",
        "modules/unused: module (inside modules, no backend configured)",
        "tagged: module called by app",
        "wrapped: module called by unit",
    ];
    assert_eq!(skipped(&found), expected);
}

#[test]
fn the_directory_with_the_helm_block_is_the_workspace() {
    let found = survey(&[
        ("bare/Chart.yaml", ""),
        ("bare/examples/plumbline.yaml", "helm: { release_name: web, chart: .. }"),
        ("both/main.tf", ""),
        ("both/plumbline.yaml", "helm: { release_name: web, chart: ../chart }"),
        ("chart/Chart.yaml", ""),
        ("chart/charts/redis/Chart.yaml", ""),
        ("hooks/plumbline.yaml", "hooks: { pre_plan: [make] }"),
        ("invalid/plumbline.yaml", "helm: { release_name: Web }"),
        ("oci/plumbline.yml", "helm: { release_name: web, chart: 'oci://registry.example.com/web' }"),
        ("own/Chart.yaml", ""),
        ("own/plumbline.yaml", "helm: { release_name: web }"),
        ("plumbline.yaml", "helm: { release_name: web, chart: chart }"),
        (
            "remote/plumbline.yaml",
            "helm: { release_name: web, chart: web, repo: 'https://charts.example.com' }",
        ),
    ]);
    let expected = [
        (".", "helm", None),
        ("bare", "helm", Some("add a plumbline.yaml")),
        ("both", "terraform", Some("ignores this directory's helm block")),
        ("invalid", "helm", Some("helm.release_name")),
        ("oci", "helm", None),
        ("own", "helm", None),
        ("remote", "helm", None),
    ];
    assert_eq!(found.candidates.len(), expected.len(), "{found:?}");
    for (one, (path, kind, warning)) in found.candidates.iter().zip(expected) {
        assert_eq!((one.path.as_str(), one.kind.as_str()), (path, kind));
        assert_eq!(one.warnings.is_empty(), warning.is_none(), "{one:?}");
        assert!(one.warnings.concat().contains(warning.unwrap_or_default()), "{one:?}");
    }
    let expected = [
        "bare/examples: example or test code (inside examples)",
        "chart: chart installed by the helm block in both",
        "chart/charts/redis: subchart of chart",
    ];
    assert_eq!(skipped(&found), expected);
}

#[test]
fn an_encryption_block_selects_opentofu() {
    let found = survey(&[
        ("app/main.tf", "terraform {\n encryption {}\n}\nresource \"a\" \"b\" {}\n"),
        ("db/main.tf", BACKEND),
    ]);
    let tools = Vec::from_iter(found.candidates.iter().map(|candidate| candidate.tool.as_str()));
    assert_eq!(tools, ["tofu", "terraform"]);
}

#[test]
fn a_cloud_block_names_the_terraform_workspace() {
    let code = "terraform {\n cloud {\n workspaces { name = \"files-prod\" }\n }\n}\n\
                locals { name = terraform.workspace }\n";
    let candidate = survey(&[("files/main.tf", code)]).candidates.remove(0);
    assert_eq!(candidate.terraform_workspace.as_deref(), Some("files-prod"));
    assert!(!candidate.warnings.concat().contains("terraform.workspace"), "{:?}", candidate.warnings);
}

#[test]
fn snippets_and_unused_modules_are_skipped_but_similar_roots_are_not() {
    let unit = "terraform { source = \"../parts/a\" }\n\
                locals { texts = [file(\"../common/aws.tf\"), file(\"../setup/versions.tf\")] }\n";
    let mut files = vec![
        ("app/terragrunt.hcl", unit),
        ("common/aws.tf", "provider \"aws\" {}\n"),
        ("common/tags.tf", ROOT),
        ("parts/a/main.tf", ROOT),
        ("parts/b/main.tf", ROOT),
        ("parts/c/main.tf", ROOT),
        ("setup/main.tf", "resource \"terraform_data\" \"a\" {}\n"),
        ("setup/versions.tf", ""),
        ("web/main.tf", "module \"b\" { source = \"../parts/b\" }\n"),
    ];
    assert_eq!(
        skipped(&survey(&files)),
        [
            "common: holds files that Terragrunt units read, such as for `generate` blocks",
            "parts/a: module called by app",
            "parts/b: module called by web",
            "parts/c: unused module (no backend, provider or var file, and beside other modules)",
        ]
    );
    for (path, content) in [("parts/c/terraform.tfstate", ""), ("parts/d/main.tf", BACKEND)] {
        files.push((path, content));
        assert!(survey(&files).candidates.iter().any(|one| one.path == "parts/c"), "{path}");
        files.pop();
    }
}

#[test]
fn a_directory_whose_files_have_only_comments_is_skipped() {
    let files = [("a/main.tf", "# To do.\n"), ("b/main.tf", "# To do.\n"), ("b/outputs.tf", "locals {}")];
    let tree = tree(&files);
    let survey = crate::targets::discovery::rules::Survey::new(&tree, "infra");
    let found = crate::targets::discovery::listing::list(&survey, &tree, None, "main", &[]);
    assert_eq!(Vec::from_iter(found.candidates.iter().map(|one| one.path.as_str())), ["b"]);
    assert_eq!(found.skipped[0].reason, "its configuration files are empty");
}

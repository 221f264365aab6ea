//! Directories with several states. A file is written as `PATH=CONTENT`.

use serde_json::{Value, json};

use super::listings::{fields, known, listed};

const PARTIAL: &str = "terraform {\n backend \"s3\" { key = \"a\" }\n}\n";
const STAGED: &str = "locals { stage = get_env(\"STAGE\", \"dev\") }\n\
                      remote_state { config = { bucket = \"b\", key = \"${local.stage}/a\" } }\n";
const MATRIX: &str =
    ".github/workflows/a.yml=matrix:\n  stage:\n  - dev\n  - prod\nenv:\n  STAGE: ${{ matrix.stage }}\n";

fn found(files: &[&str], names: &[&str]) -> Value {
    fields(&listed("", files, &[], Value::Null), names)
}

#[test]
fn each_backend_file_is_a_workspace_of_the_roots_that_it_completes() {
    let files = [
        &format!("svc/a/main.tf={PARTIAL}"),
        "svc/whole/main.tf=terraform {\n backend \"gcs\" { bucket = \"b\" }\n}\n",
        "backends/dev.s3.tfbackend=bucket = \"d\"",
        "backends/prod.s3.tfbackend=bucket = \"p\"",
    ];
    assert_eq!(
        found(&files, &["name", "environment", "variant"]),
        json!([
            ["a-dev", "dev", { "backend_file": "../../backends/dev.s3.tfbackend" }],
            ["a-prod", "prod", { "backend_file": "../../backends/prod.s3.tfbackend" }],
            ["whole", "dev", null],
        ])
    );
    let again = listed("", &files, &[known("old", "svc/a", None)], json!([{ "path": "svc/a" }]));
    assert_eq!(fields(&again, &["name", "already_imported"]), json!([["a-dev", false], ["old", true]]));
}

#[test]
fn a_backend_file_that_names_one_state_is_not_shared() {
    let files =
        [&format!("a/main.tf={PARTIAL}"), &format!("b/main.tf={PARTIAL}"), "prod.tfbackend=key = \"k\""];
    let listing = listed("", &files, &[], Value::Null);
    assert_eq!(fields(&listing, &["name", "variant"]), json!([["a", null], ["b", null]]));
    assert_eq!(listing.skipped[0].path, "prod.tfbackend");
}

#[test]
fn var_files_and_backend_files_of_one_environment_belong_together() {
    let files = [
        &format!("x/account/main.tf={PARTIAL}variable \"id\" {{}}\nvariable \"bucket\" {{}}\n"),
        "x/account/tfvars/prod.tfvars=id = 1",
        "x/account/tfvars/backends/prod.tfvars=bucket = \"p\"",
        "x/inputs.tf=variable \"size\" {}",
        "x/tfvars/prod.tfvars=size = 1",
        "x/tfvars/research.tfvars=size = 2",
        &format!("x/dns/main.tf={PARTIAL}"),
        "x/dns/inputs.tf=->../inputs.tf",
    ];
    assert_eq!(
        found(&files, &["name", "var_files", "variant"]),
        json!([
            ["account-prod", ["tfvars/backends/prod.tfvars", "tfvars/prod.tfvars"], { "backend_file": "tfvars/backends/prod.tfvars" }],
            ["dns-prod", ["../tfvars/prod.tfvars"], { "backend_file": "../account/tfvars/backends/prod.tfvars" }],
            ["dns-research", ["../tfvars/research.tfvars"], null],
        ])
    );
}

#[test]
fn the_values_of_a_variable_come_from_the_code_its_files_and_ci() {
    for (code, file) in [
        ("a = local.stage == \"prod\"", "README"),
        ("a = lookup({ prod = 1 }, lower(local.stage), 0)", "README"),
        ("a = read_terragrunt_config(\"../${local.stage}.hcl\")", "prod.hcl"),
        ("", MATRIX),
        ("", "Makefile=all:\n\tSTAGE=prod terragrunt apply\n# STAGE=old\nMY_STAGE=qa\n"),
    ] {
        let files = [&format!("app/terragrunt.hcl={STAGED}{code}\n"), file];
        assert_eq!(found(&files, &["name"]), json!([["app-dev"], ["app-prod"]]), "{code} {file}");
    }
    let warnings = found(&[&format!("app/terragrunt.hcl={STAGED}")], &["warnings"]).to_string();
    assert!(warnings.contains("its state depends on STAGE"), "{warnings}");
}

#[test]
fn a_unit_gets_a_workspace_for_each_state_that_it_deploys() {
    let files = [
        MATRIX,
        &format!("app/terragrunt.hcl={STAGED}dependencies {{ paths = [\"../dns\", \"../net\"] }}\n"),
        "dns/terragrunt.hcl=remote_state { config = { key = \"dns\" } }\ninputs = { a = get_env(\"STAGE\") }\n",
        &format!(
            "net/terragrunt.hcl={STAGED}terraform {{ source = local.stage == \"prod\" ? \"../m\" : null }}\n"
        ),
    ];
    assert_eq!(
        found(&files, &["name", "depends_on"]),
        json!([["app-dev", ["dns"]], ["app-prod", ["dns", "net-prod"]], ["dns", null], ["net-prod", null]])
    );
}

#[test]
fn each_terraform_workspace_that_the_code_names_is_a_workspace() {
    let files = [
        "app/main.tf=locals {\n sizes = { prod = 2, qa = 1 }\n size = lookup(local.sizes, terraform.workspace, 1)\n}\n",
        "dns/main.tf",
    ];
    assert_eq!(
        found(&files, &["name", "terraform_workspace"]),
        json!([["app-prod", "prod"], ["app-qa", "qa"], ["dns", null]])
    );
}

#[test]
fn the_atlantis_settings_of_a_unit_are_followed() {
    let files = [
        "app/terragrunt.hcl=locals { extra_atlantis_dependencies = [\"../ami.txt\"] }",
        "old/terragrunt.hcl=locals { atlantis_skip = true }",
    ];
    assert_eq!(found(&files, &["name", "trigger_paths"]), json!([["app", ["ami.txt"]]]));
}

#[test]
fn the_nearest_version_file_selects_the_tool() {
    let files = [".opentofu-version", "a/main.tf", "b/main.tf", "b/.terraform-version"];
    assert_eq!(found(&files, &["tool"]), json!([["tofu"], ["terraform"]]));
}

#[test]
fn an_uncalled_module_with_an_empty_backend_is_a_root() {
    let files = ["modules/cache/terraform/main.tf=terraform {\n backend \"s3\" {}\n}\n"];
    assert_eq!(found(&files, &["name"]), json!([["cache"]]));
}

#[test]
fn a_file_or_a_directory_can_name_an_unusual_environment() {
    let unit =
        format!("{STAGED}a = read_terragrunt_config(\"${{get_repo_root()}}/vars/${{local.stage}}.hcl\")\n");
    let units =
        ["app", "web/dev", "web/training"].map(|directory| format!("{directory}/terragrunt.hcl={unit}"));
    let files = [&units[0], &units[1], &units[2], "vars/dev.hcl", "vars/global.hcl", "vars/training.hcl"];
    let row = |path: &str, stage: &str| json!([path, { "variables": { "STAGE": stage } }]);
    assert_eq!(
        found(&files, &["path", "variant"]),
        json!([
            row("app", "dev"),
            row("app", "training"),
            row("web/dev", "dev"),
            row("web/training", "training")
        ])
    );
}

#[test]
fn a_workspace_without_the_variable_has_the_state_of_its_default() {
    let files = [&format!("app/terragrunt.hcl={STAGED}"), MATRIX];
    for (variable, expected) in [("OTHER", ["old", "app-prod"]), ("STAGE", ["app-dev", "old"])] {
        let mut old = known("old", "app", None);
        old.variables.insert(variable.into());
        assert_eq!(
            fields(&listed("", &files, &[old], Value::Null), &["name"]),
            json!(expected.map(|name| [name]))
        );
    }
}

#[test]
fn a_new_unit_gets_the_values_of_an_earlier_import() {
    let [app, new] = ["app", "new"].map(|directory| format!("{directory}/terragrunt.hcl={STAGED}"));
    let mut old = known("old", "app", None);
    old.is_unit = true;
    old.workspace.variant.variables.insert("STAGE".into(), "blue".into());
    assert_eq!(
        fields(&listed("", &[&app, &new], &[old], Value::Null), &["name"]),
        json!([["old"], ["new-blue"]])
    );
}

#[test]
fn added_and_renamed_var_files_are_reported_with_the_command_that_follows_them() {
    let files = [
        "app/main.tf=variable \"a\" {}",
        "app/env/common.tfvars=a = 1",
        "app/env/dev.tfvars=a = 2",
        "app/env/production.tfvars=a = 3",
    ];
    let existing = ["dev", "prod"].map(|name| {
        let mut old = known(name, "app", None);
        old.workspace.var_files.push(format!("env/{name}.tfvars"));
        old
    });
    let found = fields(&listed("", &files, &existing, Value::Null), &["warnings", "moved_from"]);
    assert!(found[0][0].to_string().contains("does not use env/common.tfvars"), "{found}");
    assert_eq!(
        found[1][1]["command"],
        "plumb workspace update prod --var-file env/common.tfvars --var-file env/production.tfvars"
    );
}

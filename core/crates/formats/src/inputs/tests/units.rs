//! The inputs of Terragrunt units.

use super::{assert_inputs, call, spec};

const ROOT: &str = r#"
inputs = { tags = file("tags.json"), key = sops_decrypt_file("../secrets.yaml") }
terraform {
  extra_arguments "files" {
    optional_var_files = ["${get_terragrunt_dir()}/../env.tfvars"]
  }
  before_hook "check" {
    execute = ["sh", "-c", "${get_repo_root()}/scripts/check.sh ${get_repo_root()}"]
  }
}
"#;
const UNIT: &str = r#"
include "root" { path = find_in_parent_folders("root.hcl") }
locals { env = read_terragrunt_config("../env.hcl") }
terraform { source = "${get_repo_root()}/modules//${local.env.locals.module}" }
inputs = { size = templatefile("../sizes/${get_env("SIZE")}.tpl", {}) }
"#;

#[test]
fn a_unit_has_its_includes_its_module_and_the_files_that_they_read() {
    assert_inputs(
        &spec("live/app"),
        &[
            ("live/app/terragrunt.hcl", UNIT),
            ("root.hcl", ROOT),
            (".terragrunt-version", "1.0.6"),
            ("tags.json", ""),
            ("scripts/check.sh", ""),
            ("live/env.hcl", "locals { module = \"app\" }\n"),
            ("live/env.tfvars", ""),
            ("live/secrets.yaml", ""),
            ("live/sizes/small.tpl", ""),
            ("modules/app/main.tf", &call("../child")),
            ("modules/app/users.tf", "locals {\n  users = file(\"../users.json\")\n}\n"),
            ("modules/child/main.tf", ""),
            ("modules/users.json", ""),
        ],
        &[
            ("live/db/terragrunt.hcl", ""),
            ("live/other.hcl", ""),
            ("live/sizes/README.md", ""),
            ("modules/db/main.tf", ""),
            ("scripts/other.sh", ""),
        ],
    );
}

#[test]
fn a_partly_computed_source_is_every_module_that_it_can_be() {
    assert_inputs(
        &spec("app"),
        &[
            ("app/terragrunt.hcl", "terraform { source = \"../modules/${get_env(\"KIND\")}\" }\n"),
            ("modules/a/main.tf", &call("../../child")),
            ("child/main.tf", ""),
        ],
        &[("other/main.tf", "")],
    );
}

#[test]
fn a_wholly_unknown_path_or_an_unreadable_file_is_the_whole_repository() {
    for unit in ["a = file(get_env(\"PATH\"))\n", "terraform { source = run_cmd(\"x\") }\n", "a = = 1\n"] {
        assert_inputs(&spec("app"), &[("app/terragrunt.hcl", unit), ("other/file", "")], &[]);
    }
}

#[test]
fn a_path_that_a_unit_passes_to_its_module_is_an_input() {
    let unit = r#"
terraform {
  extra_arguments "env" {
    env_vars = { TF_VAR_key = "${get_repo_root()}/cfg/key.pub" }
  }
}
inputs = {
  file   = "${get_repo_root()}/cfg/my file.txt"
  nested = [{ code = "${get_terragrunt_dir()}/../../lambda" }]
  policy = "../policies/${get_env("NAME")}.json"
  data   = file("../../cfg/large.json")
  labels = [get_repo_root(), dirname(get_terragrunt_dir()), "../", "cfg/other.txt"]
}
"#;
    assert_inputs(
        &spec("live/app"),
        &[
            ("live/app/terragrunt.hcl", unit),
            ("cfg/key.pub", ""),
            ("cfg/large.json", "too large"),
            ("cfg/my file.txt", ""),
            ("lambda/src/main.py", ""),
            ("live/policies/read.json", ""),
        ],
        &[("cfg/other.txt", ""), ("live/db/terragrunt.hcl", ""), ("live/policies/README.md", "")],
    );
}

#[test]
fn the_modules_and_files_of_generated_code_are_inputs() {
    let unit = r#"
terraform { source = "../../modules//app" }
generate "inline" {
  path     = "inline.tf"
  contents = <<EOT
module "child" {
  source = "../child"
  region = "${get_env("REGION", "eu")}"
  users  = file("$${path.module}/../users.json")
}
EOT
}
generate "copied" {
  path     = "copied.tf"
  contents = file("../copied.tpl")
}
"#;
    assert_inputs(
        &spec("live/app"),
        &[
            ("live/app/terragrunt.hcl", unit),
            ("live/copied.tpl", &call("../copied")),
            ("modules/app/main.tf", ""),
            ("modules/child/main.tf", &call("../grandchild")),
            ("modules/copied/main.tf", ""),
            ("modules/grandchild/main.tf", ""),
            ("modules/users.json", ""),
        ],
        &[("modules/db/main.tf", "")],
    );
}

#[test]
fn extra_atlantis_dependencies_are_inputs() {
    let unit = "locals {\n extra_atlantis_dependencies = [\"../common/*.txt\"]\n}\n";
    assert_inputs(
        &spec("app"),
        &[("app/terragrunt.hcl", unit), ("common/ami.txt", "")],
        &[("common/a.md", "")],
    );
}

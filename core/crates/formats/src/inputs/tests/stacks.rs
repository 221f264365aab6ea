//! The inputs of the units that Terragrunt stacks generate.

use super::{assert_inputs, fingerprint, spec, tree};

const STACK_FILE: &str = "live/terragrunt.stack.hcl";
const STACK: &str = r#"
locals { env = read_terragrunt_config("env.hcl") }
stack "shop" {
  source = "../catalog//shop"
  path   = "shop"
  values = { engine = local.env.locals.engine }
}
unit "flat" {
  source                  = "../catalog/flat"
  path                    = "flat"
  no_dot_terragrunt_stack = true
}
stack "remote" {
  source = "git::https://git.example.com/catalog.git//web?ref=${get_env("REF", "v1")}"
  path   = "remote"
}
"#;
const NESTED: &str = r#"
unit "db" {
  source = "${get_repo_root()}/catalog/db"
  path   = "db"
  values = { module = values.engine }
}
"#;
const UNIT: &str = r#"
include "root" { path = find_in_parent_folders("root.hcl") }
locals { own = read_terragrunt_config("own.hcl") }
terraform { source = "${get_repo_root()}/${local.own.locals.directory}//${values.module}" }
"#;

#[test]
fn a_generated_unit_has_its_stack_files_its_template_and_what_they_read() {
    assert_inputs(
        &spec("live/.terragrunt-stack/shop/.terragrunt-stack/db"),
        &[
            (STACK_FILE, STACK),
            ("live/env.hcl", "locals { engine = \"pg\" }\n"),
            ("live/root.hcl", ""),
            ("catalog/shop/terragrunt.stack.hcl", NESTED),
            ("catalog/db/terragrunt.hcl", UNIT),
            ("catalog/db/own.hcl", "locals { directory = \"modules\" }\n"),
            ("catalog/db/.terraform.lock.hcl", ""),
            ("modules/pg/main.tf", ""),
        ],
        &[("catalog/flat/terragrunt.hcl", ""), ("catalog/root.hcl", ""), ("modules/mysql/main.tf", "")],
    );
}

#[test]
fn a_stack_file_is_an_input_only_of_the_directories_that_it_generates() {
    let flat = [(STACK_FILE, STACK), ("catalog/flat/terragrunt.hcl", ""), ("live/flat/a.auto.tfvars", "")];
    let plain = [("live/plain/terragrunt.hcl", "")];
    assert_inputs(&spec("live/flat"), &flat, &plain);
    assert_inputs(&spec("live/plain"), &plain, &flat);
}

#[test]
fn a_remote_template_may_read_anything_but_other_stack_files() {
    assert_inputs(
        &spec("live/.terragrunt-stack/remote/.terragrunt-stack/any"),
        &[(STACK_FILE, STACK), ("a.hcl", ""), ("modules/web/main.tf", "")],
        &[("dev/terragrunt.stack.hcl", "")],
    );
}

#[test]
fn a_unit_is_missing_only_if_its_stack_certainly_lacks_it() {
    let recursive = "stack \"s\" {\nsource = \".\"\npath = \".\"\nno_dot_terragrunt_stack = true\n}\n";
    let computed = NESTED.replace("= \"db\"", "= get_env(\"NAME\")");
    for (stack, exists) in
        [(NESTED, false), ("", false), ("unit {", true), (&computed, true), (recursive, true)]
    {
        let tree = tree(&[(STACK_FILE, stack), ("live/.terragrunt-stack/committed/terragrunt.hcl", "")]);
        for unit in ["live/.terragrunt-stack/committed", "live/.terragrunt-stack/other"] {
            assert_eq!(fingerprint(&tree, &spec(unit)).is_some(), exists, "{unit} of {stack}");
        }
    }
}

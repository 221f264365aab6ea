//! What stacks need, from their files and from what the business unit supplies.

use serde_json::{Value, json};

use super::{Choices, Supplies, assess};
use crate::targets::discovery::rules::Survey;
use crate::targets::discovery::tree::Tree;
use crate::targets::discovery::{Candidate, contradicts, listing};

const ACCOUNT: &str = "111111111111";
const PROVIDER: &str = r#"
variable "account" {}
variable "region" { default = "us-east-1" }
locals { roles = { main = "arn:aws:iam::${var.account}:role/deploy" } }
provider "aws" {
  region = var.region
  assume_role { role_arn = local.roles["main"] }
}
"#;

fn assessed(files: &[(&str, &str)], supplies: &Supplies, choices: &Choices) -> Vec<Candidate> {
    let mut tree = Tree::default();
    for (path, text) in files {
        tree.paths.insert((*path).to_owned());
        tree.contents.insert((*path).to_owned(), Ok(text.as_bytes().to_vec()));
    }
    let survey = Survey::new(&tree, "infra");
    let mut candidates = listing::list(&survey, &tree, None, "main", &[]).candidates;
    assess((&survey, &tree), (&[], supplies), choices, &mut candidates);
    candidates
}

/// The command of each need of one kind, or its summary after `?` if it is undetermined.
fn needs(files: &[(&str, &str)], supplies: &Supplies, kind: &str) -> Vec<String> {
    let needs = assessed(files, supplies, &Choices::default()).remove(0).readiness.needs.into_iter();
    let needs = needs.filter(|need| need.kind == kind);
    needs.map(|need| need.command.unwrap_or(format!("? {}", need.summary))).collect()
}

#[test]
fn a_variable_is_needed_unless_something_sets_it() {
    let code = "variable \"a\" {}\nvariable \"b\" {}\nvariable \"c\" {}\nvariable \"d\" { default = null }\n\
                variable \"list\" { type = list(string) }\nvariable \"token\" { sensitive = true }\n";
    let mut supplies = Supplies::default();
    supplies.variables.entry(None).or_default().terraform.insert("c".into());
    let mut files = vec![
        ("app/main.tf", code),
        ("app/terraform.tfvars", "a = 1\n"),
        ("app/x.auto.tfvars.json", r#"{"b": []}"#),
    ];
    assert_eq!(
        needs(&files, &supplies, "variable"),
        [
            "plumb var set list VALUE --hcl --workspace app",
            "plumb var set token --secret --value-stdin --workspace app"
        ]
    );

    files[1].1 = "a = ";
    assert_eq!(
        needs(&files, &supplies, "variable"),
        ["? whether values for a, list, token come from terraform.tfvars, which could not be read"]
    );
}

#[test]
fn the_command_for_a_credential_stores_a_secret() {
    let files = [("app/main.tf", "variable \"db_password\" {}\n")];
    assert_eq!(
        needs(&files, &Supplies::default(), "variable"),
        ["plumb var set db_password --secret --value-stdin --workspace app"]
    );
}

#[test]
fn a_secret_file_supplies_its_variable() {
    let files = [("app/main.tf", "variable \"kubeconfig\" {}\nvariable \"ca\" {}\nvariable \"key\" {}\n")];
    let mut supplies = Supplies::default();
    let variables = supplies.variables.entry(None).or_default();
    variables.add("file:kubeconfig", false);
    variables.add("file:TF_VAR_ca", true);
    variables.add("file:key", true);
    assert_eq!(needs(&files, &supplies, "variable"), ["plumb var set key VALUE --workspace app"]);
}

#[test]
fn an_account_is_proposed_from_the_provider_and_linked_only_on_request() {
    let files = [
        ("app/main.tf", PROVIDER),
        ("app/terraform.tfvars", "account = 111111111111\nregion = \"eu-west-1\"\n"),
    ];
    let mut supplies = Supplies::default();
    supplies.aws_accounts.insert(ACCOUNT.into(), None);
    let fields = |choices: &Choices| {
        let found = json!(assessed(&files, &supplies, choices)[0]);
        Value::from_iter(["aws_account_id", "region", "proposed"].map(|name| found[name].clone()))
    };

    let proposed = json!({ "aws_account_id": ACCOUNT, "region": "eu-west-1" });
    assert_eq!(fields(&Choices::default()), json!(["global", "global", proposed]));
    assert_eq!(
        needs(&files, &supplies, "account"),
        ["plumb workspace update app --aws-account-id 111111111111"]
    );
    assert!(
        needs(&files, &Supplies::default(), "account")[0]
            .starts_with("plumb account aws create 111111111111 ")
    );
    assert_eq!(
        fields(&Choices { accept_proposed: true, ..Choices::default() }),
        json!([ACCOUNT, "eu-west-1", null])
    );
}

#[test]
fn each_profile_is_a_need_and_what_cannot_be_evaluated_is_reported() {
    let code = r#"
locals { name = local.name }
provider "aws" {
  profile = "dns"
  region  = local.name
  allowed_account_ids = ["111111111111"]
}
provider "aws" {
  alias   = "other"
  profile = md5("X")
}
provider "google" { project = "shop-1" }
"#;
    let mut supplies = Supplies::default();
    supplies.aws_accounts.insert(ACCOUNT.into(), None);
    assert_eq!(
        needs(&[("app/main.tf", code)], &supplies, "account"),
        [
            "plumb account gcp create shop-1 --name NAME --key-file FILE && plumb workspace update app --gcp-project-id shop-1",
            "plumb workspace aws-profiles app dns=111111111111",
            "? the profile of an AWS provider",
            "? the region of the AWS provider",
        ]
    );
}

#[test]
fn the_profiles_of_a_kept_backend_and_of_other_states_are_needs() {
    let block = "terraform {\n backend \"s3\" { profile = \"state\" }\n}\n";
    let remote = |profile: &str| {
        format!("remote_state {{\n backend = \"s3\"\n config = {{ profile = {profile} }}\n}}\n")
    };
    let generated = format!("generate \"b\" {{\n path = \"b.tf\"\n contents = <<EOT\n{block}EOT\n}}\n");
    let reader = "data \"terraform_remote_state\" \"net\" {\n backend = \"s3\"\n config = { profile = \"state\" }\n}\n";
    let accounts = |files: &[(&str, &str)]| needs(files, &Supplies::default(), "account");
    let link = ["plumb workspace aws-profiles app state=ID"];

    assert_eq!(accounts(&[("app/terragrunt.hcl", ""), ("app/main.tf", block)]), link);
    assert_eq!(accounts(&[("app/terragrunt.hcl", &remote("\"state\""))]), link);
    assert_eq!(accounts(&[("app/terragrunt.hcl", &generated)]), link);
    assert_eq!(accounts(&[("app/main.tf", reader)]), link);
    assert_eq!(
        accounts(&[("app/terragrunt.hcl", &remote("get_env(\"P\")"))]),
        ["? the profile of an S3 backend"]
    );
    // Plumbline replaces this backend.
    assert!(accounts(&[("app/main.tf", block)]).is_empty());
}

#[test]
fn programs_are_found_in_modules_plugins_and_hooks_without_their_arguments() {
    let root = "module \"m\" { source = \"../modules/m\" }\ndata \"external\" \"e\" { program = [\"./e.sh\"] }\n\
                provider \"kubernetes\" {\n  exec { command = \"az\" }\n}\n";
    let module = "resource \"terraform_data\" \"r\" {\n  provisioner \"local-exec\" {\n    \
                  command = \"cd ${path.module} && docker login -p hush\"\n  }\n}\n";
    let hooks = "hooks: {pre_plan: [rake all]}\n";
    let files = [("app/main.tf", root), ("app/plumbline.yaml", hooks), ("modules/m/main.tf", module)];

    let found = assessed(&files, &Supplies::default(), &Choices::default()).remove(0).readiness.needs;

    assert_eq!(
        Vec::from_iter(found.iter().filter(|need| need.kind == "program").map(|need| need.summary.as_str())),
        [
            "the programs that an external data source starts through a script or an expression",
            "an executor image with az (for an exec plugin), docker (for local-exec), rake (for a hook)",
        ]
    );
}

#[test]
fn a_unit_supplies_inputs_and_a_provider_to_its_module() {
    let unit = r#"
terraform { source = "../modules/m" }
locals { region = "eu-west-1" }
generate "provider" {
  path     = "provider.tf"
  contents = <<EOT
provider "aws" {
  region = "${local.region}"
}
EOT
}
inputs = { a = get_env("SIZE") }
"#;
    let files =
        [("app/terragrunt.hcl", unit), ("modules/m/main.tf", "variable \"a\" {}\nvariable \"b\" {}\n")];
    assert_eq!(
        needs(&files, &Supplies::default(), "variable"),
        ["plumb var set SIZE VALUE --env --workspace app", "plumb var set b VALUE --workspace app"]
    );
    let found = assessed(&files, &Supplies::default(), &Choices::default());
    assert_eq!(json!(found[0].readiness.proposed), json!({ "region": "eu-west-1" }));
}

#[test]
fn a_state_is_needed_for_a_backend_and_undetermined_without_one() {
    let state = |code| needs(&[("app/main.tf", code)], &Supplies::default(), "state");
    assert_eq!(state("terraform {\n  backend \"s3\" { key = \"a\" }\n}\n"), ["plumb workspace adopt app"]);
    assert!(state("locals {}")[0].starts_with("? whether a state exists"));
}

#[test]
fn a_rule_does_not_choose_the_environment_of_a_directory_that_names_another() {
    for (pattern, directory, environment, expected) in [
        ("*", "prod/queue", "dev", true),
        ("prod", "prod/queue", "dev", false),
        (".", "prd/queue", "production", false),
        (".", "queue", "dev", false),
    ] {
        assert_eq!(contradicts(pattern, directory, environment), expected, "{pattern} {directory}");
    }
}

#[test]
fn generated_files_are_read_from_the_repository() {
    let root = "generate \"aws\" {\n path = \"aws.tf\"\n contents = file(\"common/aws.tf\")\n}\n";
    let unit = r#"
include { path = find_in_parent_folders("root.hcl") }
generate "dns" {
  path     = "dns.tf"
  contents = templatefile(find_in_parent_folders("common/dns.tftpl"), { name = "dns" })
}
"#;
    let mut files = vec![
        ("root.hcl", root),
        ("app/terragrunt.hcl", unit),
        ("common/dns.tftpl", "provider \"aws\" {\n alias = \"dns\"\n profile = \"${name}\"\n}\n"),
        ("common/aws.tf", "provider \"aws\" { profile = \"main\" }\n"),
    ];
    assert_eq!(
        needs(&files, &Supplies::default(), "account"),
        ["plumb workspace aws-profiles app dns=ID", "plumb workspace aws-profiles app main=ID"]
    );
    files.pop();
    assert_eq!(
        needs(&files, &Supplies::default(), "account")[1],
        "? what the files of `generate` blocks need"
    );
}

#[test]
fn a_linked_aws_account_only_needs_to_be_registered() {
    let files = [("account-111111111111/eu-west-1/app/main.tf", "provider \"aws\" {}\n")];
    assert_eq!(
        needs(&files, &Supplies::default(), "account"),
        ["plumb account aws create 111111111111 --name NAME --plan-role ARN --apply-role ARN"]
    );
}

#[test]
fn a_stack_needs_a_dependency_on_each_stack_whose_state_it_reads() {
    let backend =
        |key: &str| format!("terraform {{\n backend \"s3\" {{\n bucket = \"b\"\n key = \"{key}\"\n }}\n}}\n");
    let reader = |name: &str, config: &str| {
        format!("data \"terraform_remote_state\" \"{name}\" {{\n backend = \"s3\"\n config = {config}\n}}\n")
    };
    let app = [
        backend("app"),
        "variable \"role\" {}\nvariable \"states\" { default = { vpc = { bucket = \"b\", key = \"vpc\" } } }\n".into(),
        reader("vpc", "merge(var.states.vpc, { \"assume_role\" = { role_arn = var.role } })"),
        reader("dns", "merge(var.states.vpc, { key = \"dns\" })"),
        reader("iam", "{ bucket = \"b\", key = \"iam\" }"),
        reader("computed", "{ bucket = \"b\", key = var.role }"),
        reader("foreign", "{ bucket = \"other\", key = \"vpc\" }"),
    ]
    .concat();
    let (vpc, iam) = (backend("vpc"), backend("iam") + &reader("app", "{ bucket = \"b\", key = \"app\" }"));
    let dns = "remote_state {\n backend = \"s3\"\n config = { bucket = \"b\", key = \"dns\" }\n}\n";
    let files = [
        ("app/main.tf", app.as_str()),
        ("dns/terragrunt.hcl", dns),
        ("iam/main.tf", iam.as_str()),
        ("vpc/main.tf", vpc.as_str()),
    ];

    assert_eq!(
        needs(&files, &Supplies::default(), "dependency"),
        [
            "plumb workspace git app --depends-on dns --depends-on vpc",
            "? whether it runs after iam, since each needs the other",
            "? which workspace has the state that terraform_remote_state.computed reads",
            "? which workspace has the state that terraform_remote_state.foreign reads",
        ]
    );
    assert!(assessed(&files, &Supplies::default(), &Choices::default())[0].settings.depends_on.is_empty());
}

#[test]
fn packaged_code_needs_a_build_if_it_or_its_libraries_are_missing() {
    let code = "data \"archive_file\" \"f\" {\n source_dir = \"${path.module}/src\"\n output_path = \"f.zip\"\n}\n\
                resource \"aws_lambda_function\" \"f\" { filename = \"f.zip\" }\n";
    let builds = |others: &[(&str, &str)]| {
        let files = [&[("app/main.tf", code)], others].concat();
        let needs = assessed(&files, &Supplies::default(), &Choices::default()).remove(0).readiness.needs;
        String::from_iter(needs.into_iter().filter(|need| need.kind == "build").map(|need| need.summary))
    };
    let gemfile = ("app/src/Gemfile", "");

    assert!(builds(&[]).contains("app/src is packaged, but is not in the repository"));
    assert!(builds(&[gemfile]).contains("app/src is packaged without the libraries in its Gemfile"));
    assert_eq!(builds(&[("app/src/main.rb", "")]), "");
    assert_eq!(builds(&[gemfile, ("app/src/vendor/a.rb", "")]), "");
    assert_eq!(builds(&[gemfile, ("app/plumbline.yaml", "hooks: {pre_plan: [bundle]}")]), "");
}

#[test]
fn a_need_specifies_what_to_ask_for() {
    let inputs = |code: &str| {
        let mut found = assessed(&[("app/main.tf", code)], &Supplies::default(), &Choices::default());
        json!(Vec::from_iter(found.remove(0).readiness.needs.into_iter().filter_map(|need| need.input)))
    };
    let code =
        "variable \"db_password\" {}\nterraform {\n backend \"s3\" {\n bucket = \"b\"\n key = \"k\"\n }\n}\n";
    assert_eq!(
        inputs(code),
        json!([
            { "type": "variable", "name": "db_password", "is_environment": false, "is_secret": true, "is_hcl": false },
            { "type": "state", "can_keep": true, "backend_file": null, "accounts": [{ "cloud": "aws", "account_id": null }] },
        ])
    );
    assert_eq!(inputs("terraform {\n backend \"s3\" {}\n}\n")[0]["can_keep"], false);
}

#[test]
fn the_command_for_an_unnamed_account_also_registers_it() {
    assert_eq!(
        needs(&[("app/main.tf", "provider \"aws\" {}\n")], &Supplies::default(), "account"),
        ["plumb account aws create ID --name NAME --plan-role ARN --apply-role ARN && \
          plumb workspace update app --aws-account-id ID"]
    );
}

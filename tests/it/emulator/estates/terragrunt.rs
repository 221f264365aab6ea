//! Terragrunt units, with the real Terragrunt.

use std::path::{Path, PathBuf};

use plumbline_emulator::Options;
use plumbline_test_support::executor::providers::{assert_used_newer_terraform, newer_terraform_directory};

use super::buckets::{ACCOUNT, Bucket};
use super::{Estate, installed};

pub(super) const MANAGED: &str = "--terragrunt --state-mode managed";
const PASSWORD: &str = "correct-horse-battery";
pub(super) const MODULE: &str = r#"
variable "name" {}
variable "upstream" { default = "none" }
variable "note" { default = "default" }
resource "terraform_data" "it" { input = [var.name, var.upstream, var.note] }
output "id" { value = "${var.name}-of-${var.upstream}" }
"#;
const LOCAL_SOURCE: &str = "terraform {\n  source = \"../modules//node\"\n}\n";
pub(super) const INCLUDE: &str = "include \"root\" {\n  path = find_in_parent_folders(\"root.hcl\")\n}\n";

pub(crate) fn terragrunt() -> Option<PathBuf> {
    installed("PLUMBLINE_TEST_TERRAGRUNT")
}

pub(crate) fn with(terragrunt: &Path) -> impl FnOnce(&mut Options) {
    move |options| {
        // Terragrunt's own directory also has the unpinned Terraform that its conda package depends on.
        let directory = options.cache.join("terragrunt-only");
        std::fs::create_dir_all(&directory).expect("created");
        std::os::unix::fs::symlink(terragrunt, directory.join("terragrunt")).expect("linked");
        options.tool_dirs.extend([directory, newer_terraform_directory()]);
    }
}

/// A `dependency` block with the usual mock settings, and the inputs of a unit that reads its `id`.
fn dependent(name: &str, upstream: &str, note: &str) -> String {
    format!(
        "dependency \"up\" {{\n  config_path = \"../{upstream}\"\n  mock_outputs = {{ id = \"mocked\", password = \"x\" }}\n  \
         mock_outputs_allowed_terraform_commands = [\"plan\"]\n}}\n\
         inputs = {{\n  name = \"{name}\"\n  upstream = dependency.up.outputs.id\n  note = {note}\n}}\n"
    )
}

#[tokio::test(flavor = "multi_thread")]
async fn after_a_chain_of_units_is_applied_terragrunt_itself_plans_no_changes() {
    let Some(terragrunt) = terragrunt() else { return };
    let Some(bucket) = Bucket::start().await else { return };
    let root = format!(
        "remote_state {{\nbackend = \"s3\"\ngenerate = {{ path = \"backend.tf\", if_exists = \"overwrite\" }}\n\
         config = {{\n{}}}\n}}\n",
        bucket.settings("${path_relative_to_include()}.tfstate")
    );
    let vpc = format!("{INCLUDE}{LOCAL_SOURCE}inputs = {{ name = \"vpc\", note = null }}\n");
    let db =
        [INCLUDE, LOCAL_SOURCE, &dependent("db", "vpc", "file(\"${get_repo_root()}/note.txt\")")].concat();
    let files = [
        ("root.hcl", root.as_str()),
        ("note.txt", "a note"),
        ("modules/node/main.tf", MODULE),
        ("vpc/terragrunt.hcl", &vpc),
        ("db/terragrunt.hcl", &db),
    ];
    let estate = bucket.adjusted(&files, with(&terragrunt)).await;
    estate.terminal.commit("modules", &[("node/main.tf", MODULE)]);
    let app = format!(
        "{INCLUDE}iam_role = \"arn:aws:iam::123456789012:role/deploy\"\nterraform {{\n  \
         source = \"git::{}//node?ref=master\"\n}}\n{}",
        estate.url_of("modules"),
        dependent("app", "db", "run_cmd(\"echo\", \"from a command\")")
    );
    estate.commit(&[("app/terragrunt.hcl", &app)]);

    for unit in ["vpc", "db", "app"] {
        estate.create(unit, &format!("--terragrunt {ACCOUNT}")).await;
        // Terragrunt assumes `iam_role` itself before Plumbline does.
        estate.plumb(&format!("var set AWS_ENDPOINT_URL {} --env --workspace {unit}", bucket.url), 0).await;
        estate.plumb(&format!("workspace accept-backend {unit} --start-empty"), 0).await;
        estate.apply(unit).await;
    }
    assert_used_newer_terraform(&estate.newest().await);

    // `db` calls `get_repo_root`, which needs a Git work tree.
    estate.plumb("workspace update db --uploads plan", 0).await;
    let upload = format!("run plan db --local-dir {}/db", estate.work_tree().display());
    estate.expect(&upload, 0, &["files of uncommitted code", "No changes"]).await;

    let state = bucket.find("app.tfstate").await.expect("the state is in the bucket");
    assert_eq!(state["outputs"]["id"]["value"], "app-of-db-of-vpc-of-none");
    // With changes, the exit code would be 2.
    let terraform = newer_terraform_directory().join("terraform");
    let plan = format!(
        "TG_TF_PATH='{}' '{}' plan -detailed-exitcode -no-color",
        terraform.display(),
        terragrunt.display()
    );
    for unit in ["vpc", "db", "app"] {
        let output = bucket.locally(&estate.work_tree().join(unit), &plan).await;
        assert!(output.contains("No changes"), "{output}");
    }

    // Without its own variables, the dependent would read the state of another environment.
    let mut other = bucket.find("vpc.tfstate").await.expect("the state is in the bucket");
    other["lineage"] = "other".into();
    bucket.put("other-vpc.tfstate", &other).await;
    estate.commit(&[("root.hcl", &root.replace("${path", "${get_env(\"STAGE\", \"\")}${path"))]);
    estate.plumb("workspace git db --depends-on vpc", 0).await;
    estate
        .expect(
            "run plan db --env-var STAGE=other-",
            1,
            &["another state than the one that the workspace vpc"],
        )
        .await;

    let keys = "AWS_ACCESS_KEY_ID=test AWS_SECRET_ACCESS_KEY=test AWS_EC2_METADATA_DISABLED=true";
    let (path, url) = (std::env::var("PATH").expect("a PATH"), &bucket.url);
    let adopt = format!(
        "export {keys} AWS_ENDPOINT_URL={url} CHECKPOINT_DISABLE=1 PATH=\"$PATH\":'{path}'; plumb workspace adopt vpc"
    );
    let adopted = estate.terminal.json(&adopt).await["items"][0].take();
    assert_eq!(adopted["status"], "no_changes", "{adopted}");
    assert_eq!(adopted["source"], "s3 (bucket=states, key=vpc.tfstate)");
    assert_eq!(adopted["readers"][0]["directory"], "db", "{adopted}");
    estate.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_value_of_an_ignored_file_stays_secret_in_the_units_that_read_an_output_with_it() {
    let Some(terragrunt) = terragrunt() else { return };
    let Some(bucket) = Bucket::start().await else { return };
    let root = format!(
        "remote_state {{\nbackend = \"s3\"\ngenerate = {{ path = \"backend.tf\", if_exists = \"overwrite\" }}\n\
         config = {{\n{}}}\n}}\n",
        bucket.settings("${path_relative_to_include()}.tfstate")
    );
    let db =
        "variable \"file\" {}\noutput \"id\" { value = \"db:${yamldecode(file(var.file)).password}\" }\n";
    let db_unit = [INCLUDE, "inputs = { file = \"${get_repo_root()}/secrets.yaml\" }\n"].concat();
    let app = [INCLUDE, LOCAL_SOURCE, &dependent("app", "db", "null")].concat();
    let files = [
        ("root.hcl", root.as_str()),
        ("modules/node/main.tf", MODULE),
        ("db/main.tf", db),
        ("db/terragrunt.hcl", &db_unit),
        ("app/terragrunt.hcl", &app),
    ];
    let estate = bucket.adjusted(&files, with(&terragrunt)).await;
    let file = estate.repository.root.join("secrets.yaml");
    std::fs::write(&file, format!("password: {PASSWORD}\n")).expect("written");
    for unit in ["db", "app"] {
        estate.create(unit, &format!("--terragrunt {ACCOUNT}")).await;
        estate.plumb(&format!("workspace accept-backend {unit} --start-empty"), 0).await;
    }
    estate.plumb(&format!("workspace file set db {} --as ../secrets.yaml", file.display()), 0).await;
    estate.apply("db").await;

    let mut shown = estate.apply("app").await;
    for view in ["run logs RUN", "run show RUN --json", "output app"] {
        shown += &estate.plumb(view, 0).await;
    }

    assert!(!shown.contains(PASSWORD), "{shown}");
    let state = bucket.find("app.tfstate").await.expect("the state is in the bucket");
    assert_eq!(state["outputs"]["id"]["value"], format!("app-of-db:{PASSWORD}"));
    estate.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn mock_outputs_are_labelled_in_a_plan_and_never_applied() {
    let Some(terragrunt) = terragrunt() else { return };
    let password = format!("output \"password\" {{\n  value = \"{PASSWORD}\"\n  sensitive = true\n}}\n");
    let app = [LOCAL_SOURCE, &dependent("app", "db", "dependency.up.outputs.password")].concat();
    let files = [
        ("modules/node/main.tf", MODULE),
        ("db/main.tf", MODULE),
        ("db/password.tf", &password),
        ("db/terragrunt.hcl", "inputs = { name = \"db\" }\n"),
        ("app/terragrunt.hcl", &app),
    ];
    let estate = Estate::adjusted(&files, with(&terragrunt)).await;
    estate.create("db", MANAGED).await;
    estate.create("app", MANAGED).await;
    estate.expect("run plan app", 1, &["workspace db does not share its outputs"]).await;
    estate.plumb("workspace share-state db --with app", 0).await;

    let planned = estate.expect("run plan app", 0, &["Uses mock outputs.", "for the workspace db"]).await;
    assert!(!planned.contains("plumb run promote"), "{planned}");
    estate.expect("run apply app", 1, &["the workspace db are missing", "never applied"]).await;

    estate.apply("db").await;
    let applied = estate.apply("app").await + &estate.plumb("run logs RUN", 0).await;
    assert!(applied.contains("app-of-db-of-none"), "{applied}");
    assert!(!applied.contains("mocked") && !applied.contains(PASSWORD), "{applied}");
    let upstream = async || estate.json("workspace git app").await["depends_on"].take();
    assert_eq!(upstream().await, serde_json::json!([estate.json("workspace show db").await["id"]]));

    // With mocks off, Terragrunt succeeds with the fallback.
    let unit = |setting: &str, output: &str| {
        format!(
            "{LOCAL_SOURCE}dependency \"up\" {{\n  config_path = \"../db\"\n  mock_outputs = {{ new = \"mocked\" }}\n  \
             {setting}\n}}\ninputs = {{ name = try(dependency.up.outputs.{output}, \"fallback\") }}\n"
        )
    };
    let merged = "mock_outputs_merge_strategy_with_state = \"shallow\"";
    estate.commit(&[("app/terragrunt.hcl", &unit("skip_outputs = true", "new"))]);
    estate.expect("run apply app", 1, &["only its mock_outputs supply", "never applied"]).await;
    estate.commit(&[("app/terragrunt.hcl", &unit(merged, "new"))]);
    estate.expect("run plan app", 0, &["Uses mock outputs.", "for the workspace db"]).await;
    estate.commit(&[("app/terragrunt.hcl", &unit(merged, "id"))]);
    estate.expect("run apply app", 3, &["1 to change"]).await;

    estate.commit(&[("app/terragrunt.hcl", &format!("{LOCAL_SOURCE}inputs = {{ name = \"app\" }}\n"))]);
    estate.plumb("run plan app", 0).await;
    assert_eq!(upstream().await, serde_json::json!([]));
    estate.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn hooks_run_in_their_phase_and_order_and_approvers_see_those_of_the_apply() {
    let Some(terragrunt) = terragrunt() else { return };
    let hook = |kind: &str, name: &str, command: &str| {
        format!(
            "  {kind}_hook \"{name}\" {{\n    commands = [\"{command}\"]\n    \
             execute = [\"sh\", \"-c\", \"echo ran-$TG_CTX_HOOK_NAME-$TF_VAR_name; test {name} != late\"]\n  }}\n"
        )
    };
    let hooks = [
        ("before", "early", "plan"),
        ("after", "planned", "plan"),
        ("before", "z", "apply"),
        ("before", "a", "apply"),
        ("after", "late", "apply"),
    ];
    let blocks = hooks.map(|(kind, name, command)| hook(kind, name, command)).concat();
    let unit = format!("terraform {{\n{blocks}}}\ninputs = {{ name = \"app\" }}\n");
    let files = [("app/main.tf", MODULE), ("app/terragrunt.hcl", &unit)];
    let estate = Estate::adjusted(&files, with(&terragrunt)).await;
    estate.create("app", MANAGED).await;

    estate.expect("run apply app", 3, &["hook \"z\" runs before the apply"]).await;
    let planned = estate.expect("run logs RUN", 0, &["ran-planned-app"]).await;
    assert!(!planned.contains("ran-z-"), "{planned}");
    let failure = "were applied, but the step After Apply failed: the Terragrunt hook \"late\"";
    estate.expect("approve RUN --yes", 0, &["Applied.", failure]).await;
    estate.expect("run show RUN", 0, &[failure]).await;
    let logs = estate.plumb("run logs RUN", 0).await;
    let positions = hooks.map(|(_, name, _)| logs.find(&format!("ran-{name}-")));
    assert!(positions[0].is_some() && positions.is_sorted(), "{logs}");
    estate.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_excluded_protected_or_targeted_unit_fails_instead_of_planning() {
    let Some(terragrunt) = terragrunt() else { return };
    let excluded = "exclude {\n  if = true\n  actions = [\"plan\"]\n  no_run = true\n}\n";
    let files = [("app/main.tf", MODULE), ("app/terragrunt.hcl", excluded)];
    let estate = Estate::adjusted(&files, with(&terragrunt)).await;
    estate.create("app", MANAGED).await;
    estate.expect("run plan app", 1, &["ended without planning the unit"]).await;

    let ignored = "errors {\n  ignore \"all\" {\n    ignorable_errors = [\".*\"]\n  }\n}\nterraform {\n  \
                   before_hook \"check\" {\n    commands = [\"plan\"]\n    execute = [\"cat\", \"absent\"]\n  }\n}\n";
    estate.commit(&[("app/terragrunt.hcl", ignored)]);
    estate.plumb("run plan app", 1).await;
    estate.expect("run show RUN", 0, &["the Terragrunt hook \"check\"", "cat: absent"]).await;
    estate.commit(&[("app/terragrunt.hcl", &ignored.replace("plan", "init"))]);
    estate.expect("run plan app", 1, &["its errors block ignores a failure"]).await;

    estate.commit(&[("app/terragrunt.hcl", "locals { a = 1 }\ninputs = { name = local.nope }\n")]);
    estate.expect("run plan app", 1, &["terragrunt failed: app/terragrunt.hcl:2,", "named \"nope\""]).await;
    estate.expect("run plan app --env-var TG_SOURCE=x", 1, &["TG_SOURCE is a setting of Terragrunt"]).await;
    estate.commit(&[("app/terragrunt.hcl", "engine {\n  source = \"/bin/true\"\n  meta = {}\n}\n")]);
    estate.expect("run plan app", 1, &["the unit sets engine"]).await;

    let utf16 = String::from_iter("inputs = {}\n".chars().flat_map(|character| [character, '\0']));
    estate.commit(&[("app/terragrunt.hcl", &utf16)]);
    estate
        .expect("run plan app", 1, &["terragrunt failed: app/terragrunt.hcl:1,", "Invalid character"])
        .await;

    let targeted = "prevent_destroy = true\nterraform {\n  extra_arguments \"only\" {\n    commands = [\"plan\"]\n    \
                    arguments = [\"-target=terraform_data.it\"]\n  }\n}\n";
    estate.commit(&[("app/terragrunt.hcl", targeted)]);
    estate.expect("run plan app", 1, &["passes -target to Terraform"]).await;
    estate.expect("run destroy app --branch master", 1, &["protected by the prevent_destroy flag"]).await;
    estate.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_group_is_destroyed_in_reverse_order_and_approvers_learn_of_a_newer_protection() {
    let Some(terragrunt) = terragrunt() else { return };
    let net = format!("{LOCAL_SOURCE}inputs = {{ name = \"net\" }}\n");
    let db = [LOCAL_SOURCE, &dependent("db", "net", "null")].concat();
    let files = [("modules/node/main.tf", MODULE), ("net/terragrunt.hcl", &net), ("db/terragrunt.hcl", &db)];
    let estate = Estate::adjusted(&files, with(&terragrunt)).await;
    estate.create("net", MANAGED).await;
    estate.create("db", MANAGED).await;
    estate.plumb("workspace share-state net --with db", 0).await;
    estate.apply("net").await;
    estate.apply("db").await;
    estate.commit(&[("db/terragrunt.hcl", &format!("prevent_destroy = true\n{db}"))]);

    let printed = estate.plumb("run destroy net --with-dependents", 3).await;

    let (_, order) = printed.split_once("in this order:\n").expect(&printed);
    let [first, second] =
        [0, 1].map(|at| order.lines().nth(at).expect(&printed).replace("plumb", "") + " --yes");
    let refused =
        estate.expect(&second, 1, &["the destroy of the dependent workspace db has not ended"]).await;
    assert!(!refused.contains("prevent_destroy"), "{refused}");
    estate.expect(&first, 0, &["master has since changed prevent_destroy in db/terragrunt.hcl"]).await;
    estate.plumb(&second, 0).await;

    estate.commit(&[(
        "db/terragrunt.hcl",
        &format!("exclude {{\nif = true\nactions = [\"destroy\"]\n}}\n{db}"),
    )]);
    estate.apply("net").await;
    estate.apply("db").await;
    estate
        .expect(
            "run destroy net --with-dependents",
            1,
            &["destroy that workspace by name", "plumb run cancel"],
        )
        .await;
    estate.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_admin_sets_the_build_command_and_the_version_without_a_commit() {
    let Some(terragrunt) = terragrunt() else { return };
    let files = [
        ("app/main.tf", MODULE),
        ("app/terragrunt.hcl", "inputs = { name = trimspace(file(\"built\")) }\n"),
        (".tool-versions", "terragrunt 0.77.20\n"),
    ];
    let estate = Estate::adjusted(&files, with(&terragrunt)).await;
    estate.create("app", &format!("{MANAGED} --build-command 'echo $TOKEN; echo ${{#TOKEN}} >built'")).await;
    estate
        .terminal
        .ok(&format!("printf {PASSWORD} | plumb var set TOKEN --env --secret --value-stdin -w app"))
        .await;

    let planned = estate.expect("run plan app", 0, &[&format!("{}-of-none", PASSWORD.len())]).await;
    assert!(!planned.contains(PASSWORD) && planned.contains("0.77.20, but runs use"), "{planned}");

    estate.expect("workspace update app --terragrunt-version 0.50.0", 1, &["0.78.0 or newer"]).await;
    estate.plumb("workspace update app --terragrunt-version 0.85.1", 0).await;
    estate.expect("run plan app", 1, &["The workspace specifies 0.85.1"]).await;
    estate.plumb("workspace update app --no-terragrunt --build-command false", 0).await;
    estate.expect("run plan app", 1, &["the build command \"false\""]).await;
    let cleared = estate.json("workspace update app --build-command none").await;
    assert!(
        cleared["name"] == "app"
            && cleared["build_command"].is_null()
            && cleared["terragrunt_version"].is_null(),
        "{cleared}"
    );
    estate.stop().await;
}

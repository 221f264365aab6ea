//! What the stacks of an Atlantis repository rely on: the values of a workflow, and new Terraform workspaces.

use plumbline_test_support::executor::fake_callback::FakeCallback;
use plumbline_test_support::executor::world::{ExecutorFixture, Finished};
use plumbline_test_support::server_process::ServerProcess;
use serde_json::{Value, json};

async fn run_with(world: &ExecutorFixture, settings: Value) -> Finished {
    let fake = FakeCallback::start(world.bundle.clone()).await;
    fake.told().settings = Some(settings);
    world.start_against(fake).finish().await
}

#[tokio::test]
async fn a_run_gets_the_values_of_its_commit_in_the_order_of_the_workflow() {
    let code = "variable \"a\" {}\nvariable \"b\" {}\nvariable \"c\" {}\nvariable \"d\" {}\n\
                output \"all\" { value = \"${var.a} ${var.b} ${var.c} ${var.d}\" }\n";
    let config = "version: 3\nworkflows:\n  gold:\n    plan:\n      steps:\n\
                  \x20     - env: {name: TF_VAR_a, value: env}\n\
                  \x20     - env: {name: TF_VAR_b, value: env}\n\
                  \x20     - plan: {extra_args: [-var, c=flag, -var-file, x.tfvars, -var, d=$WORKSPACE]}\n";
    let values = "b = \"file\"\nc = \"file\"\nd = \"file\"\n";
    let mut world =
        ExecutorFixture::with(&[("main.tf", code), ("atlantis.yaml", config), ("x.tfvars", values)]);
    world.bundle.terraform.var_files = vec!["x.tfvars".into()];
    let project = json!({ "name": "shop", "workspace": "default", "branch": "main", "workflow": "gold" });

    let planned = run_with(&world, json!({ "atlantis_project": project })).await;

    let logs = planned.fake.all_logs();
    assert!(logs.contains("\"env file file default\""), "{logs}");
    let applied = world.apply(&planned).await;
    assert!(applied.fake.told().apply_done, "{}", applied.fake.all_logs());
}

#[tokio::test]
async fn a_run_does_not_plan_without_values_that_it_cannot_read() {
    let world = ExecutorFixture::with(&[("main.tf", "variable \"a\" { default = 1 }\n")]);
    std::os::unix::fs::symlink("atlantis.yaml", world.repo().join("atlantis.yaml")).unwrap();
    world.commit(&[]);
    let project = json!({ "name": "shop", "workspace": "default", "branch": "main", "workflow": "gold" });

    let planned = run_with(&world, json!({ "atlantis_project": project })).await;

    let error = planned.fake.told().failed.clone().map(|failed| failed.error).unwrap_or_default();
    assert!(error.contains("atlantis.yaml"), "{}", planned.fake.all_logs());
}

#[tokio::test]
async fn a_run_names_the_values_and_var_files_of_its_project_that_it_lacks() {
    let code = "variable \"a\" { default = 1 }\nvariable \"b\" { default = 1 }\n";
    let project = json!({
        "name": "shop", "workspace": "default", "branch": "main", "workflow": "gold", "variables": ["a", "b"],
    });
    let computes = "version: 3\nworkflows: {gold: {plan: {steps: [plan: {extra_args: [-var, a=$X, -var-file, x.tfvars]}]}}}";
    for (config, expected) in [
        ("version: 3", &["lacks those of: a\n"][..]),
        (computes, &["lacks those of: a\n", "Atlantis project: x.tfvars"]),
    ] {
        let files =
            [("main.tf", code), ("atlantis.yaml", config), ("terraform.tfvars", "b = 2"), ("x.tfvars", "")];
        let planned = run_with(&ExecutorFixture::with(&files), json!({ "atlantis_project": project })).await;

        let logs = planned.fake.all_logs().replace(". ", "\n");
        assert!(expected.iter().all(|text| logs.contains(text)), "{logs}");
    }
}

#[tokio::test]
async fn only_the_apply_of_a_new_stack_creates_its_terraform_workspace() {
    let Some((_moto, url)) = ServerProcess::moto().await else { return };
    let bucket = async |method: http::Method, key: &str| {
        let authorization = "AWS4-HMAC-SHA256 Credential=test/20260101/us-east-1/s3/aws4_request, SignedHeaders=host, Signature=0";
        let client = reqwest::Client::builder().no_proxy().build().unwrap();
        let request =
            client.request(method, format!("{url}/states{key}")).header("Authorization", authorization);
        request.send().await.unwrap().text().await.unwrap()
    };
    bucket(http::Method::PUT, "").await;
    let code = format!(
        "terraform {{\nbackend \"s3\" {{\nbucket = \"states\"\nregion = \"us-east-1\"\nendpoints = {{ s3 = \"{url}\" }}\n\
         use_path_style = true\nskip_credentials_validation = true\nskip_requesting_account_id = true\n\
         skip_metadata_api_check = true\n}}\n}}\noutput \"name\" {{ value = \"in-${{terraform.workspace}}\" }}\n"
    );
    let mut world = ExecutorFixture::with(&[("main.tf", &code)]);
    world.bundle.terraform.workspace_name = Some("qa".into());
    for name in ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"] {
        world.bundle.environment.insert(name.into(), "planted-planted".into());
    }
    let settings =
        |is_new| json!({ "external": { "backend_config": ["key=app.tfstate"] }, "is_new_stack": is_new });

    let planned = run_with(&world, settings(true)).await;

    assert!(planned.fake.all_logs().contains("\"in-qa\""), "{}", planned.fake.all_logs());
    assert!(!bucket(http::Method::GET, "").await.contains("<Key>"));
    let applied = world.apply(&planned).await;
    assert!(applied.fake.told().apply_done, "{}", applied.fake.all_logs());
    assert!(bucket(http::Method::GET, "/env:/qa/app.tfstate").await.contains("in-qa"));

    // From now on, Terraform selects the workspace itself.
    let later = run_with(&world, settings(false)).await;
    assert!(later.fake.all_logs().contains("No changes"), "{}", later.fake.all_logs());
    let location = |run: &Finished| run.fake.told().external[0]["location"].clone();
    assert_eq!(location(&later), location(&planned));
}

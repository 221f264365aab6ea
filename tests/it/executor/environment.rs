//! Which programs of a run get the environment variables that users set, and which variables fail the run.

use http::{HeaderMap, StatusCode};
use plumbline_core::delivery::runs::pipeline::names;
use plumbline_core::formats::protocol::{AwsKeys, FailureKind};
use plumbline_test_support::executor::fake_tool;
use plumbline_test_support::executor::world::{ExecutorFixture, open_directory};
use plumbline_test_support::polling::eventually;

use super::credentials::aws;
use super::variables::variable;

/// A world whose `terraform` runs `first` at the start of each call.
fn with_tool(files: &[(&str, &str)], tools: &std::path::Path, first: &str) -> ExecutorFixture {
    let script = fake_tool::script_that_says(first, "1.99.0", "echo plan > \"$out\"");
    fake_tool::install(tools, "1.99.0", "terraform", &script);
    let mut world = ExecutorFixture::with(files);
    world.environment.push(("PLUMBLINE_TOOL_DIRS".into(), tools.display().to_string()));
    world.bundle.tool.version = Some("1.99.0".into());
    world
}

#[tokio::test]
async fn each_program_gets_its_share_of_the_variables_and_the_keeper_none() {
    let (signs, tools) = (open_directory(), open_directory());
    let first = format!(
        "cd {0}; env > $1.env; [ $1 = plan ] && echo $PPID > pid && mv pid keeper && \
         until [ -e go ]; do sleep 0.05; done; cd - > /dev/null",
        signs.path().display()
    );
    let files = [("main.tf", ""), ("plumbline.yaml", "hooks:\n  pre_plan: [env]\n")];
    let mut world = with_tool(&files, tools.path(), &first);
    world.environment.extend([("TZ".into(), "UTC".into()), ("GOGC".into(), "123".into())]);
    let variables = [
        ("API_TOKEN", "planted-api-token", true),
        ("RUST_LOG", "trace", false),
        ("TF_LOG", "debug", false),
        ("TF_TOKEN_registry_example_com", "planted-registry-token", true),
        ("TZ", "Asia/Tokyo", false),
    ];
    world.bundle.environment_variables =
        variables.map(|(key, value, is_secret)| variable(key, value, is_secret, false)).into();
    let found = |environment: &str| -> Vec<&str> {
        let has = |key, value| environment.split(['\n', '\0']).any(|line| line == format!("{key}={value}"));
        variables.iter().filter(|(key, value, _)| has(key, value)).map(|(key, ..)| *key).collect()
    };
    let sign = |name: &str| std::fs::read_to_string(signs.path().join(name)).unwrap();

    let running = world.start().await;
    eventually("the plan starts", || signs.path().join("keeper").exists()).await;
    let keeper = std::fs::read_to_string(format!("/proc/{}/environ", sign("keeper").trim())).unwrap();
    std::fs::write(signs.path().join("go"), "").unwrap();
    let planned = running.finish().await;

    assert!(planned.fake.told().plan_done.is_some(), "{}", planned.fake.all_logs());
    assert!(keeper.split_terminator('\0').all(|pair| pair.starts_with("FOR_CHILD_")), "{keeper}");
    assert_eq!(found(&sign("plan.env")), variables.map(|(key, ..)| key));
    assert!(!sign("plan.env").contains("FOR_CHILD_"));
    assert!(sign("plan.env").contains("GOGC=123\n"));
    assert_eq!(found(&sign("init.env")), ["TF_LOG", "TF_TOKEN_registry_example_com"]);
    for command in ["version", "show"] {
        assert_eq!(found(&sign(&format!("{command}.env"))), [""; 0], "{command}");
    }
    let hook = planned.fake.log_of(names::BEFORE_PLAN);
    assert_eq!(found(&hook), ["RUST_LOG", "TF_LOG", "TZ"]);
    assert!(!hook.contains("TOKEN"), "{hook}");
}

#[tokio::test]
async fn a_reserved_name_or_a_conflict_with_a_linked_account_fails_the_run_before_init() {
    let tools = open_directory();
    let mut world = with_tool(&[("main.tf", "")], tools.path(), "[ $1 = init ] && echo init-was-called");
    world.bundle.environment_variables = vec![variable("AWS_PROFILE", "other", false, false)];
    let unlinked = world.run().await;
    assert!(unlinked.fake.told().plan_done.is_some(), "{}", unlinked.fake.all_logs());
    assert!(unlinked.fake.all_logs().contains("init-was-called"));

    let keys = AwsKeys {
        access_key_id: "AKIA0123456789ABCDEF".into(),
        secret_access_key: "planted-planted".into(),
        session_token: None,
    };
    world.bundle.aws = Some(aws(Some(keys)));
    world.bundle.environment.insert("ARM_SUBSCRIPTION_ID".into(), "subscription".into());
    world.bundle.environment.insert("GOOGLE_PROJECT".into(), "project".into());
    for (key, reason) in [
        ("TF_CLI_ARGS_plan", "cannot be set: it adds arguments"),
        ("AWS_PROFILE", "conflicts with the AWS account"),
        ("ARM_CLIENT_SECRET", "conflicts with the Azure subscription"),
        ("GOOGLE_OAUTH_ACCESS_TOKEN", "conflicts with the GCP project"),
    ] {
        world.bundle.environment_variables = vec![variable(key, "value", false, false)];
        let refused = world.run().await;
        let failed = refused.fake.told().failed.clone().expect("a failure");
        assert_eq!(failed.kind, FailureKind::Permanent);
        assert!(failed.error.contains(&format!("{key} {reason}")), "{}", failed.error);
        assert!(!refused.fake.all_logs().contains("init-was-called"), "{key}");
    }
}

#[tokio::test]
async fn a_secret_tf_var_is_redacted_from_logs_and_plans_with_its_parts() {
    const STACK: &str = r#"
variable "login" { type = map(string) }
variable "pin" { type = number }
resource "terraform_data" "one" { input = "password: ${var.login.password}" }
"#;
    let mut world = ExecutorFixture::with(&[("main.tf", STACK)]);
    world.bundle.environment_variables = vec![
        variable("TF_VAR_login", "{ password = \"planted-in-a-map\" }", true, false),
        variable("TF_VAR_pin", "731", true, false),
    ];

    let planned = world.run().await;

    let logs = planned.fake.all_logs();
    assert!(logs.contains("password: (secret)") && !logs.contains("planted-in-a-map"), "{logs}");
    let told = planned.fake.told();
    for kind in ["plan_text", "plan_json_redacted", "plan_views"] {
        assert!(!String::from_utf8_lossy(&told.artifacts[kind]).contains("planted-in-a-map"), "{kind}");
    }
    let plan: serde_json::Value = serde_json::from_slice(&told.artifacts["plan_json_redacted"]).unwrap();
    assert_eq!(plan["variables"]["pin"]["value"], "(sensitive value)");
}

#[tokio::test]
async fn init_downloads_a_module_from_a_private_registry_with_a_tf_token_variable() {
    const TOKEN: &str = "planted-registry-token";
    let shared = open_directory();
    let module = shared.path().join("module.zip");
    let mut archive = zip::ZipWriter::new(std::fs::File::create(&module).unwrap());
    archive.start_file("main.tf", zip::write::SimpleFileOptions::default()).unwrap();
    std::io::Write::write_all(&mut archive, b"resource \"terraform_data\" \"private\" {}\n").unwrap();
    archive.finish().unwrap();
    let location = format!("file://{}", module.display());
    let registry = axum::Router::new().fallback(async move |headers: HeaderMap| {
        let is_known = headers.get("authorization").is_some_and(|value| *value == format!("Bearer {TOKEN}"));
        let status = if is_known { StatusCode::OK } else { StatusCode::UNAUTHORIZED };
        // One response serves both the list of versions and the download.
        (status, [("x-terraform-get", location)], r#"{"modules": [{"versions": [{"version": "1.0.0"}]}]}"#)
    });
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let (config, address) = (shared.path().join("cli.tfrc"), listener.local_addr().unwrap());
    tokio::spawn(async move { axum::serve(listener, registry).await });
    // Replaces service discovery, which needs TLS.
    let host = format!(
        "host \"registry.invalid\" {{\n  services = {{ \"modules.v1\" = \"http://{address}/\" }}\n}}\n"
    );
    std::fs::write(&config, host).unwrap();
    let mut world =
        ExecutorFixture::with(&[("main.tf", "module \"m\" { source = \"registry.invalid/a/b/c\" }\n")]);
    world.environment.push(("PLUMBLINE_CLI_CONFIG".into(), config.display().to_string()));

    let refused = world.run().await.fake.log_of(names::INIT);
    assert!(refused.contains("401"), "{refused}");
    world.bundle.environment_variables = vec![variable("TF_TOKEN_registry_invalid", TOKEN, true, false)];
    let logs = world.run().await.fake.all_logs();
    assert!(logs.contains("module.m.terraform_data.private will be created"), "{logs}");
}

#[tokio::test]
async fn a_var_file_overrides_a_tf_var_in_the_plan_and_in_the_apply() {
    let stack = "variable \"size\" {}\nresource \"terraform_data\" \"one\" { input = var.size }\n";
    let mut world = ExecutorFixture::with(&[("main.tf", stack), ("prod.tfvars", "size = \"large\"\n")]);
    world.bundle.terraform.var_files = vec!["prod.tfvars".into()];
    world.bundle.environment_variables = vec![variable("TF_VAR_size", "small", false, false)];

    let applied = world.apply(&world.run().await).await;

    let logs = applied.fake.all_logs();
    assert!(applied.fake.told().apply_done && !logs.contains("Ignoring variable"), "{logs}");
    assert!(String::from_utf8_lossy(applied.fake.told().states.last().unwrap()).contains("large"));
}

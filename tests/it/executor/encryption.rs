//! OpenTofu's state and plan encryption, with the real OpenTofu.

use std::path::PathBuf;

use plumbline_core::formats::protocol::AwsKeys;
use plumbline_test_support::executor::world::{ExecutorFixture, Finished};

use super::credentials::aws;
use super::variables::variable;

const STACK: &str = include_str!("../../fixtures/cases/encrypted-state/main.tf");
const PLAIN: &str = "resource \"terraform_data\" \"item\" { input = \"one\" }\n";
const PASSPHRASE: &str = "correct-horse-battery-staple";
/// A sensitive value that only the state knows, and a resource that shows it.
const SENSITIVE: &str = r#"
output "token" {
  value     = "q7Zk29XwLm40PbT5rN8v"
  sensitive = true
}
resource "terraform_data" "shown" { input = "q7Zk29XwLm40PbT5rN8v" }
"#;
/// Gives its key only to a caller with the run's AWS credentials, as KMS does.
const KEY_SERVICE: &str = r#"
[ "$AWS_ACCESS_KEY_ID" = AKIA0123456789ABCDEF ] || exit 1
echo '{"magic":"OpenTofu-External-Key-Provider","version":1}'
key='"MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY="'
[ "$(cat)" = null ] || also=",\"decryption_key\":$key"
echo "{\"keys\":{\"encryption_key\":$key$also},\"meta\":{\"external_data\":{\"id\":\"1\"}}}"
"#;

pub(super) fn with_tofu(files: &[(&str, &str)]) -> Option<ExecutorFixture> {
    let Some(tofu) = std::env::var_os("PLUMBLINE_TEST_TOFU").map(PathBuf::from) else {
        eprintln!("SKIP: PLUMBLINE_TEST_TOFU is not set; `make test-e2e` sets it");
        return None;
    };
    let mut world = ExecutorFixture::with(files);
    world.bundle.tool.name = "tofu".into();
    world.environment.push(("PLUMBLINE_TOOL_DIRS".into(), tofu.parent().unwrap().display().to_string()));
    Some(world)
}

fn enforced(provider: &str, settings: &str) -> String {
    let target = "{\n method = method.aes_gcm.main\n enforced = true\n}";
    format!(
        "key_provider \"{provider}\" \"main\" {{ {settings} }}\n\
         method \"aes_gcm\" \"main\" {{ keys = key_provider.{provider}.main }}\nstate {target}\nplan {target}\n"
    )
}

/// Plans and applies, and requires an encrypted plan and state.
async fn apply_encrypted(world: &ExecutorFixture) -> Finished {
    let planned = world.run().await;
    let logs = planned.fake.all_logs();
    assert!(planned.fake.told().plan_done.is_some(), "{logs}");
    let fake = world.approve(&planned);
    fake.bundle.lock().unwrap().tool.name = "tofu".into();
    let applied = world.start_against(fake).finish().await;
    let logs = logs + &applied.fake.all_logs();
    assert!(!logs.contains(PASSPHRASE), "{logs}");
    let told = applied.fake.told();
    assert!(told.apply_done && told.artifacts.contains_key("outputs"), "{logs}");
    for stored in [&told.artifacts["plan_file"], told.states.last().unwrap()] {
        assert!(String::from_utf8_lossy(stored).contains("encrypted_data"));
    }
    drop(told);
    applied
}

#[tokio::test]
async fn a_secret_variable_decrypts_and_the_sensitive_values_of_the_state_are_redacted() {
    let Some(mut world) = with_tofu(&[("main.tf", STACK), ("more.tf", SENSITIVE)]) else { return };
    world.secret("passphrase", PASSPHRASE);
    let applied = apply_encrypted(&world).await;

    world.commit(&[("more.tf", "")]);
    let logs = world.run_on_state_of(&applied).await.fake.all_logs();

    assert!(logs.contains("1 to destroy") && !logs.contains("q7Zk29XwLm40PbT5rN8v"), "{logs}");
}

#[tokio::test]
async fn the_passphrase_or_the_whole_configuration_can_be_an_environment_variable() {
    let configuration =
        enforced("pbkdf2", &format!("\npassphrase = \"{PASSPHRASE}\"\niterations = 200000\n"));
    for (stack, key, value) in
        [(STACK, "TF_VAR_passphrase", PASSPHRASE), (PLAIN, "TF_ENCRYPTION", &*configuration)]
    {
        let Some(mut world) = with_tofu(&[("main.tf", stack)]) else { return };
        world.bundle.environment_variables.push(variable(key, value, true, false));
        apply_encrypted(&world).await;
    }
}

#[tokio::test]
async fn a_key_provider_gets_the_cloud_credentials() {
    let block = enforced("external", r#"command = ["/bin/sh", "key.sh"]"#);
    let stack = format!("terraform {{\nencryption {{\n{block}}}\n}}\n{PLAIN}");
    let Some(mut world) = with_tofu(&[("main.tf", &stack), ("key.sh", KEY_SERVICE)]) else { return };
    let (access_key_id, secret_access_key) = ("AKIA0123456789ABCDEF".into(), "hunter2+hunter2".into());
    world.bundle.aws = Some(aws(Some(AwsKeys { access_key_id, secret_access_key, session_token: None })));

    apply_encrypted(&world).await;
}

#[tokio::test]
async fn a_plan_with_terraform_warns_that_it_ignores_tf_encryption() {
    let mut world = ExecutorFixture::with(&[("main.tf", PLAIN)]);
    world.bundle.environment_variables.push(variable("TF_ENCRYPTION", "state {}", false, false));

    let logs = world.run().await.fake.all_logs();

    assert!(logs.contains("the state and the plan are not encrypted"), "{logs}");
}

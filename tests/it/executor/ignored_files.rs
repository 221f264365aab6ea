//! Files that runs get at their paths, although Git does not have them.

use std::io::Read as _;

use plumbline_core::formats::variables::ignored_files::IgnoredFile;
use plumbline_test_support::executor::world::{ExecutorFixture, Finished, open_directory};

use super::variables::variable;

const TOKEN: &str = "q7Zk29XwLm40PbT5rN8vHc31";
const SALT: &str = "Zx81kQp0Lw55nVb7Ty32Hd96";
const SIZED: &str = "variable \"size\" {}\nresource \"terraform_data\" \"one\" { input = var.size }\n";

fn store(world: &mut ExecutorFixture, path: &str, content: &str, public_keys: &[&str]) {
    let public_keys = public_keys.iter().map(|key| (*key).to_owned()).collect();
    let (key, value) = IgnoredFile { path: path.into(), content: content.into(), public_keys }.variable();
    world.secret(&key, &value);
}

fn failure(finished: &Finished) -> String {
    finished.fake.told().failed.clone().map(|failed| failed.error).unwrap_or_default()
}

#[tokio::test]
async fn terraform_gets_the_files_but_no_hook_log_or_archive_does() {
    let signs = open_directory();
    let stack = format!(
        r#"
variable "token" {{}}
variable "region" {{}}
resource "terraform_data" "one" {{
  input = [var.token, var.region]
  provisioner "local-exec" {{
    command = "echo ${{var.token}} ${{var.region}} $(cat ../secrets.yaml) | tee {}/seen"
  }}
}}
"#,
        signs.path().display()
    );
    let absent = "[test ! -e terraform.tfvars -a ! -e ../secrets.yaml]";
    let hooks = format!("hooks: {{ pre_plan: {absent}, post_plan: {absent}, pre_apply: {absent} }}");
    let mut world = ExecutorFixture::with(&[("app/main.tf", &stack), ("app/plumbline.yaml", &hooks)]);
    world.bundle.source.working_dir = "app".into();
    let values = format!("token = \"{TOKEN}\"\nregion = \"north-by-northwest\"\n");
    store(&mut world, "terraform.tfvars", &values, &["region"]);
    store(&mut world, "../secrets.yaml", &format!("salt: {SALT}\n"), &[]);

    let planned = world.run().await;
    let mut logs = planned.fake.all_logs();
    assert!(planned.fake.told().plan_done.is_some(), "{logs}");
    let applied = world.apply(&planned).await;

    logs += &applied.fake.all_logs();
    assert!(
        applied.fake.told().apply_done && logs.contains("(secret) north-by-northwest salt: (secret)"),
        "{logs}"
    );
    let seen = std::fs::read_to_string(signs.path().join("seen")).unwrap();
    assert_eq!(seen, format!("{TOKEN} north-by-northwest salt: {SALT}\n"));
    let (archive, mut unpacked) = (applied.fake.told().artifacts["working_directory"].clone(), Vec::new());
    flate2::read::GzDecoder::new(&archive[..]).read_to_end(&mut unpacked).unwrap();
    for shown in [logs.as_str(), &String::from_utf8_lossy(&unpacked)] {
        assert!(!shown.contains(TOKEN) && !shown.contains(SALT));
    }
}

#[tokio::test]
async fn a_file_is_written_neither_over_a_committed_one_nor_through_a_link() {
    for (path, error) in [("main.tf", "main.tf is committed"), ("link/key.pem", "link is a link")] {
        let mut world = ExecutorFixture::with(&[("main.tf", ""), ("public/index.html", "")]);
        std::os::unix::fs::symlink("public", world.repo().join("link")).unwrap();
        world.commit(&[]);
        store(&mut world, path, "", &[]);
        let failed = failure(&world.run().await);
        assert!(failed.contains(error), "{path}: {failed}");
    }
}

#[tokio::test]
async fn a_committed_file_overrides_an_ignored_one_as_on_a_laptop_and_a_variable_that_hides_it_is_named() {
    let mut world =
        ExecutorFixture::with(&[("main.tf", SIZED), ("size.auto.tfvars", "size = \"committed\"")]);
    store(&mut world, "terraform.tfvars", "size = \"ignored\"", &["size"]);
    let logs = world.run().await.fake.all_logs();
    assert!(logs.contains("\"committed\"") && !logs.contains("Stored variables override"), "{logs}");

    world.bundle.variables.push(variable("size", "stored", false, false));
    let logs = world.run().await.fake.all_logs();
    assert!(logs.contains("Stored variables override other values: size in size.auto.tfvars"), "{logs}");
}

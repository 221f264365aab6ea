//! Variables whose value is a file.

use std::io::Read as _;
use std::path::Path;

use plumbline_core::formats::digest::Sha256Digest;
use plumbline_core::formats::variables::files;
use plumbline_test_support::executor::world::{ExecutorFixture, open_directory};

use super::variables::variable;

const TOKEN: &str = "q7Zk29XwLm40PbT5rN8vHc31";
const BINARY: &[u8] = &[0x30, 0x82, 0, 0xff, b'\r', b'\n', 0xfe];

#[tokio::test]
async fn plan_and_apply_get_the_same_path_to_every_byte_and_nothing_keeps_or_shows_the_content() {
    let signs = open_directory();
    let (seen, digest) = (signs.path().display(), Sha256Digest::of(BINARY));
    let stack = format!(
        r#"
variable "key" {{}}
resource "terraform_data" "one" {{
  input = var.key
  lifecycle {{
    precondition {{
      condition     = filesha256(var.key) == "{digest}"
      error_message = "The key differs."
    }}
  }}
  provisioner "local-exec" {{
    command = "cat $KUBECONFIG ${{self.input}} > {seen}/both; printf %s $KUBECONFIG > {seen}/path; cat $KUBECONFIG"
  }}
}}
"#
    );
    let kubeconfig = format!("\u{feff}users:\r\n- user:\r\n    token: {TOKEN}\r\n");
    let mut world = ExecutorFixture::with(&[("main.tf", &stack)]);
    world.secret("file:key", &files::encode(BINARY));
    let value = files::encode(kubeconfig.as_bytes());
    world.bundle.environment_variables.push(variable("file:KUBECONFIG", &value, true, false));

    let planned = world.run().await;
    assert!(planned.fake.told().plan_done.is_some(), "{}", planned.fake.all_logs());
    let applied = world.apply(&planned).await;

    let logs = applied.fake.all_logs();
    assert!(applied.fake.told().apply_done && logs.contains("(secret)") && !logs.contains(TOKEN), "{logs}");
    assert_eq!(std::fs::read(signs.path().join("both")).unwrap(), [kubeconfig.as_bytes(), BINARY].concat());
    let path = std::fs::read_to_string(signs.path().join("path")).unwrap();
    assert!(!Path::new(&path).parent().unwrap().exists(), "{path}");
    let (archive, mut unpacked) = (applied.fake.told().artifacts["working_directory"].clone(), Vec::new());
    flate2::read::GzDecoder::new(&archive[..]).read_to_end(&mut unpacked).unwrap();
    assert!(!String::from_utf8_lossy(&unpacked).contains(TOKEN));
}

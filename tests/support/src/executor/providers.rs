//! A provider that is published in a signed registry.

use std::os::unix::fs::PermissionsExt as _;
use std::path::PathBuf;

use plumbline_core::formats::digest::Sha256Digest;
use plumbline_tests::registry::{Registry, program_in};

use super::world::ExecutorFixture;

/// A provider and a module of the registry.
pub const STACK: &str = r#"
terraform {
  required_providers {
    archive = { source = "acme/archive" }
  }
}
module "stack" {
  source  = "acme/stack/null"
  version = "1.0.0"
}
"#;

/// The directory of the newest Terraform that the tests install.
pub fn newer_terraform_directory() -> PathBuf {
    let program = std::env::var_os("PLUMBLINE_TEST_NEWER_TERRAFORM");
    PathBuf::from(program.expect("`make test-e2e` sets PLUMBLINE_TEST_NEWER_TERRAFORM")).with_file_name("")
}

/// A mirror with `hashicorp/local` under the default registries of both tools. `None` if the provider is not installed.
pub fn local_provider_mirror() -> Option<tempfile::TempDir> {
    let Some(installed) = std::env::var_os("PLUMBLINE_TEST_LOCAL_PROVIDER").map(PathBuf::from) else {
        eprintln!("SKIP: PLUMBLINE_TEST_LOCAL_PROVIDER is not set; `make test-e2e` sets it");
        return None;
    };
    let mirror =
        tempfile::Builder::new().permissions(std::fs::Permissions::from_mode(0o755)).tempdir().unwrap();
    for host in ["registry.terraform.io", "registry.opentofu.org"] {
        let paths = [installed.join("registry.terraform.io"), mirror.path().join(host)];
        assert!(std::process::Command::new("cp").arg("-RL").args(paths).status().unwrap().success());
    }
    Some(mirror)
}

/// Requires that a run used the Terraform of [`newer_terraform_directory`].
pub fn assert_used_newer_terraform(run: &serde_json::Value) {
    let version = run["tool_version"].as_str().expect("the run has a tool version");
    assert!(version.starts_with("1.15."), "the run used Terraform {version}");
}

/// A registry with the provider of [`STACK`].
pub struct Published {
    pub registry: Registry,
    pub sha256: Sha256Digest,
    pub size_bytes: u64,
    pub program: PathBuf,
}

impl Published {
    /// `None` if the provider is not installed.
    pub async fn start() -> Option<Self> {
        let Some(mirror) = std::env::var_os("PLUMBLINE_TEST_ARCHIVE_PROVIDER") else {
            eprintln!("SKIP: PLUMBLINE_TEST_ARCHIVE_PROVIDER is not set; `make test-e2e` sets it");
            return None;
        };
        let (registry, program) =
            (Registry::start(None).await.unwrap(), program_in(mirror.as_ref()).unwrap());
        let sha256 = registry.publish("archive", &program, 0).unwrap();
        let size_bytes = registry.file("archive.zip").metadata().unwrap().len();
        Some(Self { registry, sha256, size_bytes, program })
    }

    /// Changes the checksum file after it was signed. The provider's own checksum stays valid.
    pub fn break_signature(&self) {
        let sums = format!("{0}  archive.zip\n{0}  other.zip\n", self.sha256);
        std::fs::write(self.registry.file("archive.sums"), sums).unwrap();
    }

    pub fn world(&self) -> ExecutorFixture {
        let mut world = ExecutorFixture::with(&[("main.tf", STACK)]);
        world.environment.push(("PLUMBLINE_TERRAFORM_REGISTRY".into(), self.registry.url.clone()));
        world
            .environment
            .push(("PLUMBLINE_TOOL_DIRS".into(), newer_terraform_directory().display().to_string()));
        world
    }
}

//! The real executor and terraform with a provider of our own (`tests/provider`): what no built-in resource does.

mod drift;
mod half_way;
mod hostile;
mod huge;
mod installation;
mod sensitive;
mod slow;

use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;

use plumbline_test_support::executor::world::ExecutorFixture;

const HEADER: &str = r#"
terraform {
  required_providers {
    plumbtest = { source = "plumbline.test/plumbline/plumbtest" }
  }
}
"#;

/// A mirror with our provider, where every user can read it.
struct Mirror(tempfile::TempDir);

impl Mirror {
    /// `None` where the provider cannot be built: the test prints that it skips.
    fn find() -> Option<Self> {
        let target = plumbline_tests::bin("executor-task");
        let built = target.parent().and_then(Path::parent).unwrap().join("provider/mirror");
        if !built.is_dir() {
            eprintln!("SKIP: the test provider is not built; `make test-e2e` builds it");
            return None;
        }
        let copy = tempfile::tempdir().unwrap();
        let copied = Command::new("cp").arg("-r").arg(built.join(".")).arg(copy.path()).status().unwrap();
        assert!(copied.success());
        std::fs::set_permissions(copy.path(), std::fs::Permissions::from_mode(0o755)).unwrap();
        Some(Self(copy))
    }

    fn path(&self) -> &Path {
        self.0.path()
    }
}

/// A stack that uses our provider.
fn stack(text: &str) -> String {
    format!("{HEADER}{text}")
}

/// A repository with this stack, whose executors install from the mirror.
fn world(mirror: &Mirror, main: &str) -> ExecutorFixture {
    let mut world = ExecutorFixture::with(&[("main.tf", &stack(main))]);
    world.environment.push(("PLUMBLINE_PROVIDER_MIRROR".into(), mirror.path().display().to_string()));
    world
}

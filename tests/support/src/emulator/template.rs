//! An initialised emulator directory that tests copy, because `initdb` and the migrations take longer than most tests.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use plumbline_emulator::{Emulator, Options};

use super::program::programs;

/// A directory that `make test` creates for one run. Without it, every emulator initialises its own database.
const DIRECTORY_VARIABLE: &str = "PLUMBLINE_TEST_SHARED";
/// The database and the secrets that it depends on.
const COPIED: [&str; 4] = ["postgres", "postgres-password", "root-key", "admin-password"];

/// `Options::scratch` for a directory whose database is already migrated. Not for tests of the first start.
pub async fn initialised(home: impl Into<PathBuf>) -> Options {
    // Wake-ups start nearly all work, and an idle sweep costs as much as several requests.
    let options = Options { sweep_interval: Duration::from_secs(10), ..Options::scratch(home, programs()) };
    initialise(&options.directory).await;
    options
}

/// Gives an emulator's directory a migrated database, unless the test has already put one of its files there.
pub async fn initialise(home: &Path) {
    if COPIED.iter().any(|name| home.join(name).exists()) {
        return;
    }
    if let Some(shared) = std::env::var_os(DIRECTORY_VARIABLE) {
        let template = template(shared.as_ref()).await;
        std::fs::create_dir_all(home).unwrap();
        let mut copy = Command::new("cp");
        copy.arg("-a").args(COPIED.map(|name| template.join(name))).arg(home);
        assert!(copy.status().unwrap().success());
    }
}

async fn template(shared: &Path) -> PathBuf {
    let (template, ready) = (shared.join("emulator"), shared.join("emulator.ready"));
    let lock = std::fs::File::create(shared.join("emulator.lock")).unwrap();
    let _lock = tokio::task::spawn_blocking(move || lock.lock().map(|()| lock)).await.unwrap().unwrap();
    if !ready.exists() {
        Emulator::start(Options::scratch(&template, programs())).await.unwrap().stop().await.unwrap();
        std::fs::write(ready, "").unwrap();
    }
    template
}

//! Running the real `terraform`.

use std::process::Stdio;

use tokio::process::Command;

/// Whether there is a terraform; if not, it is said why a test does nothing.
pub async fn is_there() -> bool {
    let found =
        Command::new("terraform").arg("version").stdout(Stdio::null()).stderr(Stdio::null()).status().await;
    let is_there = found.is_ok_and(|status| status.success());
    if !is_there {
        eprintln!("SKIP: terraform was not found on the PATH");
    }
    is_there
}

pub const APPLY: [&str; 4] = ["apply", "-auto-approve", "-input=false", "-no-color"];

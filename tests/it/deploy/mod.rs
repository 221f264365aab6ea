//! Tests that need a Docker engine, a Kubernetes API server or a deployment. They run only when a filter names them, and
//! fail without their settings.

mod cloud_block;
mod docker_launcher;
mod kubernetes_launcher;

use std::process::Command;

fn setting(name: &str) -> String {
    std::env::var(name).unwrap_or_else(|_| panic!("this test needs {name}"))
}

/// The trimmed standard output of a command, or its standard error if it failed.
fn output(command: &mut Command) -> Result<String, String> {
    let output = command.output().map_err(|error| format!("{command:?}: {error}"))?;
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).trim().to_owned();
    if output.status.success() { Ok(text(&output.stdout)) } else { Err(text(&output.stderr)) }
}

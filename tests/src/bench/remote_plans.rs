//! `terraform plan` with a `cloud` block, against `plumb run plan` of the same code.
//!
//! Both are timed from the command's start to the run's end, so the wait for either client's next poll does not count.

use std::path::Path;

use anyhow::Context as _;
use chrono::{DateTime, Utc};
use plumbline_core::platform::db::Query as _;
use serde_json::{Value, json};

use crate::harness::{Report, median};
use crate::plan_runs::{RESOURCES, Shell};
use crate::server::Server;

const ROUNDS: usize = 9;
/// Terraform sleeps this long after its upload, before it creates the run.
const UPLOAD_POLL_SECONDS: f64 = 0.5;
const UNTIL_RUN_ENDED: &str =
    "SELECT extract(epoch FROM max(completed_at) - $1::timestamptz)::float8 FROM runs";

pub(crate) async fn run(report: &mut Report) -> anyhow::Result<()> {
    let server = Server::start(&["--wakes", "once", "--scan", "off"]).await?;
    let root = tempfile::tempdir()?;
    let (shell, stack) = Shell::with_workspace(&server, root.path()).await?;
    shell.run(&stack, r#""$PLUMB" workspace update stack --uploads plan"#).await?;
    let local = root.path().join("local");
    std::fs::create_dir(&local)?;
    std::fs::copy(stack.join("main.tf"), local.join("main.tf"))?;
    connect(&server, root.path(), &local).await?;
    let certificate = server.facts.password_file.with_file_name("certificate.pem");
    // With an inherited CLI configuration file, Terraform would not read the credentials.
    let terraform = format!("TF_CLI_CONFIG_FILE= SSL_CERT_FILE='{}' terraform", certificate.display());
    shell.run(&local, &format!("{terraform} init -input=false")).await?;

    let (mut remote, mut plumb, mut delays) = (Vec::new(), Vec::new(), Vec::new());
    for _ in 0..ROUNDS {
        let (total, until_end) =
            time(&server, &shell, &local, &format!("{terraform} plan -input=false")).await?;
        remote.push(until_end - UPLOAD_POLL_SECONDS);
        delays.push(total - until_end + UPLOAD_POLL_SECONDS);
        plumb.push(time(&server, &shell, &stack, r#""$PLUMB" run plan stack"#).await?.1);
    }
    report.at_most(
        &format!("remote `terraform plan` without its polling delay, {RESOURCES} resources, scan off"),
        "× `plumb run plan`",
        1.3,
        median(remote.iter().zip(&plumb).map(|(remote, plumb)| remote / plumb)),
        format!("{:.3} s until the run ends; {:.3} s with `plumb`", median(remote), median(plumb)),
    );
    report.reported(
        "Terraform's polling delay in a remote plan",
        "s",
        median(delays),
        format!("{UPLOAD_POLL_SECONDS} s after the upload, and from the run's end to the command's exit"),
    );
    Ok(())
}

/// Writes the `cloud` block and the user's credentials.
async fn connect(server: &Server, home: &Path, directory: &Path) -> anyhow::Result<()> {
    let request = server.http.post(format!("{}/api/v1/api-keys", server.facts.url));
    let request = request.bearer_auth(&server.token).header("X-Business-Unit", "default");
    let response = request.json(&json!({ "name": "bench", "capability": "apply" })).send().await?;
    let key: Value = response.error_for_status()?.json().await?;
    let host = server.facts.url.strip_prefix("http://").context("the emulator's URL")?;
    let credentials = json!({ "credentials": { host: { "token": key["token"] } } });
    std::fs::create_dir_all(home.join(".terraform.d"))?;
    std::fs::write(home.join(".terraform.d/credentials.tfrc.json"), credentials.to_string())?;
    let block = format!(
        "terraform {{\ncloud {{\nhostname = \"{host}\"\norganization = \"default\"\n\
         workspaces {{\nname = \"stack\"\n}}\n}}\n}}\n"
    );
    Ok(std::fs::write(directory.join("cloud.tf"), block)?)
}

/// Seconds until a command exits, and until its run ends.
async fn time(
    server: &Server,
    shell: &Shell<'_>,
    directory: &Path,
    line: &str,
) -> anyhow::Result<(f64, f64)> {
    let conn = server.db.conn().await?;
    let began: DateTime<Utc> = conn.query_one("SELECT plumbline_now()", &[]).await?.get(0);
    let total = shell.run(directory, line).await?;
    Ok((total, conn.query_one(UNTIL_RUN_ENDED, &[&began]).await?.get(0)))
}

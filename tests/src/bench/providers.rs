//! Plans with real providers: from a mirror, from the download cache, on a warm agent, and the memory that a large one costs.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use plumbline_core::formats::digest::Sha256Digest;
use plumbline_tests::agent::AgentProcess;
use plumbline_tests::registry::{ARCHITECTURE, Registry, program_in};
use reqwest::Method;
use serde_json::{Value, json};

use crate::harness::{Report, median};
use crate::plan_runs::{BY_HAND, COMMIT, Shell};
use crate::server::Server;

const ROUNDS: usize = 3;
const ORIGIN_BYTES_PER_SECOND: u32 = 20_000_000;
const LARGE_BYTES: u64 = 600 << 20;
const UPLOAD_TIMEOUT: Duration = Duration::from_secs(60);
const OPTIONS: [&str; 4] = ["--wakes", "once", "--scan", "off"];
const PLAN: &str = r#""$PLUMB" run plan stack"#;
/// Planning it sends no request.
const AWS: &str = r#"
provider "aws" {
  region                      = "eu-west-1"
  access_key                  = "unused"
  secret_key                  = "unused"
  skip_credentials_validation = true
  skip_metadata_api_check     = true
  skip_requesting_account_id  = true
}
resource "aws_vpc" "it" {
  cidr_block = "10.0.0.0/16"
}
"#;

pub(crate) async fn run(report: &mut Report) -> anyhow::Result<()> {
    let aws = mirror("PLUMBLINE_TEST_AWS_PROVIDER")?;
    with_mirror(report, &aws).await?;
    let registry = Registry::start(Some(ORIGIN_BYTES_PER_SECOND)).await?;
    let sha256 = registry.publish("aws", &program_in(&aws)?, 0)?;
    with_warm_cache(report, &registry, sha256).await?;
    Box::pin(on_warm_agent(report, &registry, &aws)).await?;
    memory(report, &mirror("PLUMBLINE_TEST_ARCHIVE_PROVIDER")?).await
}

pub(crate) fn mirror(variable: &str) -> anyhow::Result<PathBuf> {
    Ok(std::env::var_os(variable)
        .with_context(|| format!("{variable} is not set; `make bench` sets it"))?
        .into())
}

async fn with_mirror(report: &mut Report, mirror: &Path) -> anyhow::Result<()> {
    let path = mirror.to_str().context("the mirror's path is not UTF-8")?;
    let server = Server::start_with(&OPTIONS, &[("PLUMBLINE_PROVIDER_MIRROR", path)]).await?;
    let root = tempfile::tempdir()?;
    let (shell, stack) = Shell::with_workspace(&server, root.path()).await?;
    commit(&shell, &stack, "aws", "hashicorp/aws", AWS).await?;
    shell.run(&stack, PLAN).await?;
    let config = format!("provider_installation {{\n  filesystem_mirror {{\n    path = {path:?}\n  }}\n}}\n");
    let (ratio, times) = against_by_hand(&shell, &stack, &config).await?;
    report.at_most(
        "`plumb run plan` with the AWS provider from a local mirror",
        "× by hand",
        1.15,
        ratio,
        times,
    );
    Ok(())
}

async fn with_warm_cache(
    report: &mut Report,
    registry: &Registry,
    sha256: Sha256Digest,
) -> anyhow::Result<()> {
    let server = Server::start_with(&OPTIONS, &[("PLUMBLINE_TERRAFORM_REGISTRY", &registry.url)]).await?;
    let root = tempfile::tempdir()?;
    let (shell, stack) = Shell::with_workspace(&server, root.path()).await?;
    commit(&shell, &stack, "aws", "acme/aws", AWS).await?;
    let cold = shell.run(&stack, PLAN).await?;
    until_cached(&server, sha256).await?;
    let size_bytes = registry.provider_bytes();
    let service = format!("\"providers.v1\" = \"{}/v1/providers/\"", registry.url);
    let config = format!("host \"registry.terraform.io\" {{\n  services = {{ {service} }}\n}}\n");
    let (ratio, times) = against_by_hand(&shell, &stack, &config).await?;
    ensure!(registry.provider_bytes() == size_bytes * (1 + ROUNDS as u64), "a run missed the warm cache");
    report.at_most(
        "`plumb run plan` with the AWS provider from a warm cache; the origin serves 20 MB/s",
        "× by hand",
        0.85,
        ratio,
        format!("{times}; {cold:.1} s with a cold cache; a {} MB archive", size_bytes / 1_000_000),
    );
    Ok(())
}

/// The agent's providers come from the registry. By hand, the same program comes from an unpacked local mirror.
async fn on_warm_agent(report: &mut Report, registry: &Registry, aws: &Path) -> anyhow::Result<()> {
    let server = Server::start(&OPTIONS).await?;
    let pool = server.api(Method::POST, "/api/v1/pools", Some(&json!({ "name": "warm" }))).await?;
    let pool: Value = serde_json::from_slice(&pool)?;
    let token = pool["token"]["secret"].as_str().context("the pool has no token")?;
    let mut agent =
        AgentProcess::new(&server.facts.url, token).env("PLUMBLINE_TERRAFORM_REGISTRY", &registry.url);
    agent.start();
    agent.wait_for_log("the agent is online").await;
    let root = tempfile::tempdir()?;
    let (shell, stack) = Shell::with_workspace(&server, root.path()).await?;
    shell.run(&stack, r#""$PLUMB" workspace update stack --pool warm"#).await?;
    commit(&shell, &stack, "aws", "acme/aws", AWS).await?;
    let cold = shell.run(&stack, PLAN).await?;
    let began = Instant::now();
    while !agent.executors().is_empty() {
        ensure!(began.elapsed() < 2 * UPLOAD_TIMEOUT, "the provider was not unpacked");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    let path = root.path().join("mirror");
    let version = path.join("registry.terraform.io/acme/aws/1.0.0");
    std::fs::create_dir_all(&version)?;
    std::os::unix::fs::symlink(
        program_in(aws)?.with_file_name(""),
        version.join(format!("linux_{ARCHITECTURE}")),
    )?;
    let config = format!("provider_installation {{\n  filesystem_mirror {{\n    path = {path:?}\n  }}\n}}\n");
    let (ratio, times) = against_by_hand(&shell, &stack, &config).await?;
    report.at_most(
        "`plumb run plan` with the AWS provider on a warm agent that runs as root, against a local mirror",
        "× by hand",
        0.85,
        ratio,
        format!("{times}; {cold:.1} s on a cold agent; with the poll interval of a recently active pool"),
    );
    Ok(())
}

/// The first plan downloads and uploads the provider, and all later plans and applies read it from the cache.
async fn memory(report: &mut Report, mirror: &Path) -> anyhow::Result<()> {
    let registry = Registry::start(None).await?;
    let server = Server::start_with(&OPTIONS, &[("PLUMBLINE_TERRAFORM_REGISTRY", &registry.url)]).await?;
    let root = tempfile::tempdir()?;
    let (shell, stack) = Shell::with_workspace(&server, root.path()).await?;
    let (mut without, mut with) = (0.0_f64, 0.0_f64);
    let resource = "resource \"terraform_data\" \"it\" {}\n";
    std::fs::write(stack.join("main.tf"), resource)?;
    shell.run(&stack, COMMIT).await?;
    for round in 0..ROUNDS {
        without = without.max(shell.apply_peak(&stack, &format!("without-{round}")).await?);
    }
    let sha256 = registry.publish("large", &program_in(mirror)?, LARGE_BYTES)?;
    commit(&shell, &stack, "archive", "acme/large", resource).await?;
    for round in 0..ROUNDS {
        with = with.max(shell.apply_peak(&stack, &format!("with-{round}")).await?);
        until_cached(&server, sha256).await?;
    }
    report.at_most(
        "executor memory that a 600 MB provider adds, with a cold and a warm cache",
        "MB",
        50.0,
        with - without,
        format!("peak {with:.1} MB; {without:.1} MB without"),
    );
    Ok(())
}

/// Replaces the stack by one that requires a provider.
pub(crate) async fn commit(
    shell: &Shell<'_>,
    stack: &Path,
    name: &str,
    source: &str,
    text: &str,
) -> anyhow::Result<()> {
    let header = format!(
        "terraform {{\n  required_providers {{\n    {name} = {{ source = \"{source}\" }}\n  }}\n}}\n"
    );
    std::fs::write(stack.join("main.tf"), header + text)?;
    shell.run(stack, COMMIT).await.map(drop)
}

/// The median ratio of a plan to the same commands in a fresh checkout with this CLI configuration, and both times.
async fn against_by_hand(shell: &Shell<'_>, stack: &Path, config: &str) -> anyhow::Result<(f64, String)> {
    let by_hand = format!("export TF_CLI_CONFIG_FILE=\"$PWD/cli.tfrc\" && {BY_HAND}");
    let (mut ours, mut theirs) = (Vec::new(), Vec::new());
    for _ in 0..ROUNDS {
        ours.push(shell.run(stack, PLAN).await?);
        let directory = tempfile::tempdir()?;
        std::fs::write(directory.path().join("cli.tfrc"), config)?;
        theirs.push(shell.run(directory.path(), &by_hand).await?);
    }
    let ratio = median(ours.iter().zip(&theirs).map(|(ours, theirs)| ours / theirs));
    Ok((ratio, format!("{:.1} s; {:.1} s by hand", median(ours), median(theirs))))
}

/// An upload can end after its run.
async fn until_cached(server: &Server, sha256: Sha256Digest) -> anyhow::Result<()> {
    let object = server.home().join(format!("objects/plumbline/downloads/{}/{sha256}", server.unit));
    let began = Instant::now();
    while !object.exists() {
        ensure!(began.elapsed() < UPLOAD_TIMEOUT, "the provider was not cached");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    Ok(())
}

//! Whole runs through `plumb`: against the same commands by hand, with a cached scan, and with a large working directory.

use std::fmt::Write as _;
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use plumbline_emulator::GitServer;
use tokio::process::Command;

use crate::harness::{Report, median};
use crate::processes::memory_megabytes;
use crate::server::Server;

pub(crate) const RESOURCES: usize = 200;
const ROUNDS: usize = 15;
const LARGE_BYTES: u64 = 200 << 20;
pub(crate) const BY_HAND: &str = r#"git clone -q --depth 1 "$REPOSITORY" clone && cd "clone/$DIRECTORY" &&
    terraform init -input=false && terraform plan -input=false -out=tfplan && terraform show -json tfplan"#;
pub(crate) const COMMIT: &str =
    "git add -A && git -c user.name=bench -c user.email=bench@localhost commit -q -m change";

pub(crate) async fn run(report: &mut Report) -> anyhow::Result<()> {
    let server = Server::start(&["--wakes", "once", "--scan", "off"]).await?;
    let root = tempfile::tempdir()?;
    let (shell, stack) = Shell::with_workspace(&server, root.path()).await?;

    let (mut ours, mut theirs) = (Vec::new(), Vec::new());
    for _ in 0..ROUNDS {
        ours.push(shell.run(&stack, r#""$PLUMB" run plan stack"#).await?);
        theirs.push(shell.run(tempfile::tempdir()?.path(), BY_HAND).await?);
    }
    report.at_most(
        &format!(
            "`plumb run plan` against clone + init + plan + show by hand, {RESOURCES} resources, scan off"
        ),
        "× by hand",
        1.25,
        median(ours.iter().zip(&theirs).map(|(ours, theirs)| ours / theirs)),
        format!("{:.3} s; {:.3} s by hand", median(ours), median(theirs)),
    );

    let small = shell.apply_peak(&stack, "small").await?;
    let mut random = std::fs::File::open("/dev/urandom")?.take(LARGE_BYTES);
    std::io::copy(&mut random, &mut std::fs::File::create(stack.join("large.bin"))?)?;
    shell.run(&stack, COMMIT).await?;
    let large = shell.apply_peak(&stack, "large").await?;
    report.at_most(
        "executor memory that a 200 MB working directory adds, plan and apply",
        "MB",
        50.0,
        large - small,
        format!("peak {large:.1} MB; {small:.1} MB without"),
    );
    Ok(())
}

/// A repeated plan with the scan on, against the same plan with it off.
pub(crate) async fn cached_scan(report: &mut Report) -> anyhow::Result<()> {
    let server = Server::start(&["--wakes", "once", "--scan", "enforce"]).await?;
    let root = tempfile::tempdir()?;
    let (shell, stack) = Shell::with_workspace(&server, root.path()).await?;
    // The slower case: with a module call, the scan runs `terraform get`.
    std::fs::create_dir(stack.join("called"))?;
    std::fs::write(stack.join("called/main.tf"), "resource \"terraform_data\" \"it\" {}\n")?;
    std::fs::write(stack.join("calls.tf"), "module \"called\" {\n  source = \"./called\"\n}\n")?;
    shell.run(&stack, COMMIT).await?;
    let first = shell.plan_with_scan(&stack, "enforce").await?;
    let (mut on, mut off) = (Vec::new(), Vec::new());
    for _ in 0..ROUNDS {
        off.push(shell.plan_with_scan(&stack, "off").await?);
        on.push(shell.plan_with_scan(&stack, "enforce").await?);
    }
    report.at_most(
        &format!("repeated `plumb run plan` with the scan on, {RESOURCES} resources and a local module"),
        "× scan off",
        1.2,
        median(on.iter().zip(&off).map(|(on, off)| on / off)),
        format!(
            "{:.3} s; {:.3} s with the scan off; {first:.1} s for the first scan",
            median(on),
            median(off)
        ),
    );
    Ok(())
}

pub(crate) struct Shell<'a> {
    server: &'a Server,
    home: &'a Path,
    repository: String,
}

impl<'a> Shell<'a> {
    /// Signs in and creates the workspace `stack`. Also returns the directory of its repository.
    pub(crate) async fn with_workspace(
        server: &'a Server,
        home: &'a Path,
    ) -> anyhow::Result<(Self, PathBuf)> {
        let stack = home.join("stack");
        std::fs::create_dir(&stack)?;
        let mut text = String::new();
        for n in 0..RESOURCES {
            writeln!(text, "resource \"terraform_data\" \"r{n}\" {{\n  input = \"value {n}\"\n}}")?;
        }
        std::fs::write(stack.join("main.tf"), text)?;
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
        let repository = format!("http://{}/stack", listener.local_addr()?);
        let git = GitServer { root: home.into(), credentials: None };
        tokio::spawn(git.serve(listener, std::future::pending()));
        let shell = Shell { server, home, repository };
        shell.run(&stack, &format!("git init -q -b main && {COMMIT}")).await?;
        let (email, password) = (&server.facts.admin_email, server.facts.password_file.display());
        shell
            .run(&stack, &format!("\"$PLUMB\" login --email {email} --password-stdin < '{password}'"))
            .await?;
        shell
            .run(&stack, r#""$PLUMB" workspace create stack --environment dev --repo-url "$REPOSITORY""#)
            .await?;
        Ok((shell, stack))
    }

    /// Seconds that a command line takes.
    pub(crate) async fn run(&self, directory: &Path, line: &str) -> anyhow::Result<f64> {
        let mut command = Command::new("sh");
        command
            .args(["-c", line])
            .current_dir(directory)
            .env("HOME", self.home)
            .env("CHECKPOINT_DISABLE", "1");
        command.env("PLUMB", plumbline_tests::bin("plumb")).env("PLUMB_SERVER", &self.server.facts.url);
        command.env("PLUMB_CONFIG_DIR", self.home.join("plumb")).env("REPOSITORY", &self.repository);
        let began = Instant::now();
        let output = command.output().await.context("sh cannot be run")?;
        ensure!(output.status.success(), "{line}: {}", String::from_utf8_lossy(&output.stderr));
        Ok(began.elapsed().as_secs_f64())
    }

    /// Seconds that a plan takes in this scan mode.
    async fn plan_with_scan(&self, directory: &Path, mode: &str) -> anyhow::Result<f64> {
        self.run(directory, &format!(r#""$PLUMB" integration set checkov mode={mode}"#)).await?;
        self.run(directory, r#""$PLUMB" run plan stack"#).await
    }

    /// The highest resident memory of any executor process while a new workspace is planned and applied.
    pub(crate) async fn apply_peak(&self, directory: &Path, name: &str) -> anyhow::Result<f64> {
        let line = format!(
            r#""$PLUMB" workspace create {name} --environment {name} --repo-url "$REPOSITORY" &&
            "$PLUMB" approve --yes "$("$PLUMB" run apply {name} | sed -n 's/.*plumb approve //p')""#
        );
        let mut peak: f64 = 0.0;
        self.run_sampled(directory, &line, || peak = peak.max(self.executor_peak())).await?;
        Ok(peak)
    }

    /// The highest resident memory that a running executor process has had.
    pub(crate) fn executor_peak(&self) -> f64 {
        let executors = self.server.function("executor-task").into_iter();
        executors.filter_map(|pid| memory_megabytes(pid).ok()).fold(0.0, |peak, (_, own)| own.max(peak))
    }

    /// Like [`Self::run`], and calls `sample` every 10 ms.
    pub(crate) async fn run_sampled(
        &self,
        directory: &Path,
        line: &str,
        mut sample: impl FnMut(),
    ) -> anyhow::Result<f64> {
        let running = self.run(directory, line);
        tokio::pin!(running);
        loop {
            tokio::select! {
                ended = &mut running => return ended,
                () = tokio::time::sleep(Duration::from_millis(10)) => sample(),
            }
        }
    }
}

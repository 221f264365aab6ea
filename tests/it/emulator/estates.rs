//! Terraform repositories that were not written for Plumbline, through the CLI.

mod additions;
mod approved;
pub(crate) mod buckets;
mod checkouts;
mod commands;
mod exports;
mod external;
mod failures;
mod first_plans;
mod granted;
mod inputs;
mod overlays;
mod prices;
mod profiles;
mod rehearsals;
mod remedies;
mod repairs;
mod stacks;
mod state_checks;
pub(crate) mod terragrunt;
mod tools;
mod uploads;
mod upstreams;
mod variants;

use std::path::PathBuf;

use plumbline_emulator::Options;
use plumbline_test_support::git::Repository;
use plumbline_test_support::server_process::ServerProcess;
use serde_json::Value;

use super::terminal::Terminal;

const PLAIN: &str = "resource \"terraform_data\" \"it\" {}\n";

/// A signed-in user, and a served repository whose directories become workspaces.
pub(crate) struct Estate {
    pub(super) terminal: Terminal,
    repository: Repository,
}

impl Estate {
    async fn with(files: &[(&str, &str)]) -> Self {
        Self::adjusted(files, |_| {}).await
    }

    pub(super) async fn adjusted(files: &[(&str, &str)], adjust: impl FnOnce(&mut Options)) -> Self {
        let terminal = Terminal::adjusted(adjust).await;
        Self { repository: terminal.repository(files).await, terminal }
    }

    /// The workspace `shop`, applied with the real AWS provider, and moto with its URL. `None` if either is not installed.
    async fn applied_on_moto(stack: &str) -> Option<(Self, ServerProcess, String)> {
        let mirror = installed("PLUMBLINE_TEST_AWS_PROVIDER")?;
        let (moto, moto_url) = ServerProcess::moto().await?;
        let variables = format!("moto_url = \"{moto_url}\"\n");
        let files = [("shop/main.tf", stack), ("shop/terraform.tfvars", variables.as_str())];
        let estate = Self::adjusted(&files, |options| {
            options.provider_mirror = Some(mirror.clone());
            options.sts_endpoint = Some(moto_url.clone());
            options.aws_inventory_endpoint = Some(moto_url.clone());
        })
        .await;
        let register = "echo not-a-secret-access-key | plumb account aws create 123456789012 --name shop --region eu-west-1 \
                        --access-key-id AKIA0123456789ABCDEF --secret-stdin";
        estate.terminal.ok(register).await;
        estate.plumb("integration set drift interval_hours=0", 0).await;
        estate.create("shop", "--aws-account-id 123456789012 --region eu-west-1").await;
        estate.apply("shop").await;
        Some((estate, moto, moto_url))
    }

    /// Creates the workspace of a directory, named like it.
    pub(crate) async fn create(&self, directory: &str, options: &str) {
        self.create_in(directory, directory, options).await;
    }

    pub(crate) async fn create_in(&self, name: &str, directory: &str, options: &str) {
        let url = &self.repository.url;
        let create = format!("workspace create {name} --environment dev --dir {directory} --repo-url {url}");
        self.plumb(&format!("{create} {options}"), 0).await;
    }

    /// Runs `plumb`, requires the exit code and returns all output. `RUN` stands for the newest run.
    pub(crate) async fn plumb(&self, arguments: &str, code: i32) -> String {
        let mut line = format!("plumb {arguments}");
        if line.contains("RUN") {
            line = line.replace("RUN", self.newest().await["id"].as_str().expect("a run"));
        }
        let printed = self.terminal.run(&line).await;
        let output = printed.stderr + &printed.stdout;
        assert_eq!(printed.code, Some(code), "{line}:\n{output}");
        output
    }

    /// What `plumb` prints to the standard output as JSON, whatever its exit code. Null if it prints none.
    pub(crate) async fn json(&self, arguments: &str) -> Value {
        serde_json::from_str(&self.terminal.run(&format!("plumb {arguments} --json")).await.stdout)
            .unwrap_or_default()
    }

    /// [`Self::plumb`], and requires some texts in the output.
    async fn expect(&self, arguments: &str, code: i32, texts: &[&str]) -> String {
        let output = self.plumb(arguments, code).await;
        for text in texts {
            assert!(output.contains(text), "{arguments}: {text:?} is missing in:\n{output}");
        }
        output
    }

    /// Plans and approves; returns the output of the apply.
    pub(super) async fn apply(&self, arguments: &str) -> String {
        self.plumb(&format!("run apply {arguments}"), 3).await;
        self.expect("approve RUN --yes", 0, &["Applied."]).await
    }

    async fn newest(&self) -> Value {
        self.terminal.json("plumb run list").await["items"][0].take()
    }

    /// Commits files to the repository `demo` and returns the commit.
    pub(crate) fn commit(&self, files: &[(&str, &str)]) -> String {
        self.terminal.commit("demo", files)
    }

    fn url_of(&self, repository: &str) -> String {
        self.repository.url.replace("demo.git", &format!("{repository}.git"))
    }

    fn work_tree(&self) -> PathBuf {
        self.repository.root.join("demo")
    }

    pub(crate) async fn stop(self) {
        self.terminal.emulator.stop().await.expect("it stops");
    }
}

/// A program or directory that `make test-all` installs.
pub(crate) fn installed(setting: &str) -> Option<PathBuf> {
    let path = std::env::var_os(setting);
    if path.is_none() {
        eprintln!("SKIP: {setting} is not set; `make test-all` sets it");
    }
    path.map(PathBuf::from)
}

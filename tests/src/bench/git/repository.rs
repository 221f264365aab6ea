//! A repository of many Terraform configurations, served over HTTP on loopback.
//!
//! The server is part of the benchmark's process, so its CPU is never counted as the functions'.

use std::fs::File;
use std::process::Stdio;

use anyhow::{Context as _, ensure};
use plumbline_emulator::GitServer;
use tokio::net::TcpListener;
use tokio::process::Command;
use tokio::task::JoinHandle;

/// The owner and name of the repository.
pub(super) const NAME: &str = "acme/infra";
/// The only file that a push changes.
pub(super) const MODULE_FILE: &str = "modules/network/main.tf";

const VERSIONS: &str = "terraform {\n  required_version = \">= 1.5\"\n}\n";

/// Has the directories `stacks/1` to `stacks/<workspaces>` on `main`. Those with an even number call the shared module.
pub(super) struct Repository {
    /// The server's URL, without a path.
    pub(super) origin: String,
    /// The commit at the tip of `main`.
    pub(super) tip: String,
    /// How many resources the next change gives the shared module.
    pub(super) module_resources: usize,
    revision: usize,
    root: tempfile::TempDir,
    server: JoinHandle<anyhow::Result<()>>,
}

impl Repository {
    pub(super) async fn create(workspaces: i32) -> anyhow::Result<Self> {
        Self::with_files(&String::from_iter(
            (1..=workspaces).map(|n| stack(n, n % 2 == 0)).chain([module(0, 1)]),
        ))
        .await
    }

    /// Has only these files, each made by [`file()`].
    pub(super) async fn with_files(files: &str) -> anyhow::Result<Self> {
        let root = tempfile::tempdir()?;
        std::fs::create_dir_all(root.path().join(format!("{NAME}.git")))?;
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let origin = format!("http://{}", listener.local_addr()?);
        let git = GitServer { root: root.path().into(), credentials: None };
        let server = tokio::spawn(git.serve(listener, std::future::pending()));
        let mut repository =
            Self { origin, tip: String::new(), module_resources: 1, revision: 0, root, server };
        repository.git(&["init", "--quiet", "--bare", "--initial-branch=main"], Stdio::null()).await?;
        // Forges allow partial clones and fetching single objects.
        for setting in ["uploadpack.allowFilter", "uploadpack.allowAnySHA1InWant"] {
            repository.git(&["config", setting, "true"], Stdio::null()).await?;
        }
        repository.tip = repository.commit("main", files).await?;
        Ok(repository)
    }

    pub(super) fn url(&self) -> String {
        format!("{}/{NAME}.git", self.origin)
    }

    /// Adds a commit that changes the shared module.
    pub(super) async fn change_module(&mut self) -> anyhow::Result<()> {
        self.revision += 1;
        self.push(&module(self.revision, self.module_resources)).await
    }

    /// Commits the files to `main`.
    pub(super) async fn push(&mut self, files: &str) -> anyhow::Result<()> {
        self.tip = self.commit("main", &format!("from {}\n{files}", self.tip)).await?;
        Ok(())
    }

    /// Commits the files to the new branch `change-<number>`, and returns its head.
    pub(super) async fn propose(&self, number: usize, files: &str) -> anyhow::Result<String> {
        let head = self.commit(&format!("change-{number}"), &format!("from {}\n{files}", self.tip)).await?;
        self.git(&["update-ref", &format!("refs/pull/{number}/head"), &head], Stdio::null()).await?;
        Ok(head)
    }

    /// `changes` is the end of a `commit` command of `git fast-import`.
    async fn commit(&self, branch: &str, changes: &str) -> anyhow::Result<String> {
        const HEADER: &str = "mark :1\ncommitter bench <bench@localhost> 1767225600 +0000\ndata 7\nchange\n";
        let stream = self.root.path().join("stream");
        std::fs::write(&stream, format!("commit refs/heads/{branch}\n{HEADER}{changes}\nget-mark :1\n"))?;
        self.git(&["fast-import", "--quiet"], File::open(stream)?.into()).await
    }

    async fn git(&self, arguments: &[&str], input: Stdio) -> anyhow::Result<String> {
        let mut command = Command::new("git");
        command.args(arguments).stdin(input).env("GIT_DIR", self.root.path().join(format!("{NAME}.git")));
        let output = command.output().await.context("cannot run git")?;
        ensure!(output.status.success(), "git {arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
        Ok(String::from_utf8(output.stdout)?.trim().to_owned())
    }
}

impl Drop for Repository {
    fn drop(&mut self) {
        self.server.abort();
    }
}

/// Two of the three files are unique, because files with the same content are fetched and parsed only once.
pub(super) fn stack(n: i32, calls_module: bool) -> String {
    let mut main = format!("resource \"terraform_data\" \"stack_{n}\" {{\n  input = var.name\n}}\n");
    if calls_module {
        main += "\nmodule \"network\" {\n  source = \"../../modules/network\"\n  name   = var.name\n}\n";
    }
    let variables = format!("variable \"name\" {{\n  type    = string\n  default = \"stack-{n}\"\n}}\n");
    [("main", main.as_str()), ("variables", variables.as_str()), ("versions", VERSIONS)]
        .map(|(name, text)| file(&format!("stacks/{n}/{name}.tf"), text))
        .concat()
}

pub(super) fn module(revision: usize, resources: usize) -> String {
    let resource =
        |n| format!("resource \"terraform_data\" \"r{n}\" {{\n  input = [var.name, {revision}]\n}}\n");
    let resources: String = (0..resources).map(resource).collect();
    file(MODULE_FILE, &format!("variable \"name\" {{}}\n\n{resources}"))
}

pub(super) fn file(path: &str, text: &str) -> String {
    format!("M 100644 inline {path}\ndata {}\n{text}", text.len())
}

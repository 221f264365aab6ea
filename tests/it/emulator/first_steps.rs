//! The first steps of the README, run as printed by a new user with a clean environment.

use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use plumbline_emulator::{Emulator, Options};
use serde_json::Value;

use super::program::{DEADLINE, programs, scratch};
use super::session::{Repository, git, serve};

const README_SERVER: &str = "http://127.0.0.1:8080";
const README_REPOSITORY: &str = "https://git.example.com/infrastructure.git";

/// A shell in a built checkout in which `make up` is running.
pub(super) struct Terminal {
    pub emulator: Emulator,
    pub checkout: PathBuf,
    /// The `export` commands so far.
    exports: String,
    scratch: tempfile::TempDir,
}

/// The result of a command.
#[derive(Debug)]
pub(super) struct Printed {
    pub code: Option<i32>,
    pub stdout: String,
    pub stderr: String,
}

impl Terminal {
    /// Starts the emulator and runs the README's commands up to and including the login.
    pub(super) async fn signed_in() -> Self {
        let scratch = scratch();
        let checkout = scratch.path().to_owned();
        std::fs::create_dir(checkout.join("target")).expect("created");
        std::os::unix::fs::symlink(programs(), checkout.join("target/debug")).expect("linked");
        let options = Options::scratch(checkout.join(".plumbline"), programs());
        let emulator = Emulator::start(options).await.expect("it starts");
        let mut terminal = Self { emulator, checkout, exports: String::new(), scratch };
        for line in first_steps().0 {
            if line.starts_with("export ") {
                terminal.exports.push_str(&format!("{line}\n"));
            } else {
                terminal.ok(&line.replace(README_SERVER, &terminal.emulator.facts.url)).await;
            }
        }
        terminal
    }

    /// Serves a repository whose default branch is `master`. A content that starts with `->` is the target of a symlink.
    pub(super) async fn repository(&self, files: &[(&str, &str)]) -> Repository {
        let (root, work) = (self.scratch.path().join("git"), self.scratch.path().join("git/work"));
        for (path, content) in files {
            let path = work.join(path);
            std::fs::create_dir_all(path.parent().expect("a parent")).expect("created");
            match content.strip_prefix("->") {
                Some(target) => std::os::unix::fs::symlink(target, path).expect("linked"),
                None => std::fs::write(path, content).expect("written"),
            }
        }
        git(&work, &["init", "-q", "-b", "master"]);
        git(&work, &["add", "-A"]);
        git(
            &work,
            &["-c", "user.name=test", "-c", "user.email=test@localhost", "commit", "-q", "-m", "Start"],
        );
        git(&root, &["clone", "-q", "--bare", "work", "demo.git"]);
        git(&root.join("demo.git"), &["config", "uploadpack.allowFilter", "true"]);
        serve(&root, None).await
    }

    /// Runs a line at a terminal, where the user answers a question with yes.
    pub(super) async fn run(&self, line: &str) -> Printed {
        let pty = nix::pty::openpty(None, None).expect("a terminal");
        let mut keyboard = std::fs::File::from(pty.master);
        keyboard.write_all(b"yes\n").expect("typed");
        let mut shell = tokio::process::Command::new("/bin/sh");
        shell.args(["-c", &format!("{}{line}", self.exports)]).current_dir(&self.checkout);
        shell.env_clear().env("PATH", "/usr/bin:/bin").env("HOME", self.checkout.join("home"));
        shell.stdin(pty.slave).stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true);
        let running = shell.spawn().expect("sh starts").wait_with_output();
        let output = tokio::time::timeout(DEADLINE * 3, running).await.expect(line).expect("sh ends");
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        Printed { code: output.status.code(), stdout: text(&output.stdout), stderr: text(&output.stderr) }
    }

    pub(super) async fn ok(&self, line: &str) -> Printed {
        let printed = self.run(line).await;
        assert_eq!(printed.code, Some(0), "{line}: {printed:?}");
        printed
    }

    pub(super) async fn json(&self, line: &str) -> Value {
        serde_json::from_str(&self.ok(&format!("{line} --json")).await.stdout).expect("JSON")
    }
}

impl Printed {
    /// The word after the last occurrence of a text.
    fn word_after(&self, text: &str) -> Option<String> {
        let (_, rest) = self.stderr.rsplit_once(text).or_else(|| self.stdout.rsplit_once(text))?;
        rest.split_whitespace().next().map(str::to_owned)
    }
}

/// The commands after `make up`: those up to the login, and the rest.
fn first_steps() -> (Vec<String>, Vec<String>) {
    let readme = std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("../README.md"));
    let readme = readme.expect("the README");
    let section =
        readme.split("\n## ").find(|section| section.starts_with("First steps")).expect("the section");
    let mut lines: Vec<String> =
        section.lines().filter_map(|line| line.strip_prefix("    ")).map(str::to_owned).collect();
    assert!(lines.remove(0).starts_with("make up "));
    let login = lines.iter().position(|line| line.starts_with("plumb login")).expect("a login");
    let rest = lines.split_off(login + 1);
    (lines, rest)
}

#[tokio::test]
async fn the_commands_of_the_readme_work_as_printed() {
    let terminal = Terminal::signed_in().await;
    let repository = terminal.repository(&[("main.tf", "resource \"terraform_data\" \"it\" {}\n")]).await;
    let (mut name, mut run) = (String::new(), String::new());

    for line in first_steps().1 {
        let line =
            line.replace(README_REPOSITORY, &repository.url).replace("NAME", &name).replace("RUN", &run);
        let printed = terminal.run(&line).await;
        let expected = if line.contains("exit code 3") { 3 } else { 0 };
        assert_eq!(printed.code, Some(expected), "{line}: {printed:?}");
        name = printed.word_after("Next: plumb run plan ").unwrap_or(name);
        run = printed.word_after("plumb approve ").unwrap_or(run);
    }

    assert_eq!(terminal.json(&format!("plumb run show {run}")).await["status"], "applied");
    terminal.emulator.stop().await.expect("it stops");
}

#[tokio::test]
async fn a_business_unit_must_be_specified_only_if_there_are_several() {
    let terminal = Terminal::signed_in().await;
    for line in [
        "plumb api-key list",
        "plumb variable-set create common",
        "plumb integration set promotion environments=test,live",
        "plumb user invite member@localhost --member viewer",
        "plumb user revoke member@localhost",
    ] {
        terminal.ok(line).await;
    }
    let member = terminal.json("plumb user grant member@localhost operator").await;
    assert_eq!(member["memberships"][0]["role"], "operator", "{member}");
    let everywhere = terminal.run("plumb api-key list --business-unit all").await;
    assert_eq!(everywhere.code, Some(1), "{everywhere:?}");

    terminal.ok("plumb business-unit create payments --name Payments").await;

    let ambiguous = terminal.run("plumb variable-set create other").await;
    assert!(ambiguous.code == Some(1) && ambiguous.stderr.contains("--business-unit"), "{ambiguous:?}");
    assert_eq!(terminal.run("plumb user grant member@localhost admin").await.code, Some(2));
    terminal.emulator.stop().await.expect("it stops");
}

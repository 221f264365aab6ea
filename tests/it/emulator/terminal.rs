//! A user's shell with a clean environment, signed in by the README's own commands.

use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use plumbline_emulator::{Emulator, Options};
use plumbline_test_support::emulator::program::{DEADLINE, programs, scratch};
use plumbline_test_support::emulator::template::initialised;
use plumbline_test_support::git::{Repository, git, serve};
use serde_json::Value;

const README_SERVER: &str = "http://127.0.0.1:8080";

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
        Self::adjusted(|_| {}).await
    }

    /// The same with other options.
    pub(super) async fn adjusted(adjust: impl FnOnce(&mut Options)) -> Self {
        let scratch = scratch();
        let checkout = scratch.path().to_owned();
        std::fs::create_dir(checkout.join("target")).expect("created");
        std::os::unix::fs::symlink(programs(), checkout.join("target/debug")).expect("linked");
        let mut options = initialised(checkout.join(".plumbline")).await;
        adjust(&mut options);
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

    /// Serves the repository `demo` with these files, and every other repository that is committed to later.
    pub(super) async fn repository(&self, files: &[(&str, &str)]) -> Repository {
        self.commit("demo", files);
        serve(&self.scratch.path().join("git"), None).await
    }

    /// Commits to a repository whose default branch is `master`, and returns the commit. A content that starts with `->` is
    /// the target of a symlink.
    pub(super) fn commit(&self, repository: &str, files: &[(&str, &str)]) -> String {
        let (work, bare) = (self.scratch.path().join("git").join(repository), format!("../{repository}.git"));
        for (path, content) in files {
            let path = work.join(path);
            std::fs::create_dir_all(path.parent().expect("a parent")).expect("created");
            match content.strip_prefix("->") {
                Some(target) => std::os::unix::fs::symlink(target, path).expect("linked"),
                None => std::fs::write(path, content).expect("written"),
            }
        }
        git(&work, &["init", "-q", "-b", "master"]);
        git(&work, &["init", "-q", "-b", "master", "--bare", &bare]);
        git(&work.join(&bare), &["config", "uploadpack.allowFilter", "true"]);
        git(&work, &["add", "-A"]);
        git(&work, &["commit", "-q", "-m", "Change"]);
        git(&work, &["push", "-q", &bare, "master"]);
        git(&work, &["rev-parse", "HEAD"])
    }

    /// Runs a line at a terminal, where the user answers a question with yes.
    pub(super) async fn run(&self, line: &str) -> Printed {
        self.run_typing(line, "yes\n").await
    }

    pub(super) async fn run_typing(&self, line: &str, typed: &str) -> Printed {
        let pty = nix::pty::openpty(None, None).expect("a terminal");
        let mut keyboard = std::fs::File::from(pty.master);
        keyboard.write_all(typed.as_bytes()).expect("typed");
        let mut shell = tokio::process::Command::new("/bin/sh");
        shell.args(["-c", &format!("{}{line}", self.exports)]).current_dir(&self.checkout);
        shell.env_clear().env("PATH", "/usr/bin:/bin").env("HOME", self.checkout.join("home"));
        shell.stdin(pty.slave).stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true);
        let running = shell.spawn().expect("sh starts").wait_with_output();
        let output = tokio::time::timeout(DEADLINE, running).await.expect(line).expect("sh ends");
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
    pub(super) fn word_after(&self, text: &str) -> Option<String> {
        let (_, rest) = self.stderr.rsplit_once(text).or_else(|| self.stdout.rsplit_once(text))?;
        rest.split_whitespace().next().map(str::to_owned)
    }
}

/// The commands after `make up`: those up to the login, and the rest.
pub(super) fn first_steps() -> (Vec<String>, Vec<String>) {
    let readme = std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("../../README.md"));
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

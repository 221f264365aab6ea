//! The real programs, and what became of their calls.

use std::path::Path;
use std::process::{Output, Stdio};
use std::time::Duration;

use serde_json::Value;
use tokio::io::AsyncWriteExt as _;
use tokio::process::Command;

/// Longer than anything that a test waits for.
const CALL_TIMEOUT: Duration = Duration::from_secs(120);

/// A `helm` of one major version.
pub struct Helm {
    pub program: String,
    pub major: u8,
}

impl Helm {
    /// Those that somebody named. Each one that is missing is a skip that is counted.
    pub fn installed() -> Vec<Self> {
        let found = [3, 4].map(|major| {
            let setting = format!("PLUMBLINE_TEST_HELM{major}");
            let program = program(&setting)?;
            Some(Self { program, major })
        });
        found.into_iter().flatten().collect()
    }

    /// The flag that undoes an upgrade which did not become ready.
    pub fn rollback_flag(&self) -> &'static str {
        if self.major == 3 { "--atomic" } else { "--rollback-on-failure" }
    }
}

/// What a setting names; the reason for a skip is printed if it names nothing.
pub fn program(setting: &str) -> Option<String> {
    let program = std::env::var(setting).ok().filter(|program| !program.is_empty());
    if program.is_none() {
        eprintln!("SKIP: {setting} does not name a program");
    }
    program
}

/// A call that has ended.
#[derive(Debug)]
pub struct Ran {
    pub succeeded: bool,
    pub out: String,
    pub err: String,
}

impl Ran {
    /// What it printed. It must have succeeded.
    pub fn done(self) -> String {
        assert!(self.succeeded, "{self:#?}");
        self.out
    }

    /// The printed JSON.
    pub fn json(self) -> Value {
        serde_json::from_str(&self.done()).expect("it prints JSON")
    }

    /// Why it failed. It must have.
    pub fn refused(self) -> String {
        assert!(!self.succeeded, "{self:#?}");
        self.err
    }
}

/// A command that sees the cluster and nothing of the person who runs the tests.
pub fn command(program: &str, kubeconfig: &Path, home: &Path, arguments: &[&str]) -> Command {
    let mut command = Command::new(program);
    command
        .args(arguments)
        .env_clear()
        .env("PATH", std::env::var_os("PATH").unwrap_or_default())
        .env("HOME", home)
        .env("KUBECONFIG", kubeconfig)
        .stdin(Stdio::null())
        .kill_on_drop(true);
    command
}

/// Runs the command to its end, with this text on its standard input.
pub async fn run(mut command: Command, input: &str) -> Ran {
    let mut child = command
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap_or_else(|error| panic!("{command:?}: {error}"));
    let mut stdin = child.stdin.take().unwrap();
    // A program that does not read may be gone before everything is written.
    let _ = stdin.write_all(input.as_bytes()).await;
    drop(stdin);
    let ended = tokio::time::timeout(CALL_TIMEOUT, child.wait_with_output()).await;
    let Output { status, stdout, stderr } =
        ended.unwrap_or_else(|_| panic!("{command:?} did not end")).unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    Ran { succeeded: status.success(), out: text(stdout), err: text(stderr) }
}

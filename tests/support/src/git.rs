//! The Git fixture: commands that ignore the machine's configuration, and repositories served over HTTP.

use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use plumbline_emulator::GitServer;
use tokio::sync::oneshot;

/// Runs Git and returns its output. Panics if it fails.
#[track_caller]
pub fn git(directory: &Path, arguments: &[&str]) -> String {
    match try_git(directory, arguments, "") {
        Ok(output) => output,
        Err(error) => panic!("{error}"),
    }
}

/// Runs Git with this standard input, and returns its output or its error.
pub fn try_git(directory: &Path, arguments: &[&str], input: &str) -> Result<String, String> {
    let mut command = git_command(directory, arguments);
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().expect("git runs");
    child.stdin.take().unwrap().write_all(input.as_bytes()).unwrap();
    let output = child.wait_with_output().unwrap();
    if output.status.success() {
        Ok(String::from_utf8_lossy(&output.stdout).trim_end().to_owned())
    } else {
        Err(format!("git {arguments:?}: {}", String::from_utf8_lossy(&output.stderr)))
    }
}

/// A Git command with a fixed author, `main` as the default branch, and no prompts or background maintenance.
pub fn git_command(directory: &Path, arguments: &[&str]) -> Command {
    let mut command = Command::new("git");
    command
        .current_dir(directory)
        .args(["-c", "user.name=Test", "-c", "user.email=test@example.invalid"])
        .args(["-c", "init.defaultBranch=main", "-c", "maintenance.auto=false"])
        .args(arguments)
        .env("GIT_CONFIG_GLOBAL", "/dev/null")
        .env("GIT_CONFIG_NOSYSTEM", "1")
        .env("GIT_TERMINAL_PROMPT", "0");
    command
}

/// Creates the bare repository `demo.git` below `root`, and the work tree `work` with `url` as its origin.
pub fn init_with_work_tree(root: &Path, url: &str) {
    git(root, &["init", "-q", "--bare", "demo.git"]);
    git(root, &["init", "-q", "work"]);
    git(&root.join("work"), &["remote", "add", "origin", url]);
}

/// A repository served over smart HTTP until it is dropped.
pub struct Repository {
    pub url: String,
    pub root: PathBuf,
    _stop: oneshot::Sender<()>,
}

/// Serves `demo.git` with the stack of the demo below `root`.
pub async fn demo_repository(root: &Path) -> Repository {
    let served = serve(root, None).await;
    let work = root.join("work");
    init_with_work_tree(root, &served.url);
    let stack = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/examples/demo-stack/.");
    let copied = Command::new("cp").arg("-r").arg(stack).arg(&work).status().expect("cp runs");
    assert!(copied.success());
    commit_and_push(&work).await;
    served
}

/// Commits everything in the work tree and pushes it over HTTP.
pub async fn commit_and_push(work: &Path) {
    git(work, &["add", "-A"]);
    git(work, &["commit", "-q", "-m", "change"]);
    let work = work.to_owned();
    // The server answers in this runtime: waiting for the push must not block it.
    tokio::task::spawn_blocking(move || git(&work, &["push", "-q", "origin", "HEAD:main"]))
        .await
        .expect("pushed");
}

/// Serves what is below `root`; the URL is that of `demo.git`.
pub async fn serve(root: &Path, credentials: Option<(String, String)>) -> Repository {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let url = format!("http://{}/demo.git", listener.local_addr().expect("bound"));
    let (stop, stopped) = oneshot::channel::<()>();
    let server = GitServer { root: root.to_owned(), credentials };
    tokio::spawn(server.serve(listener, async move {
        let _ = stopped.await;
    }));
    Repository { url, root: root.to_owned(), _stop: stop }
}

//! Commands without a workspace in a Git checkout.

use std::io::Write as _;

use plumbline_test_support::cli::server::{FakeServer, Plumb, Ran, Reply, ran};
use plumbline_test_support::git::git;
use serde_json::json;

use super::runs::server_with;

const DEV: &str = "0190f3c2-0000-7000-8000-0000000000b0";

struct Scene {
    server: FakeServer,
    plumb: Plumb,
    checkout: tempfile::TempDir,
}

impl Scene {
    /// A clean checkout of `main`, whose remote is the SSH form of the workspaces' URL.
    async fn start() -> Self {
        let server = server_with("plan", &["planned"]).await;
        let places = [
            ("dev", "infra", "dev"),
            ("other", "other", "dev"),
            ("blue", "infra", "prod"),
            ("green", "infra", "prod"),
        ];
        let items = Vec::from_iter(places.into_iter().enumerate().map(|(index, (name, repository, directory))| {
            json!({ "id": format!("0190f3c2-0000-7000-8000-0000000000b{index}"), "name": name, "repo_ref": "main",
                "repo_url": format!("https://git.example.com/acme/{repository}"), "tf_working_dir": directory })
        }));
        server.on("GET", "/workspaces", [Reply::json(&json!({ "items": items }))]);
        server.on("GET", &format!("/workspaces/{DEV}"), [Reply::json(&items[0])]);
        let plumb = Plumb::signed_in(&server).await;
        let scene = Self { server, plumb, checkout: tempfile::tempdir().expect("a directory") };
        scene.git("init --initial-branch=main");
        scene.git("commit --allow-empty -m first");
        scene.git("remote add origin git@git.example.com:Acme/infra.git");
        scene.git("update-ref refs/remotes/origin/main HEAD");
        scene
    }

    fn git(&self, line: &str) {
        git(self.checkout.path(), &Vec::from_iter(line.split(' ')));
    }

    fn command(&self, directory: &str, line: &str) -> tokio::process::Command {
        let directory = self.checkout.path().join(directory);
        std::fs::create_dir_all(&directory).expect("a directory");
        let mut command = self.plumb.command(&Vec::from_iter(line.split(' ')));
        command.current_dir(directory).env("PATH", std::env::var_os("PATH").unwrap_or_default());
        command
    }

    async fn run(&self, directory: &str, line: &str) -> Ran {
        ran(self.command(directory, &format!("{line} --no-wait")).output().await.expect("plumb ends"))
    }
}

/// The exit code of a command at a terminal, on which the user types this text.
async fn at_terminal(command: &mut tokio::process::Command, typed: &str) -> i32 {
    let terminal = nix::pty::openpty(None, None).expect("a terminal");
    let mut keyboard = std::fs::File::from(terminal.master);
    keyboard.write_all(typed.as_bytes()).expect("an open terminal");
    let stream = || terminal.slave.try_clone().expect("a descriptor");
    let status = command.stdin(stream()).stdout(stream()).stderr(stream()).status().await;
    status.expect("plumb ends").code().expect("no signal")
}

#[tokio::test]
async fn only_a_terminal_is_offered_the_workspaces_of_the_directory() {
    let scene = Scene::start().await;
    let destroy = |directory| scene.command(directory, "run destroy --no-wait");
    assert_eq!(scene.run("dev", "run destroy").await.code, 2);
    assert_eq!(at_terminal(destroy("dev").env("CI", "true"), "\n").await, 2);
    for (directory, typed) in [("dev", "\x04"), ("dev", "no\n"), ("prod", "\n"), ("prod", "3\n"), ("", "\n")]
    {
        assert_eq!(at_terminal(&mut destroy(directory), typed).await, 2, "{directory} {typed:?}");
    }
    assert!(scene.server.asked("POST", "/runs").is_empty());

    assert_eq!(at_terminal(&mut scene.command("dev", "run plan --no-wait"), "\n").await, 0);
    assert_eq!(scene.server.asked("POST", "/runs")[0].body["workspace_id"], DEV);
}

#[tokio::test]
async fn a_terminal_chooses_between_the_variables_of_the_directory_and_of_the_business_unit() {
    let scene = Scene::start().await;
    let paths = [format!("/workspaces/{DEV}/variables"), "/variables".to_owned()];
    for path in &paths {
        scene.server.on("GET", path, [Reply::json(&json!({ "items": [] }))]);
    }
    for (line, typed, requests) in [
        ("var list", "1\n", [1, 0]),
        ("var list", "2\n", [1, 1]),
        ("var list --all-workspaces", "1\n", [1, 2]),
    ] {
        assert_eq!(at_terminal(&mut scene.command("dev", line), typed).await, 0);
        assert_eq!(
            paths.each_ref().map(|path| scene.server.asked("GET", path).len()),
            requests,
            "{line} {typed}"
        );
    }
}

#[tokio::test]
async fn a_run_starts_only_if_one_workspace_has_the_remote_and_the_directory() {
    let scene = Scene::start().await;
    for (directory, message) in [("prod", "2 workspaces use"), ("", "no workspace uses the directory `.`")] {
        let ran = scene.run(directory, "apply").await;

        assert_eq!(ran.code, 2, "{ran:?}");
        assert!([message, "blue", "green"].into_iter().all(|part| ran.stderr.contains(part)), "{ran:?}");
    }
    assert!(scene.server.asked("POST", "/runs").is_empty());

    for (directory, line, command) in [("dev", "plan", "plan"), ("prod", "apply -w dev", "apply")] {
        let ran = scene.run(directory, line).await;

        assert!(ran.code == 0 && !ran.stderr.contains("Warning"), "{ran:?}");
        let body = scene.server.asked("POST", "/runs").pop().unwrap().body;
        assert!(body["workspace_id"] == DEV && body["command"] == command, "{body}");
    }
}

#[tokio::test]
async fn a_warning_says_how_the_checkout_differs_from_the_planned_code() {
    let scene = Scene::start().await;
    let waited = ran(scene.command("dev", "plan --quiet").output().await.unwrap());
    assert!(waited.stderr.contains("which this checkout has not fetched"), "{waited:?}");

    std::fs::write(scene.checkout.path().join("main.tf"), "").unwrap();
    for (change, difference) in [
        ("config status.showUntrackedFiles no", "has uncommitted changes"),
        ("add main.tf", "has uncommitted changes"),
        ("commit -m second", "has unpushed commits"),
        ("checkout -b feature", "is on branch feature"),
        ("checkout --detach", "is at another commit"),
    ] {
        scene.git(change);

        for line in ["plan", "run plan dev --json --quiet"] {
            let ran = scene.run("dev", line).await;

            let warning = format!("the run uses main as pushed to origin, but this checkout {difference}.");
            assert!(ran.code == 0 && ran.stderr.contains(&warning), "{ran:?}");
        }
    }
}

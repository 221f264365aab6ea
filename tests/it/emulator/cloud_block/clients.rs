//! An installation, and a Terraform or OpenTofu that has logged in to it.

use std::collections::BTreeMap;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use plumbline_test_support::emulator::program::{DEADLINE, Up, scratch};
use plumbline_test_support::emulator::session::Session;
use plumbline_test_support::polling::eventually;
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::io::AsyncWriteExt as _;
use tokio::process::{Child, Command};

/// The block that connects a configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Backend {
    Cloud,
    Remote,
}

pub(super) struct Installation {
    pub(super) admin: Session,
    /// Address and port.
    pub(super) host: String,
    client: PathBuf,
    /// The certificate that the client trusts.
    certificate: PathBuf,
    // Dropped before its directory.
    emulator: Option<Up>,
    scratch: TempDir,
}

impl Installation {
    /// Starts an emulator, and logs the client in as the admin.
    pub(super) async fn start(client: &Path) -> Self {
        let scratch = scratch();
        let home = scratch.path().join("home");
        let mut up = Up::command(&home, [0; 3], &["--scan", "off"]);
        // Runs use the tool and version of the client that created their workspace.
        up.env("PLUMBLINE_TOOL_DIRS", client.parent().unwrap()).env("PLUMBLINE_TOOL_DOWNLOADS", "off");
        let emulator = Up::spawn(up, &home).await;
        let admin = Session::sign_in(&emulator.facts()).await;
        let certificate = scratch.path().join("home/certificate.pem");
        Self::new(client, admin, certificate, Some(emulator), scratch).await
    }

    /// Logs the client in to an installation that is already running.
    pub(super) async fn connect(client: &Path, admin: Session, certificate: &Path) -> Self {
        Self::new(client, admin, certificate.to_owned(), None, scratch()).await
    }

    async fn new(
        client: &Path,
        admin: Session,
        certificate: PathBuf,
        emulator: Option<Up>,
        scratch: TempDir,
    ) -> Self {
        std::fs::create_dir_all(scratch.path().join("user/.terraform.d")).unwrap();
        let host = admin.url.split_once("://").unwrap().1.to_owned();
        let installation = Self { admin, host, client: client.to_owned(), certificate, emulator, scratch };
        installation.log_in().await;
        installation
    }

    /// A command in the user's home directory. Without a PATH, `login` opens no browser.
    pub(super) fn command(&self, program: &Path) -> Command {
        let home = self.scratch.path().join("user");
        let mut command = Command::new(program);
        command.current_dir(&home).env_clear().env("HOME", &home).env("CHECKPOINT_DISABLE", "1");
        command
            .env("SSL_CERT_FILE", &self.certificate)
            .env("REQUESTS_CA_BUNDLE", &self.certificate)
            .kill_on_drop(true);
        command
    }

    /// The token that `login` has stored.
    pub(super) fn token(&self) -> String {
        let file =
            std::fs::read(self.scratch.path().join("user/.terraform.d/credentials.tfrc.json")).unwrap();
        let stored: Value = serde_json::from_slice(&file).unwrap();
        stored["credentials"][&self.host]["token"].as_str().unwrap().to_owned()
    }

    /// Replaces the token that `login` has stored.
    pub(super) fn store_token(&self, token: &str) {
        let stored = json!({ "credentials": { self.host.as_str(): { "token": token } } });
        std::fs::write(
            self.scratch.path().join("user/.terraform.d/credentials.tfrc.json"),
            stored.to_string(),
        )
        .unwrap();
    }

    /// A directory for the workspace with this name, which `init` has created.
    pub(super) async fn workspace(&self, backend: Backend, name: &str) -> Directory<'_> {
        let directory = self.directory(backend, name, &format!("name = \"{name}\"")).await;
        directory.use_available_tool().await;
        directory
    }

    /// An initialized directory whose `workspaces` block has this content.
    pub(super) async fn directory(&self, backend: Backend, name: &str, workspaces: &str) -> Directory<'_> {
        let path = self.scratch.path().join("user").join(name);
        std::fs::create_dir(&path).unwrap();
        let block = match backend {
            Backend::Cloud => "cloud",
            Backend::Remote => "backend \"remote\"",
        };
        let settings = format!(
            "terraform {{\n{block} {{\nhostname = \"{}\"\norganization = \"default\"\n\
             workspaces {{\n{workspaces}\n}}\n}}\n}}\n",
            self.host
        );
        std::fs::write(path.join("backend.tf"), settings).unwrap();
        let directory = Directory { installation: self, name: name.to_owned(), path };
        directory.set_size("small");
        directory.run("init", 0).await;
        directory
    }

    /// Does what the console's consent page does.
    async fn log_in(&self) {
        let mut login = self.spawn(&self.scratch.path().join("user"), &format!("login {}", self.host));
        login.say("yes").await;
        let page = format!("{}/terraform-login?", self.admin.url);
        let printed = login.printed(&page).await;
        let query = printed.split_once(&page).unwrap().1.split(['\n', '\u{1b}']).next().unwrap();
        let request: BTreeMap<String, String> =
            url::form_urlencoded::parse(query.as_bytes()).into_owned().collect();
        let consented = self.admin.post("terraform-logins", json!(request)).await;
        // The client may stop listening before it has answered.
        drop(self.admin.http.get(consented["redirect_url"].as_str().unwrap()).send().await);
        login.exits(0).await;
    }

    fn spawn(&self, directory: &Path, line: &str) -> Running {
        let log = self.scratch.path().join(format!("{}.log", uuid::Uuid::new_v4()));
        let file = File::create(&log).unwrap();
        let mut command = self.command(&self.client);
        command.args(line.split(' ')).current_dir(directory).stdin(Stdio::piped());
        let child = command.stdout(file.try_clone().unwrap()).stderr(file).spawn().unwrap();
        Running { child, log, what: format!("`{line}` in {}", directory.display()) }
    }
}

/// A root module with one resource and two outputs.
pub(super) struct Directory<'a> {
    installation: &'a Installation,
    name: String,
    path: PathBuf,
}

impl Directory<'_> {
    pub(super) fn set_size(&self, size: &str) {
        let code = format!(
            "resource \"terraform_data\" \"server\" {{\ninput = \"{size}\"\n}}\n\
             output \"size\" {{\nvalue = terraform_data.server.output\n}}\n\
             output \"password\" {{\nvalue = \"hidden-value\"\nsensitive = true\n}}\n"
        );
        self.write("main.tf", &code);
    }

    pub(super) fn write(&self, file: &str, code: &str) {
        std::fs::write(self.path.join(file), code).unwrap();
    }

    pub(super) fn spawn(&self, line: &str) -> Running {
        self.installation.spawn(&self.path, line)
    }

    /// Asserts the exit code of a command, and returns what it printed.
    pub(super) async fn run(&self, line: &str, code: i32) -> String {
        self.spawn(line).exits(code).await
    }

    /// The same for a command that asks a question.
    pub(super) async fn answer(&self, line: &str, answer: &str, code: i32) -> String {
        let mut running = self.spawn(line);
        running.say(answer).await;
        running.exits(code).await
    }

    /// A deployment's executors have only the Terraform of their image, which may not be the client.
    pub(super) async fn use_available_tool(&self) {
        if self.installation.emulator.is_none() {
            let path = format!("workspaces/{}", self.id().await);
            self.installation.admin.put(&path, json!({ "tool": "terraform", "tool_version": null })).await;
        }
    }

    /// The ID of the workspace.
    pub(super) async fn id(&self) -> String {
        let all = self.installation.admin.get("workspaces?limit=200").await;
        let found = all["items"].as_array().unwrap().iter().find(|one| one["name"] == self.name.as_str());
        found.expect("`init` has created the workspace")["id"].as_str().unwrap().to_owned()
    }

    /// The newest run of the workspace; null if it has none.
    pub(super) async fn last_run(&self) -> Value {
        let runs = self.installation.admin.get(&format!("runs?workspace_id={}", self.id().await)).await;
        // A deployment's scheduled drift check can follow an apply at once.
        let mut runs = runs["items"].as_array().unwrap().iter();
        runs.find(|run| run["command"] != "drift").cloned().unwrap_or_default()
    }

    pub(super) async fn last_run_id(&self) -> String {
        self.last_run().await["id"].as_str().unwrap().to_owned()
    }
}

/// A client process whose standard output and error go to one file.
pub(super) struct Running {
    child: Child,
    log: PathBuf,
    what: String,
}

impl Running {
    pub(super) async fn say(&mut self, answer: &str) {
        let line = format!("{answer}\n");
        self.child.stdin.as_mut().unwrap().write_all(line.as_bytes()).await.unwrap();
    }

    /// Waits until the output contains the text, and returns the output.
    pub(super) async fn printed(&mut self, text: &str) -> String {
        eventually(&format!("{} prints {text}", self.what), || {
            let has_ended = self.child.try_wait().unwrap().is_some();
            let output = self.output();
            assert!(!has_ended || output.contains(text), "{} did not print {text}:\n{output}", self.what);
            output.contains(text)
        })
        .await;
        self.output()
    }

    /// Presses Ctrl-C and returns the output. The client must exit with 1.
    pub(super) async fn interrupt(self) -> String {
        kill(Pid::from_raw(i32::try_from(self.child.id().unwrap()).unwrap()), Signal::SIGINT).unwrap();
        self.exits(1).await
    }

    /// Asserts the exit code, and returns the output.
    pub(super) async fn exits(mut self, code: i32) -> String {
        let actual = self.ended().await;
        let output = self.output();
        assert_eq!(actual, Some(code), "{}:\n{output}", self.what);
        // A panic exits with 2, like a plan with changes.
        assert!(!output.contains("goroutine "), "{}:\n{output}", self.what);
        output
    }

    async fn ended(&mut self) -> Option<i32> {
        // `wait` would close the input, which fails a pending question.
        let _input = self.child.stdin.take();
        let status = tokio::time::timeout(DEADLINE, self.child.wait()).await;
        status.unwrap_or_else(|_| panic!("{} hangs:\n{}", self.what, self.output())).unwrap().code()
    }

    fn output(&self) -> String {
        String::from_utf8_lossy(&std::fs::read(&self.log).unwrap()).into_owned()
    }
}

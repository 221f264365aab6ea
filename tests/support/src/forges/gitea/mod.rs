//! A real Gitea on loopback.

mod repository;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::os::unix::fs::chown;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use http::{Method, StatusCode};
use nix::sys::signal::Signal;
use nix::unistd::{User, geteuid};
use plumbline_emulator::processes::{Account, run_as, signal_group, spawn};
use serde_json::{Value, json};
use tokio::process::{Child, Command};
use tokio::sync::Mutex;

pub use self::repository::GiteaRepository;
use super::{WAIT_MAX, http_client, text};
use crate::polling::{INTERVAL, poll};

/// The administrator, who owns the repositories.
const OWNER: &str = "acme";
const PASSWORD: &str = "a password for tests only";
/// Everything that is not needed is off, and password hashing is as cheap as possible.
const SETTINGS: &str = "DISABLE_SSH = true\nOFFLINE_MODE = true\n\
    [database]\nDB_TYPE = sqlite3\nSQLITE_JOURNAL_MODE = MEMORY\nSQLITE_TIMEOUT = 20000\n\
    [security]\nINSTALL_LOCK = true\nPASSWORD_HASH_ALGO = pbkdf2$2$16\n\
    [log]\nLEVEL = Warn\n[queue]\nTYPE = channel\n[indexer]\nISSUE_INDEXER_TYPE = db\n\
    [webhook]\nALLOWED_HOST_LIST = loopback\n[i18n]\nLANGS = en-US\nNAMES = English\n\
    [cron]\nENABLED = false\n[cron.update_checker]\nENABLED = false\n[actions]\nENABLED = false\n\
    [packages]\nENABLED = false\n[mirror]\nENABLED = false\n[oauth2]\nENABLED = false\n";

/// A running server. It is killed when dropped, and when this process ends in any way.
pub struct Gitea {
    process: Child,
    directory: tempfile::TempDir,
    origin: String,
    client: reqwest::Client,
    owner_token: String,
    tokens: Mutex<BTreeMap<String, String>>,
}

impl Gitea {
    /// `None`, with the reason printed, if Gitea is not installed.
    pub async fn start() -> Option<Self> {
        let Some(program) = std::env::var_os("PLUMBLINE_TEST_GITEA").map(PathBuf::from) else {
            eprintln!("SKIP: PLUMBLINE_TEST_GITEA is not set; `make test-e2e` sets it");
            return None;
        };
        // Gitea refuses to run as root. The tool table installs it where other accounts can read it.
        let account = geteuid().is_root().then(|| {
            let user = User::from_name("nobody").unwrap().expect("the account `nobody` exists");
            Account { uid: user.uid.as_raw(), gid: user.gid.as_raw() }
        });
        let directory = tempfile::Builder::new().prefix("plumbline-gitea-").tempdir().unwrap();
        let (home, port) = (directory.path().to_owned(), crate::ports::reserved_port());
        let origin = format!("http://127.0.0.1:{port}");
        let server = format!("[server]\nHTTP_ADDR = 127.0.0.1\nHTTP_PORT = {port}\nROOT_URL = {origin}/\n");
        std::fs::write(home.join("app.ini"), server + SETTINGS).unwrap();
        if let Some(Account { uid, gid }) = account {
            chown(home.join("app.ini"), Some(uid), Some(gid)).unwrap();
            chown(&home, Some(uid), Some(gid)).unwrap();
        }
        let log = std::fs::File::create(home.join("output")).unwrap();
        let mut web = command(&program, &home, account);
        web.arg("web").stdout(log.try_clone().unwrap()).stderr(log);
        let process = spawn(web, Signal::SIGKILL).await.unwrap();
        let (client, owner_token, tokens) = (http_client(), String::new(), Mutex::default());
        let mut gitea = Self { process, directory, origin, client, owner_token, tokens };
        gitea.wait_until_ready().await;
        gitea.owner_token = create_owner(command(&program, &home, account)).await;
        Some(gitea)
    }

    /// Creates a private repository.
    pub async fn repository(&self, name: &str) -> GiteaRepository<'_> {
        GiteaRepository::create(self, name).await
    }

    /// An API token of an account, which is created on first use.
    pub async fn token(&self, login: &str) -> String {
        if login == OWNER {
            return self.owner_token.clone();
        }
        let mut tokens = self.tokens.lock().await;
        if !tokens.contains_key(login) {
            let email = format!("{login}@example.com");
            let user = json!({ "username": login, "email": email, "password": PASSWORD, "must_change_password": false });
            let created = self.request(Method::POST, "admin/users").bearer_auth(&self.owner_token);
            send(created.json(&user)).await.unwrap();
            let issued = self.request(Method::POST, &format!("users/{login}/tokens"));
            let issued =
                issued.basic_auth(login, Some(PASSWORD)).json(&json!({ "name": "test", "scopes": ["all"] }));
            let token = text(&send(issued).await.unwrap()["sha1"]);
            tokens.insert(login.into(), token);
        }
        tokens[login].clone()
    }

    /// Calls the API as an account. A `null` body is not sent.
    async fn call(
        &self,
        login: &str,
        method: Method,
        path: &str,
        body: &Value,
    ) -> Result<Value, (StatusCode, String)> {
        let request = self.request(method, path).bearer_auth(self.token(login).await);
        send(if body.is_null() { request } else { request.json(body) }).await
    }

    fn request(&self, method: Method, path: &str) -> reqwest::RequestBuilder {
        self.client.request(method, format!("{}/api/v1/{path}", self.origin))
    }

    async fn wait_until_ready(&mut self) {
        let log = || std::fs::read_to_string(self.directory.path().join("output")).unwrap();
        poll(WAIT_MAX, INTERVAL, || {
            let ended = self.process.try_wait().unwrap();
            assert!(ended.is_none(), "Gitea exited ({ended:?}): {}", log());
            let request = self.client.get(format!("{}/api/healthz", self.origin));
            async { request.send().await.map(drop).map_err(|_| format!("Gitea did not start: {}", log())) }
        })
        .await;
    }
}

impl Drop for Gitea {
    fn drop(&mut self) {
        signal_group(&self.process, Signal::SIGKILL);
    }
}

fn command(program: &Path, home: &Path, account: Option<Account>) -> Command {
    // The package brings its own Git.
    let mut path = OsString::from(program.parent().unwrap());
    path.push(":");
    path.push(std::env::var_os("PATH").unwrap());
    let mut command = Command::new(program);
    command.env_clear().env("PATH", path).env("HOME", home).env("GITEA_WORK_DIR", home).env("USER", "gitea");
    command.arg("--config").arg(home.join("app.ini")).current_dir(home).stdin(Stdio::null());
    run_as(&mut command, account);
    command
}

/// Returns the token. The first account cannot be created through the API.
async fn create_owner(mut command: Command) -> String {
    command.args(["admin", "user", "create", "--admin", "--username", OWNER, "--email", "acme@example.com"]);
    command.args(["--random-password", "--must-change-password=false", "--access-token"]);
    let output = command.kill_on_drop(true).output().await.unwrap();
    assert!(output.status.success(), "{output:?}");
    let printed = String::from_utf8(output.stdout).unwrap();
    let line = printed.lines().find(|line| line.starts_with("Access token")).expect("a token is printed");
    line.rsplit(' ').next().unwrap().to_owned()
}

async fn send(request: reqwest::RequestBuilder) -> Result<Value, (StatusCode, String)> {
    let response = request.send().await.unwrap();
    let (status, body) = (response.status(), response.text().await.unwrap());
    if status.is_success() {
        Ok(serde_json::from_str(&body).unwrap_or_default())
    } else {
        Err((status, body))
    }
}

//! A user with a checkout, an S3 bucket for states, and a running installation.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use plumbline_emulator::Emulator;
use plumbline_test_support::cli::server::{Ran, ran};
use plumbline_test_support::emulator::program::scratch;
use plumbline_test_support::emulator::session::Session;
use plumbline_test_support::emulator::template::initialised;
use plumbline_test_support::git::{Repository, commit_and_push, init_with_work_tree, serve};
use plumbline_test_support::store::object_stores::s3::serve_s3s_to;
use serde_json::Value;
use tokio::process::Command;

pub struct AdoptionFixture {
    pub emulator: Emulator,
    pub session: Session,
    pub repository: Repository,
    /// The user's checkout.
    pub work: PathBuf,
    /// A directory outside any checkout; also the user's home.
    pub outside: PathBuf,
    /// The directory behind the bucket `states`.
    pub bucket: PathBuf,
    s3_url: String,
    _scratch: tempfile::TempDir,
}

impl AdoptionFixture {
    pub async fn start() -> Self {
        let scratch = scratch();
        let [root, outside, bucket] = ["git", "outside", "s3/states"].map(|name| scratch.path().join(name));
        for directory in [&root, &outside.join("tmp"), &bucket] {
            std::fs::create_dir_all(directory).unwrap();
        }
        let emulator = Emulator::start(initialised(scratch.path().join("home")).await).await.unwrap();
        let (session, repository) = (Session::sign_in(&emulator.facts).await, serve(&root, None).await);
        let s3_url = serve_s3s_to(scratch.path().join("s3"), "key", "s3-secret")
            .await
            .replace("localhost", "127.0.0.1");
        let work = root.join("work");
        init_with_work_tree(&root, &repository.url);
        std::fs::write(work.join(".gitignore"), ".terraform/\n*.backup\n").unwrap();
        Self { emulator, session, repository, work, outside, bucket, s3_url, _scratch: scratch }
    }

    /// The settings of an S3 backend, after the given ones.
    pub fn s3(&self, first: &str) -> String {
        format!(
            r#"{first}
    region                      = "us-east-1"
    access_key                  = "key"
    secret_key                  = "s3-secret"
    endpoints                   = {{ s3 = "{url}", sts = "{url}", iam = "{url}" }}
    use_path_style              = true
    skip_credentials_validation = true
    skip_metadata_api_check     = true
    skip_requesting_account_id  = true
    skip_s3_checksum            = true
"#,
            url = self.s3_url
        )
    }

    pub fn write(&self, name: &str, text: &str) {
        let path = self.work.join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
    }

    pub async fn push(&self) {
        commit_and_push(&self.work).await;
    }

    /// Creates a workspace for a directory, and returns its ID.
    pub async fn create(&self, name: &str, directory: &str) -> String {
        let url = &self.repository.url;
        let line = format!(
            "workspace create {name} --environment dev --repo-url {url} --repo-ref main --dir {directory} --json"
        );
        self.ok(&line).await.json()["id"].as_str().unwrap().to_owned()
    }

    async fn run(&self, program: impl AsRef<std::ffi::OsStr>, directory: &Path, line: &str) -> Ran {
        let mut command = Command::new(program);
        command
            .args(line.split(' '))
            .current_dir(directory)
            .stdin(Stdio::null())
            .kill_on_drop(true)
            .env_clear();
        command.env("PATH", std::env::var_os("PATH").unwrap()).env("HOME", &self.outside);
        command.env("TMPDIR", self.outside.join("tmp"));
        command.envs(
            Some(self.outside.join("ca.pem"))
                .filter(|file| file.exists())
                .map(|file| ("SSL_CERT_FILE", file)),
        );
        command.env("CHECKPOINT_DISABLE", "1").env("AWS_EC2_METADATA_DISABLED", "true");
        command.env("PLUMB_SERVER", &self.session.url).env("PLUMB_API_KEY", &self.session.token);
        ran(command.env("PLUMB_BUSINESS_UNIT", "default").output().await.unwrap())
    }

    /// Plain terraform in a directory of the checkout. It must succeed.
    pub async fn terraform(&self, directory: &str, lines: &[&str]) -> String {
        let mut stdout = String::new();
        for line in lines {
            let ran = self.run("terraform", &self.work.join(directory), line).await;
            assert_eq!(ran.code, 0, "terraform {line}: {ran:?}");
            stdout = ran.stdout;
        }
        stdout
    }

    pub async fn plumb_in(&self, directory: &Path, line: &str) -> Ran {
        self.run(plumbline_tests::bin("plumb"), directory, line).await
    }

    /// `plumb` outside the checkout.
    pub async fn plumb(&self, line: &str) -> Ran {
        self.plumb_in(&self.outside, line).await
    }

    pub async fn ok(&self, line: &str) -> Ran {
        let ran = self.plumb(line).await;
        assert_eq!(ran.code, 0, "plumb {line}: {ran:?}");
        ran
    }

    pub async fn versions(&self, workspace: &str) -> Vec<Value> {
        self.ok(&format!("state versions {workspace} --json")).await.json()["items"]
            .as_array()
            .unwrap()
            .clone()
    }
}

/// The content of every file below a directory.
pub fn snapshot(directory: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut files = BTreeMap::new();
    for entry in std::fs::read_dir(directory).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            files.append(&mut snapshot(&path));
        } else {
            files.insert(path.clone(), std::fs::read(path).unwrap());
        }
    }
    files
}

/// The entry of a workspace in the output of `adopt --json`.
pub fn item(ran: &Ran, name: &str) -> Value {
    let report = ran.json();
    report["items"].as_array().unwrap().iter().find(|item| item["name"] == name).unwrap().clone()
}

#[track_caller]
pub fn assert_says(ran: &Ran, code: i32, parts: &[&str]) {
    let output = format!("{}{}", ran.stdout, ran.stderr);
    assert_eq!(ran.code, code, "{output}");
    for part in parts {
        assert!(output.contains(part), "no {part:?} in:\n{output}");
    }
    assert!(!output.contains("s3-secret"), "{output}");
}

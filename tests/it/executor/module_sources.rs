//! Private modules over SSH, from other Git hosts, and from buckets.

use std::io::Write as _;
use std::path::Path;

use plumbline_core::formats::protocol::{AwsKeys, GitCredential};
use plumbline_core::targets::git_credentials::{AppKey, GitSecret};
use plumbline_test_support::executor::fake_callback::FakeCallback;
use plumbline_test_support::executor::fake_tool;
use plumbline_test_support::executor::world::{ExecutorFixture, Finished, open_directory};
use plumbline_test_support::fake_github::{self, FakeGithub};
use plumbline_test_support::server_process::ServerProcess;
use plumbline_test_support::sshd::Sshd;
use serde_json::json;

use super::clone::{Forge, token};
use super::credentials::aws;
use super::git_access::{add_repository, failed};
use super::variables::variable;

const RESOURCE: &str = "resource \"terraform_data\" \"one\" {}\n";
const SECRET: &str = "s3cret-s3cret";

fn call(name: &str, source: &str) -> String {
    format!("module \"{name}\" {{ source = \"{source}\" }}\n")
}

fn key(sshd: &Sshd, host_key: String) -> GitCredential {
    GitCredential {
        host: format!("127.0.0.1:{}", sshd.port),
        path_prefix: String::new(),
        secret: GitSecret::SshKey { private_key: sshd.client_key(), host_keys: vec![host_key] },
    }
}

async fn plan_with(world: &ExecutorFixture, credentials: Vec<GitCredential>) -> Finished {
    let fake = FakeCallback::start(world.bundle.clone()).await;
    *fake.module_credentials.lock().unwrap() = credentials;
    world.start_against(fake).finish().await
}

#[tokio::test]
async fn a_module_over_ssh_calls_modules_on_other_hosts_with_their_own_credentials() {
    let Some(sshd) = Sshd::start().await else { return };
    let github = FakeGithub::start().await;
    let mut world = ExecutorFixture::with(&[("main.tf", "")]);
    let second = Forge::serve_to(&mut world, fake_github::LOGIN).await;
    let own = Forge::serve(&mut world).await;
    add_repository(&world, "second", "main.tf", RESOURCE, None);
    add_repository(&world, "rewritten", "main.tf", RESOURCE, None);
    let calls = call("second", &format!("git::http://{}/second.git", second.host))
        + &call("rewritten", "git@127.0.0.1:rewritten.git");
    add_repository(&world, "outer", "main.tf", &calls, None);
    let outer = sshd.url(&world.repo().with_file_name("outer.git"));
    world.commit(&[("main.tf", &call("outer", &format!("git::{outer}")))]);
    world.bundle.source.credentials = vec![token(&own.host, SECRET)];
    let app = GitSecret::GithubApp(AppKey {
        app_id: fake_github::APP_ID.into(),
        installation_id: fake_github::INSTALLATION_ID,
        api_url: github.url.clone(),
        private_key: github.private_key(),
    });
    let app = GitCredential { host: second.host.clone(), path_prefix: "second".into(), secret: app };

    let planned = plan_with(&world, vec![key(&sshd, sshd.fingerprint()), app]).await;

    let logs = planned.fake.all_logs();
    for name in ["second", "rewritten"] {
        assert!(
            logs.contains(&format!("module.outer.module.{name}.terraform_data.one will be created")),
            "{logs}"
        );
    }
    assert_eq!(sshd.log().matches("Accepted publickey").count(), 1, "{}", sshd.log());
    assert!(own.tried.lock().unwrap().iter().any(|path| path.starts_with("/rewritten.git")));
    assert!(second.tried.lock().unwrap().iter().all(|path| path.starts_with("/second.git")));
    let mut archive = Vec::new();
    let packed = planned.fake.told().artifacts["working_directory"].clone();
    std::io::copy(&mut flate2::read::GzDecoder::new(&packed[..]), &mut archive).unwrap();
    let archive = String::from_utf8_lossy(&archive).into_owned();
    assert!(archive.contains(&format!("url = {outer}")), "the clone keeps its own URL");
    let private_key = sshd.client_key();
    for text in [archive, logs, world.executor_log()] {
        for secret in [SECRET, fake_github::TOKEN, private_key.lines().nth(2).unwrap()] {
            assert!(!text.contains(secret));
        }
    }
}

#[tokio::test]
async fn a_module_without_a_usable_credential_fails_with_its_host_and_the_remedy() {
    let Some(sshd) = Sshd::start().await else { return };
    let mut world = ExecutorFixture::with(&[("main.tf", "")]);
    let local = world.bundle.source.repo_url.clone();
    let forge = Forge::serve(&mut world).await;
    world.bundle.source.repo_url = local;
    add_repository(&world, "module", "main.tf", RESOURCE, None);
    let ssh = sshd.url(&world.repo().with_file_name("module.git"));
    let http = format!("http://{}/module.git", forge.host);
    let elsewhere = |credential| GitCredential { path_prefix: "other".into(), ..credential };
    let other_host = sshd.other_host_line().split(' ').take(2).collect::<Vec<_>>().join(" ");
    let cases = [
        (
            &ssh,
            elsewhere(key(&sshd, sshd.fingerprint())),
            format!("--kind ssh-key --host 127.0.0.1:{}", sshd.port),
        ),
        (&ssh, key(&sshd, other_host), "does not match the credential's host keys".into()),
        (&http, elsewhere(token(&forge.host, SECRET)), format!("--kind token --host {}", forge.host)),
        (&http, token(&forge.host, "wrong-token"), format!("plumb git-credential test NAME {http}")),
    ];
    for (url, credential, expected) in cases {
        assert!(forge.tried.lock().unwrap().is_empty(), "a token is sent only below its path prefix");
        world.commit(&[("main.tf", &call("m", &format!("git::{url}")))]);

        let (_, error) = failed(&plan_with(&world, vec![credential]).await);

        assert!(error.contains(&expected), "{error}");
    }
    assert!(!sshd.log().contains("Accepted publickey"), "{}", sshd.log());
}

fn zipped(main: &str) -> Vec<u8> {
    let mut archive = zip::ZipWriter::new(std::io::Cursor::new(Vec::new()));
    archive.start_file("main.tf", zip::write::SimpleFileOptions::default()).unwrap();
    archive.write_all(main.as_bytes()).unwrap();
    archive.finish().unwrap().into_inner()
}

/// Runs the world with OpenTofu, which accepts another S3 endpoint. Its `init` leaves its Google key in `signs`.
fn use_tofu(world: &mut ExecutorFixture, tofu: &str, signs: &Path) {
    let (program, key) = (signs.join("program"), signs.join("google-key"));
    std::fs::copy(tofu, &program).unwrap();
    let script = format!(
        "#!/bin/sh\nif [ -n \"$AWS_METADATA_URL\" ] && [ \"$1\" != plan ]; then exit 9; fi\n\
         if [ -s \"$GOOGLE_APPLICATION_CREDENTIALS\" ]; then cat \"$GOOGLE_APPLICATION_CREDENTIALS\" > {}; fi\n\
         exec {} \"$@\"\n",
        key.display(),
        program.display()
    );
    let tools = signs.join("tools");
    fake_tool::install(&tools, ".", "tofu", &script);
    world.environment.push(("PLUMBLINE_TOOL_DIRS".into(), tools.display().to_string()));
    world.bundle.tool.name = "tofu".into();
    let version = std::process::Command::new(tofu).args(["version", "-json"]).output().unwrap().stdout;
    let version: serde_json::Value = serde_json::from_slice(&version).unwrap();
    world.bundle.tool.version = version["terraform_version"].as_str().map(str::to_owned);
}

#[tokio::test]
async fn modules_in_buckets_are_downloaded_with_the_accounts_of_the_workspace_and_not_of_the_executor() {
    const GOOGLE_KEY: &str = "{\"private_key\":\"planted-google-key\"}";
    let Ok(tofu) = std::env::var("PLUMBLINE_TEST_TOFU") else {
        return eprintln!("SKIP: PLUMBLINE_TEST_TOFU is not set");
    };
    let arguments = "-scheme http -host 127.0.0.1 -backend memory -port {port} -public-host 127.0.0.1:{port}";
    let servers = tokio::join!(ServerProcess::moto(), ServerProcess::start("PLUMBLINE_TEST_GCS", arguments));
    let (Some((_moto, s3)), Some((_emulator, gcs))) = servers else { return };
    let client = reqwest::Client::new();
    let outer = zipped(&call("inner", "www.googleapis.com/storage/v1/modules/inner.zip"));
    for request in [
        client.put(format!("{s3}/modules")),
        client.put(format!("{s3}/modules/outer.zip")).header("content-type", "application/zip").body(outer),
        client.post(format!("{gcs}/storage/v1/b?project=project")).json(&json!({ "name": "modules" })),
        client
            .post(format!("{gcs}/upload/storage/v1/b/modules/o?uploadType=media&name=inner.zip"))
            .body(zipped(RESOURCE)),
    ] {
        request.send().await.unwrap().error_for_status().unwrap();
    }
    let stack = call("outer", "modules.s3-eu-west-1.amazonaws.com/outer.zip");
    let mut world = ExecutorFixture::with(&[("main.tf", &stack)]);
    let signs = open_directory();
    use_tofu(&mut world, &tofu, signs.path());
    // The proxy keeps every request on this machine, even if a tool ignores the endpoints.
    for (name, value) in [
        ("HTTPS_PROXY", s3.as_str()),
        ("AWS_ACCESS_KEY_ID", "AKIAEXECUTOR"),
        ("AWS_SECRET_ACCESS_KEY", "ambient"),
    ] {
        world.environment.push((name.into(), value.into()));
    }
    world.bundle.environment_variables = vec![
        variable("AWS_ENDPOINT_URL", &s3, false, false),
        variable("AWS_METADATA_URL", &s3, false, false),
        variable("STORAGE_EMULATOR_HOST", gcs.trim_start_matches("http://"), false, false),
    ];

    let (_, error) = failed(&world.run().await);

    assert!(
        error.contains("from s3-eu-west-1.amazonaws.com") && error.contains("--aws-account-id"),
        "{error}"
    );

    world.bundle.aws = Some(aws(Some(AwsKeys {
        access_key_id: "AKIA0123456789ABCDEF".into(),
        secret_access_key: SECRET.into(),
        session_token: None,
    })));
    world.bundle.environment.insert("GOOGLE_CREDENTIALS".into(), GOOGLE_KEY.into());

    let logs = world.run().await.fake.all_logs();

    assert!(logs.contains("module.outer.module.inner.terraform_data.one will be created"), "{logs}");
    assert_eq!(std::fs::read_to_string(signs.path().join("google-key")).unwrap(), GOOGLE_KEY);
}

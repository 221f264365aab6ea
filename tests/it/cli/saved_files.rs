//! Files and stdin as Windows saves them reach the API like plain UTF-8.

use plumbline_test_support::cli::saved_files::AS_ON_WINDOWS;
use plumbline_test_support::cli::server::{FakeServer, Plumb, Ran, Reply, ran};
use serde_json::json;
use tokio::io::AsyncWriteExt as _;

const ID: &str = "01890000-0000-7000-8000-000000000001";

async fn run(plumb: &Plumb, line: &str, stdin: &[u8]) -> Ran {
    let mut command = plumb.command(&Vec::from_iter(line.split(' ')));
    let mut child = command.current_dir(plumb.config()).spawn().expect("plumb starts");
    // A command that reads a file may exit without reading stdin.
    let _ = child.stdin.take().expect("piped").write_all(stdin).await;
    ran(child.wait_with_output().await.expect("plumb ends"))
}

#[tokio::test]
async fn tokens_keys_and_passwords_are_sent_like_their_plain_text() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let token = "git-credential create a --host git.example.com --kind token";
    let ssh = "git-credential create a --host git.example.com --kind ssh-key --secret-file saved";
    let gcp = "account gcp create payments-prod --name a --key-file saved";
    let password = "password --password-stdin";
    let cases = [
        (token, "not-a-real-token \n", ("POST", "/git-credentials"), "token", "not-a-real-token"),
        (ssh, "first\nsecond\n", ("POST", "/git-credentials"), "private_key", "first\nsecond"),
        (gcp, "{\n}\n", ("POST", "/gcp-projects"), "service_account_json", "{\n}\n"),
        (password, " old é \nnew\n", ("PUT", "/me/password"), "current_password", " old é "),
        (password, "old\n new é \n", ("PUT", "/me/password"), "new_password", " new é "),
    ];
    for (line, text, (method, path), field, expected) in cases {
        server.on(method, path, [Reply::json(&json!({ "id": ID }))]);
        for encoding in AS_ON_WINDOWS {
            let before = server.asked(method, path).len();
            std::fs::write(plumb.config().join("saved"), encoding(text)).unwrap();

            let ran = run(&plumb, line, &encoding(text)).await;

            let sent = server.asked(method, path).get(before).map(|asked| asked.body[field].clone());
            assert_eq!(sent, Some(json!(expected)), "{line}: {ran:?}");
        }
    }
    let latin1 = run(&plumb, token, b"caf\xe9\n").await;
    assert!(latin1.code == 1 && latin1.stderr.contains("save it as UTF-8"), "{latin1:?}");
}

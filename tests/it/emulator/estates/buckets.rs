//! An estate whose states are in an S3 bucket on moto, with the cloud account that reaches it.

use std::path::Path;

use plumbline_emulator::Options;
use plumbline_test_support::emulator::session::client;
use plumbline_test_support::server_process::ServerProcess;
use reqwest::{Method, Response, StatusCode};
use serde_json::Value;

use super::Estate;

/// The options of `workspace create` and `workspace update` that link the account.
pub(crate) const ACCOUNT: &str = "--aws-account-id 123456789012 --region eu-west-1";
const ACCESS_KEY_ID: &str = "AKIA0123456789ABCDEF";
const SECRET_ACCESS_KEY: &str = "not-a-secret-access-key";

/// The bucket `states`. moto stops when it is dropped.
pub(crate) struct Bucket {
    pub url: String,
    _moto: ServerProcess,
}

impl Bucket {
    /// `None`, with a skip notice, without moto.
    pub(crate) async fn start() -> Option<Self> {
        Some(Self::on(ServerProcess::moto().await?).await)
    }

    /// Creates the bucket in a moto that is already running.
    pub(crate) async fn on((moto, url): (ServerProcess, String)) -> Self {
        let bucket = Self { url, _moto: moto };
        bucket.send(Method::PUT, "", String::new()).await.error_for_status().expect("the bucket is created");
        bucket
    }

    /// An estate with these files, in which [`ACCOUNT`] is registered.
    pub(crate) async fn estate(&self, files: &[(&str, &str)]) -> Estate {
        self.adjusted(files, |_| {}).await
    }

    pub(crate) async fn adjusted(&self, files: &[(&str, &str)], adjust: impl FnOnce(&mut Options)) -> Estate {
        let estate = Estate::adjusted(files, |options| {
            options.sts_endpoint = Some(self.url.clone());
            options.aws_inventory_endpoint = Some(self.url.clone());
            adjust(options);
        })
        .await;
        let register = format!(
            "echo {SECRET_ACCESS_KEY} | plumb account aws create 123456789012 --name estate --region eu-west-1 \
             --access-key-id {ACCESS_KEY_ID} --secret-stdin"
        );
        estate.terminal.ok(&register).await;
        estate.plumb("integration set drift interval_hours=0", 0).await;
        estate
    }

    /// The settings of the backend, one a line: for a `backend` block, or the `config` of a reader or of `remote_state`.
    pub(crate) fn settings(&self, key: &str) -> String {
        format!(
            "bucket = \"states\"\nkey = \"{key}\"\nregion = \"eu-west-1\"\nendpoints = {{ s3 = \"{}\" }}\n\
             use_path_style = true\nuse_lockfile = true\nskip_credentials_validation = true\n\
             skip_requesting_account_id = true\nskip_metadata_api_check = true\n",
            self.url
        )
    }

    /// A file with the `backend` block.
    pub(crate) fn backend(&self, key: &str) -> String {
        format!("terraform {{\nbackend \"s3\" {{\n{}}}\n}}\n", self.settings(key))
    }

    /// Runs a shell command with the bucket's credentials, as on a laptop. Requires success, and returns the output.
    pub(crate) async fn locally(&self, directory: &Path, command: &str) -> String {
        let mut shell = tokio::process::Command::new("sh");
        shell.args(["-c", command]).current_dir(directory).kill_on_drop(true);
        shell.envs([
            ("AWS_ACCESS_KEY_ID", ACCESS_KEY_ID),
            ("AWS_SECRET_ACCESS_KEY", SECRET_ACCESS_KEY),
            ("AWS_EC2_METADATA_DISABLED", "true"),
            ("AWS_ENDPOINT_URL", self.url.as_str()),
            ("CHECKPOINT_DISABLE", "1"),
            ("TF_INPUT", "0"),
        ]);
        let output = shell.output().await.expect("a shell");
        let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        assert!(output.status.success(), "{command}:\n{text}");
        text
    }

    /// A JSON object of the bucket, such as a state or its lock. `None` if there is none.
    pub(crate) async fn find(&self, key: &str) -> Option<Value> {
        let response = self.send(Method::GET, key, String::new()).await;
        if response.status() == StatusCode::NOT_FOUND {
            return None;
        }
        Some(response.error_for_status().expect(key).json().await.expect(key))
    }

    pub(crate) async fn put(&self, key: &str, content: &Value) {
        self.send(Method::PUT, key, content.to_string()).await.error_for_status().expect(key);
    }

    pub(crate) async fn send(&self, method: Method, key: &str, body: String) -> Response {
        // moto reads the service and region from this header and does not verify the signature.
        let authorization = "AWS4-HMAC-SHA256 Credential=test/20260101/us-east-1/s3/aws4_request, SignedHeaders=host, Signature=0";
        let url = format!("{}/states/{key}", self.url);
        let request =
            client().request(method, url.trim_end_matches('/')).header("Authorization", authorization);
        request.header("Content-Type", "application/json").body(body).send().await.expect("moto responds")
    }
}

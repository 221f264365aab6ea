//! A first deployment and a root key rotation with the real function binaries, moto's Secrets Manager, and a database
//! owner that is not a superuser. The cluster is private because role passwords apply to a whole cluster.

use std::process::Stdio;
use std::time::Duration;

use axum::extract::Request;
use axum::middleware::{Next, from_fn};
use axum::response::IntoResponse as _;
use plumbline_core::identity::users::passwords::verify;
use plumbline_core::platform::db::Query as _;
use plumbline_core::platform::secrets::Keyring;
use plumbline_emulator::postgres::Cluster;
use plumbline_runtime::Function;
use plumbline_test_support::faults::worker_program::runtime_api;
use plumbline_test_support::plane::ROOT_KEY;
use plumbline_test_support::server_process::ServerProcess;
use plumbline_test_support::store::deployment::{empty_database, pool};
use serde_json::{Value, json};

const NEW_ROOT_KEY: &str = "the root key of this year, 32 characters or more";
/// moto takes the service and the region from this header, and does not verify the signature.
const AUTHORIZATION: &str = "AWS4-HMAC-SHA256 Credential=none/20260101/us-east-1/secretsmanager/aws4_request, SignedHeaders=host, Signature=0";
const INVOCATION_TIMEOUT: Duration = Duration::from_secs(120);

struct Installation {
    cluster: Cluster,
    aws_url: String,
    http: reqwest::Client,
    _moto: ServerProcess,
    scratch: tempfile::TempDir,
}

impl Installation {
    /// An empty database, and a secret without a value for each name. `None` without moto.
    async fn start(names: &[&str]) -> Option<Self> {
        let (moto, aws_url) = ServerProcess::moto().await?;
        let scratch = tempfile::Builder::new().prefix("plumbline-test-").tempdir().unwrap();
        let cluster = empty_database(scratch.path()).await;
        let http = reqwest::Client::builder().no_proxy().build().unwrap();
        let installation = Self { cluster, aws_url, http, _moto: moto, scratch };
        for name in names {
            installation.aws("CreateSecret", json!({ "Name": name })).await;
        }
        Some(installation)
    }

    async fn aws(&self, operation: &str, body: Value) -> Value {
        let request = self.http.post(&self.aws_url).header("authorization", AUTHORIZATION);
        let request = request.header("x-amz-target", format!("secretsmanager.{operation}"));
        let request = request.header("content-type", "application/x-amz-json-1.1").body(body.to_string());
        request.send().await.unwrap().error_for_status().unwrap().json().await.unwrap()
    }

    async fn secret(&self, name: &str) -> Value {
        let response = self.aws("GetSecretValue", json!({ "SecretId": name })).await;
        serde_json::from_str(response["SecretString"].as_str().unwrap()).unwrap()
    }

    async fn put(&self, name: &str, entries: &Value) {
        self.aws("PutSecretValue", json!({ "SecretId": name, "SecretString": entries.to_string() })).await;
    }

    /// Invokes a function once, with the secret of the same name. Returns its response or its error.
    async fn invoke(&self, function: &str) -> Value {
        let (sender, mut results) = tokio::sync::mpsc::unbounded_channel();
        let router = runtime_api().layer(from_fn(move |request: Request, next: Next| {
            let sender = sender.clone();
            async move {
                if request.method() != http::Method::POST {
                    return next.run(request).await;
                }
                let _ = sender.send(axum::body::to_bytes(request.into_body(), usize::MAX).await.unwrap());
                http::StatusCode::ACCEPTED.into_response()
            }
        }));
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        tokio::spawn(async move { axum::serve(listener, router).await.unwrap() });
        let mut child = tokio::process::Command::new(plumbline_tests::bin(&format!("plumbline-{function}")))
            .env_clear()
            .envs([
                ("AWS_LAMBDA_FUNCTION_NAME", function),
                ("AWS_LAMBDA_FUNCTION_VERSION", "$LATEST"),
                ("AWS_LAMBDA_FUNCTION_MEMORY_SIZE", "512"),
                ("AWS_LAMBDA_LOG_GROUP_NAME", function),
                ("AWS_LAMBDA_LOG_STREAM_NAME", function),
                ("AWS_REGION", "us-east-1"),
                ("AWS_ACCESS_KEY_ID", "none"),
                ("AWS_SECRET_ACCESS_KEY", "none"),
                ("AWS_EC2_METADATA_DISABLED", "true"),
                ("AWS_ENDPOINT_URL", self.aws_url.as_str()),
                ("PGHOST", "127.0.0.1"),
                ("PGDATABASE", "plumbline"),
                ("PGSSLMODE", "disable"),
                ("PLUMBLINE_SECRET_ARN", function),
                ("PLUMBLINE_PUBLIC_URL", self.aws_url.as_str()),
                ("PLUMBLINE_BLOBS", "s3://plumbline"),
                ("PLUMBLINE_OUTBOUND_FUNCTION", "outbound"),
                ("PLUMBLINE_LAUNCHER", "local"),
            ])
            .env("AWS_LAMBDA_RUNTIME_API", address.to_string())
            .env("PGPORT", self.cluster.port.to_string())
            .env("PLUMBLINE_EXECUTOR_PROGRAM", plumbline_tests::bin("executor-task"))
            .env("PLUMBLINE_EXECUTOR_DIRECTORY", self.scratch.path())
            .stdin(Stdio::null())
            .stdout(
                std::fs::File::options()
                    .create(true)
                    .append(true)
                    .open(self.scratch.path().join("functions.log"))
                    .unwrap(),
            )
            .kill_on_drop(true)
            .spawn()
            .unwrap();
        tokio::select! {
            body = tokio::time::timeout(INVOCATION_TIMEOUT, results.recv()) => {
                serde_json::from_slice(&body.unwrap().unwrap()).unwrap()
            }
            status = child.wait() => panic!("{function} exited: {status:?}"),
        }
    }

    /// The logs of Postgres and of all functions.
    fn logs(&self) -> String {
        let read = |name: &str| std::fs::read_to_string(self.scratch.path().join(name)).unwrap();
        read("postgres.log") + read("functions.log").as_str()
    }

    /// Checks that each function's secret has exactly its keys and a working login. Returns the passwords.
    async fn check_secrets(&self, keys: &Keyring) -> Vec<String> {
        let mut passwords = Vec::new();
        for function in Function::ALL {
            let secret = self.secret(function.as_str()).await;
            let (role, password) = (function.role(), secret["PGPASSWORD"].as_str().unwrap());
            let mut expected: Value = function.keys(keys).export().into_iter().collect();
            expected["PGUSER"] = json!(role);
            expected["PGPASSWORD"] = json!(password);
            if function == Function::Worker {
                expected["PLUMBLINE_POOL_SIZE"] = json!("2");
            }
            assert_eq!(secret, expected);
            let db = pool(format!("postgres://{role}:{password}@127.0.0.1:{}/plumbline", self.cluster.port));
            db.conn().await.unwrap().query("SELECT 1 FROM business_units", &[]).await.unwrap();
            passwords.push(password.to_owned());
        }
        passwords
    }

    /// Checks that the admin's secret matches the only superadmin, a member of `default`. Returns the password.
    async fn check_admin(&self) -> String {
        const ADMIN: &str = "
            SELECT email, password_hash FROM users
            JOIN memberships ON memberships.user_id = users.id
            JOIN business_units ON business_units.id = memberships.business_unit_id
            WHERE is_superadmin AND slug = 'default'";
        let secret = self.secret("admin").await;
        let db = pool(self.cluster.url("plumbline"));
        let row = db.conn().await.unwrap().query_one(ADMIN, &[]).await.unwrap();
        assert_eq!(secret["email"].as_str(), Some(row.get::<_, &str>(0)));
        let password = secret["password"].as_str().unwrap().to_owned();
        assert!(verify(password.clone(), row.get(1), 4).await);
        password
    }
}

#[tokio::test]
async fn migrate_prepares_an_empty_installation_and_logins_survive_a_root_key_rotation() {
    let functions = Function::ALL.map(Function::as_str);
    let names = [&functions[..], &["migrate", "admin"][..]].concat();
    let Some(installation) = Box::pin(Installation::start(&names)).await else { return };
    let arns: Value = functions.into_iter().map(|name| (name, name)).collect();
    let mut settings = json!({
        "PGUSER": "deployer",
        "PGPASSWORD": "for-tests-only",
        "CREDENTIAL_ENCRYPTION_KEY": ROOT_KEY,
        "PLUMBLINE_FUNCTION_SECRETS": arns.to_string(),
        "PLUMBLINE_ADMIN_EMAIL": "admin@plumbline.test",
        "PLUMBLINE_ADMIN_SECRET_ARN": "missing",
        "PLUMBLINE_LIMIT_BCRYPT_COST": "10",
    });
    installation.put("migrate", &settings).await;
    installation.put("worker", &json!({ "PLUMBLINE_POOL_SIZE": "2" })).await;

    // An admin whose password cannot be stored is not created, so the next invocation creates it.
    let failed = installation.invoke("migrate").await.to_string();
    assert!(failed.contains("cannot write the secret in PLUMBLINE_ADMIN_SECRET_ARN"), "{failed}");
    settings["PLUMBLINE_ADMIN_SECRET_ARN"] = json!("admin");
    installation.put("migrate", &settings).await;
    let first = installation.invoke("migrate").await;
    assert_eq!(first["admin_created"], json!(true), "{first}");
    let passwords = installation.check_secrets(&Keyring::from_root(ROOT_KEY).unwrap()).await;
    for function in ["worker", "drift"] {
        assert_eq!(installation.invoke(function).await, Value::Null, "{function}");
    }
    let unchanged = json!({ "migrations_applied": 0, "grants_applied": true, "updated_functions": [], "admin_created": false });
    assert_eq!(installation.invoke("migrate").await, unchanged);
    let admin_password = installation.check_admin().await;

    for previous in [&[ROOT_KEY][..], &[]] {
        settings["CREDENTIAL_ENCRYPTION_KEY"] = json!(NEW_ROOT_KEY);
        settings["CREDENTIAL_ENCRYPTION_KEY_PREVIOUS"] = json!(previous.concat());
        installation.put("migrate", &settings).await;
        let rotated = installation.invoke("migrate").await;
        assert_eq!(rotated["updated_functions"][0], json!("api"), "{rotated}");
        let keys = Keyring::from_roots(NEW_ROOT_KEY, previous).unwrap();
        assert_eq!(installation.check_secrets(&keys).await, passwords);
    }

    let mut recovery = settings.clone();
    recovery["PLUMBLINE_RECOVERY_ADMIN_EMAIL"] = json!("rescue@example.com");
    recovery["PLUMBLINE_ADMIN_PASSWORD"] = json!("a password for the rescue");
    recovery.as_object_mut().unwrap().remove("PLUMBLINE_ADMIN_SECRET_ARN");
    installation.put("migrate", &recovery).await;
    assert_eq!(installation.invoke("migrate").await["admin_created"], json!(true));
    let repeated = installation.invoke("migrate").await.to_string();
    assert!(repeated.contains("is the address of an existing user"), "{repeated}");

    settings["PLUMBLINE_FUNCTION_SECRETS"] = json!(json!({ "api": "migrate" }).to_string());
    installation.put("migrate", &settings).await;
    let rejected = installation.invoke("migrate").await.to_string();
    assert!(rejected.contains("give each function its own secret"), "{rejected}");
    assert_eq!(installation.secret("migrate").await, settings);

    let output = format!("{}{failed}{first}{rejected}", installation.logs());
    assert!(output.contains("ALTER ROLE plumbline_api PASSWORD 'SCRAM-SHA-256$"));
    assert!(passwords.iter().all(|password| !output.contains(password.as_str())));
    assert!(!output.contains(admin_password.as_str()));
    installation.cluster.stop().await.unwrap();
}

#[tokio::test]
async fn migrate_reads_the_rds_login_and_generates_a_root_key_only_for_an_empty_database() {
    let names = ["migrate", "rds", "root", "lost", "api"];
    let Some(installation) = Box::pin(Installation::start(&names)).await else { return };
    let mut settings = json!({
        "PLUMBLINE_DATABASE_SECRET_ARN": "rds",
        "PLUMBLINE_ROOT_KEY_SECRET_ARN": "root",
        "PLUMBLINE_FUNCTION_SECRETS": json!({ "api": "api" }).to_string(),
    });
    installation.put("migrate", &settings).await;
    let failed = installation.invoke("migrate").await.to_string();
    assert!(failed.contains("PLUMBLINE_DATABASE_SECRET_ARN has no username"), "{failed}");

    installation.put("rds", &json!({ "username": "deployer", "password": "for-tests-only" })).await;
    assert_eq!(installation.invoke("migrate").await["updated_functions"], json!(["api"]));
    let root = installation.secret("root").await;
    let key = root["CREDENTIAL_ENCRYPTION_KEY"].as_str().unwrap();
    let key_id = Keyring::from_root(key).unwrap().key_id().to_owned();
    assert_eq!(installation.secret("api").await["PLUMBLINE_KEY_ID"], json!(key_id));
    assert_eq!(installation.invoke("migrate").await["updated_functions"], json!([]));
    assert_eq!(installation.secret("root").await, root);

    settings["PLUMBLINE_ROOT_KEY_SECRET_ARN"] = json!("lost");
    installation.put("migrate", &settings).await;
    let refused = installation.invoke("migrate").await.to_string();
    assert!(refused.contains("the database is not empty"), "{refused}");
    assert!(!installation.logs().contains(key));
    installation.cluster.stop().await.unwrap();
}

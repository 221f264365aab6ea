//! The worker's own program behind a runtime API that gives it one wake-up.

use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use axum::Router;
use axum::extract::State;
use axum::response::IntoResponse as _;
use axum::routing::{get, post};
use http::StatusCode;

use super::stage::RunFaultFixture;
use crate::plane::TestPlane;

/// Killed when dropped.
pub struct WorkerProgram {
    child: Child,
}

impl WorkerProgram {
    /// Starts it. It claims and launches what is due, as after a message from the queue.
    pub async fn start(stage: &RunFaultFixture) -> Self {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        tokio::spawn(async move { axum::serve(listener, runtime_api()).await.unwrap() });
        let mut command = Self::command("plumbline-worker", &stage.plane, &address.to_string());
        command
            .env("PLUMBLINE_PUBLIC_URL", &stage.url)
            .env("PLUMBLINE_BLOBS", format!("file://{}", stage.objects().display()))
            .env("PLUMBLINE_EXECUTOR_DIRECTORY", stage.executors())
            .env("PLUMBLINE_LOCAL_REPOS_ROOT", stage.plane.deps.local_repos_root.as_deref().unwrap());
        Self::spawn(command)
    }

    /// The worker's or the reconciler's program, but for where its objects, executors and callbacks go.
    pub fn command(program: &str, plane: &TestPlane, platform: &str) -> Command {
        let mut command = Command::new(plumbline_tests::bin(program));
        command
            .envs(plane.deps.keys.export())
            .env("AWS_LAMBDA_RUNTIME_API", platform)
            .env("AWS_LAMBDA_FUNCTION_NAME", "worker")
            .env("AWS_LAMBDA_FUNCTION_VERSION", "$LATEST")
            .env("AWS_LAMBDA_FUNCTION_MEMORY_SIZE", "512")
            .env("AWS_LAMBDA_LOG_GROUP_NAME", "worker")
            .env("AWS_LAMBDA_LOG_STREAM_NAME", "worker")
            .env("DATABASE_URL", &plane.database_url)
            .env("AWS_ENDPOINT_URL_LAMBDA", format!("http://{platform}"))
            .env("PLUMBLINE_OUTBOUND_FUNCTION", "outbound")
            .env("AWS_REGION", "us-east-1")
            .env("AWS_ACCESS_KEY_ID", "none")
            .env("AWS_SECRET_ACCESS_KEY", "none")
            .env("AWS_EC2_METADATA_DISABLED", "true")
            .env("PLUMBLINE_LAUNCHER", "local")
            .env("PLUMBLINE_EXECUTOR_PROGRAM", plumbline_tests::bin("executor-task"))
            .stdin(Stdio::null())
            .stdout(Stdio::null());
        command
    }

    pub fn spawn(mut command: Command) -> Self {
        Self { child: command.spawn().unwrap() }
    }

    /// SIGKILL.
    pub fn kill(mut self) {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
    }
}

impl Drop for WorkerProgram {
    fn drop(&mut self) {
        // After `kill` there is nobody left.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Gives one invocation and then none.
pub fn runtime_api() -> Router {
    runtime_api_every(Duration::MAX)
}

/// Gives one invocation at once, and each later one after a pause.
pub fn runtime_api_every(pause: Duration) -> Router {
    Router::new()
        .route("/2018-06-01/runtime/invocation/next", get(next))
        .route("/2018-06-01/runtime/invocation/{id}/{answer}", post(|| async { StatusCode::ACCEPTED }))
        .with_state((Arc::new(AtomicBool::new(false)), pause))
}

async fn next(State((given, pause)): State<(Arc<AtomicBool>, Duration)>) -> axum::response::Response {
    if given.swap(true, Ordering::SeqCst) {
        tokio::time::sleep(pause).await;
    }
    let deadline = chrono::Utc::now().timestamp_millis() + 120_000;
    let headers = [
        ("lambda-runtime-aws-request-id", "one".to_owned()),
        ("lambda-runtime-deadline-ms", deadline.to_string()),
        (
            "lambda-runtime-invoked-function-arn",
            "arn:aws:lambda:us-east-1:000000000000:function:worker".to_owned(),
        ),
    ];
    (headers, "{}").into_response()
}

//! Needs `DOCKER_HOST`, `PLUMBLINE_TEST_EXECUTOR_IMAGE` and `docker` on the PATH.

use std::process::Command;
use std::time::Duration;

use chrono::{TimeDelta, Utc};
use plumbline_containers::DockerLauncher;
use plumbline_core::platform::ports::{ExecutorFate, LaunchError, Launcher as _};
use plumbline_test_support::launchers::conformance::{self, fate, parse_variables, request, stop_and_wait};

use super::{output, setting};

const IMAGE: &str = "PLUMBLINE_TEST_EXECUTOR_IMAGE";

fn docker(args: &[&str]) -> Result<String, String> {
    output(Command::new("docker").arg("--host").arg(setting("DOCKER_HOST")).args(args))
}

/// A private network. Dropping it removes the network and its executors.
struct Installation {
    network: String,
}

impl Installation {
    fn create() -> Self {
        let network = format!("plumbline-test-{}", request().task_id);
        docker(&["network", "create", "--internal", &network]).unwrap();
        Self { network }
    }

    fn launcher(&self, image: &str) -> DockerLauncher {
        self.launcher_with(image, "")
    }

    fn launcher_with(&self, image: &str, profiles: &str) -> DockerLauncher {
        let variables = [
            ("PLUMBLINE_EXECUTOR_PROFILES".to_owned(), profiles.to_owned()),
            ("DOCKER_HOST".to_owned(), setting("DOCKER_HOST")),
            ("PLUMBLINE_DOCKER_IMAGE".to_owned(), image.to_owned()),
            ("PLUMBLINE_DOCKER_NETWORK".to_owned(), self.network.clone()),
        ];
        // As PID 1, an executor ignores SIGTERM until it has redeemed its ticket, which never happens here.
        DockerLauncher::new(variables).unwrap().with_stop_grace(Duration::from_secs(1))
    }

    fn label(&self) -> String {
        format!("io.plumbline.executor={}", self.network)
    }

    fn containers(&self) -> Vec<String> {
        let filter = format!("label={}", self.label());
        let names = docker(&["ps", "--all", "--filter", &filter, "--format", "{{.Names}}"]);
        names.unwrap_or_default().lines().map(str::to_owned).collect()
    }
}

impl Drop for Installation {
    fn drop(&mut self) {
        for name in self.containers() {
            let _ = docker(&["rm", "--force", "--volumes", &name]);
        }
        let _ = docker(&["network", "rm", &self.network]);
    }
}

#[tokio::test]
async fn conforms() {
    let installation = Installation::create();
    conformance::check(&installation.launcher(&setting(IMAGE)), |handle| {
        let lines = docker(&["inspect", "--format", "{{range .Config.Env}}{{println .}}{{end}}", handle]);
        Some(parse_variables(&lines.unwrap()))
    })
    .await;
    assert_eq!(installation.containers().len(), 2);
}

#[tokio::test]
async fn starts_a_container_that_was_only_created() {
    let (installation, image, request) = (Installation::create(), setting(IMAGE), request());
    let launcher = installation.launcher(&image);
    let name = format!("plumbline-{}-{}", request.task_id.0.simple(), request.lease_token);
    let label = installation.label();
    docker(&[
        "create",
        "--name",
        &name,
        "--label",
        &label,
        "--network=none",
        "--entrypoint=sleep",
        &image,
        "120",
    ])
    .unwrap();
    assert_eq!(launcher.find(request.task_id, request.lease_token).await.unwrap(), None);

    assert_eq!(launcher.launch(&request).await.unwrap(), name);
    assert_eq!(docker(&["inspect", "--format", "{{.State.Status}}", &name]).unwrap(), "running");
}

#[tokio::test]
async fn starts_a_profile_with_its_own_image_and_network() {
    // Dropped in reverse order: the container must go before its network.
    let (private, installation) = (Installation::create(), Installation::create());
    let profile = serde_json::json!({ "large": {
        "business_units": ["*"], "image": setting(IMAGE), "network": private.network,
    } });
    let launcher = installation.launcher_with("plumbline-missing:test", &profile.to_string());
    assert!(matches!(launcher.launch_profile(&request(), "other").await, Err(LaunchError::Refused(_))));

    let handle = launcher.launch_profile(&request(), "large").await.unwrap();

    let network = docker(&["inspect", "--format", "{{.HostConfig.NetworkMode}}", &handle]).unwrap();
    assert_eq!(network, private.network);
    assert_eq!(fate(&launcher, &handle).await, ExecutorFate::Running);
    assert_eq!(installation.containers(), [handle]);
}

#[tokio::test]
async fn refuses_a_missing_image() {
    let installation = Installation::create();
    let error = installation.launcher("plumbline-missing:test").launch(&request()).await.unwrap_err();
    assert!(
        matches!(&error, LaunchError::Refused(text) if text.contains("PLUMBLINE_DOCKER_IMAGE")),
        "{error}"
    );
}

#[tokio::test]
async fn removes_only_its_own_expired_containers_with_their_volumes() {
    let (ours, theirs, image) = (Installation::create(), Installation::create(), setting(IMAGE));
    let (launcher, other) = (ours.launcher(&image), theirs.launcher(&image));
    let running = launcher.launch(&request()).await.unwrap();
    let killed = launcher.launch(&request()).await.unwrap();
    let volumes = docker(&["inspect", "--format", "{{range .Mounts}}{{.Name}} {{end}}", &killed]).unwrap();
    let existing =
        || volumes.split_whitespace().filter(|name| docker(&["volume", "inspect", name]).is_ok()).count();
    stop_and_wait(&launcher, &killed).await;
    assert_eq!(fate(&other, &running).await, ExecutorFate::Unknown);

    launcher.remove_expired(Utc::now() + TimeDelta::days(6)).await.unwrap();
    other.remove_expired(Utc::now() + TimeDelta::days(8)).await.unwrap();
    assert_eq!(ours.containers().len(), 2);
    assert_eq!(existing(), 2);

    launcher.remove_expired(Utc::now() + TimeDelta::days(8)).await.unwrap();
    assert_eq!(ours.containers(), [running]);
    assert_eq!(existing(), 0);
}

#[tokio::test]
async fn keeps_and_names_a_container_that_may_hold_unsaved_state() {
    let installation = Installation::create();
    let launcher = installation.launcher(&setting(IMAGE));
    let handle = launcher.launch(&request()).await.unwrap();
    docker(&["exec", &handle, "sh", "-c", "mkdir $PLUMBLINE_SPOOL_DIR"]).unwrap();
    stop_and_wait(&launcher, &handle).await;

    launcher.remove_expired(Utc::now() + TimeDelta::days(8)).await.unwrap();

    let (found, place) = (fate(&launcher, &handle).await, format!("{handle}:/work/unsaved-state"));
    assert!(matches!(&found, ExecutorFate::Stopped { reason } if reason.ends_with(&place)), "{found:?}");
}

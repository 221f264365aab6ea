//! Needs the launcher's own settings, and `PLUMBLINE_TEST_KUBECTL` with an administrator's `PLUMBLINE_TEST_KUBECONFIG`, as
//! `infra/scripts/kubernetes.sh` provides them. No container runs there.

use std::process::Command;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use plumbline_containers::KubernetesLauncher;
use plumbline_core::platform::ports::{LaunchError, Launcher as _};
use plumbline_test_support::launchers::conformance::{self, Variables, request, stop_and_wait};
use serde_json::{Value, json};

use super::{output, setting};

const POD_TEMPLATE: &str = "PLUMBLINE_KUBERNETES_POD_TEMPLATE";
const PROFILE_LABEL: &str = "io.plumbline.executor-profile";

fn kubectl(args: &[&str]) -> String {
    let mut command = Command::new(setting("PLUMBLINE_TEST_KUBECTL"));
    command.arg("--kubeconfig").arg(setting("PLUMBLINE_TEST_KUBECONFIG"));
    command.arg("--namespace").arg(setting("PLUMBLINE_KUBERNETES_NAMESPACE"));
    output(command.args(args)).unwrap()
}

fn get(kind: &str, selection: &str) -> Value {
    serde_json::from_str(&kubectl(&["get", kind, selection, "--output=json"])).unwrap()
}

/// Uses the caller's pod template, with an annotation without which the node stand-in completes a Job's pod at once.
fn launcher() -> KubernetesLauncher {
    let mut pod: Value = serde_json::from_slice(&std::fs::read(setting(POD_TEMPLATE)).unwrap()).unwrap();
    pod["metadata"]["annotations"]["plumbline.test/never-ready"] = json!("true");
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), pod.to_string()).unwrap();
    let template = (POD_TEMPLATE.to_owned(), file.path().display().to_string());
    pod["metadata"]["labels"][PROFILE_LABEL] = json!("large");
    let large = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(large.path(), pod.to_string()).unwrap();
    let profiles = json!({ "large": { "business_units": ["*"], "pod_template": large.path() } });
    let profiles = ("PLUMBLINE_EXECUTOR_PROFILES".to_owned(), profiles.to_string());
    KubernetesLauncher::new(std::env::vars().chain([template, profiles])).unwrap()
}

/// Resolves the variables of the Job's pod as the kubelet would.
fn variables_of(job: &str) -> Option<Variables> {
    let pods = get("pods", &format!("--selector=job-name={job}"));
    let containers = pods["items"][0]["spec"]["containers"].as_array()?;
    let executor = containers.iter().find(|container| container["name"] == "executor")?;
    let mut variables = Variables::new();
    for variable in executor["env"].as_array()? {
        let reference = &variable["valueFrom"]["secretKeyRef"];
        let value = if reference["name"] == job {
            let secret = get("secret", job);
            let encoded = secret["data"][reference["key"].as_str()?].as_str()?;
            String::from_utf8(STANDARD.decode(encoded).unwrap()).unwrap()
        } else {
            variable["value"].as_str().unwrap_or_default().to_owned()
        };
        variables.insert(variable["name"].as_str()?.to_owned(), value);
    }
    Some(variables)
}

#[tokio::test]
async fn conforms() {
    conformance::check(&launcher(), variables_of).await;
}

#[tokio::test]
async fn creates_the_missing_secret_of_an_existing_job() {
    let (launcher, request) = (launcher(), request());
    let job = launcher.launch(&request).await.unwrap();
    kubectl(&["delete", "secret", &job]);

    assert_eq!(launcher.launch(&request).await.unwrap(), job);
    assert_eq!(
        get("secret", &job)["metadata"]["ownerReferences"][0]["uid"],
        get("job", &job)["metadata"]["uid"]
    );
    stop_and_wait(&launcher, &job).await;
}

#[tokio::test]
async fn uses_the_pod_template_of_a_profile_and_refuses_an_unknown_one() {
    let (launcher, request) = (launcher(), request());
    assert!(matches!(launcher.launch_profile(&request, "other").await, Err(LaunchError::Refused(_))));
    assert_eq!(launcher.find(request.task_id, request.lease_token).await.unwrap(), None);

    let job = launcher.launch_profile(&request, "large").await.unwrap();

    assert_eq!(get("job", &job)["spec"]["template"]["metadata"]["labels"][PROFILE_LABEL], "large");
    stop_and_wait(&launcher, &job).await;
}

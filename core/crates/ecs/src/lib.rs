//! Executors as ECS tasks.
//!
//! A launch carries `clientToken` = task id and lease token, so that ECS starts one task per attempt however often it
//! is asked; the overrides hold no secret but the one-time ticket and have the same bytes at every try of an attempt.

mod failures;
mod settings;

use std::collections::{BTreeMap, HashMap};
use std::time::Duration;

use async_trait::async_trait;
use aws_config::timeout::TimeoutConfig;
use aws_config::{BehaviorVersion, ConfigLoader, SdkConfig};
use aws_sdk_ecs::Client;
use aws_sdk_ecs::types::{
    AssignPublicIp, AwsVpcConfiguration, ContainerOverride, KeyValuePair, LaunchType, NetworkConfiguration,
    Tag, Task, TaskField, TaskOverride,
};
use plumbline_core::formats::ids::TaskId;
use plumbline_core::formats::text::truncate;
use plumbline_core::platform::ports::{ExecutorFate, LaunchError, LaunchRequest, Launcher};
use plumbline_core::platform::profiles::{InvalidProfiles, Profiles};

use failures::{failure_error, sdk_error};
use settings::Profile;
pub use settings::{EcsSettings, SettingsError};

/// How long one call to ECS may take, retries included.
const CALL_TIMEOUT: Duration = Duration::from_secs(10);
/// Tells the attempts of one task apart: `startedBy` names the task only.
const LEASE_TOKEN_TAG: &str = "plumbline-lease-token";
/// Longest reason that ECS takes for a stop, in characters.
const REASON_CHARS_MAX: usize = 1024;
/// Fargate kills a task at most 120 seconds after `StopTask`, and state that was not uploaded is lost with its disk.
const APPLY_STOP_DELAY: Duration = Duration::from_secs(600);
/// How long `DescribeTasks` is guaranteed to return a stopped task.
const STOPPED_RETENTION: Duration = Duration::from_secs(3600);

/// Launches executors as tasks of one cluster.
#[derive(Clone, Debug)]
pub struct EcsLauncher {
    client: Client,
    settings: EcsSettings,
    profiles: BTreeMap<String, Profile>,
}

/// The lean client: rustls, and no call without an end. Credentials and region come from the environment
/// unless they are set.
pub fn config_loader() -> ConfigLoader {
    let http = plumbline_http::aws::client();
    let timeouts = TimeoutConfig::builder().operation_timeout(CALL_TIMEOUT).build();
    aws_config::defaults(BehaviorVersion::latest()).http_client(http).timeout_config(timeouts)
}

impl EcsLauncher {
    /// A launcher over a configuration that [`config_loader`] made.
    pub fn new(config: &SdkConfig, settings: EcsSettings) -> Self {
        let mut config = aws_sdk_ecs::config::Builder::from(config);
        if let Some(url) = &settings.endpoint_url {
            config = config.endpoint_url(url);
        }
        Self { client: Client::from_conf(config.build()), settings, profiles: BTreeMap::new() }
    }

    /// Adds the deployment's executor profiles.
    pub fn with_profiles(self, profiles: &Profiles) -> Result<Self, InvalidProfiles> {
        Ok(Self { profiles: profiles.definitions()?, ..self })
    }

    /// A launcher with the settings of this process.
    pub async fn from_environment() -> Result<Self, SettingsError> {
        let settings = EcsSettings::from_environment()?;
        Ok(Self::new(&config_loader().load().await, settings))
    }

    /// `startedBy` must be the only filter, so stopped tasks are not listed. An unrecorded task that has stopped changed
    /// nothing: it cannot redeem its ticket before its ARN is recorded.
    async fn list(&self, task_id: TaskId) -> Result<Vec<String>, LaunchError> {
        let listed = self
            .client
            .list_tasks()
            .cluster(&self.settings.cluster)
            .started_by(task_id.to_string())
            .send()
            .await
            .map_err(|error| sdk_error(&error))?;
        Ok(listed.task_arns.unwrap_or_default())
    }

    async fn describe_tasks(&self, arns: &[String]) -> Result<Vec<Task>, LaunchError> {
        let described = self
            .client
            .describe_tasks()
            .cluster(&self.settings.cluster)
            .set_tasks(Some(arns.to_vec()))
            .include(TaskField::Tags)
            .send()
            .await
            .map_err(|error| sdk_error(&error))?;
        // Callers take an absent task for one that ECS does not know, which only `MISSING` means.
        if let Some(failure) = described.failures().iter().find(|failure| failure.reason() != Some("MISSING"))
        {
            return Err(failure_error(failure));
        }
        Ok(described.tasks.unwrap_or_default())
    }

    fn network(&self) -> Result<NetworkConfiguration, LaunchError> {
        let vpc = AwsVpcConfiguration::builder()
            .set_subnets(Some(self.settings.subnets.clone()))
            .set_security_groups(Some(self.settings.security_groups.clone()))
            .assign_public_ip(AssignPublicIp::Disabled)
            .build()
            .map_err(|error| LaunchError::Refused(error.to_string()))?;
        Ok(NetworkConfiguration::builder().awsvpc_configuration(vpc).build())
    }

    fn overrides(&self, request: &LaunchRequest) -> TaskOverride {
        let variable = |name: &str, value: &str| KeyValuePair::builder().name(name).value(value).build();
        let container = ContainerOverride::builder()
            .name(&self.settings.container)
            .environment(variable("PLUMBLINE_TASK_ID", &request.task_id.to_string()))
            .environment(variable("PLUMBLINE_CALLBACK_URL", &request.callback_url))
            .environment(variable("PLUMBLINE_TICKET", &request.ticket))
            .build();
        TaskOverride::builder().container_overrides(container).build()
    }
}

#[async_trait]
impl Launcher for EcsLauncher {
    fn name(&self) -> &'static str {
        "ecs"
    }

    fn revision(&self) -> String {
        format!("{:?}", self.settings)
    }

    async fn launch(&self, request: &LaunchRequest) -> Result<String, LaunchError> {
        let answer = self
            .client
            .run_task()
            .cluster(&self.settings.cluster)
            .task_definition(&self.settings.task_definition)
            .launch_type(LaunchType::Fargate)
            .network_configuration(self.network()?)
            .overrides(self.overrides(request))
            .client_token(client_token(request.task_id, request.lease_token))
            .started_by(request.task_id.to_string())
            .tags(Tag::builder().key(LEASE_TOKEN_TAG).value(request.lease_token.to_string()).build())
            .count(1)
            .send()
            .await
            .map_err(|error| sdk_error(&error))?;
        // ECS answers 200 also when it started nothing.
        if let Some(failure) = answer.failures().first() {
            return Err(failure_error(failure));
        }
        answer.tasks().first().and_then(Task::task_arn).map(str::to_owned).ok_or_else(|| {
            LaunchError::Unavailable("ECS RunTask returned neither a task nor a failure".into())
        })
    }

    async fn launch_profile(&self, request: &LaunchRequest, profile: &str) -> Result<String, LaunchError> {
        let found = self.profiles.get(profile).ok_or_else(|| LaunchError::unknown_profile(profile))?;
        let settings = found.clone().over(self.settings.clone());
        Self { settings, ..self.clone() }.launch(request).await
    }

    async fn find(&self, task_id: TaskId, lease_token: i64) -> Result<Option<String>, LaunchError> {
        let arns = self.list(task_id).await?;
        if arns.is_empty() {
            return Ok(None);
        }
        let token = lease_token.to_string();
        let is_attempt = |task: &Task| {
            task.tags()
                .iter()
                .any(|tag| tag.key() == Some(LEASE_TOKEN_TAG) && tag.value() == Some(token.as_str()))
        };
        let tasks = self.describe_tasks(&arns).await?;
        Ok(tasks.into_iter().find(is_attempt).and_then(|task| task.task_arn))
    }

    async fn describe(&self, handles: &[String]) -> Result<Vec<ExecutorFate>, LaunchError> {
        if handles.is_empty() {
            return Ok(Vec::new());
        }
        let tasks = self.describe_tasks(handles).await?;
        let fates: HashMap<&str, ExecutorFate> =
            tasks.iter().filter_map(|task| Some((task.task_arn()?, fate(task)))).collect();
        // What ECS does not list may have stopped long ago or may not be visible yet.
        let known = |handle: &String| fates.get(handle.as_str()).cloned().unwrap_or(ExecutorFate::Unknown);
        Ok(handles.iter().map(known).collect())
    }

    async fn pending_reason(&self, handle: &str) -> Result<Option<String>, LaunchError> {
        Ok(self.describe_tasks(&[handle.to_owned()]).await?.first().and_then(pending_reason))
    }

    async fn stop(&self, handle: &str, reason: &str) -> Result<(), LaunchError> {
        let reason = truncate(reason, REASON_CHARS_MAX);
        self.client
            .stop_task()
            .cluster(&self.settings.cluster)
            .task(handle)
            .reason(reason)
            .send()
            .await
            .map_err(|error| sdk_error(&error))?;
        Ok(())
    }

    fn apply_stop_delay(&self) -> Duration {
        APPLY_STOP_DELAY
    }

    fn stopped_retention(&self) -> Option<Duration> {
        Some(STOPPED_RETENTION)
    }
}

/// At most 64 ASCII characters.
fn client_token(task_id: TaskId, lease_token: i64) -> String {
    format!("{task_id}:{lease_token}")
}

fn fate(task: &Task) -> ExecutorFate {
    if task.last_status() != Some("STOPPED") {
        return ExecutorFate::Running;
    }
    ExecutorFate::Stopped { reason: stop_reason(task) }
}

fn pending_reason(task: &Task) -> Option<String> {
    match task.last_status()? {
        // A task that failed to start has its reason while ECS still releases its network interface.
        "STOPPING" | "DEPROVISIONING" | "STOPPED" => Some(stop_reason(task)),
        "PROVISIONING" => Some("Fargate is provisioning the task".into()),
        "PENDING" | "ACTIVATING" => Some("Fargate is pulling the image and starting the container".into()),
        _ => None,
    }
}

fn stop_reason(task: &Task) -> String {
    let mut reason = task.stopped_reason().unwrap_or("stopped").to_owned();
    // A memory kill and some start errors are reported only on the container.
    for cause in task.containers().iter().filter_map(|container| container.reason()) {
        if !reason.contains(cause) {
            reason.push_str(&format!("; {cause}"));
        }
    }
    if let Some(code) = task.containers().iter().find_map(|container| container.exit_code()) {
        reason.push_str(&format!(" (exit code {code})"));
    }
    reason
}

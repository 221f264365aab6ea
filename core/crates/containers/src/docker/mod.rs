//! Executors as containers of one Docker engine.
//!
//! Request paths have no version prefix, which selects the engine's own API version. No fixed version would do: Docker
//! 20.10 supports at most 1.41, and Docker 29 requires at least 1.44.

mod container;
mod service;

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use anyhow::Context as _;
use async_trait::async_trait;
use chrono::{DateTime, Utc};
use plumbline_core::formats::ids::TaskId;
use plumbline_core::platform::ports::{ExecutorFate, LaunchError, LaunchRequest, Launcher};
use plumbline_core::platform::profiles;
use reqwest::{Method, RequestBuilder, StatusCode, Url};
use serde_json::{Value, json};
use tokio::sync::Mutex;

use crate::attempt;
use crate::client::{self, Response};
use crate::settings::Settings;
use container::{SPOOL, Template};
pub use service::serve_docker_launcher;

pub(crate) const NAME: &str = "docker";
const ENGINE_URL: &str = "http://localhost";
const LAUNCH_LOCKS: usize = 16;
const DOWNLOAD_TIMEOUT: Duration = Duration::from_secs(600);

/// Launches executors as containers. An installation must have only one, which other processes reach through the relay.
pub struct DockerLauncher {
    http: reqwest::Client,
    template: Template,
    profiles: BTreeMap<String, Template>,
    stop_grace: Duration,
    /// Docker's start also restarts a finished container, so two launches of one task must not interleave.
    launch_locks: [Mutex<()>; LAUNCH_LOCKS],
}

impl std::fmt::Debug for DockerLauncher {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("DockerLauncher").field("network", &self.template.owner).finish_non_exhaustive()
    }
}

impl DockerLauncher {
    /// A launcher configured by these environment variables. Does not connect yet.
    pub fn new(variables: impl IntoIterator<Item = (String, String)>) -> anyhow::Result<Self> {
        let settings = Settings::new(variables);
        let host = settings.find("DOCKER_HOST").unwrap_or("unix:///var/run/docker.sock");
        let socket = host.strip_prefix("unix://").context("DOCKER_HOST must start with unix://")?;
        let template = Template::read(&settings)?;
        Ok(Self {
            http: client::over_socket(Path::new(socket))?,
            profiles: template.profiles(&settings)?,
            template,
            stop_grace: attempt::STOP_GRACE,
            launch_locks: std::array::from_fn(|_| Mutex::new(())),
        })
    }

    /// Changes the time from SIGTERM to SIGKILL in [`Launcher::stop`].
    #[must_use]
    pub fn with_stop_grace(self, stop_grace: Duration) -> Self {
        Self { stop_grace, ..self }
    }

    /// Removes this installation's finished containers whose retention has passed at `now`, with their volumes. Those that
    /// may hold unsaved state stay.
    pub async fn remove_expired(&self, now: DateTime<Utc>) -> Result<(), LaunchError> {
        for name in self.list(&["created", "exited", "dead"]).await? {
            if let Err(error) = self.remove_if_expired(&name, now).await {
                tracing::warn!(executor.handle = name, %error, "failed to remove an executor container");
            }
        }
        Ok(())
    }

    /// The names of this installation's containers that have run and ended.
    pub async fn finished(&self) -> Result<Vec<String>, LaunchError> {
        self.list(&["exited", "dead"]).await
    }

    async fn list(&self, statuses: &[&str]) -> Result<Vec<String>, LaunchError> {
        let label = format!("{}={}", attempt::LABEL, self.template.owner);
        let filters = json!({ "label": [label], "status": statuses }).to_string();
        let mut url = Url::parse(ENGINE_URL).expect("a constant URL is valid");
        url.set_path("/containers/json");
        url.query_pairs_mut().append_pair("all", "true").append_pair("filters", &filters);
        let listed = success(send(self.http.get(url)).await?)?;
        let containers: &[Value] = listed.as_array().map(Vec::as_slice).unwrap_or_default();
        let names = containers.iter().filter_map(|summary| summary["Names"][0].as_str());
        Ok(names.map(|name| name.trim_start_matches('/').to_owned()).collect())
    }

    /// Removes a finished container with its volumes.
    pub async fn remove(&self, name: &str) -> Result<(), LaunchError> {
        // `v` removes anonymous volumes only. Without `force`, the engine refuses to remove a running container.
        success(send(self.request(Method::DELETE, &format!("/containers/{name}?v=true"))).await?).map(drop)
    }

    /// A tar archive of the container's directory for unsaved state, if it has one.
    pub async fn download_spool(&self, name: &str) -> reqwest::Result<Option<reqwest::Response>> {
        let request = self.request(Method::GET, &format!("/containers/{name}/archive?path={SPOOL}"));
        let response = request.timeout(DOWNLOAD_TIMEOUT).send().await?;
        Some(response)
            .filter(|one| one.status() != StatusCode::NOT_FOUND)
            .map(|one| one.error_for_status())
            .transpose()
    }

    async fn remove_if_expired(&self, name: &str, now: DateTime<Utc>) -> Result<(), LaunchError> {
        if self.inspect(name).await?.is_some_and(|found| container::is_expired(&found, now))
            && !self.has_spool(name).await?
        {
            self.remove(name).await?;
        }
        Ok(())
    }

    async fn has_spool(&self, name: &str) -> Result<bool, LaunchError> {
        let response =
            send(self.request(Method::HEAD, &format!("/containers/{name}/archive?path={SPOOL}"))).await?;
        if response.status == StatusCode::NOT_FOUND {
            return Ok(false);
        }
        success(response).map(|_| true)
    }

    async fn engine_version(&self) -> Result<String, LaunchError> {
        let version = success(send(self.request(Method::GET, "/version")).await?)?;
        Ok(version["Version"].as_str().unwrap_or_default().to_owned())
    }

    /// `None` also for a container that is not an executor of this installation.
    async fn inspect(&self, name: &str) -> Result<Option<Value>, LaunchError> {
        if !attempt::is_name(name) {
            return Ok(None);
        }
        let response = send(self.request(Method::GET, &format!("/containers/{name}/json"))).await?;
        if response.status == StatusCode::NOT_FOUND {
            return Ok(None);
        }
        Ok(Some(success(response)?).filter(|found| self.template.owns(found)))
    }

    async fn start(&self, template: &Template, request: &LaunchRequest) -> Result<String, LaunchError> {
        let name = attempt::name(request.task_id, request.lease_token);
        // The last byte of a UUIDv7 is random.
        let lock = usize::from(request.task_id.0.as_bytes()[15]) % LAUNCH_LOCKS;
        let _guard = self.launch_locks[lock].lock().await;
        match self.inspect(&name).await? {
            Some(found) if container::was_started(&found) => return Ok(name),
            Some(_) => {}
            None => self.create(&name, template, request).await?,
        }
        success(send(self.request(Method::POST, &format!("/containers/{name}/start"))).await?)?;
        Ok(name)
    }

    async fn create(
        &self,
        name: &str,
        template: &Template,
        request: &LaunchRequest,
    ) -> Result<(), LaunchError> {
        let create = self.request(Method::POST, &format!("/containers/create?name={name}"));
        let response = send(create.json(&template.container(request))).await?;
        if response.status == StatusCode::NOT_FOUND && response.message().contains("No such image") {
            let is_default = template.image == self.template.image;
            let setting = if is_default { "PLUMBLINE_DOCKER_IMAGE" } else { profiles::VARIABLE };
            return Err(LaunchError::Refused(format!(
                "the Docker engine does not have the image {} ({setting}); pull or build it first",
                template.image
            )));
        }
        success(response).map(drop)
    }

    fn request(&self, method: Method, path: &str) -> RequestBuilder {
        self.http.request(method, format!("{ENGINE_URL}{path}"))
    }
}

#[async_trait]
impl Launcher for DockerLauncher {
    fn name(&self) -> &'static str {
        NAME
    }

    async fn launch(&self, request: &LaunchRequest) -> Result<String, LaunchError> {
        self.start(&self.template, request).await
    }

    async fn launch_profile(&self, request: &LaunchRequest, profile: &str) -> Result<String, LaunchError> {
        let template = self.profiles.get(profile).ok_or_else(|| LaunchError::unknown_profile(profile))?;
        self.start(template, request).await
    }

    async fn find(&self, task_id: TaskId, lease_token: i64) -> Result<Option<String>, LaunchError> {
        let name = attempt::name(task_id, lease_token);
        let found = self.inspect(&name).await?;
        Ok(found.filter(container::was_started).map(|_| name))
    }

    async fn describe(&self, handles: &[String]) -> Result<Vec<ExecutorFate>, LaunchError> {
        let mut fates = Vec::with_capacity(handles.len());
        for handle in handles {
            let found = self.inspect(handle).await?;
            let mut fate = found.as_ref().map_or(ExecutorFate::Unknown, container::fate);
            if let ExecutorFate::Stopped { reason } = &mut fate
                && self.has_spool(handle).await.unwrap_or(false)
            {
                *reason = format!("{reason}; any unsaved state is in {handle}:{SPOOL}");
            }
            fates.push(fate);
        }
        Ok(fates)
    }

    async fn stop(&self, handle: &str, reason: &str) -> Result<(), LaunchError> {
        if self.inspect(handle).await?.as_ref().map(container::fate) != Some(ExecutorFate::Running) {
            return Ok(());
        }
        tracing::info!(executor.handle = handle, reason, "stopping an executor");
        let path = format!("/containers/{handle}/stop?t={}", self.stop_grace.as_secs());
        let request = self.request(Method::POST, &path).timeout(self.stop_grace + client::CALL_TIMEOUT);
        let handle = handle.to_owned();
        // The engine responds only when the container has stopped. If this call fails, the next sweep repeats it.
        tokio::spawn(async move {
            if let Err(error) = send(request).await.and_then(success) {
                tracing::warn!(executor.handle = %handle, %error, "failed to stop an executor");
            }
        });
        Ok(())
    }

    fn apply_stop_delay(&self) -> Duration {
        attempt::APPLY_STOP_DELAY
    }

    fn stopped_retention(&self) -> Option<Duration> {
        Some(attempt::STOPPED_RETENTION)
    }
}

async fn send(request: RequestBuilder) -> Result<Response, LaunchError> {
    client::send("the Docker engine", request).await
}

/// The body of a successful response. 304 means that the container is already started or stopped.
fn success(response: Response) -> Result<Value, LaunchError> {
    if response.status.is_success() || response.status == StatusCode::NOT_MODIFIED {
        Ok(response.body)
    } else {
        Err(container::error(&response))
    }
}

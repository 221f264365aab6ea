//! A platform that starts nothing and remembers what it was asked.

use std::collections::BTreeMap;
use std::sync::Mutex;

use async_trait::async_trait;
use plumbline_core::formats::ids::TaskId;
use plumbline_core::platform::ports::{ExecutorFate, LaunchError, LaunchRequest, Launcher};

#[derive(Debug, Default)]
struct Platform {
    launched: BTreeMap<(TaskId, i64), String>,
    fates: BTreeMap<String, ExecutorFate>,
    stopped: Vec<String>,
    refusals: Vec<LaunchError>,
    describe_error: Option<LaunchError>,
    profiles: Vec<String>,
    requests: Vec<LaunchRequest>,
    revision: String,
}

/// Launches are recorded as `handle-1`, `handle-2`…
#[derive(Debug, Default)]
pub struct FakeLauncher {
    platform: Mutex<Platform>,
}

impl FakeLauncher {
    fn with<T>(&self, look: impl FnOnce(&mut Platform) -> T) -> T {
        look(&mut self.platform.lock().unwrap())
    }

    /// The next launch fails so.
    pub fn refuse_next(&self, error: LaunchError) {
        self.with(|platform| platform.refusals.push(error));
    }

    pub fn fail_next_describe(&self, error: LaunchError) {
        self.with(|platform| platform.describe_error = Some(error));
    }

    pub fn launches(&self) -> usize {
        self.with(|platform| platform.launched.len())
    }

    /// The accepted launches, in order.
    pub fn requests(&self) -> Vec<LaunchRequest> {
        self.with(|platform| platform.requests.clone())
    }

    /// Changes the image of later launches.
    pub fn deploy(&self, revision: &str) {
        self.with(|platform| platform.revision = revision.into());
    }

    /// The profile of each launch that named one, in order.
    pub fn profiles(&self) -> Vec<String> {
        self.with(|platform| platform.profiles.clone())
    }

    /// The executor has exited.
    pub fn end(&self, handle: &str) {
        self.exit(handle, 137);
    }

    pub fn exit(&self, handle: &str, code: u8) {
        let fate = ExecutorFate::Stopped { reason: format!("exit code {code}") };
        self.with(|platform| platform.fates.insert(handle.into(), fate));
    }

    /// The platform does not know the executor any more.
    pub fn forget(&self, handle: &str) {
        self.with(|platform| platform.fates.remove(handle));
    }

    /// What was asked to stop, in order, each once.
    pub fn stopped(&self) -> Vec<String> {
        self.with(|platform| {
            let mut stopped = platform.stopped.clone();
            stopped.dedup();
            stopped
        })
    }

    pub fn fate_of(&self, handle: &str) -> ExecutorFate {
        self.with(|platform| platform.fates.get(handle).cloned().unwrap_or(ExecutorFate::Unknown))
    }
}

#[async_trait]
impl Launcher for FakeLauncher {
    fn name(&self) -> &'static str {
        "local"
    }

    fn revision(&self) -> String {
        self.with(|platform| platform.revision.clone())
    }

    async fn launch(&self, request: &LaunchRequest) -> Result<String, LaunchError> {
        self.with(|platform| {
            if let Some(error) = platform.refusals.pop() {
                return Err(error);
            }
            platform.requests.push(request.clone());
            let next = format!("handle-{}", platform.launched.len() + 1);
            let attempt = (request.task_id, request.lease_token);
            let handle = platform.launched.entry(attempt).or_insert(next).clone();
            platform.fates.insert(handle.clone(), ExecutorFate::Running);
            Ok(handle)
        })
    }

    async fn launch_profile(&self, request: &LaunchRequest, profile: &str) -> Result<String, LaunchError> {
        self.with(|platform| platform.profiles.push(profile.to_owned()));
        self.launch(request).await
    }

    async fn find(&self, task_id: TaskId, lease_token: i64) -> Result<Option<String>, LaunchError> {
        Ok(self.with(|platform| platform.launched.get(&(task_id, lease_token)).cloned()))
    }

    async fn describe(&self, handles: &[String]) -> Result<Vec<ExecutorFate>, LaunchError> {
        if let Some(error) = self.with(|platform| platform.describe_error.take()) {
            return Err(error);
        }
        Ok(handles.iter().map(|handle| self.fate_of(handle)).collect())
    }

    async fn stop(&self, handle: &str, _reason: &str) -> Result<(), LaunchError> {
        self.with(|platform| platform.stopped.push(handle.into()));
        Ok(())
    }
}

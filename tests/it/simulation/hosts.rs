//! A host with the real agent. Its launcher starts scripted executors, and its link can lose or repeat a response.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};

use async_trait::async_trait;
use plumbline_agent::{Agent, Config, Transport};
use plumbline_core::formats::ids::TaskId;
use plumbline_core::platform::ports::{ExecutorFate, LaunchError, LaunchRequest, Launcher};
use plumbline_runtime::Function;
use plumbline_test_support::agent::InProcess;
use plumbline_test_support::plane::TestPlane;
use serde_json::Value;
use uuid::Uuid;

use super::operations::Workspace;
use super::world::id_of;

pub const SLOTS: usize = 3;

pub struct Host {
    pub pool: &'static str,
    /// The pool's API path.
    pub path: String,
    /// The ID of the pool token that only this host uses. `None` once it is revoked.
    pub token: Option<Uuid>,
    /// `None` while it is dead.
    pub agent: Option<Agent>,
    pub config: Config,
    /// The unredeemed tickets that the server has sent it, by handle.
    pub tickets: BTreeMap<String, String>,
    /// The applies that died with it, and whose state it has not delivered.
    pub unsaved: Vec<(Uuid, Workspace)>,
    machine: Arc<Machine>,
    _directory: tempfile::TempDir,
}

/// What happens to the response to a sync.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Delivery {
    #[default]
    Intact,
    Lost,
    /// The agent gets the last delivered response that had a ticket.
    Repeated,
}

/// What the link and the launcher saw in one sync.
#[derive(Debug, Default)]
pub struct Exchange {
    pub was_accepted: bool,
    /// By executor, including those in a response that was not delivered.
    pub tickets: Vec<(Uuid, String)>,
    pub launches: Vec<LaunchRequest>,
}

impl Host {
    /// Without a token or a running agent.
    pub fn new(plane: &TestPlane, name: String, pool: &'static str, path: String) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let mut config =
            Config::new("https://plumbline.test", &directory.path().join("token"), directory.path());
        config.name = name;
        config.slots = SLOTS.try_into().unwrap();
        let callback = plumbline_callback::router(plane.as_function(Function::Callback));
        let machine = Arc::new(Machine { callback, memory: Mutex::default() });
        Self {
            pool,
            path,
            token: None,
            agent: None,
            config,
            tickets: BTreeMap::new(),
            unsaved: Vec::new(),
            machine,
            _directory: directory,
        }
    }

    pub fn is_up(&self) -> bool {
        self.agent.is_some() && self.token.is_some()
    }

    /// Starts the agent unless it runs.
    pub fn start(&mut self) {
        if self.agent.is_none() {
            self.agent =
                Some(Agent::open(self.config.clone(), self.machine.clone(), self.machine.clone()).unwrap());
        }
    }

    pub fn has_launched(&self, handle: &str) -> bool {
        self.machine.memory().handles.values().any(|one| one == handle)
    }

    /// Offers unsaved state with the agent's secret. The agent's own delivery runs in the background, which no seed could replay.
    pub async fn offer(&self, state: Value) -> Value {
        let (path, secret) = ("/executor/v1/agents/unsaved-state", self.machine.memory().secret.clone());
        let (status, receipt) =
            InProcess(self.machine.callback.clone()).post(path, &secret, state).await.unwrap();
        assert_eq!(status, 200, "{receipt}");
        receipt
    }

    /// One round of the agent, while the executors with these handles are running.
    pub async fn sync(&mut self, running: BTreeSet<String>, delivery: Delivery) -> Exchange {
        let Some(agent) = &mut self.agent else { return Exchange::default() };
        self.machine.memory().running = running;
        self.machine.memory().delivery = delivery;
        let round = Box::pin(agent.sync()).await;
        assert!(round.is_ok() || delivery == Delivery::Lost || self.token.is_none(), "{round:?}");
        std::mem::take(&mut self.machine.memory().exchange)
    }
}

/// Outlives the agent.
#[derive(Debug)]
struct Machine {
    callback: axum::Router,
    memory: Mutex<Memory>,
}

#[derive(Debug, Default)]
struct Memory {
    handles: BTreeMap<(TaskId, i64), String>,
    running: BTreeSet<String>,
    delivery: Delivery,
    last_launch: Value,
    secret: String,
    exchange: Exchange,
}

impl Machine {
    fn memory(&self) -> MutexGuard<'_, Memory> {
        self.memory.lock().unwrap()
    }
}

#[async_trait]
impl Transport for Machine {
    async fn post(&self, path: &str, bearer: &str, body: Value) -> Result<(u16, Value), String> {
        let (status, body) = InProcess(self.callback.clone()).post(path, bearer, body).await?;
        assert!(matches!(status, 200 | 401), "{path}: {status} {body}");
        let mut memory = self.memory();
        memory.exchange.was_accepted |= status == 200;
        let Some(executors) = body["executors"].as_array() else { return Ok((status, body)) };
        bearer.clone_into(&mut memory.secret);
        let ticket = |one: &Value| Some((id_of(&one["executor_id"]), one["ticket"].as_str()?.to_owned()));
        memory.exchange.tickets.extend(executors.iter().filter_map(ticket));
        match memory.delivery {
            Delivery::Lost => Err("the response was lost".into()),
            Delivery::Repeated => Ok((status, memory.last_launch.clone())),
            Delivery::Intact => {
                if !memory.exchange.tickets.is_empty() {
                    memory.last_launch = body.clone();
                }
                Ok((status, body))
            }
        }
    }
}

#[async_trait]
impl Launcher for Machine {
    fn name(&self) -> &'static str {
        "local"
    }

    async fn launch(&self, request: &LaunchRequest) -> Result<String, LaunchError> {
        let (mut memory, handle) = (self.memory(), request.executor_id.to_string());
        if memory.handles.insert((request.task_id, request.lease_token), handle.clone()).is_none() {
            memory.running.insert(handle.clone());
            memory.exchange.launches.push(request.clone());
        }
        Ok(handle)
    }

    async fn find(&self, task_id: TaskId, lease_token: i64) -> Result<Option<String>, LaunchError> {
        Ok(self.memory().handles.get(&(task_id, lease_token)).cloned())
    }

    async fn describe(&self, handles: &[String]) -> Result<Vec<ExecutorFate>, LaunchError> {
        let platform = super::workers::Platform(self.memory().running.clone());
        platform.describe(handles).await
    }

    async fn stop(&self, _handle: &str, _reason: &str) -> Result<(), LaunchError> {
        Ok(())
    }
}

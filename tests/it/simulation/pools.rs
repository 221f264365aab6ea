//! Agent pools: what admins do with them, how their hosts fail, and property 9.

use std::time::Duration;

use plumbline_core::orchestration::leases;
use plumbline_core::platform::db::Query as _;
use plumbline_runtime::Function;
use plumbline_test_support::executors::{nonce, trade};
use serde_json::{Value, json};
use uuid::Uuid;

use super::coverage::Event;
use super::executor::{Executor, Stage, accepted};
use super::hosts::{Delivery, Host, SLOTS};
use super::model::Progress;
use super::operations::{Moment, Operation, Outcome, POOLS, PoolAction, Workspace};
use super::policies::Right;
use super::world::{World, id_of};

/// An agent that has not synced for this long is offline.
const SILENCE: Duration = Duration::from_secs(61);
/// For violations that concern no workspace.
const ANY: Workspace = Workspace { is_prod: false, stack: 0 };
const REVOKED: &str = "9: a revoked token gets nothing";
const EXECUTOR: &str = "SELECT subject_id, is_warm FROM executors WHERE id = $1";

impl World<'_> {
    pub async fn use_pools(&mut self, operation: Operation, action: PoolAction) -> Outcome {
        let outcome = match action {
            PoolAction::CreatePools => self.create_pools().await,
            _ if self.hosts.is_empty() => Outcome::Skipped,
            PoolAction::AssignPool(pool) => self.assign_pool(operation, pool).await,
            _ => Box::pin(self.operate_hosts(action)).await.map_or(Outcome::Skipped, |()| Outcome::Done),
        };
        if outcome == Outcome::Done {
            self.model.events.push(Event::Pool(action));
            Box::pin(leases::judge_silent(&self.plane.as_function(Function::Reconciler))).await.unwrap();
        }
        outcome
    }

    /// The agent that can take a due task syncs.
    pub async fn launch_in_pool(&mut self) -> Outcome {
        let Some(at) = self.host_with_work() else { return Outcome::Skipped };
        self.sync_host(at, Delivery::Intact).await;
        Outcome::Done
    }

    /// Checks an executor that was given to this pool, or to the installation's launcher. Returns its run.
    pub async fn check_placement(&mut self, executor: Uuid, pool: Option<&'static str>) -> Uuid {
        let row = self.plane.db().conn().await.unwrap().query_one(EXECUTOR, &[&executor]).await.unwrap();
        let (run, is_warm): (Uuid, bool) = (row.get(0), row.get(1));
        let (workspace, pinned) = (self.model.runs[&run].workspace, self.model.runs[&run].pool);
        let check = "9: a run executes only in the pool that it was created with";
        self.model
            .require(pool == pinned, check, workspace, || format!("a run of {pinned:?} went to {pool:?}"));
        let has_moved = self.model.history(workspace).pool != pinned;
        self.model.events.extend(has_moved.then_some(Event::LaunchAfterReassignment));
        self.model.events.extend(is_warm.then_some(Event::WarmLaunch));
        run
    }

    /// The first pool has two hosts.
    async fn create_pools(&mut self) -> Outcome {
        for (pool, hosts) in POOLS.into_iter().zip([2, 1]) {
            let new = json!({ "name": pool, "allow_uploads": true, "with_token": false });
            let created = self.as_admin("POST", "pools", new).await;
            for _ in 0..hosts {
                let (at, path) = (self.hosts.len(), format!("pools/{}", id_of(&created["id"])));
                self.hosts.push(Host::new(self.plane, format!("host-{at}"), pool, path));
                self.repair_host(at).await;
            }
        }
        Outcome::Done
    }

    async fn assign_pool(&mut self, operation: Operation, pool: Option<&'static str>) -> Outcome {
        if self.model.history(operation.workspace).pool == pool {
            return Outcome::Skipped;
        }
        let (path, change) = (self.path(operation.workspace, ""), json!({ "pool": pool.unwrap_or("none") }));
        let result = self.call(operation.request(Right::Administer, "PUT", &path), change).await;
        if result.is_ok() {
            self.model.history(operation.workspace).pool = pool;
        }
        Outcome::of(&result)
    }

    /// `None` if the action has nothing to act on.
    async fn operate_hosts(&mut self, action: PoolAction) -> Option<()> {
        match action {
            PoolAction::CreatePools | PoolAction::AssignPool(_) => return None,
            PoolAction::SyncAgents => {
                for at in 0..self.hosts.len() {
                    self.sync_host(at, Delivery::Intact).await;
                }
            }
            PoolAction::LoseResponse => self.sync_host(self.host_with_work()?, Delivery::Lost).await,
            PoolAction::RepeatResponse => {
                self.sync_host(self.host_at(Moment::Running)?, Delivery::Repeated).await
            }
            PoolAction::KillAgent => {
                let at = self.host_at(Moment::Running)?;
                self.hosts[at].agent = None;
            }
            PoolAction::KillHost(moment) => {
                let at = self.host_at(moment)?;
                self.hosts[at].agent = None;
                while let Some(executor) = self.executors_on(at).pop() {
                    let Executor { run, workspace, stage, .. } = &self.executors[executor];
                    self.hosts[at].unsaved.extend(stage.has_begun_apply().then_some((*run, *workspace)));
                    self.kill(executor);
                }
            }
            PoolAction::RevokeToken(moment) => self.revoke_token(self.host_at(moment)?).await,
            PoolAction::ConfirmStopped => self.confirm_stopped().await?,
            PoolAction::DeliverState => self.deliver_state().await?,
            PoolAction::RepairHost => {
                let at = self.hosts.iter().position(|host| !host.is_up())?;
                self.repair_host(at).await;
            }
            PoolAction::RepairPools => {
                let needs_agent =
                    |run: &Progress| !run.is_finished && !run.is_waiting && run.status != "awaiting_approval";
                self.model.runs.values().find(|run| run.pool.is_some() && needs_agent(&run.progress))?;
                self.plane.advance(SILENCE).await;
                for at in 0..self.hosts.len() {
                    self.repair_host(at).await;
                }
            }
        }
        Some(())
    }

    async fn sync_host(&mut self, at: usize, delivery: Delivery) {
        let running = self.executors.iter().map(|executor| executor.handle.clone()).collect();
        let exchange = self.hosts[at].sync(running, delivery).await;
        let holds = self.hosts[at].token.is_some() || !exchange.was_accepted;
        self.model.require(holds, REVOKED, ANY, || format!("the server accepted host-{at}"));
        // A report can have started a run that the model has not seen.
        if !exchange.tickets.is_empty() {
            Box::pin(self.observe()).await;
        }
        let pool = Some(self.hosts[at].pool);
        for (executor, ticket) in exchange.tickets {
            let (run, handle) = (self.check_placement(executor, pool).await, executor.to_string());
            self.hosts[at].tickets.insert(handle.clone(), ticket);
            if let Some(launch) = exchange.launches.iter().find(|launch| launch.executor_id.0 == executor) {
                let (workspace, stage) =
                    (self.model.runs[&run].workspace, Stage::Trade(Box::new(launch.clone())));
                self.executors.push(Executor { run, workspace, handle, stage });
            }
        }
    }

    /// Replaces a revoked token, and restarts a dead agent.
    async fn repair_host(&mut self, at: usize) {
        if self.hosts[at].token.is_none() {
            let token = self.as_admin("POST", &format!("{}/tokens", self.hosts[at].path), json!({})).await;
            std::fs::write(&self.hosts[at].config.token_file, token["secret"].as_str().unwrap()).unwrap();
            self.hosts[at].token = Some(id_of(&token["id"]));
        }
        self.hosts[at].start();
        self.sync_host(at, Delivery::Intact).await;
    }

    /// A running apply continues, and fails the episode if its state is refused.
    async fn revoke_token(&mut self, at: usize) {
        let token = self.hosts[at].token.take().unwrap();
        self.as_admin("DELETE", &format!("{}/tokens/{token}", self.hosts[at].path), None).await;
        for (handle, ticket) in std::mem::take(&mut self.hosts[at].tickets) {
            let bundle = accepted(trade(self.plane, &ticket, &nonce(1)).await);
            self.model
                .require(bundle.is_none(), REVOKED, ANY, || format!("executor {handle} got its bundle"));
        }
        self.sync_host(at, Delivery::Intact).await;
    }

    /// Only for a host that is really dead, and whose executors the server still counts.
    async fn confirm_stopped(&mut self) -> Option<()> {
        let at = (0..self.hosts.len())
            .find(|at| self.hosts[*at].agent.is_none() && self.executors_on(*at).is_empty())?;
        let agent = self.shown_agent(at).await.filter(|agent| agent["executors"] != 0)?;
        self.plane.advance(SILENCE).await;
        let path = format!("{}/agents/{}/confirm-stopped", self.hosts[at].path, id_of(&agent["id"]));
        self.as_admin("POST", &path, None).await;
        let left = self.shown_agent(at).await.filter(|agent| agent["executors"] != 0);
        self.model.require(left.is_none(), "9: a confirmed stop ends the host's executors", ANY, || {
            format!("{left:?}")
        });
        Some(())
    }

    async fn shown_agent(&self, at: usize) -> Option<Value> {
        let host = &self.hosts[at];
        let pool = self.as_admin("GET", &host.path, None).await;
        pool["agents"].as_array().unwrap().iter().find(|agent| agent["name"] == host.config.name).cloned()
    }

    /// Indexes of [`World::executors`].
    fn executors_on(&self, at: usize) -> Vec<usize> {
        (0..self.executors.len())
            .filter(|one| self.hosts[at].has_launched(&self.executors[*one].handle))
            .collect()
    }

    fn host_with_work(&self) -> Option<usize> {
        (0..self.hosts.len()).find(|at| {
            let host = &self.hosts[*at];
            let has_work = self.queue.pooled_runs.iter().any(|run| {
                self.model.runs.get(run).is_some_and(|run| run.pool == Some(host.pool))
                    && !self.queue.yielded.contains(&format!("{} {run}", host.config.name))
            });
            has_work && host.is_up() && self.executors_on(*at).len() < SLOTS
        })
    }

    /// A working host with an executor at this moment.
    fn host_at(&self, moment: Moment) -> Option<usize> {
        let is_there = |one: usize| match moment {
            Moment::Unredeemed => self.executors[one].stage.session().is_none(),
            Moment::Running => true,
            Moment::Applying => self.executors[one].stage.has_begun_apply(),
        };
        (0..self.hosts.len())
            .find(|at| self.hosts[*at].is_up() && self.executors_on(*at).into_iter().any(is_there))
    }
}

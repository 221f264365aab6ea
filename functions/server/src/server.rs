//! Builds a server from its settings, and runs it.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use axum::Router;
use axum::middleware::{from_fn_with_state, map_request_with_state};
use axum::serve::ListenerExt as _;
use plumbline_core::Deps;
use plumbline_core::platform::adapters::InProcessWaker;
use plumbline_core::platform::ports::Launcher;
use plumbline_core::targets::issuer_keys::publish_first_keys;
use plumbline_drift::Watchdog;
use plumbline_migrate::ROLES_PASSWORD;
use plumbline_runtime::{
    Environment, Function, RolePrefix, database_from, deps_from, root_keyring, task_identity,
};
use tokio::net::{TcpListener, TcpStream};
use tokio_util::sync::CancellationToken;

use crate::executor_urls;
use crate::proxies::{TrustedProxies, resolve_client};
use crate::served_store::ServedStore;
use crate::store::Store;
use crate::store_check::StoreCheck;
use crate::watchdog::WatchdogService;
use crate::{Background, Routes, Timers};

const LISTEN: &str = "PLUMBLINE_LISTEN";
const POOL_SIZE: &str = "PLUMBLINE_POOL_SIZE";
const DRIFT_INTERVAL: Duration = Duration::from_secs(300);
/// One for each minute that a short task can run, so that a sweep never waits.
const SWEEPS_MAX: usize = 16;
/// An invocation sweeps and claims before it starts its last short task.
const CLAIMING_MARGIN: Duration = Duration::from_secs(300);
/// Below the 30 seconds after which Kubernetes kills a pod by default.
const DRAIN: Duration = Duration::from_secs(25);

/// A configured server. It connects to nothing before [`Server::run`].
pub struct Server {
    router: Router,
    background: Background,
    timers: Timers,
    store_check: StoreCheck,
    callback: Deps,
}

impl Server {
    /// Fails with the name of the first setting that is missing or invalid.
    pub async fn new(environment: &Environment, launcher: Box<dyn Launcher>) -> anyhow::Result<Self> {
        let environment = &with_login(environment, Function::Api)?;
        let keys = root_keyring(environment)?;
        let shared = Box::pin(deps_from(environment)).await?;
        let store = Arc::new(Store::from_environment(environment, &keys).await?);
        let waker = InProcessWaker::default();
        let deps = |function: Function| -> anyhow::Result<Deps> {
            let is_callback = function == Function::Callback;
            let url = if is_callback { shared.callback_url() } else { &*shared.public_url };
            Ok(Deps {
                db: database_from(&with_login(environment, function)?)?,
                keys: Arc::new(function.keys(&keys)),
                blobs: Arc::new(ServedStore { store: Arc::clone(&store), url: url.to_owned() }),
                waker: Arc::new(waker.clone()),
                task_identity: if is_callback { task_identity(environment)? } else { None },
                ..shared.clone()
            })
        };
        let mut routes = Routes::in_process(deps)?;
        routes.callback = routes.callback.layer(from_fn_with_state(shared.clone(), executor_urls::select));
        let router = routes.into_router().merge(store.router.clone());
        let proxies = TrustedProxies::from_environment(environment)?;
        let background = Background::new(deps, launcher, Watchdog::from_environment(environment)?)?
            .watched_by(WatchdogService::from_environment(environment)?);
        plumbline_outbound::check_git(&shared).await;
        ensure!(
            !shared.limits.sweep_period.is_zero(),
            "PLUMBLINE_LIMIT_SWEEP_PERIOD is invalid: must not be 0"
        );
        let (callback, rekey_db) = (deps(Function::Callback)?, deps(Function::Reconciler)?.db);
        let timers = Timers {
            waker,
            workers_per_wake: 1,
            sweep_interval: shared.limits.sweep_period,
            sweeps_max: SWEEPS_MAX,
            drift_interval: DRIFT_INTERVAL,
            timeout: shared.limits.short_wall_clock + CLAIMING_MARGIN,
            drain: DRAIN,
        };
        let router = router.layer(map_request_with_state(proxies, resolve_client));
        Ok(Self {
            router,
            background,
            timers,
            callback,
            store_check: StoreCheck::new(environment, shared, rekey_db)?,
        })
    }

    /// Serves until `stop` is cancelled, then lets requests and tasks finish. Executors keep running.
    ///
    /// Fails before it serves if the object store or the root key does not belong to the database.
    pub async fn run(self, listener: TcpListener, stop: CancellationToken) -> anyhow::Result<()> {
        self.store_check.run().await?;
        let timers = tokio::spawn(self.timers.run(Arc::new(self.background), stop.clone()));
        let service = self.router.into_make_service_with_connect_info::<SocketAddr>();
        let serving = axum::serve(listener.tap_io(send_at_once), service)
            .with_graceful_shutdown(stop.clone().cancelled_owned());
        let overdue = async {
            stop.cancelled().await;
            tokio::time::sleep(DRAIN).await;
        };
        let prepared = async {
            self.store_check.confirm_root_key().await?;
            publish_first_keys(&self.callback).await;
            anyhow::Ok(())
        };
        tokio::select! {
            served = serving => served?,
            Err(error) = prepared => return Err(error),
            () = overdue => tracing::warn!("requests were still in flight at shutdown"),
        }
        Ok(timers.await?)
    }
}

/// The settings with which a function connects to Postgres.
pub(crate) fn with_login(environment: &Environment, function: Function) -> anyhow::Result<Environment> {
    ensure!(
        environment.find("DATABASE_URL").is_none(),
        "DATABASE_URL must not be set: each function has its own role; set PGHOST, PGDATABASE and {ROLES_PASSWORD}"
    );
    environment.get("PGHOST", "the host name of Postgres")?;
    environment.get("PGDATABASE", "the name of the database")?;
    let password =
        environment.get(ROLES_PASSWORD, "the password that `migrate` gave the functions' roles")?;
    let role = RolePrefix::from_environment(environment)?.role(function);
    Ok(environment
        .with("PGUSER", &role)
        .with("PGPASSWORD", password)
        .with(POOL_SIZE, environment.find(POOL_SIZE).unwrap_or("4")))
}

/// The address in `PLUMBLINE_LISTEN`.
pub fn listen_address(environment: &Environment) -> anyhow::Result<SocketAddr> {
    let address = environment.find(LISTEN).unwrap_or("127.0.0.1:8080").parse().ok();
    address.with_context(|| {
        format!("{LISTEN} is invalid: must be an IP address and a port, such as 0.0.0.0:8080")
    })
}

/// Sets `TCP_NODELAY`. Otherwise the second half of a response waits for an acknowledgement that clients delay by 40 ms.
pub fn send_at_once(socket: &mut TcpStream) {
    if let Err(error) = socket.set_nodelay(true) {
        tracing::debug!(%error, "a connection closed before it was served");
    }
}

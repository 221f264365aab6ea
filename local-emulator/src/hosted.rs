//! The functions as programs behind Lambda's runtime API, with the variables that they get on AWS.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use anyhow::ensure;
use async_trait::async_trait;
use plumbline_core::Deps;
use plumbline_core::platform::adapters::InProcessWaker;
use plumbline_core::platform::db::PgMode;
use plumbline_core::platform::profiles;
use plumbline_drift::Watchdog;
use plumbline_runtime::{Environment, Function};
use plumbline_server::{Routes, Work};
use tokio::task::JoinHandle;

use crate::functions::{executor_environment, own_variables};
use crate::home::Home;
use crate::lambda_host::{FunctionHost, Invoke, front};
use crate::object_store::{Access, BUCKET, REGION};
use crate::options::{Hosting, Options};
use crate::roles::Roles;
use crate::watch::Watch;
use crate::{platform, ports};

/// How long a function that answers requests may take; the gateway gives up at the same time.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(30);
const WORK_TIMEOUT: Duration = Duration::from_secs(120);

const QUEUE_EVENT: &str = include_str!("../../docs/examples/events/worker.json");
const SCHEDULE_EVENT: &str = include_str!("../../docs/examples/events/schedule.json");

/// Every function's processes, and what they ask of AWS.
pub(crate) struct Hosted {
    hosts: BTreeMap<Function, Arc<dyn Invoke>>,
    /// Not a `Function`: it has no database role, keys or variables.
    console: Arc<dyn Invoke>,
    watch: Option<Watch>,
    platform: JoinHandle<()>,
}

impl Hosted {
    pub(crate) async fn start(
        options: &Options,
        home: &Home,
        roles: &Roles,
        access: &Access,
        deps: &Deps,
        waker: InProcessWaker,
    ) -> anyhow::Result<Self> {
        // Otherwise an invalid setting would go unnoticed until the first invocation.
        Watchdog::from_environment(&Environment::of_process())?;
        let listener = ports::listen(0, "platform").await?;
        let platform_url = format!("http://127.0.0.1:{}", listener.local_addr()?.port());
        let shared = shared_variables(options, home, access, deps, &platform_url);
        let watch = match options.hosting {
            Hosting::Watch => Some(Watch::start(&home.private_directory("watch")?).await?),
            Hosting::Process | Hosting::Lambda => None,
        };
        let mut hosts = BTreeMap::new();
        for function in Function::ALL {
            let mut variables = function.keys(&deps.keys).export();
            variables.push(("DATABASE_URL".to_owned(), roles.url(function)));
            let mode = if roles.mode() == PgMode::Pooled { "pooled" } else { "direct" };
            variables.push(("PG_MODE".to_owned(), mode.to_owned()));
            variables.extend(shared.iter().cloned());
            if function == Function::Drift {
                variables.extend(own_variables("PLUMBLINE_WATCHDOG_"));
            }
            let name = function.as_str();
            hosts.insert(function, host(options, watch.as_ref(), name, variables, timeout(function))?);
        }
        let console = host(options, watch.as_ref(), "console", Vec::new(), ANSWER_TIMEOUT)?;
        let platform = platform::serve(listener, waker, hosts[&Function::Outbound].clone());
        Ok(Self { hosts, console, watch, platform })
    }

    pub(crate) fn routes(&self) -> Routes {
        let console = front(self.console.clone());
        let front = |function| front(self.hosts[&function].clone());
        Routes {
            api: front(Function::Api),
            tfstate: front(Function::Tfstate),
            signin: front(Function::Signin),
            webhooks: front(Function::Webhooks),
            callback: front(Function::Callback),
            console,
        }
    }

    pub(crate) fn work(&self) -> Arc<dyn Work> {
        Arc::new(Invoked {
            worker: self.hosts[&Function::Worker].clone(),
            reconciler: self.hosts[&Function::Reconciler].clone(),
            drift: self.hosts[&Function::Drift].clone(),
        })
    }

    pub(crate) async fn stop(self) {
        self.platform.abort();
        for function in self.hosts.values().chain([&self.console]) {
            function.stop().await;
        }
        if let Some(watch) = self.watch {
            watch.stop().await;
        }
    }
}

fn host(
    options: &Options,
    watch: Option<&Watch>,
    name: &'static str,
    variables: Vec<(String, String)>,
    timeout: Duration,
) -> anyhow::Result<Arc<dyn Invoke>> {
    if let Some(watch) = watch {
        return Ok(Arc::new(watch.function(name, &variables)?));
    }
    let program = options.programs.join(["plumbline-", name].concat());
    ensure!(program.is_file(), "{} is missing; --lambda needs `make build`", program.display());
    Ok(Arc::new(FunctionHost::new(name, program, variables, timeout)))
}

fn timeout(function: Function) -> Duration {
    match function {
        Function::Api | Function::Tfstate | Function::Signin | Function::Webhooks | Function::Callback => {
            ANSWER_TIMEOUT
        }
        Function::Worker | Function::Outbound | Function::Reconciler | Function::Drift => WORK_TIMEOUT,
    }
}

/// What every function gets. Keys and the database's address are not among it.
fn shared_variables(
    options: &Options,
    home: &Home,
    access: &Access,
    deps: &Deps,
    platform_url: &str,
) -> Vec<(String, String)> {
    let own = [
        ("PLUMBLINE_PUBLIC_URL", deps.public_url.to_string()),
        ("PLUMBLINE_BLOBS", format!("s3://{BUCKET}")),
        ("PLUMBLINE_WAKER", format!("sqs:{platform_url}/wake")),
        ("PLUMBLINE_OUTBOUND_FUNCTION", Function::Outbound.as_str().to_owned()),
        ("PLUMBLINE_ALLOW_PRIVATE_ADDRESSES", "true".to_owned()),
        ("PLUMBLINE_PRIVATE_NETWORKS", String::from(deps.private_networks.clone())),
        ("PLUMBLINE_LAUNCHER", "local".to_owned()),
        ("PLUMBLINE_EXECUTOR_PROGRAM", options.programs.join("executor-task").display().to_string()),
        ("PLUMBLINE_EXECUTOR_DIRECTORY", home.path("executors").display().to_string()),
        ("AWS_ENDPOINT_URL_S3", access.url.clone()),
        ("AWS_ENDPOINT_URL_SQS", platform_url.to_owned()),
        ("AWS_ENDPOINT_URL_LAMBDA", platform_url.to_owned()),
        ("AWS_ACCESS_KEY_ID", access.key_id.clone()),
        ("AWS_SECRET_ACCESS_KEY", access.secret.clone()),
        ("AWS_REGION", REGION.to_owned()),
        // Nobody answers at the metadata address here.
        ("AWS_EC2_METADATA_DISABLED", "true".to_owned()),
        ("PLUMBLINE_LIMIT_BCRYPT_COST", options.limits.bcrypt_cost.to_string()),
        ("PLUMBLINE_LIMIT_SCAN_MODE", options.limits.scan_mode.to_string()),
        ("PLUMBLINE_LIMIT_REQUESTS_PER_SECOND", options.limits.requests_per_second.to_string()),
        ("PLUMBLINE_LIMIT_INSTANCE_TTL_MIN", options.limits.instance_ttl_min.as_secs().to_string()),
        ("PLUMBLINE_LOG", std::env::var("PLUMBLINE_LOG").unwrap_or_else(|_| "info".into())),
    ];
    let mut variables = own_variables("PLUMBLINE_");
    // The object store is always the emulator's own.
    variables.retain(|(name, _)| name.ends_with("_ENDPOINT") && name != "PLUMBLINE_BLOBS_ENDPOINT");
    variables.extend(executor_environment(options));
    variables.extend(plumbline_runtime::overriding(&Environment::of_process()));
    variables.extend(own_variables("PLUMBLINE_LIMIT_"));
    variables.extend(own_variables(profiles::VARIABLE));
    variables.extend(own_variables("PLUMBLINE_WARM_EXECUTORS"));
    variables.extend(own_variables("PLUMBLINE_AWS_PRICES"));
    variables.extend(own.map(|(name, value)| (name.to_owned(), value)));
    variables
}

/// The worker and the scheduled functions as programs.
struct Invoked {
    worker: Arc<dyn Invoke>,
    reconciler: Arc<dyn Invoke>,
    drift: Arc<dyn Invoke>,
}

#[async_trait]
impl Work for Invoked {
    async fn work(&self) -> anyhow::Result<()> {
        self.worker.invoke(QUEUE_EVENT.into()).await?;
        Ok(())
    }

    async fn sweep(&self) -> anyhow::Result<()> {
        self.reconciler.invoke(SCHEDULE_EVENT.into()).await?;
        Ok(())
    }

    async fn drift(&self) -> anyhow::Result<()> {
        self.drift.invoke(SCHEDULE_EVENT.into()).await?;
        Ok(())
    }
}

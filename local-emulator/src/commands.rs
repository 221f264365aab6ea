//! What the program can be asked to do.

use std::ffi::OsString;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context as _, bail};
use clap::{Args, Parser, Subcommand, ValueEnum};
use futures::future::OptionFuture;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use plumbline_core::delivery::gates::GateMode;
use plumbline_core::platform::limits::Limits;
use plumbline_runtime::Environment;
use plumbline_tools::Tool;
use tokio::net::TcpListener;
use tokio::signal::unix::{SignalKind, signal};
use tokio::time::Instant;

use crate::https::CERTIFICATE_FILE;
use crate::logs::{self, Format};
use crate::{
    Emulator, Facts, GatewayMode, GitServer, Hosting, Options, Wakes, examples, find_running, scanner,
    with_postgres,
};

/// How long `stop` waits; a stop takes ten seconds at most.
const STOP_PATIENCE: Duration = Duration::from_secs(15);
const POLL: Duration = Duration::from_millis(50);

/// Run Plumbline on one machine: Postgres, an object store, all functions, and executors.
#[derive(Debug, Parser)]
#[command(name = "plumbline-emulator", version, args_override_self = true)]
struct Arguments {
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// Start Plumbline and run until Ctrl-C, SIGTERM or `stop`.
    Up(Up),
    /// Show the addresses of a running emulator. Exits with 1 if none is running.
    Status(Directory),
    /// Stop a running emulator and wait for it to exit.
    Stop(Directory),
    /// Manage external tools: terraform, terragrunt, helm, kubectl, conftest, checkov and postgres.
    #[command(subcommand)]
    Tools(Tools),
    /// Run a command with a temporary Postgres server, whose URL is set in PLUMBLINE_TEST_DATABASE_URL.
    WithPostgres {
        /// Flush database writes to disk. Use `on` for benchmarks.
        #[arg(long, value_enum, default_value = "off")]
        fsync: Switch,
        /// Directory in which Postgres is installed if this machine has none.
        #[arg(long, default_value_os_t = plumbline_tools::default_cache().join("postgres"))]
        cache: PathBuf,
        /// The command and its arguments.
        #[arg(last = true, required = true)]
        command: Vec<OsString>,
    },
    /// Serve bare Git repositories over HTTP on loopback, without authentication.
    GitServe {
        /// Directory that contains the repositories.
        #[arg(long)]
        root: PathBuf,
        /// Port to listen on; 0 selects a free port. The URL is printed to stdout.
        #[arg(long, default_value_t = 0)]
        port: u16,
    },
    /// Print the database schema that the migrations create.
    Schema {
        /// Superuser connection URL of a running Postgres server.
        #[arg(long, env = "PLUMBLINE_TEST_DATABASE_URL", hide_env_values = true)]
        database_url: String,
    },
    /// Print the OpenAPI document.
    Openapi,
}

#[derive(Debug, Subcommand)]
enum Tools {
    /// Find or install tools and print one path per tool. PLUMBLINE_TOOL_SOURCES limits the sources.
    Install {
        /// Tool names.
        #[arg(required = true, value_name = "NAME")]
        names: Vec<String>,
        /// Directory for installed tools.
        #[arg(long, default_value_os_t = plumbline_tools::default_cache())]
        cache: PathBuf,
        /// YAML file that defines additional tools.
        #[arg(long, value_name = "FILE")]
        table: Option<PathBuf>,
    },
}

#[derive(Debug, Args)]
struct Directory {
    /// Data directory: database, object store and keys.
    #[arg(long, default_value = ".plumbline")]
    dir: PathBuf,
}

#[derive(Debug, Args)]
struct Up {
    #[command(flatten)]
    directory: Directory,
    /// Directory for installed tools.
    #[arg(long, default_value_os_t = plumbline_tools::default_cache())]
    cache: PathBuf,
    /// Install terraform, helm, kubectl, conftest and Checkov if they are missing. With `off`, runs use PATH.
    #[arg(long, value_enum, env = "PLUMBLINE_INSTALL_TOOLS", default_value = "on")]
    install_tools: Switch,
    /// Serve an example repository and chart, and register them as workspace `example` and service `web`.
    #[arg(long)]
    examples: bool,
    /// API port, for HTTP and HTTPS; 0 selects a free port.
    #[arg(long, default_value_t = 8080)]
    port: u16,
    /// Object store port; 0 selects a free port.
    #[arg(long, default_value_t = 8081)]
    store_port: u16,
    /// Postgres port; 0 selects a free port.
    #[arg(long, default_value_t = 8082)]
    pg_port: u16,
    /// Flush database writes to disk. `off` is faster, but a machine crash can lose the database.
    #[arg(long, value_enum, default_value = "on")]
    fsync: Switch,
    /// Request limits: `aws` enforces those of API Gateway and Lambda; `open` enforces none.
    #[arg(long, value_enum, default_value = "aws")]
    gateway: GatewayMode,
    /// Reconciler interval in seconds.
    #[arg(long, default_value_t = 60)]
    sweep_seconds: u64,
    /// Interval of the drift function in seconds. It first runs one interval after the start.
    #[arg(long, default_value_t = 300)]
    drift_seconds: u64,
    /// Delivery of worker wake-ups, for fault testing.
    #[arg(long, value_enum, default_value = "once")]
    wakes: Wakes,
    /// Run each function as a separate binary behind the Lambda runtime API.
    #[arg(long)]
    lambda: bool,
    /// Run the functions under `cargo lambda watch`, which rebuilds them after each edit. Needs a source checkout.
    #[arg(long, conflicts_with = "lambda")]
    watch: bool,
    /// Allow importing Git repositories under this directory by path.
    #[arg(long)]
    repositories: Option<PathBuf>,
    /// Filesystem mirror of Terraform providers. Other providers come from their registry.
    #[arg(long)]
    provider_mirror: Option<PathBuf>,
    /// AWS STS endpoint to use instead of the public one.
    #[arg(long, env = "PLUMBLINE_STS_ENDPOINT", value_name = "URL")]
    sts_endpoint: Option<String>,
    /// Endpoint of the AWS Tagging API and Resource Explorer to use instead of the public ones.
    #[arg(long, env = "PLUMBLINE_AWS_INVENTORY_ENDPOINT", value_name = "URL")]
    aws_inventory_endpoint: Option<String>,
    /// Default scan mode: `off`, `warn` or `enforce`. Default: `enforce`, or `off` if Checkov is unavailable.
    #[arg(long, value_parser = gate_mode)]
    scan: Option<GateMode>,
    /// Log format.
    #[arg(long, value_enum, default_value = "text")]
    log: Format,
}

fn gate_mode(word: &str) -> Result<GateMode, String> {
    GateMode::parse(word).ok_or_else(|| "expected off, warn or enforce".into())
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Switch {
    On,
    Off,
}

/// The command line of the `plumbline-emulator` binary.
pub fn command() -> clap::Command {
    <Arguments as clap::CommandFactory>::command()
}

/// The entry point of the `plumbline-emulator` binary.
#[tokio::main]
pub async fn main() -> ExitCode {
    let code = run(Arguments::parse()).await.inspect_err(|error| tracing::error!("{error:#}"));
    code.map_or(ExitCode::FAILURE, ExitCode::from)
}

/// Runs the subcommand and returns the exit code.
async fn run(arguments: Arguments) -> anyhow::Result<u8> {
    match arguments.verb {
        Verb::Up(up) => {
            logs::init(up.log, "info");
            run_emulator(up).await
        }
        Verb::Status(Directory { dir }) => {
            logs::init(Format::Text, "info");
            show_status(&dir)
        }
        Verb::Stop(Directory { dir }) => {
            logs::init(Format::Text, "info");
            stop(&dir).await
        }
        Verb::Tools(Tools::Install { names, cache, table }) => {
            logs::init(Format::Text, "info");
            let tools = names.iter().map(|name| Tool::named(name, table.as_deref()));
            for tool in tools.collect::<anyhow::Result<Vec<_>>>()? {
                print(&format!("{}\n", tool.ensure(&cache.join(&tool.name)).await?.display()))?;
            }
            Ok(0)
        }
        Verb::WithPostgres { fsync, cache, command } => {
            logs::init(Format::Text, "warn,plumbline_tools=info");
            with_postgres(&command, cache, fsync == Switch::On).await
        }
        Verb::GitServe { root, port } => {
            logs::init(Format::Text, "warn");
            serve_git(root, port).await
        }
        Verb::Schema { database_url } => {
            logs::init(Format::Text, "warn");
            print(&crate::schema::describe_fresh(&database_url).await?)
        }
        Verb::Openapi => {
            logs::init(Format::Text, "warn");
            let document = plumbline_api::openapi::document();
            print(&format!("{}\n", document.to_pretty_json()?))
        }
    }
}

async fn run_emulator(up: Up) -> anyhow::Result<u8> {
    let tools = if up.install_tools == Switch::On { ensure_tools(&up).await? } else { Vec::new() };
    let has = |program: &str| tools.iter().any(|path| path.ends_with(program));
    let on_path = Vec::from_iter(std::env::split_paths(&std::env::var_os("PATH").unwrap_or_default()));
    let directories = tools.iter().filter_map(|path| path.parent()).map(Path::to_owned);
    // Before anything is started: a signal must find somebody who tidies up.
    let mut interrupted = signal(SignalKind::interrupt())?;
    let mut terminated = signal(SignalKind::terminate())?;
    let own = std::env::current_exe().context("cannot locate this binary")?;
    let programs = own.parent().context("this binary has no directory")?.to_owned();
    let unscanned = if up.scan.is_none() && !has("checkov") { scanner::missing() } else { None };
    let scan_mode = up.scan.unwrap_or(if unscanned.is_some() { GateMode::Off } else { GateMode::Enforce });
    let limits = Limits { scan_mode, instance_ttl_min: Duration::from_secs(1), ..Limits::default() };
    let options = Options {
        directory: up.directory.dir.clone(),
        cache: std::path::absolute(&up.cache)?,
        tool_dirs: directories.filter(|directory| !on_path.contains(directory)).collect(),
        port: up.port,
        store_port: up.store_port,
        postgres_port: up.pg_port,
        pooler_port: None,
        fsync: up.fsync == Switch::On,
        gateway: up.gateway,
        sweep_interval: Duration::from_secs(up.sweep_seconds.max(1)),
        drift_interval: Duration::from_secs(up.drift_seconds.max(1)),
        wakes: up.wakes,
        hosting: match (up.lambda, up.watch) {
            (true, _) => Hosting::Lambda,
            (_, true) => Hosting::Watch,
            _ => Hosting::Process,
        },
        programs,
        repositories: up.repositories.map(std::fs::canonicalize).transpose()?,
        provider_mirror: up.provider_mirror.map(std::fs::canonicalize).transpose()?,
        sts_endpoint: up.sts_endpoint,
        aws_inventory_endpoint: up.aws_inventory_endpoint,
        limits: plumbline_runtime::limits(&Environment::of_process(), limits)?,
    };
    let start = async {
        let emulator = Emulator::start(options).await?;
        let tool = if has("tofu") { "tofu" } else { "terraform" };
        let serving = up.examples.then(|| examples::serve(&up.directory.dir, &emulator.facts, tool));
        let served = OptionFuture::from(serving).await;
        let warn = |error: &anyhow::Error| tracing::warn!("the examples are unavailable: {error:#}");
        anyhow::Ok((served.and_then(|served| served.inspect_err(warn).ok()), emulator))
    };
    let (examples, mut emulator) = tokio::select! {
        started = Box::pin(start) => started?,
        // Children end with this process.
        _ = interrupted.recv() => return Ok(128 + 2),
        _ = terminated.recv() => return Ok(128 + 15),
    };
    print(&greeting(
        &emulator.facts,
        emulator.new_password.as_deref(),
        unscanned.as_deref(),
        examples.is_some(),
    ))?;
    let code = tokio::select! {
        _ = interrupted.recv() => 0,
        _ = terminated.recv() => 0,
        what = emulator.failed() => {
            tracing::error!("{what}");
            1
        }
    };
    tracing::info!("stopping");
    emulator.stop().await?;
    plumbline_telemetry::flush().await;
    tracing::info!("stopped");
    Ok(code)
}

/// The paths of the tools that runs use. A tool that cannot be installed fails only the runs that need it.
async fn ensure_tools(up: &Up) -> anyhow::Result<Vec<PathBuf>> {
    let find = async |name| Tool::named(name, None)?.find(&up.cache.join(name)).await;
    let use_tofu = find("terraform").await?.is_none() && find("tofu").await?.is_some();
    if use_tofu {
        tracing::info!(
            "using OpenTofu: set `tool: tofu` in plumbline.yaml, or run `tools install terraform`"
        );
    }
    let mut paths = Vec::new();
    for name in [if use_tofu { "tofu" } else { "terraform" }, "helm", "kubectl", "conftest", "checkov"] {
        let found = Tool::named(name, None)?.ensure(&up.cache.join(name)).await;
        paths.extend(found.inspect_err(|error| tracing::warn!("{error:#}")));
    }
    // Not installed in advance: the first run of a Terragrunt unit downloads it.
    paths.extend(find("terragrunt").await?);
    Ok(paths)
}

fn greeting(facts: &Facts, new_password: Option<&str>, unscanned: Option<&str>, examples: bool) -> String {
    let file = facts.password_file.display();
    let password = match new_password {
        Some(password) => format!("{password}  (shown only once; stored in {file})"),
        None => format!("in {file}"),
    };
    let scan = unscanned.map_or_else(String::new, |why| format!("\nCode is not scanned: {why}.\n"));
    let next = if examples {
        "run plan example\n  plumb instance order web --size small --wait"
    } else {
        "init    # in a checkout of your Terraform repository"
    };
    format!(
        "\nPlumbline is ready.\n\n  console   {url}/\n  API       {url}\n  \
         user      {user}\n  password  {password}\n\n\
         Next:\n  plumb login --server {url} --email {user} --password-stdin < {file}\n  \
         plumb {next}\n\nFor Terraform's cloud block, trust the certificate and log in:\n  \
         export SSL_CERT_FILE={certificate}\n  terraform login {host}\n{scan}\nCtrl-C stops everything.\n",
        certificate = facts.password_file.with_file_name(CERTIFICATE_FILE).display(),
        host = facts.url.trim_start_matches("http://"),
        url = facts.url,
        user = facts.admin_email,
    )
}

fn show_status(directory: &Path) -> anyhow::Result<u8> {
    let Some(facts) = find_running(directory)? else {
        print(&format!("no emulator is running in {}\n", directory.display()))?;
        return Ok(1);
    };
    print(&format!(
        "running   process {}\nAPI       {}\nstore     {}\nPostgres  127.0.0.1:{}\n\
         cluster   KUBECONFIG={}\nuser      {}\npassword  in {}\n",
        facts.pid,
        facts.url,
        facts.store_url,
        facts.postgres_port,
        facts.kubeconfig.display(),
        facts.admin_email,
        facts.password_file.display()
    ))
}

async fn stop(directory: &Path) -> anyhow::Result<u8> {
    let Some(facts) = find_running(directory)? else {
        return print(&format!("no emulator is running in {}\n", directory.display()));
    };
    kill(Pid::from_raw(i32::try_from(facts.pid)?), Signal::SIGTERM).context("cannot signal the emulator")?;
    let deadline = Instant::now() + STOP_PATIENCE;
    while Instant::now() < deadline {
        // An error means that it is stopping: the facts have gone and the lock is still held.
        if matches!(find_running(directory), Ok(None)) {
            return print("stopped\n");
        }
        tokio::time::sleep(POLL).await;
    }
    bail!("the emulator (process {}) did not stop within {} s", facts.pid, STOP_PATIENCE.as_secs())
}

async fn serve_git(root: PathBuf, port: u16) -> anyhow::Result<u8> {
    let mut interrupted = signal(SignalKind::interrupt())?;
    let mut terminated = signal(SignalKind::terminate())?;
    let listener = TcpListener::bind(("127.0.0.1", port))
        .await
        .with_context(|| format!("cannot listen on 127.0.0.1:{port} (--port)"))?;
    print(&format!("http://{}\n", listener.local_addr()?))?;
    let server = GitServer { root, credentials: None };
    let stop = async move {
        tokio::select! {
            _ = interrupted.recv() => {}
            _ = terminated.recv() => {}
        }
    };
    server.serve(listener, stop).await?;
    Ok(0)
}

fn print(text: &str) -> anyhow::Result<u8> {
    let mut out = std::io::stdout().lock();
    out.write_all(text.as_bytes())?;
    out.flush()?;
    Ok(0)
}

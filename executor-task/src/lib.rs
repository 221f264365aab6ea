//! Runs one attempt of a run: trades its ticket, then plans or applies with the real terraform.
//!
//! Two parties: the *supervisor* (this process; holds the run's token in memory, undumpable) and the *child*
//! (terraform and whatever it starts; untrusted). Invariants:
//!
//! - The child never gets the run's token: its state goes through a loopback proxy with a password of its own.
//! - Nor does it get what leads to the credentials of this task's role, with which it could be this executor.
//! - In a plan the proxy serves one pinned state and refuses every write.
//! - When a step ends, every process of the child is gone before the supervisor looks at what it left.
//! - The plan is hashed and its JSON derived after the child is gone, from a copy that the child cannot write.
//! - The apply runs in the plan's working directory, at the same path, and contacts neither Git nor a module source.
//! - An outage of `callback` never stops an apply: logs and state are kept on disk and sent again.

mod additions;
mod adopted_outputs;
mod apply;
mod apply_commands;
mod apply_log;
mod archive;
mod askpass;
mod aws_profiles;
mod aws_sessions;
mod backend;
mod backlog;
mod callback;
mod checkout_changes;
mod checkout_path;
mod child;
mod cli_config;
mod cluster_tokens;
mod configuration;
mod credential_server;
mod credentials;
mod diagnostics;
mod disk;
mod download;
mod download_cache;
mod early_diff;
mod effect;
mod eks_tokens;
mod encryption;
mod environment;
mod error;
mod external;
mod federation;
mod files;
mod gates;
mod generated_backends;
mod git;
mod git_access;
mod hcp_environment;
mod helm;
mod hooks;
mod host_blocks;
mod host_cache;
mod host_identity;
mod identity;
mod identity_tokens;
mod ignored_files;
mod inputs;
mod instances;
mod inventory;
mod isolation;
mod keeper;
mod links;
mod log_redaction;
mod logs;
mod memory;
mod module_sources;
mod module_usage;
mod modules;
mod outside_files;
mod overlay;
mod plan;
mod prior_state;
mod processes;
mod progress;
mod provider_cache;
mod provider_mirror;
mod redacted_outputs;
mod redaction_set;
mod rehearsal;
mod remotes;
mod restorations;
mod secret_files;
mod self_test;
mod session;
mod settings;
mod snapshot;
mod spool;
mod state_check;
mod supervisor;
mod terraform;
mod terragrunt;
mod tfe_hosts;
mod token_files;
mod tools;
mod touched;
mod unsaved_plans;
mod uploaded_code;
mod uploads;
mod upstreams;
mod variables;
mod verified_providers;
mod warm;
mod workflow_values;
mod workspace_name;

use std::process::ExitCode;

use tracing_subscriber::{EnvFilter, Layer as _};

/// Everything the program does. It runs itself again as git's password helper, as Terragrunt's Terraform, as Helm's
/// post-renderer, and as the keeper of its programs.
pub fn main() -> ExitCode {
    let args: Vec<_> = std::env::args_os().skip(1).collect();
    if args.first().is_some_and(|mode| mode == keeper::MODE) {
        return keeper::keep(&args[1..]);
    }
    if let [mode, settings] = args.as_slice()
        && mode == helm::post_renderer::MODE
    {
        return helm::post_renderer::run(settings);
    }
    if let Some(file) = std::env::var_os(askpass::FILE_VARIABLE) {
        return askpass::answer(file.as_ref());
    }
    if let Some(socket) = std::env::var_os(terragrunt::shim::SOCKET_VARIABLE) {
        return terragrunt::shim::run(socket.as_ref());
    }
    let settings = settings::Settings::from_environment().map(|mut settings| {
        settings.has_mount_namespace = settings.has_mount_namespace && checkout_path::enter_mount_namespace();
        settings
    });
    isolation::harden_supervisor();
    let filter = EnvFilter::try_from_default_env().unwrap_or_else(|_| EnvFilter::new("info"));
    let lines = tracing_subscriber::fmt::layer().json().flatten_event(true).with_writer(std::io::stderr);
    // Before traces are set up: they have a thread of their own.
    isolation::forget_secrets();
    plumbline_telemetry::init(env!("CARGO_PKG_NAME"), lines.with_filter(filter));
    let settings = match settings {
        Ok(settings) => settings,
        Err(error) => {
            tracing::error!(%error, "the executor cannot start");
            return ExitCode::from(2);
        }
    };
    if let Err(error) = isolation::open_container_tmp() {
        tracing::warn!(%error, "runs cannot write to /tmp; mount a writable volume there");
    }
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build();
    match runtime {
        Ok(runtime) => {
            let outcome = match runtime.block_on(warm::wait_for_task(&settings)) {
                Ok(task_id) => runtime.block_on(supervisor::run(settings::Settings { task_id, ..settings })),
                Err(outcome) => outcome,
            };
            runtime.block_on(download_cache::finish_uploads());
            drop(runtime);
            plumbline_telemetry::shut_down();
            outcome.into()
        }
        Err(error) => {
            tracing::error!(%error, "the executor cannot start");
            ExitCode::from(2)
        }
    }
}

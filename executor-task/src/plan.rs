//! The plan phase: reads a pinned state, changes nothing, ends in a plan whose digests the approval binds.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use plumbline_formats::configurations::is_configuration_file;
use plumbline_formats::effects::Effects;
use plumbline_formats::plans::{
    EffectBuilder, Known, PlanDrift, PlanIndex, PlanUnreadable, ReadPlan, Sources, examine_plan, find_drift,
    unmet_requests,
};
use plumbline_formats::protocol::{ArtifactKind, PlanDone, RunCommand};
use plumbline_formats::runs::step_names as names;
use plumbline_formats::variables::ignored_files::IgnoredFile;
use plumbline_state_proxy::{Backing, Digests, ReadError, StateProxy, digests};
use reqwest::Method;
use serde_json::{Value, json};
use tokio::sync::{OnceCell, oneshot};

use crate::checkout_path::Occupied;
use crate::child::{Ended, Output};
use crate::configuration::Configuration;
use crate::diagnostics::terraform::Diagnostics;
use crate::error::StepError;
use crate::files::copy_left_by_child;
use crate::gates::Gates;
use crate::hooks::{self, Point};
use crate::isolation::Isolation;
use crate::logs::Log;
use crate::session::{Report, Session, StopSignal};
use crate::terraform::{self, LOCK_FILE, Terraform, read_lock_file};
use crate::tools::{self, ProviderAddresses, Wish};
use crate::uploads::upload;
use crate::{
    additions, adopted_outputs, apply_commands, archive, checkout_changes, checkout_path, cli_config,
    early_diff, effect, external, git, module_usage, modules, outside_files, prior_state, redaction_set,
    restorations, upstreams, verified_providers, workspace_name,
};

/// `-detailed-exitcode`: nothing to do, or something.
const PLANNED: [Option<i32>; 2] = [Some(0), Some(2)];
pub(crate) const PLAN_NAME: &str = "tfplan";
/// The plan as JSON and as text, with everything that is in it.
pub(crate) const RAW_JSON: &str = "plan.json";
pub(crate) const RAW_TEXT: &str = "plan.raw.txt";
/// The plan as users, hooks and cost estimates see it.
pub(crate) const REDACTED_JSON: &str = "plan.redacted.json";

/// Runs all steps and reports the plan.
pub(crate) async fn run(session: &Session) -> Result<(), StepError> {
    let mut gates = Gates::new(session);
    let result = Box::pin(run_steps(session, &mut gates)).await;
    if matches!(result, Err(StepError::Permanent(_))) {
        Box::pin(gates.finish_after_failure()).await;
    }
    result
}

async fn run_steps(session: &Session, gates: &mut Gates<'_>) -> Result<(), StepError> {
    let (_occupied, directory, mut effect) =
        session.step(names::CLONE, async |log, report| check_out(session, log, report).await).await?;
    let (terraform, configuration) = Box::pin(prepare(session, &directory)).await?;
    let configuration = configuration.as_ref();
    // Without an effect, no approval can carry over from a plan with mock outputs.
    effect.take_if(|_| terraform.record().is_some_and(|record| record.uses_mocks));
    let Some(initialized) = scan_and_initialize(session, gates, &terraform, configuration).await? else {
        return gates.give_up().await;
    };
    if let Some(effect) = &mut effect {
        effect::add_terraform(effect, session, &terraform, initialized.lock_file.as_deref())?;
    }
    let sources = plan_step(session, &terraform, configuration, &initialized).await?;
    let mut done =
        derive_step(session, gates, &terraform, (configuration, &directory), &initialized, sources, effect)
            .await?;
    let plan_json = session.layout.ours.join(REDACTED_JSON);
    hooks::after_plan(session, configuration, &directory, &plan_json, Some((&terraform, &initialized.proxy)))
        .await?;
    gates.policy(&session.layout.ours.join(RAW_JSON)).await?;
    gates.cost(&plan_json).await?;
    let told = gates.finish().await?;
    (done.gates, done.gates_sha256) = (told.results, told.sha256);
    report(session, &done).await
}

/// The steps between the clone and the scan.
pub(crate) async fn prepare<'a>(
    session: &'a Session,
    directory: &Path,
) -> Result<(Terraform<'a>, Option<Configuration>), StepError> {
    let (configuration, wish) =
        session.step(names::CONFIGURATION, async |log, _| configure(session, directory, log)).await?;
    let terraform = set_version(session, directory, &wish).await?;
    let terraform = if session.bundle.terragrunt.is_some() {
        Box::pin(crate::terragrunt::prepare(session, terraform, configuration.as_ref(), wish)).await?
    } else {
        hooks::run(session, configuration.as_ref(), Point::PrePlan, directory, &[]).await?;
        terraform
    };
    Ok((terraform, configuration))
}

/// Clones while it downloads the state and reads the tools' versions. The path is the working directory.
pub(crate) async fn check_out(
    session: &Session,
    log: &Log,
    report: &mut Report,
) -> Result<(Occupied, PathBuf, Option<EffectBuilder>), StepError> {
    let occupied = checkout_path::occupy(session, log).await?;
    cli_config::write(session)?;
    let clone = async {
        let (directory, commit) = terraform::clone(session, log).await?;
        let (subject, effect) = tokio::join!(
            Box::pin(git::describe(session, log, commit.as_deref())),
            Box::pin(effect::begin(session, log)),
        );
        report.commit_subject = subject?;
        report.commit = commit;
        Ok((directory, effect?))
    };
    let state = async {
        if session.bundle.external.is_none() {
            // The step that needs the state tries again, and reports a failure.
            let _ = Box::pin(download_pinned_state(session)).await;
        }
        Ok::<(), StepError>(())
    };
    let checkout = Box::pin(async {
        let (cloned, asked) = tokio::join!(clone, tools::ask_versions(session, log));
        asked.and(cloned)
    });
    // A failed or canceled clone does not wait for the state.
    let ((directory, effect), ()) = tokio::try_join!(checkout, state)?;
    session.ignored_files.restore(session, log)?;
    let directory = Box::pin(crate::terragrunt::generate_stacks(session, log, directory)).await?;
    Ok((occupied, directory, effect))
}

/// Runs the scan and `init`, concurrently where that is safe. `None` if a failed gate stops the run before its plan.
async fn scan_and_initialize(
    session: &Session,
    gates: &mut Gates<'_>,
    terraform: &Terraform<'_>,
    configuration: Option<&Configuration>,
) -> Result<Option<Initialized>, StepError> {
    let init = async || {
        session
            .step(names::INIT, async |log, _| initialize(session, terraform, configuration, log).await)
            .await
    };
    // `init` runs no provider, so it can download them while Checkov runs.
    let (started, scanning) = oneshot::channel();
    let early = async {
        // Code gets cloud credentials and encryption keys only after the scan, during which ignored files are absent.
        let needs_secrets = || {
            terraform.init_needs_credentials()
                || terraform.encryption().is_some()
                || !session.ignored_files.is_empty()
        };
        scanning.await.ok().filter(|()| !needs_secrets())?;
        Some(Box::pin(init()).await)
    };
    let (scanned, early) = tokio::join!(Box::pin(gates.scan(terraform, started)), early);
    scanned?;
    if gates.is_closed() && !session.bundle.scan.plans_when_blocked {
        return Ok(None);
    }
    match early {
        Some(initialized) => initialized.map(Some),
        None => Box::pin(init()).await.map(Some),
    }
}

async fn plan_step(
    session: &Session,
    terraform: &Terraform<'_>,
    configuration: Option<&Configuration>,
    Initialized { proxy, modules, .. }: &Initialized,
) -> Result<Sources, StepError> {
    session
        .step(names::PLAN, async |log, report| {
            terraform::tell(proxy, log);
            let mut sources = apply_commands::of_terraform(session, configuration, terraform)?;
            Box::pin(adopted_outputs::serve(session, terraform, modules, log)).await?;
            checkout_changes::report(session, terraform, modules, log);
            terraform.check_values(log)?;
            sources.early = Box::pin(early_diff::show(session, terraform, proxy, modules, log)).await?;
            session.stop.check()?;
            let planned = plan(session, terraform, proxy, log).await;
            if matches!(planned, Err(StepError::Permanent(_))) {
                Box::pin(upstreams::explain_failure(session, terraform, modules, log)).await;
            }
            let findings = planned?;
            if !findings.is_empty() {
                report.summary = Some(json!({ "findings": findings }));
            }
            Ok(sources)
        })
        .await
}

async fn derive_step(
    session: &Session,
    gates: &mut Gates<'_>,
    terraform: &Terraform<'_>,
    (configuration, directory): (Option<&Configuration>, &Path),
    Initialized { lock_file, modules, .. }: &Initialized,
    sources: Sources,
    effect: Option<EffectBuilder>,
) -> Result<PlanDone, StepError> {
    session
        .step(names::DERIVE, async |log, report| {
            if read_lock_file(terraform.directory())? != *lock_file {
                return Err(StepError::Permanent(format!(
                    "{LOCK_FILE} changed while planning; the plan is not trusted"
                )));
            }
            let (mut done, sensitive) =
                derive(session, terraform, lock_file.as_deref(), sources, log).await?;
            Box::pin(gates.settle_scan(log, report)).await?;
            done.effect = effect.map(|effect| effect::finish_terraform(effect, session)).transpose()?;
            if lock_file.as_ref().is_some_and(|lock| String::from_utf8_lossy(lock).contains("/archive\"")) {
                outside_files::collect(
                    session,
                    terraform.directory(),
                    &session.layout.ours.join(RAW_JSON),
                    log,
                )
                .await?;
            }
            // A plan-only run is never applied.
            if session.bundle.command.mutates() {
                hooks::check_unchanged(session, configuration, directory)?;
                let _record = terraform.record().map(|record| record.place(session)).transpose()?;
                let save = Box::pin(archive::save(session, terraform.directory(), modules, &sensitive, log));
                done.working_directory_sha256 = Some(session.ignored_files.without(session, save).await?);
            }
            Ok(done)
        })
        .await
}

/// Ends the phase of any kind of plan.
pub(crate) async fn report(session: &Session, done: &PlanDone) -> Result<(), StepError> {
    // The apply needs the same user, and can start before the response arrives.
    session.reservation.release();
    session.callback.tell(Method::POST, "plan/result", done).await
}

/// What `init` leaves for the plan.
pub(crate) struct Initialized {
    pub(crate) proxy: StateProxy,
    /// Read before any provider has run: what providers are checked against.
    pub(crate) lock_file: Option<Vec<u8>>,
    pub(crate) modules: Vec<PathBuf>,
}

pub(crate) async fn initialize(
    session: &Session,
    terraform: &Terraform<'_>,
    configuration: Option<&Configuration>,
    log: &Log,
) -> Result<Initialized, StepError> {
    terraform.check_selection()?;
    let (proxy, searched) = serve_state(session, terraform, log).await?;
    let committed = ProviderAddresses::of_lock_file(read_lock_file(terraform.directory())?.as_deref());
    let prepare = || Box::pin(modules::prepare(session, terraform, log));
    let mut prepared = None;
    // The sources of nested modules may depend on the workspace name, which `init` cannot select.
    if terraform.name_for_sources().is_some() {
        Box::pin(terraform.get(log)).await?;
        prepared = Some(prepare().await?);
    }
    // `init` reads no shared outputs, so it need not wait for their values.
    let shared = Box::pin(redaction_set::add_shared(session, terraform, searched));
    let (initialized, shared) = tokio::join!(terraform.init(log, &proxy), shared);
    shared.and(initialized)?;
    verified_providers::record(session, terraform.directory())?;
    Box::pin(redaction_set::add_decrypted(session, terraform, &proxy, log)).await?;
    Box::pin(external::inspect(session, terraform, &proxy, log)).await?;
    let lock_file = read_lock_file(terraform.directory())?;
    if lock_file.is_some() && configuration.is_none_or(|found| found.tool.is_none()) {
        let path = match session.bundle.external {
            Some(_) => Some(external::pulled_state(session)),
            None => Box::pin(download_pinned_state(session)).await?,
        };
        let tfstate =
            ProviderAddresses::of_tfstate(path.and_then(|path| std::fs::read(path).ok()).as_deref());
        let installed = ProviderAddresses::of_lock_file(lock_file.as_deref());
        if let Some(notice) = installed.check_switch(terraform.tool_name(), &committed, &tfstate)? {
            log.warning(notice);
        }
    }
    let modules = match prepared {
        Some(modules) => modules,
        None => prepare().await?,
    };
    Box::pin(module_usage::report(session, terraform, lock_file.as_deref(), log)).await?;
    Ok(Initialized { proxy, lock_file, modules })
}

/// Starts the proxy of the pinned state, whose secrets are redacted from now on. Also returns that state.
pub(crate) async fn serve_state(
    session: &Session,
    terraform: &Terraform<'_>,
    log: &Log,
) -> Result<(StateProxy, Option<Vec<u8>>), StepError> {
    prior_state::check_prepared(session, terraform, log)?;
    // What Plumbline has of an external state is only a copy.
    let state = match session.bundle.external {
        Some(_) => external::check_declared(session, terraform).map(|()| None)?,
        None => download_pinned_state(session).await?,
    };
    let searched = redaction_set::add_own(session, state.as_deref())?;
    let proxy = terraform::start_proxy(session, Backing::Pinned(state)).await?;
    terraform::tell(&proxy, log);
    Ok((proxy, searched))
}

/// Reads what the repository asks for, and checks that the workspace can be planned.
fn configure(
    session: &Session,
    directory: &Path,
    log: &Log,
) -> Result<(Option<Configuration>, Wish), StepError> {
    let root = &session.layout.repo;
    let configuration = terraform::load_configuration(session, directory, log)?;
    // A destroy plan needs no configuration.
    if session.bundle.command != RunCommand::Destroy {
        reject_helm_directory(directory, configuration.as_ref())?;
    }
    let mut wish = tools::wish(&session.bundle.tool, configuration.as_ref())?;
    let module = modules::read(&wish.name, directory, root)?;
    crate::variables::check_expressions(&session.bundle, &module.variables)?;
    prior_state::check(session, directory, &module, log)?;
    terraform::tidy(session, directory, log)?;
    if configuration.as_ref().is_none_or(|found| found.tool.is_none()) {
        wish.check_tofu_files(directory, root, log)?;
    }
    wish.follow_version_file(directory, root, log)?;
    wish.follow_module(&module);
    Ok((configuration, wish))
}

/// With only the generated backend file in the directory, Terraform would report "No changes".
fn reject_helm_directory(directory: &Path, configuration: Option<&Configuration>) -> Result<(), StepError> {
    let evidence = if configuration.is_some_and(|found| found.helm.is_some()) {
        "a helm block"
    } else if directory.join("Chart.yaml").exists() {
        "a Chart.yaml"
    } else {
        return Ok(());
    };
    let entries =
        std::fs::read_dir(directory).map_err(StepError::machine("failed to list the working directory"))?;
    if entries.flatten().any(|entry| is_configuration_file(&entry.file_name().to_string_lossy())) {
        return Ok(());
    }
    Err(StepError::Permanent(format!(
        "this is a Terraform workspace, but its directory has {evidence} and no Terraform files; delete the workspace \
         and create it again with `plumb workspace create --kind helm`"
    )))
}

async fn set_version<'a>(
    session: &'a Session,
    directory: &Path,
    wish: &Wish,
) -> Result<Terraform<'a>, StepError> {
    session
        .step(names::VERSION, async |log, report| {
            if session.isolation == Isolation::Off {
                log.line("Isolation is off: terraform runs as the executor's own user");
            } else if !session.isolation.can_close_network() {
                log.line("`terraform show` runs with network access: blocking it requires CAP_SYS_ADMIN");
            }
            terraform::hand_over(session, directory)?;
            Box::pin(checkout_changes::hide_from_git(session, log)).await?;
            let terraform = Terraform::choose(session, log, directory.to_owned(), wish).await?;
            Box::pin(tools::provide_programs(session, log)).await?;
            // A report pins the version, and a unit's module may require another.
            if session.bundle.terragrunt.is_none() {
                report.tool = Some(terraform.name());
                report.tool_version = Some(terraform.version());
            }
            Ok(terraform)
        })
        .await
}

/// Downloads the state that the plan reads, or the copy of an external state. `None` before the first apply.
pub(crate) async fn download_pinned_state(session: &Session) -> Result<Option<PathBuf>, StepError> {
    // The scan and `init` may ask at the same time.
    static STATE: OnceCell<Option<PathBuf>> = OnceCell::const_new();
    STATE.get_or_try_init(|| fetch_pinned_state(session)).await.cloned()
}

async fn fetch_pinned_state(session: &Session) -> Result<Option<PathBuf>, StepError> {
    let Some(pinned) = &session.bundle.state else { return Ok(None) };
    let path = session.layout.ours.join("pinned-state.json");
    if !plumbline_state_proxy::download(&session.callback, &path).await.map_err(unread)? {
        return Err(StepError::Transient("the state version pinned for this plan was not found".into()));
    }
    let found = digests(&path).map_err(StepError::machine("failed to read the state file"))?;
    if found.sha256 != pinned.sha256 {
        // It moved since the attempt began; the next attempt is pinned to what is there then.
        return Err(StepError::Transient("the state changed after this attempt started".into()));
    }
    Ok(Some(path))
}

pub(crate) fn unread(error: ReadError) -> StepError {
    match error {
        ReadError::Refused(_) => StepError::Permanent(error.to_string()),
        ReadError::Passing(_) => StepError::Transient(error.to_string()),
    }
}

async fn plan(
    session: &Session,
    terraform: &Terraform<'_>,
    proxy: &StateProxy,
    log: &Log,
) -> Result<Vec<String>, StepError> {
    let out = session.layout.made.join(PLAN_NAME);
    let ended = run_tool(session, terraform, proxy, log, (&out, &[]), &session.stop).await?;
    terraform::explain_unshared(&ended, log);
    require_planned(&ended)?;
    let mut findings = proxy.findings();
    if !ended.leftovers.is_empty() {
        findings.push(format!("processes outlived the plan and were killed: {}", ended.leftovers.join(", ")));
    }
    Ok(findings)
}

/// Runs `plan` with the run's options followed by `last`, and has it write the file `out`.
pub(crate) async fn run_tool(
    session: &Session,
    terraform: &Terraform<'_>,
    proxy: &StateProxy,
    log: &Log,
    (out, last): (&Path, &[&str]),
    stop: &StopSignal,
) -> Result<Ended, StepError> {
    let out = format!("-out={}", out.display());
    let mut args = vec!["plan", "-input=false", "-no-color", "-detailed-exitcode", &out];
    match session.bundle.command {
        // A drift check is a normal plan: only that shows which differences matter.
        RunCommand::Plan | RunCommand::Apply | RunCommand::Drift => {}
        RunCommand::Destroy => args.push("-destroy"),
    }
    let more = [session.bundle.options.plan_arguments(), session.bundle.selection.plan_arguments()].concat();
    args.extend(more.iter().map(String::as_str));
    // So that a read-only role can plan.
    args.extend(session.bundle.external.is_some().then_some("-lock=false"));
    args.extend(last);
    let overlay = terraform.overlay()?;
    overlay.remove_on_request(proxy);
    terraform.until(stop, &Diagnostics::new(session, log, args[0]), Output::Log, &args, proxy).await
}

pub(crate) fn require_planned(ended: &Ended) -> Result<(), StepError> {
    ended.check_stopped(false)?;
    if !PLANNED.contains(&ended.code) {
        return Err(StepError::Permanent(format!("terraform plan {}", ended.describe())));
    }
    Ok(())
}

/// The child is gone. What it left as the plan is copied to where nobody else writes; digest, JSON and text are of
/// that copy. Also returns the plan's sensitive values.
async fn derive(
    session: &Session,
    terraform: &Terraform<'_>,
    lock_file: Option<&[u8]>,
    sources: Sources,
    log: &Log,
) -> Result<(PlanDone, BTreeSet<String>), StepError> {
    let layout = &session.layout;
    let plan = layout.given.join(PLAN_NAME);
    let copied = copy_left_by_child(&layout.made.join(PLAN_NAME), &plan);
    if !copied.map_err(|error| StepError::Permanent(format!("the plan file cannot be read: {error}")))? {
        return Err(StepError::Permanent("terraform did not write a plan file".into()));
    }
    session.isolation.share(&plan).map_err(StepError::machine("failed to set plan file permissions"))?;
    let name = plan.to_string_lossy().into_owned();
    let at = |name: &str| layout.ours.join(name);
    let show = async |format, to| terraform.derive(log, &["show", format, &name], &at(to)).await;
    workspace_name::check_plan(session, terraform, &plan)?;
    // Older versions load the backend in `show`.
    let overlay = terraform.overlay()?;
    let (json, text) = tokio::join!(show("-json", RAW_JSON), show("-no-color", RAW_TEXT));
    drop(overlay);
    json.and(text)?;
    let json = std::fs::read(at(RAW_JSON)).map_err(StepError::machine("failed to read the plan"))?;
    let directory = terraform.path("");
    let mut sensitive = BTreeSet::new();
    let add_sensitive = |plan: &Value| sensitive = redaction_set::add_planned(session, plan);
    // Not `try_join`: the plan is published also if its upstream outputs fail the run.
    let (done, reported, restored, lock_file, checked) = tokio::join!(
        Box::pin(publish(session, &plan, &json, sources, add_sensitive, log)),
        Box::pin(additions::report(session, terraform.tool_name(), &directory, &json)),
        Box::pin(restorations::report(session, &json)),
        Box::pin(upload_lock_file(session, lock_file)),
        Box::pin(upstreams::check(session, &json, log)),
    );
    let mut done = done?;
    external::bind_plan(&plan, &mut done)?;
    done.lock_file_sha256 = lock_file?.map(|found| found.sha256);
    reported.and(restored).and(checked)?;
    check_requests(session, &json, log)?;
    Ok((done, sensitive))
}

/// Fails if a requested replacement or action is not planned: an apply would pass for the rotation of a key that is still in use.
fn check_requests(session: &Session, json: &[u8], log: &Log) -> Result<(), StepError> {
    let unmet = unmet_requests(json, &session.bundle.options, &session.bundle.selection)
        .map_err(|error| StepError::Permanent(format!("terraform show -json: {error}")))?;
    for notice in unmet.warnings {
        log.warning(notice);
    }
    let Some(first) = unmet.failures.first() else { return Ok(()) };
    for reason in &unmet.failures[1..] {
        log.line(reason);
    }
    let more = match unmet.failures.len() - 1 {
        0 => String::new(),
        count => format!(" ({count} more in the log)"),
    };
    Err(StepError::Permanent(format!(
        "{first}{more}. Nothing was applied; correct the run's options, then start a new run"
    )))
}

/// Uploads a plan of any kind, and what people may see of it. `json` is stored in [`RAW_JSON`], its text in [`RAW_TEXT`].
/// `inspect` gets the plan before it is redacted.
pub(crate) async fn publish(
    session: &Session,
    plan: &Path,
    json: &[u8],
    sources: Sources,
    inspect: impl FnOnce(&Value),
    log: &Log,
) -> Result<PlanDone, StepError> {
    let at = |name: &str| session.layout.ours.join(name);
    let mut lists_drift = false;
    let inspect = |parsed: &Value| {
        lists_drift = parsed["resource_drift"].as_array().is_some_and(|entries| !entries.is_empty());
        inspect(parsed);
    };
    let (mut views, effects, drift) = redact(session, json, sources, inspect, at)?;
    // OpenTofu and older versions of Terraform do not report whether the refresh changes the state.
    if session.bundle.options.refresh_only {
        views.summary.applyable.get_or_insert(lists_drift);
    }
    let callback = &session.callback;
    let send = async |kind, name| upload(callback, kind, &at(name)).await;
    let (plan_file, plan_json, ..) = tokio::try_join!(
        upload(callback, ArtifactKind::PlanFile, plan),
        send(ArtifactKind::PlanJson, RAW_JSON),
        send(ArtifactKind::PlanJsonRedacted, REDACTED_JSON),
        send(ArtifactKind::PlanViews, "plan.views"),
        send(ArtifactKind::PlanText, "plan.txt"),
    )?;
    log.line(&format!("Plan sha256 {}", plan_file.sha256));
    Ok(PlanDone {
        plan_sha256: plan_file.sha256,
        plan_json_sha256: plan_json.sha256,
        lock_file_sha256: None,
        working_directory_sha256: None,
        base_lineage: session.bundle.state.as_ref().map(|state| state.lineage.clone()),
        base_serial: session.bundle.state.as_ref().map(|state| state.serial),
        summary: Some(views.summary),
        risk: Some(views.risk.highest),
        gates: Vec::new(),
        gates_sha256: None,
        effect: None,
        drift,
        effects: Some(effects),
    })
}

/// What was read before any provider ran: `show` runs providers too, and they could change the file once more.
async fn upload_lock_file(session: &Session, lock_file: Option<&[u8]>) -> Result<Option<Digests>, StepError> {
    let Some(bytes) = lock_file else { return Ok(None) };
    let path = session.layout.ours.join("planned.lock.hcl");
    std::fs::write(&path, bytes).map_err(StepError::machine("failed to save the dependency lock file"))?;
    upload(&session.callback, ArtifactKind::LockFile, &path).await.map(Some)
}

/// Writes what people may see of the plan: its JSON, views and text without what is sensitive. A plan that cannot be read
/// cannot be redacted either, so there is none then. Also returns its effects, and a drift check's findings.
fn redact(
    session: &Session,
    json: &[u8],
    sources: Sources,
    inspect: impl FnOnce(&Value),
    at: impl Fn(&str) -> PathBuf,
) -> Result<(PlanIndex, Effects, Option<PlanDrift>), StepError> {
    let failed = || StepError::machine("failed to redact the plan");
    let (plan, effects) = examine(session, json, sources, inspect)?;
    let scrub = |text: &str| session.secrets.redact_text(text);
    let is_drift_check = session.bundle.command == RunCommand::Drift;
    let drift = is_drift_check.then(|| find_drift(json, &scrub)).transpose().map_err(unreadable)?;
    std::fs::write(at(REDACTED_JSON), plan.json).map_err(failed())?;
    std::fs::write(at("plan.views"), plan.book.bytes).map_err(failed())?;
    let text = std::fs::read(at(RAW_TEXT)).map_err(failed())?;
    std::fs::write(at("plan.txt"), session.secrets.redact(&text)).map_err(failed())?;
    Ok((plan.book.index, effects, drift))
}

/// Reads a plan, and masks the run's secrets in it.
pub(crate) fn examine(
    session: &Session,
    json: &[u8],
    sources: Sources,
    inspect: impl FnOnce(&Value),
) -> Result<(ReadPlan, Effects), StepError> {
    let of_files = session.ignored_files.secrets(IgnoredFile::is_var_file);
    let secret = session.bundle.variables.iter().filter(|variable| variable.is_secret).chain(&of_files);
    let inputs = crate::environment::inputs(&session.bundle).filter(|(_, variable)| variable.is_secret);
    let variables: Vec<&str> =
        secret.map(|variable| variable.key.as_str()).chain(inputs.map(|(name, _)| name)).collect();
    let scrub = |text: &str| session.secrets.redact_text(text);
    examine_plan(json, Known { variables: &variables, scrub: &scrub }, sources, inspect).map_err(unreadable)
}

pub(crate) fn unreadable(error: PlanUnreadable) -> StepError {
    StepError::Permanent(format!("terraform show -json: {error}"))
}

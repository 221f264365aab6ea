//! What the plan costs, and the budget's gate.

use std::ffi::OsString;
use std::fs;
use std::path::Path;

use chrono::Utc;
use plumbline_formats::costs::aws::{AwsPlan, PriceRequest};
use plumbline_formats::costs::{self, Catalogue, CostReport, PricedPlan, RunRegions, infracost};
use plumbline_formats::gates::{GateKind, GateMode, conclude};
use plumbline_formats::notices::{NO_COST_ESTIMATE, Notice};
use plumbline_formats::protocol::ArtifactKind;
use plumbline_formats::runs::step_names as names;
use serde_json::{Value, json};

use super::{Gates, find_program, run_bounded};
use crate::child::{Beginning, Kept, Program};
use crate::error::StepError;
use crate::logs::Log;
use crate::plan::RAW_JSON;
use crate::session::{Session, passed_on};
use crate::uploads::upload;

const OUTPUT_BYTES_MAX: usize = 64 << 20;
const CATALOGUE_BYTES_MAX: u64 = 16 << 20;

/// The costs, and a notice if they assume a region.
pub(super) type Estimate = (CostReport, Option<Notice>);

impl Gates<'_> {
    /// Estimates the costs and asks the budget. Without a budget the estimate is for people: it fails nothing.
    pub(crate) async fn cost(&mut self, plan_json: &Path) -> Result<(), StepError> {
        let session = self.session;
        let settings = &session.bundle.gates.costs;
        let mode = session.bundle.gates.modes.budget;
        let earlier = self.estimate.take();
        if mode != GateMode::Off {
            return self
                .ask(GateKind::Budget, names::COST, async |log, told| {
                    let (report, notice) = price(session, plan_json, earlier, log).await?;
                    told.summary = Some(keep(session, plan_json, &report, notice, log).await?);
                    Ok(costs::findings(&report, settings, mode == GateMode::Enforce))
                })
                .await;
        }
        self.reports.push(conclude(GateKind::Budget, mode, Ok(Vec::new())));
        let has_own_source = settings.infracost_key.is_some() || session.settings.price_catalogue.is_some();
        if !(has_own_source || (session.bundle.has_aws_prices && uses_aws(plan_json))) {
            return session.skip(names::COST).await;
        }
        session
            .step(names::COST, async |log, told| {
                match price(session, plan_json, earlier, log).await {
                    Ok((report, notice)) => {
                        told.summary = Some(keep(session, plan_json, &report, notice, log).await?);
                    }
                    Err(error) if error.is_stop() => return Err(error),
                    Err(error) => {
                        log.line(&format!("No cost estimate: {error}"));
                        let notice = Notice::warning(NO_COST_ESTIMATE, "The cost could not be estimated");
                        log.notice(notice.detail(error.to_string()));
                    }
                }
                Ok(())
            })
            .await
    }
}

/// Returns the `earlier` estimate if there is one, and otherwise prices the plan.
pub(super) async fn price(
    session: &Session,
    plan_json: &Path,
    earlier: Option<Estimate>,
    log: &Log,
) -> Result<Estimate, StepError> {
    if let Some(estimate) = earlier {
        return Ok(estimate);
    }
    let key = session.bundle.gates.costs.infracost_key.as_deref();
    let catalogue = read_catalogue(session);
    let plan = priced_plan(session, plan_json)?;
    let mut report = if let Some(key) = key {
        // It only adds free types here, and without them the budget is stricter.
        let catalogue = catalogue.unwrap_or_else(|error| {
            log.line(&format!("Ignoring the price catalog: {error}"));
            None
        });
        ask_infracost(session, key, &plan.json, catalogue.as_ref(), log).await?
    } else if let Some(catalogue) = catalogue? {
        costs::estimate(&plan.json, &catalogue).map_err(permanent)?
    } else if session.bundle.has_aws_prices {
        let plan = AwsPlan::read(&plan.json, Utc::now().date_naive()).map_err(permanent)?;
        let request = PriceRequest { regions: plan.wanted() };
        plan.estimate(&session.callback.post("plan/prices", &request).await?)
    } else {
        return Err(permanent(
            "no pricing source: turn on AWS prices, or configure an Infracost API key or a price catalogue",
        ));
    };
    let notice = plan.annotate(&mut report, key.is_some());
    Ok((report, notice))
}

/// Whether the plan names the AWS provider, in whichever registry.
fn uses_aws(plan_json: &Path) -> bool {
    fs::read_to_string(plan_json).map_or(true, |plan| plan.contains("/hashicorp/aws\""))
}

fn permanent(error: impl std::fmt::Display) -> StepError {
    StepError::Permanent(error.to_string())
}

fn read_catalogue(session: &Session) -> Result<Option<Catalogue>, StepError> {
    let Some(path) = &session.settings.price_catalogue else { return Ok(None) };
    let checkout = &session.layout.repo;
    if path.starts_with(checkout) || path.canonicalize().is_ok_and(|path| path.starts_with(checkout)) {
        return Err(permanent(
            "the price catalog is in the run's checkout, where a change could set its own price; set \
             PLUMBLINE_PRICE_CATALOGUE to a file outside it",
        ));
    }
    let length = fs::metadata(path).map_err(StepError::machine("failed to read the price catalogue"))?.len();
    if length > CATALOGUE_BYTES_MAX {
        return Err(permanent("the price catalogue is larger than 16 MiB"));
    }
    let bytes = fs::read(path).map_err(StepError::machine("failed to read the price catalogue"))?;
    Catalogue::parse(&bytes).map(Some).map_err(permanent)
}

fn priced_plan(session: &Session, redacted: &Path) -> Result<PricedPlan, StepError> {
    let bundle = &session.bundle;
    // In the provider's order of precedence.
    let from_environment = |names: &[&str]| {
        names.iter().find_map(|name| {
            let variable = bundle.environment_variables.iter().find(|one| one.key == *name);
            // A secret variable still hides the names after it.
            let value = variable.map(|one| if one.is_secret { "" } else { one.value.as_str() });
            bundle.environment.get(*name).map(String::as_str).or(value)
        })
    };
    let linked = bundle.aws.as_ref().map(|aws| aws.region.as_str());
    let regions = RunRegions {
        aws: linked.or_else(|| from_environment(&["AWS_REGION", "AWS_DEFAULT_REGION"])),
        google: from_environment(&["GOOGLE_REGION", "GCLOUD_REGION", "CLOUDSDK_COMPUTE_REGION"]),
        is_secret: &|text| session.secrets.redact_text(text).is_some(),
    };
    let read = |path: &Path| fs::read(path).map_err(StepError::machine("failed to read the plan"));
    PricedPlan::new(&read(redacted)?, &read(&session.layout.ours.join(RAW_JSON))?, &regions)
        .map_err(permanent)
}

async fn ask_infracost(
    session: &Session,
    key: &str,
    plan: &[u8],
    catalogue: Option<&Catalogue>,
    log: &Log,
) -> Result<CostReport, StepError> {
    let clean = session.clean()?;
    let file = session.layout.given.join("priced.json");
    fs::write(&file, plan)
        .and_then(|()| session.isolation.share(&file))
        .map_err(StepError::machine("failed to copy the plan for Infracost"))?;
    let mut environment = passed_on();
    let currency = &session.bundle.gates.costs.currency;
    environment.extend(
        infracost::environment(currency).into_iter().map(|(name, value)| (name.into(), value.into())),
    );
    environment.push(("INFRACOST_API_KEY".into(), key.into()));
    environment.extend(clean.environment());
    let path = find_program(session, "infracost")?;
    let program = |args: &[&str]| Program {
        path: path.clone(),
        args: args.iter().map(OsString::from).collect(),
        directory: clean.home().to_owned(),
        environment: environment.clone(),
        isolation: session.isolation,
        has_network: true,
    };
    let output = || Kept { stdout: Beginning::of(OUTPUT_BYTES_MAX), stderr: Beginning::of(OUTPUT_BYTES_MAX) };
    let (mut version, mut kept) = (output(), output());
    run_bounded(session, "Infracost", program(&["--version"]), &mut version, log).await?;
    infracost::check_version(&[version.stdout.bytes, version.stderr.bytes].concat()).map_err(permanent)?;
    log.line("Estimating costs with Infracost");
    let breakdown = program(&infracost::arguments(&file.to_string_lossy()));
    let ended = run_bounded(session, "Infracost", breakdown, &mut kept, log).await?;
    infracost::estimate(plan, ended.code, &kept.stdout.bytes, &kept.stderr.bytes, catalogue)
        .map_err(permanent)
}

/// Keeps the estimate with the run. Returns its sums.
async fn keep(
    session: &Session,
    plan_json: &Path,
    report: &CostReport,
    notice: Option<Notice>,
    log: &Log,
) -> Result<Value, StepError> {
    if let Some(notice) = notice {
        log.line(&notice.summary);
        log.notice(notice);
    }
    log.line(&format!(
        "Monthly cost: {} before, {} after, {} difference ({})",
        report.before, report.after, report.delta, report.currency
    ));
    if report.unpriced > 0 {
        log.line(&format!("Resources without a price, which these totals leave out: {}", report.unpriced));
    }
    let path = session.layout.ours.join("costs.json");
    fs::write(&path, json!(report).to_string()).map_err(StepError::machine("failed to save the estimate"))?;
    upload(&session.callback, ArtifactKind::Costs, &path).await?;
    let plan = fs::read(plan_json).map_err(StepError::machine("failed to read the plan"))?;
    let unpriced_changes = costs::count_unpriced_changes(&plan, report).ok();
    Ok(json!({
        "currency": report.currency, "before": report.before, "after": report.after, "delta": report.delta,
        "unpriced": report.unpriced, "unpriced_changes": unpriced_changes,
    }))
}

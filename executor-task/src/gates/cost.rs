//! What the plan costs, and the budget's gate.

use std::ffi::OsString;
use std::fs;
use std::path::Path;

use plumbline_formats::costs::{self, Catalogue, CostReport, infracost};
use plumbline_formats::gates::{GateKind, GateMode, conclude};
use plumbline_formats::notices::Notice;
use plumbline_formats::protocol::ArtifactKind;
use plumbline_formats::runs::step_names as names;
use serde_json::{Value, json};

use super::{Gates, find_program, run_bounded};
use crate::child::{Beginning, Kept, Program};
use crate::error::StepError;
use crate::logs::Log;
use crate::session::{Session, passed_on};
use crate::uploads::upload;

const OUTPUT_BYTES_MAX: usize = 64 << 20;
const CATALOGUE_BYTES_MAX: u64 = 16 << 20;

impl Gates<'_> {
    /// Estimates the costs and asks the budget. Without a budget the estimate is for people: it fails nothing.
    pub(crate) async fn cost(&mut self, plan_json: &Path) -> Result<(), StepError> {
        let session = self.session;
        let settings = &session.bundle.gates.costs;
        let mode = session.bundle.gates.modes.budget;
        if mode != GateMode::Off {
            return self
                .ask(GateKind::Budget, names::COST, async |log, told| {
                    let report = estimate(session, plan_json, log).await?;
                    told.summary = Some(keep(session, &report, log).await?);
                    Ok(costs::findings(&report, settings, mode == GateMode::Enforce))
                })
                .await;
        }
        self.reports.push(conclude(GateKind::Budget, mode, Ok(Vec::new())));
        if settings.infracost_key.is_none() && session.settings.price_catalogue.is_none() {
            return session.skip(names::COST).await;
        }
        session
            .step(names::COST, async |log, told| {
                match estimate(session, plan_json, log).await {
                    Ok(report) => told.summary = Some(keep(session, &report, log).await?),
                    Err(error @ (StepError::Cancelled | StepError::TimedOut(_) | StepError::Fenced(_))) => {
                        return Err(error);
                    }
                    Err(error) => {
                        log.line(&format!("No cost estimate: {error}"));
                        let notice = Notice::warning("no_cost_estimate", "The cost could not be estimated");
                        log.notice(notice.detail(error.to_string()));
                    }
                }
                Ok(())
            })
            .await
    }
}

async fn estimate(session: &Session, plan_json: &Path, log: &Log) -> Result<CostReport, StepError> {
    let refused = |error: &dyn std::fmt::Display| StepError::Permanent(error.to_string());
    let plan = fs::read(plan_json).map_err(StepError::machine("failed to read the plan"))?;
    if let Some(key) = &session.bundle.gates.costs.infracost_key {
        return ask_infracost(session, key, &plan, log).await;
    }
    let path = session.settings.price_catalogue.as_ref().ok_or_else(|| {
        StepError::Permanent("no pricing source: configure an Infracost API key or a price catalogue".into())
    })?;
    let length = fs::metadata(path).map_err(StepError::machine("failed to read the price catalogue"))?.len();
    if length > CATALOGUE_BYTES_MAX {
        return Err(StepError::Permanent("the price catalogue is larger than 16 MiB".into()));
    }
    let bytes = fs::read(path).map_err(StepError::machine("failed to read the price catalogue"))?;
    let catalogue = Catalogue::parse(&bytes).map_err(|error| refused(&error))?;
    costs::estimate(&plan, &catalogue).map_err(|error| refused(&error))
}

async fn ask_infracost(
    session: &Session,
    key: &str,
    plan: &[u8],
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
    let program = Program {
        path: find_program(session, "infracost")?,
        args: infracost::arguments(&file.to_string_lossy()).into_iter().map(OsString::from).collect(),
        directory: clean.home().to_owned(),
        environment,
        isolation: session.isolation,
        has_network: true,
    };
    log.line("Estimating costs with Infracost");
    let mut kept = Kept { stdout: Beginning::of(OUTPUT_BYTES_MAX), stderr: Beginning::of(OUTPUT_BYTES_MAX) };
    let ended = run_bounded(session, "Infracost", program, &mut kept, log).await?;
    infracost::estimate(plan, ended.code, &kept.stdout.bytes, &kept.stderr.bytes)
        .map_err(|error| StepError::Permanent(error.to_string()))
}

/// Keeps the estimate with the run. Returns its sums.
async fn keep(session: &Session, report: &CostReport, log: &Log) -> Result<Value, StepError> {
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
    Ok(json!({
        "currency": report.currency, "before": report.before, "after": report.after, "delta": report.delta,
        "unpriced": report.unpriced,
    }))
}

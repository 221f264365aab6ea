//! What more policies cost over a large plan. Reading the plan must be most of it, and happen once.

use std::io::Write as _;
use std::time::Instant;

use anyhow::ensure;
use nix::sys::resource::{UsageWho, getrusage};
use plumbline_policy::{Limits, Policy, Request, Severity, evaluate, plan_of};
use serde_json::json;

use crate::harness::{Report, median};

const PLAN_BYTES: usize = 14_000_000;
const POLICIES: usize = 150;
const ROUNDS: usize = 5;

pub(crate) fn run(report: &mut Report) -> anyhow::Result<()> {
    let mut plan = tempfile::NamedTempFile::new()?;
    plan.write_all(plan_of(PLAN_BYTES).as_bytes())?;
    let policies: Vec<Policy> = (0..POLICIES).map(walking).collect();
    let seconds = |policies: &[Policy]| -> anyhow::Result<f64> {
        let began = Instant::now();
        let request = Request { input: plan.path(), facts: &json!({}), policies };
        let evaluation = evaluate(&request, &Limits::default());
        ensure!(evaluation.errors.is_empty(), "{:?}", evaluation.errors);
        ensure!(evaluation.rules_evaluated == policies.len() && evaluation.findings.is_empty());
        Ok(began.elapsed().as_secs_f64())
    };
    let (mut one, mut all) = (Vec::new(), Vec::new());
    for _ in 0..ROUNDS {
        one.push(seconds(&policies[..1])?);
        all.push(seconds(&policies)?);
    }
    let (one, all) = (median(one), median(all));
    let beside = format!("{all:.2} s; {one:.2} s for one");
    report.at_most("150 policies over a plan of 14 MB", "× the time of one", 3.0, all / one, beside);
    // The largest of all ended children: this group comes first.
    let kilobytes = getrusage(UsageWho::RUSAGE_CHILDREN)?.max_rss();
    report.reported(
        "150 policies over a plan of 14 MB: memory",
        "MB at peak",
        kilobytes as f64 / 1024.0,
        "policy worker process".into(),
    );
    Ok(())
}

/// One that looks at every change, in a package of its own.
fn walking(number: usize) -> Policy {
    let rego = format!(
        "package walks.number_{number}
         deny contains change.address if {{
             some change in input.resource_changes
             change.type == \"aws_instance_{number}\"
         }}"
    );
    Policy::new(format!("policy {number}"), Severity::Block, rego)
}

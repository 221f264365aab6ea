//! What many policies cost over a large plan, compared with conftest called directly with one policy.

use std::io::Write as _;
use std::process::Command;
use std::time::Instant;

use anyhow::ensure;
use nix::sys::resource::{UsageWho, getrusage};
use plumbline_policy::{Engine, Limits, Policy, Request, Severity, plan_of};
use serde_json::json;

use crate::harness::{Report, median};

const PLAN_BYTES: usize = 14_000_000;
const POLICIES: usize = 150;
const ROUNDS: usize = 3;

pub(crate) fn run(report: &mut Report) -> anyhow::Result<()> {
    let mut plan = tempfile::NamedTempFile::new()?;
    plan.write_all(plan_of(PLAN_BYTES).as_bytes())?;
    let policies: Vec<Policy> = (0..POLICIES).map(walking).collect();
    let engine = Engine::find(Limits::default())?;
    let all = || -> anyhow::Result<f64> {
        let began = Instant::now();
        let request = Request { input: plan.path(), facts: &json!({}), policies: &policies };
        let evaluation = engine.evaluate(&request)?.evaluation;
        ensure!(evaluation.errors.is_empty(), "{:?}", evaluation.errors);
        ensure!(evaluation.rules_evaluated == POLICIES && evaluation.findings.is_empty());
        Ok(began.elapsed().as_secs_f64())
    };
    let directory = tempfile::tempdir()?;
    std::fs::write(directory.path().join("one.rego"), &policies[0].files[0].text)?;
    let direct = || -> anyhow::Result<f64> {
        let began = Instant::now();
        let mut conftest = Command::new("conftest");
        conftest.args(["test", "--all-namespaces", "--parser=json", "--policy"]);
        let output = conftest.arg(directory.path()).arg(plan.path()).output()?;
        ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        Ok(began.elapsed().as_secs_f64())
    };
    all()?;
    // The largest of all ended children: this group comes first, and no direct call has run yet.
    let kilobytes = getrusage(UsageWho::RUSAGE_CHILDREN)?.max_rss();
    let (mut ours, mut theirs) = (Vec::new(), Vec::new());
    for _ in 0..ROUNDS {
        ours.push(all()?);
        theirs.push(direct()?);
    }
    let (ours, theirs) = (median(ours), median(theirs));
    let beside = format!("{ours:.2} s; {theirs:.2} s for conftest");
    let case = "150 policies over a plan of 14 MB";
    report.at_most(case, "× conftest with one policy", 2.5, ours / theirs, beside);
    let megabytes = kilobytes as f64 / 1024.0;
    report.reported(&format!("{case}: memory"), "MB at peak", megabytes, "conftest process".into());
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

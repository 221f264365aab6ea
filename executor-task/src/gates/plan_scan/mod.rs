//! Scans the redacted plan where the source scan may not have resolved a value or read a file, and merges the findings.
//!
//! A finding of both scans keeps the source scan's address, which existing waivers and baselines name.
//!
//! The source scan remains, because it can stop a run before any provider starts.

mod blocks;
mod input;
#[cfg(test)]
mod tests;

use std::collections::HashMap;

use plumbline_formats::digest::Sha256Digest;
use plumbline_formats::gates::{Finding, Severity, Waived};
use plumbline_formats::scans::{NOTHING_CHECKED, UNREADABLE_FILE};

use self::blocks::{Address, Blocks};
use super::Found;
use super::planned_code::{Files, PlannedCode};
use super::scan::{Subject, run_checkov};
use super::scan_cache::{self, Scanned};
use crate::error::StepError;
use crate::logs::Log;
use crate::plan::{RAW_JSON, REDACTED_JSON};
use crate::session::Session;

/// A finished source scan, which the plan may have to complete.
pub(super) struct SourceScan {
    /// Before waivers.
    pub(super) findings: Vec<Finding>,
    pub(super) needs_plan: bool,
    blocks: Blocks,
    scanned: Scanned,
}

impl SourceScan {
    pub(super) fn new(code: PlannedCode, scanned: Scanned) -> Self {
        let blocks = Blocks::of(&code);
        let (mut findings, mut needs_plan) = (scanned.findings.clone(), blocks.needs_plan_scan());
        for finding in &mut findings {
            if let Some(place) = &mut finding.place {
                let file = file_of(place);
                *place = format!("{}{}", code.original(file.as_ref()).display(), &place[file.len()..]);
            }
            if finding.rule == UNREADABLE_FILE {
                needs_plan = true;
                (finding.rule, finding.severity) = ("file-scanned-in-plan".into(), Severity::Info);
                finding.message =
                    "Checkov cannot parse this file, so its resources are scanned in the plan".into();
            }
        }
        findings.extend(code.unscanned);
        Self { findings, needs_plan, blocks, scanned }
    }

    /// The findings of both scans. The plan must be in [`REDACTED_JSON`].
    pub(super) async fn complete(mut self, session: &Session, log: &Log) -> Result<Found, StepError> {
        let planned = if self.needs_plan { self.scan_plan(session, log).await } else { Ok(Vec::new()) };
        let Found { findings, errors } = Found::of(planned)?;
        Ok(Found { findings: self.merge(findings), errors })
    }

    async fn scan_plan(&mut self, session: &Session, log: &Log) -> Result<Vec<Finding>, StepError> {
        let read = |name| {
            std::fs::read(session.layout.ours.join(name))
                .and_then(|json| Ok(serde_json::from_slice(&json)?))
                .map_err(StepError::machine("failed to read the plan"))
        };
        let input = input::reduce(&read(REDACTED_JSON)?, &read(RAW_JSON)?, &self.blocks);
        // Checkov quotes the lines of a resource for each check, so one long line would be slow.
        let Some(input) = input.map(|plan| format!("{plan:#}").into_bytes()) else { return Ok(Vec::new()) };
        let digest = Sha256Digest::of(&input);
        let earlier = scan_cache::find(session, self.scanned.key).into_iter();
        let cached = earlier.filter_map(|one| one.extras.plan).find(|(scanned, _)| *scanned == digest);
        let findings = if let Some((_, findings)) = cached {
            log.line("Reusing an earlier Checkov result: the planned values are unchanged");
            findings
        } else {
            let files = Files::from([("plan.json".into(), input)]);
            let planned = run_checkov(session, Subject::Plan, &files, self.scanned.key, log).await?;
            if planned.key.is_some() {
                self.scanned.extras.plan = Some((digest, planned.findings.clone()));
                scan_cache::save(session, &self.scanned, log).await?;
            }
            planned.findings
        };
        if findings.iter().all(|finding| finding.rule != NOTHING_CHECKED) {
            self.findings.retain(|finding| finding.rule != NOTHING_CHECKED);
        }
        Ok(findings)
    }

    fn merge(mut self, mut planned: Vec<Finding>) -> Vec<Finding> {
        let mut decided = HashMap::<&str, Vec<_>>::new();
        for Finding { rule, resource, place, .. } in &self.findings {
            let entry = resource.as_deref().map(|resource| (Address::parse(resource), place.as_ref()));
            decided.entry(rule).or_default().extend(entry);
        }
        // A plan omits references through locals and variables, so connected resources can appear unconnected.
        for (rule, resource) in &self.scanned.extras.connected {
            decided.entry(rule).or_default().push((Address::parse(resource), None));
        }
        planned.retain_mut(|finding| {
            self.locate(finding);
            let Some(resource) = &finding.resource else { return finding.rule != NOTHING_CHECKED };
            let instance = Address::parse(resource);
            !decided.get(finding.rule.as_str()).into_iter().flatten().any(|(source, place)| {
                // Checkov scans a module whose call it cannot follow as a root module.
                let is_detached = || {
                    place.is_some() && *place == finding.place.as_ref() && self.blocks.find(source).is_none()
                };
                ends_with(&instance, source) && (source.0.len() == instance.0.len() || is_detached())
            })
        });
        self.findings.retain(|source| {
            let file = source.place.as_deref().map(file_of);
            let replaces = |one: &Finding| one.rule == source.rule && one.place.as_deref() == file;
            !(lacks_address(source) && planned.iter().any(replaces))
        });
        self.findings.extend(planned);
        self.findings
    }

    /// Gives a finding of the plan the location and the skip comments of its block.
    fn locate(&self, finding: &mut Finding) {
        let Some(resource) = finding.resource.take() else { return };
        let address = Address::parse(&resource);
        let reason = self.blocks.skip_reason(&address, &finding.rule).cloned();
        finding.waived = reason.map(|reason| Waived { reason, waiver_id: None });
        finding.place = self.blocks.find(&address).map(|block| block.place.clone());
        finding.resource = Some(address.as_in_source_scan());
    }
}

/// Whether this is a failed check in a JSON file, whose resource only the plan scan can name.
pub(super) fn lacks_address(finding: &Finding) -> bool {
    let is_json = finding.place.as_deref().is_some_and(|place| file_of(place).ends_with(".json"));
    is_json && finding.resource.is_none() && finding.rule != UNREADABLE_FILE
}

/// The source scan omits instance keys that it cannot evaluate, and then means every instance.
fn ends_with(instance: &Address<'_>, source: &Address<'_>) -> bool {
    let mut steps = source.0.iter().rev().zip(instance.0.iter().rev());
    source.0.len() <= instance.0.len()
        && steps.all(|((name, key), planned)| *name == planned.0 && (key.is_empty() || *key == planned.1))
}

fn file_of(place: &str) -> &str {
    place.rsplit_once(':').filter(|(_, line)| line.parse::<u32>().is_ok()).map_or(place, |(file, _)| file)
}

//! Reads the names of some resources of each state, because its key does not prove that it belongs to a stack.

use std::collections::BTreeSet;

use plumbline_formats::protocol::state_checks::{Located, Probe, StateReport};

use super::buckets::Bucket;
use crate::error::StepError;
use crate::external;
use crate::session::Session;

const NAMES_MAX: usize = 8;
/// For the states that the code locates, and again for the others.
const STATES_MAX: usize = 500;

/// What a check has read so far. Several connections can list one bucket.
#[derive(Default)]
pub(super) struct Sampler {
    located: usize,
    others: usize,
    empty: BTreeSet<String>,
}

impl Sampler {
    /// Adds the samples of one bucket, and removes its empty objects, which Terraform treats as no state.
    pub(super) async fn read(
        &mut self,
        session: &Session,
        (url, bucket): (&str, &Bucket),
        backends: &[(Probe, Located)],
        report: &mut StateReport,
    ) -> Result<(), StepError> {
        let objects = report.objects.entry(url.to_owned()).or_default();
        let (mut located, mut is_any_missing) = (BTreeSet::new(), false);
        for (_, Located { layout, key, bucket, .. }) in backends {
            let Some(key) = key else {
                is_any_missing = true;
                continue;
            };
            let names = layout.workspaces(key, objects);
            is_any_missing |= names.is_empty() && bucket.is_some();
            located.extend(names.iter().map(|name| layout.object(key, name)));
        }
        for object in if is_any_missing { objects.clone() } else { located.clone() } {
            session.stop.check()?;
            let location = format!("{url}/{object}");
            let count = if located.contains(&object) { &mut self.located } else { &mut self.others };
            if *count == STATES_MAX || report.samples.contains_key(&location) {
                continue;
            }
            *count += 1;
            let Some(state) = bucket.read(&object).await else { continue };
            if state.is_empty() {
                self.empty.insert(location);
            } else if let Some(names) = external::root_names(&state) {
                if names.is_empty() && external::is_empty(&state) {
                    report.destroyed.insert(location.clone());
                }
                report.samples.insert(location, names.into_iter().take(NAMES_MAX).collect());
            }
        }
        objects.retain(|object| !self.empty.contains(&format!("{url}/{object}")));
        Ok(())
    }
}

//! Keeps a plan from relying on the old state of a workspace that Plumbline has adopted.

use plumbline_formats::configurations::upstream_reads;
use plumbline_formats::notices::{Notice, OUTDATED_UPSTREAM_OUTPUTS};
use plumbline_formats::protocol::{AdoptedUpstream, AdoptedUpstreams, RunCommand, UpstreamLocations};

use crate::error::StepError;
use crate::logs::Log;
use crate::session::Session;

/// Adds a notice for each adopted state that the plan read, and fails an apply if their outputs have changed since.
pub(crate) async fn check(session: &Session, plan: &[u8], log: &Log) -> Result<(), StepError> {
    let bundle = &session.bundle;
    let reads = upstream_reads(plan, &bundle.source.working_dir).map_err(|_| {
        StepError::Permanent("failed to find the terraform_remote_state readers of the plan".into())
    })?;
    if reads.is_empty() {
        return Ok(());
    }
    let request = UpstreamLocations { locations: reads.keys().cloned().collect() };
    let adopted: AdoptedUpstreams =
        session.callback.post_if_served("adopted-upstreams", &request).await?.unwrap_or_default();
    let mut refusal = None;
    for upstream in &adopted.items {
        for address in reads.get(&upstream.location).into_iter().flatten() {
            let notice = notice(upstream, address);
            if upstream.is_outdated && bundle.command == RunCommand::Apply {
                let remedy = notice.remedy.as_deref().unwrap_or_default();
                refusal.get_or_insert(format!("{}. {remedy}", notice.summary));
            }
            log.warning(notice);
        }
    }
    refusal.map_or(Ok(()), |reason| Err(StepError::Permanent(reason)))
}

fn notice(upstream: &AdoptedUpstream, address: &str) -> Notice {
    let AdoptedUpstream { location, workspace, is_outdated } = upstream;
    let (code, effect) = if *is_outdated {
        (OUTDATED_UPSTREAM_OUTPUTS, "whose outputs have changed since")
    } else {
        ("adopted_upstream_state", "so it will miss the next change to the outputs")
    };
    let summary = format!(
        "{address} reads {location}, the state from before the adoption of workspace {workspace}, {effect}"
    );
    Notice::warning(code, summary).address(address).remedy(format!(
        "Add this workspace to the readers with `plumb workspace share-state {workspace} --with NAME`, and read the \
         address that `plumb backend-config {workspace}` prints with the http backend"
    ))
}

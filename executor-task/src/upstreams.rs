//! Keeps a plan from relying on the old state of a workspace that Plumbline has adopted.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use plumbline_formats::actions::Action;
use plumbline_formats::configurations::{Module, StateIdentity, read_files, tfe_readers, upstream_reads};
use plumbline_formats::notices::{ADOPTED_UPSTREAM_STATE, Notice, OUTDATED_UPSTREAM_OUTPUTS};
use plumbline_formats::protocol::{AdoptedUpstream, AdoptedUpstreams, RunCommand, UpstreamLocations};

use crate::error::StepError;
use crate::logs::Log;
use crate::session::Session;
use crate::terraform::Terraform;

/// In the location of a `tfe_outputs` reader, whose host is a setting of its provider.
const ANY_HOST: &str = "(hostname=*,";

/// The addresses of data sources, by the location that they read.
type Reads = BTreeMap<String, BTreeSet<String>>;

/// Adds a notice for each adopted state that the plan read, and fails an apply if their outputs have changed since.
pub(crate) async fn check(session: &Session, plan: &[u8], log: &Log) -> Result<(), StepError> {
    let bundle = &session.bundle;
    let reads = upstream_reads(plan, &bundle.source.working_dir).map_err(|_| {
        StepError::Permanent("failed to find the terraform_remote_state readers of the plan".into())
    })?;
    let mut refusal = None;
    for notice in notices(session, &reads).await? {
        let notice = notice.about(&session.subject());
        if notice.code == OUTDATED_UPSTREAM_OUTPUTS && bundle.command == RunCommand::Apply {
            let remedy = notice.remedy.as_deref().unwrap_or_default();
            refusal.get_or_insert(format!("{}. {remedy}", notice.summary));
        }
        log.warning(notice);
    }
    refusal.map_or(Ok(()), |reason| Err(StepError::Permanent(reason)))
}

/// Names the adopted states that a failed plan may have read: an old state lacks newer outputs, and may have been deleted.
/// Without a plan, only literal arguments are known.
pub(crate) async fn explain_failure(
    session: &Session,
    terraform: &Terraform<'_>,
    modules: &[PathBuf],
    log: &Log,
) {
    let mut reads = Reads::new();
    for directory in modules {
        let Ok((files, _)) = read_files(terraform.tool_name(), directory, &session.layout.repo) else {
            continue;
        };
        let mut readers =
            Vec::from_iter(tfe_readers(&files).into_iter().map(|reader| ("tfe_outputs", reader)));
        if !crate::adopted_outputs::is_served(terraform.directory()) {
            let module = Module::parse(files.iter().map(|(name, bytes)| (name.as_str(), bytes.as_slice())));
            readers.extend(module.remote_states.into_iter().map(|reader| ("terraform_remote_state", reader)));
        }
        for (kind, reader) in readers {
            reads
                .entry(reader.backend.location())
                .or_default()
                .insert(format!("data.{kind}.{}", reader.name));
        }
    }
    // The plan's own error is the one to report.
    for notice in notices(session, &reads).await.unwrap_or_default() {
        log.warning(notice);
    }
}

async fn notices(session: &Session, reads: &Reads) -> Result<Vec<Notice>, StepError> {
    if reads.is_empty() {
        return Ok(Vec::new());
    }
    let hosts = crate::cli_config::served_hosts(session)?;
    let request = UpstreamLocations { locations: with_hosts(reads.keys(), &hosts) };
    let adopted: AdoptedUpstreams = session.callback.post("adopted-upstreams", &request).await?;
    let of_upstream = |upstream: &AdoptedUpstream| {
        let addresses = reads.get(&upstream.location).into_iter().flatten();
        Vec::from_iter(addresses.map(|address| notice(upstream, address)))
    };
    Ok(not_served(&adopted.items, &hosts).into_iter().flat_map(of_upstream).collect())
}

/// Adds each location of a `tfe_outputs` reader once more for every served host, to learn where its state was adopted from.
fn with_hosts<'a>(locations: impl Iterator<Item = &'a String>, hosts: &[String]) -> Vec<String> {
    let mut all = BTreeSet::new();
    for location in locations {
        all.extend(hosts.iter().map(|host| location.replacen(ANY_HOST, &format!("(hostname={host},"), 1)));
        all.insert(location.clone());
    }
    Vec::from_iter(all)
}

/// Omits the readers of a host that leads to this installation: they read the current outputs.
fn not_served<'a>(adopted: &'a [AdoptedUpstream], hosts: &[String]) -> Vec<&'a AdoptedUpstream> {
    let is_served = |upstream: &AdoptedUpstream| {
        let state = StateIdentity::parse(&upstream.location);
        state.is_some_and(|state| hosts.iter().any(|host| state.is_hosted_by(host)))
    };
    let has_served_host = |upstream: &AdoptedUpstream| {
        upstream.location.contains(ANY_HOST)
            && adopted.iter().any(|other| other.workspace == upstream.workspace && is_served(other))
    };
    adopted.iter().filter(|upstream| !is_served(upstream) && !has_served_host(upstream)).collect()
}

fn notice(upstream: &AdoptedUpstream, address: &str) -> Notice {
    let AdoptedUpstream { location, workspace, is_outdated } = upstream;
    let (code, effect) = if *is_outdated {
        (OUTDATED_UPSTREAM_OUTPUTS, "whose outputs have changed since")
    } else {
        (ADOPTED_UPSTREAM_STATE, "so it will miss the next change to the outputs")
    };
    let summary = format!(
        "{address} reads {location}, the state from before the adoption of workspace {workspace}, {effect}"
    );
    let first = if address.contains("data.tfe_outputs.") {
        "Add the old host as an alias of the module registry and remove the workspace's token for it, or read the \
         current state with terraform_remote_state and the http backend."
    } else {
        "Read the current state with the http backend."
    };
    let advice = format!("{first} This workspace must be among its readers.");
    Notice::warning(code, summary)
        .address(address)
        .resolved_by(advice, Action::ShareState { source: workspace.clone() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reader_of_an_alias_is_not_reported() {
        let at = |host: &str| format!("remote (hostname={host}, organization=acme, workspaces.name=net)");
        let hosts = ["app.terraform.io".to_owned()];
        assert_eq!(with_hosts([at("*")].iter(), &hosts), [at("*"), at("app.terraform.io")]);
        let reported = |locations: &[String]| {
            let adopted = Vec::from_iter(locations.iter().map(|location| AdoptedUpstream {
                location: location.clone(),
                workspace: "net".into(),
                is_outdated: true,
            }));
            not_served(&adopted, &hosts).len()
        };
        assert_eq!(reported(&[at("*"), at("app.terraform.io")]), 0);
        assert_eq!(reported(&["remote (organization=acme, workspaces.name=net)".into()]), 0);
        assert_eq!(reported(&[at("*"), at("other.test"), "s3 (bucket=b, key=k)".into()]), 3);
    }
}

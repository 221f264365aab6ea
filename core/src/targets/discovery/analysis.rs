//! The steps from the files of a commit to the result of a discovery. Pure.

use super::listing::{self, Known, Listing};
use super::needs::{self, Choices, Supplies};
use super::observations::{self, Observed};
use super::places::{GLOBAL, account_and_region};
use super::service::Payload;
use super::tree::{Tree, ancestors, shown};
use super::{
    Candidate, DiscoveryOutcome, ImportEntry, Oddity, atlantis, entries, kept_backends, matching,
    repository_name, unit_edges,
};
use crate::formats::states::locations::can_keep;
use crate::targets::workspaces::assignments::{self, PathAssignment};

pub(super) const NOT_GENERATED: &str = "the Terragrunt stack could not be generated";

/// Also returns the dependencies of all Terragrunt units. The error is the message for the user.
pub(super) fn run(
    Payload {
        repo_url,
        entries: requested,
        ignore_atlantis,
        keep_backend,
        assignments,
        accept_proposed,
        each,
        ..
    }: Payload,
    (reference, commit_sha, mut tree): (String, String, Tree),
    (existing, supplies): (&[Known], &Supplies),
    observed: Option<&Observed>,
) -> Result<(DiscoveryOutcome, unit_edges::Graph), String> {
    let mut failed_stacks = Vec::new();
    for (path, generated) in observed.iter().flat_map(|observed| observed.stacks.clone()) {
        match generated {
            Ok(stack) => _ = tree.stacks.insert(super::key(&path).to_owned(), stack),
            Err(reason) => failed_stacks.push(Oddity { path, reason: format!("{NOT_GENERATED}: {reason}") }),
        }
    }
    let file = if ignore_atlantis { None } else { atlantis::read(&tree)? };
    let mut survey = listing::survey(&tree, repository_name(&repo_url), &each, existing);
    if let Some(observed) = observed {
        matching::settle(&mut survey, &tree, observed);
    }
    let Listing { mut candidates, mut errors, mut skipped } =
        listing::list(&survey, &tree, file.as_ref(), &reference, existing);
    errors.extend(failed_stacks);
    let graph = unit_edges::graph(&survey, &candidates);
    if let Some(requested) = requested {
        (errors, skipped) = (Vec::new(), Vec::new());
        candidates = entries::complete(&survey, &requested, &candidates, existing, &mut skipped);
    }
    let other_states = observed
        .map(|observed| observed.assess((&survey, &tree), existing, &mut candidates))
        .unwrap_or_default();
    kept_backends::apply(&survey, keep_backend, &mut candidates);
    let stacks = survey
        .directories
        .units
        .stacks()
        .map(|path| stack_entry(shown(path), &assignments, existing))
        .collect();
    let choices = Choices { assignments, accept_proposed };
    needs::assess((&survey, &tree), (existing, supplies), &choices, &mut candidates);
    errors.extend(choices.unmatched(&candidates));
    errors.extend(listing::unused_selectors(&each, &candidates));
    let state_probes = observations::groups(&survey, existing, &candidates, stacks);
    let (can_check_states, atlantis) = (
        candidates.iter().any(has_backend) || survey.directories.units.stacks().next().is_some(),
        file.map(|file| file.summary),
    );
    Ok((
        DiscoveryOutcome {
            repo_url,
            reference,
            commit_sha,
            candidates,
            errors,
            skipped,
            can_check_states,
            state_probes,
            other_states,
            atlantis,
        },
        graph,
    ))
}

fn has_backend(candidate: &Candidate) -> bool {
    candidate.settings.wrapper.is_some()
        || candidate.backend.as_ref().is_some_and(|backend| backend.is_foreign && can_keep(&backend.kind))
}

/// The accounts that the units of a Terragrunt stack would get.
fn stack_entry(path: &str, assignments: &[PathAssignment], existing: &[Known]) -> ImportEntry {
    let PathAssignment { environment, aws_account_id, region, gcp_project_id, azure_subscription_id, .. } =
        assignments::combined(assignments, path, &[]);
    let in_path = account_and_region(&Vec::from_iter(path.split('/'))).map_or(GLOBAL, |(account, _)| account);
    let mut units = existing.iter().filter(|known| known.is_unit).map(|known| &known.workspace);
    let imported = units.find(|unit| ancestors(&unit.tf_working_dir).any(|above| shown(above) == path));
    let aws_account_id =
        aws_account_id.or(Some(imported.map_or(in_path, |unit| &unit.aws_account_id).into()));
    ImportEntry {
        path: path.into(),
        environment,
        aws_account_id,
        region,
        gcp_project_id,
        azure_subscription_id,
        ..ImportEntry::default()
    }
}

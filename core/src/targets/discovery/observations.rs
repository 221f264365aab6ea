//! Compares the candidates with the states that a check found in their backends. Pure.
//!
//! Invariants: a state confirms at most one candidate. Only a complete listing shows that a state is absent.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::listing::Known;
use super::rules::{Survey, key};
use super::tree::Tree;
use super::var_files::Deployment;
use super::{Candidate, CheckedState, DeclaredBackend, StatePresence, places, resources};
use crate::formats::protocol::state_checks::{DEFAULT_WORKSPACE, Located, Probe, StateCheck, StateReport};
use crate::formats::states::locations::can_keep;
use crate::formats::terragrunt::GeneratedStack;
use crate::formats::workspaces::backends::StateMode;
use crate::targets::workspaces::variants::Variant;
use crate::targets::workspaces::{Tool, WorkspaceKind};

const MATCHED: &str = "its state was matched by name, so check its first plan";
const UNREAD: &str = "its state could not be read, and was not compared with the code; check its first plan";
const FOREIGN: &str = "its backend has a state of other resources than its code declares";
const DESTROYED: &str = "its state has no resources, as after a destroy";
const GENERATED: &str = "its code has no backend block, so its runs fail until you commit one or generate it with --build-command";

/// What one executor checks, and the cloud accounts that those stacks would get.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct CheckGroup {
    pub(crate) workspace: super::ImportEntry,
    pub(crate) check: StateCheck,
}

/// The reports of a check's executors.
#[derive(Default)]
pub(super) struct Observed {
    backends: BTreeMap<Probe, Result<Located, String>>,
    pub(super) objects: BTreeMap<String, BTreeSet<String>>,
    pub(super) searched: BTreeSet<String>,
    pub(super) samples: BTreeMap<String, BTreeSet<String>>,
    destroyed: BTreeSet<String>,
    pub(super) stacks: BTreeMap<String, Result<GeneratedStack, String>>,
}

impl Observed {
    /// The error is why the executor did not report.
    pub(super) fn add(&mut self, check: StateCheck, report: Result<StateReport, String>) {
        let report = report.unwrap_or_else(|why| StateReport {
            backends: check.probes.into_iter().map(|probe| (probe, Err(why.clone()))).collect(),
            stacks: check.stacks.into_iter().map(|stack| (stack, Err(why.clone()))).collect(),
            ..StateReport::default()
        });
        for (probe, found) in report.backends {
            // The deployments of one backend can have different accounts.
            if self.find(&probe).is_none_or(|known| known.gap.is_some() && found.is_ok()) {
                self.backends.insert(probe, found);
            }
        }
        for (bucket, objects) in report.objects {
            self.objects.entry(bucket).or_default().extend(objects);
        }
        self.searched.extend(report.searched);
        self.samples.extend(report.samples);
        self.destroyed.extend(report.destroyed);
        self.stacks.extend(report.stacks);
    }

    pub(super) fn find(&self, probe: &Probe) -> Option<&Located> {
        self.backends.get(probe)?.as_ref().ok()
    }

    pub(super) fn objects(&self, bucket: &str) -> &BTreeSet<String> {
        static NONE: BTreeSet<String> = BTreeSet::new();
        self.objects.get(bucket).unwrap_or(&NONE)
    }

    /// Gives each Terraform candidate its result. Returns the states that no candidate or workspace has.
    pub(super) fn assess(
        &self,
        (survey, tree): (&Survey<'_>, &Tree),
        existing: &[Known],
        candidates: &mut [Candidate],
    ) -> Vec<String> {
        let all = self
            .objects
            .iter()
            .flat_map(|(bucket, objects)| objects.iter().map(move |object| format!("{bucket}/{object}")));
        let mut listed = BTreeSet::from_iter(all);
        let mut claims = BTreeMap::<String, Vec<&mut Candidate>>::new();
        for candidate in candidates.iter_mut().filter(|one| one.kind == WorkspaceKind::Terraform) {
            let checked = self.check((survey, tree), existing, candidate);
            let location = checked.location.clone().filter(|location| listed.contains(location));
            candidate.settings.state_check = Some(checked);
            if let Some(location) = location {
                // With a state of its own, it would create every resource again.
                if candidate.backend.is_none() && candidate.settings.wrapper.is_none() {
                    candidate.backend = Some(DeclaredBackend {
                        kind: "s3".into(),
                        location: location.clone(),
                        is_foreign: true,
                    });
                    candidate.warnings.push(GENERATED.into());
                    candidate.settings.state_mode.get_or_insert(StateMode::External);
                }
                claims.entry(location).or_default().push(candidate);
            }
        }
        for rivals in claims.values_mut().filter(|rivals| rivals.len() > 1) {
            let reason =
                format!("{} candidates have this state; import only the one that is deployed", rivals.len());
            for checked in rivals.iter_mut().filter_map(|one| one.settings.state_check.as_mut()) {
                (checked.status, checked.reason) = (StatePresence::Unchecked, Some(reason.clone()));
            }
        }
        listed.retain(|location| !claims.contains_key(location) && owner(existing, location).is_none());
        let claimed = BTreeSet::from_iter(claims.keys().cloned());
        let deployed = BTreeSet::from_iter(claims.into_values().flatten().map(|one| one.path.clone()));
        for candidate in candidates {
            self.doubt_absence(
                (survey, tree),
                (&listed, &claimed),
                deployed.contains(&candidate.path),
                candidate,
            );
        }
        listed.into_iter().collect()
    }

    /// A script can replace the key in the code, and a renamed directory can change it.
    fn doubt_absence(
        &self,
        (survey, tree): (&Survey<'_>, &Tree),
        (unclaimed, claimed): (&BTreeSet<String>, &BTreeSet<String>),
        is_directory_deployed: bool,
        candidate: &mut Candidate,
    ) {
        let Some(checked) = &mut candidate.settings.state_check else { return };
        if checked.location.as_ref().is_some_and(|at| claimed.contains(at)) {
            return;
        }
        let declared = resources::declared(survey, tree, key(&candidate.path));
        let is_similar =
            |at: &&String| self.samples.get(*at).is_some_and(|sample| resources::has_most(declared, sample));
        let Some(other) = unclaimed.iter().find(is_similar) else { return };
        candidate.settings.unmatched_state = Some(other.clone());
        if checked.status == StatePresence::Absent && !is_directory_deployed {
            checked.status = StatePresence::Unchecked;
            checked.reason =
                Some(format!("its key has no state, but {other} has resources that its code declares"));
        }
    }

    fn check(
        &self,
        (survey, tree): (&Survey<'_>, &Tree),
        existing: &[Known],
        candidate: &Candidate,
    ) -> CheckedState {
        let unchecked = |reason: &str| CheckedState {
            status: StatePresence::Unchecked,
            location: None,
            reason: Some(reason.into()),
            is_destroyed: false,
        };
        let path = key(&candidate.path);
        let located = match probe_of(survey, candidate).map(|probe| self.backends.get(&probe)) {
            None => return unchecked("it has no backend that can be listed"),
            Some(None) => return unchecked("it was not part of the check"),
            Some(Some(Err(why))) => return unchecked(why),
            Some(Some(Ok(located))) => located,
        };
        let Some((bucket, key)) = place(located, &candidate.deployment) else {
            let reason = "its backend is partial, and no state matches both its name and its resources";
            return unchecked(located.gap.as_deref().unwrap_or(reason));
        };
        let workspace = imported(existing, candidate)
            .map_or(&candidate.terraform_workspace, |known| &known.workspace.terraform_workspace);
        let object = located.layout.object(&key, workspace.as_deref().unwrap_or(DEFAULT_WORKSPACE));
        let location = format!("{bucket}/{object}");
        let (exists, sample) = (self.objects(&bucket).contains(&object), self.samples.get(&location));
        let owner = owner(existing, &location).filter(|_| !candidate.already_imported);
        let doubts = [
            located.gap.clone().filter(|_| !exists),
            candidate.deployment.doubt.clone(),
            owner.map(|name| format!("the workspace {name} has this state")),
            sample.filter(|sample| resources::has_none(survey, tree, path, sample)).map(|_| FOREIGN.into()),
        ];
        let is_destroyed = self.destroyed.contains(&location) && resources::may_declare(survey, tree, path);
        let (status, reason) = match doubts.into_iter().flatten().next() {
            Some(doubt) => (StatePresence::Unchecked, Some(doubt)),
            None if !exists => (StatePresence::Absent, None),
            None if is_destroyed => (StatePresence::Absent, Some(DESTROYED.into())),
            None if sample.is_none() => (StatePresence::Unchecked, Some(UNREAD.into())),
            None => {
                let why = located.gap.as_deref().unwrap_or("its backend is partial");
                (StatePresence::Confirmed, located.is_partial().then(|| format!("{MATCHED}: {why}")))
            }
        };
        CheckedState {
            status,
            location: Some(location),
            reason,
            is_destroyed: is_destroyed && status == StatePresence::Absent,
        }
    }
}

/// The name of the workspace that has pinned a state.
fn owner<'k>(existing: &'k [Known], location: &str) -> Option<&'k str> {
    let known = existing.iter().find(|known| known.locations.pinned.as_deref() == Some(location))?;
    Some(&known.workspace.name)
}

/// The URL of the bucket and the key, if both are known.
pub(super) fn place(located: &Located, deployment: &Deployment) -> Option<(String, String)> {
    deployment.place.clone().or_else(|| located.bucket.clone().zip(located.key.clone()))
}

/// One group for each combination of cloud accounts. `stacks` are entries for the directories of Terragrunt stack files.
pub(super) fn groups(
    survey: &Survey<'_>,
    existing: &[Known],
    candidates: &[Candidate],
    stacks: Vec<super::ImportEntry>,
) -> Vec<CheckGroup> {
    let entry = |candidate: &Candidate| {
        let account = imported(existing, candidate)
            .map_or(&candidate.aws_account_id, |known| &known.workspace.aws_account_id);
        super::ImportEntry {
            aws_account_id: Some(account.clone()),
            gcp_project_id: candidate.settings.gcp_project_id.clone(),
            azure_subscription_id: candidate.settings.azure_subscription_id.clone(),
            ..super::ImportEntry::from(candidate)
        }
    };
    let probes = candidates
        .iter()
        .filter_map(|candidate| Some((entry(candidate), Some(probe_of(survey, candidate)?))));
    let mut groups = BTreeMap::new();
    for (workspace, probe) in probes.chain(stacks.into_iter().map(|stack| (stack, None))) {
        let (path, super::ImportEntry { aws_account_id, gcp_project_id, azure_subscription_id, .. }) =
            (workspace.path.clone(), workspace.clone());
        let accounts = (aws_account_id, gcp_project_id, azure_subscription_id, places::clouds_of(&path));
        let check = &mut groups
            .entry(accounts)
            .or_insert(CheckGroup { workspace, check: StateCheck::default() })
            .check;
        match probe {
            Some(probe) => _ = check.probes.insert(probe),
            None => check.stacks.push(path),
        }
    }
    groups.into_values().collect()
}

/// `None` if the directory has a backend that no workspace could keep.
pub(super) fn probe(
    survey: &Survey<'_>,
    path: &str,
    var_files: &[String],
    variant: &Variant,
) -> Option<Probe> {
    let directory =
        survey.directories.all.get(key(path)).filter(|one| one.kind() == Some(WorkspaceKind::Terraform))?;
    let probe = Probe {
        directory: path.to_owned(),
        is_unit: directory.is_unit,
        variables: variant.variables.clone(),
        ..Probe::default()
    };
    if probe.is_unit {
        return Some(probe);
    }
    if directory
        .module
        .backend
        .as_ref()
        .is_some_and(|backend| !backend.is_foreign() || !can_keep(&backend.kind))
    {
        return None;
    }
    Some(Probe {
        is_tofu: directory.tool() == Tool::Tofu,
        backend_file: survey.backend_file(path, var_files, variant),
        ..probe
    })
}

fn probe_of(survey: &Survey<'_>, candidate: &Candidate) -> Option<Probe> {
    probe(survey, &candidate.path, &candidate.var_files, &candidate.settings.variant)
}

fn imported<'k>(existing: &'k [Known], candidate: &Candidate) -> Option<&'k Known> {
    let is_same = |known: &&Known| {
        known.workspace.name == candidate.name && known.workspace.tf_working_dir == candidate.path
    };
    candidate.already_imported.then(|| existing.iter().find(is_same)).flatten()
}

//! Gives deployments the keys and Terraform workspaces that their backends have. Pure.
//!
//! A name is assigned only if it fits one deployment, and no other name fits that deployment as well.

use std::collections::{BTreeMap, BTreeSet};

use super::environments::words;
use super::observations::{Observed, place, probe};
use super::rules::{Survey, workspace_name};
use super::tree::{Tree, shown};
use super::var_files::Deployment;
use super::{partial_backends, resources};
use crate::formats::protocol::state_checks::{DEFAULT_WORKSPACE, Located};

pub(super) type Words = BTreeSet<String>;

/// The deployments of each root whose backends were evaluated.
pub(super) type Proposals<'t, 'o> = BTreeMap<&'t str, Vec<(Deployment, &'o Located)>>;

pub(super) fn settle(survey: &mut Survey<'_>, tree: &Tree, observed: &Observed) {
    let (mut proposals, mut settled) = (Proposals::new(), BTreeMap::<_, Vec<Deployment>>::new());
    for root in survey.roots.iter().copied() {
        for mut deployment in
            survey.deployments.get(root).cloned().unwrap_or_else(|| vec![Deployment::default()])
        {
            match probe(survey, shown(root), &deployment.files, &deployment.variant)
                .and_then(|probe| observed.find(&probe))
            {
                Some(located) => {
                    deployment.variant.backend_config.clone_from(&located.defaults);
                    proposals.entry(root).or_default().push((deployment, located));
                }
                None => settled.entry(root).or_default().push(deployment),
            }
        }
    }
    partial_backends::complete(survey, tree, observed, &mut proposals);
    for (root, deployments) in proposals {
        let mut by_backend = BTreeMap::<_, Vec<Deployment>>::new();
        for (deployment, located) in deployments {
            by_backend.entry((place(located, &deployment), &located.layout)).or_default().push(deployment);
        }
        for ((place, layout), mut deployments) in by_backend {
            if let Some((bucket, key)) = place {
                let mut names = layout.workspaces(&key, observed.objects(&bucket));
                // Another stack's key can look like a Terraform workspace of this one.
                names.retain(|name| {
                    let sample = observed.samples.get(&format!("{bucket}/{}", layout.object(&key, name)));
                    sample.is_none_or(|sample| !resources::has_none(survey, tree, root, sample))
                });
                assign_workspaces(&mut deployments, names);
            }
            settled.entry(root).or_default().extend(deployments);
        }
    }
    survey.deployments = settled;
}

/// The deployments have one backend, and `names` are its Terraform workspaces that have a state.
fn assign_workspaces(deployments: &mut Vec<Deployment>, mut names: BTreeSet<&str>) {
    let first = deployments[0].clone();
    if first.workspace.is_some() || (deployments.len() == 1 && (first.label.is_empty() || first.is_split)) {
        // No var file belongs to one workspace, so each state is a deployment.
        let label = if first.workspace.is_some() { Vec::new() } else { first.label.clone() };
        if first.workspace.is_none() && names.iter().all(|name| *name == DEFAULT_WORKSPACE) {
            return;
        }
        deployments.retain(|one| one.workspace.is_some());
        names.retain(|name| deployments.iter().all(|one| one.workspace.as_deref() != Some(name)));
        deployments.extend(names.into_iter().map(|name| {
            let more =
                words(name).into_iter().filter(|word| name != DEFAULT_WORKSPACE && !label.contains(word));
            Deployment {
                workspace: Some(name.to_owned()),
                ..first.split(label.iter().cloned().chain(more).collect())
            }
        }));
        return;
    }
    let has_default = names.remove(DEFAULT_WORKSPACE);
    let listed = Vec::from_iter(names.iter().copied());
    let labels = Vec::from_iter(deployments.iter().map(|one| Words::from_iter(one.label.clone())));
    let found = Vec::from_iter(listed.iter().map(|name| Words::from_iter(words(name))));
    let shared = partial_backends::common(found.iter().cloned());
    for (one, name) in
        pair(labels.len(), found.len(), |one, name| likeness(&labels[one], &found[name], &shared))
    {
        deployments[one].workspace = names.take(listed[name]).map(str::to_owned);
    }
    let has_siblings = deployments.len() > 1;
    let doubt = names
        .first()
        .map(|name| format!("its state may be in a Terraform workspace with another name, such as {name}"));
    for one in deployments.iter_mut().filter(|one| one.workspace.is_none()) {
        one.doubt.clone_from(&doubt);
        if has_default && (doubt.is_none() || !has_siblings) {
            one.workspace = Some(DEFAULT_WORKSPACE.into());
            one.doubt = (!listed.is_empty())
                .then(|| "only a plan can show whether the state of `default` is its own".into());
        } else if has_siblings {
            one.workspace = Some(workspace_name(one));
        }
    }
}

/// Lower is closer. A name can add only the words that all names share: `prod-old` is not `prod`.
fn likeness(label: &Words, name: &Words, shared: &Words) -> Option<usize> {
    let is_part = !name.is_empty() && (*name == label | shared || name.is_subset(label));
    [label == name, spelled(label) == spelled(name), is_part].iter().position(|fits| *fits)
}

/// The pairs of indexes in which each side is the other's only best choice. A lower rank is better.
pub(super) fn pair<R: Ord>(
    lefts: usize,
    rights: usize,
    rank: impl Fn(usize, usize) -> Option<R>,
) -> Vec<(usize, usize)> {
    let partner = |left| {
        let right = best((0..rights).filter_map(|right| Some((rank(left, right)?, right))))?;
        (best((0..lefts).filter_map(|other| Some((rank(other, right)?, other)))) == Some(left))
            .then_some((left, right))
    };
    (0..lefts).filter_map(partner).collect()
}

/// The item with the lowest rank, unless another has the same.
pub(super) fn best<R: Ord, T: Ord>(ranked: impl Iterator<Item = (R, T)>) -> Option<T> {
    let mut sorted = BTreeSet::from_iter(ranked).into_iter();
    let (rank, item) = sorted.next()?;
    sorted.next().is_none_or(|(second, _)| second > rank).then_some(item)
}

/// The words with one spelling of each environment. `qa`, `test` and `dev2` are labeled as development, but are not `dev`.
pub(super) fn spelled(words: &Words) -> Words {
    let usual = |word: &String| match word.as_str() {
        "devel" | "develop" | "development" => "dev".into(),
        "stage" | "stg" => "staging".into(),
        "prd" | "production" => "prod".into(),
        "nonprd" | "nonproduction" => "nonprod".into(),
        _ => word.clone(),
    };
    words.iter().map(usual).collect()
}

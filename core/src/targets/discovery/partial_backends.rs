//! Finds the states of the backends whose bucket or key a script passes. Pure.
//!
//! A state belongs to a root module only if it is named after that module and no other, and the module declares its resources.

use std::collections::BTreeMap;

use super::environments::{find, usual_name, words};
use super::matching::{Proposals, Words, best, pair, spelled};
use super::observations::Observed;
use super::resources;
use super::rules::Survey;
use super::tree::{Tree, split};
use super::var_files::{self, Deployment, region};
use crate::formats::protocol::state_checks::Located;

/// Words of a key or path that do not tell one state from another.
const GENERIC_WORDS: [&str; 9] =
    ["terraform", "tofu", "tf", "tfstate", "state", "states", "env", "envs", "environments"];

const ACCOUNT_DIGITS: usize = 12;

/// A bucket and key that have states.
struct Place<'o> {
    bucket: &'o str,
    key: &'o str,
    is_searched: bool,
    /// Of the key, without the words that all keys of the bucket have.
    name: Words,
    /// Of the bucket and the key.
    words: Words,
    resources: Words,
}

struct Root {
    /// Terragrunt chooses the state of a unit, so it cannot get further ones.
    is_unit: bool,
    name: Words,
    path: Words,
    region: Option<String>,
    /// The words of its path, its deployments and the repository's name.
    known: Words,
    resources: Words,
}

pub(super) fn complete(
    survey: &Survey<'_>,
    tree: &Tree,
    observed: &Observed,
    proposals: &mut Proposals<'_, '_>,
) {
    let partial = proposals.iter().filter(|(_, all)| all.iter().any(|(_, located)| located.is_partial()));
    let roots = BTreeMap::from_iter(partial.map(|(path, all)| (*path, Root::new(survey, tree, path, all))));
    // The roots that were left out of the check still own their states.
    let unchecked = survey.roots.iter().filter(|path| !roots.is_empty() && !proposals.contains_key(*path));
    let unchecked = Vec::from_iter(unchecked.map(|path| Root::new(survey, tree, path, &[])));
    let mut owned = BTreeMap::<_, Vec<_>>::new();
    for place in places(observed, proposals) {
        let ranked = roots.iter().filter_map(|(path, root)| {
            let (_, located) = proposals[path].iter().find(|(_, located)| place.completes(located))?;
            let rank = root.rank(&place, located)?;
            let mut rivals = unchecked.iter().filter_map(|other| other.rank(&place, located));
            rivals.all(|other| other > rank).then_some((rank, *path))
        });
        if let Some(path) = best(ranked) {
            owned.entry(path).or_default().push(place);
        }
    }
    for (path, places) in owned {
        assign((path, &roots[path]), proposals.entry(path).or_default(), &places);
    }
}

/// The places that no complete backend has.
fn places<'o>(observed: &'o Observed, proposals: &Proposals<'_, '_>) -> Vec<Place<'o>> {
    let backends = Vec::from_iter(proposals.values().flatten().map(|(_, located)| *located));
    let mut places = Vec::new();
    for (bucket, objects) in &observed.objects {
        let is_searched = observed.searched.contains(bucket);
        let (partial, whole): (Vec<&Located>, Vec<&Located>) = backends
            .iter()
            .filter(|one| one.bucket.as_ref().map_or(is_searched, |own| own == bucket))
            .partition(|one| one.is_partial());
        let mut keys = BTreeMap::<&str, Words>::new();
        for (object, sample) in objects
            .iter()
            .filter_map(|object| Some((object, observed.samples.get(&format!("{bucket}/{object}"))?)))
        {
            let key = partial.iter().map(|one| one.layout.key_of(object)).min_by_key(|key| key.len());
            if let Some(key) =
                key.filter(|_| whole.iter().all(|one| one.key.as_deref() != Some(one.layout.key_of(object))))
            {
                keys.entry(key).or_default().extend(sample.clone());
            }
        }
        let shared = common(keys.keys().map(|key| significant(key)));
        places.extend(keys.into_iter().map(|(key, resources)| {
            let words = significant(&format!("{}/{key}", bucket.split_once("//").unwrap_or_default().1));
            Place { bucket, key, is_searched, name: &significant(key) - &shared, words, resources }
        }));
    }
    places
}

/// Gives the deployments of a root its places.
fn assign((path, root): (&str, &Root), deployments: &mut Vec<(Deployment, &Located)>, places: &[Place<'_>]) {
    let templates = deployments.clone();
    let rank = |one: usize, place: usize| {
        let ((deployment, located), place) = (&deployments[one], &places[place]);
        let label = significant(&deployment.label.join("/"));
        let others = &(&place.words - &label) - &root.path;
        let is_contradicted = others.iter().any(|word| usual_name(word).is_some_and(|name| name != "shared"));
        let is_only = places.iter().filter(|other| other.completes(located)).count() == 1;
        let is_named = label.is_subset(&place.words);
        (place.completes(located)
            && (is_named
                || (is_only && !is_contradicted && !place.is_outside(region(&deployment.label).as_deref()))))
        .then_some(if is_named { others.len() } else { usize::MAX })
    };
    let is_split =
        !root.is_unit && places.len() > 1 && matches!(&deployments[..], [(only, _)] if only.label.is_empty());
    let mut pairs = if is_split { Vec::new() } else { pair(deployments.len(), places.len(), rank) };
    if pairs.is_empty() && places.len() == 1 {
        // Terraform workspaces may tell them apart.
        pairs.extend((0..deployments.len()).filter(|one| rank(*one, 0).is_some()).map(|one| (one, 0)));
    }
    for &(one, place) in &pairs {
        let (deployment, located) = &mut deployments[one];
        *deployment = places[place].give(deployment.clone(), located);
    }
    if root.is_unit {
        return deployments.iter_mut().for_each(|(one, _)| one.variant.backend_config.clear());
    }
    // A further state gets only the var files that belong to no deployment.
    deployments.retain(|_| !is_split);
    let shared = common(places.iter().map(|place| place.words.clone()));
    for (_, place) in places.iter().enumerate().filter(|(at, _)| pairs.iter().all(|(_, taken)| taken != at)) {
        let Some((template, located)) = templates.iter().find(|(_, located)| place.completes(located)) else {
            continue;
        };
        let mut label = if places.len() > 1 { &place.words - &shared } else { environments(&place.words) };
        label.retain(|word| word.len() != ACCOUNT_DIGITS || word.parse::<u64>().is_err());
        let mut further = Deployment { workspace: None, ..template.split(Vec::from_iter(label)) };
        further.files.retain(|file| var_files::label(file, path).is_empty());
        deployments.push((place.give(further, located), *located));
    }
}

impl Place<'_> {
    fn completes(&self, located: &Located) -> bool {
        located.is_partial()
            && located.bucket.as_ref().map_or(self.is_searched, |own| own == self.bucket)
            && located.key.as_ref().is_none_or(|own| own == self.key)
    }

    /// Whether its key names another region. A bucket's name only has the bucket's own.
    fn is_outside(&self, own: Option<&str>) -> bool {
        own.zip(region(&words(self.key))).is_some_and(|(own, found)| own != found)
    }

    fn give(&self, mut deployment: Deployment, located: &Located) -> Deployment {
        deployment.place = Some((self.bucket.into(), self.key.into()));
        let settings = &mut deployment.variant.backend_config;
        settings.extend(located.bucket.is_none().then(|| ("bucket".into(), split(self.bucket).1.into())));
        settings
            .extend(located.key.is_none().then(|| (located.layout.key_setting().into(), self.key.into())));
        deployment
    }
}

impl Root {
    fn new(survey: &Survey<'_>, tree: &Tree, path: &str, deployments: &[(Deployment, &Located)]) -> Self {
        let directory = &survey.directories.all[path];
        let labels = Vec::from_iter(deployments.iter().map(|(one, _)| one.label.join("/"))).join("/");
        let name = path.rsplit('/').map(significant).find(|name| !name.is_empty()).unwrap_or_default();
        Self {
            is_unit: directory.is_unit,
            name,
            path: significant(path),
            region: region(&words(path)),
            known: significant(&format!("{}/{path}/{labels}", survey.repository)),
            resources: resources::declared(survey, tree, path).clone(),
        }
    }

    /// `None` if the state is not its own. Lower is closer.
    fn rank(&self, place: &Place<'_>, located: &Located) -> Option<(bool, usize, usize)> {
        let is_declared = resources::has_most(&self.resources, &place.resources);
        let in_region = words(&region(&words(place.key)).unwrap_or_default());
        let mut unknown = place.name.difference(&self.known);
        let is_explained = unknown.all(|word| usual_name(word).is_some() || in_region.contains(word));
        let is_named = self.name.is_subset(&place.words) && !self.known.is_disjoint(&significant(place.key));
        let (own, found) = (environments(&self.path), environments(&place.words));
        // Any repository can have a `prod/terraform.tfstate`.
        let is_related = located.bucket.is_some()
            || self
                .known
                .intersection(&place.words)
                .any(|word| usual_name(word).is_none_or(|name| name == "shared"));
        let has_key = located.key.is_some() && (is_related || !significant(place.key).is_empty());
        let is_contradicted = (!own.is_empty() && !found.is_empty() && own.is_disjoint(&found))
            || negates(&self.path, &place.words)
            || negates(&place.words, &self.path)
            || place.is_outside(self.region.as_deref());
        let is_match = (is_declared || place.resources.is_empty())
            && (has_key || (is_explained && is_related && (is_named || is_declared)));
        (is_match && !is_contradicted).then(|| {
            (!has_key, place.name.difference(&self.path).count(), self.path.difference(&place.words).count())
        })
    }
}

/// The words that can only mean an environment.
fn environments(words: &Words) -> Words {
    words
        .iter()
        .filter(|word| find([word.as_str()]).is_some_and(|found| !found.is_guess && found.name != "shared"))
        .cloned()
        .collect()
}

/// `nonprod` fits every environment but production.
fn negates(one: &Words, other: &Words) -> bool {
    one.contains("nonprod") && !one.contains("prod") && other.contains("prod")
}

fn significant(text: &str) -> Words {
    spelled(&words(text).into_iter().filter(|word| !GENERIC_WORDS.contains(&word.as_str())).collect())
}

/// The words that each of several sets has.
pub(super) fn common(sets: impl ExactSizeIterator<Item = Words>) -> Words {
    let is_several = sets.len() > 1;
    sets.reduce(|all, next| &all & &next).filter(|_| is_several).unwrap_or_default()
}

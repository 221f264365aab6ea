//! Compares the resources and module calls of a root module with a sample of those in a state. Pure.

use super::matching::Words;
use super::rules::Survey;
use super::tree::Tree;
use crate::formats::configurations::parse_literals;

/// Includes those of a Terragrunt unit's local source.
pub(super) fn declared<'s>(survey: &'s Survey<'_>, tree: &Tree, path: &str) -> &'s Words {
    let directory = &survey.directories.all[path];
    directory.resources.get_or_init(|| {
        let sources = directory
            .calls
            .iter()
            .filter(|_| directory.is_unit)
            .filter_map(|source| survey.directories.all.get(source.as_str()));
        let code = Vec::from_iter(sources.chain([directory]));
        let mut resources = Words::from_iter(
            code.iter().flat_map(|one| &one.module.calls).map(|call| format!("module.{}", call.name)),
        );
        let files = code.iter().flat_map(|one| &one.files);
        for file in
            files.filter_map(|file| parse_literals(file, tree.contents.get(*file)?.as_ref().ok()?).ok())
        {
            let blocks =
                file["resource"].as_array().map_or(std::slice::from_ref(&file["resource"]), Vec::as_slice);
            for (kind, named) in blocks.iter().filter_map(|block| block.as_object()).flatten() {
                resources.extend(
                    named.as_object().into_iter().flatten().map(|(name, _)| format!("{kind}.{name}")),
                );
            }
        }
        resources
    })
}

pub(super) fn has_most(declared: &Words, sample: &Words) -> bool {
    sample.intersection(declared).count() * 2 > sample.len()
}

/// Whether the code declares nothing of the sample.
pub(super) fn has_none(survey: &Survey<'_>, tree: &Tree, path: &str, sample: &Words) -> bool {
    is_known(survey, path) && !sample.is_empty() && declared(survey, tree, path).is_disjoint(sample)
}

/// Whether the code can declare resources.
pub(super) fn may_declare(survey: &Survey<'_>, tree: &Tree, path: &str) -> bool {
    !is_known(survey, path) || !declared(survey, tree, path).is_empty()
}

/// The code of a unit with a remote source is not known.
fn is_known(survey: &Survey<'_>, path: &str) -> bool {
    let directory = &survey.directories.all[path];
    !directory.is_unit || !directory.calls.is_empty()
}

//! Recognizes code that must be built before a plan packages it. Pure.

use crate::formats::yaml::{self, Dialect};
use crate::targets::discovery::releases::SETTINGS_FILES;
use crate::targets::discovery::tree::{Tree, shown};

/// Files that list libraries, each with a part of the paths that the installed libraries have.
const MANIFESTS: [(&str, &str); 6] = [
    ("Gemfile", "vendor/"),
    ("package.json", "node_modules/"),
    ("requirements.txt", ".dist-info/"),
    ("Pipfile", ".dist-info/"),
    ("pyproject.toml", ".dist-info/"),
    ("composer.json", "vendor/"),
];

/// Why the packaged `paths` are incomplete in a checkout. Each is relative to one of `starts`.
pub(super) fn reasons(tree: &Tree, starts: &[&str], paths: &[String]) -> Vec<String> {
    let reason = |path: &String| {
        let places =
            Vec::from_iter(starts.iter().filter_map(|start| tree.resolve(&format!("{start}/{path}"))));
        for place in &places {
            let prefix = if place.is_empty() { String::new() } else { format!("{place}/") };
            let files = Vec::from_iter(
                tree.paths.range(prefix.clone()..).map_while(|path| path.strip_prefix(&prefix)),
            );
            let is_in_submodule = tree.submodules.iter().any(|path| prefix.starts_with(&format!("{path}/")));
            if !files.is_empty() || tree.paths.contains(place) || is_in_submodule {
                let (manifest, _) = MANIFESTS.iter().find(|(manifest, installed)| {
                    files.contains(manifest) && !files.iter().any(|file| file.contains(installed))
                })?;
                return Some(format!("{} is packaged without the libraries in its {manifest}", shown(place)));
            }
        }
        Some(format!("{} is packaged, but is not in the repository", places.first()?))
    };
    paths.iter().filter_map(reason).collect()
}

/// Whether the directory's settings file runs a command before the plan.
pub(super) fn has_hook(tree: &Tree, directory: &str) -> bool {
    let file = SETTINGS_FILES
        .iter()
        .find_map(|name| tree.contents.get(format!("{directory}/{name}").trim_start_matches('/')));
    let root = file.and_then(|bytes| yaml::parse(bytes.as_ref().ok()?, Dialect::Strict).ok());
    root.is_some_and(|root| root.get("hooks").and_then(|hooks| hooks.get("pre_plan")).is_some())
}

//! Finds the dependencies of a unit that its workspace does not wait for.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use plumbline_formats::actions::Action;
use plumbline_formats::notices::{MISSING_DEPENDENCY, Notice};

use super::rendered::Rendered;
use crate::links;

/// `unordered` has the workspace name of each directory that is not upstream. `unit` is in the checkout `root`.
pub(super) fn missing(
    rendered: &Rendered,
    unordered: &BTreeMap<String, String>,
    unit: &Path,
    root: &Path,
) -> Option<Notice> {
    let blocks = rendered.dependency.values().filter(|one| one.is_enabled()).map(|one| one.unit(unit));
    let listed = rendered.dependencies.iter().flat_map(|block| block.paths.iter().flatten());
    let listed = listed.map(|path| unit.join(path));
    let root = root.canonicalize().ok()?;
    let names = BTreeSet::from_iter(blocks.chain(listed).filter_map(|path| {
        let path = path.canonicalize().ok()?;
        let directory = links::shown(if path.is_file() { path.parent()? } else { &path }, &root);
        unordered.get(if directory.is_empty() { "." } else { &directory }).map(String::as_str)
    }));
    let names = Some(Vec::from_iter(names).join(", ")).filter(|names| !names.is_empty())?;
    let summary =
        format!("The workspace does not depend on {names}, but its unit does, so it can apply too early");
    let advice = "Once the tracked branch has the dependency, import the repository again. If its path is computed, list \
                  all upstream workspaces.";
    let action = Action::SetUpstreams { upstreams: vec!["UPSTREAM".into()] };
    Some(Notice::warning(MISSING_DEPENDENCY, summary).resolved_by(advice, action))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_enabled_dependencies_on_unordered_workspaces_are_named() {
        let root = tempfile::tempdir().unwrap();
        for unit in ["app", "cache", "db", "iam", "vpc"] {
            std::fs::create_dir(root.path().join(unit)).unwrap();
        }
        let rendered: Rendered = serde_json::from_value(json!({
            "dependency": {
                "cache": { "config_path": "../cache", "enabled": false },
                "db": { "config_path": "../db" },
                "vpc": { "config_path": "../vpc" },
            },
            "dependencies": { "paths": ["../iam", "../db"] },
        }))
        .unwrap();
        let find = |units: &[&str]| {
            let unordered = units.iter().map(|unit| ((*unit).to_owned(), format!("prod-{unit}"))).collect();
            missing(&rendered, &unordered, &root.path().join("app"), root.path())
        };

        let notice = find(&["cache", "db", "iam"]).unwrap();
        assert!(
            notice.summary.starts_with("The workspace does not depend on prod-db, prod-iam, but"),
            "{}",
            notice.summary
        );
        assert!(find(&["cache"]).is_none());
    }
}

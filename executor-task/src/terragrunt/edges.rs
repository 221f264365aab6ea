//! Reports the dependencies of a unit, and finds those that its workspace does not wait for.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use plumbline_formats::actions::Action;
use plumbline_formats::notices::{MISSING_DEPENDENCY, Notice};
use plumbline_formats::protocol::run_settings::{TerragruntSettings, UnitDependencies};

use super::rendered::Rendered;
use crate::error::StepError;
use crate::links;
use crate::session::Session;

/// In a run of the tracked branch, the server follows a change of the dependencies.
pub(super) async fn follow(
    session: &Session,
    rendered: &Rendered,
    unit: &Path,
) -> Result<Option<Notice>, StepError> {
    let Some(TerragruntSettings { unordered, declared, .. }) = &session.bundle.terragrunt else {
        return Ok(None);
    };
    let found = UnitDependencies { directories: directories(rendered, unit, &session.layout.repo) };
    let notice = missing(&found.directories, unordered);
    if declared.as_ref().is_none_or(|declared| *declared == found.directories && notice.is_none()) {
        return Ok(notice);
    }
    let unordered = session.callback.post("plan/dependencies", &found).await?;
    Ok(missing(&found.directories, &unordered))
}

/// `unit` is in the checkout `root`.
fn directories(rendered: &Rendered, unit: &Path, root: &Path) -> BTreeSet<String> {
    let blocks = rendered.dependency.values().filter(|one| one.is_enabled()).map(|one| one.unit(unit));
    let listed = rendered.dependencies.iter().flat_map(|block| block.paths.iter().flatten());
    let listed = listed.map(|path| unit.join(path));
    let root = root.canonicalize().unwrap_or_default();
    BTreeSet::from_iter(blocks.chain(listed).filter_map(|path| {
        let path = path.canonicalize().ok()?;
        let directory = links::shown(if path.is_file() { path.parent()? } else { &path }, &root);
        Some(if directory.is_empty() { ".".to_owned() } else { directory })
    }))
}

/// `unordered` has the workspace name of each directory that is not upstream.
fn missing(directories: &BTreeSet<String>, unordered: &BTreeMap<String, String>) -> Option<Notice> {
    let names =
        BTreeSet::from_iter(directories.iter().filter_map(|path| unordered.get(path).map(String::as_str)));
    let names = Some(Vec::from_iter(names).join(", ")).filter(|names| !names.is_empty())?;
    let summary =
        format!("The run has not waited for {names}, which its unit depends on, so it can apply too early");
    let advice = "A run of the tracked branch adds the dependency for later runs. If this warning returns, list all upstream \
                  workspaces.";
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
            missing(&directories(&rendered, &root.path().join("app"), root.path()), &unordered)
        };

        let notice = find(&["cache", "db", "iam"]).unwrap();
        assert!(
            notice.summary.starts_with("The run has not waited for prod-db, prod-iam, which"),
            "{}",
            notice.summary
        );
        assert!(find(&["cache"]).is_none());
    }
}

//! The layers of `delivery/pull_requests`, and its place between `repositories` and `repository_syncs`.

use super::stages::{Stages, files, imports};

const STAGES: Stages = Stages {
    feature: "pull_requests",
    layers: &["observe", "commands", "plan", "report", "merge", "shared"],
    callers: &["observation", "publishing", "sync"],
    parts: &[],
};

#[test]
fn the_stages_of_pull_requests_import_in_one_direction() {
    STAGES.assert_one_direction();
}

#[test]
fn repositories_and_pull_requests_have_no_import_cycle() {
    let mut found = Vec::new();
    for (feature, higher) in [("repositories", Some("pull_requests")), ("pull_requests", None)] {
        let is_higher = |path: &&String| {
            ["repository_syncs"]
                .into_iter()
                .chain(higher)
                .any(|name| path.starts_with(&format!("delivery::{name}")))
        };
        for (file, code) in files(&format!("core/src/delivery/{feature}")) {
            found
                .extend(imports(&file, &code).iter().filter(is_higher).map(|path| format!("{file}: {path}")));
        }
    }
    assert_eq!(found, Vec::<String>::new());
}

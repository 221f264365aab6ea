//! Charts whose plans are easy to get wrong. Each folder of `tests/fixtures/cases/helm` is a repository.

mod access;
mod applies;
mod changes;
mod definitions;
mod drift;
mod hooks;
mod identities;
mod live_checks;
mod names;
mod namespaces;
mod readiness;
mod releases;
mod secrets;
mod tolerance;

use std::path::{Path, PathBuf};

use super::world::HelmFixture;

const FIXTURES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../fixtures/cases/helm");
/// The API group of the fixtures' CRDs. Each test replaces it, because CRDs are cluster-scoped.
const GROUP: &str = "cases.example.com";

impl HelmFixture {
    /// A repository with the files of these cases; later cases overwrite files of the same name. The release is `app`.
    fn of_cases(helm: PathBuf, cases: &[&str]) -> Self {
        let mut shop = Self::with(helm, &[]);
        // The cases name their namespace in `plumbline.yaml`.
        shop.world.bundle.cluster.as_mut().unwrap().default_namespace = "default".into();
        for case in cases {
            shop.copy(case, &Path::new(FIXTURES).join(case), &shop.world.repo());
        }
        shop.world.commit(&[]);
        shop
    }

    /// Copies a folder of a case, with this test's namespace and API group.
    fn copy(&self, case: &str, from: &Path, to: &Path) {
        std::fs::create_dir_all(to).unwrap();
        for entry in std::fs::read_dir(from).unwrap().map(Result::unwrap) {
            let (source, target) = (entry.path(), to.join(entry.file_name()));
            if source.is_dir() {
                self.copy(case, &source, &target);
            } else {
                let text = std::fs::read_to_string(source).unwrap().replace(GROUP, &self.group());
                let namespace = format!("namespace: {}", self.namespace);
                std::fs::write(target, text.replace(&format!("namespace: {case}"), &namespace)).unwrap();
            }
        }
    }

    fn group(&self) -> String {
        format!("{}.example.com", self.namespace)
    }

    fn read(&self, path: &str) -> String {
        std::fs::read_to_string(self.world.repo().join(path)).unwrap()
    }

    /// Installs the case with plain `helm`.
    fn install_case(&self) {
        self.helm_ok(&["install", "app", "chart", "--values=values.yaml", "--create-namespace"]);
    }

    fn commit_second_values(&self) {
        self.world.commit(&[("values.yaml", &self.read("values-2.yaml"))]);
    }
}

#[track_caller]
fn assert_contains(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part:?} is missing from:\n{text}");
    }
}

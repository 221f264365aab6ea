//! Reads the imports of core, and checks that the stages of a feature in `delivery` import in one direction.

use plumbline_test_sources::{root, sources};

use super::domains::paths;

pub(super) struct Stages {
    pub(super) feature: &'static str,
    /// The folders of `service`. Each imports only those after it, and `queries` imports anything.
    pub(super) layers: &'static [&'static str],
    /// The feature's modules that call or wrap `service`.
    pub(super) callers: &'static [&'static str],
    /// The feature's modules that have a `service` of their own.
    pub(super) parts: &'static [&'static str],
}

impl Stages {
    pub(super) fn assert_one_direction(&self) {
        let files = files(&self.folder());
        for layer in self.layers {
            let folder = format!("{}/service/{layer}/", self.folder());
            assert!(files.iter().any(|(file, _)| file.starts_with(&folder)), "{folder} has sources");
        }
        let mut found = Vec::new();
        for (file, code) in &files {
            found.extend(self.backward_imports(file, code).iter().map(|path| format!("{file}: {path}")));
        }
        assert_eq!(found, Vec::<String>::new());
    }

    /// The imports of a layer or of a store that lead to an earlier layer, or that hide where they lead.
    pub(super) fn backward_imports(&self, file: &str, code: &str) -> Vec<String> {
        let (layers, shortcuts) = (self.layers, self.shortcuts());
        let folder = file.split_once("/service/").and_then(|(_, rest)| rest.split_once('/'));
        let allowed = match folder.map(|(folder, _)| folder) {
            _ if is_store(file) => &layers[layers.len()..],
            None | Some("queries") => return Vec::new(),
            Some(own) => &layers[layers.iter().position(|layer| *layer == own).expect("a known layer")..],
        };
        let mut found = imports(file, code);
        found.retain(|path| match Vec::from_iter(path.split("::"))[..] {
            ["delivery", feature, ..] if feature != self.feature => false,
            ["delivery", _, "service", layer, ..] => !allowed.contains(&layer),
            ["delivery"]
            | ["delivery", _]
            | ["delivery", _, "service"]
            | ["delivery", _, _, "service", ..] => true,
            ["delivery", _, name] if self.parts.contains(&name) => true,
            ["delivery", _, name, ..] => shortcuts.iter().any(|shortcut| shortcut == name),
            _ => false,
        });
        found
    }

    /// The names in the feature that lead into `service`: its re-exports, and the modules that call it.
    fn shortcuts(&self) -> Vec<String> {
        let code = std::fs::read_to_string(root().join(self.folder()).join("mod.rs")).expect("a source file");
        let paths = paths(&code.replace("use service::", "use crate::service::"), Some(&[]));
        let reexports = paths.iter().filter_map(|path| path.strip_prefix("service::")?.rsplit("::").next());
        reexports.chain(self.callers.iter().copied()).chain(["*"]).map(str::to_owned).collect()
    }

    fn folder(&self) -> String {
        format!("core/src/delivery/{}", self.feature)
    }
}

/// The name and the code of each file below a folder, without comments and files of unit tests.
pub(super) fn files(folder: &str) -> Vec<(String, String)> {
    let mut found = Vec::new();
    sources(&root().join(folder), &mut found);
    found.retain(|path| !path.ends_with("tests.rs"));
    found.sort();
    let read = found.iter().map(|path| {
        let text = std::fs::read_to_string(path).expect("a source file");
        let code = Vec::from_iter(text.lines().filter(|line| !line.trim_start().starts_with("//")));
        (path.strip_prefix(root()).expect("below the root").to_string_lossy().into_owned(), code.join("\n"))
    });
    read.collect()
}

pub(super) fn is_store(file: &str) -> bool {
    file.contains("/store/") || file.ends_with("/store.rs") || file.ends_with("_store.rs")
}

/// The paths that a file of core names, relative to the crate root.
pub(super) fn imports(file: &str, code: &str) -> Vec<String> {
    let name = file.trim_start_matches("core/src/").trim_end_matches(".rs");
    let module = Vec::from_iter(name.split('/').filter(|part| *part != "mod"));
    // A visibility is not an import.
    paths(&code.replace("pub(in crate::", "pub(in "), Some(&module))
}

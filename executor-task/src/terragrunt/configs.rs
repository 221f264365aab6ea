//! The configuration files that Terragrunt reads for a unit, found without running it.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use plumbline_formats::terragrunt::{File, Files, References, Unit};

use crate::files::read_left_by_child;
use crate::links;

const FILE_BYTES_MAX: u64 = 16 << 20;

/// What the files of a unit say about mock outputs.
pub(super) struct Configs {
    pub(super) references: References,
    /// The files with mocks that `read_terragrunt_config` reads. The rendered unit lacks their dependencies.
    pub(super) read_with_mocks: Vec<PathBuf>,
}

impl Configs {
    /// Without `has_empty_upstream`, only skipped outputs and merges use mocks.
    pub(super) fn of(unit: &Path, root: &Path, has_empty_upstream: bool) -> Self {
        let uses_mocks = |text: &str| {
            text.contains("mock_outputs")
                && (has_empty_upstream || text.contains("skip_outputs") || text.contains("_with_state"))
        };
        let (directory, mut repository) = (links::shown(unit, root), Repository::new(root));
        let evaluated = repository.evaluate(|files| Unit::evaluate_in_place(files, &directory));
        let mut references =
            if evaluated.problems.is_empty() { References::default() } else { References::everything() };
        repository.files().for_each(|(_, file)| references.add(file));
        let has_mocks = |path: &&str| {
            repository.parsed.contains_key(*path)
                && read(root, path).is_some_and(|bytes| uses_mocks(&String::from_utf8_lossy(&bytes)))
        };
        let paths = evaluated.reads.iter().filter_map(|path| path.known());
        let read_with_mocks = paths.filter(has_mocks).map(|path| root.join(path));
        Self { references, read_with_mocks: read_with_mocks.collect() }
    }
}

/// The checkout's configuration files, each parsed when it is first needed.
pub(super) struct Repository<'r> {
    root: &'r Path,
    parsed: BTreeMap<String, Option<File>>,
}

impl<'r> Repository<'r> {
    pub(super) fn new(root: &'r Path) -> Self {
        Self { root, parsed: BTreeMap::new() }
    }

    /// Repeats `evaluate` until it has every file that it reads. Each pass loads at least one more.
    pub(super) fn evaluate<T>(&mut self, evaluate: impl Fn(&mut dyn Files<'_>) -> T) -> T {
        loop {
            let mut files = Checkout { root: self.root, parsed: &self.parsed, missing: BTreeSet::new() };
            let (result, missing) = (evaluate(&mut files), files.missing);
            if missing.is_empty() {
                return result;
            }
            for path in missing {
                let file = read(self.root, &path).and_then(|bytes| File::parse(&bytes).ok());
                self.parsed.insert(path, file);
            }
        }
    }

    /// The files that have been read, by their paths from the root.
    pub(super) fn files(&self) -> impl Iterator<Item = (&String, &File)> {
        self.parsed.iter().filter_map(|(path, file)| Some((path, file.as_ref()?)))
    }
}

struct Checkout<'f> {
    root: &'f Path,
    parsed: &'f BTreeMap<String, Option<File>>,
    missing: BTreeSet<String>,
}

impl<'f> Files<'f> for Checkout<'f> {
    fn exists(&mut self, path: &str) -> bool {
        self.root.join(path).exists()
    }

    fn read(&mut self, path: &str) -> Result<&'f File, String> {
        let found = self.parsed.get(path);
        if found.is_none() {
            self.missing.insert(path.to_owned());
        }
        found.and_then(Option::as_ref).ok_or_else(String::new)
    }
}

fn read(root: &Path, path: &str) -> Option<Vec<u8>> {
    let real = root.join(path).canonicalize().ok().filter(|real| real.starts_with(root))?;
    read_left_by_child(&real, FILE_BYTES_MAX).ok()?
}

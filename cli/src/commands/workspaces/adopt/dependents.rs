//! Finds the Terragrunt units that read another unit's outputs.

use std::collections::BTreeMap;
use std::path::Path;

use plumbline_core::formats::configurations::resolve;
use plumbline_core::formats::terragrunt::{File, Files, UNIT_FILE, Unit};

use super::backend_config::list;

/// A checkout, with its parsed HCL files.
struct Checkout<'f> {
    root: &'f Path,
    files: &'f BTreeMap<String, Result<File, String>>,
}

impl<'f> Files<'f> for Checkout<'f> {
    fn exists(&mut self, path: &str) -> bool {
        self.root.join(path).exists()
    }

    fn read(&mut self, path: &str) -> Result<&'f File, String> {
        self.files.get(path).ok_or("it is not an HCL file of the repository")?.as_ref().map_err(String::clone)
    }
}

/// Every unit of a checkout, by its directory relative to the root.
pub(crate) fn units(root: &Path) -> Vec<(String, Unit)> {
    let paths = list(root, Path::new(""), |path| path.ends_with(".hcl"));
    let parse = |path: &String| {
        let real = resolve(&root.join(path), root).ok().flatten();
        File::parse(&real.and_then(|real| std::fs::read(real).ok()).ok_or("it cannot be read")?)
    };
    let files = paths.iter().map(|path| (path.clone(), parse(path))).collect();
    let mut checkout = Checkout { root, files: &files };
    let parts = paths.iter().map(|path| path.rsplit_once('/').unwrap_or(("", path)));
    let mut units = Vec::new();
    for (directory, _) in parts.filter(|(_, name)| *name == UNIT_FILE) {
        units.push((directory.to_owned(), Unit::evaluate(&mut checkout, directory)));
    }
    // A file that units include is not a unit.
    let included = Vec::from_iter(units.iter().flat_map(|(_, unit)| unit.includes.clone()));
    units.retain(|(directory, _)| {
        !included.iter().any(|file| Path::new(directory).join(UNIT_FILE) == Path::new(file))
    });
    units
}

/// `None` if the unit does not read the outputs of the unit in `upstream`; `Some(false)` if it may.
pub(super) fn reads(unit: &Unit, upstream: &str) -> Option<bool> {
    if unit.dependencies.get(upstream) == Some(&true) {
        return Some(true);
    }
    (!unit.unresolved.is_empty() || !unit.problems.is_empty()).then_some(false)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_unit_reads_an_upstream_through_a_dependency_block_with_outputs() {
        let root = tempfile::tempdir().unwrap();
        for (directory, text) in [
            ("app", "dependency \"vpc\" { config_path = \"../vpc\" }\n"),
            ("computed", "dependency \"it\" { config_path = \"../${run_cmd(\"pick\")}\" }\n"),
            ("ordered", "dependencies { paths = [\"../vpc\"] }\n"),
            ("vpc", ""),
        ] {
            std::fs::create_dir(root.path().join(directory)).unwrap();
            std::fs::write(root.path().join(directory).join(UNIT_FILE), text).unwrap();
        }
        let found = Vec::from_iter(units(root.path()).iter().map(|(_, unit)| reads(unit, "vpc")));
        assert_eq!(found, [Some(true), Some(false), None, None]);
    }
}

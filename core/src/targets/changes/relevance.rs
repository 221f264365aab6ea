//! Tells from paths alone whether a change can add, move or remove a stack, because discovery parses the whole repository. Pure.

use super::Uncovered;
use super::directories::Directories;
use crate::formats::atlantis;
use crate::formats::configurations::{is_backend_file, is_var_file, tool_versions};
use crate::formats::inputs::{InputSpec, Tree};
use crate::formats::terragrunt::{STACK_FILE, UNIT_FILE};
use crate::targets::discovery::{is_pipeline, key, split};

/// `changed` is sorted.
pub(super) fn can_change_stacks(
    (base, merged): (&Tree, &Tree),
    changed: &[String],
    specs: &[InputSpec],
    uncovered: &[Uncovered],
) -> bool {
    let declares_stacks = |path: &String| {
        let name = split(path).1;
        // An `.hcl` file can be a Terragrunt unit, or one environment of many units.
        let is_setting = is_var_file(path)
            || is_backend_file(path)
            || tool_versions::is_file(path)
            || (name.ends_with(".hcl") && name != ".terraform.lock.hcl" && !name.ends_with(".tftest.hcl"));
        atlantis::FILES.contains(&path.as_str())
            || name == STACK_FILE
            // A CI file can list the environments of units.
            || (is_pipeline(path) && merged.entries_below("").iter().any(|entry| entry.path.ends_with(UNIT_FILE)))
            || (is_setting && base.contains(path) != merged.contains(path))
    };
    let is_edited = |one: &Uncovered| changed.iter().any(|path| split(path).0 == key(&one.directory));
    if changed.iter().any(declares_stacks) || uncovered.iter().any(|one| one.is_new || is_edited(one)) {
        return true;
    }
    let deleted = Vec::from_iter(changed.iter().filter(|path| !merged.contains(path)));
    !deleted.is_empty() && {
        let (before, after) = (Directories::of(base), Directories::of(merged));
        specs.iter().any(|spec| {
            let kind = |all: &Directories<'_>| all.0.get(key(&spec.working_dir)).map(|one| one.kind());
            kind(&before) != kind(&after)
                || spec.var_file_paths().iter().any(|path| deleted.binary_search(&path).is_ok())
        })
    }
}

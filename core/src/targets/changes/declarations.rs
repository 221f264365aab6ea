//! The environments and dependencies that the code of some workspaces declares. Comparing them is much cheaper than discovery.

use super::finish;
use crate::formats::configurations::{Requirements, is_configuration_file, is_var_file};
use crate::formats::inputs::{Contents, InputSpec, Resolver, Tree};
use crate::platform::adapters::{BareClone, Blob, GitError};
use crate::targets::discovery::{key, split};

/// Also true if a limit is exceeded.
pub(super) async fn differ(
    clone: &BareClone<'_>,
    (base, merged): (&Tree, &Tree),
    changed: &[String],
    specs: &[InputSpec],
    contents: &mut Contents,
) -> Result<bool, GitError> {
    if specs.is_empty() {
        return Ok(false);
    }
    let before = read(clone, base, changed, specs, contents).await?;
    Ok(before.is_none() || before != read(clone, merged, changed, specs, contents).await?)
}

async fn read(
    clone: &BareClone<'_>,
    tree: &Tree,
    changed: &[String],
    specs: &[InputSpec],
    contents: &mut Contents,
) -> Result<Option<Vec<Vec<String>>>, GitError> {
    let mut resolver = Resolver::survey(tree, specs);
    if finish(clone, &mut resolver, contents).await?.is_none() {
        return Ok(None);
    }
    let mut edited = std::collections::BTreeSet::from_iter(changed.iter().map(|path| split(path).0));
    let mut all = Vec::new();
    for (spec, mut reach) in specs.iter().zip(resolver.reaches()) {
        let directory = key(&spec.working_dir);
        if reach.uses_workspace_name && edited.remove(directory) {
            let own = tree.entries_below(directory).iter().filter_map(|entry| {
                let (parent, name) = split(&entry.path);
                (parent == directory && (is_configuration_file(name) || is_var_file(name)))
                    .then_some((name, entry.id.as_str()))
            });
            let (names, ids): (Vec<_>, Vec<_>) = own.unzip();
            let blobs = clone.read(&ids).await?;
            let files = names.into_iter().zip(&blobs).map(|(name, blob)| match blob {
                Blob::Content(bytes) => Some((name, bytes.as_slice())),
                Blob::TooLarge | Blob::Omitted => None,
            });
            let Some(files) = files.collect::<Option<Vec<_>>>() else { return Ok(None) };
            reach.settings.extend(Requirements::workspace_names(&files));
        }
        all.push(reach.settings);
    }
    Ok(Some(all))
}

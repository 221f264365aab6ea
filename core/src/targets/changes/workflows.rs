//! Finds the Atlantis projects to which a branch gives other workflow values than their workspaces know.

use serde::{Deserialize, Serialize};

use crate::formats::atlantis::{Config, FILES, ProjectLink};
use crate::formats::inputs::{InputSpec, Tree};
use crate::platform::adapters::{BareClone, Blob, GitError};

/// A workspace's project as the branch has it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Workflow {
    pub(crate) link: ProjectLink,
    /// The configuration file, which is an input of the workspace from now on.
    pub(crate) file: String,
}

/// Returns the changed workflows by the position of their spec, and adds the file to those specs' trigger paths.
pub(super) async fn follow(
    clone: &BareClone<'_>,
    tree: &Tree,
    specs: &mut [InputSpec],
    links: &[Option<&ProjectLink>],
) -> Result<Vec<(usize, Workflow)>, GitError> {
    let entry = FILES.iter().find_map(|name| tree.get(name)).filter(|_| links.iter().any(Option::is_some));
    let Some(entry) = entry else { return Ok(Vec::new()) };
    // A run reports a file that cannot be read.
    let Some(Blob::Content(bytes)) = clone.read(&[&entry.id]).await?.pop() else { return Ok(Vec::new()) };
    let Ok(config) = Config::parse(&bytes) else { return Ok(Vec::new()) };
    let mut changed = Vec::new();
    for (at, (spec, link)) in specs.iter_mut().zip(links).enumerate() {
        let exists = |file: &str| spec.path_of(file).is_some_and(|path| tree.contains(&path));
        let Some(link) = link.and_then(|link| config.newer_link(link, &spec.working_dir, exists)) else {
            continue;
        };
        if !spec.trigger_paths.contains(&entry.path) {
            spec.trigger_paths.push(entry.path.clone());
        }
        changed.push((at, Workflow { link, file: entry.path.clone() }));
    }
    Ok(changed)
}

//! Replaces Git LFS pointers with their content, using `git lfs`. A pointer is never planned as content without a message.

use super::Git;
use crate::error::StepError;
use crate::files::read_left_by_child;

const POINTER_PREFIX: &[u8] = b"version https://git-lfs.github.com/spec/";
/// The LFS specification's limit for a pointer file.
const POINTER_BYTES_MAX: u64 = 1024;

impl Git<'_> {
    pub(super) async fn fetch_large_files(&self) -> Result<(), StepError> {
        let tracked = self.output(&["ls-files", "-z", ":(attr:filter=lfs)"]).await?;
        let Some(pointers) = self.describe_pointers(&tracked) else { return Ok(()) };
        self.log.line(&format!("Fetching {pointers} from Git LFS"));
        let pulled = async {
            self.need(&["lfs", "install", "--local", "--skip-repo"]).await.map_err(|error| match error {
                StepError::Transient(_) => {
                    StepError::Permanent("git-lfs is not installed in the executor".into())
                }
                other => other,
            })?;
            self.need(&["remote", "add", "origin", &self.remote.url]).await?;
            self.need(&["lfs", "pull", "origin"]).await
        };
        pulled.await.map_err(|error| {
            error.reworded(|cause| {
                format!(
                    "{pointers} cannot be fetched from Git LFS: {cause}. If runs do not need a file, list it under \
                     lfs.fetchexclude in .lfsconfig"
                )
            })
        })?;
        if let Some(pointers) = self.describe_pointers(&tracked) {
            self.log.line(&format!(
                "Warning: {pointers}: excluded by .lfsconfig, so the run sees only the Git LFS pointer"
            ));
        }
        // A second copy of each file would double the archive of the working directory.
        let _ = std::fs::remove_dir_all(self.into.join(".git/lfs/objects"));
        Ok(())
    }

    /// Names the first tracked file that is still a pointer, and counts the others.
    fn describe_pointers(&self, tracked: &str) -> Option<String> {
        let mut pointers = tracked.split('\0').filter(|path| {
            let content = read_left_by_child(&self.into.join(path), POINTER_BYTES_MAX);
            content.ok().flatten().is_some_and(|content| content.starts_with(POINTER_PREFIX))
        });
        Some(match (pointers.next()?, pointers.count()) {
            (first, 0) => first.to_owned(),
            (first, more) => format!("{first} and {more} more files"),
        })
    }
}

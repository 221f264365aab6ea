//! The fingerprint of a workspace's inputs, computed from the clone by the rules that the server uses.

use std::io;
use std::os::unix::ffi::OsStringExt as _;
use std::path::Path;

use plumbline_formats::digest::Sha256Digest;
use plumbline_formats::inputs::{Contents, Entry, FILE_BYTES_MAX, InputSpec, Progress, Resolver, Tree};

use crate::error::StepError;
use crate::files::read_left_by_child;
use crate::logs::Log;
use crate::session::Session;

/// The fingerprint at `HEAD`. Call it before a hook or tool can change the checkout.
pub(crate) async fn fingerprint(
    session: &Session,
    log: &Log,
    spec: &InputSpec,
) -> Result<Sha256Digest, StepError> {
    let listing = crate::git::read(session, log, &["ls-tree", "-r", "-z", "HEAD"]).await?;
    let tree = Tree::parse(&listing).map_err(|reason| StepError::Permanent(reason.into()))?;
    let mut resolver = Resolver::new(&tree, std::slice::from_ref(spec));
    let mut contents = Contents::default();
    // Every pass supplies at least one more file of the tree.
    let inputs = loop {
        let requests = match resolver.advance(&contents) {
            Progress::Done(inputs) => break inputs,
            Progress::Needs(requests) => requests,
        };
        for request in &requests {
            let bytes = read(&session.layout.repo, request.entry)
                .map_err(StepError::machine("failed to read a file of the checkout"))?;
            contents.insert(request, bytes.as_deref());
        }
    };
    inputs.fingerprints().pop().flatten().ok_or_else(|| {
        let directory = &spec.working_dir;
        StepError::Permanent(format!("the working directory {directory:?} does not exist in the repository"))
    })
}

/// A file's content or a symlink's target; `None` for a file that is too large.
fn read(root: &Path, entry: &Entry) -> io::Result<Option<Vec<u8>>> {
    let path = root.join(&entry.path);
    if entry.is_symlink() {
        return Ok(Some(std::fs::read_link(path)?.into_os_string().into_vec()));
    }
    if path.symlink_metadata()?.len() > FILE_BYTES_MAX {
        return Ok(None);
    }
    read_left_by_child(&path, FILE_BYTES_MAX)
}

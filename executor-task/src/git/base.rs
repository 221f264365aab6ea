//! Refuses to apply a pull request on a base that lacks changes of the target branch: the apply would undo them. The server
//! knows the branch only as of its last sync.

use plumbline_formats::inputs::{Contents, FILE_BYTES_MAX, InputSpec, Progress, Resolver, Tree};
use plumbline_formats::notices::{Notice, OUTDATED_BASE_CODE};
use plumbline_formats::protocol::{Merge, OUTDATED_BASE, Source};

use super::{Checkout, Git, with_remote};
use crate::error::StepError;
use crate::logs::Log;
use crate::session::Session;

/// Fails if the run applies a pull request, and its inputs on the target branch have changed since its base commit.
pub(crate) async fn check_base(session: &Session, log: &Log) -> Result<(), StepError> {
    let bundle = &session.bundle;
    let Some((merge, effect)) = bundle.merge.as_ref().zip(bundle.effect.as_ref()) else { return Ok(()) };
    if !bundle.command.mutates() {
        return Ok(());
    }
    // Not the checkout: an apply restores that from the plan's archive.
    let scratch = session.layout.ours.join("base");
    std::fs::create_dir_all(&scratch).map_err(StepError::machine("failed to create a Git directory"))?;
    let compare = async |git: &Git<'_>| git.is_outdated(&bundle.source, merge, &effect.inputs).await;
    let is_outdated =
        with_remote(session, log, &bundle.source, &session.git_access, &scratch, Checkout::Branch, compare)
            .await?;
    std::fs::remove_dir_all(&scratch).map_err(StepError::machine("failed to remove a Git directory"))?;
    if !is_outdated {
        return Ok(());
    }
    // The server supersedes a run that fails with this notice.
    log.notice(Notice::error(OUTDATED_BASE_CODE, OUTDATED_BASE));
    Err(StepError::Permanent(OUTDATED_BASE.into()))
}

impl Git<'_> {
    async fn is_outdated(&self, source: &Source, merge: &Merge, spec: &InputSpec) -> Result<bool, StepError> {
        let branch = format!("refs/heads/{}", source.branch);
        self.need(&["init", "--quiet", "--template=", "."]).await?;
        let listed = self.output(&["ls-remote", "--", self.remote.url.as_str(), &branch]).await?;
        match listed.lines().filter_map(|line| line.split_once('\t')).find(|(_, name)| *name == branch) {
            Some((tip, _)) if tip == merge.base_commit => return Ok(false),
            Some(_) => {}
            None => {
                return Err(StepError::Permanent(format!(
                    "the target branch {:?} no longer exists",
                    source.branch
                )));
            }
        }
        self.log.line(&format!("Branch {} has moved; comparing the workspace's inputs", source.branch));
        let merged = self.merge(source.commit.as_deref().unwrap_or_default(), &branch, merge).await?;
        let (merged, base) = (self.tree(&merged).await?, self.tree(&merge.base_commit).await?);
        self.fetch_refs(&[branch.as_str()], Some(1)).await?;
        let tip = self.tree("FETCH_HEAD").await?;
        let changed = base.changed_paths(&tip);
        // A deleted file is an input only of the first tree, and a new file only of the second.
        let mut contents = Contents::default();
        for tree in [&merged, &merged.with_changes(&changed, &tip)] {
            if self.has_input_among(tree, spec, &changed, &mut contents).await? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    async fn tree(&self, commit: &str) -> Result<Tree, StepError> {
        let listing = self.output_bytes(&["ls-tree", "-r", "-z", commit]).await?;
        Tree::parse(&listing).map_err(|reason| StepError::Permanent(reason.into()))
    }

    async fn has_input_among(
        &self,
        tree: &Tree,
        spec: &InputSpec,
        paths: &[String],
        contents: &mut Contents,
    ) -> Result<bool, StepError> {
        let mut resolver = Resolver::new(tree, std::slice::from_ref(spec));
        // Every pass supplies at least one more file of the tree.
        loop {
            let requests = match resolver.advance(contents) {
                Progress::Done(inputs) => return Ok(inputs.contain_any(paths).contains(&true)),
                Progress::Needs(requests) => requests,
            };
            for request in &requests {
                let bytes = self.output_bytes(&["cat-file", "blob", request.entry.id.as_str()]).await?;
                contents.insert(request, (bytes.len() as u64 <= FILE_BYTES_MAX).then_some(bytes.as_slice()));
            }
        }
    }
}

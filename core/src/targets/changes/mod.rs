//! Reads from Git which workspaces a branch or a pull request changes. Nothing is checked out or run.

mod declarations;
mod directories;
mod merges;
mod relevance;
mod renames;
mod stacks;
mod uncovered;
mod workflows;

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use self::renames::Merged;
use crate::Deps;
use crate::formats::atlantis::ProjectLink;
use crate::formats::digest::Sha256Digest;
use crate::formats::inputs::{Contents, InputSpec, Inputs, Progress, Resolver, Tree};
use crate::formats::repositories::RepoUrl;
use crate::platform::adapters::{BareClone, Blob, Git, GitError, GitLogin};
use crate::targets::discovery::comparison::service::compare;
use crate::targets::discovery::key;

pub use crate::targets::discovery::comparison::model::{
    Estate, ImportWarning, Move, NewStack, Relocation, StackChanges,
};
pub use uncovered::{Uncovered, UncoveredKind};
pub(crate) use workflows::Workflow;

/// Batches of files that are read for one tree. Each level of module calls takes one.
const BATCHES_MAX: usize = 64;

/// A repository and the login for it.
#[derive(Clone, Copy)]
pub struct Remote<'a> {
    /// Limits and network rules.
    pub deps: &'a Deps,
    /// The repository.
    pub url: &'a RepoUrl,
    /// `None` for a public repository.
    pub login: Option<&'a GitLogin>,
}

/// The tip of a branch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tip {
    /// The commit that was read.
    pub commit_sha: String,
    /// One per spec, in order; `None` where the working directory does not exist.
    pub fingerprints: Vec<Option<Sha256Digest>>,
}

/// A [`Tip`], and what it says about the specs, by their positions.
pub(crate) struct ExaminedTip {
    pub(crate) tip: Tip,
    pub(crate) workflows: Vec<(usize, Workflow)>,
}

/// The head of a pull request, compared with its base branch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Comparison {
    /// The tip of the base branch.
    pub base_sha: String,
    /// One per spec, in order; `None` where the pull request changes no input.
    pub impacts: Vec<Option<Impact>>,
}

/// A [`Comparison`], and the changed code that no workspace covers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Examined {
    /// The affected workspaces.
    pub comparison: Comparison,
    /// One per spec, affected or not; `None` where the working directory does not exist on the base branch.
    pub base_fingerprints: Vec<Option<Sha256Digest>>,
    /// Sorted by directory, without added or refused stacks and the targets of moves.
    pub uncovered: Vec<Uncovered>,
    /// Empty without an [`Estate`].
    pub stacks: StackChanges,
    /// Whether the base branch has changed every path that the pull request changes, as its merge would.
    pub may_be_merged: bool,
    /// By working directory, the hash of the base branch's files that become inputs by the merge, such as a module that gets a
    /// new caller. No fingerprint of the base branch covers them.
    pub added_inputs: BTreeMap<String, Sha256Digest>,
}

/// How a pull request affects one workspace.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Impact {
    /// The fingerprint at the tip of the base branch; `None` if the working directory does not exist there.
    pub base_fingerprint: Option<Sha256Digest>,
    /// Whether the working directory would not exist after the merge.
    pub is_removed: bool,
}

impl Remote<'_> {
    /// The commit of every branch, by name.
    pub async fn branches(&self) -> Result<BTreeMap<String, String>, GitError> {
        Git::new(self.deps).branch_tips(self.url, self.login).await
    }

    /// The fingerprints of workspaces at the tip of a branch.
    pub async fn read_tip(&self, branch: &str, specs: &[InputSpec]) -> Result<Tip, GitError> {
        Ok(self.examine_tip(branch, specs.to_vec(), &[]).await?.tip)
    }

    /// `links` are the Atlantis projects of the specs, in order.
    pub(crate) async fn examine_tip(
        &self,
        branch: &str,
        mut specs: Vec<InputSpec>,
        links: &[Option<&ProjectLink>],
    ) -> Result<ExaminedTip, GitError> {
        let git = Git::new(self.deps);
        let clone = BareClone::open_branch(&git, self.url, branch, self.login).await?;
        let tree = read_tree(&clone, &clone.commit_sha).await?;
        let workflows = workflows::follow(&clone, &tree, &mut specs, links).await?;
        let inputs = resolve(&clone, &tree, &specs, &mut Contents::default()).await?;
        let tip = Tip { commit_sha: clone.commit_sha.clone(), fingerprints: inputs.fingerprints() };
        Ok(ExaminedTip { tip, workflows })
    }

    /// Matches the paths that changed between the merge base and `head_sha` against the inputs of each workspace.
    /// Fails with [`GitError::Unavailable`] while `head_ref`, a full ref name, does not point to `head_sha`.
    pub async fn compare(
        &self,
        base_branch: &str,
        head_ref: &str,
        head_sha: &str,
        specs: &[InputSpec],
    ) -> Result<Comparison, GitError> {
        Ok(self.examine(base_branch, head_ref, head_sha, specs, &[], None).await?.comparison)
    }

    /// [`Self::compare`], and the changed root modules and charts that are neither a spec's working directory nor one of
    /// `known_dirs`. With an `estate`, also the changes of its stacks; the caller must then hold no database connection.
    pub async fn examine(
        &self,
        base_branch: &str,
        head_ref: &str,
        head_sha: &str,
        specs: &[InputSpec],
        known_dirs: &[String],
        estate: Option<Estate>,
    ) -> Result<Examined, GitError> {
        let git = Git::new(self.deps);
        if git.find_ref(self.url, head_ref, self.login).await?.as_deref() != Some(head_sha) {
            return Err(GitError::Unavailable(format!("{head_ref} does not point to commit {head_sha} yet")));
        }
        let mut clone = BareClone::open_branch(&git, self.url, base_branch, self.login).await?;
        let merge_base = clone.fetch_merge_base(head_sha).await?.ok_or_else(|| {
            GitError::Refused(format!("the pull request has no history in common with branch {base_branch}"))
        })?;
        let ancestor = read_tree(&clone, &merge_base).await?;
        let base = read_tree(&clone, &clone.commit_sha).await?;
        let head = read_tree(&clone, head_sha).await?;
        // Neither side has the result when a pull request adds a file to a module that only the base branch calls.
        let mut merged = Merged::new([&ancestor, &base, &head]);
        if estate.is_some() {
            Box::pin(merged.follow(&mut clone, &merge_base, [&ancestor, &base, &head])).await?;
        }
        let contested = merged.contested(&ancestor, &base);
        let may_be_merged = merged.is_overtaken(&ancestor, &base);
        let Merged { tree: merged, changed, problems } = merged;

        let mut contents = Contents::default();
        let at_base = resolve(&clone, &base, specs, &mut contents).await?;
        let at_head = resolve(&clone, &head, specs, &mut contents).await?;
        let after_merge = resolve(&clone, &merged, specs, &mut contents).await?;
        let matches = [&at_base, &at_head, &after_merge].map(|inputs| inputs.contain_any(&changed));
        let impact = |(at, base_fingerprint): (usize, Option<Sha256Digest>)| {
            let is_removed = !after_merge.has_working_dir(at);
            // A directory that the base branch has already removed leaves nothing to plan or report.
            let is_relevant = base_fingerprint.is_some() || !is_removed;
            let is_affected = is_relevant && matches.iter().any(|matched| matched[at]);
            is_affected.then_some(Impact { base_fingerprint, is_removed })
        };
        let base_fingerprints = at_base.fingerprints();
        let impacts = base_fingerprints.iter().copied().enumerate().map(impact).collect();
        let comparison = Comparison { base_sha: clone.commit_sha.clone(), impacts };

        let tracked: BTreeSet<&str> = specs.iter().map(|spec| key(&spec.working_dir)).collect();
        let others = known_dirs.iter().chain(after_merge.real_directories());
        let known = others.map(|path| key(path)).chain(tracked.clone()).collect();
        let change = uncovered::Change { clone: &clone, base: &base, merged: &merged, tracked, known };
        let mut uncovered = Box::pin(change.uncovered(&changed, &mut contents)).await?;
        let declares = |at: &usize| comparison.impacts[*at].is_some() && after_merge.has_declarations(*at);
        let declaring = Vec::from_iter((0..specs.len()).filter(declares).map(|at| specs[at].clone()));
        let mut stacks = StackChanges { problems, ..StackChanges::default() };
        if let Some(estate) = estate.filter(|_| stacks.problems.is_empty())
            && (comparison.impacts.iter().flatten().any(|impact| impact.is_removed)
                || relevance::can_change_stacks((&base, &merged), &changed, specs, &uncovered)
                || Box::pin(declarations::differ(
                    &clone,
                    (&base, &merged),
                    &changed,
                    &declaring,
                    &mut contents,
                ))
                .await?)
        {
            if !contested.is_empty() {
                clone.include(&merge_base).await?;
            }
            // Otherwise a project that the base branch has since added to `atlantis.yaml` would look removed.
            let before = base.with_changes(&contested, &ancestor);
            stacks = Box::pin(compare(
                self.deps,
                (estate, self.url, base_branch),
                &clone,
                (&before, &merged),
                None,
            ))
            .await?;
            omit_stacks(&mut uncovered, &stacks);
        }
        let affected = specs.iter().enumerate().filter(|(at, _)| comparison.impacts[*at].is_some());
        let mut added_inputs = hash_added(&after_merge, Some(&at_base), affected, &changed);
        if !stacks.added.is_empty() {
            let existing = specs.iter().map(|spec| &spec.working_dir);
            let directories =
                existing.chain(stacks.added.iter().map(|one| &one.directory)).cloned().collect();
            let new = Vec::from_iter(stacks.added.iter().map(|stack| spec_of(stack, &directories)));
            let inputs = resolve(&clone, &merged, &new, &mut contents).await?;
            added_inputs.extend(hash_added(&inputs, None, new.iter().enumerate(), &changed));
        }
        Ok(Examined { comparison, base_fingerprints, uncovered, stacks, may_be_merged, added_inputs })
    }
}

fn spec_of(stack: &NewStack, directories: &BTreeSet<String>) -> InputSpec {
    InputSpec {
        kind: stack.kind,
        working_dir: stack.directory.clone(),
        var_files: stack.var_files.clone(),
        trigger_paths: stack.trigger_paths.clone(),
        nested: InputSpec::nested_in(&stack.directory, directories),
    }
}

fn hash_added<'s, 't>(
    merged: &Inputs<'t>,
    base: Option<&Inputs<'t>>,
    specs: impl Iterator<Item = (usize, &'s InputSpec)>,
    changed: &[String],
) -> BTreeMap<String, Sha256Digest> {
    let mut directories = BTreeMap::<&String, Vec<usize>>::new();
    specs.for_each(|(at, spec)| directories.entry(&spec.working_dir).or_default().push(at));
    let hash = |(directory, all): (&String, Vec<_>)| {
        Some((directory.clone(), merged.added_since(base, &all, changed)?))
    };
    directories.into_iter().filter_map(hash).collect()
}

fn omit_stacks(uncovered: &mut Vec<Uncovered>, stacks: &StackChanges) {
    let targets = stacks.moved.iter().filter_map(|one| one.to.tf_working_dir.as_ref());
    let refused = stacks.problems.iter().map(|(path, _)| path);
    let covered =
        BTreeSet::from_iter(stacks.added.iter().map(|one| &one.directory).chain(targets).chain(refused));
    uncovered.retain(|one| !covered.contains(&one.directory));
}

async fn read_tree(clone: &BareClone<'_>, commit: &str) -> Result<Tree, GitError> {
    Tree::parse(&clone.list(commit).await?).map_err(|reason| GitError::Refused(reason.into()))
}

async fn resolve<'t>(
    clone: &BareClone<'_>,
    tree: &'t Tree,
    specs: &[InputSpec],
    contents: &mut Contents,
) -> Result<Inputs<'t>, GitError> {
    let inputs = finish(clone, &mut Resolver::new(tree, specs), contents).await?;
    inputs.ok_or_else(|| {
        GitError::Refused("the repository's local modules are too large or too deeply nested".into())
    })
}

/// `None` if it takes more than [`BATCHES_MAX`] batches, or needs files that the clone lacks.
pub(crate) async fn finish<'t>(
    clone: &BareClone<'_>,
    resolver: &mut Resolver<'t, '_>,
    contents: &mut Contents,
) -> Result<Option<Inputs<'t>>, GitError> {
    for _ in 0..BATCHES_MAX {
        let requests = match resolver.advance(contents) {
            Progress::Done(inputs) => return Ok(Some(inputs)),
            Progress::Needs(requests) => requests,
        };
        let ids: Vec<&str> = requests.iter().map(|request| request.entry.id.as_str()).collect();
        let blobs = clone.read(&ids).await?;
        if blobs.iter().all(|blob| matches!(blob, Blob::Omitted)) {
            break;
        }
        for (request, blob) in requests.iter().zip(blobs) {
            match blob {
                Blob::Content(bytes) => contents.insert(request, Some(bytes.as_slice())),
                Blob::TooLarge => contents.insert(request, None),
                // Requested again with the next batch, so that a fingerprint does not depend on the other workspaces.
                Blob::Omitted => {}
            }
        }
    }
    Ok(None)
}

//! Which workspace of an upstream directory a Terragrunt unit reads. Imports and runs share this ranking. Pure.

use super::variants::Variant;

/// What tells the workspaces of one directory apart.
#[derive(Clone, Default)]
pub(crate) struct Stage {
    pub variant: Variant,
    pub terraform_workspace: Option<String>,
    /// Environment, AWS account and region.
    pub place: [String; 3],
}

/// How a workspace is related to the reading unit.
#[derive(Clone, Copy, Default)]
pub(crate) struct Relation {
    /// Whether it is in the reader's `depends_on`.
    pub is_upstream: bool,
    pub tracks_other_branch: bool,
}

impl Stage {
    pub(crate) fn has_same_terraform_workspace(&self, other: &Self) -> bool {
        let [own, theirs] =
            [self, other].map(|stage| stage.terraform_workspace.as_deref().unwrap_or("default"));
        own == theirs
    }

    /// The workspaces with the highest rank, in their order. A workspace with another value of the same variable is never
    /// chosen, because Terragrunt evaluates a dependency with the reader's variables.
    pub(crate) fn peers<'a, T>(
        &self,
        others: &'a [(T, Self)],
        relation: impl Fn(&T) -> Relation,
    ) -> Vec<&'a T> {
        let rank = |(one, other): &(T, Self)| {
            let variables = self.variant.variables.iter();
            let shared = Vec::from_iter(
                variables.filter_map(|(name, value)| Some(other.variant.variables.get(name)? == value)),
            );
            let Relation { is_upstream, tracks_other_branch } = relation(one);
            let place = [0, 1, 2].map(|at| self.place[at] == other.place[at]);
            let rank = (
                self.has_same_terraform_workspace(other),
                is_upstream,
                !tracks_other_branch,
                shared.len(),
                place,
            );
            (!shared.contains(&false)).then_some(rank)
        };
        let best = others.iter().filter_map(rank).max();
        others.iter().filter(|other| best.is_some() && rank(other) == best).map(|(one, _)| one).collect()
    }
}

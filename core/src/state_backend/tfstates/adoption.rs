//! Adoption: an admin copies a state from another backend into a workspace, or declares that the workspace starts empty.
//!
//! An adoption replaces a state only if nothing is lost: the state never held a resource, or it is an earlier adoption of
//! the same lineage that has not changed since.

use super::{Adoption, AdoptionEffect};

/// Why an adoption is refused. Nothing is stored.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AdoptionRefusal {
    /// The workspace has the state of something else.
    #[error(
        "the workspace already has a state with a different lineage ({0}). Check the backend settings and the \
         Terraform workspace; to replace the state, run `plumb state accept-next-lineage` and adopt again"
    )]
    OtherLineage(String),
    /// Both copies were written to.
    #[error(
        "the state has changed both in the old backend (serial {old}) and in Plumbline (serial {here}). Stop writes to the \
         old backend, compare it with `plumb state pull`, and import the missing resources"
    )]
    Diverged {
        /// The serial in the old backend.
        old: i64,
        /// The serial of the head.
        here: i64,
    },
    /// The old backend has an earlier version than the one that was adopted.
    #[error(
        "the old backend has serial {old}, but serial {adopted} was adopted before. Check the backend settings, or restore \
         the newer version there"
    )]
    Older {
        /// The serial in the old backend.
        old: i64,
        /// The serial of the last adoption.
        adopted: i64,
    },
    /// Starting empty would lose track of resources.
    #[error("the workspace already has a state, so it cannot start empty. See `plumb state versions`")]
    HasState,
}

/// What decides an adoption about the state that a workspace has.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ExistingState<'a> {
    /// The lineage of the head.
    pub lineage: &'a str,
    /// The serial of the head.
    pub serial: i64,
    /// The serial with which this lineage was last adopted, or else first pushed. `None` if a run created it.
    pub adopted_serial: Option<i64>,
    /// Whether any version held resources, or may have: encrypted and uncounted versions count.
    pub held_resources: bool,
    /// Whether an admin has allowed the next write to change the lineage.
    pub accept_next_lineage: bool,
}

/// Decides an adoption. `existing` is `None` before the workspace's first state.
pub(crate) fn judge_adoption(
    existing: Option<ExistingState<'_>>,
    adoption: &Adoption,
) -> Result<AdoptionEffect, AdoptionRefusal> {
    let Some(existing) = existing else { return Ok(AdoptionEffect::Stored) };
    if adoption.source.is_none() {
        return if existing.held_resources {
            Err(AdoptionRefusal::HasState)
        } else {
            Ok(AdoptionEffect::Unchanged)
        };
    }
    if existing.lineage != adoption.tfstate.lineage {
        return if !existing.held_resources || existing.accept_next_lineage {
            Ok(AdoptionEffect::Stored)
        } else {
            Err(AdoptionRefusal::OtherLineage(existing.lineage.to_owned()))
        };
    }
    let (old, here) = (adoption.tfstate.serial, existing.serial);
    // Serials of two copies say nothing about each other once both were written to: compare each with the adoption.
    match existing.adopted_serial {
        Some(adopted) if old < adopted => Err(AdoptionRefusal::Older { old, adopted }),
        Some(adopted) if old > adopted && here == adopted => Ok(AdoptionEffect::Updated),
        Some(adopted) if old > adopted => Err(AdoptionRefusal::Diverged { old, here }),
        // The old state is a copy of this one, and it is unknown when it was taken.
        None if old > here => Err(AdoptionRefusal::Diverged { old, here }),
        _ if old == here => Ok(AdoptionEffect::Unchanged),
        _ => Ok(AdoptionEffect::Superseded),
    }
}

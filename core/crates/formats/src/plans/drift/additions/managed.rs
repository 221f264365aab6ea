//! The members that child resources manage, as digests: states and plans are compared without keeping their values.

use std::collections::{BTreeMap, HashSet};

use serde_json::Value;

use super::kinds::{KINDS, Kind, parent_id};
use super::members::texts;
use crate::digest::Sha256Digest;

/// One attribute of one cloud object.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Place(Sha256Digest);

impl Place {
    pub(super) fn new(kind: &Kind, id: &str) -> Self {
        let name = [kind.parents[0], kind.attribute, &parent_id(id)].join("\n");
        Self(Sha256Digest::of(name.as_bytes()))
    }

    pub(super) fn digest(self, key: &str) -> Sha256Digest {
        Sha256Digest::of_both(&self.0.0, key.as_bytes())
    }
}

/// What the resources of one state manage.
#[derive(Debug, Default)]
pub struct ManagedMembers {
    parents: HashSet<Place>,
    members: BTreeMap<Sha256Digest, Place>,
}

impl ManagedMembers {
    /// Whether [`Self::add`] reads resources of this type.
    pub fn reads(resource_type: &str) -> bool {
        KINDS.iter().any(|kind| {
            kind.parents.contains(&resource_type)
                || kind.children.iter().any(|child| child.0 == resource_type)
        })
    }

    /// Adds a managed resource.
    pub fn add(&mut self, resource_type: &str, attributes: &Value) {
        for kind in KINDS {
            let places =
                |attribute: &str| texts(&attributes[attribute]).into_iter().map(|id| Place::new(kind, &id));
            if kind.parents.contains(&resource_type) {
                self.parents.extend(places("id"));
            }
            for (_, parent, keys) in kind.children.iter().filter(|child| child.0 == resource_type) {
                for place in places(parent) {
                    self.members.extend(keys(attributes).iter().map(|key| (place.digest(key), place)));
                }
            }
        }
    }

    /// The number of parents and members, for limiting memory.
    pub fn size(&self) -> usize {
        self.parents.len() + self.members.len()
    }

    /// The members whose parent is in another state. The others must not explain a parent of the same name elsewhere.
    pub fn of_other_states(&self) -> Vec<Sha256Digest> {
        let foreign = self.members.iter().filter(|(_, place)| !self.parents.contains(place));
        foreign.map(|(digest, _)| *digest).collect()
    }

    pub(super) fn contains(&self, digest: &Sha256Digest) -> bool {
        self.members.contains_key(digest)
    }
}

//! The addresses in a state.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Read;

use super::scanner::Copied;
use super::walk::{InstanceName, ResourceName, Visitor, walk};
use super::{ADDRESSES_MAX, Unreadable};

/// The addresses of a state's resources.
pub type Addresses = BTreeSet<String>;

impl Visitor for Addresses {
    type Kept = ();

    fn instance(&mut self) {}

    fn resource(
        &mut self,
        name: &ResourceName,
        instances: Vec<(InstanceName, ())>,
    ) -> Result<(), Unreadable> {
        self.extend(instances.iter().map(|(instance, ())| name.address(instance)));
        if self.len() > ADDRESSES_MAX { Err(Unreadable::TooMany) } else { Ok(()) }
    }
}

/// All of them.
pub(in crate::state_backend::tfstates) fn addresses(source: impl Read) -> Result<Addresses, Unreadable> {
    let mut addresses = Addresses::new();
    walk(source, &mut addresses)?;
    Ok(addresses)
}

/// By address, the `id` attribute of the current object, if it has one. It may be sensitive: compare it, never show it.
pub(crate) type ObjectIds = BTreeMap<String, Option<String>>;

#[derive(Default)]
struct IdReader {
    all: ObjectIds,
    current: Option<String>,
}

impl Visitor for IdReader {
    type Kept = Option<String>;

    fn wants(&self, field: &str) -> bool {
        field == "attributes"
    }

    fn field(&mut self, _name: &str, value: &Copied<'_>) -> Result<(), Unreadable> {
        #[derive(serde::Deserialize)]
        struct Attributes {
            id: String,
        }
        if let Copied::Whole(json) = value {
            let id = serde_json::from_slice::<Attributes>(json).ok().map(|attributes| attributes.id);
            self.current = id.filter(|id| !id.is_empty());
        }
        Ok(())
    }

    fn instance(&mut self) -> Option<String> {
        self.current.take()
    }

    fn resource(
        &mut self,
        name: &ResourceName,
        instances: Vec<(InstanceName, Option<String>)>,
    ) -> Result<(), Unreadable> {
        let current = instances.into_iter().filter(|(instance, _)| instance.deposed.is_none());
        self.all.extend(current.map(|(instance, id)| (name.address(&instance), id)));
        if self.all.len() > ADDRESSES_MAX { Err(Unreadable::TooMany) } else { Ok(()) }
    }
}

pub(in crate::state_backend::tfstates) fn object_ids(source: impl Read) -> Result<ObjectIds, Unreadable> {
    let mut reader = IdReader::default();
    walk(source, &mut reader)?;
    Ok(reader.all)
}

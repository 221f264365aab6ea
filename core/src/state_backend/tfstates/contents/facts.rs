//! What a state says about itself, and whether that is what its writer announced.

use std::io::Read;
use std::ops::Range;

use super::Unreadable;
use super::walk::{Visitor, walk_into};
use crate::formats::states::Says;

/// What one pass through a state found.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(in crate::state_backend::tfstates) struct Contents {
    pub says: Says,
    /// The bytes of the serial.
    pub(in crate::state_backend::tfstates) serial_at: Option<Range<u64>>,
    /// Objects that the state manages: what data sources read does not count.
    pub(in crate::state_backend::tfstates) resource_count: u64,
    pub(in crate::state_backend::tfstates) is_object: bool,
}

/// Looks only at the top.
struct Top;

impl Visitor for Top {
    type Kept = ();

    fn instance(&mut self) {}
}

/// What a whole state says, without looking into its resources.
pub(in crate::state_backend::tfstates) fn read_facts(source: impl Read) -> Result<Contents, Unreadable> {
    let mut contents = Contents::default();
    walk_into(source, &mut Top, &mut contents)?;
    Ok(contents)
}

/// What the first bytes of a body show. Terraform writes what a state is judged by first, so a little is nearly always
/// enough; what has not come yet is not held against it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::state_backend::tfstates) struct Beginning {
    /// Why the body cannot be what was announced.
    pub(in crate::state_backend::tfstates) contradiction: Option<&'static str>,
    /// Encrypted by OpenTofu.
    pub(in crate::state_backend::tfstates) is_opaque: bool,
    /// Known only of a whole body.
    pub(in crate::state_backend::tfstates) resource_count: Option<i64>,
}

impl Beginning {
    /// Reads it, against what was announced.
    pub(in crate::state_backend::tfstates) fn read(
        bytes: &[u8],
        is_whole: bool,
        serial: i64,
        lineage: &str,
    ) -> Self {
        let mut contents = Contents::default();
        let walked = walk_into(bytes, &mut Top, &mut contents);
        let says = &contents.says;
        let is_broken = !contents.is_object || (is_whole && walked.is_err());
        let is_counted = is_whole && walked.is_ok() && !says.is_opaque;
        Self {
            contradiction: if is_broken {
                Some("the body is not a JSON object")
            } else {
                says.contradicts(is_whole, serial, lineage)
            },
            is_opaque: says.is_opaque,
            resource_count: if is_counted { i64::try_from(contents.resource_count).ok() } else { None },
        }
    }
}

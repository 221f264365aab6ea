//! Released functions that forward to their successors. Nothing else in this workspace calls them.

use super::payloads::read_with_id;
use super::{MalformedPayload, Payload, RawDelivery};

/// Reads a delivery whose signature has been verified.
pub fn read(delivery: &RawDelivery<'_>) -> Result<Payload, MalformedPayload> {
    read_with_id(delivery).map(|(payload, _)| payload)
}

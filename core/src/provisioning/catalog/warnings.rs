//! What a tenant should know before an order.

use super::{RolloutState, ServiceView};
use crate::formats::notices::{Notice, ROLLOUT_HALTED};

const HALTED: &str =
    "Upgrades of this service are halted after a failure. A new instance still gets that version.";

pub fn of_order(service: &ServiceView) -> Option<Notice> {
    (service.rollout.state == RolloutState::Halted).then(|| Notice::warning(ROLLOUT_HALTED, HALTED))
}

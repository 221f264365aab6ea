//! How the gates apply to one attempt on a catalog instance, for a chart and a module alike.

use serde::{Deserialize, Serialize};

use super::{GateMode, GateModes};
use crate::formats::protocol::AcceptedFindings;

#[derive(Default, Serialize, Deserialize)]
pub(crate) struct InstanceTerms {
    /// The findings that the catalog accepts, as pairs of a rule and a resource.
    pub(crate) accepted: Vec<(String, String)>,
    /// Whether it installs what the instance already had. No gate may prolong an outage.
    pub(crate) is_repair: bool,
}

impl InstanceTerms {
    pub(crate) fn modes(&self, modes: GateModes) -> GateModes {
        let mode = |mode| if self.is_repair && mode == GateMode::Enforce { GateMode::Warn } else { mode };
        GateModes { scan: mode(modes.scan), policy: mode(modes.policy), budget: mode(modes.budget) }
    }

    pub(crate) fn baseline(self) -> Option<AcceptedFindings> {
        let reason = "accepted in the catalog".to_owned();
        (!self.accepted.is_empty()).then_some(AcceptedFindings { reason, findings: self.accepted })
    }
}

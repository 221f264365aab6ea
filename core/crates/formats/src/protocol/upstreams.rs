//! Asks whether the states that a plan read from other backends have been adopted.

use serde::{Deserialize, Serialize};

/// `POST /executor/v1/adopted-upstreams`.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct UpstreamLocations {
    /// In the form in which an adoption records its source.
    pub locations: Vec<String>,
}

/// The response: the locations that another workspace of the business unit was adopted from.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct AdoptedUpstreams {
    /// One per location and workspace.
    pub items: Vec<AdoptedUpstream>,
}

/// A workspace whose old state a plan read.
#[derive(Debug, Serialize, Deserialize)]
pub struct AdoptedUpstream {
    /// The location, as it was requested.
    pub location: String,
    /// The name of the workspace.
    pub workspace: String,
    /// False only if its outputs are known to be those that it was adopted with.
    pub is_outdated: bool,
}

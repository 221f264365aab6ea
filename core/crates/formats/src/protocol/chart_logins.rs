//! Logins for the repositories that a release's chart comes from: asked for when the plan knows them.

use serde::{Deserialize, Serialize};

/// `POST /executor/v1/chart-logins`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ChartLoginsRequest {
    /// Addresses as the repository names them: `https://…`, `http://…` or `oci://…`.
    pub repositories: Vec<String>,
}

/// The answer: those repositories that the unit has a login for.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChartLogins {
    /// One for each of them.
    pub logins: Vec<ChartLogin>,
}

/// A login for one repository of charts.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChartLogin {
    /// The address, as it was asked for.
    pub repository: String,
    /// Who signs in.
    pub username: String,
    /// With what.
    pub password: String,
}

impl std::fmt::Debug for ChartLogin {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ChartLogin").field("repository", &self.repository).finish_non_exhaustive()
    }
}

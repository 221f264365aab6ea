//! What `helm history` tells: which revision is live, which one an upgrade starts from, and what was left in the middle.

use std::collections::BTreeMap;

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};

use crate::text::words;

/// How the description of an executor's revision begins.
const OURS: &str = "Applied by Plumbline";

words! {
    /// Where a revision stands, in Helm's words.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum RevisionStatus {
        /// Live.
        Deployed => "deployed",
        /// Was live, until a later one.
        Superseded => "superseded",
        /// Did not work; some of its objects may be there.
        Failed => "failed",
        /// Removed, but remembered.
        Uninstalled => "uninstalled",
        /// In the middle of its removal, or left there.
        Uninstalling => "uninstalling",
        /// In the middle of the first installation, or left there.
        PendingInstall => "pending-install",
        /// In the middle of an upgrade, or left there.
        PendingUpgrade => "pending-upgrade",
        /// In the middle of going back, or left there.
        PendingRollback => "pending-rollback",
        /// Helm does not know, or it is a word that we do not.
        #[serde(other)]
        Unknown => "unknown",
    }
}

impl RevisionStatus {
    /// Whether a `helm` is at work, or was killed at work: every other one refuses to begin.
    pub fn is_pending(self) -> bool {
        matches!(
            self,
            Self::PendingInstall | Self::PendingUpgrade | Self::PendingRollback | Self::Uninstalling
        )
    }
}

/// One revision of a release.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Revision {
    /// From 1.
    pub revision: u32,
    /// When that was written.
    pub updated: DateTime<Utc>,
    /// Where it stands.
    pub status: RevisionStatus,
    /// Name and version of its chart, joined by a dash.
    pub chart: String,
}

impl std::fmt::Display for Revision {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "revision {} ({}, {})", self.revision, self.chart, self.status.as_str())
    }
}

/// The history could not be read.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("cannot parse the Helm release history: {0}")]
pub struct HistoryUnreadable(String);

/// Every revision that Helm remembers, the oldest first. Empty for a release that is not there.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct History {
    revisions: Vec<Revision>,
    descriptions: BTreeMap<u32, String>,
}

impl History {
    /// Reads the output of [`super::Helm::history`].
    pub fn parse(json: &[u8]) -> Result<Self, HistoryUnreadable> {
        #[derive(Deserialize)]
        struct Entry {
            #[serde(flatten)]
            revision: Revision,
            #[serde(default)]
            description: String,
        }
        let mut entries: Vec<Entry> =
            serde_json::from_slice(json).map_err(|error| HistoryUnreadable(error.to_string()))?;
        entries.sort_by_key(|entry| entry.revision.revision);
        let descriptions =
            entries.iter().map(|entry| (entry.revision.revision, entry.description.clone())).collect();
        Ok(Self { revisions: entries.into_iter().map(|entry| entry.revision).collect(), descriptions })
    }

    /// The description of [`Self::base`].
    pub fn base_description(&self) -> Option<&str> {
        self.descriptions.get(&self.base()?.revision).map(String::as_str)
    }

    /// Whether Plumbline supplied the values of [`Self::base`], or of the revision that it was rolled back to.
    pub fn is_base_ours(&self) -> bool {
        let described = std::iter::successors(self.base_description(), |description| {
            let restored: u32 = description.strip_prefix("Rollback to ")?.parse().ok()?;
            self.descriptions.get(&restored).map(String::as_str)
        });
        described.take(self.revisions.len()).any(|description| description.starts_with(OURS))
    }

    /// The newest revision that Plumbline deployed, even if a rollback or upgrade from elsewhere has followed it.
    pub fn last_of_ours(&self) -> Option<&Revision> {
        let (number, _) = self.descriptions.iter().rfind(|(_, description)| description.starts_with(OURS))?;
        self.revisions.iter().find(|one| one.revision == *number)
    }

    /// The newest revision. `None` if nothing is installed, also if Helm remembers what was.
    pub fn latest(&self) -> Option<&Revision> {
        self.revisions.last().filter(|latest| latest.status != RevisionStatus::Uninstalled)
    }

    /// The revision whose objects Helm compares with new ones: the one that is deployed, else the newest.
    pub fn base(&self) -> Option<&Revision> {
        let latest = self.latest()?;
        let deployed =
            self.revisions.iter().rev().find(|revision| revision.status == RevisionStatus::Deployed);
        Some(deployed.unwrap_or(latest))
    }

    /// The revisions that the last command may have touched: a failed upgrade, its rollback, and the deployed one.
    pub fn recent(&self) -> Vec<&Revision> {
        let mut recent: Vec<&Revision> = self.revisions.iter().rev().take(2).collect();
        let older_base = self.base().filter(|base| !recent.contains(base));
        recent.extend(older_base);
        recent
    }

    /// The revision to go back to before anything else, if the last `helm` was killed. That is the last one that was
    /// whole; else the newest itself, which is then given once more: what it made is never removed for it.
    pub fn recovery(&self) -> Option<u32> {
        let latest = self.latest().filter(|latest| latest.status.is_pending())?;
        if latest.status == RevisionStatus::Uninstalling {
            // An uninstall adds no revision. Returning to a superseded one would delete the claims added since.
            return self.base().map(|base| base.revision);
        }
        let was_whole = |revision: &&Revision| {
            matches!(revision.status, RevisionStatus::Deployed | RevisionStatus::Superseded)
        };
        Some(self.revisions.iter().rev().find(was_whole).unwrap_or(latest).revision)
    }
}

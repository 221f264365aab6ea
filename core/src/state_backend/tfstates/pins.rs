//! Whether the external state that a run found is its workspace's state.
//!
//! A renamed directory or a mistyped key leads to an empty backend, from which Terraform would create everything again.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};

use crate::formats::protocol::external::StateContent;
use crate::formats::states::locations::BackendLocation;

/// The external state that a workspace's runs must find.
#[derive(Clone, Debug)]
pub(crate) struct Pin {
    /// `None`: an admin has declared a new stack, and no run has reported its backend yet.
    pub(crate) location: Option<BackendLocation>,
    /// `None` until the state holds something.
    pub(crate) lineage: Option<String>,
    /// `None` while the copy may be behind an apply or a move.
    pub(crate) confirmed_at: Option<DateTime<Utc>>,
}

/// The external state that a run found.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Found {
    pub(crate) location: BackendLocation,
    /// Lineage and serial. `None` if the backend has no state.
    pub(crate) version: Option<(String, i64)>,
    pub(crate) is_empty: bool,
    pub(crate) content: Option<StateContent>,
}

impl Found {
    pub(crate) fn base(&self) -> Option<(&str, i64)> {
        self.version.as_ref().map(|(lineage, serial)| (lineage.as_str(), *serial))
    }

    /// The lineage to pin. That of an empty state proves nothing: `init` may have just created it.
    pub(crate) fn lineage_to_pin(&self) -> Option<&str> {
        self.base().filter(|_| !self.is_empty).map(|(lineage, _)| lineage)
    }

    /// Whether another workspace with this location and lineage has the same state. Two servers can have buckets of one name.
    pub(crate) fn is_at(&self, location: &BackendLocation, lineage: Option<&str>) -> bool {
        self.location.is_same(location)
            && self.base().zip(lineage).map_or(location.is_absolute(), |((own, _), other)| own == other)
    }

    pub(crate) fn is_same(&self, other: &Self) -> bool {
        self.location.is_same(&other.location)
            && self.version == other.version
            && self.content.zip(other.content).is_none_or(|(one, other)| one.sha256 == other.sha256)
    }
}

impl std::fmt::Display for Found {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.base() {
            Some((lineage, serial)) => write!(f, "serial {serial} of lineage {lineage} in {}", self.location),
            None => write!(f, "no state in {}", self.location),
        }
    }
}

/// Why `found` must not be applied to until an admin accepts it. `None` if it matches, or if it may become the first pin.
pub(crate) fn mismatch(pin: Option<&Pin>, found: &Found) -> Option<String> {
    let at = &found.location;
    let again = "so an apply would create every resource";
    let Some(pin) = pin else {
        return found.is_empty.then(|| format!("the backend {at} has no state, {again}"));
    };
    if let Some(pinned) = pin.location.as_ref().filter(|pinned| !pinned.is_same(at)) {
        let empty =
            if found.is_empty { format!(", which has no state, {again} again") } else { String::new() };
        return Some(format!("the backend has changed from {pinned} to {at}{empty}"));
    }
    let pinned = pin.lineage.as_deref()?;
    match found.base() {
        Some((lineage, _)) if lineage == pinned => None,
        Some((lineage, _)) if !found.is_empty => {
            Some(format!("the state in {at} was replaced: its lineage is {lineage}, not {pinned}"))
        }
        _ => Some(format!("the state has disappeared from {at}, {again} again")),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn s3(key: &str) -> BackendLocation {
        BackendLocation::new("s3", json!({ "key": key }).as_object().unwrap(), None)
    }

    #[test]
    fn only_the_pinned_state_or_an_accepted_start_passes() {
        let pin = |key: Option<&str>, lineage: Option<&str>| {
            Some(Pin { location: key.map(s3), lineage: lineage.map(str::to_owned), confirmed_at: None })
        };
        let (pinned, accepted_empty) = (pin(Some("a"), Some("one")), pin(Some("a"), None));
        let declared_new = pin(None, None);
        for (pin, key, lineage, is_empty, expected) in [
            (&None, "a", Some("one"), false, None),
            (&None, "a", None, true, Some("has no state")),
            (&None, "a", Some("created by init"), true, Some("has no state")),
            (&declared_new, "a", None, true, None),
            (&accepted_empty, "a", None, true, None),
            (&accepted_empty, "a", Some("one"), false, None),
            (&accepted_empty, "b", None, true, Some("has changed")),
            (&pinned, "a", Some("one"), false, None),
            // After a destroy.
            (&pinned, "a", Some("one"), true, None),
            (&pinned, "b", Some("one"), false, Some("from s3 (key=a) to s3 (key=b)")),
            (&pinned, "b", None, true, Some("create every resource again")),
            (&pinned, "a", None, true, Some("has disappeared")),
            (&pinned, "a", Some("created by init"), true, Some("has disappeared")),
            (&pinned, "a", Some("two"), false, Some("was replaced")),
        ] {
            let found = Found {
                location: s3(key),
                version: lineage.map(|name| (name.into(), 1)),
                is_empty,
                content: None,
            };
            match (mismatch(pin.as_ref(), &found), expected) {
                (None, None) => {}
                (Some(why), Some(words)) => assert!(why.contains(words), "{why}"),
                (why, _) => panic!("{pin:?} and {found}: {why:?}"),
            }
        }
    }
}

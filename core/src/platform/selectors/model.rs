//! A selector, and the facts of a workspace that it is matched against.

use std::collections::BTreeMap;
use std::fmt;

use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize};
use utoipa::ToSchema;

use crate::formats::ids::{BusinessUnitId, WorkspaceId};
use crate::formats::notices::{Notice, as_texts};

/// The glob that matches every workspace.
const EVERY_NAME: &str = "*";

/// Selects the workspaces that match every given key. At least one key is required: `{"names": ["*"]}` selects all
/// workspaces.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Selector {
    /// Workspace names, of which one must match. `*` matches any characters.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub names: Vec<String>,
    /// Environments, of which one must match. A guessed environment matches none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub environments: Vec<String>,
    /// Tags, all of which must match. Keys are not case-sensitive.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty", deserialize_with = "lowercase_keys")]
    pub tags: BTreeMap<String, String>,
}

/// What a selector sees of a workspace.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Subject {
    /// The part of the name that an admin controls. A `*` stands for a part that a pull request's author chose.
    pub name: String,
    pub environment: String,
    /// No admin has confirmed the environment.
    pub is_environment_guessed: bool,
    pub tags: BTreeMap<String, String>,
}

/// A stored workspace.
#[derive(Clone, Debug)]
pub struct Candidate {
    pub id: WorkspaceId,
    pub business_unit_id: BusinessUnitId,
    /// The name that users see.
    pub name: String,
    pub subject: Subject,
}

/// The workspaces that a selector matches now.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = SelectorCoverage)]
pub struct Coverage {
    /// Number of matching workspaces.
    pub workspace_count: usize,
    /// Names of the first five, as `name@environment` if workspaces share the name.
    pub examples: Vec<String>,
    /// Reasons why the selector may not cover what was intended.
    #[serde(serialize_with = "as_texts")]
    #[schema(value_type = Vec<String>)]
    pub warnings: Vec<Notice>,
}

impl Selector {
    /// The selector of every workspace.
    pub fn all() -> Self {
        Self { names: vec![EVERY_NAME.into()], ..Self::default() }
    }
}

impl fmt::Display for Selector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if *self == Self::all() {
            return f.write_str("all workspaces");
        }
        let lists = [("name", &self.names), ("environment", &self.environments)];
        let lists = lists.into_iter().filter(|(_, values)| !values.is_empty());
        let lists = lists.map(|(key, values)| format!("{key} {}", values.join(" or ")));
        let tags = self.tags.iter().map(|(key, value)| format!("tag {key}={value}"));
        f.write_str(&Vec::from_iter(lists.chain(tags)).join(", "))
    }
}

/// Workspaces store their tag keys in lower case.
fn lowercase_keys<'de, D: Deserializer<'de>>(deserializer: D) -> Result<BTreeMap<String, String>, D::Error> {
    let mut tags = BTreeMap::new();
    for (mut key, value) in BTreeMap::<String, String>::deserialize(deserializer)? {
        key.make_ascii_lowercase();
        if tags.insert(key, value).is_some() {
            return Err(D::Error::custom("two keys differ only in case"));
        }
    }
    Ok(tags)
}

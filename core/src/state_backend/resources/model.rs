//! Resources as plain data, and what can be asked about them.

use std::collections::BTreeMap;

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};

use crate::formats::ids::{ResourceId, StateVersionId, WorkspaceId};

/// A resource in the latest indexed state of a workspace.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ResourceView {
    /// ID of the index entry. It is stable while the address remains in the state.
    pub id: ResourceId,
    /// Workspace whose state contains the resource.
    pub workspace_id: WorkspaceId,
    /// Workspace name.
    pub workspace_name: String,
    /// Terraform resource address.
    pub address: String,
    /// `managed` or `data`.
    pub mode: String,
    /// Resource type, such as `aws_instance`.
    #[serde(rename = "type")]
    pub kind: String,
    /// Resource name within its module.
    pub name: String,
    /// Module address. Absent for the root module.
    pub module: Option<String>,
    /// Provider source address, such as `registry.terraform.io/hashicorp/aws`.
    pub provider: String,
    /// Instance key from `count` or `for_each`.
    pub index_key: Option<String>,
    /// The resource's `id` attribute, assigned by the provider.
    pub resource_id: Option<String>,
    /// The resource's `arn` attribute.
    pub arn: Option<String>,
    /// Other identifying attributes: `name`, `bucket` and `tags.Name`.
    pub names: BTreeMap<String, String>,
    /// State version that was indexed.
    pub state_version_id: StateVersionId,
    /// Time at which the state was indexed.
    pub indexed_at: DateTime<Utc>,
}

/// A resource in the latest indexed state of a workspace, with its status.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ListedResource {
    /// The resource.
    #[serde(flatten)]
    pub resource: ResourceView,
    /// Whether the instance is tainted, so that the next apply replaces it. Null if the index did not record it.
    pub tainted: Option<bool>,
}

/// What to look for.
#[derive(Clone, Debug, Default)]
pub struct Search {
    /// Words in lower case that must all be there, with nothing that LIKE takes for itself.
    pub(super) patterns: Vec<String>,
    pub(super) kind: Option<String>,
    pub(super) provider: Option<String>,
    pub(super) workspace_id: Option<WorkspaceId>,
    pub(super) address: Option<String>,
}

/// What is wrong with a search.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BadSearch {
    /// Too long, or no text that the database holds.
    #[error("{0} must be at most 200 characters, without NUL characters")]
    Text(&'static str),
    /// Too many words.
    #[error("q must have at most 8 words")]
    Words,
}

const TEXT_LENGTH_MAX: usize = 200;
const WORDS_MAX: usize = 8;

impl Search {
    /// Reads a search as people write it: words in any order, parts of words too.
    pub fn new(
        q: Option<&str>,
        kind: Option<String>,
        provider: Option<String>,
        workspace_id: Option<WorkspaceId>,
    ) -> Result<Self, BadSearch> {
        for (field, text) in [("q", q), ("type", kind.as_deref()), ("provider", provider.as_deref())] {
            if text.is_some_and(|text| text.chars().count() > TEXT_LENGTH_MAX || text.contains('\0')) {
                return Err(BadSearch::Text(field));
            }
        }
        let patterns: Vec<String> =
            q.unwrap_or_default().split_whitespace().map(|word| pattern(&word.to_lowercase())).collect();
        if patterns.len() > WORDS_MAX {
            return Err(BadSearch::Words);
        }
        Ok(Self { patterns, kind, provider, workspace_id, address: None })
    }

    /// Limits the search to one address.
    pub fn at(self, address: Option<String>) -> Self {
        // The index stores addresses without NUL.
        Self { address: address.map(|address| address.replace('\0', "")), ..self }
    }
}

fn pattern(word: &str) -> String {
    let mut pattern = String::from("%");
    for char in word.chars() {
        if matches!(char, '%' | '_' | '\\') {
            pattern.push('\\');
        }
        pattern.push(char);
    }
    pattern.push('%');
    pattern
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_search_takes_every_character_as_it_is() {
        let search = Search::new(Some(" A_b  50%\\x "), None, None, None).unwrap();
        assert_eq!(search.patterns, [r"%a\_b%", r"%50\%\\x%"]);
        assert!(Search::new(None, None, None, None).unwrap().patterns.is_empty());
    }

    #[test]
    fn a_search_is_bounded() {
        assert_eq!(Search::new(Some("a\0"), None, None, None).unwrap_err(), BadSearch::Text("q"));
        let long = "x".repeat(201);
        assert_eq!(Search::new(None, Some(long), None, None).unwrap_err(), BadSearch::Text("type"));
        assert_eq!(Search::new(Some("a b c d e f g h i"), None, None, None).unwrap_err(), BadSearch::Words);
    }
}

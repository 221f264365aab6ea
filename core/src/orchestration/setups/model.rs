//! The objects that setup files manage.

use chrono::{DateTime, Utc};
use serde::Serialize;
use serde_json::Value;
use uuid::Uuid;

/// What a setup file last applied to one object. It has no `Debug`, because `fields` has digests of secrets.
#[derive(Clone, PartialEq, Eq)]
pub struct Record {
    /// Changes with every write.
    pub id: Uuid,
    pub file: String,
    /// Such as `teams` or `workspaces.variables`.
    pub section: String,
    /// Empty at the top level of the file.
    pub parent_id: String,
    /// Identifies the object within its section and parent.
    pub name: String,
    pub label: String,
    /// `None` between the creation and its response. Empty for settings that are part of their parent.
    pub object_id: Option<String>,
    /// With IDs in place of names. Null if they cannot be decrypted.
    pub fields: Value,
}

/// An object that a setup file manages.
#[derive(Debug, Serialize, utoipa::ToSchema)]
pub struct ManagedObject {
    #[serde(skip)]
    pub(super) record_id: Uuid,
    /// The object's ID, or the name of an integration.
    pub object_id: String,
    /// Its kind and name, such as `variable size of app@prod`.
    pub object: String,
    /// Its section in the file, such as `teams` or `workspaces.variables`.
    pub section: String,
    /// The `name` of the setup file, or `default`.
    pub file: String,
    /// When the file last changed the object, or began to manage it.
    pub applied_at: DateTime<Utc>,
}

/// A user or API key that has edited an object, and the time of the latest edit.
pub struct Editor {
    pub name: String,
    pub edited_at: DateTime<Utc>,
}

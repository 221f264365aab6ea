//! References between entries: names in the file, and mostly IDs in the API.

use std::collections::HashMap;

use serde_json::{Value, json};

use super::entry::{Entry, each_mut, pairs, text};
use super::kinds::has;

/// Fields with another name in the file than in the API.
const RENAMED: [(&str, &str); 5] = [
    ("api_credential", "api_credential_id"),
    ("cluster", "cluster_id"),
    ("variable_sets", "variable_set_ids"),
    ("workspace", "workspace_id"),
    ("workspaces", "workspace_ids"),
];

/// The names and IDs of stored objects, by section.
#[derive(Default)]
pub(super) struct Names {
    ids: HashMap<(&'static str, String), String>,
    /// By ID, and by the name before a rename.
    names: HashMap<(&'static str, String), String>,
}

impl Names {
    pub(super) fn insert(&mut self, section: &'static str, name: &str, id: &str) {
        self.ids.insert((section, name.to_owned()), id.to_owned());
        self.alias(section, id, name);
    }

    pub(super) fn alias(&mut self, section: &'static str, alias: &str, name: &str) {
        self.names.insert((section, alias.to_owned()), name.to_owned());
    }

    pub(super) fn id(&self, section: &'static str, name: &str) -> Option<&str> {
        self.ids.get(&(section, name.to_owned())).map(String::as_str)
    }

    /// Replaces IDs with names. The ID of an object that the caller cannot list stays.
    pub(super) fn name_all(&self, fields: &mut Value) {
        visit(fields, &mut |_, section, reference| {
            if let Some(name) = self.names.get(&(section, reference.clone())) {
                reference.clone_from(name);
            }
        });
    }

    /// Replaces names with IDs, which survive a rename.
    pub(super) fn identify_all(&self, fields: &mut Value) {
        visit(fields, &mut |_, section, reference| {
            if let Some(id) = self.id(section, reference) {
                id.clone_into(reference);
            }
        });
    }

    /// Empty at the top level, and if the parent does not exist yet.
    pub(super) fn parent_id(&self, entry: &Entry) -> &str {
        self.id(entry.kind.parent, &entry.parent).unwrap_or_default()
    }

    /// The fields as the API takes them.
    pub(super) fn request(&self, mut fields: Value) -> Value {
        visit(&mut fields, &mut |field, section, reference| {
            let takes_id = in_api(field) != field || has("depends_on users", field);
            if let Some(id) = self.id(section, reference).filter(|_| takes_id) {
                id.clone_into(reference);
            }
        });
        rename(&fields)
    }
}

pub(super) fn in_api(field: &str) -> &str {
    RENAMED.iter().find(|pair| pair.0 == field).map_or(field, |pair| pair.1)
}

pub(super) fn in_file(field: &str) -> &str {
    RENAMED.iter().find(|pair| pair.1 == field).map_or(field, |pair| pair.0)
}

/// The section that a field refers to.
pub(super) fn target(field: &str) -> Option<&'static str> {
    Some(match field {
        "api_credential" => "git_credentials",
        "state_aws_account_id" => "aws_accounts",
        "azure_subscription_id" => "azure_subscriptions",
        "gcp_project_id" => "gcp_projects",
        "cluster" => "clusters",
        "pool" => "pools",
        "variable_sets" => "variable_sets",
        "workspace" | "workspaces" | "depends_on" => "workspaces",
        "team" | "teams" => "teams",
        "user" | "users" | "members" => "users",
        _ => return None,
    })
}

/// Calls `each` with the field, the section and the text of every reference.
pub(super) fn visit(fields: &mut Value, each: &mut dyn FnMut(&str, &'static str, &mut String)) {
    for (field, value) in fields.as_object_mut().into_iter().flatten() {
        let Some(section) = target(field) else { continue };
        for one in each_mut(value) {
            match one {
                Value::String(reference) => each(field, section, reference),
                // The `workspace` of a directory rule is a template.
                nested => visit(nested, each),
            }
        }
    }
}

/// `NAME@ENVIRONMENT` by workspace name, or `None` if several workspaces have the name.
pub(super) fn short_names(entries: &[Entry]) -> HashMap<String, Option<String>> {
    let mut names: HashMap<String, Option<String>> = HashMap::new();
    for entry in entries.iter().filter(|entry| entry.kind.noun == "workspace") {
        let slot = names.entry(text(&entry.fields["name"]).to_owned());
        slot.and_modify(|full| *full = None).or_insert_with(|| Some(entry.name.clone()));
    }
    names
}

fn rename(fields: &Value) -> Value {
    let mut renamed = json!({});
    for (name, value) in pairs(fields) {
        if name == "workspace" && value.is_object() {
            renamed[name] = rename(value);
        } else {
            renamed[in_api(name)] = value.clone();
        }
    }
    renamed
}

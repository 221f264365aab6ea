//! The kinds of object in a setup file, with their routes.

use std::sync::LazyLock;

use plumbline_core::platform::config::{INTEGRATIONS, Integration};
use serde_json::Value;

use super::schema;

/// In the order of creation. A kind refers only to earlier kinds, and protections precede what grants access.
pub(super) static KINDS: LazyLock<Vec<Kind>> = LazyLock::new(|| {
    let api: Value = serde_json::from_str(crate::openapi::document_text()).expect("the document is JSON");
    let integrations = INTEGRATIONS.iter().map(|integration| {
        let path: &'static str = format!("/integrations/{}", integration.name).leak();
        Kind {
            parent: "integrations",
            integration: Some(*integration),
            ..kind(integration.name, "integration", "", path, "")
        }
    });
    let mut kinds =
        Vec::from_iter(credentials().into_iter().chain(integrations).chain(workspaces()).chain(rules()));
    for (rank, kind) in kinds.iter_mut().enumerate() {
        let item = &api["paths"][format!("/api/v1{}", kind.item)];
        kind.rank = rank;
        kind.update = ["PUT", "PATCH"].into_iter().find(|method| item.get(method.to_lowercase()).is_some());
        kind.schema = schema::of_kind(&api, kind);
    }
    kinds
});

/// Lists of fields are separated by spaces.
#[derive(Default)]
pub(super) struct Kind {
    /// Its key in the file.
    pub(super) section: &'static str,
    /// The top-level section that it is nested in, or empty.
    pub(super) parent: &'static str,
    pub(super) noun: &'static str,
    /// The route that lists and creates. Empty for settings, which always exist.
    pub(super) collection: &'static str,
    /// The route that updates and deletes.
    pub(super) item: &'static str,
    /// The fields that identify an entry within its parent.
    pub(super) identity: &'static str,
    /// Defaults other than null, false and empty collections, as JSON.
    pub(super) defaults: &'static str,
    /// Fields whose default the server derives. If omitted, they keep their value.
    pub(super) derived: &'static str,
    /// Fields that only the creation uses.
    pub(super) initial: &'static str,
    /// Request fields that the file does not have.
    pub(super) without: &'static str,
    /// `field=word` for each field that the CLI and version 2 call differently.
    pub(super) words: &'static str,
    pub(super) integration: Option<&'static Integration>,
    pub(super) rank: usize,
    /// The method that updates. Without one, a changed entry is replaced.
    pub(super) update: Option<&'static str>,
    /// The JSON schema of an entry's own fields.
    pub(super) schema: Value,
}

impl Kind {
    pub(super) fn is_settings(&self) -> bool {
        self.collection.is_empty()
    }

    /// Its top-level section.
    pub(super) fn root(&self) -> &'static str {
        if self.parent.is_empty() { self.section } else { self.parent }
    }

    /// Identifies it in stored records, such as `workspaces.variables`.
    pub(super) fn key(&self) -> String {
        if self.parent.is_empty() {
            self.section.to_owned()
        } else {
            format!("{}.{}", self.parent, self.section)
        }
    }

    /// Whether its objects let a user or a rule act on workspaces.
    pub(super) fn gives_access(&self) -> bool {
        has("grants auto_apply_rules drift_repair_rules", self.section)
    }

    /// The key of a field in version 2.
    pub(super) fn word<'a>(&'a self, field: &'a str) -> &'a str {
        self.field(field)["x-word"].as_str().unwrap_or(field)
    }

    pub(super) fn field(&self, name: &str) -> &Value {
        &self.schema["properties"][name]
    }

    pub(super) fn is_renamable(&self) -> bool {
        self.parent.is_empty() && has(self.identity, "name")
    }
}

pub(super) fn has(list: &str, field: &str) -> bool {
    list.split_whitespace().any(|one| one == field)
}

/// The kinds nested in a top-level section, or the top-level kinds for an empty name.
pub(super) fn children(parent: &str) -> Vec<&'static Kind> {
    KINDS.iter().filter(|kind| kind.parent == parent).collect()
}

/// Whether the route updates or deletes an entry. Unlike [`KINDS`], this does not parse the OpenAPI document.
pub(super) fn is_item(route: &str) -> bool {
    route.starts_with("/integrations/")
        || [credentials(), workspaces(), rules()].iter().flatten().any(|kind| kind.item == route)
}

/// Fills the parameters of a route from the right.
pub(super) fn path(route: &str, ids: &[&str]) -> String {
    let mut ids = ids.iter().rev().copied();
    let mut parts = Vec::from_iter(route.split('/'));
    for part in parts.iter_mut().rev().filter(|part| part.starts_with('{')) {
        *part = ids.next().unwrap_or_default();
    }
    parts.join("/")
}

fn kind(
    section: &'static str,
    noun: &'static str,
    collection: &'static str,
    item: &'static str,
    identity: &'static str,
) -> Kind {
    Kind { section, noun, collection, item, identity, defaults: "{}", ..Kind::default() }
}

fn variables(parent: &'static str, collection: &'static str, item: &'static str) -> Kind {
    Kind {
        parent,
        defaults: r#"{"category": "terraform", "description": ""}"#,
        without: "is_secret",
        words: "is_hcl=hcl",
        ..kind("variables", "variable", collection, item, "category key")
    }
}

fn credentials() -> Vec<Kind> {
    vec![
        Kind {
            defaults: r#"{"path_prefix": ""}"#,
            derived: "username api_url host_keys installation_id",
            ..kind("git_credentials", "Git credential", "/git-credentials", "/git-credentials/{id}", "name")
        },
        Kind {
            derived: "default_region state_bucket_region session_duration_seconds",
            ..kind("aws_accounts", "AWS account", "/aws-accounts", "/aws-accounts/{id}", "account_id")
        },
        Kind {
            derived: "default_location",
            ..kind(
                "azure_subscriptions",
                "Azure subscription",
                "/azure-subscriptions",
                "/azure-subscriptions/{id}",
                "subscription_id",
            )
        },
        Kind {
            derived: "default_region client_email",
            ..kind("gcp_projects", "GCP project", "/gcp-projects", "/gcp-projects/{id}", "project_id")
        },
        Kind {
            derived: "default_namespace",
            without: "server_url",
            ..kind("clusters", "cluster", "/clusters", "/clusters/{id}", "name")
        },
    ]
}

fn workspaces() -> Vec<Kind> {
    vec![
        Kind { without: "with_token", ..kind("pools", "agent pool", "/pools", "/pools/{id}", "name") },
        variables("", "/variables", "/variables/{id}"),
        Kind {
            defaults: r#"{"priority": 0, "description": ""}"#,
            ..kind("variable_sets", "variable set", "/variable-sets", "/variable-sets/{id}", "name")
        },
        variables(
            "variable_sets",
            "/variable-sets/{id}/variables",
            "/variable-sets/{id}/variables/{variable_id}",
        ),
        Kind {
            defaults: r#"{"kind": "terraform", "aws_account_id": "global", "region": "global", "repo_ref": "main",
                "tf_working_dir": ".", "tool": "terraform", "state_writes": "runs_only", "state_backend": "automatic",
                "state_mode": "managed", "build_command": "", "terragrunt_version": ""}"#,
            without: "confirm_access set_tags remove_tags",
            words: "tf_working_dir=dir repo_ref=branch webhook_enabled=git_enabled executor_profile=profile",
            ..kind("workspaces", "workspace", "/workspaces", "/workspaces/{id}", "name environment")
        },
        variables("workspaces", "/workspaces/{id}/variables", "/workspaces/{id}/variables/{variable_id}"),
        Kind {
            parent: "workspaces",
            defaults: r#"{"apply_mode": "after_merge"}"#,
            without: "webhook_enabled",
            ..kind("git", "repository settings", "", "/workspaces/{id}/git", "")
        },
        Kind {
            parent: "workspaces",
            ..kind("state_consumers", "state consumers", "", "/workspaces/{id}/state-consumers", "")
        },
        Kind {
            parent: "workspaces",
            defaults: r#"{"enabled": true, "time_zone": "UTC"}"#,
            words: "command=run time_zone=zone",
            ..kind("schedules", "schedule", "/workspaces/{id}/schedules", "/schedules/{id}", "name")
        },
    ]
}

fn rules() -> Vec<Kind> {
    vec![
        Kind {
            defaults: r#"{"enabled": true, "description": "", "tests_rego": "", "severity": "block"}"#,
            ..kind("policies", "policy", "/policies", "/policies/{id}", "name")
        },
        Kind {
            defaults: r#"{"description": ""}"#,
            without: "add_members add_groups remove_groups",
            ..kind("teams", "team", "/teams", "/teams/{id}", "name")
        },
        Kind {
            defaults: r#"{"approvers_min": 1}"#,
            without: "approvers confirm_windows",
            words: "risk_min=risk approvers_min=approvers users=by",
            ..kind("approval_rules", "approval rule", "/approval-rules", "/approval-rules/{id}", "name")
        },
        kind("grants", "grant", "/grants", "/grants/{id}", "team user rights selector"),
        Kind {
            defaults: r#"{"currency": "USD"}"#,
            words: "waivers=waive limits=only",
            ..kind(
                "auto_apply_rules",
                "auto-apply rule",
                "/auto-apply-rules",
                "/auto-apply-rules/{id}",
                "name",
            )
        },
        Kind {
            words: "resource_types=types",
            ..kind(
                "drift_repair_rules",
                "drift repair rule",
                "/drift-repair-rules",
                "/drift-repair-rules/{id}",
                "name",
            )
        },
        kind(
            "inventory_ignore_rules",
            "ignore rule",
            "/inventory/ignore-rules",
            "/inventory/ignore-rules/{id}",
            "match_type pattern",
        ),
        Kind {
            derived: "forge show_diffs",
            initial: "url poll_only",
            without: "workspace_ids switch_workspaces",
            ..kind("repositories", "repository", "/repositories", "/repositories/{id}", "url")
        },
        Kind {
            parent: "repositories",
            ..kind(
                "directory_rules",
                "directory rule",
                "/repositories/{id}/rules",
                "/repositories/{id}/rules",
                "pattern",
            )
        },
        Kind {
            defaults: r#"{"inputs": {}}"#,
            initial: "ttl",
            without: "keep_version",
            ..kind("instances", "instance", "/instances", "/instances/{id}", "name")
        },
    ]
}

//! Google Cloud: matching by service and resource path, with project numbers replaced by project IDs.

use std::collections::HashMap;

use super::{AssetIdentity, AssetKey, Claim, GLOBAL, ManagedResource, ProjectIds, WorkspaceAccounts};
use crate::assets::{AssetProvider, ListedAsset};

/// Services by the start of the Terraform type; the first match wins. Paths alone are ambiguous: Redis and Filestore both
/// have `locations/*/instances/*`.
const SERVICES: &[(&str, &str)] = &[
    ("alloydb_", "alloydb"),
    ("api_gateway_", "apigateway"),
    ("app_engine_", "appengine"),
    ("artifact_registry_", "artifactregistry"),
    ("bigquery_connection", "bigqueryconnection"),
    ("bigquery_dataset", "bigquery"),
    ("bigquery_table", "bigquery"),
    ("bigtable_", "bigtableadmin"),
    ("certificate_manager_", "certificatemanager"),
    ("cloud_run_", "run"),
    ("cloud_scheduler_", "cloudscheduler"),
    ("cloud_tasks_", "cloudtasks"),
    ("cloudbuild", "cloudbuild"),
    ("cloudfunctions", "cloudfunctions"),
    ("compute_", "compute"),
    ("container_cluster", "container"),
    ("container_node_pool", "container"),
    ("data_fusion_", "datafusion"),
    ("dataproc_metastore_", "metastore"),
    ("filestore_", "file"),
    ("gke_backup_", "gkebackup"),
    ("gke_hub_", "gkehub"),
    ("kms_", "cloudkms"),
    ("network_connectivity_", "networkconnectivity"),
    ("network_security_", "networksecurity"),
    ("network_services_", "networkservices"),
    ("project_iam_custom_role", "iam"),
    ("project_service", "serviceusage"),
    ("project", "cloudresourcemanager"),
    ("pubsub_lite_", "pubsublite"),
    ("redis_", "redis"),
    ("secret_manager_", "secretmanager"),
    ("service_account", "iam"),
    ("service_directory_", "servicedirectory"),
    ("spanner_", "spanner"),
    ("sql_", "cloudsql"),
    ("storage_bucket", "storage"),
    ("vertex_ai_", "aiplatform"),
    ("vpc_access_", "vpcaccess"),
    ("workbench_", "notebooks"),
];

/// Endings of the types whose ID is, or starts with, the path of the resource that they configure.
const ATTACHMENTS: &[&str] = &[
    "_iam_audit_config",
    "_iam_binding",
    "_iam_member",
    "_iam_policy",
    "_attached_disk",
    "_dataset_access",
    "_exascale_config",
    "_per_instance_config",
    "_root_agent_association",
    "_signed_url_key",
    "_template_lock",
    "_user_created_connections",
    "_user_created_endpoints",
];

/// The path of a type whose ID is none. `{0}` is the first segment of the ID, and `{id}` all of it.
pub(super) fn template(kind: &str) -> Option<&'static str> {
    Some(match kind {
        "google_app_engine_application" => "apps/{0}",
        "google_app_engine_flexible_app_version" | "google_app_engine_standard_app_version" => "{id}",
        "google_cloud_run_domain_mapping" => "projects/{3}/locations/{1}/domainmappings/{5}",
        "google_cloud_run_service" => "projects/{3}/locations/{1}/services/{5}",
        "google_logging_metric" => "projects/{project}/metrics/{id}",
        "google_project_service" => "projects/{0}/services/{1}",
        "google_spanner_database" => "projects/{project}/instances/{0}/databases/{1}",
        "google_spanner_instance" => "projects/{0}/instances/{1}",
        "google_spanner_instance_config" => "projects/{0}/instanceConfigs/{1}",
        "google_sql_database_instance" => "projects/{project}/instances/{0}",
        "google_storage_bucket" => "{0}",
        _ => return None,
    })
}

pub(super) fn listed(name: &str, projects: &ProjectIds) -> Option<AssetIdentity> {
    let (service, path) = name.strip_prefix("//")?.split_once(".googleapis.com/")?;
    let service = match service {
        "sqladmin" => "cloudsql",
        "bigtable" => "bigtableadmin",
        other => other,
    };
    // The name of a log-based metric can contain slashes.
    let path = if service == "logging" { path.replace("%2F", "/") } else { path.to_owned() };
    let mut identity = identify(service, &path, name.into(), projects);
    // A record set that names its zone is not in doubt.
    if record_set(&path).is_some_and(|(_, zone, _)| zone.parse::<u64>().is_err()) {
        identity.loose_key = None;
    }
    Some(identity)
}

/// The names of managed DNS zones by their numbers. Google can list a record set under the number, which its own state
/// lacks.
#[derive(Debug, Default)]
pub struct DnsZones(HashMap<String, String>);

impl DnsZones {
    /// Remembers the resource if it is a zone.
    pub fn add(&mut self, resource: &ManagedResource<'_>) {
        if resource.kind == "google_dns_managed_zone"
            && let Some(number) = resource.identifiers.parts.first()
            && let Some((_, name)) = resource.id.and_then(|id| id.rsplit_once('/'))
        {
            self.0.insert(number.clone(), name.to_owned());
        }
    }

    /// The asset under its zone's name, if it is a record set under the number of a known zone.
    pub fn rename(&self, asset: &ListedAsset) -> Option<ListedAsset> {
        let (project, number, record) = record_set(&asset.id)?;
        let id = format!("{project}/managedZones/{}/rrsets/{record}", self.0.get(number)?);
        Some(ListedAsset { id, ..asset.clone() })
    }
}

/// What precedes the zone in the path of a DNS record set, the zone, and the record's name and type.
fn record_set(path: &str) -> Option<(&str, &str, &str)> {
    let (project, rest) = path.split_once("/managedZones/")?;
    let (zone, record) = rest.split_once("/rrsets/")?;
    Some((project, zone, record))
}

pub(super) fn managed(
    resource: &ManagedResource<'_>,
    accounts: &WorkspaceAccounts,
    projects: &ProjectIds,
) -> Claim {
    let kind = resource.kind.strip_prefix("google_").unwrap_or(resource.kind);
    let project = resource.identifiers.account.as_deref().or(accounts.gcp_project_id.as_deref());
    let path = path_of(resource, project.unwrap_or("-"));
    // Many project-wide settings have the project's path as their ID.
    let is_own = |path: &str| {
        let is_project = path.strip_prefix("projects/").is_some_and(|rest| !rest.contains('/'));
        is_project == (kind == "project") && !ATTACHMENTS.iter().any(|end| kind.ends_with(end))
    };
    let Some(path) = path.filter(|path| is_own(path)) else {
        return Claim { identity: resource.unlisted(AssetProvider::Gcp), parts: Vec::new() };
    };
    let known = SERVICES.iter().find(|(start, _)| kind.starts_with(start)).map(|(_, service)| *service);
    let service = known.or_else(|| kind.split('_').next()).unwrap_or(kind);
    let mut identity =
        identify(service, &path, ["//", service, ".googleapis.com/", &path].concat(), projects);
    identity.asset_type = resource.kind.into();
    identity.loose_key = identity.loose_key.filter(|_| known.is_none());
    identity.account_id = identity.account_id.or_else(|| project.map(str::to_lowercase));

    let key = |service: &str, path: &str| identify(service, path, String::new(), projects).key;
    let collection = path.rsplit_once('/').map_or("", |(collection, _)| collection);
    let parts = resource.identifiers.parts.iter().map(|part| match from_projects(part) {
        Some(path) => key(service, path),
        None => key(service, &[collection, "/", part].concat()),
    });
    let implied = match kind {
        "project" => Some(key("compute", &path)),
        "container_cluster" => Some(key(service, &[path.as_str(), "/nodePools/default-pool"].concat())),
        _ => None,
    };
    Claim { parts: parts.chain(implied).collect(), identity }
}

fn path_of(resource: &ManagedResource<'_>, project: &str) -> Option<String> {
    let id = resource.id?;
    let link = resource.identifiers.link.as_deref();
    if let Some(path) = from_projects(id).or_else(|| link.and_then(from_projects)) {
        return Some(path.into());
    }
    let path = template(resource.kind)?.replace("{project}", project).replace("{id}", id);
    let path = id
        .split('/')
        .enumerate()
        .fold(path, |path, (at, segment)| path.replace(&format!("{{{at}}}"), segment));
    (!path.contains('{')).then_some(path)
}

/// The path in a self link, or the text itself if it is a path.
fn from_projects(text: &str) -> Option<&str> {
    if text.starts_with("https://") {
        text.find("/projects/").map(|at| &text[at + 1..])
    } else {
        text.starts_with("projects/").then_some(text)
    }
}

fn identify(service: &str, path: &str, asset_id: String, projects: &ProjectIds) -> AssetIdentity {
    let mut segments: Vec<&str> = path.split('/').collect();
    // App Engine has two forms of path. A project has one application, so its location tells nothing apart.
    if let (
        "appengine",
        ["apps", app, rest @ ..] | ["projects", _, "locations", _, "applications", app, rest @ ..],
    ) = (service, segments.as_slice())
    {
        segments = [&["projects", *app, "applications", *app], rest].concat();
    }
    let (project, rest) = match segments.as_slice() {
        ["projects", "_", "buckets", rest @ ..] => (None, rest),
        ["projects", project, rest @ ..] => {
            (Some(projects.get(*project).map_or(*project, String::as_str)), rest)
        }
        rest => (None, rest),
    };
    // GKE writes one cluster with `zones` and with `locations`. Several APIs can omit a global location.
    let (location, rest) = match rest {
        ["zones" | "regions" | "locations", location, rest @ ..] if !rest.is_empty() => (*location, rest),
        ["global", rest @ ..] if !rest.is_empty() => (GLOBAL, rest),
        // The service account is named by its email address or by its number.
        ["serviceAccounts", _, rest @ ..] if rest.first() == Some(&"keys") => (GLOBAL, rest),
        rest => (GLOBAL, rest),
    };
    let (owner, name) = (project.unwrap_or_default(), rest.join("/"));
    let collection = rest.iter().rev().nth(1).copied().unwrap_or("resource");
    // The number of a zone that is in no state could be that of any zone.
    let loose_name = record_set(path).map_or(name.as_str(), |(.., record)| record);
    AssetIdentity {
        key: AssetKey::of(&["gcp", service, owner, location, &name]),
        loose_key: Some(AssetKey::of(&["gcp", owner, location, loose_name])),
        asset_id,
        asset_type: [service, ".googleapis.com/", collection].concat(),
        provider: AssetProvider::Gcp,
        account_id: project.map(str::to_lowercase),
        region: Some(location.to_lowercase()),
    }
}

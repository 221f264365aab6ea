//! Google Cloud: matching by service and resource path, with project numbers replaced by project IDs.

use super::{AssetIdentity, AssetKey, Claim, GLOBAL, ManagedResource, ProjectIds, WorkspaceAccounts};
use crate::assets::AssetProvider;

/// Services by the start of the Terraform type; the first match wins. Paths alone are ambiguous: Redis and Filestore both
/// have `locations/*/instances/*`.
const SERVICES: &[(&str, &str)] = &[
    ("alloydb_", "alloydb"),
    ("api_gateway_", "apigateway"),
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

/// The path of a type whose ID is none. `{0}` is the first segment of the ID.
pub(super) fn template(kind: &str) -> Option<&'static str> {
    Some(match kind {
        "google_cloud_run_service" => "projects/{3}/locations/{1}/services/{5}",
        "google_project_service" => "projects/{0}/services/{1}",
        "google_spanner_database" => "projects/{project}/instances/{0}/databases/{1}",
        "google_spanner_instance" => "projects/{0}/instances/{1}",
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
    Some(identify(service, path, name.into(), projects))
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
    let path = template(resource.kind)?.replace("{project}", project);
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
    let segments: Vec<&str> = path.split('/').collect();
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
    AssetIdentity {
        key: AssetKey::of(&["gcp", service, owner, location, &name]),
        loose_key: Some(AssetKey::of(&["gcp", owner, location, &name])),
        asset_id,
        asset_type: [service, ".googleapis.com/", collection].concat(),
        provider: AssetProvider::Gcp,
        account_id: project.map(str::to_lowercase),
        region: Some(location.to_lowercase()),
    }
}

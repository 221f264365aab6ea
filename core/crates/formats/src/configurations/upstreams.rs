//! The states that a plan read from other backends, and when two locations name the same state.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use serde_json::value::RawValue;
use serde_json::{Value, json};

use super::syntax::{self, each, labelled};
use super::templates::{Scope, UNKNOWN};
use super::{Backend, RemoteState};
use crate::text_files::decode_lossy;

/// Separates a backend from its named workspace in the source of an adoption.
const WORKSPACE: &str = ", Terraform workspace ";
pub(super) const READERS: [&str; 2] = ["terraform_remote_state", "tfe_outputs"];
pub(super) const HCP_HOST: &str = "app.terraform.io";
const ANY_HOST: &str = "*";

/// The addresses of the `terraform_remote_state` and `tfe_outputs` data sources of a plan, by the location that they
/// read. Locations have the form of an adoption's source, and hold no credentials.
///
/// The plan has the evaluated arguments, so variables and nested modules are covered. `working_dir` is relative to the
/// repository root.
pub fn upstream_reads(
    plan: &[u8],
    working_dir: &str,
) -> serde_json::Result<BTreeMap<String, BTreeSet<String>>> {
    // Most plans have no reader, and searching is much faster than parsing.
    if str::from_utf8(plan).is_ok_and(|text| !READERS.iter().any(|reader| text.contains(reader))) {
        return Ok(BTreeMap::new());
    }
    let plan: Plan<'_> = serde_json::from_slice(plan)?;
    let mut readers = Vec::new();
    let mut modules = vec![&plan.prior_state.values.root_module];
    while let Some(module) = modules.pop() {
        modules.extend(&module.child_modules);
        readers.extend(module.resources.iter().map(|resource| (resource, resource.values)));
    }
    // A data source that depends on a pending change is read during the apply.
    readers.extend(plan.resource_changes.iter().map(|resource| (resource, resource.change.after)));
    let mut reads = BTreeMap::<_, BTreeSet<_>>::new();
    for (resource, values) in readers {
        let is_reader = READERS.contains(&resource.kind.as_str());
        if let Some(values) = values.filter(|_| is_reader)
            && let Some(location) = location(&serde_json::from_str(values.get())?, working_dir)
        {
            reads.entry(location).or_default().insert(resource.address.clone());
        }
    }
    Ok(reads)
}

/// The `tfe_outputs` data sources in the files of one module, each as the equivalent reader of the `remote` backend.
pub fn tfe_readers(files: &[(String, Vec<u8>)]) -> Vec<RemoteState> {
    let mut readers = Vec::new();
    for (file, bytes) in files {
        let text = decode_lossy(bytes);
        if !text.contains("tfe_outputs") {
            continue;
        }
        let parsed = syntax::parse(&text, file.ends_with(".json")).unwrap_or_default();
        for (name, body) in each(&parsed["data"]).flat_map(|data| labelled(&data["tfe_outputs"])) {
            let settings =
                json!({ "organization": body["organization"], "workspaces": { "name": body["workspace"] } });
            readers.push(RemoteState { name: name.to_owned(), backend: Backend::new("remote", &settings) });
        }
    }
    readers
}

/// A state's backend and the settings that select it, without the differences between ways to write them.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, serde::Deserialize)]
pub struct StateIdentity {
    pub(super) kind: String,
    pub(super) settings: BTreeMap<String, String>,
}

impl StateIdentity {
    /// Parses a location such as `s3 (bucket=b, key=k), Terraform workspace prod`. `None` if it has no settings.
    pub fn parse(location: &str) -> Option<Self> {
        let (backend, workspace) = location.split_once(WORKSPACE).unwrap_or((location, ""));
        let (kind, settings) = backend.strip_suffix(')')?.split_once(" (")?;
        let pairs = settings.split(", ").map(|pair| pair.split_once('=').unwrap_or((pair, "")));
        let mut settings: BTreeMap<String, String> =
            pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
        let mut take = |name: &str| settings.remove(name).unwrap_or_default();
        let kind = if kind == "cloud" { "remote" } else { kind };
        let normalized = match (kind, workspace) {
            ("remote", _) => {
                take("workspaces.project");
                let (host, name, prefix) =
                    (take("hostname"), take("workspaces.name"), take("workspaces.prefix"));
                let host = if host.is_empty() { HCP_HOST.to_owned() } else { host };
                vec![("hostname", host), ("name", if name.is_empty() { prefix + workspace } else { name })]
            }
            ("gcs", _) => {
                vec![
                    ("prefix", take("prefix").trim_matches('/').to_owned()),
                    ("workspace", workspace.to_owned()),
                ]
            }
            // The path of a local state includes its workspace.
            ("local", _) | (_, "") => Vec::new(),
            ("s3", _) => vec![("key", format!("env:/{workspace}/{}", take("key")))],
            ("azurerm", _) => vec![("key", format!("{}env:{workspace}", take("key")))],
            _ => vec![("workspace", workspace.to_owned())],
        };
        settings.extend(normalized.into_iter().map(|(name, value)| (name.to_owned(), value)));
        Some(Self { kind: kind.to_owned(), settings })
    }

    /// The state of a stack whose backend has these settings. `None` unless they name exactly one state.
    pub fn of_backend(
        kind: &str,
        settings: &Value,
        workspace: Option<&str>,
        working_dir: &str,
    ) -> Option<Self> {
        let arguments = json!({ "backend": kind, "config": settings, "workspace": workspace });
        Self::parse(&location(&arguments, working_dir)?).filter(Self::is_complete)
    }

    /// The state that a data source's block selects. `None` if an argument that selects it cannot be evaluated.
    pub(super) fn of_reader(scope: &Scope<'_>, body: &Value, working_dir: &str) -> Option<Self> {
        let [backend, organization, workspace] =
            ["backend", "organization", "workspace"].map(|name| scope.text(body, &[name]));
        let names: &[&str] = match backend.as_deref() {
            Some("s3") => &["bucket", "key"],
            Some("gcs") => &["bucket", "prefix"],
            Some("azurerm") => &["storage_account_name", "container_name", "key"],
            Some("remote") => &["hostname", "organization", "workspaces.name", "workspaces.prefix"],
            Some("http") => &["address"],
            Some("local") => &["path", "workspace_dir"],
            _ => &[],
        };
        let setting =
            |name: &str| scope.text(body, &Vec::from_iter(["config"].into_iter().chain(name.split('.'))));
        let config = BTreeMap::from_iter(names.iter().map(|name| (*name, setting(name))));
        let arguments = json!({ "backend": backend, "organization": organization, "workspace": workspace, "config": config });
        if arguments.to_string().contains(UNKNOWN) {
            return None;
        }
        Self::parse(&location(&arguments, working_dir)?).filter(Self::is_complete)
    }

    /// Whether it is a path, which names the same state only within one repository.
    pub fn is_local(&self) -> bool {
        self.kind == "local"
    }

    /// Whether it is a workspace of HCP Terraform or Terraform Enterprise on this host.
    pub fn is_hosted_by(&self, host: &str) -> bool {
        self.kind == "remote"
            && self.settings.get("hostname").is_some_and(|own| own.eq_ignore_ascii_case(host))
    }

    /// Whether the settings name exactly one state. Those of `pg` or `consul`, for example, omit the server.
    pub fn is_complete(&self) -> bool {
        let names: &[&str] = match self.kind.as_str() {
            "s3" => &["bucket", "key"],
            "gcs" => &["bucket", "prefix", "workspace"],
            "azurerm" => &["container_name", "key", "storage_account_name"],
            "remote" => &["hostname", "name", "organization"],
            "http" => &["address"],
            "local" => &["path"],
            _ => return false,
        };
        self.settings.keys().eq(names)
    }

    /// Whether a reader of this backend type may read the state. An empty type is one that is not a literal.
    pub fn is_readable_with(&self, backend: &str) -> bool {
        backend.is_empty() || backend == self.kind
    }

    /// Whether a reader's known arguments select this state. `tfe_outputs` has its host in the provider's settings, so a
    /// reader without a host matches every host.
    pub fn is_read_by(&self, reader: &Self) -> bool {
        let is_any_host = reader.settings.get("hostname").is_some_and(|host| host == ANY_HOST);
        let is_same = |(name, value): (&String, &String)| {
            (is_any_host && name == "hostname") || reader.settings.get(name) == Some(value)
        };
        self.kind == reader.kind
            && self.settings.len() == reader.settings.len()
            && self.settings.iter().all(is_same)
    }
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Plan<'a> {
    #[serde(borrow)]
    prior_state: State<'a>,
    #[serde(borrow)]
    resource_changes: Vec<Resource<'a>>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct State<'a> {
    #[serde(borrow)]
    values: StateValues<'a>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct StateValues<'a> {
    #[serde(borrow)]
    root_module: StateModule<'a>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct StateModule<'a> {
    #[serde(borrow)]
    resources: Vec<Resource<'a>>,
    #[serde(borrow)]
    child_modules: Vec<StateModule<'a>>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Resource<'a> {
    address: String,
    #[serde(rename = "type")]
    kind: String,
    #[serde(borrow)]
    values: Option<&'a RawValue>,
    #[serde(borrow)]
    change: Change<'a>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Change<'a> {
    #[serde(borrow)]
    after: Option<&'a RawValue>,
}

/// `None` for a state in Plumbline, and while the backend is unknown.
fn location(arguments: &Value, working_dir: &str) -> Option<String> {
    let workspace = arguments["workspace"].as_str().filter(|name| *name != "default");
    let Some(kind) = arguments["backend"].as_str() else {
        let (organization, name) = (arguments["organization"].as_str()?, arguments["workspace"].as_str()?);
        return Some(format!(
            "remote (hostname={ANY_HOST}, organization={organization}, workspaces.name={name})"
        ));
    };
    let mut backend = Backend::new(kind, &arguments["config"]);
    if kind == "local" {
        let setting = |name: &str, default| backend.settings.get(name).map_or(default, String::as_str);
        let path = match workspace {
            Some(name) => {
                format!("{}/{name}/terraform.tfstate", setting("workspace_dir", "terraform.tfstate.d"))
            }
            None => setting("path", "terraform.tfstate").to_owned(),
        };
        backend.settings = [("path".to_owned(), join(working_dir, &path))].into();
    }
    let workspace = workspace.map(|name| format!("{WORKSPACE}{name}")).unwrap_or_default();
    backend.is_foreign().then(|| backend.location() + &workspace)
}

fn join(directory: &str, path: &str) -> String {
    if path.starts_with('/') {
        return path.to_owned();
    }
    let mut parts = Vec::new();
    for part in directory.split('/').chain(path.split('/')) {
        match part {
            "" | "." => {}
            ".." if parts.last().is_some_and(|last| *last != "..") => drop(parts.pop()),
            name => parts.push(name),
        }
    }
    parts.join("/")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reads(arguments: &Value, adopted_from: &str) -> bool {
        let read = location(arguments, "stacks/web").and_then(|location| StateIdentity::parse(&location));
        read.zip(StateIdentity::parse(adopted_from)).is_some_and(|(read, old)| old.is_read_by(&read))
    }

    #[test]
    fn a_reader_matches_the_state_that_its_arguments_select() {
        let reader = |backend: &str, workspace: Option<&str>, config: Value| json!({ "backend": backend, "workspace": workspace, "config": config });
        let s3 = |workspace, key: &str| {
            reader("s3", workspace, json!({ "bucket": "b", "key": key, "region": "r" }))
        };
        let (default, prod) = ("s3 (bucket=b, key=k)", "s3 (bucket=b, key=k), Terraform workspace prod");
        let cloud =
            "cloud (hostname=app.terraform.io, organization=o, workspaces.project=p, workspaces.name=w)";
        for (arguments, adopted_from, expected) in [
            (s3(None, "k"), default, true),
            (s3(Some("default"), "k"), default, true),
            (s3(None, "other"), default, false),
            (s3(Some("prod"), "k"), default, false),
            (s3(None, "k"), prod, false),
            (s3(Some("prod"), "k"), prod, true),
            (s3(None, "env:/prod/k"), prod, true),
            (reader("gcs", None, json!({ "bucket": "b", "prefix": "p/" })), "gcs (bucket=b, prefix=p)", true),
            (
                reader("azurerm", None, json!({ "key": "kenv:a" })),
                "azurerm (key=k), Terraform workspace a",
                true,
            ),
            (
                reader("remote", None, json!({ "organization": "o", "workspaces": { "name": "w" } })),
                cloud,
                true,
            ),
            (json!({ "organization": "o", "workspace": "w" }), cloud, true),
            (json!({ "organization": "o", "workspace": "x" }), cloud, false),
            (
                json!({ "organization": "o", "workspace": "w" }),
                "cloud (hostname=tfe.example.com, organization=o, workspaces.name=w)",
                true,
            ),
            (
                reader("local", None, json!({ "path": "./../net/a.tfstate" })),
                "local (path=stacks/net/a.tfstate)",
                true,
            ),
            (reader("pg", None, json!({ "conn_str": "postgres://a" })), "pg", false),
        ] {
            assert_eq!(reads(&arguments, adopted_from), expected, "{arguments} and {adopted_from}");
        }
    }

    #[test]
    fn only_a_plan_that_names_a_reader_is_parsed() {
        assert!(upstream_reads(b"{ terraform_data", ".").unwrap().is_empty());
        assert!(upstream_reads(b"{ tfe_outputs", ".").is_err());
    }

    #[test]
    fn readers_are_found_in_nested_modules_and_in_deferred_reads() {
        let s3 = json!({ "backend": "s3", "config": { "bucket": "b", "key": "k", "secret_key": "hunter2" } });
        let own =
            json!({ "backend": "http", "config": { "address": "https://p.example.com/api/v1/state/1" } });
        let read = |address, values| json!({ "address": address, "type": "terraform_remote_state", "values": values });
        let root = json!({ "resources": [read("own", &own)], "child_modules": [{ "resources": [read("nested", &s3)] }] });
        let plan = json!({
            "prior_state": { "values": { "root_module": root } },
            "resource_changes": [{ "address": "later", "type": "terraform_remote_state", "change": { "after": s3 } }],
        });
        let reads = upstream_reads(plan.to_string().as_bytes(), ".").unwrap();
        assert_eq!(json!(reads), json!({ "s3 (bucket=b, key=k)": ["later", "nested"] }));
    }
}

//! What one directory of configuration files declares.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::syntax::{self, each, labelled};
use crate::text_files::decode_lossy;

/// Backend settings that identify a state and hold no credentials, in display order.
const LOCATION_SETTINGS: [&str; 14] = [
    "hostname",
    "organization",
    "workspaces.project",
    "workspaces.name",
    "workspaces.prefix",
    "storage_account_name",
    "container_name",
    "bucket",
    "prefix",
    "key",
    "path",
    "namespace",
    "secret_suffix",
    "schema_name",
];

/// Whether a backend setting is part of the state's location.
pub fn is_location_setting(name: &str) -> bool {
    LOCATION_SETTINGS.contains(&name) || matches!(name, "address" | "workspaces" | "workspace_key_prefix")
}

/// Whether a directory with this name belongs to a tool, so that its code is not the repository's own.
pub fn is_tool_directory(name: &str) -> bool {
    matches!(name, ".git" | ".terraform" | ".terragrunt-cache" | "node_modules")
}

/// Whether Terraform or OpenTofu loads a file with this name.
pub fn is_configuration_file(name: &str) -> bool {
    !name.starts_with('.') && split(name).is_some()
}

/// Whether a path is named like a variable file.
pub fn is_var_file(path: &str) -> bool {
    path.trim_end_matches(".json").ends_with(".tfvars")
}

/// Whether Terraform loads a file, given relative to the root module, without `-var-file`.
pub fn is_automatic_var_file(file: &str) -> bool {
    let name = file.trim_start_matches("./").trim_end_matches(".json");
    name == "terraform.tfvars" || (name.ends_with(".auto.tfvars") && !name.contains('/'))
}

/// The name of the Terraform file that an OpenTofu file replaces.
pub fn tf_name(name: &str) -> Option<String> {
    let (stem, is_tofu, is_json) = split(name)?;
    is_tofu.then(|| format!("{stem}.tf{}", if is_json { ".json" } else { "" }))
}

/// The stem of a file name, whether only OpenTofu reads the file, and whether it is JSON.
fn split(name: &str) -> Option<(&str, bool, bool)> {
    let native = name.strip_suffix(".json").unwrap_or(name);
    let (stem, extension) = native.rsplit_once('.')?;
    matches!(extension, "tf" | "tofu").then_some((stem, extension == "tofu", native != name))
}

fn tofu_versions(file: &Value, is_tofu_file: bool) -> impl Iterator<Item = String> {
    let required =
        each(&file["terraform"]).filter(move |_| is_tofu_file).map(|block| &block["required_version"]);
    let compatible = each(&file["language"]).flat_map(|block| each(&block["compatible_with"]));
    required.chain(compatible.map(|block| &block["opentofu"])).filter_map(Value::as_str).map(str::to_owned)
}

/// The declarations of one directory.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Module {
    /// The `backend` or `cloud` block, after override files.
    pub backend: Option<Backend>,
    /// Whether that block has no settings at all, literal or not.
    pub is_backend_empty: bool,
    /// Every `required_version`; a version must satisfy all of them.
    pub required_versions: Vec<String>,
    /// What OpenTofu 1.12 and later obey instead: `required_version` in `.tofu` files, and the `language` block.
    pub tofu_versions: Vec<String>,
    /// The `module` blocks whose source is a literal.
    pub calls: Vec<ModuleCall>,
    /// Names of the declared input variables.
    pub variables: BTreeSet<String>,
    /// Names of the providers that have a `provider` block.
    pub providers: BTreeSet<String>,
    /// The `terraform_remote_state` data sources.
    pub remote_states: Vec<RemoteState>,
    /// Whether a file mentions `terraform.workspace`.
    pub uses_workspace_name: bool,
    /// Files that could not be read or parsed. Their declarations are missing above.
    pub unreadable: Vec<Unreadable>,
}

/// Where a state is stored.
#[derive(Clone, PartialEq, Eq)]
pub struct Backend {
    /// `s3`, `gcs`, …; `cloud` for a `cloud` block.
    pub kind: String,
    /// The literal settings; nested ones have dotted names. They may include credentials: show [`Self::location`].
    pub settings: BTreeMap<String, String>,
}

/// A `module` block.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ModuleCall {
    /// The block's label.
    pub name: String,
    /// The module source address.
    pub source: String,
    /// The version constraint of a registry module, as written.
    pub version: Option<String>,
}

/// A `terraform_remote_state` data source.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RemoteState {
    /// The block's label.
    pub name: String,
    /// The backend that it reads. The kind is empty if it is not a literal.
    pub backend: Backend,
}

/// A file that could not be read or parsed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unreadable {
    /// The file name.
    pub file: String,
    /// The cause. It never quotes the file.
    pub reason: String,
}

impl ModuleCall {
    /// Whether the source is a path in the same repository.
    pub fn is_local(&self) -> bool {
        ["./", "../", ".\\", "..\\"].iter().any(|prefix| self.source.starts_with(prefix))
    }
}

impl Backend {
    /// Keeps the literal settings of a body in the JSON syntax.
    pub fn new(kind: &str, body: &Value) -> Self {
        let mut settings = BTreeMap::new();
        syntax::literals("", body, &mut settings);
        Self { kind: kind.to_owned(), settings }
    }

    /// Whether the state may be stored outside Plumbline. An `http` backend without an address counts as foreign, because
    /// GitLab-managed state is declared that way.
    pub fn is_foreign(&self) -> bool {
        self.kind != "http" || !self.settings.get("address").is_some_and(|url| url.contains("/api/v1/state/"))
    }

    /// The value of `terraform.workspace` that a `cloud` block sets. With the `remote` backend, it stays `default`.
    pub fn cloud_workspace(&self) -> Option<&str> {
        self.settings.get("workspaces.name").filter(|_| self.kind == "cloud").map(String::as_str)
    }

    /// The kind and the settings that identify the state, such as `s3 (bucket=states, key=app.tfstate)`.
    pub fn location(&self) -> String {
        let named = |name: &&str| self.settings.get(*name).map(|value| format!("{name}={value}"));
        let mut parts: Vec<String> = LOCATION_SETTINGS.iter().filter_map(named).collect();
        if let Some(url) = self.settings.get("address").and_then(|url| url::Url::parse(url).ok()) {
            parts.push(format!("address={}{}", url.origin().ascii_serialization(), url.path()));
        }
        let text = if parts.is_empty() {
            self.kind.clone()
        } else {
            format!("{} ({})", self.kind, parts.join(", "))
        };
        text.chars().filter(|character| !character.is_control()).take(300).collect()
    }
}

impl std::fmt::Debug for Backend {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.location())
    }
}

impl Module {
    /// Parses the files of one directory, given by name; other files are ignored. As in OpenTofu, `x.tofu` replaces `x.tf`.
    pub fn parse<'a>(files: impl IntoIterator<Item = (&'a str, &'a [u8])>) -> Self {
        let mut ordered = BTreeMap::new();
        for (name, bytes) in files.into_iter().filter(|(name, _)| is_configuration_file(name)) {
            let Some((stem, is_tofu, is_json)) = split(name) else { continue };
            // Override files are merged last.
            let key = (stem == "override" || stem.ends_with("_override"), stem, is_json);
            if is_tofu || !ordered.contains_key(&key) {
                ordered.insert(key, (name, bytes));
            }
        }
        let mut module = Self::default();
        for ((is_override, _, is_json), (name, bytes)) in ordered {
            let text = decode_lossy(bytes);
            module.uses_workspace_name |= super::workspace_name::is_mentioned(&text);
            match syntax::parse(&text, is_json) {
                Ok(file) => {
                    module.add(&file, is_override);
                    module.tofu_versions.extend(tofu_versions(&file, tf_name(name).is_some()));
                }
                Err(reason) => {
                    module.unreadable.push(Unreadable { file: name.to_owned(), reason });
                    let backend =
                        syntax::find_backend_kind(&text).map(|kind| Backend::new(kind, &Value::Null));
                    module.backend = backend.or(module.backend.take());
                }
            }
        }
        module
    }

    fn add(&mut self, file: &Value, is_override: bool) {
        for terraform in each(&file["terraform"]) {
            if let Some(constraint) = terraform["required_version"].as_str() {
                if is_override {
                    self.required_versions.clear();
                }
                self.required_versions.push(constraint.to_owned());
            }
            let clouds = each(&terraform["cloud"]).map(|body| ("cloud", body));
            if let Some((kind, body)) = labelled(&terraform["backend"]).chain(clouds).last() {
                self.backend = Some(Backend::new(kind, body));
                self.is_backend_empty = body.as_object().is_some_and(serde_json::Map::is_empty);
            }
        }
        for (name, body) in labelled(&file["module"]) {
            if let Some(source) = body["source"].as_str() {
                self.calls.retain(|call| call.name != name);
                let version = body["version"].as_str().map(str::to_owned);
                self.calls.push(ModuleCall { name: name.to_owned(), source: source.to_owned(), version });
            }
        }
        self.variables.extend(labelled(&file["variable"]).map(|(name, _)| name.to_owned()));
        self.providers.extend(labelled(&file["provider"]).map(|(name, _)| name.to_owned()));
        for (name, body) in each(&file["data"]).flat_map(|data| labelled(&data["terraform_remote_state"])) {
            let backend = Backend::new(body["backend"].as_str().unwrap_or_default(), &body["config"]);
            self.remote_states.retain(|reader| reader.name != name);
            self.remote_states.push(RemoteState { name: name.to_owned(), backend });
        }
    }
}

//! What a module requires in order to run: values, cloud credentials and programs.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value};

use super::programs::{Program, first_words, is_shell};
use super::syntax::{each, labelled};
use super::templates::{Scope, UNKNOWN, parse_templates};
use super::upstreams::{READERS, StateIdentity};

/// Resource types and their arguments that name code to deploy.
const PACKAGED: [(&str, &str); 4] = [
    ("archive_file", "source_dir"),
    ("archive_file", "source_file"),
    ("aws_lambda_function", "filename"),
    ("aws_lambda_layer_version", "filename"),
];
/// Resource types and their arguments that name a file to write.
const WRITTEN: [(&str, &str); 2] = [("archive_file", "output_path"), ("local_file", "filename")];

/// Values of input variables, as [`parse_templates`] returns them. `None` is a value that is set, but not known.
pub type Assigned = BTreeMap<String, Option<Value>>;

/// A cloud whose accounts can be linked to a workspace.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Cloud {
    /// AWS.
    Aws,
    /// Google Cloud.
    Google,
    /// Azure.
    Azure,
}

impl Cloud {
    /// The cloud of a module address of the form `NAMESPACE/NAME/PROVIDER`.
    pub fn of_registry_module(source: &str) -> Option<Self> {
        let [namespace, _, provider] = Vec::from_iter(source.split("//").next()?.split('/'))[..] else {
            return None;
        };
        Self::of(provider).filter(|_| !namespace.contains(['.', ':']))
    }

    /// The cloud of a provider name or a resource type.
    fn of(name: &str) -> Option<Self> {
        // These data sources only format their arguments.
        if ["aws_iam_policy_document", "google_iam_policy"].contains(&name) {
            return None;
        }
        match name.split(['_', '-']).next()? {
            "aws" | "awscc" => Some(Self::Aws),
            "google" => Some(Self::Google),
            "azurerm" | "azapi" => Some(Self::Azure),
            _ => None,
        }
    }
}

/// An argument of a provider block.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Argument {
    /// Not set, null or empty.
    #[default]
    Absent,
    /// Set to something that cannot be evaluated, or to a sensitive variable.
    Unknown,
    /// Its value.
    Known(String),
}

impl Argument {
    pub(crate) fn new(text: Option<String>) -> Self {
        match text.filter(|text| !text.is_empty()) {
            None => Self::Absent,
            Some(text) if text.contains(UNKNOWN) => Self::Unknown,
            Some(text) => Self::Known(text),
        }
    }

    /// The value, if it is known.
    pub fn known(&self) -> Option<&str> {
        match self {
            Self::Known(text) => Some(text),
            Self::Absent | Self::Unknown => None,
        }
    }
}

/// A `provider` block of a cloud.
#[derive(Clone, Debug)]
pub struct Provider {
    /// Its cloud.
    pub cloud: Cloud,
    /// Whether it has an `alias`.
    pub is_alias: bool,
    /// Whether the block has its own credentials.
    pub has_credentials: bool,
    /// The AWS account, the Google project or the Azure subscription.
    pub account: Argument,
    /// `region`.
    pub region: Argument,
    /// The AWS profile.
    pub profile: Argument,
}

impl Provider {
    /// A provider without arguments.
    pub fn new(cloud: Cloud) -> Self {
        let [account, region, profile] = <[Argument; 3]>::default();
        Self { cloud, is_alias: false, has_credentials: false, account, region, profile }
    }
}

/// An input variable without a default.
#[derive(Clone, Copy, Debug)]
pub struct RequiredVariable<'a> {
    /// Its name.
    pub name: &'a str,
    /// Whether it is `sensitive`.
    pub is_sensitive: bool,
    /// Whether its type is a collection or an object.
    pub is_complex: bool,
}

/// The declarations of one module that decide what it requires.
#[derive(Default)]
pub struct Requirements {
    variables: BTreeMap<String, Value>,
    locals: Map<String, Value>,
    providers: Vec<(String, Value)>,
    /// Bodies of `local-exec` provisioners.
    provisioners: Vec<Value>,
    /// `program` of `external` data sources.
    externals: Vec<Value>,
    /// The paths that archives and functions are created from.
    packaged: Vec<Value>,
    /// The paths of the files that the module writes.
    written: Vec<Value>,
    /// Bodies of the data sources that read another state, by address.
    readers: BTreeMap<String, Value>,
    /// The body of its `backend` block, if that is `s3`.
    s3_backend: Option<Value>,
    /// The clouds of its resources and data sources.
    pub clouds: BTreeSet<Cloud>,
}

impl Requirements {
    /// Adds the declarations of files that are copied into the same directory.
    pub fn extend(&mut self, other: &Self) {
        self.variables.extend(other.variables.clone());
        self.locals.extend(other.locals.clone());
        self.providers.extend_from_slice(&other.providers);
        self.provisioners.extend_from_slice(&other.provisioners);
        self.externals.extend_from_slice(&other.externals);
        self.packaged.extend_from_slice(&other.packaged);
        self.written.extend_from_slice(&other.written);
        self.readers.extend(other.readers.clone());
        self.s3_backend = other.s3_backend.clone().or(self.s3_backend.take());
        self.clouds.extend(&other.clouds);
    }

    /// Adds a file, and returns whether it could be parsed. Add override files last.
    pub fn add(&mut self, name: &str, bytes: &[u8]) -> bool {
        let Ok(file) = parse_templates(name, bytes) else { return false };
        for (name, body) in labelled(&file["variable"]) {
            let merged = self.variables.entry(name.to_owned()).or_insert_with(|| Map::new().into());
            merged.as_object_mut().into_iter().for_each(|merged| merged.extend(members(body)));
        }
        self.locals.extend(each(&file["locals"]).flat_map(members));
        for (kind, body) in each(&file["terraform"]).flat_map(|block| labelled(&block["backend"])) {
            self.s3_backend = (kind == "s3").then(|| body.clone());
        }
        for (name, body) in labelled(&file["provider"]) {
            let same =
                self.providers.iter_mut().find(|(other, it)| other == name && it["alias"] == body["alias"]);
            match same.and_then(|(_, merged)| merged.as_object_mut()) {
                Some(merged) => merged.extend(members(body)),
                None => self.providers.push((name.to_owned(), body.clone())),
            }
        }
        for (kind, named) in labelled(&file["resource"]).chain(labelled(&file["data"])) {
            self.clouds.extend(Cloud::of(kind));
            for (name, body) in labelled(named) {
                if READERS.contains(&kind) {
                    let merged =
                        self.readers.entry(format!("{kind}.{name}")).or_insert_with(|| Map::new().into());
                    merged.as_object_mut().into_iter().for_each(|merged| merged.extend(members(body)));
                }
                let arguments = |table: &[(&str, &str)]| {
                    let own = table.iter().filter(|(resource, _)| *resource == kind);
                    Vec::from_iter(own.filter_map(|(_, argument)| body.get(*argument).cloned()))
                };
                self.packaged.extend(arguments(&PACKAGED));
                self.written.extend(arguments(&WRITTEN));
                let local = labelled(&body["provisioner"]).filter(|(kind, _)| *kind == "local-exec");
                let local = Vec::from_iter(local.map(|(_, body)| body.clone()));
                let arguments =
                    body["program"].as_array().filter(|_| kind == "external").into_iter().flatten();
                let mut commands =
                    local.iter().map(|body| &body["command"]).chain(arguments).filter_map(Value::as_str);
                let runs_aws =
                    commands.any(|command| first_words(command).0.iter().any(|word| word == "aws"));
                self.clouds.extend(runs_aws.then_some(Cloud::Aws));
                self.provisioners.extend(local);
                self.externals.extend((kind == "external").then(|| body["program"].clone()));
            }
        }
        true
    }

    /// The variables that have neither a default nor an assigned value.
    pub fn missing_variables(&self, assigned: &Assigned) -> Vec<RequiredVariable<'_>> {
        let missing = self.variables.iter();
        let missing =
            missing.filter(|(name, body)| body.get("default").is_none() && !assigned.contains_key(*name));
        Vec::from_iter(missing.map(|(name, body)| RequiredVariable {
            name,
            is_sensitive: body["sensitive"] == true,
            is_complex: body["type"].as_str().is_some_and(|kind| kind.contains('(')),
        }))
    }

    /// The provider blocks of clouds.
    pub fn providers(&self, assigned: &Assigned) -> Vec<Provider> {
        let variable = |name: &str| self.value(assigned, name);
        let scope = Scope::new(&variable, &self.locals);
        let read = |(name, body): &(String, Value)| {
            let argument = |path: &[&str]| Argument::new(scope.text(body, path));
            let cloud = Cloud::of(name)?;
            let (account, credentials) = match cloud {
                Cloud::Aws => (aws_account(&scope, body), "access_key"),
                Cloud::Google => (argument(&["project"]), "credentials"),
                Cloud::Azure => (argument(&["subscription_id"]), "client_secret"),
            };
            Some(Provider {
                cloud,
                is_alias: !body["alias"].is_null(),
                has_credentials: argument(&[credentials]) != Argument::Absent,
                account,
                region: argument(&["region"]),
                profile: argument(&["profile"]),
            })
        };
        self.providers.iter().filter_map(read).collect()
    }

    /// The AWS profile of its `backend` block.
    pub fn backend_profile(&self, assigned: &Assigned) -> Argument {
        let variable = |name: &str| self.value(assigned, name);
        let scope = Scope::new(&variable, &self.locals);
        Argument::new(self.s3_backend.as_ref().and_then(|body| scope.text(body, &["profile"])))
    }

    /// The AWS profile of each data source that reads a state in S3. `assigned` is `None` for a child module.
    pub fn reader_profiles(&self, assigned: Option<&Assigned>) -> Vec<Argument> {
        let variable = |name: &str| self.value(assigned?, name);
        let scope = Scope::new(&variable, &self.locals);
        let readers = self.readers.values().filter(|body| body["backend"] == "s3");
        readers.map(|body| Argument::new(scope.text(body, &["config", "profile"]))).collect()
    }

    /// The programs that the standard executor image may lack, each with what starts it.
    pub fn programs(&self, assigned: &Assigned) -> Vec<(Program, &'static str)> {
        let variable = |name: &str| self.value(assigned, name);
        let scope = Scope::new(&variable, &self.locals);
        let mut found = Vec::new();
        for body in &self.provisioners {
            let programs = match scope.text(body, &["interpreter", "0"]).filter(|name| !is_shell(name)) {
                Some(interpreter) => Vec::from_iter(Program::named(&interpreter)),
                None => Program::of_shell(&scope.text(body, &["command"]).unwrap_or_default()),
            };
            found.extend(programs.into_iter().map(|program| (program, "local-exec")));
        }
        for arguments in &self.externals {
            let programs = Program::of_arguments(|index| scope.text(arguments, &[index]));
            found.extend(programs.into_iter().map(|program| (program, "an external data source")));
        }
        for (_, body) in &self.providers {
            let plugins = [body, &body["kubernetes"], &body["kubernetes"][0]].map(|parent| &parent["exec"]);
            let commands = plugins.into_iter().filter_map(|plugin| scope.text(plugin, &["command"]));
            found.extend(commands.filter_map(|name| Some((Program::named(&name)?, "an exec plugin"))));
        }
        found
    }

    /// The address of each data source that reads another state, and that state if it can be evaluated. `assigned` is
    /// `None` for a child module, whose caller can override every default.
    pub fn upstreams(
        &self,
        assigned: Option<&Assigned>,
        working_dir: &str,
    ) -> Vec<(String, Option<StateIdentity>)> {
        let variable = |name: &str| self.value(assigned?, name);
        let scope = Scope::new(&variable, &self.locals);
        let readers = self.readers.iter();
        readers
            .map(|(address, body)| (address.clone(), StateIdentity::of_reader(&scope, body, working_dir)))
            .collect()
    }

    /// The known relative paths of the code that the module packages and does not write. Empty if the module runs commands,
    /// which may build that code. `assigned` is `None` for a child module.
    pub fn packaged_paths(&self, assigned: Option<&Assigned>) -> Vec<String> {
        if !self.provisioners.is_empty() || !self.externals.is_empty() {
            return Vec::new();
        }
        let variable = |name: &str| self.value(assigned?, name);
        let scope = Scope::new(&variable, &self.locals);
        let [mut packaged, written] = [&self.packaged, &self.written].map(|paths| {
            let paths = paths.iter().filter_map(|path| scope.text(path, &[]));
            Vec::from_iter(paths.map(|path| path.trim_start_matches("./").to_owned()))
        });
        packaged.retain(|path| {
            !path.contains(UNKNOWN)
                && !path.starts_with('/')
                && !written.iter().any(|file| std::path::Path::new(file).starts_with(path))
        });
        packaged
    }

    /// The values that the files of a root module expect in `terraform.workspace`. Var files are the automatic ones.
    pub fn workspace_names(files: &[(&str, &[u8])]) -> BTreeSet<String> {
        let (mut module, mut assigned, mut parsed) = (Self::default(), Assigned::new(), Vec::new());
        for (name, bytes) in files {
            let file = parse_templates(name, bytes).unwrap_or_default();
            if name.contains(".tfvars") {
                assigned.extend(members(&file).into_iter().map(|(name, value)| (name, Some(value))));
            } else {
                module.add(name, bytes);
                parsed.push(file);
            }
        }
        let variable = |name: &str| module.value(&assigned, name);
        Scope::new(&variable, &module.locals).workspace_names(&parsed)
    }

    fn value<'a>(&'a self, assigned: &'a Assigned, name: &str) -> Option<&'a Value> {
        let declared = self.variables.get(name).filter(|body| body["sensitive"] != true)?;
        assigned.get(name).map_or_else(|| declared.get("default"), Option::as_ref)
    }
}

fn members(body: &Value) -> Map<String, Value> {
    body.as_object().cloned().unwrap_or_default()
}

/// The only allowed account, or else the account of the assumed role.
fn aws_account(scope: &Scope<'_>, body: &Value) -> Argument {
    let allowed = match scope.text(body, &["allowed_account_ids", "1"]) {
        None => Argument::new(scope.text(body, &["allowed_account_ids", "0"])),
        Some(_) => Argument::Unknown,
    };
    match (allowed, scope.text(body, &["assume_role", "role_arn"]).filter(|arn| !arn.is_empty())) {
        (known @ Argument::Known(_), _) | (known, None) => known,
        (_, Some(arn)) => {
            Argument::new(Some(arn.split(':').nth(4).map_or_else(|| UNKNOWN.into(), str::to_owned)))
        }
    }
}

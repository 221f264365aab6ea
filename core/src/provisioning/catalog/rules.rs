//! What a catalog may say, what is installed for a size, and what differs between two catalogs.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value, json};

use super::extras::{self, Extras};
use super::inputs::merge;
use super::model::{CatalogFile, Chart, Service, ServiceChange, Size, Target};
use super::{ChartTarget, Module, chart_values, nesting};
use crate::formats::digest::Sha256Digest;
use crate::formats::releases::{ChartSource, chart_source, check_namespace, parse_timeout};
use crate::formats::shapes::differences;
use crate::formats::text::{is_line, parse_seconds};
use crate::formats::yaml::{self, Dialect, Node, YamlError};
use crate::platform::audit::canonical_json;
use crate::targets::variables::check_key;
use crate::targets::workspaces::{InvalidField, LocalRepos, NewWorkspace, Settings};

/// The largest file, in bytes.
const FILE_BYTES_MAX: usize = 512 << 10;
const SERVICES_MAX: usize = 200;
const SIZES_MAX: usize = 20;
const OUTPUTS_MAX: usize = 20;
const SECRETS_MAX: usize = 20;
const SECRET_CHARS: std::ops::RangeInclusive<u16> = 16..=128;
const NAME_CHARS_MAX: usize = 30;
const DESCRIPTION_CHARS_MAX: usize = 500;
const IN_FLIGHT_MAX: u16 = 50;
/// Differences of one service that are named.
const FIELDS_MAX: usize = 50;
/// What a checked chart never needs: its own is read.
const TIMEOUT_SECONDS: u64 = 600;

/// Reads and checks a file. The reason names the place in it.
pub fn parse(text: &str) -> Result<CatalogFile, InvalidField> {
    Ok(parse_all(text)?.0)
}

pub(crate) fn parse_all(text: &str) -> Result<(CatalogFile, BTreeMap<String, Extras>), InvalidField> {
    let invalid = |why: String| InvalidField::new("catalog", why);
    if text.len() > FILE_BYTES_MAX {
        return Err(invalid("is larger than 512 KiB".into()));
    }
    let root = yaml::parse(text.as_bytes(), Dialect::Strict).map_err(|error| invalid(error.to_string()))?;
    let file = read(&root)
        .map_err(|error| invalid(nesting::misplaced_key(&root).unwrap_or_else(|| error.to_string())))?;
    if file.services.len() > SERVICES_MAX {
        return Err(invalid("has more than 200 services".into()));
    }
    for (name, service) in &file.services {
        check(name, service).map_err(|(place, why)| invalid(format!("services.{name}{place} {why}")))?;
    }
    Ok((file, extras::read(&root).map_err(invalid)?))
}

/// Only chart values get Helm's types. In Terraform variables and input schemas, `no` and `0644` are text.
fn read(root: &Node) -> Result<CatalogFile, YamlError> {
    let values = |parent: Option<&Node>| match parent.and_then(|parent| parent.get("values")) {
        Some(values) => values.to_helm_map(Dialect::Strict),
        None => Ok(Map::new()),
    };
    let mut file: CatalogFile =
        extras::PATHS.iter().fold(root.clone(), |root, path| root.without(path)).read()?;
    for (name, service) in root.get("services").into_iter().flat_map(|services| services.pairs()) {
        let Some(Service { helm: Some(chart), sizes, .. }) = file.services.get_mut(name) else { continue };
        chart.values = values(service.get("helm"))?;
        for (name, written) in service.get("sizes").into_iter().flat_map(|sizes| sizes.pairs()) {
            if let Some(size) = sizes.get_mut(name) {
                size.values = values(Some(written))?;
            }
        }
    }
    Ok(file)
}

/// A place below the service, and what is wrong there.
type Wrong = (String, String);

fn wrong(place: impl Into<String>, why: impl Into<String>) -> Wrong {
    (place.into(), why.into())
}

fn check(name: &str, service: &Service) -> Result<(), Wrong> {
    const NAME: &str =
        "must be 1 to 30 lowercase letters, digits or dashes, start with a letter and not end with a dash";
    if !is_name(name) {
        return Err(wrong("", NAME));
    }
    if !is_line(&service.description, DESCRIPTION_CHARS_MAX) {
        return Err(wrong(".description", "must be one line of 1 to 500 characters"));
    }
    match (&service.helm, &service.terraform) {
        (Some(chart), None) => {
            check_helm(chart)?;
            check_secrets(service)?;
            chart_values::check(service, chart)?;
        }
        (None, Some(module)) => check_module(service, module)?,
        _ => return Err(wrong("", "must have either helm or terraform")),
    }
    // YAML can write it, and Postgres cannot keep it.
    if json!(service).to_string().replace(r"\\", "").contains(r"\u0000") {
        return Err(wrong("", "must not contain NUL characters"));
    }
    if service.sizes.is_empty() || service.sizes.len() > SIZES_MAX {
        return Err(wrong(".sizes", "must define 1 to 20 sizes"));
    }
    if let Some(size) = service.sizes.keys().find(|size| !is_name(size)) {
        return Err(wrong(format!(".sizes.{size}"), NAME));
    }
    if let Some(schema) = &service.inputs {
        super::inputs::validator(schema).map_err(|why| wrong(".inputs", why))?;
        super::inputs::check_spelling(schema).map_err(|why| wrong(".inputs", why))?;
        super::inputs::check_defaults(schema).map_err(|why| wrong(".inputs", why))?;
    }
    check_lifetime(service)?;
    if let Some(window) = &service.maintenance_window {
        window.check().map_err(|(field, why)| wrong(format!(".maintenance_{field}"), why))?;
    }
    if !(1..=IN_FLIGHT_MAX).contains(&service.max_in_flight) {
        return Err(wrong(".max_in_flight", "must be between 1 and 50"));
    }
    if let Some(endpoint) = &service.endpoint {
        filled(endpoint).map_err(|why| wrong(".endpoint", why))?;
    }
    if service.outputs.len() > OUTPUTS_MAX {
        return Err(wrong(".outputs", "has more than 20 outputs"));
    }
    for (name, source) in &service.outputs {
        if !is_line(name, NAME_CHARS_MAX) || !is_line(&source.key, 253) {
            return Err(wrong(format!(".outputs.{name}"), "must have a single-line name and key"));
        }
        filled(&source.secret).map_err(|why| wrong(format!(".outputs.{name}.secret"), why))?;
    }
    Ok(())
}

fn check_helm(chart: &Chart) -> Result<(), Wrong> {
    let source = chart_source("", &chart.chart, chart.repo.as_deref())
        .map_err(|error| wrong(format!(".{}", error.field), error.reason))?;
    if matches!(source, ChartSource::Directory(_)) {
        return Err(wrong(".helm.repo", "is required unless the chart starts with oci://"));
    }
    // A range would be another chart tomorrow, without anybody having changed the catalog.
    if semver::Version::parse(chart.version.trim_start_matches('v')).is_err() {
        return Err(wrong(".helm.version", "must be an exact version, such as 1.2.3"));
    }
    if !is_line(&chart.cluster, 100) {
        return Err(wrong(".helm.cluster", "must be the name of a registered cluster"));
    }
    let namespace = chart.namespace.replace("{unit}", "u").replace("{release}", "r");
    check_namespace(&namespace).map_err(|why| wrong(".helm.namespace", why))?;
    parse_timeout(&chart.timeout).map_err(|why| wrong(".helm.timeout", why))?;
    Ok(())
}

fn check_secrets(service: &Service) -> Result<(), Wrong> {
    if service.secrets.len() > SECRETS_MAX {
        return Err(wrong(".secrets", "has more than 20 secrets"));
    }
    for (name, secret) in &service.secrets {
        let is_plain = name.bytes().all(|b| b.is_ascii_alphanumeric() || b"_-".contains(&b));
        if !is_plain || !is_line(name, NAME_CHARS_MAX) {
            return Err(wrong(
                format!(".secrets.{name}"),
                "must be 1 to 30 letters, digits, dashes or underscores",
            ));
        }
        if !SECRET_CHARS.contains(&secret.length) {
            return Err(wrong(format!(".secrets.{name}.length"), "must be between 16 and 128"));
        }
    }
    Ok(())
}

fn check_module(service: &Service, module: &Module) -> Result<(), Wrong> {
    // A catalog is stored as written, so a username, which may be a token, cannot be dropped from it.
    if url::Url::parse(&module.repo).is_ok_and(|url| url.scheme() != "ssh" && !url.username().is_empty()) {
        return Err(wrong(
            ".terraform.repo",
            "must not contain a username or password; remove the part before @",
        ));
    }
    Settings::validate(NewWorkspace::of_module(module, "instance"), LocalRepos::Refused).map_err(
        |error| {
            let field = match error.field {
                "repo_url" => "repo",
                "repo_ref" => "version",
                "tf_working_dir" => "path",
                same => same,
            };
            wrong(format!(".terraform.{field}"), error.reason)
        },
    )?;
    if service.endpoint.is_some() || !service.outputs.is_empty() || service.health.helm_test {
        let why = "uses its own endpoint_output and outputs; service-level endpoint, outputs and health are for Helm";
        return Err(wrong(".terraform", why));
    }
    if !service.secrets.is_empty() || service.volumes.is_some() {
        return Err(wrong(".terraform", "cannot be combined with secrets or volumes, which are for Helm"));
    }
    if module.outputs.len() > OUTPUTS_MAX {
        return Err(wrong(".terraform.outputs", "has more than 20 outputs"));
    }
    let inputs = service.inputs.as_ref().and_then(|schema| schema["properties"].as_object());
    let given = service.sizes.values().map(|size| &size.values).chain([&module.values]).chain(inputs);
    for name in given.flat_map(|values| values.keys()) {
        check_key(name).map_err(|why| wrong("", format!("has an invalid variable {name:?}: {why}")))?;
    }
    Ok(())
}

fn check_lifetime(service: &Service) -> Result<(), Wrong> {
    let age = |field: &str, text: &Option<String>| match text {
        None => Ok(None),
        Some(text) => parse_seconds(text)
            .map(Some)
            .ok_or_else(|| wrong(format!(".ttl.{field}"), "must be a duration such as 12h or 30d")),
    };
    match (age("default", &service.ttl.default)?, age("maximum", &service.ttl.maximum)?) {
        (Some(default), Some(maximum)) if default > maximum => {
            Err(wrong(".ttl.default", "must not be longer than the maximum"))
        }
        (None, Some(_)) => Err(wrong(".ttl.default", "is required when ttl.maximum is set")),
        _ => Ok(()),
    }
}

fn is_name(name: &str) -> bool {
    (1..=NAME_CHARS_MAX).contains(&name.len())
        && name.starts_with(|c: char| c.is_ascii_lowercase())
        && !name.ends_with('-')
        && name.bytes().all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-')
}

/// A text with placeholders: only those that there are.
fn filled(text: &str) -> Result<(), &'static str> {
    let rest = placed(text, "r", "n");
    if !is_line(text, 500) {
        return Err("must be one line of 1 to 500 characters");
    }
    if rest.contains(['{', '}']) {
        Err("supports only the placeholders {release} and {namespace}")
    } else {
        Ok(())
    }
}

/// Fills in where a release is.
pub(crate) fn placed(text: &str, release: &str, namespace: &str) -> String {
    text.replace("{release}", release).replace("{namespace}", namespace)
}

/// What is installed for each size, with its digest.
pub fn targets(service: &Service) -> BTreeMap<&str, (Target, Sha256Digest)> {
    let target = |size: &Size| {
        let of_chart = service.helm.as_ref().map(|chart| chart_target(chart, size));
        let (target, installed) =
            of_chart.or_else(|| Some(module_target(service.terraform.as_ref()?, size)))?;
        Some((target, Sha256Digest::of(canonical_json(&installed).as_bytes())))
    };
    service.sizes.iter().filter_map(|(name, size)| Some((name.as_str(), target(size)?))).collect()
}

/// The target, and what of it makes a difference to what is installed: not how long it may take.
fn chart_target(chart: &Chart, size: &Size) -> (Target, Value) {
    let mut values = chart.values.clone();
    merge(&mut values, &size.values);
    let installed = json!([chart.chart, chart.repo, chart.version, values]);
    let target = ChartTarget {
        chart: chart.chart.clone(),
        repo: chart.repo.clone(),
        version: chart.version.clone(),
        timeout_seconds: parse_timeout(&chart.timeout).unwrap_or(TIMEOUT_SECONDS),
        values,
    };
    (Target::Chart(target), installed)
}

/// The same: not where new instances go.
fn module_target(module: &Module, size: &Size) -> (Target, Value) {
    let mut module = module.clone();
    merge(&mut module.values, &size.values);
    let installed = json!([module.repo, module.path, module.version, module.values]);
    (Target::Module(module), installed)
}

/// What differs between two catalogs, service by service. How many instances that concerns is for the database to say.
pub(crate) fn compare(
    before: &BTreeMap<String, Service>,
    after: &BTreeMap<String, Service>,
) -> Vec<ServiceChange> {
    let names: BTreeSet<&String> = before.keys().chain(after.keys()).collect();
    let change = |name: &String, change: &str, fields: Vec<String>| ServiceChange {
        name: name.clone(),
        change: change.into(),
        fields,
        upgrades: 0,
    };
    names
        .into_iter()
        .filter_map(|name| match (before.get(name), after.get(name)) {
            (None, _) => Some(change(name, "added", Vec::new())),
            (_, None) => Some(change(name, "removed", Vec::new())),
            (Some(old), Some(new)) if old == new => None,
            (Some(old), Some(new)) => {
                let mut fields = Vec::new();
                differences(&json!(old), &json!(new), "", &mut fields);
                fields.truncate(FIELDS_MAX);
                Some(change(name, "changed", fields))
            }
        })
        .collect()
}

//! The remote modules and the providers that `init` installed for a plan.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::configurations::parse_literals;
use crate::text::is_line;

const DEPENDENCIES_MAX: usize = 1000;
const TEXT_CHARS_MAX: usize = 500;

crate::words! {
    /// Whether a source address is that of a module or of a provider.
    UsageKind {
        /// A module from a registry, a Git repository or a URL.
        Module => "module",
        /// A provider.
        Provider => "provider",
    }
}

/// The body of `PUT plan/usage`. It is complete: a plan that cannot list everything reports nothing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct UsageReport {
    /// Each source and version once, however often it is called.
    pub dependencies: BTreeSet<Dependency>,
}

/// One version of a module or provider.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Dependency {
    /// Module or provider.
    pub kind: UsageKind,
    /// The source address without user name, password and query.
    pub source: String,
    /// The selected version, or the `ref` of a Git source. `None` if the source has neither.
    pub version: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Manifest {
    modules: Vec<Call>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Call {
    source: String,
    version: Option<String>,
}

impl UsageReport {
    /// Reads `modules.json` and the dependency lock file, which `init` writes only if it needs them. `None` if either is
    /// malformed.
    pub fn read(manifest: Option<&[u8]>, lock_file: Option<&[u8]>) -> Option<Self> {
        let mut dependencies = BTreeSet::new();
        if let Some(bytes) = manifest {
            let manifest: Manifest = serde_json::from_slice(bytes).ok()?;
            dependencies.extend(manifest.modules.into_iter().filter_map(remote_module));
        }
        if let Some(bytes) = lock_file {
            let locks = parse_literals(".terraform.lock.hcl", bytes).ok()?;
            for block in locks["provider"].as_array().into_iter().flatten() {
                let (source, lock) = block.as_object()?.iter().next()?;
                let version = Some(lock["version"].as_str()?.to_owned());
                dependencies.insert(Dependency {
                    kind: UsageKind::Provider,
                    source: source.clone(),
                    version,
                });
            }
        }
        Some(Self { dependencies })
    }

    /// Adds the remote `source` of a Terragrunt unit, which is the root module and so not in the manifest.
    #[must_use]
    pub fn with_unit_source(mut self, source: Option<&str>) -> Self {
        let call = source.map(|source| match source.strip_prefix("tfr://") {
            Some(address) => {
                Call { source: address.trim_start_matches('/').into(), version: parameter(source, "version") }
            }
            None => Call { source: source.into(), version: None },
        });
        self.dependencies.extend(call.and_then(remote_module));
        self
    }

    /// Removes URL credentials, and replaces each text for which `redact` returns one. The error is the exceeded limit.
    pub fn cleaned(self, redact: impl Fn(&str) -> Option<String>) -> Result<Self, String> {
        let clean = |text: String| redact(&text).unwrap_or(text);
        let mut dependencies = BTreeSet::new();
        for Dependency { kind, source, version } in self.dependencies {
            let (source, version) = (clean(without_credentials(&source)), version.map(clean));
            if !std::iter::once(&source).chain(&version).all(|text| is_line(text, TEXT_CHARS_MAX)) {
                return Err(format!(
                    "a source or version must be one line of 1 to {TEXT_CHARS_MAX} characters"
                ));
            }
            dependencies.insert(Dependency { kind, source, version });
        }
        if dependencies.len() > DEPENDENCIES_MAX {
            return Err(format!("at most {DEPENDENCIES_MAX} modules and providers can be reported"));
        }
        Ok(Self { dependencies })
    }
}

/// `None` for the root module and for local modules, which are part of their caller's code.
fn remote_module(call: Call) -> Option<Dependency> {
    if matches!(call.source.split(['/', '\\']).next(), Some("." | "..")) || call.source.is_empty() {
        return None;
    }
    let reference = parameter(&call.source, "ref");
    let version = call.version.into_iter().chain(reference).find(|text| !text.is_empty());
    Some(Dependency { kind: UsageKind::Module, source: without_credentials(&call.source), version })
}

fn parameter(source: &str, wanted: &str) -> Option<String> {
    let (_, query) = source.split_once('?')?;
    let (_, value) = url::form_urlencoded::parse(query.as_bytes()).find(|(name, _)| name == wanted)?;
    Some(value.into_owned())
}

/// The whole query is dropped: it can hold an SSH key, cloud keys or a signature. A user name can be a token.
fn without_credentials(source: &str) -> String {
    let address = source.split(['?', '#']).next().unwrap_or_default();
    let scheme_end = address.find("://").map(|at| at + 3).or_else(|| address.find("::").map(|at| at + 2));
    let (scheme, rest) = address.split_at(scheme_end.unwrap_or(0));
    let authority = rest.split('/').next().unwrap_or_default();
    format!("{scheme}{}", &rest[authority.rfind('@').map_or(0, |at| at + 1)..])
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn lines(report: &UsageReport) -> Vec<String> {
        let line = |one: &Dependency| format!("{} {}", one.source, one.version.as_deref().unwrap_or("-"));
        report.dependencies.iter().map(line).collect()
    }

    #[test]
    fn remote_modules_and_providers_are_listed_once_without_credentials() {
        let manifest = json!({ "Modules": [
            { "Key": "", "Source": "" },
            { "Source": "../labels" },
            { "Source": "registry.terraform.io/acme/vpc/aws//modules/nat", "Version": "1.4.0" },
            { "Source": "registry.terraform.io/acme/vpc/aws//modules/nat", "Version": "1.4.0" },
            { "Source": "git::https://me:p@ss@git.example.com/a.git//dns?depth=1&ref=dns%2Fv2" },
            { "Source": "git::git@git.example.com:b.git?sshkey=c2VjcmV0&ref=main" },
            { "Source": "s3::https://s3.example.com/b/c@2.zip?aws_access_key_secret=secret" },
        ] });
        let locks = "provider \"registry.terraform.io/hashicorp/aws\" {\n  version = \"5.1.0\"\n  hashes = [\"h1:a\"]\n}\n";
        let report =
            UsageReport::read(Some(manifest.to_string().as_bytes()), Some(locks.as_bytes())).unwrap();
        let expected = [
            "git::git.example.com:b.git main",
            "git::https://git.example.com/a.git//dns dns/v2",
            "registry.terraform.io/acme/vpc/aws//modules/nat 1.4.0",
            "s3::https://s3.example.com/b/c@2.zip -",
            "registry.terraform.io/hashicorp/aws 5.1.0",
        ];
        assert_eq!(lines(&report), expected);
        assert_eq!(report.clone().cleaned(|_| None), Ok(report.clone()));
        let redacted = report.cleaned(|text| (text == "main").then(|| "***".to_owned())).unwrap();
        assert_eq!(lines(&redacted)[0], "git::git.example.com:b.git ***");
    }

    #[test]
    fn the_source_of_a_terragrunt_unit_is_a_module() {
        let report = UsageReport { dependencies: BTreeSet::new() }
            .with_unit_source(Some("tfr:///acme/vpc/aws?version=3.5.0"))
            .with_unit_source(Some("git@git.example.com:a.git//vpc?ref=v1"));
        assert_eq!(lines(&report), ["acme/vpc/aws 3.5.0", "git.example.com:a.git//vpc v1"]);
    }

    #[test]
    fn a_malformed_file_or_an_exceeded_limit_gives_no_report() {
        assert!(UsageReport::read(None, None).unwrap().dependencies.is_empty());
        assert_eq!(UsageReport::read(Some(b"{".as_slice()), None), None);
        assert_eq!(UsageReport::read(None, Some(b"provider \"a\" {}\n".as_slice())), None);
        let module = |n: usize| Dependency { kind: UsageKind::Module, source: n.to_string(), version: None };
        let report = UsageReport { dependencies: (0..=DEPENDENCIES_MAX).map(module).collect() };
        assert!(report.cleaned(|_| None).is_err());
    }
}

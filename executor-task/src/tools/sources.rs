//! Where releases of each tool are downloaded from: a mirror if one is set, otherwise the vendor.

use std::collections::BTreeMap;

use plumbline_formats::programs::{self, Known};
use semver::Version;
use serde::Deserialize;
use serde::de::IgnoredAny;

use super::architecture;
use super::releases::Release;
use crate::download;
use crate::error::StepError;

const TERRAFORM_SITE: &str = "https://releases.hashicorp.com";
const TOFU_SITE: &str = "https://github.com/opentofu/opentofu/releases/download";
const TOFU_INDEX: &str = "https://get.opentofu.org/tofu/api.json";
const TERRAGRUNT_SITE: &str = "https://github.com/gruntwork-io/terragrunt/releases/download";
const HELM_SITE: &str = "https://get.helm.sh";
const INDEX_BYTES_MAX: usize = 32 << 20;

/// The download settings. URLs have no trailing slash.
#[derive(Clone, Default)]
pub(crate) struct Sources {
    /// A mirror of all tools, in HashiCorp's layout.
    pub(crate) tool_mirror: Option<String>,
    /// A mirror of OpenTofu, in its vendor's layout.
    pub(crate) tofu_mirror: Option<String>,
    /// A mirror of Terragrunt, in its vendor's layout.
    pub(crate) terragrunt_mirror: Option<String>,
    /// A mirror of Helm, in its vendor's layout.
    pub(crate) helm_mirror: Option<String>,
    /// Whether a tool without a mirror is downloaded from its vendor.
    pub(crate) uses_vendors: bool,
}

/// The source of one tool.
pub(super) struct Source {
    name: String,
    url: String,
    layout: Layout,
    index_url: Option<String>,
}

#[derive(Clone, Copy)]
enum Layout {
    HashiCorp,
    OpenTofu,
    Terragrunt,
    Helm,
    /// That of a further program's vendor.
    Program(&'static Known),
}

impl Sources {
    /// `None` if the tool has no mirror and vendor downloads are off.
    pub(super) fn of(&self, name: &str) -> Option<Source> {
        let (own_mirror, site, layout) = match name {
            "tofu" => (self.tofu_mirror.as_deref(), TOFU_SITE, Layout::OpenTofu),
            "terragrunt" => (self.terragrunt_mirror.as_deref(), TERRAGRUNT_SITE, Layout::Terragrunt),
            "helm" => (self.helm_mirror.as_deref(), HELM_SITE, Layout::Helm),
            _ if let Some(known) = programs::find(name) => {
                (None, known.directory_url, Layout::Program(known))
            }
            _ => (None, TERRAFORM_SITE, Layout::HashiCorp),
        };
        // HashiCorp's own site can be set as the mirror, but has only Terraform.
        let shared = self.tool_mirror.as_deref().filter(|url| name == "terraform" || *url != TERRAFORM_SITE);
        let (url, layout) = match (own_mirror, shared) {
            (Some(url), _) => (url, layout),
            (None, Some(url)) => (url, Layout::HashiCorp),
            (None, None) => (self.uses_vendors.then_some(site)?, layout),
        };
        let index_url = match (layout, shared) {
            (Layout::Helm | Layout::Terragrunt | Layout::Program(_), _) => None,
            (Layout::HashiCorp, _) => Some(format!("{url}/{name}/index.json")),
            (Layout::OpenTofu, Some(shared)) => Some(format!("{shared}/{name}/index.json")),
            (Layout::OpenTofu, None) if url == TOFU_SITE => self.uses_vendors.then(|| TOFU_INDEX.into()),
            (Layout::OpenTofu, None) => Some(format!("{url}/api.json")),
        };
        Some(Source { name: name.to_owned(), url: url.to_owned(), layout, index_url })
    }
}

impl Source {
    /// The files of one version for this machine.
    pub(super) fn release(&self, version: &Version) -> Release {
        let Self { name, url, .. } = self;
        let directory_url = match self.layout {
            Layout::HashiCorp => format!("{url}/{name}/{version}"),
            Layout::OpenTofu | Layout::Terragrunt => format!("{url}/v{version}"),
            Layout::Program(known) => {
                let [directory_url, archive, checksums] = [url, known.archive, known.checksums].map(|text| {
                    text.replace("{version}", &version.to_string()).replace("{arch}", architecture())
                });
                return Release { directory_url, archive, checksums };
            }
            Layout::Helm => {
                let archive = format!("helm-v{version}-linux-{}.tar.gz", architecture());
                return Release {
                    directory_url: url.clone(),
                    checksums: format!("{archive}.sha256sum"),
                    archive,
                };
            }
        };
        if name == "terragrunt" {
            let archive = format!("terragrunt_linux_{}", architecture());
            return Release { directory_url, archive, checksums: "SHA256SUMS".into() };
        }
        Release {
            directory_url,
            archive: format!("{name}_{version}_linux_{}.zip", architecture()),
            checksums: format!("{name}_{version}_SHA256SUMS"),
        }
    }

    /// The versions in the source's index. A mirror need not have one.
    pub(super) async fn versions(&self) -> Result<Vec<Version>, StepError> {
        let Some(url) = &self.index_url else { return Ok(Vec::new()) };
        let host = download::host(url);
        let listed = match download::to_memory(url, INDEX_BYTES_MAX).await {
            Ok(Some(bytes)) => parse_index(&bytes)
                .ok_or_else(|| StepError::Permanent(format!("{host} returned an invalid version index"))),
            Ok(None) if self.is_mirror() => Ok(Vec::new()),
            Ok(None) => Err(StepError::Permanent(format!("{host} has no version index"))),
            // A bucket responds to a missing file with 403.
            Err(error) if self.is_mirror() && download::is_forbidden(&error) => Ok(Vec::new()),
            Err(error) => Err(error),
        };
        listed.map_err(|error| self.explain(&format!("list the versions of {}", self.name), error))
    }

    /// Whether this is not the vendor's site.
    pub(super) fn is_mirror(&self) -> bool {
        !matches!(self.layout, Layout::Program(_))
            && ![TERRAFORM_SITE, TOFU_SITE, TERRAGRUNT_SITE, HELM_SITE].contains(&self.url.as_str())
    }

    /// The host, for logs and errors.
    pub(super) fn host(&self) -> String {
        download::host(&self.url)
    }

    /// Adds what was attempted, and the remedy.
    pub(super) fn explain(&self, attempted: &str, error: StepError) -> StepError {
        let setting = mirror_setting(&self.name);
        let remedy = match (&error, self.is_mirror(), self.layout) {
            (_, true, Layout::HashiCorp) => "check the mirror in PLUMBLINE_TOOL_MIRROR".into(),
            (_, true, _) => format!("check the mirror in {setting}"),
            (StepError::Transient(_), false, _) => {
                format!("allow executors to reach that host over HTTPS, or set {setting} to a mirror")
            }
            (_, false, _) => format!("check the version and any proxy, or set {setting} to a mirror"),
        };
        error.reworded(|cause| format!("failed to {attempted}: {cause}; {remedy}"))
    }
}

/// The environment variable that sets the tool's mirror.
pub(super) fn mirror_setting(name: &str) -> &'static str {
    match name {
        "helm" => "PLUMBLINE_HELM_MIRROR",
        "tofu" => "PLUMBLINE_TOFU_MIRROR",
        "terragrunt" => "PLUMBLINE_TERRAGRUNT_MIRROR",
        _ => "PLUMBLINE_TOOL_MIRROR",
    }
}

/// HashiCorp's index is keyed by version, and OpenTofu's is a list.
fn parse_index(bytes: &[u8]) -> Option<Vec<Version>> {
    #[derive(Deserialize)]
    struct Index<T> {
        versions: T,
    }
    #[derive(Deserialize)]
    struct Entry {
        id: String,
    }
    let names = match serde_json::from_slice::<Index<BTreeMap<String, IgnoredAny>>>(bytes) {
        Ok(index) => Vec::from_iter(index.versions.into_keys()),
        Err(_) => {
            let index: Index<Vec<Entry>> = serde_json::from_slice(bytes).ok()?;
            Vec::from_iter(index.versions.into_iter().map(|entry| entry.id))
        }
    };
    Some(names.iter().filter_map(|name| name.parse().ok()).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The URLs of the checksums and of the index.
    fn urls(sources: &Sources, name: &str) -> Option<String> {
        let source = sources.of(name)?;
        let release = source.release(&Version::new(1, 9, 0));
        let checksums = release.checksums.replace(architecture(), "ARCH");
        Some(format!("{}/{checksums} {}", release.directory_url, source.index_url.unwrap_or_default()))
    }

    #[test]
    fn without_a_mirror_each_tool_comes_from_its_vendor_unless_that_is_off() {
        let vendors = Sources { uses_vendors: true, ..Sources::default() };
        let hashicorp = Sources { tool_mirror: Some(TERRAFORM_SITE.into()), ..vendors.clone() };
        for (name, expected) in [
            (
                "terraform",
                "https://releases.hashicorp.com/terraform/1.9.0/terraform_1.9.0_SHA256SUMS \
                 https://releases.hashicorp.com/terraform/index.json",
            ),
            (
                "tofu",
                "https://github.com/opentofu/opentofu/releases/download/v1.9.0/tofu_1.9.0_SHA256SUMS \
                 https://get.opentofu.org/tofu/api.json",
            ),
            ("terragrunt", "https://github.com/gruntwork-io/terragrunt/releases/download/v1.9.0/SHA256SUMS "),
            ("helm", "https://get.helm.sh/helm-v1.9.0-linux-ARCH.tar.gz.sha256sum "),
            ("sops", "https://github.com/getsops/sops/releases/download/v1.9.0/sops-v1.9.0.checksums.txt "),
        ] {
            assert_eq!(urls(&vendors, name).as_deref(), Some(expected));
            assert_eq!(urls(&hashicorp, name).as_deref(), Some(expected));
            assert_eq!(urls(&Sources::default(), name), None);
        }
    }

    #[test]
    fn a_tools_own_mirror_wins_over_the_shared_mirror_and_that_over_the_vendor() {
        let mut sources =
            Sources { tool_mirror: Some("all".into()), uses_vendors: true, ..Sources::default() };
        assert_eq!(
            urls(&sources, "tofu").unwrap(),
            "all/tofu/1.9.0/tofu_1.9.0_SHA256SUMS all/tofu/index.json"
        );
        sources.tofu_mirror = Some("own".into());
        assert_eq!(urls(&sources, "tofu").unwrap(), "own/v1.9.0/tofu_1.9.0_SHA256SUMS all/tofu/index.json");
        sources.tool_mirror = None;
        assert_eq!(urls(&sources, "tofu").unwrap(), "own/v1.9.0/tofu_1.9.0_SHA256SUMS own/api.json");
    }
}

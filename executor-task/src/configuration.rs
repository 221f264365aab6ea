//! What a repository says about itself: `plumbline.yaml`, or `terraducktel.yaml` for those who come from there.

use std::path::Path;

use plumbline_formats::releases::HelmBlock;
use plumbline_formats::yaml::{self, Dialect, YamlError};
use serde::Deserialize;

use crate::error::StepError;
use crate::files::read_left_by_child;
use crate::hooks::{self, Hooks};
use crate::links;

const FILE_BYTES_MAX: u64 = 64 << 10;
const OWN_NAMES: [&str; 2] = ["plumbline.yaml", "plumbline.yml"];
const OTHER_NAMES: [&str; 2] = ["terraducktel.yaml", "terraducktel.yml"];
const KEYS: [&str; 5] = ["tool", "tool_version", "terraform", "helm", "hooks"];
const TERRAFORM_KEYS: [&str; 1] = ["version"];

/// The settings in the file.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Configuration {
    /// `terraform` or `tofu`.
    pub(crate) tool: Option<String>,
    /// Exact version.
    pub(crate) tool_version: Option<String>,
    /// What a Helm workspace installs. An invalid block fails only Helm workspaces.
    pub(crate) helm: Option<Result<HelmBlock, YamlError>>,
    /// Commands at certain points of a run.
    pub(crate) hooks: Hooks,
    /// Unknown keys, which are ignored, each with its line.
    pub(crate) warnings: Vec<(String, Option<usize>)>,
}

#[derive(Deserialize)]
struct Document {
    tool: Option<String>,
    tool_version: Option<String>,
    terraform: Option<Terraform>,
    #[serde(default)]
    hooks: Hooks,
}

#[derive(Deserialize)]
struct Terraform {
    version: Option<String>,
}

/// Reads the file in the working directory. Returns its name with it; `None` if there is none.
pub(crate) fn load(directory: &Path, root: &Path) -> Result<Option<(String, Configuration)>, StepError> {
    let mut found = Vec::new();
    for name in OWN_NAMES.into_iter().chain(OTHER_NAMES) {
        let Some(path) = links::resolve(&directory.join(name), root)? else { continue };
        let text = read_left_by_child(&path, FILE_BYTES_MAX)
            .map_err(|error| StepError::Permanent(format!("{name} cannot be read: {error}")))?;
        if let Some(text) = text {
            found.push((name, text));
        }
    }
    match found.as_slice() {
        [] => Ok(None),
        [(name, text)] => {
            let parsed = parse(text).map_err(|reason| StepError::Permanent(format!("{name}: {reason}")))?;
            Ok(Some(((*name).to_owned(), parsed)))
        }
        [(one, _), (other, _), ..] => {
            Err(StepError::Permanent(format!("both {one} and {other} exist; keep one of them")))
        }
    }
}

fn parse(text: &[u8]) -> Result<Configuration, String> {
    let root = yaml::parse(text, Dialect::Strict).map_err(|error| error.to_string())?;
    let document: Document = root.read().map_err(|error| error.to_string())?;
    let helm = root.get("helm").and_then(|block| block.read::<Option<HelmBlock>>().transpose());
    let warning = |block: &str, key: &YamlError| (format!("{block}{}", key.problem()), key.line());
    let mut warnings = Vec::from_iter(root.unknown_keys(&KEYS).iter().map(|key| warning("", key)));
    if let Some(terraform) = root.get("terraform") {
        warnings
            .extend(terraform.unknown_keys(&TERRAFORM_KEYS).iter().map(|key| warning("terraform: ", key)));
    }
    hooks::check(&document.hooks)?;
    let versions = [document.terraform.and_then(|terraform| terraform.version), document.tool_version];
    let mut tool_version = None;
    for version in versions.into_iter().flatten().filter(|version| !version.trim().is_empty()) {
        let version = exact_version(&version)?;
        if tool_version.as_ref().is_some_and(|earlier| *earlier != version) {
            return Err("terraform.version and tool_version differ".into());
        }
        tool_version = Some(version);
    }
    match document.tool.as_deref() {
        None | Some("terraform" | "tofu") => {
            let Document { tool, hooks, .. } = document;
            Ok(Configuration { tool, tool_version, helm, hooks, warnings })
        }
        Some(_) => Err("tool must be terraform or tofu".into()),
    }
}

fn exact_version(text: &str) -> Result<String, String> {
    let text = text.strip_prefix('v').unwrap_or(text);
    semver::Version::parse(text)
        .map(|version| version.to_string())
        .map_err(|_| "the version must be exact, like \"1.11.4\"".into())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn version(text: &str) -> Result<Option<String>, String> {
        parse(text.as_bytes()).map(|configuration| configuration.tool_version)
    }

    #[test]
    fn versions_are_exact() {
        assert_eq!(version("terraform:\n  version: v1.9.8\n"), Ok(Some("1.9.8".into())));
        assert_eq!(version("tool: tofu\ntool_version: \"1.8.0\"\n"), Ok(Some("1.8.0".into())));
        assert_eq!(version("helm:\n  chart: x\n"), Ok(None));
        assert_eq!(version(""), Ok(None));
        assert!(version("terraform:\n  version: 1.10\n").is_err());
        assert!(version("terraform:\n  version: \"~> 1.9\"\n").is_err());
        assert!(version("tool_version: \"1.9.8\"\nterraform:\n  version: \"1.9.7\"\n").is_err());
        assert!(version("tool: pulumi\n").is_err());
        assert!(version("- a list").is_err());
    }

    #[test]
    fn an_empty_version_is_not_set() {
        let empty = include_str!("../../tests/fixtures/cases/files/yaml/terraducktel-empty-version.yaml");
        assert_eq!(version(empty), Ok(None));
        assert_eq!(version(&format!("{empty}tool_version: 1.9.8\n")), Ok(Some("1.9.8".into())));
        assert_eq!(version("# Only a comment.\n"), Ok(None));
    }

    #[test]
    fn unknown_keys_are_named_with_the_nearest_known_key() {
        let misspelt = include_str!("../../tests/fixtures/cases/files/yaml/plumbline-misspelt.yaml");
        let text = format!("{misspelt}terraform: {{verison: 1.9.8}}\n");
        assert_eq!(
            parse(text.as_bytes()).unwrap().warnings,
            [
                ("unknown key `tool-version`; the nearest known key is `tool_version`".to_owned(), Some(1)),
                ("unknown key `hook`; the nearest known key is `hooks`".to_owned(), Some(2)),
                ("terraform: unknown key `verison`; the nearest known key is `version`".to_owned(), Some(4)),
            ]
        );
        for (text, part) in [
            ("hooks: {pre-plan: [make]}", "nearest known key is `pre_plan`"),
            ("hooks: {pre_plan: [{run: make, timeout: 5}]}", "nearest known key is `timeout_seconds`"),
            ("hooks:\n  pre_plan: [a]\n  pre_plan: [b]", "duplicate key `pre_plan`"),
        ] {
            let error = parse(text.as_bytes()).unwrap_err();
            assert!(error.contains(part), "{error}");
        }
    }

    #[test]
    fn a_file_saved_on_windows_has_the_same_settings() {
        let marked = include_str!("../../tests/fixtures/cases/files/saved/plumbline-bom.yaml");
        let expected = parse(b"tool: terraform\nhooks: {pre_plan: [echo hello]}").unwrap();
        let utf16: Vec<u8> = marked.replace('\n', "\r\n").encode_utf16().flat_map(u16::to_le_bytes).collect();
        assert_eq!(parse(marked.as_bytes()).unwrap(), expected);
        assert_eq!(parse(&utf16).unwrap(), expected);
    }

    #[test]
    fn hooks_are_lines_or_lines_with_a_time_of_their_own() {
        let hooks = |text: &str| parse(text.as_bytes()).map(|configuration| configuration.hooks);
        let found = hooks(
            "hooks:\n  pre_plan: [make]\n  post_apply:\n    - run: ./smoke\n      timeout_seconds: 5\n",
        );
        assert_eq!(found.unwrap().len(), 2);
        for wrong in [
            "before_plan: [make]",
            "pre_plan: make",
            "pre_plan: ['']",
            "pre_plan: [{run: x, timeout: 5}]",
            "pre_plan: [{run: x, timeout_seconds: 0}]",
        ] {
            assert!(hooks(&format!("hooks:\n  {wrong}\n")).is_err(), "{wrong}");
        }
    }

    #[test]
    fn two_files_are_refused_and_links_out_of_the_repository_are_not_followed() {
        let directory = tempfile::tempdir().unwrap();
        std::fs::write(directory.path().join("terraducktel.yaml"), "terraform:\n  version: \"1.9.8\"\n")
            .unwrap();
        assert!(load(directory.path(), directory.path()).unwrap().is_some());
        std::fs::write(directory.path().join("plumbline.yaml"), "").unwrap();
        assert!(load(directory.path(), directory.path()).is_err());
        std::fs::remove_file(directory.path().join("plumbline.yaml")).unwrap();
        std::os::unix::fs::symlink("/etc/passwd", directory.path().join("plumbline.yml")).unwrap();
        assert!(load(directory.path(), directory.path()).is_err());
    }
}

//! Which tool and version a run asks for.

use std::collections::BTreeSet;
use std::path::Path;

use plumbline_formats::configurations::{
    Module, VersionConstraint, is_configuration_file, tf_name, tool_versions,
};
use plumbline_formats::notices::{IGNORED_SETTING, Notice, UNUSED_SETTING};
use plumbline_formats::protocol;
use semver::Version;

use crate::configuration::Configuration;
use crate::error::StepError;
use crate::files::read_left_by_child;
use crate::links;
use crate::logs::Log;

const VERSION_FILE_BYTES_MAX: u64 = 1 << 20;

/// Whether the tool obeys `required_version` in `.tf` files. OpenTofu leaves it to Terraform since 1.12.
pub(crate) fn obeys_required_version(tool: &str, version: &Version) -> bool {
    tool != "tofu" || (version.major, version.minor) < (1, 12)
}

/// What is wanted.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Wish {
    /// `terraform`, `tofu` or `helm`.
    pub(crate) name: String,
    /// Exact, or the newest.
    pub(crate) version: Option<Version>,
    /// Version constraints, as written, that the newest must satisfy.
    pub(crate) constraints: Vec<String>,
    /// The module's `required_version`s, for the versions that [obey them](obeys_required_version).
    pub(crate) required_versions: Vec<String>,
}

impl Wish {
    /// Adds the constraints of the root module.
    pub(crate) fn follow_module(&mut self, module: &Module) {
        self.required_versions.clone_from(&module.required_versions);
        if self.name == "tofu" {
            module.tofu_versions.iter().for_each(|text| self.constrain(text));
        }
    }

    /// Adds a constraint, unless it is empty or known.
    pub(crate) fn constrain(&mut self, text: &str) {
        if !text.is_empty() && !self.constraints.iter().any(|known| known == text) {
            self.constraints.push(text.to_owned());
        }
    }

    /// Takes the version from the tool's version file, nearest to the working directory, unless one is selected already.
    pub(crate) fn follow_version_file(
        &mut self,
        directory: &Path,
        root: &Path,
        log: &Log,
    ) -> Result<(), StepError> {
        if self.version.is_some() || !self.constraints.is_empty() {
            return Ok(());
        }
        let Some((file, text)) = find_version_file(&self.name, directory, root)? else { return Ok(()) };
        log.line(&format!("{file} specifies {text}"));
        let numbers = text.trim_start_matches('v');
        match Version::parse(numbers) {
            Ok(version) => self.version = Some(version),
            Err(_) if numbers.splitn(2, '.').all(|part| part.parse::<u64>().is_ok()) => {
                self.constraints.push(format!("~> {numbers}.0"))
            }
            Err(_) if VersionConstraint::parse(&text).is_some() => self.constraints.push(text),
            Err(_) if matches!(text.as_str(), "latest" | "latest-allowed" | "latest-stable") => {}
            Err(_) if text == "min-required" || text.contains([':', '{']) => {
                log.warning(Notice::warning(UNUSED_SETTING, format!(
                    "{file}: {text} is not supported; using the newest version that required_version allows"
                )));
            }
            Err(_) => {
                return Err(StepError::Permanent(format!("{file} must contain a version, such as 1.11.4")));
            }
        }
        Ok(())
    }

    /// Terraform ignores `.tofu` files, and would destroy their resources. Code for both tools has a `.tf` file for each.
    pub(crate) fn check_tofu_files(&self, directory: &Path, root: &Path, log: &Log) -> Result<(), StepError> {
        if self.name == "tofu" {
            return Ok(());
        }
        if self.version.is_none()
            && self.constraints.is_empty()
            && find_version_file(&self.name, directory, root)?.is_none()
            && let Some((file, _)) = find_version_file("tofu", directory, root)?
        {
            let summary = format!(
                "{file} pins OpenTofu, but the run uses Terraform; run `plumb workspace update WORKSPACE --tool tofu`"
            );
            log.warning(Notice::warning(IGNORED_SETTING, summary));
        }
        let entries = std::fs::read_dir(directory)
            .map_err(StepError::machine("failed to list the working directory"))?;
        let names = BTreeSet::from_iter(
            entries.flatten().map(|entry| entry.file_name().to_string_lossy().into_owned()),
        );
        for name in names.iter().filter(|name| is_configuration_file(name)) {
            let Some(twin) = tf_name(name) else { continue };
            let summary = format!(
                "the run uses Terraform, which ignores {name}; run `plumb workspace update WORKSPACE --tool tofu`, or set \
                 `tool: terraform` in plumbline.yaml to ignore the file"
            );
            if !names.contains(&twin) {
                return Err(StepError::Permanent(summary));
            }
            log.warning(Notice::warning(IGNORED_SETTING, summary));
        }
        Ok(())
    }

    /// Every constraint once, as written.
    pub(super) fn written(&self) -> Vec<&str> {
        let required = self.required_versions.iter().filter(|text| !self.constraints.contains(text));
        self.constraints.iter().chain(required).map(String::as_str).collect()
    }

    /// Whether a version satisfies the constraints that it obeys.
    pub(super) fn allows(&self, version: &Version) -> bool {
        let obeyed = if obeys_required_version(&self.name, version) {
            self.written()
        } else {
            self.constraints.iter().map(String::as_str).collect()
        };
        combine(&obeyed).allows(version)
    }
}

/// The constraints as one. Those that do not parse are left to the tool, which reports them.
pub(super) fn combine(constraints: &[&str]) -> VersionConstraint {
    let valid = constraints.iter().copied().filter(|text| VersionConstraint::parse(text).is_some());
    VersionConstraint::parse(&Vec::from_iter(valid).join(",")).unwrap_or_default()
}

/// The path of the nearest file that pins the tool, and its version as written.
pub(super) fn find_version_file(
    tool: &str,
    directory: &Path,
    root: &Path,
) -> Result<Option<(String, String)>, StepError> {
    for directory in directory.ancestors().take_while(|directory| directory.starts_with(root)) {
        for name in tool_versions::files_of(tool) {
            let path = directory.join(name);
            // `mise` and `.config` can also be files.
            if !path.is_file() {
                continue;
            }
            let Some(real) = links::resolve(&path, root)? else { continue };
            let file = links::shown(&path, root);
            let mut versions = read_left_by_child(&real, VERSION_FILE_BYTES_MAX)
                .map_err(|error| error.to_string())
                .and_then(|bytes| tool_versions::parse(name, &bytes.unwrap_or_default()))
                .map_err(|error| StepError::Permanent(format!("{file} cannot be read: {error}")))?;
            if let Some(version) = versions.remove(tool) {
                return Ok(Some((file, version)));
            }
        }
    }
    Ok(None)
}

/// What to use: a pinned version is exact; else the repository decides, then the workspace.
pub(crate) fn wish(asked: &protocol::Tool, repository: Option<&Configuration>) -> Result<Wish, StepError> {
    let repository = repository.filter(|_| !asked.pinned);
    let name = repository.and_then(|found| found.tool.clone()).unwrap_or_else(|| asked.name.clone());
    if !matches!(name.as_str(), "terraform" | "tofu") {
        return Err(StepError::Permanent(format!("the tool must be terraform or tofu, not {name:?}")));
    }
    let mut version = match repository.and_then(|found| found.tool_version.clone()) {
        Some(version) => Some(version),
        // A version that the workspace names is one of its own tool.
        None if name == asked.name => asked.version.clone(),
        None => None,
    };
    let constraints = Vec::from_iter(version.take_if(|text| VersionConstraint::is_explicit(text)));
    Ok(Wish { name, version: exact(version)?, constraints, ..Wish::default() })
}

/// The same for a Helm workspace.
pub(crate) fn helm_wish(
    asked: &protocol::Tool,
    repository: Option<&Configuration>,
) -> Result<Wish, StepError> {
    let repository = repository.filter(|_| !asked.pinned).and_then(|found| found.tool_version.clone());
    Ok(Wish {
        name: "helm".into(),
        version: exact(repository.or_else(|| asked.version.clone()))?,
        ..Wish::default()
    })
}

fn exact(version: Option<String>) -> Result<Option<Version>, StepError> {
    version
        .map(|text| Version::parse(text.strip_prefix('v').unwrap_or(&text)))
        .transpose()
        .map_err(|_| StepError::Permanent("the tool's version must be exact, like 1.11.4".into()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn asked(version: Option<&str>, pinned: bool) -> protocol::Tool {
        protocol::Tool { name: "terraform".into(), version: version.map(Into::into), pinned }
    }

    #[test]
    fn the_repository_decides_before_the_workspace_unless_the_plan_has_pinned() {
        let repository = Configuration { tool_version: Some("1.9.8".into()), ..Configuration::default() };
        let version =
            |asked, repository| wish(&asked, repository).unwrap().version.map(|version| version.to_string());
        assert_eq!(version(asked(Some("1.11.4"), false), Some(&repository)).as_deref(), Some("1.9.8"));
        assert_eq!(version(asked(Some("1.11.4"), true), Some(&repository)).as_deref(), Some("1.11.4"));
        assert_eq!(version(asked(Some("1.11.4"), false), None).as_deref(), Some("1.11.4"));
        assert_eq!(version(asked(None, false), None), None);
        assert_eq!(wish(&asked(Some("~> 1.9"), false), None).unwrap().constraints, ["~> 1.9"]);
        assert!(wish(&asked(Some("1.x"), false), None).is_err());
        let tofu = Configuration { tool: Some("tofu".into()), ..Configuration::default() };
        assert_eq!(version(asked(Some("1.11.4"), false), Some(&tofu)), None);
    }

    #[test]
    fn opentofu_is_selected_by_the_constraints_that_it_obeys() {
        let required = "terraform { required_version = \"~> 1.9.0\" }";
        let language = "language {\n  compatible_with { opentofu = \"~> 1.12.0\" }\n}\n";
        for (tool, file, text, expected) in [
            ("terraform", "main.tf", required, &["1.9.1"][..]),
            ("tofu", "main.tf", required, &["1.9.1", "1.12.0", "1.13.2"]),
            ("tofu", "main.tofu", required, &["1.9.1"]),
            ("tofu", "main.tf", language, &["1.12.0"]),
        ] {
            let mut wish = Wish { name: tool.into(), ..Wish::default() };
            wish.follow_module(&Module::parse([(file, text.as_bytes())]));
            let mut versions = vec!["1.9.1", "1.11.5", "1.12.0", "1.13.2"];
            versions.retain(|version| wish.allows(&version.parse().unwrap()));
            assert_eq!(versions, expected, "{tool}, {file}: {text}");
        }
    }

    #[test]
    fn a_version_file_may_be_utf16() {
        let directory = tempfile::tempdir().unwrap();
        let root = directory.path().canonicalize().unwrap();
        let bytes = Vec::from_iter("\u{feff}# pinned\r\n1.9.8\r\n".encode_utf16().flat_map(u16::to_le_bytes));
        std::fs::write(root.join(".terraform-version"), bytes).unwrap();
        let (_, version) = find_version_file("terraform", &root, &root).unwrap().unwrap();
        assert_eq!(version, "1.9.8");
    }
}

//! Reads `atlantis.yaml`, versions 2 and 3, for an import, and for the values of a run.
//!
//! Every key is translated, has no effect, or yields a note. Notes name keys, flags and programs, never the values of
//! variables or arguments, which may be secrets.

mod patterns;
mod shell;
#[cfg(test)]
mod tests;
mod values;
mod workflows;

use std::collections::BTreeMap;

use serde::Deserialize;

pub use self::patterns::DirectoryPattern;
pub use self::values::{ProjectLink, Values};
use self::workflows::{Translation, Workflow};
use crate::workspaces::Tool;
use crate::yaml::{self, Dialect, Node, YamlError};

/// The file's names in the repository root, by precedence.
pub const FILES: [&str; 2] = ["atlantis.yaml", "atlantis.yml"];

const APPROVED: &str = "approved";
const FILE_KEYS: [&str; 4] = ["version", "projects", "workflows", "autodiscover"];
const PROJECT_KEYS: [&str; 11] = [
    "name",
    "dir",
    "workspace",
    "branch",
    "workflow",
    "terraform_version",
    "terraform_distribution",
    "autoplan",
    "depends_on",
    "execution_order_group",
    "plan_requirements",
];
/// Keys without a workspace setting: the value that needs no note, and advice for any other.
const UNTRANSLATED: [(&str, &str, &str); 15] = [
    ("abort_on_execution_order_fail", "true", "dependents always wait after a failure"),
    ("allowed_regexp_prefixes", "", "comment commands take names with `*` wildcards"),
    ("apply_requirements", "", "use approval rules and branch protection"),
    ("automerge", "false", "run `plumb repo update REPO --auto-merge true`"),
    ("custom_policy_check", "false", "use Rego policies"),
    ("delete_source_branch_on_merge", "false", "use the Git host's setting"),
    ("emoji_reaction", "", "the reactions are fixed"),
    ("import_requirements", "", "import blocks are approved like any change"),
    ("parallel_apply", "true", "workspaces apply in parallel unless they have dependencies"),
    ("parallel_plan", "true", "workspaces plan in parallel"),
    ("policies", "", "use Rego policies"),
    ("policy_check", "false", "use Rego policies"),
    ("repo_locking", "false", "plans take no locks"),
    ("repo_locks", "", "plans take no locks"),
    ("silence_pr_comments", "", "a pull request has one comment"),
];

/// A parsed file.
#[derive(Deserialize)]
pub struct Config {
    #[serde(rename = "version")]
    _version: SchemaVersion,
    /// In the order of the file.
    #[serde(default)]
    pub projects: Vec<Project>,
    #[serde(default)]
    workflows: BTreeMap<String, Workflow>,
    #[serde(default)]
    autodiscover: Autodiscover,
    /// What is not translated outside the projects.
    #[serde(skip)]
    pub notes: Vec<String>,
}

/// An item of `projects`.
#[derive(Default, Deserialize)]
pub struct Project {
    pub name: Option<String>,
    pub dir: DirectoryPattern,
    workspace: Option<String>,
    branch: Option<patterns::BranchPattern>,
    workflow: Option<String>,
    terraform_version: Option<ToolVersion>,
    terraform_distribution: Option<Distribution>,
    #[serde(default)]
    autoplan: Autoplan,
    /// Names of projects.
    #[serde(default)]
    pub depends_on: Vec<String>,
    /// Lower groups are applied first; the default is 0.
    pub execution_order_group: Option<i64>,
    #[serde(default)]
    plan_requirements: Vec<String>,
    #[serde(skip)]
    notes: Vec<String>,
}

/// What a project reads in one of its directories.
#[derive(Debug, PartialEq, Eq)]
pub struct Inputs {
    /// Relative to the directory; later files win.
    pub var_files: Vec<String>,
    /// The workflow's `-backend-config` file, relative to the directory.
    pub backend_file: Option<String>,
    /// The workflow's `-backend-config` settings.
    pub backend_settings: BTreeMap<String, String>,
    /// The Terraform workspace: the workflow's `TF_WORKSPACE`, or else the project's.
    pub workspace: String,
    pub values: Values,
    /// Relative to the repository root.
    pub trigger_paths: Vec<String>,
    /// What is not translated.
    pub notes: Vec<String>,
}

impl Config {
    /// Parses and validates a file.
    pub fn parse(bytes: &[u8]) -> Result<Self, YamlError> {
        let root = yaml::parse(bytes, Dialect::Strict)?;
        let mut config: Self = root.read()?;
        config.notes = notes(&root, &FILE_KEYS);
        config.notes.extend(unknown(root.get("autodiscover"), &["mode", "ignore_paths"]));
        let nodes = root.get("projects").map_or(&[][..], Node::items);
        for (project, node) in config.projects.iter_mut().zip(nodes) {
            project.notes = notes(node, &PROJECT_KEYS);
            project.notes.extend(unknown(node.get("autoplan"), &["enabled", "when_modified"]));
            if project.plan_requirements.iter().any(|one| one != APPROVED) {
                project.notes.push("of `plan_requirements`, only `approved` is translated".into());
            }
        }
        let is_used = |name: &String| config.projects.iter().any(|one| one.workflow.as_ref() == Some(name));
        let unused = config.workflows.keys().filter(|name| !is_used(name));
        let unused: Vec<String> =
            unused.map(|name| format!("workflow `{name}` is not translated: no project names it")).collect();
        config.notes.extend(unused);
        Ok(config)
    }

    /// Whether Atlantis plans a directory that is not listed as a project.
    pub fn discovers(&self, directory: &str) -> bool {
        let is_enabled = match self.autodiscover.mode {
            Some(Mode::Enabled) => true,
            Some(Mode::Disabled) => false,
            Some(Mode::Auto) | None => self.projects.is_empty(),
        };
        is_enabled && !self.autodiscover.ignore_paths.iter().any(|pattern| pattern.matches(directory))
    }

    /// `exists` tells whether the repository has a file, given relative to `directory`.
    pub fn inputs(
        &self,
        project: &Project,
        directory: &str,
        branch: &str,
        exists: impl Fn(&str) -> bool,
    ) -> Inputs {
        let mut notes = project.notes.clone();
        let environment = [
            ("WORKSPACE", project.workspace()),
            ("PROJECT_NAME", project.name.as_deref().unwrap_or_default()),
            ("DIR", "."),
            ("REPO_REL_DIR", directory),
            ("BASE_BRANCH_NAME", branch),
        ];
        let (mut translated, mut has_plan_step) = (Translation::default(), true);
        if let Some(name) = &project.workflow {
            if let Some(workflow) = self.workflows.get(name) {
                (translated, has_plan_step) =
                    (workflow.translate(&environment, &exists), workflow.has_plan_step());
                notes.extend(translated.notes.iter().map(|note| format!("workflow `{name}` {note}")));
            } else {
                notes.push(format!(
                    "workflow `{name}` is defined on the Atlantis server and is not translated; check its var files and \
                     commands"
                ));
            }
        }
        let Translation { mut var_files, backend_file, backend_settings, workspace, mut values, .. } =
            translated;
        // The built-in plan step passes this file last.
        let implicit = format!("env/{}.tfvars", project.workspace());
        if has_plan_step && exists(&implicit) {
            values.precede(&implicit);
            var_files.retain(|file| *file != implicit);
            var_files.push(implicit);
        }
        for file in var_files.iter().filter(|file| !exists(file)) {
            notes.push(format!("the var file {file} is not in the repository; plans fail until it is added"));
        }
        let when_modified = project.autoplan.when_modified.as_deref().unwrap_or_default();
        let trigger_paths = patterns::trigger_paths(when_modified, directory, &mut notes);
        if let Some(pattern) = project.branch.as_ref().filter(|pattern| pattern.matches(branch).is_none()) {
            notes.push(format!("`branch: {}` was not evaluated; check that it matches {branch}", pattern.0));
        }
        let workspace =
            workspace.filter(|name| !name.is_empty()).unwrap_or_else(|| project.workspace().to_owned());
        Inputs { var_files, backend_file, backend_settings, workspace, values, trigger_paths, notes }
    }
}

impl Project {
    /// The Terraform workspace.
    pub fn workspace(&self) -> &str {
        self.workspace.as_deref().filter(|name| !name.is_empty()).unwrap_or("default")
    }

    /// The `branch` pattern, if it is certain not to match this branch.
    pub fn other_branches(&self, branch: &str) -> Option<&str> {
        self.branch.as_ref().filter(|pattern| pattern.matches(branch) == Some(false)).map(|it| it.0.as_str())
    }

    /// An exact version, without `v`.
    pub fn tool_version(&self) -> Option<&str> {
        self.terraform_version.as_ref().map(|version| version.0.as_str())
    }

    /// `None` if the file does not specify it.
    pub fn tool(&self) -> Option<Tool> {
        self.terraform_distribution.as_ref().map(|distribution| match distribution {
            Distribution::Terraform => Tool::Terraform,
            Distribution::Opentofu => Tool::Tofu,
        })
    }

    /// Whether a pull request is planned only once it is approved.
    pub fn plans_after_review(&self) -> bool {
        self.plan_requirements.iter().any(|one| one == APPROVED)
    }

    /// Its name, or else its directory and Terraform workspace.
    pub fn label(&self, directory: &str) -> String {
        self.name.clone().unwrap_or_else(|| format!("{directory}:{}", self.workspace()))
    }

    /// Whether no change starts a plan automatically.
    pub fn is_autoplan_disabled(&self) -> bool {
        self.autoplan.enabled == Some(false)
            || self.autoplan.when_modified.as_ref().is_some_and(Vec::is_empty)
    }
}

#[derive(Default, Deserialize)]
struct Autoplan {
    enabled: Option<bool>,
    when_modified: Option<Vec<String>>,
}

#[derive(Default, Deserialize)]
struct Autodiscover {
    mode: Option<Mode>,
    #[serde(default)]
    ignore_paths: Vec<DirectoryPattern>,
}

#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum Mode {
    Auto,
    Enabled,
    Disabled,
}

#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum Distribution {
    Terraform,
    Opentofu,
}

#[derive(Deserialize)]
#[serde(try_from = "String")]
struct SchemaVersion;

impl TryFrom<String> for SchemaVersion {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        matches!(text.as_str(), "2" | "3").then_some(Self).ok_or("must be 2 or 3")
    }
}

#[derive(Deserialize)]
#[serde(try_from = "String")]
struct ToolVersion(String);

impl TryFrom<String> for ToolVersion {
    type Error = &'static str;

    /// Atlantis reads `v1.5` as 1.5.0.
    fn try_from(text: String) -> Result<Self, Self::Error> {
        let text = text.trim().trim_start_matches('v');
        let parsed =
            ["", ".0", ".0.0"].iter().find_map(|end| semver::Version::parse(&format!("{text}{end}")).ok());
        let parsed = parsed.ok_or("must be an exact version, such as v1.10.5")?;
        Ok(Self(semver::Version { build: semver::BuildMetadata::EMPTY, ..parsed }.to_string()))
    }
}

/// Notes on the keys of a mapping that are not in `translated`.
fn notes(node: &Node, translated: &[&str]) -> Vec<String> {
    let mut notes = Vec::new();
    for (key, neutral, advice) in UNTRANSLATED {
        let Some(set) = node.get(key) else { continue };
        let has_effect = match set.text() {
            Some(text) => !text.eq_ignore_ascii_case(neutral),
            None => !set.items().is_empty() || set.pairs().next().is_some(),
        };
        notes.extend(has_effect.then(|| format!("`{key}` is not translated: {advice}")));
    }
    let known: Vec<&str> = translated.iter().copied().chain(UNTRANSLATED.map(|(key, ..)| key)).collect();
    notes.extend(unknown(Some(node), &known));
    notes
}

fn unknown(node: Option<&Node>, known: &[&str]) -> Vec<String> {
    node.iter().flat_map(|node| node.unknown_keys(known)).map(|error| error.to_string()).collect()
}

//! The variables and the backend that the code of one workspace declares. Pure.

use serde::Serialize;
use utoipa::ToSchema;

use super::stacks::{Reader, Stack, UNREADABLE};
use super::supplies::{Supplied, Variables};
use super::{Readiness, accounts, state_need};
use crate::formats::configurations::{Cloud, is_configuration_file, variable_blocks};
use crate::formats::states::locations::can_keep;
use crate::formats::text::truncate;
use crate::targets::discovery::rules::{Survey, key};
use crate::targets::discovery::tree::{Tree, shown};
use crate::targets::discovery::var_files::Deployment;
use crate::targets::discovery::{Candidate, DeclaredBackend};
use crate::targets::variables::VariableCategory;
use crate::targets::workspaces::variants::Variant;
use crate::targets::workspaces::{Tool, WorkspaceKind};

const VARIABLES_MAX: usize = 500;
const TEXT_CHARS_MAX: usize = 1000;

/// What the code of a workspace declares at the tip of its Git ref.
#[derive(Clone, Debug, Default, Serialize, ToSchema)]
pub struct Declarations {
    /// The commit that was read. Null if the repository could not be read.
    pub commit_sha: Option<String>,
    /// The version of the workspace whose settings were used. Null if the repository could not be read.
    pub workspace_version: Option<i32>,
    /// Whether the directory was read as a Terragrunt unit.
    pub is_terragrunt_unit: bool,
    /// Why the code could not be read completely. Unless this is empty, `variables` may lack entries and sources.
    pub problems: Vec<String>,
    /// The variables of the root module, required ones first.
    pub variables: Vec<DeclaredVariable>,
    /// The clouds for which the root module needs credentials: `aws`, `gcp` or `azure`.
    pub clouds: Vec<String>,
    /// The `backend` or `cloud` block.
    pub backend: Option<DeclaredBackend>,
    /// Whether runs can leave the state in that backend.
    pub can_keep_backend: bool,
    /// The `-backend-config` file that matches the workspace's var files.
    pub backend_file: Option<String>,
    /// Whether the code shows a state outside Plumbline.
    #[serde(skip)]
    pub(in crate::targets::discovery) declares_state: bool,
}

/// A variable that the code declares.
#[derive(Clone, Debug, Default, Serialize, ToSchema)]
pub struct DeclaredVariable {
    /// Its name.
    pub name: String,
    /// `env` for an environment variable that a Terragrunt unit requires.
    pub category: VariableCategory,
    /// The type constraint, as written.
    #[serde(rename = "type")]
    pub kind: Option<String>,
    /// Its description.
    pub description: Option<String>,
    /// The default, as written. Null if there is none, or if the variable is sensitive.
    pub default: Option<String>,
    /// Whether it has no default.
    pub is_required: bool,
    /// Whether it is `sensitive` or `ephemeral`.
    pub is_sensitive: bool,
    /// Whether its value must be an HCL expression.
    pub is_hcl: bool,
    /// The last var file that sets it.
    pub var_file: Option<String>,
    /// Whether the Terragrunt unit's `inputs` set it.
    pub is_terragrunt_input: bool,
}

impl Declarations {
    pub(in crate::targets::discovery) fn unread(problem: &str) -> Self {
        Self { problems: vec![problem.to_owned()], ..Self::default() }
    }

    /// Reads one deployment of a directory.
    pub(in crate::targets::discovery) fn read(
        (survey, tree): (&Survey<'_>, &Tree),
        directory: &str,
        var_files: &[String],
        variant: Variant,
        tool: Tool,
    ) -> Self {
        let deployment = Deployment { variant, ..survey.deployment(directory, var_files) };
        let found = tree.resolve(directory).and_then(|path| survey.candidate(shown(&path), &deployment));
        let Some(mut candidate) = found.filter(|found| found.kind == WorkspaceKind::Terraform) else {
            return Self::unread(&format!("the directory {directory} has no Terraform code"));
        };
        candidate.tool = tool;

        let mut reader = Reader::new(survey, tree);
        let stack = reader.stack(&candidate, var_files, &Variables::default());
        let mut problems = problems(survey, &stack);
        let mut variables = variables((survey, &reader), &candidate, &stack);
        variables.sort_by_key(|variable| !variable.is_required);
        if variables.len() > VARIABLES_MAX {
            problems.push(format!("only {VARIABLES_MAX} of {} variables are listed", variables.len()));
            variables.truncate(VARIABLES_MAX);
        }
        let needs = Vec::from_iter(state_need(&candidate, &stack, &Supplied::default(), ""));
        let clouds = accounts::clouds(&stack, None).into_iter().map(|cloud| match cloud {
            Cloud::Aws => "aws",
            Cloud::Google => "gcp",
            Cloud::Azure => "azure",
        });
        let backend = candidate.backend;
        Self {
            commit_sha: None,
            workspace_version: None,
            is_terragrunt_unit: false,
            problems,
            variables,
            clouds: clouds.map(str::to_owned).collect(),
            can_keep_backend: stack.is_unit
                || backend.as_ref().is_some_and(|backend| can_keep(&backend.kind)),
            backend,
            backend_file: survey.backend_file(&candidate.path, var_files, &candidate.settings.variant),
            declares_state: Readiness { needs, proposed: None, workspace_id: None }.needs_state(),
        }
    }
}

fn variables(
    (survey, reader): (&Survey<'_>, &Reader<'_, '_>),
    candidate: &Candidate,
    stack: &Stack,
) -> Vec<DeclaredVariable> {
    let unit = survey.directories.units.all.get(key(&candidate.path));
    let generated = unit.into_iter().flat_map(|unit| &unit.provisions.generated);
    let generated = generated.filter(|(name, _)| is_configuration_file(name));
    let mut files =
        Vec::from_iter(stack.roots.iter().flat_map(|root| reader.files(root, candidate.tool == Tool::Tofu)));
    files.extend(generated.map(|(name, content)| (name.as_str(), content.as_bytes())));
    let declared = variable_blocks(&files).into_iter().map(|(name, block)| DeclaredVariable {
        category: VariableCategory::Terraform,
        kind: block.kind.as_deref().map(shortened),
        description: block.description.as_deref().map(shortened),
        default: block.default.as_deref().filter(|_| !block.is_sensitive).map(shortened),
        is_required: block.default.is_none(),
        is_sensitive: block.is_sensitive,
        is_hcl: block.is_complex(),
        var_file: stack.var_files.get(&name).cloned(),
        is_terragrunt_input: unit.is_some_and(|unit| unit.provisions.inputs.contains_key(&name)),
        name: shortened(&name),
    });
    let environment = stack.environment.iter().map(|name| DeclaredVariable {
        name: shortened(name),
        category: VariableCategory::Env,
        is_required: true,
        ..DeclaredVariable::default()
    });
    declared.chain(environment).collect()
}

fn problems(survey: &Survey<'_>, stack: &Stack) -> Vec<String> {
    let roots = stack.roots.iter().filter_map(|root| survey.directories.all.get(root.as_str()));
    let files =
        roots.flat_map(|root| &root.module.unreadable).map(|it| format!("{}: {}", it.file, it.reason));
    let doubt = stack.variables_doubt.iter().map(|doubt| format!("values may come from {doubt}"));
    // Unreadable files of called modules declare no variable of the root module.
    let gaps = stack.gaps.iter().filter(|gap| gap.kind == "variable" && gap.summary != UNREADABLE);
    files.chain(doubt).chain(gaps.map(|gap| format!("not determined: {}", gap.summary))).collect()
}

/// Postgres cannot store a NUL character in the task's result.
fn shortened(text: &str) -> String {
    let more = if text.chars().count() > TEXT_CHARS_MAX { "…" } else { "" };
    truncate(text, TEXT_CHARS_MAX).replace('\0', "") + more
}

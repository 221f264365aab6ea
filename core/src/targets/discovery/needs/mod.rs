//! What each candidate still needs in order to run, and the account and region that its providers propose.
//!
//! Invariants: what cannot be determined is listed as such. A proposal is used only on request. No value of a variable is
//! read from the database, and only values in the form of an ID or a name are taken from the code.

mod accounts;
mod builds;
mod declared;
mod stacks;
mod store;
mod supplies;
#[cfg(test)]
mod tests;
mod upstreams;

use std::collections::BTreeSet;

pub use self::declared::{Declarations, DeclaredVariable};
use self::stacks::{Reader, Stack};
use self::supplies::Supplied;
pub(super) use self::supplies::Supplies;
pub(super) use self::upstreams::state;
use super::listing::Known;
use super::places::{GLOBAL, clouds_of};
use super::rules::Survey;
use super::tree::Tree;
use super::{
    Candidate, Need, NeedInput, NeededAccount, NeededState, NeededVariable, Oddity, ProposedSettings,
    Readiness,
};
use crate::formats::actions::{Action, RemedyVariable, Subject};
use crate::formats::configurations::Program;
use crate::formats::programs;
use crate::formats::states::locations::can_keep;
use crate::formats::text::shell_word;
use crate::formats::variables::credentials::looks_secret;
use crate::formats::workspaces::backends::StateMode;
use crate::targets::workspaces::WorkspaceKind;
use crate::targets::workspaces::assignments::{self, PathAssignment};

/// Variables, and programs, that are listed for one stack.
const LISTED_MAX: usize = 20;

impl Readiness {
    /// Whether the code shows a state that Plumbline lacks.
    pub(super) fn needs_state(&self) -> bool {
        self.needs.iter().any(|need| need.kind == "state" && !need.is_undetermined)
    }
}

impl Need {
    /// `workspace` is a quoted argument.
    fn new(kind: &str, summary: String, action: Action, workspace: &str) -> Self {
        let command = Some(action.command(&Subject::workspace(workspace)));
        Self { command, action: Some(action), is_undetermined: false, ..Self::undetermined(kind, summary) }
    }

    fn with_input(self, input: NeedInput) -> Self {
        Self { input: Some(input), ..self }
    }

    fn undetermined(kind: &str, summary: impl Into<String>) -> Self {
        Self {
            kind: kind.into(),
            summary: summary.into(),
            command: None,
            action: None,
            is_undetermined: true,
            input: None,
        }
    }
}

/// What a request asks for.
#[derive(Default)]
pub(super) struct Choices {
    pub assignments: Vec<PathAssignment>,
    pub accept_proposed: bool,
}

impl Choices {
    /// Reports the patterns that select no new workspace, since a typo would otherwise leave the defaults in place.
    pub(super) fn unmatched(&self, candidates: &[Candidate]) -> Vec<Oddity> {
        let new = || candidates.iter().filter(|one| !one.already_imported);
        let unmatched =
            self.assignments.iter().filter(|it| !new().any(|one| it.selects(&one.path, &one.var_files)));
        let reason = "the assignment selects no new workspace; for imported ones, use plumb workspace assign";
        unmatched.map(|it| Oddity { path: it.pattern.clone(), reason: reason.into() }).collect()
    }
}

/// Applies the choices to the new candidates, and sets the readiness of all.
pub(super) fn assess(
    (survey, tree): (&Survey<'_>, &Tree),
    (existing, supplies): (&[Known], &Supplies),
    choices: &Choices,
    candidates: &mut [Candidate],
) {
    let mut reader = Reader::new(survey, tree);
    let mut reads = Vec::new();
    for (at, candidate) in candidates.iter_mut().enumerate() {
        let is_same = |known: &&Known| {
            known.workspace.is_of_repository
                && known.workspace.name == candidate.name
                && known.workspace.tf_working_dir == candidate.path
        };
        let known = candidate.already_imported.then(|| existing.iter().find(is_same)).flatten();
        let var_files = known.map_or(&candidate.var_files, |known| &known.workspace.var_files).clone();
        let mut variables = supplies.variables(known.map(|known| known.id));
        candidate.settings.values.variables.keys().for_each(|name| variables.add(name, false));
        candidate.settings.values.environment.keys().for_each(|name| variables.add(name, true));
        let stack = (candidate.kind == WorkspaceKind::Terraform)
            .then(|| reader.stack(candidate, &var_files, &variables));
        let stored = known.and_then(|known| supplies.workspaces.get(&known.id));
        if stored.is_none() {
            let chosen = assignments::combined(&choices.assignments, &candidate.path, &var_files);
            if let Some(stack) = stack.as_ref().filter(|_| choices.accept_proposed) {
                let proposed = accounts::propose(stack, &planned(candidate), supplies);
                apply(candidate, proposed.into());
            }
            apply(candidate, chosen);
        }
        let Some(stack) = stack else { continue };
        if stored.is_none() {
            for known in pinnable(&stack) {
                candidate.settings.programs.entry(known.name.into()).or_insert_with(|| known.version.into());
            }
        }
        let has = stored.cloned().unwrap_or_else(|| planned(candidate));
        let (name, proposed) = (shell_word(&candidate.name), accounts::propose(&stack, &has, supplies));
        let mut needs = variable_needs(&stack, &name);
        needs.extend(accounts::needs(&stack, (&has, &variables), supplies, &name));
        needs.extend(program_needs(&stack, &has, &name));
        needs.extend(build_need(&stack, &has, &name));
        needs.extend(state_need(candidate, &stack, &has, &name).map(|need| {
            if need.is_undetermined || has.keeps_backend {
                return need;
            }
            let accounts = accounts::with_kept_backend(&stack, (&has, &variables), supplies);
            need.with_input(state_input((survey, tree), candidate, &var_files, accounts))
        }));
        needs.extend(stack.gaps);
        reads.extend((!stack.upstreams.is_empty()).then_some((at, stack.upstreams)));
        let proposed = Some(proposed).filter(|proposed| *proposed != ProposedSettings::default());
        candidate.readiness = Readiness { needs, proposed, workspace_id: known.map(|known| known.id) };
    }
    upstreams::add_needs((survey, tree), (existing, supplies), &reads, candidates);
}

impl From<ProposedSettings> for PathAssignment {
    fn from(proposed: ProposedSettings) -> Self {
        let ProposedSettings { aws_account_id, region, gcp_project_id, azure_subscription_id } = proposed;
        Self { aws_account_id, region, gcp_project_id, azure_subscription_id, ..Self::default() }
    }
}

fn apply(candidate: &mut Candidate, chosen: PathAssignment) {
    candidate.environment_guessed &= chosen.environment.is_none();
    for (field, value) in [
        (&mut candidate.environment, chosen.environment),
        (&mut candidate.aws_account_id, chosen.aws_account_id),
        (&mut candidate.region, chosen.region),
    ] {
        value.into_iter().for_each(|value| *field = value);
    }
    candidate.settings.gcp_project_id = chosen.gcp_project_id.or(candidate.settings.gcp_project_id.take());
    candidate.settings.azure_subscription_id =
        chosen.azure_subscription_id.or(candidate.settings.azure_subscription_id.take());
}

/// What the import would give a new workspace.
fn planned(candidate: &Candidate) -> Supplied {
    let (subscription, project) = clouds_of(&candidate.path);
    let set = |text: &String| Some(text.clone()).filter(|text| text != GLOBAL);
    Supplied {
        aws_account_id: set(&candidate.aws_account_id),
        region: set(&candidate.region),
        gcp_project_id: candidate.settings.gcp_project_id.clone().or(project),
        azure_subscription_id: candidate
            .settings
            .azure_subscription_id
            .clone()
            .or(subscription)
            .map(|id| id.to_lowercase()),
        keeps_backend: candidate.settings.state_mode == Some(StateMode::External),
        programs: candidate.settings.programs.clone(),
        ..Supplied::default()
    }
}

fn variable_needs(stack: &Stack, name: &str) -> Vec<Need> {
    let (listed, rest) = stack.variables.split_at(LISTED_MAX.min(stack.variables.len()));
    let mut needs = Vec::from_iter(stack.environment.iter().take(LISTED_MAX).map(|key| {
        let is_secret = looks_secret(key, None, false);
        let input = NeededVariable { name: key.clone(), is_environment: true, is_secret, is_hcl: false };
        variable_need(format!("the environment variable {key}, for get_env"), input, name)
    }));
    if let Some(doubt) = stack.variables_doubt.as_ref().filter(|_| !listed.is_empty()) {
        let names = Vec::from_iter(listed.iter().map(|variable| variable.name.as_str())).join(", ");
        let more = if rest.is_empty() { String::new() } else { format!(" and {} more", rest.len()) };
        needs.push(Need::undetermined(
            "variable",
            format!("whether values for {names}{more} come from {doubt}"),
        ));
        return needs;
    }
    needs.extend(listed.iter().map(|variable| {
        let is_hcl = variable.is_complex;
        let is_secret = variable.is_sensitive || looks_secret(&variable.name, None, is_hcl);
        let input = NeededVariable { name: variable.name.clone(), is_environment: false, is_secret, is_hcl };
        variable_need(format!("a value for the variable {}", variable.name), input, name)
    }));
    if !rest.is_empty() {
        let summary = format!("values for {} more variables", rest.len());
        needs.push(Need::new("variable", summary, Action::setting("var-file", "FILE"), name));
    }
    needs
}

fn variable_need(summary: String, input: NeededVariable, name: &str) -> Need {
    let NeededVariable { is_environment, is_secret, is_hcl, .. } = input;
    let variable =
        RemedyVariable { name: input.name.clone(), is_environment, is_secret, is_hcl, ..Default::default() };
    Need::new("variable", summary, Action::SetVariable { variable }, name)
        .with_input(NeedInput::Variable(input))
}

/// The programs of the stack that a workspace can pin.
fn pinnable(stack: &Stack) -> impl Iterator<Item = &'static programs::Known> {
    stack.programs.iter().filter_map(|(program, _)| match program {
        Program::Missing(name) => programs::find(name),
        Program::Unknown => None,
    })
}

fn program_needs(stack: &Stack, has: &Supplied, name: &str) -> Vec<Need> {
    let (mut missing, mut needs) = (Vec::new(), Vec::new());
    let is_stock = has.executor_profile.is_none() && !has.has_pool;
    let unpinned =
        Vec::from_iter(pinnable(stack).filter(|known| is_stock && !has.programs.contains_key(known.name)));
    if !unpinned.is_empty() {
        let names = Vec::from_iter(BTreeSet::from_iter(unpinned.iter().map(|known| known.name))).join(", ");
        needs.push(Need::new(
            "program",
            format!("the programs {names}"),
            programs::pin(&has.programs, unpinned),
            name,
        ));
    }
    for (program, origin) in stack.programs.iter().take(LISTED_MAX) {
        match program {
            Program::Missing(program)
                if has.programs.contains_key(program) || (is_stock && programs::find(program).is_some()) => {}
            Program::Missing(program) => missing.push(format!("{program} (for {origin})")),
            Program::Unknown => needs.push(Need::undetermined(
                "program",
                format!("the programs that {origin} starts through a script or an expression"),
            )),
        }
    }
    let list = missing.join(", ");
    match &has.executor_profile {
        _ if missing.is_empty() => {}
        _ if has.has_pool => {
            needs.push(Need::undetermined("program", format!("whether the pool's agents have {list}")));
        }
        Some(profile) => {
            needs.push(Need::undetermined(
                "program",
                format!("whether the executor profile {profile} has {list}"),
            ));
        }
        None => {
            let action = Action::setting("profile", "EXECUTOR_PROFILE");
            needs.push(Need::new("program", format!("an executor image with {list}"), action, name));
        }
    }
    needs
}

fn build_need(stack: &Stack, has: &Supplied, name: &str) -> Option<Need> {
    let reasons = Vec::from_iter(stack.builds.iter().take(LISTED_MAX).map(String::as_str)).join("; ");
    let action = Action::setting("build-command", "COMMAND");
    (!reasons.is_empty() && !has.has_build_command)
        .then(|| Need::new("build", format!("a build step, probably: {reasons}"), action, name))
}

fn state_need(candidate: &Candidate, stack: &Stack, has: &Supplied, name: &str) -> Option<Need> {
    let backend = candidate.backend.as_ref();
    let is_keepable = stack.is_unit || backend.is_some_and(|it| can_keep(&it.kind));
    if has.has_state
        || (has.keeps_backend && is_keepable)
        || backend.is_some_and(|backend| !backend.is_foreign)
    {
        return None;
    }
    let place = match backend {
        Some(backend) => backend.location.as_str(),
        None if stack.is_unit => "the backend that Terragrunt configures",
        None if stack.has_state_file => "the committed terraform.tfstate",
        None => {
            let summary = "whether a state exists, because the code has no backend; if it is deployed, adopt it in the \
                           checkout that has the state";
            return Some(Need::undetermined("state", summary));
        }
    };
    let keep = Action::ChangeSetting { option: "keep-backend".into(), values: Vec::new() };
    let choice = match is_keepable {
        true => format!("keep it there with {}, or adopt it", keep.command(&Subject::workspace(name))),
        false => "adopt it".to_owned(),
    };
    Some(Need::new("state", format!("its state from {place}: {choice}"), Action::AdoptState, name))
}

fn state_input(
    (survey, tree): (&Survey<'_>, &Tree),
    candidate: &Candidate,
    var_files: &[String],
    accounts: Vec<NeededAccount>,
) -> NeedInput {
    let (path, workspace) = (&candidate.path, candidate.terraform_workspace.as_deref());
    // With a partial configuration, `terraform init` would fail.
    let is_complete =
        upstreams::state(survey, tree, path, var_files, workspace, &candidate.settings.variant).is_some();
    let (profiles, accounts) = accounts.into_iter().partition(|account| account.profile.is_some());
    NeedInput::State(NeededState {
        can_keep: is_complete && candidate.backend.as_ref().is_some_and(|backend| can_keep(&backend.kind)),
        backend_file: survey.backend_file(path, var_files, &candidate.settings.variant),
        accounts,
        profiles,
    })
}

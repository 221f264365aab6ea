//! The command of each action.

use super::{Action, InstalledValue, InstanceAction, RemedyVariable};
use crate::ids::{RunId, WorkspaceId};
use crate::text::{shell_word, short_id};

/// What the command of an action refers to.
#[derive(Clone, Debug)]
pub struct Subject {
    /// The workspace as an argument, already quoted.
    pub workspace: String,
    /// The run's short ID.
    pub run: String,
    /// Whether the run belongs to a pull request, where only a comment can repeat it.
    pub is_in_pull_request: bool,
}

impl Default for Subject {
    fn default() -> Self {
        Self::workspace("WORKSPACE")
    }
}

impl Subject {
    /// A workspace, as a quoted argument.
    pub fn workspace(argument: impl Into<String>) -> Self {
        Self { workspace: argument.into(), run: "RUN".into(), is_in_pull_request: false }
    }

    /// A run of that workspace. `in_pull_request` is the workspace's ID if the run belongs to a pull request.
    #[must_use]
    pub fn in_run(self, run: RunId, in_pull_request: Option<WorkspaceId>) -> Self {
        // A comment cannot select a workspace by its environment, or read a shell's quotes.
        let id = in_pull_request.filter(|_| self.workspace.contains(['@', '\'']));
        let workspace = id.map_or(self.workspace, |id| id.to_string());
        Self { workspace, run: short_id(run.0), is_in_pull_request: in_pull_request.is_some() }
    }
}

impl Action {
    /// The advice, whose last sentence leads to the command, then the command and its variants.
    pub fn remedy(&self, advice: &str, subject: &Subject) -> String {
        let verb = if self.is_comment(subject) { "comment " } else { "" };
        let variants = self.variants(subject).map(|text| format!(" {text}")).unwrap_or_default();
        format!("{}: {verb}`{}`.{variants}", advice.trim_end_matches('.'), self.command(subject))
    }

    /// Whether the command is a comment on a pull request.
    pub fn is_comment(&self, subject: &Subject) -> bool {
        matches!(self, Self::ConfirmEnvironment { is_proposed: true })
            || (*self == Self::AllowDestroy && subject.is_in_pull_request)
    }

    /// One line for a shell, or for a comment.
    pub fn command(&self, subject: &Subject) -> String {
        let Subject { workspace, run, .. } = subject;
        match self {
            Self::AcceptBackend => format!("plumb workspace accept-backend {workspace} --run {run}"),
            Self::AcceptNotice { code } => format!("plumb exception accept-warning {run} {}", word(code)),
            Self::AdoptState => format!("plumb workspace adopt {workspace}"),
            Self::AllowDestroy if subject.is_in_pull_request => {
                format!("plumb plan -w {workspace} --allow-destroy")
            }
            Self::AllowDestroy => format!("plumb run repeat {run} --allow-destroy"),
            Self::ChangeInstance { instance, business_unit, operations, arguments } => {
                let (verb, option) = instance_verb(operations.first().copied(), arguments);
                let unit = repeated("business-unit", business_unit.as_slice());
                let arguments = String::from_iter(arguments.iter().map(|one| format!(" {}", word(one))));
                format!("plumb instance {verb} {}{unit}{option}{arguments}", word(instance))
            }
            Self::ChangeSetting { option, values } if values.is_empty() => {
                format!("plumb workspace update {workspace} --{}", word(option))
            }
            Self::ChangeSetting { option, values } => {
                format!("plumb workspace update {workspace}{}", repeated(option, values))
            }
            Self::ConfirmEnvironment { is_proposed } => {
                let command = if *is_proposed { "plumb confirm -w" } else { "plumb workspace update" };
                format!("{command} {workspace} --environment ENVIRONMENT")
            }
            Self::LinkAccount { cloud, account, profile, is_registered, is_linked } => {
                let (option, credentials) = match cloud.as_str() {
                    "gcp" => ("gcp-project-id", "--key-file FILE"),
                    "azure" => {
                        ("azure-subscription-id", "--tenant-id TENANT --client-id CLIENT --secret-stdin")
                    }
                    _ => ("aws-account-id", "--plan-role ARN --apply-role ARN"),
                };
                let link = match profile {
                    Some(name) => {
                        format!("plumb workspace aws-profiles {workspace} {}={}", word(name), word(account))
                    }
                    None => Self::setting(option, account).command(subject),
                };
                let register = format!(
                    "plumb account {} create {} --name NAME {credentials}",
                    word(cloud),
                    word(account)
                );
                let steps = [(!is_registered).then_some(register), (!is_linked).then_some(link)];
                Vec::from_iter(steps.into_iter().flatten()).join(" && ")
            }
            Self::RepairDrift => format!("plumb drift repair {workspace}"),
            Self::ResumeRepair => format!("plumb drift resume {workspace}"),
            Self::ReviewRun => format!("plumb approve {run}"),
            Self::SetUpstreams { upstreams } => {
                format!("plumb workspace git {workspace}{}", repeated("depends-on", upstreams))
            }
            Self::SetVariable { variable } => set_variable(variable, workspace),
            Self::ShareState { source } => {
                format!("plumb workspace share-state {} --add {workspace}", word(source))
            }
            Self::ShowDrift => format!("plumb drift show {workspace}"),
            Self::ShowPolicy { policy: Some(name) } => format!("plumb policy versions {}", word(name)),
            Self::ShowPolicy { policy: None } => "plumb policy list".into(),
            Self::ShowQuarantine => format!("plumb state quarantine list {workspace}"),
            Self::ShowRun => format!("plumb run show {run}"),
            Self::ShowVariables => format!("plumb var effective {workspace}"),
            Self::StartRun { command, workspace: other } => {
                format!(
                    "plumb run {} {}",
                    word(command),
                    other.as_deref().map_or_else(|| workspace.clone(), word)
                )
            }
            Self::Unblock => format!("plumb workspace unblock {workspace} --note TEXT"),
            Self::Unlock => format!("plumb unlock {workspace}"),
        }
    }

    /// The choices that the console offers in the action's dialog.
    fn variants(&self, subject: &Subject) -> Option<String> {
        let workspace = &subject.workspace;
        Some(match self {
            Self::AdoptState => format!(
                "To leave it where it is, run `plumb workspace update {workspace} --keep-backend`. For a new stack, run \
                 `plumb workspace adopt --start-empty {workspace}`."
            ),
            Self::ChangeInstance { operations, .. } if operations.contains(&InstanceAction::Forget) => {
                let has = |operation| operations.contains(&operation);
                let cancel = if has(InstanceAction::CancelDeletion) {
                    "Add --cancel to keep the instance. "
                } else {
                    ""
                };
                let force = if has(InstanceAction::SkipHooks) { "--skip-hooks" } else { "--current-version" };
                format!("{cancel}A superadmin can add {force} or --forget.")
            }
            Self::SetVariable { variable } if variable.installed.is_none() && !variable.is_environment => {
                let hcl = if variable.is_hcl { "" } else { "Add `--hcl` for a list, map or object. " };
                format!(
                    "{hcl}If it is set elsewhere, `{}` shows where.",
                    Self::ShowVariables.command(subject)
                )
            }
            Self::ShareState { source } => {
                format!("`plumb backend-config {}` prints the state's address.", word(source))
            }
            _ => return None,
        })
    }
}

fn instance_verb(operation: Option<InstanceAction>, arguments: &[String]) -> (&'static str, &'static str) {
    match operation {
        Some(InstanceAction::CancelDeletion) => ("delete", " --cancel"),
        Some(InstanceAction::RemoveHold) => ("hold", " --remove"),
        Some(InstanceAction::Edit) if arguments == ["TTL"] => ("extend", ""),
        Some(InstanceAction::Edit) => ("update", ""),
        Some(other) => (other.as_str(), ""),
        None => ("show", ""),
    }
}

fn set_variable(variable: &RemedyVariable, workspace: &str) -> String {
    let flag = |is_set: bool, flag: &'static str| if is_set { flag } else { "" };
    let kind = [flag(variable.is_environment, " --env"), flag(variable.is_hcl, " --hcl")].concat();
    let set = format!("plumb var set {}", word(&variable.name));
    if let Some(InstalledValue { release, namespace, filter }) = &variable.installed {
        let read = format!("helm get values {} -n {} -o json", word(release), word(namespace));
        let secret = flag(variable.is_secret, " --secret");
        return format!(
            "{read} | jq -j {} | {set}{kind}{secret} --value-stdin --workspace {workspace}",
            word(filter)
        );
    }
    let value = if variable.is_secret { " --secret --value-stdin" } else { " VALUE" };
    format!("{set}{}{kind} --workspace {workspace}", flag(!variable.keeps_value, value))
}

fn repeated(option: &str, values: &[String]) -> String {
    values.iter().map(|value| format!(" --{} {}", word(option), word(value))).collect::<Vec<_>>().concat()
}

/// One shell word. `NAME=VALUE` and `NAME@ENVIRONMENT` need no quotes.
fn word(text: &str) -> String {
    let plain = text.replace(['=', '@'], "");
    if shell_word(&plain) == plain { text.to_owned() } else { shell_word(text) }
}

//! Describes the stacks that a pull request adds, moves and removes.

use super::entries::{Entry, Stage};
use super::groups::join;
use super::markdown::code;
use super::outputs::dependents;
use crate::delivery::pull_requests::directories::argument;
use crate::delivery::pull_requests::model::{Detail, Proposal, ProposalKind, RemovalChoice};

const VALUE_CHARS_MAX: usize = 200;
const VALUES_MAX: usize = 10;

pub(super) fn notes(entry: &Entry<'_>) -> Vec<String> {
    let Some(proposal) = &entry.row.proposal else { return Vec::new() };
    vec![match proposal.shown.kind {
        ProposalKind::Added => added(entry, proposal) + &unconfirmed(entry).unwrap_or_default(),
        ProposalKind::Moved => moved(proposal),
        ProposalKind::Removed => removed(entry, proposal),
    }]
}

/// The command that gives a new stack credentials. Those of another environment take an explicit choice of both.
pub(super) fn confirmation(entry: &Entry<'_>) -> String {
    let like = match entry.row.proposal.as_ref().and_then(|one| one.sibling.as_deref()) {
        Some(name) => argument(name, "WORKSPACE"),
        None => "WORKSPACE --environment ENVIRONMENT",
    };
    format!("plumb confirm {} --like {like}", entry.selector())
}

/// Where the next step has the command, the note does not.
fn unconfirmed(entry: &Entry<'_>) -> Option<String> {
    let error = entry.row.notices.notices.iter().find(|notice| notice.is_error());
    let rest = match error
        .filter(|_| entry.stage == Stage::AwaitingConfirmation && entry.detail != Detail::Counts)
    {
        Some(error) => format!(", and its plan stopped: {}", value(&error.headline())),
        None if entry.row.may_lack_credentials() => String::new(),
        None => format!(". If it needs them, an admin comments {}", code(&confirmation(entry), usize::MAX)),
    };
    entry.row.needs_confirmation().then(|| format!(". It has no credentials or shared secrets yet{rest}"))
}

fn added(entry: &Entry<'_>, proposal: &Proposal) -> String {
    let guess = if proposal.shown.is_unconfirmed { " (a guess)" } else { "" };
    let mut parts = vec![format!("environment {}{guess}", value(&entry.row.workspace.environment))];
    if let Some(stack) = &proposal.stack {
        let lists = [
            ("Terraform workspace", stack.terraform_workspace.as_slice()),
            ("var files", &stack.var_files),
            ("backend configuration", &stack.backend.backend_config),
            ("tool version", stack.tool_version.as_slice()),
        ];
        parts.extend(lists.into_iter().filter(|(_, values)| !values.is_empty()).map(setting));
    }
    format!("is a **new stack** in {}: {}", value(&proposal.shown.directory), parts.join("; "))
}

fn moved(proposal: &Proposal) -> String {
    let to = proposal.relocation.clone().unwrap_or_default();
    let lists = [
        ("var files", to.var_files),
        // Values that users have set are not in the repository.
        (
            "backend files",
            to.backend_config.map(|all| all.into_iter().filter(|entry| !entry.contains('=')).collect()),
        ),
        ("tool", to.tool.map(|tool| vec![tool.to_string()])),
        ("tool version", to.tool_version.map(Vec::from_iter)),
        ("trigger paths", to.trigger_paths),
    ];
    let mut parts =
        Vec::from_iter(lists.iter().filter_map(|(name, values)| Some(setting((name, values.as_ref()?)))));
    parts.extend(to.atlantis_project.map(|_| "the values of its Atlantis workflow".to_owned()));
    parts.extend(to.added_upstream.or(to.removed_upstream).map(|_| "changed dependencies".to_owned()));
    let change = match proposal.shown.moved_from.as_ref().zip(to.tf_working_dir) {
        Some((from, to)) => format!("is **moved** from {} to {} by the merge", value(from), value(&to)),
        None => "gets **new settings** from the merge".to_owned(),
    };
    if parts.is_empty() { change } else { format!("{change}: {}", parts.join("; ")) }
}

fn removed(entry: &Entry<'_>, proposal: &Proposal) -> String {
    let change = if proposal.stack.is_some() {
        "was applied from this pull request and is **abandoned**"
    } else {
        "is **removed**"
    };
    let result = match proposal.shown.choice {
        None => "Nothing is destroyed unless a user chooses so",
        Some(RemovalChoice::Keep) => {
            "A user chose to **keep** its resources, which are then no longer managed"
        }
        Some(RemovalChoice::Destroy) if matches!(entry.stage, Stage::Applied | Stage::Reverted) => {
            "Its resources are destroyed"
        }
        Some(RemovalChoice::Destroy) => "A user chose to **destroy** its resources",
    };
    // With outputs, the list of removed outputs names them.
    match entry.row.removed_outputs.as_ref().filter(|removed| removed.names.is_empty()) {
        Some(removed) => {
            format!("{change}. {result}. It is upstream of {}", dependents(entry.detail, removed))
        }
        None => format!("{change}. {result}"),
    }
}

fn setting((name, values): (&str, &[String])) -> String {
    if values.is_empty() {
        format!("no {name}")
    } else {
        format!("{name} {}", join(values.iter().map(|one| value(one)), VALUES_MAX))
    }
}

fn value(text: &str) -> String {
    code(text, VALUE_CHARS_MAX)
}

//! Describes the stacks that a pull request adds, moves and removes.

use super::entries::{Entry, Stage};
use super::groups::join;
use super::markdown::code;
use crate::delivery::pull_requests::model::{Proposal, ProposalKind, RemovalChoice};

const VALUE_CHARS_MAX: usize = 200;
const VALUES_MAX: usize = 10;
const UNCONFIRMED: &str = "has no credentials or shared secrets, and its environment is a guess. An admin can comment \
    `plumb confirm -w NAME`, with `--like WORKSPACE` for that workspace's credentials and `--environment ENVIRONMENT` to correct it";

pub(super) fn notes(entry: &Entry<'_>) -> Vec<String> {
    let Some(proposal) = &entry.row.proposal else { return Vec::new() };
    let mut notes = vec![match proposal.shown.kind {
        ProposalKind::Added => added(entry, proposal),
        ProposalKind::Moved => moved(proposal),
        ProposalKind::Removed => removed(entry, proposal),
    }];
    notes.extend(entry.row.needs_confirmation().then(|| UNCONFIRMED.to_owned()));
    notes
}

fn added(entry: &Entry<'_>, proposal: &Proposal) -> String {
    let mut parts = vec![format!("environment {}", value(&entry.row.workspace.environment))];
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
    format!("{change}. {result}")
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

//! Access that was added outside Terraform: its part of a drift report, and accepting it.

use chrono::Utc;
use clap::Args;
use plumbline_core::delivery::drift::additions::{DriftAcceptance, WorkspaceAdditions};
use plumbline_core::formats::ids::WorkspaceId;
use serde_json::json;
use uuid::Uuid;

use crate::api::routes;
use crate::app::App;
use crate::commands::export::optional;
use crate::commands::workspaces;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, ago};

/// `plumb drift accept`
#[derive(Debug, Args)]
pub(crate) struct AcceptArgs {
    /// Workspace name or ID.
    workspace: String,
    /// ID of one addition, from `plumb drift show`.
    #[arg(required_unless_present = "value", conflicts_with_all = ["value", "address", "attribute"])]
    addition: Option<Uuid>,
    /// Accept all present and future additions whose value matches.
    #[arg(long, value_name = "PATTERN")]
    value: Option<String>,
    /// Only additions whose resource address matches (default: any).
    #[arg(long, value_name = "PATTERN")]
    address: Option<String>,
    /// Only additions whose attribute matches, such as `ingress` (default: any).
    #[arg(long, value_name = "PATTERN")]
    attribute: Option<String>,
    /// Why the additions are acceptable. It is stored in the audit log.
    #[arg(long, value_name = "TEXT")]
    reason: String,
}

pub(super) async fn accept(app: &App, args: AcceptArgs) -> anyhow::Result<Outcome> {
    let AcceptArgs { workspace, addition, value, address, attribute, reason } = args;
    let id = workspaces::find_id(app, &workspace).await?;
    let new = json!({ "addition_id": addition, "value": value, "address": address, "attribute": attribute, "reason": reason });
    let call = app.client.call(routes::CREATE_DRIFT_ACCEPTANCE, [&id]).fields(new).creates(None);
    let (created, name) = (call.send().await?, app.named(&id).await);
    app.show(&created, |screen, acceptance: DriftAcceptance| {
        screen.print(&format!(
            "Added acceptance {}. See what it matches: plumb drift show {name}",
            acceptance.id
        ))
    })
}

/// Prints nothing for a workspace without additions or acceptances.
pub(super) fn print(
    screen: &Screen,
    workspace: WorkspaceId,
    additions: WorkspaceAdditions,
) -> anyhow::Result<()> {
    let WorkspaceAdditions { items, acceptances, partly_checked, unsearched_states, are_values_hidden } =
        additions;
    let now = Utc::now();
    let (open, accepted): (Vec<_>, Vec<_>) =
        items.iter().partition(|addition| addition.acceptance_id.is_none());
    for (heading, group) in
        [("Added outside Terraform (no apply removes these):", &open), ("Accepted additions:", &accepted)]
    {
        if !group.is_empty() {
            screen.print(&format!("\n{heading}"))?;
        }
        // Not a table: a policy statement is too long for a column, and must not be cut.
        for addition in group {
            let by = optional(addition.acceptance_id.map(|id| format!(", acceptance {id}")));
            let found = ago(Some(addition.detected_at), now);
            screen.print(&format!(
                "  {}.{} (ID {}, found {found}{by})",
                addition.address, addition.attribute, addition.id
            ))?;
            let value = if are_values_hidden { "(hidden: no access to plans)" } else { &addition.value };
            screen.print(&format!("      {value}"))?;
        }
    }
    if !open.is_empty() {
        screen.print(&format!(
            "\nRemove or codify them, or accept one: plumb drift accept {} ID --reason TEXT",
            screen.named(&workspace.to_string())
        ))?;
        if unsearched_states > 0 {
            screen.print(&format!(
                "States that could manage them, but are unreadable or not indexed yet: {unsearched_states}"
            ))?;
        }
    }
    if !acceptances.is_empty() {
        screen.print("\nAcceptances:")?;
        let mut table = Table::new(&["ID", "MATCHES", "ADDRESS", "ATTRIBUTE", "VALUE", "CREATED", "REASON"])
            .shrinking("VALUE");
        for one in acceptances {
            let matches = accepted.iter().filter(|addition| addition.acceptance_id == Some(one.id)).count();
            let created = ago(Some(one.created_at), now);
            table.row([
                one.id.to_string(),
                matches.to_string(),
                one.address,
                one.attribute,
                one.value,
                created,
                one.reason,
            ]);
        }
        table.print(screen, "", None)?;
    }
    if !partly_checked.is_empty() {
        screen.print("\nPartly checked, because the configuration may set them or ignores their changes:")?;
        screen.print(&format!("  {}", partly_checked.join("\n  ")))?;
    }
    Ok(())
}

//! `plumb policy list`: the business unit's policies, then the bundled ones.

use serde::Deserialize;

use super::{Applicability, Enforcement, Shown};
use crate::api::{Page, needs_unit, routes};
use crate::app::App;
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::Table;

#[derive(Default, Deserialize)]
struct Gate {
    enforcement: Enforcement,
    bundled: Vec<Bundled>,
}

#[derive(Deserialize)]
struct Bundled {
    name: String,
    description: String,
    severity: String,
}

pub(super) async fn list(app: &App, page: PageArgs) -> anyhow::Result<Outcome> {
    let policies = app.client.call(routes::LIST_POLICIES, []).page(&page).send().await?;
    let Gate { enforcement, bundled } = gate(app).await?;
    app.show(&policies, |screen, page: Page<Shown>| {
        let mut table =
            Table::new(&["ID", "NAME", "SEVERITY", "VERSION", "IN USE", "INPUT", "RUNS", "DESCRIPTION"]);
        page.items.into_iter().for_each(|shown| table.row(row(shown)));
        if page.next_cursor.is_none() {
            let used = in_use(&enforcement, "yes".into());
            for Bundled { name, description, severity } in bundled {
                let cells: [&str; 8] = ["-", &name, &severity, "-", &used, "-", "-", &description];
                table.row(cells.map(str::to_owned));
            }
        }
        table.shrinking("DESCRIPTION").print(screen, "No policies.", page.next_cursor.as_deref())?;
        if let Some(warning) = enforcement.describe() {
            screen.tell(&warning);
        }
        Ok(())
    })
}

async fn gate(app: &App) -> anyhow::Result<Gate> {
    match app.client.call(routes::GET_POLICY_GATE, []).send().await {
        Err(error) if needs_unit(&error) => {
            app.screen.note("For the policy gate and the bundled policies, add --business-unit SLUG.");
            Ok(Gate::default())
        }
        response => response?.read(),
    }
}

fn row(Shown { policy, applicability, enforcement }: Shown) -> [String; 8] {
    let Applicability { input, applies_to, is_overridden } = applicability.unwrap_or_default();
    let runs = if is_overridden { format!("{applies_to} (overridden)") } else { applies_to };
    let version = match policy.version_in_use {
        _ if !policy.enabled => "disabled".into(),
        Some(version) => version.to_string(),
        None => policy.check.status,
    };
    let (used, description) = (in_use(&enforcement, version), policy.description.unwrap_or_default());
    [policy.id, policy.name, policy.severity, policy.version.to_string(), used, input, runs, description]
}

fn in_use(enforcement: &Enforcement, version: String) -> String {
    match enforcement.code.as_str() {
        "gate_off" => "no (gate off)".into(),
        "gate_warns" => format!("{version} (warns only)"),
        _ => version,
    }
}

//! What a catalog file changes in the services and in their existing instances.

use plumbline_core::provisioning::catalog::ServiceChange;
use serde::Deserialize;

use crate::commands::lookups::first_of;
use crate::output::{Screen, Table};

/// Instances named for an effect that needs no action.
const EXAMPLES_MAX: usize = 5;

#[derive(Deserialize)]
pub(super) struct Plan {
    pub(super) version: i32,
    services: Vec<ServiceChange>,
    #[serde(default)]
    instances: Vec<Group>,
}

#[derive(Deserialize)]
struct Group {
    service: String,
    effect: String,
    reason: String,
    count: usize,
    names: Vec<String>,
}

impl Plan {
    /// The services that are added or changed.
    pub(super) fn offered(&self) -> Vec<&str> {
        self.services.iter().filter(|one| one.change != "removed").map(|one| one.name.as_str()).collect()
    }

    /// Held, retired and outdated instances are also listed for a file that is already applied.
    pub(super) fn is_empty(&self) -> bool {
        self.services.is_empty() && self.instances.iter().all(|group| group.effect != "refresh")
    }
}

pub(super) fn describe(screen: &Screen, plan: Plan) -> anyhow::Result<()> {
    let empty = if plan.is_empty() { "No differences." } else { "No service changes." };
    let mut table = Table::new(&["SERVICE", "CHANGE", "UPGRADES", "FIELDS"]);
    for service in plan.services {
        table.row([service.name, service.change, service.upgrades.to_string(), service.fields.join(", ")]);
    }
    table.shrinking("FIELDS").print(screen, empty, None)?;
    for Group { service, effect, reason, count, mut names } in plan.instances {
        if effect != "held" {
            names.truncate(EXAMPLES_MAX);
        }
        let (effect, names) = (effect.replace('_', " "), first_of(&names, count));
        screen.print(&format!("\n{service}, {effect} ({count}): {reason}\n  {names}"))?;
    }
    Ok(())
}

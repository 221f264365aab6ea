//! `plumb catalog scan`: what the gates would find in an order, before a tenant finds out.

use std::collections::BTreeSet;
use std::path::Path;

use plumbline_core::provisioning::previews::PreviewDetail;
use serde_json::json;

use crate::api::{Document, routes};
use crate::app::App;
use crate::commands::{previews, read_text};
use crate::outcome::Outcome;
use crate::output::{Screen, clean};

/// Fails unless every size of every service can be ordered.
pub(crate) async fn run(app: &App, file: &Path) -> anyhow::Result<Outcome> {
    let document = wait(app, &read_text(file)?, None).await?;
    app.show(&document, describe)?;
    Ok(Outcome::of(passes(&document.read()?)))
}

/// `services` limits the scan.
pub(super) async fn wait(app: &App, catalog: &str, services: Option<Vec<&str>>) -> anyhow::Result<Document> {
    let call = app
        .client
        .call(routes::CREATE_CATALOG_SCAN, [])
        .fields(json!({ "catalog": catalog, "services": services }));
    previews::wait(app, call.creates(None).send().await?, "sizes").await
}

fn passes(scan: &PreviewDetail) -> bool {
    scan.unaccepted.is_empty() && scan.preview.groups.iter().all(|group| group.error.is_none())
}

pub(super) fn describe(screen: &Screen, scan: PreviewDetail) -> anyhow::Result<()> {
    let groups = &scan.preview.groups;
    for service in BTreeSet::from_iter(groups.iter().map(|group| &group.service_type)) {
        let errors = groups
            .iter()
            .filter(|group| group.service_type == *service)
            .filter_map(|group| group.error.as_ref());
        let (errors, unaccepted) = (Vec::from_iter(errors), scan.unaccepted.get(service));
        let verdict =
            if errors.is_empty() && unaccepted.is_none() { "passes" } else { "an order would fail" };
        let mut lines = vec![format!("{service}: {verdict}")];
        let findings =
            scan.findings.iter().filter(|one| one.service_type == *service).map(|one| &one.message);
        // The error of a failed scan only repeats its findings.
        lines.extend(
            findings
                .chain(errors.into_iter().filter(|_| unaccepted.is_none()))
                .map(|line| format!("  {line}")),
        );
        if let Some(unaccepted) = unaccepted {
            lines.extend([
                "  Fix the findings, or add them to the service's entry:".into(),
                "    accepted_findings:".into(),
            ]);
            lines.extend(
                unaccepted
                    .iter()
                    .map(|(resource, rules)| format!("      {}: {}", json!(resource), json!(rules))),
            );
        }
        lines.iter().try_for_each(|line| screen.print(&clean(line)))?;
    }
    Ok(())
}

//! Verifies the server's log page by page. The last page is saved, so an interrupted verification can be resumed.

use std::path::{Path, PathBuf};

use plumbline_core::formats::digest::Sha256Digest;
use serde_json::Value;

use crate::api::views::AuditVerdict;
use crate::api::{Document, routes};
use crate::app::App;
use crate::config;
use crate::failure::Usage;
use crate::outcome::Outcome;

/// Entries and checkpoints per request.
const PAGE: u32 = 10_000;

pub(crate) async fn verify(app: &App, resume: bool) -> anyhow::Result<Outcome> {
    let file = progress_file(app)?;
    let earlier = if resume {
        load(&file).ok_or_else(|| {
            Usage::error("no verification was interrupted for this server and business unit; omit --resume")
        })?
    } else {
        let _ = std::fs::remove_file(&file);
        Value::Null
    };
    let result = tokio::select! {
        result = Box::pin(follow(app, &file, earlier)) => result.map(Some),
        _ = tokio::signal::ctrl_c() => Ok(None),
    };
    if file.exists() {
        app.screen
            .tell("The verification is incomplete. Continue it within 24 hours: plumb audit verify --resume");
    }
    let Some(document) = result? else { return Ok(Outcome::Interrupted) };
    app.show(&document, super::show)?;
    Ok(Outcome::of(document.read::<AuditVerdict>()?.ok))
}

/// Returns the last page, with the failures of all pages.
async fn follow(app: &App, file: &Path, mut earlier: Value) -> anyhow::Result<Document> {
    let progress = app.screen.progress();
    loop {
        progress
            .now(&format!("verifying the audit log: {}%", earlier["progress_percent"].as_i64().unwrap_or(0)));
        let call = app.client.call(routes::VERIFY_AUDIT, []).query("limit", Some(PAGE));
        let document = call.query("cursor", earlier["next_cursor"].as_str()).send().await?;
        let mut page: Value = document.read()?;
        for list in ["/broken", "/checkpoint/faults"] {
            if let (Some(Value::Array(before)), Some(Value::Array(now))) =
                (earlier.pointer_mut(list), page.pointer_mut(list))
            {
                before.append(now);
                std::mem::swap(before, now);
            }
        }
        if !page["next_cursor"].is_string() {
            let _ = std::fs::remove_file(file);
            return Ok(if earlier.is_null() { document } else { Document::of(&page) });
        }
        // Without a writable directory, the verification still runs but cannot be resumed.
        let _ = save(file, &page);
        earlier = page;
    }
}

fn progress_file(app: &App) -> anyhow::Result<PathBuf> {
    let scope = format!("{} {}", app.server(), app.client.business_unit().unwrap_or_default());
    Ok(config::directory()?.join(format!("audit-verify-{}.json", Sha256Digest::of(scope.as_bytes()))))
}

fn load(file: &Path) -> Option<Value> {
    serde_json::from_slice(&std::fs::read(file).ok()?).ok()
}

fn save(file: &Path, page: &Value) -> anyhow::Result<()> {
    let directory = config::directory()?;
    std::fs::create_dir_all(&directory)?;
    let fresh = tempfile::NamedTempFile::new_in(directory)?;
    std::fs::write(fresh.path(), page.to_string())?;
    fresh.persist(file)?;
    Ok(())
}

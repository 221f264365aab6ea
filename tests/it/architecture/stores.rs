//! In core, only stores contain SQL or read rows.

use super::stages::{files, imports, is_store};

/// Files whose SQL has yet to move into a store. Never add one.
const EXCEPTIONS: &[&str] = &[
    "targets/workspaces/aws_profiles.rs",
    "targets/workspaces/backends.rs",
    "targets/workspaces/drift.rs",
    "targets/workspaces/guesses.rs",
    "targets/workspaces/lookups.rs",
    "targets/workspaces/modes.rs",
    "targets/workspaces/placement.rs",
    "targets/workspaces/releases.rs",
    "targets/workspaces/upload_modes.rs",
];
const SQL_MARKERS: [&str; 10] = [
    "SELECT ",
    "INSERT INTO",
    "UPDATE ",
    "DELETE FROM",
    ".sql\"",
    ".execute(",
    ".query(",
    ".query_opt(",
    ".query_one(",
    "row.get",
];

#[test]
fn only_stores_contain_sql_or_read_rows() {
    let (mut found, mut unneeded) = (Vec::new(), EXCEPTIONS.to_vec());
    for (file, code) in files("core/src") {
        let name = file.trim_start_matches("core/src/");
        if is_store(&file) || name.starts_with("platform/db/") {
            continue;
        }
        let row = imports(&file, &code).iter().any(|path| path == "platform::db::Row").then_some("Row");
        // Without arguments, it is the query of a URL.
        let code = code.replace(".query()", "");
        match SQL_MARKERS.into_iter().find(|marker| code.contains(marker)).or(row) {
            Some(_) if EXCEPTIONS.contains(&name) => unneeded.retain(|listed| *listed != name),
            Some(marker) => found.push(format!("{file}: {marker}")),
            None => {}
        }
    }
    assert!(found.is_empty(), "move this into a store: {found:#?}");
    assert!(unneeded.is_empty(), "remove these from EXCEPTIONS: {unneeded:#?}");
}

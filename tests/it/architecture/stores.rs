//! In core, only stores contain SQL or read rows.

use super::stages::{files, imports, is_store};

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
    let mut found = Vec::new();
    for (file, code) in files("core/src") {
        if is_store(&file) || file.starts_with("core/src/platform/db/") {
            continue;
        }
        let row = imports(&file, &code).iter().any(|path| path == "platform::db::Row").then_some("Row");
        // Without arguments, it is the query of a URL.
        let code = code.replace(".query()", "");
        let marker = SQL_MARKERS.into_iter().find(|marker| code.contains(marker)).or(row);
        found.extend(marker.map(|marker| format!("{file}: {marker}")));
    }
    assert!(found.is_empty(), "move this into a store: {found:#?}");
}

//! `--csv`: every page of a list as a CSV file (RFC 4180) that is safe to open in a spreadsheet.

use std::time::Duration;

use anyhow::Context as _;
use chrono::{DateTime, SecondsFormat, Utc};
use clap::Args;
use plumbline_core::formats::text::is_displayable;
use serde::de::DeserializeOwned;
use tokio::time::Instant;

use crate::api::{Call, Page};
use crate::app::App;
use crate::failure::Usage;
use crate::flags::PageArgs;
use crate::outcome::Outcome;

/// Items per request when every page is read. The server reduces it to its own maximum.
pub(crate) const PAGE_ITEMS: u32 = 200;
/// Keeps an export below the default rate limit of 50 requests per second.
const REQUEST_GAP_MIN: Duration = Duration::from_millis(25);
/// Without it, Excel reads the file in the system's legacy encoding.
const BYTE_ORDER_MARK: char = '\u{feff}';
/// Characters that can start a formula, and their full-width forms.
const FORMULA_STARTS: [char; 10] = ['=', '+', '-', '@', '\t', '\r', '＝', '＋', '－', '＠'];

/// One page of a list, or all of it as CSV.
#[derive(Debug, Args)]
pub(super) struct ListFormat {
    /// Export all pages as CSV.
    #[arg(long, conflicts_with_all = ["limit", "cursor"])]
    pub(super) csv: bool,
    #[command(flatten)]
    pub(super) page: PageArgs,
}

/// A column's header, and the function that returns an item's cell.
pub(super) type Column<T> = (&'static str, fn(&T) -> String);

/// Prints each page as it arrives.
pub(super) async fn csv<T: DeserializeOwned>(
    app: &App,
    list: Call<'_>,
    columns: &[Column<T>],
) -> anyhow::Result<Outcome> {
    if app.screen.json {
        return Err(Usage::error("--csv cannot be used with --json"));
    }
    let headers: Vec<&str> = columns.iter().map(|(header, _)| *header).collect();
    let mut text = format!("{BYTE_ORDER_MARK}{}\r\n", headers.join(","));
    let (mut cursor, mut rows) = (None, 0);
    loop {
        let next_request_at = Instant::now() + REQUEST_GAP_MIN;
        let call = list.clone().query("limit", Some(PAGE_ITEMS)).query("cursor", cursor);
        let page = call.send().await.and_then(|document| document.read::<Page<T>>());
        let page = page.with_context(|| format!("the CSV export is incomplete (rows written: {rows})"))?;
        for item in &page.items {
            let cells: Vec<String> = columns.iter().map(|(_, cell)| quote(&cell(item))).collect();
            text += &cells.join(",");
            text += "\r\n";
        }
        app.screen.print_file(&std::mem::take(&mut text))?;
        rows += page.items.len();
        cursor = page.next_cursor;
        if cursor.is_none() {
            return Ok(Outcome::Done);
        }
        tokio::time::sleep_until(next_request_at).await;
    }
}

/// The cell of an optional value.
pub(super) fn optional(value: Option<impl ToString>) -> String {
    value.map(|value| value.to_string()).unwrap_or_default()
}

/// The cell of a time, in RFC 3339 format.
pub(super) fn time(at: Option<DateTime<Utc>>) -> String {
    optional(at.map(|at| at.to_rfc3339_opts(SecondsFormat::Secs, true)))
}

/// Quotes a cell. An apostrophe before a possible formula makes spreadsheets treat it as text.
fn quote(cell: &str) -> String {
    let is_skipped = |c: char| !FORMULA_STARTS.contains(&c) && (c.is_whitespace() || !is_displayable(c));
    let guard = if cell.trim_start_matches(is_skipped).starts_with(FORMULA_STARTS) { "'" } else { "" };
    format!("\"{guard}{}\"", cell.replace('"', "\"\""))
}

#[cfg(test)]
mod tests {
    use super::quote;

    #[test]
    fn formulas_become_text_and_other_cells_are_only_quoted() {
        for cell in [
            "=1+1",
            "+1",
            "-1",
            "@A1",
            "\tx",
            "\rx",
            "  =1",
            "\n=1",
            "\0=1",
            "\u{3000}＝1",
            "＋1",
            "－1",
            "＠A1",
        ] {
            assert_eq!(quote(cell), format!("\"'{cell}\""));
        }
        for cell in ["", " ", "a=b", "a,b\r\nc", "本番 café"] {
            assert_eq!(quote(cell), format!("\"{cell}\""));
        }
        assert_eq!(quote(r#"a",=1"#), r#""a"",=1""#);
    }
}

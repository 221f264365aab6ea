//! Aligned columns that never wrap: at a terminal the column that may shrink is cut, ids never are.

use unicode_width::UnicodeWidthStr as _;

use super::{Screen, Tone, clean};

const GAP: &str = "  ";
const NARROWEST: usize = 8;

/// A table for people.
#[derive(Debug)]
pub(crate) struct Table {
    headers: Vec<&'static str>,
    rows: Vec<Vec<String>>,
    shrinks: Option<usize>,
}

impl Table {
    /// With these columns.
    pub(crate) fn new(headers: &[&'static str]) -> Self {
        Self { headers: headers.to_vec(), rows: Vec::new(), shrinks: None }
    }

    /// The column that is cut when the terminal is too narrow.
    #[must_use]
    pub(crate) fn shrinking(mut self, header: &str) -> Self {
        self.shrinks = self.headers.iter().position(|name| *name == header);
        self
    }

    /// One more row.
    pub(crate) fn row(&mut self, cells: impl IntoIterator<Item = String>) {
        self.rows.push(cells.into_iter().map(|cell| clean(&cell).replace(['\n', '\t'], " ")).collect());
    }

    /// Prints it, or `empty` if it has no rows, and how to see more if there is more. IDs that the command has looked up
    /// are shown as names.
    pub(crate) fn print(
        mut self,
        screen: &Screen,
        empty: &str,
        next_cursor: Option<&str>,
    ) -> anyhow::Result<()> {
        if self.rows.is_empty() {
            screen.note(empty);
            return Ok(());
        }
        for cell in self.rows.iter_mut().flatten() {
            *cell = screen.named(cell);
        }
        self.put_name_first(screen);
        screen.print(&self.render(screen))?;
        if let Some(cursor) = next_cursor {
            screen.note(&format!("Next page: --cursor {cursor}"));
        }
        Ok(())
    }

    /// Moves a leading ID to the end, but only at a terminal: scripts read it from the first column.
    fn put_name_first(&mut self, screen: &Screen) {
        if screen.width.is_some() && self.headers.starts_with(&["ID", "NAME"]) {
            self.headers.rotate_left(1);
            self.rows.iter_mut().for_each(|row| row.rotate_left(1));
            self.shrinks = self.shrinks.and_then(|index| index.checked_sub(1));
        }
    }

    fn render(&self, screen: &Screen) -> String {
        let widths = self.widths(screen.width);
        let mut out =
            screen.paint(Tone::Faint, &line(self.headers.iter().map(|header| (*header).to_owned()), &widths));
        for row in &self.rows {
            out.push('\n');
            out.push_str(&line(row.iter().cloned(), &widths));
        }
        out
    }

    fn widths(&self, terminal: Option<usize>) -> Vec<usize> {
        let column = |index: usize| {
            let cells = self.rows.iter().filter_map(|row| row.get(index)).map(|cell| width(cell));
            cells.max().unwrap_or(0).max(width(self.headers[index]))
        };
        let mut widths: Vec<usize> = (0..self.headers.len()).map(column).collect();
        let total = widths.iter().sum::<usize>() + GAP.len() * widths.len().saturating_sub(1);
        if let (Some(terminal), Some(index)) = (terminal, self.shrinks) {
            let excess = total.saturating_sub(terminal);
            widths[index] = widths[index].saturating_sub(excess).max(NARROWEST.min(widths[index]));
        }
        widths
    }
}

fn line(cells: impl Iterator<Item = String>, widths: &[usize]) -> String {
    let mut out = String::new();
    for (cell, column) in cells.zip(widths) {
        let cell = fit(cell, *column);
        let padding = column.saturating_sub(width(&cell));
        out.push_str(&cell);
        out.push_str(&" ".repeat(padding));
        out.push_str(GAP);
    }
    out.trim_end().into()
}

/// Terminal columns that the text occupies: two for a wide character, none for a color sequence.
fn width(text: &str) -> usize {
    let mut parts = text.split('\u{1b}');
    let first = parts.next().unwrap_or_default().width();
    first + parts.map(|part| part.split_once('m').map_or(0, |(_, rest)| rest.width())).sum::<usize>()
}

fn fit(cell: String, column: usize) -> String {
    if width(&cell) <= column {
        return cell;
    }
    let ends = cell.char_indices().map(|(index, _)| index);
    let end = ends.take_while(|end| width(&cell[..*end]) < column).last().unwrap_or(0);
    format!("{}…", &cell[..end])
}

/// Names and values, one pair a line, values aligned; pairs without a value are left out.
pub(crate) fn facts(pairs: &[(&str, Option<String>)]) -> String {
    let present: Vec<(&str, &String)> =
        pairs.iter().filter_map(|(name, value)| value.as_ref().map(|value| (*name, value))).collect();
    let column = present.iter().map(|(name, _)| width(name)).max().unwrap_or(0);
    let lines: Vec<String> = present
        .iter()
        .map(|(name, value)| {
            let indented = value.replace('\n', &format!("\n{}", " ".repeat(column + GAP.len())));
            format!("{name}{}{GAP}{indented}", " ".repeat(column - width(name)))
        })
        .collect();
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn screen(width: Option<usize>) -> Screen {
        let flags = crate::flags::GlobalArgs {
            server: None,
            business_unit: None,
            json: false,
            no_color: true,
            quiet: true,
        };
        let mut screen = Screen::new(&flags);
        screen.width = width;
        screen
    }

    #[test]
    fn columns_align_and_only_the_shrinking_one_is_cut() {
        let mut table = Table::new(&["ID", "NAME", "STATUS"]).shrinking("NAME");
        table.row(["0190-1".into(), "a-very-long-name-of-a-thing".into(), "\u{1b}[32mok\u{1b}[0m".into()]);
        table.row(["0190-22".into(), "short\nname".into(), "failed".into()]);
        assert_eq!(
            table.render(&screen(Some(30))),
            "ID       NAME           STATUS\n\
             0190-1   a-very-long-…  \u{1b}[32mok\u{1b}[0m\n\
             0190-22  short name     failed"
        );
        assert!(table.render(&screen(None)).contains("a-very-long-name-of-a-thing"));
    }

    #[test]
    fn wide_and_combining_characters_align_and_are_cut_by_display_width() {
        let mut table = Table::new(&["NAME", "ID"]).shrinking("NAME");
        for name in ["本番", "cafe\u{301}", "本番環境の設定"] {
            table.row([name.into(), "1".into()]);
        }
        assert_eq!(
            table.render(&screen(Some(12))),
            "NAME      ID\n本番      1\ncafe\u{301}      1\n本番環…   1"
        );
    }

    #[test]
    fn facts_align_and_skip_what_is_absent() {
        let text = facts(&[("id", Some("1".into())), ("error", None), ("status", Some("a\nb".into()))]);
        assert_eq!(text, "id      1\nstatus  a\n        b");
    }

    #[test]
    fn the_name_is_first_at_a_terminal_and_the_id_in_a_pipe() {
        for (width, expected) in [(Some(80), "NAME  ID\nweb   7"), (None, "ID  NAME\n7   web")] {
            let mut table = Table::new(&["ID", "NAME"]);
            table.row(["7".to_owned(), "web".to_owned()]);
            table.put_name_first(&screen(width));
            assert_eq!(table.render(&screen(width)), expected);
        }
    }
}

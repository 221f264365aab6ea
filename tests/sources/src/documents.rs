//! The Markdown files, with their code, links and anchors.

use std::path::PathBuf;

use super::root;

/// A Markdown file, split into the parts that the tests check.
#[derive(Default)]
pub struct Document {
    /// The path from the repository root.
    pub name: String,
    /// Code spans, and the lines of code blocks with shell continuations joined.
    pub code: Vec<String>,
    /// Link targets, as written.
    pub links: Vec<String>,
    /// The anchors of the headings and table rows.
    pub anchors: Vec<String>,
}

impl Document {
    pub fn parse(name: &str, text: &str) -> Self {
        let mut document = Self { name: name.to_owned(), ..Self::default() };
        let mut prose = String::new();
        let mut fenced = false;
        for line in text.replace("\\\n", " ").lines() {
            if line.trim_start().starts_with("```") {
                fenced = !fenced;
            } else if fenced || line.starts_with("    ") {
                document.code.push(line.to_owned());
            } else {
                document.anchors.extend(line.starts_with('#').then(|| anchor(line)));
                let row = line.strip_prefix("| <a id=\"").and_then(|rest| rest.split('"').next());
                document.anchors.extend(row.map(str::to_owned));
                prose.extend([line, "\n"]);
            }
        }
        // A code span can wrap over lines, but not over paragraphs.
        for paragraph in prose.split("\n\n") {
            document.code.extend(paragraph.split('`').skip(1).step_by(2).map(|span| span.replace('\n', " ")));
            let links = paragraph.split('`').step_by(2).flat_map(|text| text.split("](").skip(1));
            document.links.extend(links.filter_map(|link| Some(link.split_once(')')?.0.to_owned())));
        }
        document
    }

    pub fn path(&self) -> PathBuf {
        root().join(&self.name).canonicalize().expect("the document exists")
    }

    /// The file or folder that a relative link points to, if it exists.
    pub fn resolve(&self, link: &str) -> Option<PathBuf> {
        match link.split('#').next()? {
            "" => Some(self.path()),
            file => self.path().parent()?.join(file).canonicalize().ok(),
        }
    }
}

/// The anchor that GitHub generates for a heading.
fn anchor(heading: &str) -> String {
    let title = heading.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
    title.chars().filter(|c| c.is_alphanumeric() || matches!(c, '-' | '_')).collect()
}

/// Every Markdown file in the root folder or below `docs`.
pub fn documents() -> Vec<Document> {
    let mut found = Vec::new();
    let mut folders = vec![PathBuf::new()];
    while let Some(folder) = folders.pop() {
        for entry in std::fs::read_dir(root().join(&folder)).expect("a folder") {
            let entry = entry.expect("an entry");
            let name = folder.join(entry.file_name());
            if entry.path().is_dir() && name.starts_with("docs") {
                folders.push(name);
            } else if name.extension().is_some_and(|ending| ending == "md") {
                let text = std::fs::read_to_string(entry.path()).expect("a document");
                found.push(Document::parse(&name.to_string_lossy(), &text));
            }
        }
    }
    found.sort_by(|a, b| a.name.cmp(&b.name));
    found
}

//! `.terraformignore`. It leaves out what Terraform does, and also the content of a directory that is named without a
//! trailing slash. Unlike in `.gitignore`, only a leading slash anchors a pattern.

use plumbline_core::formats::text_files;
use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};
use globset::{GlobBuilder, GlobMatcher};

const FILE_NAME: &str = ".terraformignore";

/// The rules of each file, with its directory below the root. One file cannot include what another excludes.
#[derive(Default)]
pub(super) struct IgnoreRules(Vec<(PathBuf, Vec<Rule>)>);

struct Rule {
    glob: GlobMatcher,
    is_negated: bool,
}

impl IgnoreRules {
    /// Adds the rules of a directory below the root, if it has any.
    pub(super) fn read(&mut self, root: &Path, base: &Path) -> anyhow::Result<()> {
        let file = root.join(base).join(FILE_NAME);
        let bytes = match std::fs::read(&file) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
            read => read.with_context(|| format!("cannot read {}", file.display()))?,
        };
        let text = text_files::decode(&bytes).with_context(|| format!("cannot read {}", file.display()))?;
        let mut rules = Vec::new();
        for (index, line) in text.split(['\n', '\r']).map(str::trim).enumerate() {
            if !line.is_empty() && !line.starts_with('#') {
                rules.push(
                    Rule::parse(line).with_context(|| format!("line {} of {}", index + 1, file.display()))?,
                );
            }
        }
        self.0.push((base.to_owned(), rules));
        Ok(())
    }

    /// Whether a file, named by its path below the root, is left out.
    pub(super) fn excludes(&self, file: &Path) -> bool {
        self.0
            .iter()
            .any(|(base, rules)| file.strip_prefix(base).is_ok_and(|inside| is_excluded(rules, inside)))
    }
}

impl Rule {
    fn parse(line: &str) -> anyhow::Result<Self> {
        // Terraform passes it on to a regular expression.
        ensure!(!line.contains('|'), "`|` is not supported; put each pattern on its own line");
        let pattern = line.strip_prefix('!').unwrap_or(line);
        let content = if pattern.ends_with('/') { "**" } else { "" };
        let anchored = pattern.strip_prefix('/').or_else(|| line.strip_prefix("./"));
        let anywhere = if anchored.is_some() { "" } else { "**/" };
        let mut pattern = format!("{anywhere}{}{content}", anchored.unwrap_or(pattern));
        // `dir/**/` is the content of the directory, too.
        pattern = pattern.replace("/**/**", "/**");
        for brace in ["{", "}"] {
            let escaped = format!("\\{brace}");
            pattern = pattern.replace(&escaped, brace).replace(brace, &escaped);
        }
        let glob = GlobBuilder::new(&pattern).literal_separator(true).build()?.compile_matcher();
        Ok(Self { glob, is_negated: line.starts_with('!') })
    }
}

/// A negation that matches the file includes it. One that matches a directory only undoes that directory's exclusion.
fn is_excluded(rules: &[Rule], file: &Path) -> bool {
    let mut excluded = BTreeSet::new();
    for rule in rules {
        for path in file.ancestors().filter(|path| !path.as_os_str().is_empty() && rule.glob.is_match(path)) {
            if !rule.is_negated {
                excluded.insert(path);
            } else if path == file {
                excluded.clear();
            } else {
                excluded.remove(path);
            }
        }
    }
    !excluded.is_empty()
}

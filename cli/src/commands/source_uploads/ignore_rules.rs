//! `.terraformignore`. The syntax is that of `.gitignore`, but `!` can also include a file of an excluded directory.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use globset::{GlobBuilder, GlobMatcher};

const FILE_NAME: &str = ".terraformignore";

/// The last rule that matches a file, or one of its directories, decides.
#[derive(Default)]
pub(super) struct IgnoreRules(Vec<Rule>);

struct Rule {
    /// The directory of the rule's file, below the root.
    base: PathBuf,
    glob: GlobMatcher,
    is_for_directories: bool,
    is_negated: bool,
}

impl IgnoreRules {
    /// Adds the rules of a directory below the root, if it has any.
    pub(super) fn read(&mut self, root: &Path, base: &Path) -> anyhow::Result<()> {
        let file = root.join(base).join(FILE_NAME);
        let text = match std::fs::read_to_string(&file) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
            read => read.with_context(|| format!("cannot read {}", file.display()))?,
        };
        for (index, line) in text.trim_start_matches('\u{feff}').lines().map(str::trim).enumerate() {
            if !line.is_empty() && !line.starts_with('#') {
                let rule = Rule::parse(base, line);
                self.0.push(rule.with_context(|| format!("line {} of {}", index + 1, file.display()))?);
            }
        }
        Ok(())
    }

    /// Whether a file, named by its path below the root, is left out.
    pub(super) fn excludes(&self, file: &Path) -> bool {
        self.0.iter().rfind(|rule| rule.matches(file)).is_some_and(|rule| !rule.is_negated)
    }
}

impl Rule {
    fn parse(base: &Path, line: &str) -> Result<Self, globset::Error> {
        let pattern = line.strip_prefix('!').unwrap_or(line).trim_end_matches('/');
        let anywhere = if pattern.contains('/') { "" } else { "**/" };
        let pattern = format!("{anywhere}{}", pattern.trim_start_matches("./").trim_start_matches('/'));
        Ok(Self {
            base: base.to_owned(),
            glob: GlobBuilder::new(&pattern).literal_separator(true).build()?.compile_matcher(),
            is_for_directories: line.ends_with('/'),
            is_negated: line.starts_with('!'),
        })
    }

    fn matches(&self, file: &Path) -> bool {
        let Ok(inside) = file.strip_prefix(&self.base) else { return false };
        let mut paths = inside.ancestors().skip(usize::from(self.is_for_directories));
        paths.any(|path| !path.as_os_str().is_empty() && self.glob.is_match(path))
    }
}

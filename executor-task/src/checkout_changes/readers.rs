//! Whether Terraform code may read a changed file. It may, unless every reader in it names another directory or file type
//! literally.

use std::path::{Path, PathBuf};

use crate::links;

/// Signs of code that reads whole directories or configuration files.
const READERS: [&str; 6] = ["fileset(", "source_dir", "source_path", "\"external\"", ".tf\")", ".tofu\")"];

/// The directories that the paths of one module start from.
pub(super) struct Scope<'a> {
    pub(super) root: &'a Path,
    pub(super) module: &'a Path,
}

impl Scope<'_> {
    /// `code` is one file of the module.
    pub(super) fn may_read(&self, code: &str, changed: &[PathBuf]) -> bool {
        let mut readers = READERS.iter().flat_map(|reader| code.match_indices(*reader));
        readers.any(|(at, reader)| {
            let Some((directory, ending)) = self.reach(reader, &code[at + reader.len()..]) else {
                return true;
            };
            let directories = [links::normalise(&directory), directory.canonicalize().unwrap_or(directory)];
            let mut inside =
                changed.iter().filter(|path| directories.iter().any(|one| path.starts_with(one)));
            inside.any(|path| path.to_string_lossy().ends_with(ending))
        })
    }

    /// The directory that a reader is limited to, and how its file names end. `rest` follows the reader.
    fn reach<'c>(&self, reader: &str, rest: &'c str) -> Option<(PathBuf, &'c str)> {
        match reader {
            "fileset(" => {
                let (directory, rest) = self.path(rest)?;
                let (pattern, rest) = string(rest.trim_start().strip_prefix(',')?)?;
                let is_literal =
                    is_literal(pattern) && !pattern.contains("..") && rest.trim_start().starts_with(')');
                is_literal.then_some((directory, pattern.rsplit(['*', '?', ']', '}', '/']).next()?))
            }
            "source_dir" | "source_path" => {
                let (directory, rest) = self.path(rest.trim_start().strip_prefix('=')?)?;
                rest.trim_start_matches(' ').starts_with(['\r', '\n', '#', '}']).then_some((directory, ""))
            }
            _ => None,
        }
    }

    /// The path that the code starts with, and the code after it.
    fn path<'c>(&self, code: &'c str) -> Option<(PathBuf, &'c str)> {
        if let Some(rest) = code.trim_start().strip_prefix("path.module") {
            return Some((self.module.to_owned(), rest));
        }
        let (text, rest) = string(code)?;
        let (base, below) = match text.strip_prefix("${path.module}/") {
            Some(below) => (self.module, below.trim_start_matches('/')),
            None => (self.root, text.strip_prefix("${path.root}/").unwrap_or(text)),
        };
        is_literal(below).then(|| (base.join(below), rest))
    }
}

/// The content of the quoted string that the code starts with, and the code after it.
fn string(code: &str) -> Option<(&str, &str)> {
    code.trim_start().strip_prefix('"')?.split_once('"')
}

fn is_literal(text: &str) -> bool {
    !text.contains(['$', '%', '\\'])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_reader_that_is_literally_limited_to_other_files_is_ruled_out() {
        let scope = Scope { root: Path::new("/checkout/app"), module: Path::new("/checkout/app") };
        let may_read = |code: &str| scope.may_read(code, &["/checkout/app/label/main.tf".into()]);
        for code in [
            r#"fileset("${path.module}/dash", "*.json")"#,
            r#"fileset("dash", "**")"#,
            r#"fileset(path.module, "**/*.json")"#,
            "source_dir = \"${path.root}/src\"\n",
        ] {
            assert!(!may_read(code), "{code}");
        }
        for code in [
            r#"fileset(path.module, "**/*.{tf,py}")"#,
            r#"fileset("${path.module}/dash/../label", "*")"#,
            r#"fileset("dash", "../label/*.tf")"#,
            r#"fileset("${path.module}/${var.name}", "*.tf")"#,
            r#"[fileset("dash", "*"), fileset(var.directory, "*")]"#,
            "source_dir = path.module\n",
            "source_dir = \"src\" == var.a ? var.b : var.c\n",
            r#"filesha1("label/main.tf")"#,
            r#"data "external" "hash" {}"#,
        ] {
            assert!(may_read(code), "{code}");
        }
    }
}

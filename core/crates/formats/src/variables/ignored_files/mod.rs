//! Ignored files: files that a stack reads and Git does not have. Runs get them at their paths.
//!
//! Each is stored, pinned and delivered as a secret variable whose key is [`PREFIX`] and the path. So it is encrypted,
//! approved and withheld by the same code. A path is relative to the working directory, so that it follows a move.
//!
//! Translating a var file into variables instead would have to guess which values are secret, and would override later
//! commits.

#[cfg(test)]
mod tests;
mod values;

use super::{files, imports};
use crate::configurations::{is_tool_directory, is_var_file};
use crate::protocol::Variable;

/// Starts the key of the variable that holds a file.
pub const PREFIX: &str = "path:";
/// Its base64 form and the public keys fit the longest value of a variable.
pub const FILE_BYTES_MAX: usize = 45 << 10;
const PUBLIC_KEYS_BYTES_MAX: usize = 4_000;
const PATH_BYTES_MAX: usize = 250;

/// One file. It has no `Debug`, because it holds secrets.
#[derive(Clone, PartialEq, Eq)]
pub struct IgnoredFile {
    pub path: String,
    pub content: Vec<u8>,
    /// The keys whose values are not redacted.
    pub public_keys: Vec<String>,
}

/// Whether a variable with this key holds a file.
pub fn is_ignored_file(key: &str) -> bool {
    key.starts_with(PREFIX)
}

/// Replaces each file by its values, which are secret unless their key is public.
pub fn expand<'a>(variables: impl IntoIterator<Item = &'a Variable>) -> Vec<Variable> {
    let values = |one: &Variable| match IgnoredFile::of(&one.key, &one.value) {
        Some(file) => file.values(),
        None => vec![one.clone()],
    };
    variables.into_iter().flat_map(values).collect()
}

/// The path from the repository root. `None` if it leads outside.
pub fn locate(working_dir: &str, path: &str) -> Option<String> {
    let mut names = Vec::new();
    for name in working_dir.split('/').chain(path.split('/')) {
        match name {
            "" | "." => {}
            ".." => drop(names.pop()?),
            name => names.push(name),
        }
    }
    Some(names.join("/"))
}

/// The path from a working directory to a file. Both start at the repository root.
pub fn relative(working_dir: &str, path: &str) -> String {
    let names = |path| Vec::from_iter(str::split(path, '/').filter(|name| !matches!(*name, "" | ".")));
    let (from, to) = (names(working_dir), names(path));
    let shared = from.iter().zip(&to).take_while(|(one, other)| one == other).count();
    "../".repeat(from.len() - shared) + &to[shared..].join("/")
}

/// Returns the shortest form of a path, or why no file can be stored there.
pub fn check_path(working_dir: &str, path: &str) -> Result<String, &'static str> {
    if path.starts_with('/') || path.ends_with('/') || path.contains('\\') {
        return Err("must be a file's path from the working directory, with forward slashes");
    }
    let from_root = locate(working_dir, path).ok_or("must be inside the repository")?;
    let (path, name) = (relative(working_dir, &from_root), from_root.rsplit('/').next().unwrap_or_default());
    if path.is_empty() || path.ends_with('/') {
        Err("must name a file")
    } else if path.len() > PATH_BYTES_MAX || path.contains(|c: char| c == '=' || c.is_control()) {
        Err("must have at most 250 bytes, and no `=` or control characters")
    } else if from_root.split('/').any(|name| is_tool_directory(&name.to_ascii_lowercase())) {
        Err("must not be in .git, .terraform, .terragrunt-cache or node_modules")
    } else if name.contains(".tfstate") {
        Err("is a state; store it with `plumb workspace adopt`")
    } else if ["plumbline.yaml", "plumbline.yml", ".terraform.lock.hcl"].contains(&name) {
        Err("must be committed, because reviewers rely on it")
    } else {
        Ok(path)
    }
}

impl IgnoredFile {
    /// The file that a variable holds. `None` for another variable, and for a damaged value.
    pub fn of(key: &str, value: &str) -> Option<Self> {
        let path = key.strip_prefix(PREFIX)?.to_owned();
        let (content, public_keys) = value.split_once(' ')?;
        Some(Self { path, content: decode(content)?, public_keys: serde_json::from_str(public_keys).ok()? })
    }

    /// The key and the value of its variable.
    pub fn variable(&self) -> (String, String) {
        let public_keys = serde_json::Value::from(self.public_keys.clone());
        (format!("{PREFIX}{}", self.path), format!("{} {public_keys}", files::encode(&self.content)))
    }

    /// Whether Terraform reads it as values. Any other file can be code.
    pub fn is_var_file(&self) -> bool {
        is_var_file(&self.path)
    }

    /// Fails with a field of the request and the reason, which quotes nothing of the content.
    pub fn check(&self) -> Result<(), (&'static str, String)> {
        if self.content.len() > FILE_BYTES_MAX {
            return Err(("content", format!("must be at most {} KiB", FILE_BYTES_MAX >> 10)));
        }
        if self.is_var_file() {
            // Terraform refuses UTF-16, with an error that quotes the lines.
            str::from_utf8(&self.content).map_err(|_| ("content", "must be saved as UTF-8".to_owned()))?;
            // Values that cannot be read cannot be redacted.
            imports::read(&self.content, Some(&self.path), None)
                .map_err(|error| ("content", error.to_string()))?;
        }
        let keys = self.keys();
        if let Some(unknown) = self.public_keys.iter().find(|key| !keys.contains(key)) {
            return Err(("public_keys", format!("the file has no key {unknown}")));
        }
        if serde_json::Value::from(self.public_keys.clone()).to_string().len() > PUBLIC_KEYS_BYTES_MAX {
            return Err(("public_keys", "must have at most 4,000 bytes in all".into()));
        }
        Ok(())
    }

    /// The keys that can be public, sorted.
    pub fn keys(&self) -> Vec<String> {
        let keys = self.values().into_iter().map(|one| one.key).filter(|key| !key.is_empty());
        std::collections::BTreeSet::from_iter(keys).into_iter().collect()
    }
}

/// Reads base64, which may be wrapped. Unlike a secret file, an ignored file may be empty.
pub fn decode(content: &str) -> Option<Vec<u8>> {
    use base64::Engine as _;
    base64::engine::general_purpose::STANDARD.decode(String::from_iter(content.split_ascii_whitespace())).ok()
}

//! The table of tools: how each is recognized, and its pinned sources.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::Context as _;
use serde::Deserialize;

/// One entry of a table.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Tool {
    /// Its key in the table.
    #[serde(skip)]
    pub name: String,
    /// File name of the program. Default: the key.
    pub program: String,
    /// Semver requirement for a program that is already installed. Without it only the pinned sources are used.
    pub accept: Option<String>,
    /// Arguments that print the version. Default: `--version`.
    pub(crate) version_args: Option<Vec<String>>,
    /// Files that must exist too, relative to the program's directory.
    pub(crate) requires: Vec<String>,
    /// Directories to search after `PATH`, absolute or relative to the tool's cache. `*` matches any entry.
    pub(crate) search: Vec<String>,
    /// Environment variable that names the program's directory and disables the search.
    pub(crate) setting: Option<String>,
    /// Whether other users run it in place when the emulator is root.
    pub(crate) shared: bool,
    /// Tried in this order.
    pub(crate) sources: Vec<Source>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Source {
    /// `download`, `conda`, `debian`, `pip` or `npm`.
    pub(crate) from: String,
    /// A URL with `{version}` and `{arch}`, or a package in the installer's own syntax.
    #[serde(default)]
    pub(crate) package: String,
    #[serde(default)]
    pub(crate) version: String,
    /// By architecture. Required for downloads and conda packages.
    #[serde(default)]
    pub(crate) sha256: BTreeMap<String, String>,
    /// The program's directory within the installation. Default: `bin`.
    pub(crate) bin: Option<String>,
}

impl Tool {
    /// Looks a tool up in the `extra` table file, then in the built-in table.
    pub fn named(name: &str, extra: Option<&Path>) -> anyhow::Result<Self> {
        let mut table: BTreeMap<String, Self> = yaml_serde::from_str(include_str!("../tools.yaml"))?;
        if let Some(path) = extra {
            let read = || anyhow::Ok(yaml_serde::from_str(&std::fs::read_to_string(path)?)?);
            table.append(&mut read().with_context(|| format!("cannot read {}", path.display()))?);
        }
        let tool = table.remove(name).with_context(|| {
            format!("unknown tool {name}; choose from {}", Vec::from_iter(table.into_keys()).join(", "))
        })?;
        let program = if tool.program.is_empty() { name.to_owned() } else { tool.program };
        Ok(Self { name: name.to_owned(), program, ..tool })
    }
}

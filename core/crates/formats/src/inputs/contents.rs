//! What files say about other files. Each blob is parsed once, however many paths or trees have it.

use std::collections::{BTreeMap, HashMap};

use serde::Deserialize;

use super::sources::Code;
use super::tree::{Entry, escape};
use crate::configurations::{mentions_workspace_name, tool_versions};
use crate::releases::HelmBlock;
use crate::yaml::{self, Dialect};
use crate::{terragrunt, text_files};

/// Largest file that is read from a repository, in bytes.
pub const FILE_BYTES_MAX: u64 = 4 << 20;
/// Largest text that is kept for the evaluation of a unit.
const TEXT_BYTES_MAX: usize = 16 << 10;
const LFS_POINTER_START: &[u8] = b"version https://git-lfs.";

/// A file or symlink whose content a [`super::Resolver`] needs.
#[derive(Clone, Copy, Debug)]
pub struct Request<'a> {
    /// The entry to read.
    pub entry: &'a Entry,
    pub(super) format: Format,
}

/// Parsed files by blob ID.
#[derive(Debug, Default)]
pub struct Contents(BTreeMap<Format, HashMap<String, Parsed>>);

/// How a blob is parsed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Format {
    Symlink,
    Hcl,
    Json,
    /// `Chart.yaml` or `requirements.yaml`.
    Chart,
    /// `plumbline.yaml`.
    Settings,
    /// Such as `.terraform-version`.
    Version,
    /// A file of mise or asdf, with its name.
    SharedVersions(&'static str),
    Terragrunt,
    /// A file that a unit reads with `file` or `templatefile`.
    Text,
}

#[derive(Debug)]
pub(super) enum Parsed {
    /// A symlink's target or local chart dependencies.
    Paths(Vec<String>),
    Code(Code),
    Release(Box<HelmBlock>),
    Terragrunt(Box<terragrunt::File>),
    Text(String),
    /// The file specifies a tool version.
    Version,
    Nothing,
    Unreadable,
}

#[derive(Deserialize)]
struct Settings {
    helm: Option<Box<HelmBlock>>,
}

#[derive(Deserialize)]
struct Chart {
    dependencies: Option<Vec<Dependency>>,
}

#[derive(Deserialize)]
struct Dependency {
    repository: Option<String>,
}

impl Contents {
    /// Supplies a file's content or a symlink's target; `None` for a file larger than [`FILE_BYTES_MAX`].
    pub fn insert(&mut self, request: &Request<'_>, bytes: Option<&[u8]>) {
        // A unit may read any data, which must not make the whole repository its input.
        let failure = if request.format == Format::Text { Parsed::Nothing } else { Parsed::Unreadable };
        let parsed = bytes.and_then(|bytes| parse(request.format, bytes)).unwrap_or(failure);
        self.0.entry(request.format).or_default().insert(request.entry.id.clone(), parsed);
    }

    pub(super) fn find(&self, entry: &Entry, format: Format) -> Option<&Parsed> {
        self.0.get(&format)?.get(&entry.id)
    }
}

fn parse(format: Format, bytes: &[u8]) -> Option<Parsed> {
    if bytes.starts_with(LFS_POINTER_START) {
        return None;
    }
    Some(match format {
        Format::Symlink => Parsed::Paths(vec![escape(bytes)]),
        Format::Hcl | Format::Json => {
            let mut code =
                if format == Format::Hcl { Code::parse_native(bytes) } else { Code::parse_json(bytes) }?;
            code.uses_workspace_name = mentions_workspace_name(&text_files::decode_lossy(bytes));
            Parsed::Code(code)
        }
        Format::Terragrunt => Parsed::Terragrunt(Box::new(terragrunt::File::parse(bytes).ok()?)),
        Format::Text if bytes.len() > TEXT_BYTES_MAX => Parsed::Nothing,
        Format::Text => Parsed::Text(text_files::decode(bytes).ok()?.into_owned()),
        Format::Chart => {
            let chart: Chart = yaml::from_slice(bytes, Dialect::Helm).ok()?;
            let local = |one: Dependency| one.repository?.strip_prefix("file://").map(str::to_owned);
            Parsed::Paths(chart.dependencies.into_iter().flatten().filter_map(local).collect())
        }
        Format::Settings => {
            let settings: Settings = yaml::from_slice(bytes, Dialect::Strict).ok()?;
            settings.helm.map_or(Parsed::Nothing, Parsed::Release)
        }
        Format::SharedVersions(name) => match tool_versions::parse(name, bytes) {
            Ok(versions) if versions.is_empty() => Parsed::Nothing,
            Ok(_) | Err(_) => Parsed::Version,
        },
        Format::Version => {
            let text = text_files::decode(bytes).ok()?;
            let has_version =
                text.lines().map(str::trim).any(|line| !line.is_empty() && !line.starts_with('#'));
            if has_version { Parsed::Version } else { Parsed::Nothing }
        }
    })
}

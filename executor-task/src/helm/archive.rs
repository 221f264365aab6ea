//! Reads a chart archive.

use std::fs::File;
use std::io::{self, Read};

use flate2::read::GzDecoder;
use plumbline_core::formats::digest::Sha256Digest;
use plumbline_core::formats::yaml::{self, Dialect};
use serde::Deserialize;

use crate::effect::digest;

/// `helm dependency build` writes the current time into these. The charts that they pin are in the archive.
const LOCK_FILES: [&str; 2] = ["Chart.lock", "requirements.lock"];
/// Helm's own limit for an unpacked chart is 100 MiB.
const UNPACKED_BYTES_MAX: u64 = 256 << 20;
/// Template functions whose result differs with every call start with one of these.
const RANDOM_FUNCTIONS: [&str; 10] = [
    "rand",
    "genCA",
    "genPrivateKey",
    "genSelfSigned",
    "genSigned",
    "uuidv4",
    "htpasswd",
    "bcrypt",
    "encryptAES",
    "shuffle",
];

/// What a plan must know about a chart before it is rendered.
#[derive(Default)]
pub(super) struct Contents {
    /// Name and version, as `helm history` shows them.
    pub(super) name: String,
    /// The [description] of a revision with this chart and these values.
    pub(super) description: String,
    /// Whether the chart or a subchart may have a `crds` directory.
    pub(super) has_crds: bool,
    /// Whether a template may call a function that returns random values.
    pub(super) is_random: bool,
    /// Whether a template may use the current time.
    pub(super) uses_time: bool,
}

#[derive(Deserialize)]
struct ChartFile {
    name: String,
    version: String,
}

impl Contents {
    /// Values files count too, because charts pass values to `tpl`.
    pub(super) fn read(chart: &str, values: &[String]) -> io::Result<Self> {
        let mut contents = Self { description: description(chart, values)?, ..Self::default() };
        for_each_file(chart, |path, file| {
            let mut bytes = Vec::new();
            file.read_to_end(&mut bytes)?;
            let path = String::from_utf8_lossy(path);
            // Chart names and directories alternate.
            let mut directories = path.split('/').skip(1).step_by(2);
            match directories.find(|directory| *directory != "charts") {
                Some("Chart.yaml") if path.matches('/').count() == 1 => {
                    let file: ChartFile =
                        yaml::from_slice(&bytes, Dialect::Helm).map_err(io::Error::other)?;
                    contents.name = format!("{}-{}", file.name, file.version);
                }
                Some("crds") => contents.has_crds = true,
                // A packed subchart.
                None => (contents.has_crds, contents.is_random) = (true, true),
                Some(_) => contents.scan(&bytes),
            }
            Ok(())
        })?;
        for path in values {
            contents.scan(&std::fs::read(path)?);
        }
        Ok(contents)
    }

    fn scan(&mut self, bytes: &[u8]) {
        let text = String::from_utf8_lossy(bytes);
        let actions = text.split("{{").skip(1).filter_map(|rest| rest.split("}}").next());
        for word in actions.flat_map(|action| action.split(|c: char| !c.is_ascii_alphanumeric())) {
            self.is_random |= RANDOM_FUNCTIONS.iter().any(|start| word.starts_with(start));
            self.uses_time |= word == "now";
        }
    }
}

/// The path and digest of each file in a chart archive, sorted. The archive's own bytes contain timestamps.
pub(super) fn chart_files(chart: &str) -> io::Result<Vec<(Vec<u8>, Sha256Digest)>> {
    let mut files = Vec::new();
    for_each_file(chart, |path, content| {
        let in_chart = path.splitn(2, |byte| *byte == b'/').nth(1).unwrap_or_default();
        if !LOCK_FILES.iter().any(|name| name.as_bytes() == in_chart) {
            files.push((path.to_vec(), digest(content)?));
        }
        Ok(())
    })?;
    files.sort_by(|one, other| one.0.cmp(&other.0));
    Ok(files)
}

/// The description of a revision. It tells a later plan whether the chart and values are the same.
fn description(chart: &str, values: &[String]) -> io::Result<String> {
    let files = chart_files(chart)?;
    let mut inputs: Vec<u8> =
        files.iter().flat_map(|(path, content)| Sha256Digest::of_both(path, &content.0).0).collect();
    for path in values {
        inputs.extend(digest(File::open(path)?)?.0);
    }
    Ok(format!("Applied by Plumbline, inputs {:.16}", Sha256Digest::of(&inputs).to_string()))
}

/// Calls `visit` with the path and content of each file. Paths start with the chart's name.
fn for_each_file(
    chart: &str,
    mut visit: impl FnMut(&[u8], &mut dyn Read) -> io::Result<()>,
) -> io::Result<()> {
    let mut archive = tar::Archive::new(GzDecoder::new(File::open(chart)?).take(UNPACKED_BYTES_MAX));
    for entry in archive.entries()? {
        let mut entry = entry?;
        let path = entry.path_bytes().into_owned();
        visit(&path, &mut entry)?;
    }
    Ok(())
}

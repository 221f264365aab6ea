//! Reads a chart archive.

use std::fs::File;
use std::io::{self, Read};

use flate2::read::GzDecoder;
use plumbline_formats::digest::Sha256Digest;
use plumbline_formats::releases::running::ChartPackage;
use plumbline_formats::releases::top_level_entry;
use plumbline_formats::yaml::{self, Dialect};
use serde::Deserialize;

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
    /// The path and digest of each file, sorted. The archive's own bytes contain timestamps.
    pub(super) files: Vec<(Vec<u8>, Sha256Digest)>,
    /// The digest of each values file.
    pub(super) values: Vec<Sha256Digest>,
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
        let mut contents = Self::default();
        let mut archive = tar::Archive::new(GzDecoder::new(File::open(chart)?).take(UNPACKED_BYTES_MAX));
        for entry in archive.entries()? {
            let (mut entry, mut bytes) = (entry?, Vec::new());
            entry.read_to_end(&mut bytes)?;
            contents.add_file(&entry.path_bytes(), &bytes)?;
        }
        contents.files.sort_by(|one, other| one.0.cmp(&other.0));
        for path in values {
            let bytes = std::fs::read(path)?;
            contents.scan(&bytes);
            contents.values.push(Sha256Digest::of(&bytes));
        }
        Ok(contents)
    }

    /// The description of a revision. It tells a later plan whether the chart and values are the same.
    pub(super) fn description(&self) -> String {
        let files = self.files.iter().map(|(path, content)| Sha256Digest::of_both(path, &content.0));
        let inputs: Vec<u8> = files.chain(self.values.iter().copied()).flat_map(|digest| digest.0).collect();
        format!("Applied by Plumbline, inputs {:.16}", Sha256Digest::of(&inputs).to_string())
    }

    /// Identifies the chart's content.
    pub(super) fn package(&self) -> ChartPackage {
        let files = self.files.iter().flat_map(|(path, content)| Sha256Digest::of_both(path, &content.0).0);
        ChartPackage { name: self.name.clone(), digest: Sha256Digest::of(&Vec::from_iter(files)) }
    }

    /// Paths start with the chart's name.
    fn add_file(&mut self, raw_path: &[u8], bytes: &[u8]) -> io::Result<()> {
        let path = String::from_utf8_lossy(raw_path);
        let in_chart = path.split_once('/').unwrap_or_default().1;
        if !LOCK_FILES.contains(&in_chart) {
            self.files.push((raw_path.to_vec(), Sha256Digest::of(bytes)));
        }
        match top_level_entry(&path) {
            _ if in_chart == "Chart.yaml" => {
                let file: ChartFile = yaml::from_slice(bytes, Dialect::Helm).map_err(io::Error::other)?;
                self.name = format!("{}-{}", file.name, file.version);
            }
            Some("crds") => self.has_crds = true,
            // A packed subchart.
            None => (self.has_crds, self.is_random) = (true, true),
            Some(_) => self.scan(bytes),
        }
        Ok(())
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

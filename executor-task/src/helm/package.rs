//! What is reviewed and installed: chart and values in one file, with what they were compared with.

use std::fs::File;
use std::io::{self, Read as _, Write as _};
use std::path::{Path, PathBuf};

use plumbline_formats::releases::values::{merge_files, variables_file};
use plumbline_formats::releases::{Expectation, Patience, ReleaseName, Revision};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use zip::write::SimpleFileOptions;
use zip::{ZipArchive, ZipWriter};

use super::sealing::Sealer;
use crate::session::Session;

const CHART: &str = "chart.tgz";
const REVIEWED: &str = "release.json";
/// [`REVIEWED`] in a run with secret Helm values.
const SEALED: &str = "release.sealed";
/// Never part of the archive: the apply gets the same variables, and writes the file again.
const VARIABLES: &str = "variables.yaml";
/// The largest file of a package, in bytes. Helm itself keeps a release in 1 MiB.
pub(super) const FILE_BYTES_MAX: u64 = 64 << 20;

/// What belongs to the chart and its values.
#[derive(Serialize, Deserialize)]
pub(super) struct Reviewed {
    /// Which release.
    pub(super) release: ReleaseName,
    /// How it is installed.
    pub(super) patience: Patience,
    /// Its newest revision then. If it has another one now, the plan was of something that is not there any more.
    pub(super) latest: Option<Revision>,
    /// Values of its Secrets, which no log may show.
    pub(super) secrets: Vec<String>,
    /// What the plan changes. A stored plan may have none.
    #[serde(default)]
    pub(super) expectation: Option<Expectation>,
}

/// The files, where the child reads them.
pub(super) struct Package<'a> {
    session: &'a Session,
    directory: PathBuf,
    has_chart: bool,
    values: Vec<String>,
}

impl<'a> Package<'a> {
    /// Without any file: what removes a release.
    pub(super) fn empty(session: &'a Session) -> io::Result<Self> {
        let directory = session.layout.given.join("package");
        std::fs::create_dir(&directory)?;
        session.isolation.share(&directory)?;
        Ok(Self { session, directory, has_chart: false, values: Vec::new() })
    }

    /// Takes a chart's archive.
    pub(super) fn add_chart(&mut self, from: impl io::Read) -> io::Result<()> {
        self.add(CHART, from)?;
        self.has_chart = true;
        Ok(())
    }

    /// Takes one more file of values; it wins over those before it.
    pub(super) fn add_values(&mut self, from: impl io::Read) -> io::Result<()> {
        let name = format!("values-{:02}.yaml", self.values.len());
        self.add(&name, from)?;
        self.values.push(name);
        Ok(())
    }

    /// Adds the run's Helm values, which win over all files. A file keeps them off the command line.
    pub(super) fn add_variables(&mut self) -> io::Result<()> {
        let file = variables_file(&self.session.bundle.variables, self.merged_values().as_ref());
        if let Some(text) = file.map_err(io::Error::other)? {
            self.add(VARIABLES, text.as_bytes())?;
            self.values.push(VARIABLES.to_owned());
        }
        Ok(())
    }

    /// The values of all files together; `None` if one cannot be read.
    pub(super) fn merged_values(&self) -> Option<Value> {
        let files = self.values().iter().map(std::fs::read).collect::<io::Result<Vec<_>>>().ok()?;
        merge_files(files.iter().map(Vec::as_slice))
    }

    fn add(&self, name: &str, from: impl io::Read) -> io::Result<()> {
        let path = self.directory.join(name);
        let length = io::copy(&mut from.take(FILE_BYTES_MAX + 1), &mut File::create(&path)?)?;
        if length > FILE_BYTES_MAX {
            return Err(io::Error::other("larger than 64 MiB"));
        }
        self.session.isolation.share(&path)
    }

    /// The path of the chart, if there is one.
    pub(super) fn chart(&self) -> Option<String> {
        self.has_chart.then(|| self.path(CHART))
    }

    /// The paths of the values, in their order.
    pub(super) fn values(&self) -> Vec<String> {
        self.values.iter().map(|name| self.path(name)).collect()
    }

    fn path(&self, name: &str) -> String {
        self.directory.join(name).to_string_lossy().into_owned()
    }

    /// Writes everything into one file.
    pub(super) fn write(&self, reviewed: &Reviewed, sealer: Option<&Sealer>, to: &Path) -> io::Result<()> {
        let mut archive = ZipWriter::new(File::create(to)?);
        let (name, text) = match (sealer, serde_json::to_vec(reviewed)?) {
            (Some(sealer), text) => (SEALED, sealer.seal(text)?),
            (None, text) => (REVIEWED, text),
        };
        archive.start_file(name, SimpleFileOptions::default())?;
        archive.write_all(&text)?;
        let chart = self.has_chart.then_some(CHART);
        for name in
            chart.into_iter().chain(self.values.iter().map(String::as_str).filter(|name| *name != VARIABLES))
        {
            archive.start_file(name, SimpleFileOptions::default())?;
            io::copy(&mut File::open(self.directory.join(name))?, &mut archive)?;
        }
        archive.finish()?.sync_all()
    }

    /// Lays out what was written. The caller has checked its digest.
    pub(super) fn open(
        session: &'a Session,
        sealer: Option<&Sealer>,
        from: &Path,
    ) -> io::Result<(Self, Reviewed)> {
        let mut archive = ZipArchive::new(File::open(from)?)?;
        let mut text = Vec::new();
        archive.by_name(if sealer.is_some() { SEALED } else { REVIEWED })?.read_to_end(&mut text)?;
        let reviewed = match sealer {
            Some(sealer) => serde_json::from_slice(&sealer.open(&text)?)?,
            None => serde_json::from_slice(&text)?,
        };
        let mut package = Self::empty(session)?;
        for index in 0..archive.len() {
            let file = archive.by_index(index)?;
            match file.name()?.into_owned().as_str() {
                REVIEWED | SEALED => {}
                CHART => package.add_chart(file)?,
                _ => package.add_values(file)?,
            }
        }
        if package.has_chart {
            package.add_variables()?;
        }
        Ok((package, reviewed))
    }
}

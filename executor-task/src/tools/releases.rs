//! Downloads one release of a tool and verifies it against the checksum that is published beside it.
//!
//! The cache is addressed by that checksum, so no run can choose the binary of another. A plan passes the checksum on to its
//! apply, which therefore needs only the cache.

use std::fs::File;
use std::io::{self, BufReader, Read, Write as _};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use plumbline_formats::digest::Sha256Digest;

use super::architecture;
use crate::download;
use crate::download_cache::{self, Cache, Kind};
use crate::error::StepError;
use crate::logs::Log;
use crate::session::Session;

const CHECKSUMS_BYTES_MAX: usize = 1 << 20;
const ARCHIVE_BYTES_MAX: u64 = 512 << 20;
const PROGRAM_BYTES_MAX: u64 = 1 << 30;

/// The files of one version for this machine.
pub(super) struct Release {
    pub(super) directory_url: String,
    pub(super) archive: String,
    pub(super) checksums: String,
}

/// The file with a checksum line for each release that this run downloaded. The child cannot write it.
pub(crate) fn checksum_file(session: &Session) -> PathBuf {
    session.layout.ours.join("tool.sha256sum")
}

impl Release {
    /// The archive's digest: the plan's, or else the published one, which is recorded for the apply.
    pub(super) async fn checksum(&self, session: &Session) -> Result<Sha256Digest, StepError> {
        if let Some(digest) =
            std::fs::read(checksum_file(session)).ok().and_then(|line| self.find_checksum(&line))
        {
            return Ok(digest);
        }
        let digest = self.published_checksum().await?.ok_or_else(|| self.missing())?;
        let file = File::options().create(true).append(true).open(checksum_file(session));
        file.and_then(|mut file| writeln!(file, "{digest}  {}", self.archive))
            .map_err(StepError::machine("failed to record the tool's checksum"))?;
        Ok(digest)
    }

    /// Writes the verified archive to a file.
    pub(super) async fn download(
        &self,
        session: &Session,
        log: &Log,
        digest: Sha256Digest,
        into: &Path,
    ) -> Result<(), StepError> {
        let url = format!("{}/{}", self.directory_url, self.archive);
        let origin = async move |path: &Path| download::to_file(&url, path, ARCHIVE_BYTES_MAX).await;
        download_cache::fetch(&Cache::of(session), log, Kind::Tool, digest, into, origin).await
    }

    /// The archive's digest according to its source. `None` if the source has no checksum file.
    pub(super) async fn published_checksum(&self) -> Result<Option<Sha256Digest>, StepError> {
        let Self { directory_url, archive, checksums } = self;
        let host = download::host(directory_url);
        let lines = download::to_memory(&format!("{directory_url}/{checksums}"), CHECKSUMS_BYTES_MAX).await?;
        let unlisted = || StepError::Permanent(format!("{host} lists no checksum for {archive}"));
        lines.map(|lines| self.find_checksum(&lines).ok_or_else(unlisted)).transpose()
    }

    /// The error for a source without the checksum file.
    pub(super) fn missing(&self) -> StepError {
        StepError::Permanent(format!("{} has no {}", download::host(&self.directory_url), self.checksums))
    }

    /// Extracts the program into the directory, and returns its path.
    pub(super) fn unpack(&self, file: &Path, name: &str, directory: &Path) -> io::Result<PathBuf> {
        let file = BufReader::new(File::open(file)?);
        if self.archive.ends_with(".zip") {
            let mut archive = zip::ZipArchive::new(file).map_err(io::Error::other)?;
            let entry = archive.by_name(name).map_err(io::Error::other)?;
            return install(entry, name, directory);
        }
        if !self.archive.ends_with(".tar.gz") {
            return install(file, name, directory);
        }
        let wanted = PathBuf::from(format!("linux-{}/{name}", architecture()));
        let mut archive = tar::Archive::new(flate2::bufread::GzDecoder::new(file));
        for entry in archive.entries()? {
            let entry = entry?;
            let path = entry.path()?;
            if path.ends_with(&wanted) || path.strip_prefix(".").unwrap_or(&path) == Path::new(name) {
                return install(entry, name, directory);
            }
        }
        Err(io::Error::other(format!("the archive has no {}", wanted.display())))
    }

    /// Reads the output format of `sha256sum`, or a digest alone, as kubectl's is published.
    fn find_checksum(&self, lines: &[u8]) -> Option<Sha256Digest> {
        String::from_utf8_lossy(lines).lines().find_map(|line| {
            let (digest, file) = line.split_once(char::is_whitespace).unwrap_or((line, &self.archive));
            digest.to_lowercase().parse().ok().filter(|_| file.trim().trim_start_matches('*') == self.archive)
        })
    }
}

/// Writes a temporary file and renames it, because other executors may use the cache concurrently.
pub(super) fn install(program: impl Read, name: &str, directory: &Path) -> io::Result<PathBuf> {
    std::fs::create_dir_all(directory)?;
    let mut file = tempfile::NamedTempFile::new_in(directory)?;
    io::copy(&mut program.take(PROGRAM_BYTES_MAX), &mut file)?;
    file.flush()?;
    file.as_file().set_permissions(std::fs::Permissions::from_mode(0o555))?;
    let path = directory.join(name);
    file.persist(&path).map_err(|error| error.error)?;
    Ok(path)
}

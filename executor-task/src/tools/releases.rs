//! Downloads one release of a tool and verifies it against the checksum that is published beside it.

use std::io::{self, Read, Write as _};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use plumbline_formats::digest::Sha256Digest;
use reqwest::redirect::Policy;
use semver::Version;

use super::architecture;
use crate::callback;
use crate::error::StepError;
use crate::settings::Settings;

const DOWNLOAD_TIMEOUT: Duration = Duration::from_secs(300);
const ARCHIVE_BYTES_MAX: usize = 512 << 20;
const PROGRAM_BYTES_MAX: u64 = 1 << 30;
const REDIRECTS_MAX: usize = 5;

/// The files of one version for this machine.
pub(super) struct Release {
    directory_url: String,
    archive: String,
    checksums: String,
}

impl Release {
    /// In the vendor's layout if the tool has its own mirror, otherwise in HashiCorp's. `None` without a mirror.
    pub(super) fn locate(settings: &Settings, name: &str, version: &Version) -> Option<Self> {
        let directory_url = match (name, &settings.helm_mirror, &settings.tofu_mirror) {
            ("helm", Some(mirror), _) => {
                let archive = format!("helm-v{version}-linux-{}.tar.gz", architecture());
                let checksums = format!("{archive}.sha256sum");
                return Some(Self { directory_url: mirror.clone(), archive, checksums });
            }
            ("tofu", _, Some(mirror)) => format!("{mirror}/v{version}"),
            _ => format!("{}/{name}/{version}", settings.tool_mirror.as_ref()?),
        };
        Some(Self {
            directory_url,
            archive: format!("{name}_{version}_linux_{}.zip", architecture()),
            checksums: format!("{name}_{version}_SHA256SUMS"),
        })
    }

    /// The verified archive.
    pub(super) async fn download(&self) -> Result<Vec<u8>, StepError> {
        let Self { directory_url, archive, checksums } = self;
        let sums = fetch(&format!("{directory_url}/{checksums}")).await?;
        let bytes = fetch(&format!("{directory_url}/{archive}")).await?;
        let wanted = String::from_utf8_lossy(&sums).lines().find_map(|line| {
            let (digest, file) = line.split_once(char::is_whitespace)?;
            (file.trim().trim_start_matches('*') == archive.as_str()).then(|| digest.to_lowercase())
        });
        if wanted != Some(Sha256Digest::of(&bytes).to_string()) {
            return Err(StepError::Permanent(format!("the checksum of {archive} is wrong or missing")));
        }
        Ok(bytes)
    }

    /// Extracts the program into the directory, and returns its path.
    pub(super) fn unpack(&self, bytes: &[u8], name: &str, directory: &Path) -> io::Result<PathBuf> {
        if self.archive.ends_with(".zip") {
            let mut archive = zip::ZipArchive::new(io::Cursor::new(bytes)).map_err(io::Error::other)?;
            let entry = archive.by_name(name).map_err(io::Error::other)?;
            return install(entry, name, directory);
        }
        let wanted = PathBuf::from(format!("linux-{}/{name}", architecture()));
        let mut archive = tar::Archive::new(flate2::read::GzDecoder::new(bytes));
        for entry in archive.entries()? {
            let entry = entry?;
            if entry.path()?.ends_with(&wanted) {
                return install(entry, name, directory);
            }
        }
        Err(io::Error::other(format!("the archive has no {}", wanted.display())))
    }
}

/// The environment variable that enables downloads from the tool's vendor.
pub(super) fn setting(name: &str) -> &'static str {
    match name {
        "helm" => "PLUMBLINE_HELM_MIRROR",
        "tofu" => "PLUMBLINE_TOFU_MIRROR",
        _ => "PLUMBLINE_TOOL_MIRROR",
    }
}

/// Follows redirects, which GitHub uses for every release file, but never from HTTPS to HTTP.
pub(super) async fn fetch(url: &str) -> Result<Vec<u8>, StepError> {
    let failed =
        |error: reqwest::Error| StepError::Transient(format!("download failed: {}", error.without_url()));
    let builder = callback::client_builder(url).redirect(Policy::limited(REDIRECTS_MAX));
    let client = builder.https_only(url.starts_with("https://")).build().map_err(failed)?;
    let mut response = client.get(url).timeout(DOWNLOAD_TIMEOUT).send().await.map_err(failed)?;
    if !response.status().is_success() {
        return Err(StepError::Permanent(format!("the tool mirror returned {}", response.status())));
    }
    let bytes = plumbline_http::read_body(&mut response, ARCHIVE_BYTES_MAX).await.map_err(failed)?;
    bytes.ok_or_else(|| StepError::Permanent("the tool's archive is too large".into()))
}

/// Writes a temporary file and renames it, because other executors may use the cache concurrently.
fn install(program: impl Read, name: &str, directory: &Path) -> io::Result<PathBuf> {
    std::fs::create_dir_all(directory)?;
    let mut file = tempfile::NamedTempFile::new_in(directory)?;
    io::copy(&mut program.take(PROGRAM_BYTES_MAX), &mut file)?;
    file.flush()?;
    file.as_file().set_permissions(std::fs::Permissions::from_mode(0o555))?;
    let path = directory.join(name);
    file.persist(&path).map_err(|error| error.error)?;
    plumbline_state_proxy::digests(&path)?;
    Ok(path)
}

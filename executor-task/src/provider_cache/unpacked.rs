//! Providers in the host cache. Each entry is a filesystem mirror with one package, which `init` tries before the registry.
//!
//! The registry still lists the versions, and Terraform checks the package against the lock file. It can check a directory
//! only by an `h1:` hash, because a `zh:` hash is that of the archive.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Read as _, Write as _};
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use plumbline_formats::digest::Sha256Digest;
use plumbline_formats::protocol::RunPhase;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use url::Url;

use super::{DESCRIPTION_BYTES_MAX, Registry, packages};
use crate::error::StepError;
use crate::host_cache::{Entry, HostCache};
use crate::logs::Log;
use crate::session::Session;
use crate::terraform::{self, LOCK_FILE, PROVIDERS_DIRECTORY};
use crate::{download, effect};

const PACKAGE_BYTES_MAX: u64 = 4 << 30;

/// A package as its registry announced it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Origin {
    /// `HOST/NAMESPACE/TYPE`.
    address: String,
    /// The package's directory in a mirror.
    path: PathBuf,
    description_url: String,
    sha256: Sha256Digest,
}

#[derive(Serialize, Deserialize)]
struct Label {
    origin: Origin,
    h1: String,
}

/// The cached packages that one `init` may use.
#[derive(Default)]
pub(crate) struct Mirrors(Vec<Mirror>);

struct Mirror {
    entry: Entry,
    origin: Origin,
}

impl Origin {
    /// `path` is that of a description, below the provider service.
    pub(super) fn new(registry: &Registry, path: &str, sha256: Sha256Digest) -> Option<Self> {
        let parts: Vec<&str> = path.split('/').collect();
        let [namespace, name, version, _, os, architecture] = parts[..] else { return None };
        if !is_canonical(namespace) || !is_canonical(name) {
            return None;
        }
        let address = format!("{}/{namespace}/{name}", registry.host);
        Some(Self {
            path: format!("{address}/{version}/{os}_{architecture}").into(),
            description_url: registry.service("providers") + path,
            address,
            sha256,
        })
    }

    /// Unpacks the verified archive into the cache. It blocks.
    pub(super) fn add(self, cache: &HostCache, archive: File) -> io::Result<()> {
        // Several addresses and registries can publish the same archive.
        let source =
            Sha256Digest::of(format!("{} {}", self.address, self.description_url).as_bytes()).to_string();
        let key = format!("{}-{}", self.sha256, &source[..16]);
        cache.add(&key, move |files| {
            let h1 = unpack(archive, &files.join(&self.path))?;
            Ok(serde_json::to_vec(&Label { origin: self, h1 })?)
        })
    }

    fn is_from(&self, registry: &Registry) -> bool {
        self.path.starts_with(registry.host)
            && self.description_url.starts_with(&registry.service("providers"))
    }

    /// The `zh:` hashes of all platforms, which `init` locks after a download. `None` if the registry no longer has this package.
    async fn published_hashes(&self) -> Result<Option<Vec<String>>, StepError> {
        let bytes = download::to_memory(&self.description_url, DESCRIPTION_BYTES_MAX).await?;
        let described = Url::parse(&self.description_url)
            .ok()
            .and_then(|source| packages::rewrite(&bytes?, &source, ""))
            .filter(|(_, package)| package.sha256 == self.sha256);
        let Some((description, _)) = described else { return Ok(None) };
        let url = description["shasums_url"].as_str().unwrap_or_default();
        let sums = download::to_memory(url, DESCRIPTION_BYTES_MAX).await?.unwrap_or_default();
        let sums = String::from_utf8_lossy(&sums);
        let digests =
            sums.lines().filter_map(|line| line.split_whitespace().next()?.parse::<Sha256Digest>().ok());
        Ok(Some(digests.map(|digest| format!("zh:{digest}")).collect()))
    }
}

impl Mirrors {
    /// The packages that the working directory's lock file accepts or does not restrict. Where it has a package's `zh:` hash
    /// alone, the `h1:` hash is added, as `init` does after a download.
    pub(crate) fn select(
        session: &Session,
        cache: &HostCache,
        registries: &[Registry],
        directory: &Path,
    ) -> Self {
        let Some(mut lock) = read_lock(directory) else { return Self::default() };
        let mut mirrors = Vec::new();
        for entry in cache.list() {
            let label = entry.label().and_then(|label| serde_json::from_slice::<Label>(&label).ok());
            let Some(Label { origin, h1 }) = label else { continue };
            let is_operators = session
                .settings
                .provider_mirror
                .as_ref()
                .is_some_and(|mirror| mirror.join(&origin.address).exists());
            if is_operators || !registries.iter().any(|registry| origin.is_from(registry)) {
                continue;
            }
            let block = block_of(&lock, &origin.address);
            if let Some(block) = block.filter(|block| !block.contains(&h1)) {
                let Some(completed) = with_h1(block, origin.sha256, &h1) else { continue };
                let completed = lock.replacen(block, &completed, 1);
                if overwrite(session, &directory.join(LOCK_FILE), &completed).is_err() {
                    continue;
                }
                lock = completed;
            }
            mirrors.push(Mirror { entry, origin });
        }
        Self(mirrors)
    }

    /// The methods for a `provider_installation` block.
    pub(crate) fn methods(&self) -> String {
        let method = |mirror: &Mirror| {
            let path = Value::from(mirror.entry.files().display().to_string());
            let address = &mirror.origin.address;
            format!("  filesystem_mirror {{\n    path    = {path}\n    include = [\"{address}\"]\n  }}\n")
        };
        Vec::from_iter(self.0.iter().map(method)).concat()
    }

    /// Keeps the packages that `init` installed, and releases the others.
    pub(crate) async fn keep_installed(
        self,
        session: &Session,
        directory: &Path,
        log: &Log,
    ) -> Result<(), StepError> {
        let is_installed = |mirror: &Mirror| {
            let installed = directory.join(PROVIDERS_DIRECTORY).join(&mirror.origin.path).canonicalize();
            installed.ok() == Some(mirror.entry.files().join(&mirror.origin.path))
        };
        let installed = Vec::from_iter(self.0.into_iter().filter(is_installed));
        if session.bundle.phase != RunPhase::Apply {
            let locking =
                Vec::from_iter(installed.iter().map(|mirror| mirror.complete_lock(session, directory)));
            // All of them finish, so that one attempt finds every replaced package.
            futures::future::join_all(locking).await.into_iter().collect::<Result<(), _>>()?;
        }
        for Mirror { entry, origin } in installed {
            log.line(&format!("plumbline: using {} from the host cache", origin.address));
            entry.keep();
        }
        Ok(())
    }
}

impl Mirror {
    /// For a mirror's package, `init` locks only the `h1:` hash. This adds the others, because an approval carries over only
    /// between plans with the same lock file. The package must still be the registry's, or no other host could apply the plan.
    async fn complete_lock(&self, session: &Session, directory: &Path) -> Result<(), StepError> {
        let Self { entry, origin } = self;
        let lock = read_lock(directory).unwrap_or_default();
        let Some(block) = block_of(&lock, &origin.address) else { return Ok(()) };
        if block.contains(&format!("zh:{}", origin.sha256)) {
            return Ok(());
        }
        let Some(hashes) = origin.published_hashes().await? else {
            entry.clear_label().map_err(StepError::machine("failed to update the host cache"))?;
            return Err(StepError::Transient(format!(
                "the registry replaced or removed the cached package of {}; the next attempt uses the registry",
                origin.address
            )));
        };
        // Other blocks may have been completed meanwhile.
        let (Some(current), Some(completed)) = (read_lock(directory), with_hashes(block, &hashes)) else {
            return Ok(());
        };
        overwrite(session, &directory.join(LOCK_FILE), &current.replacen(block, &completed, 1))
            .map_err(StepError::machine("failed to update the dependency lock file"))
    }
}

/// Whether Terraform spells a part of an address this way. A registry may accept more, but one invalid `include` invalidates
/// the CLI configuration of every run on the host.
fn is_canonical(part: &str) -> bool {
    part.split('-').all(|word| {
        !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit())
    })
}

/// Empty without a lock file, and `None` if it is unreadable.
fn read_lock(directory: &Path) -> Option<String> {
    String::from_utf8(terraform::read_lock_file(directory).ok()?.unwrap_or_default()).ok()
}

/// A provider's block in a lock file, from its label to the closing brace.
fn block_of<'a>(lock: &'a str, address: &str) -> Option<&'a str> {
    lock[lock.find(&format!("\"{address}\""))?..].split('}').next()
}

/// `None` unless the block lists the archive's hash.
fn with_h1(block: &str, archive: Sha256Digest, h1: &str) -> Option<String> {
    with_hashes(block, &[h1.to_owned()]).filter(|_| block.contains(&format!("\n    \"zh:{archive}\",")))
}

/// Inserts the missing hashes in sort order. `None` unless the block has the format that Terraform writes.
fn with_hashes(block: &str, hashes: &[String]) -> Option<String> {
    let mut lines = Vec::from_iter(block.split('\n').map(str::to_owned));
    for hash in hashes {
        let new = format!("    \"{hash}\",");
        let follows =
            |line: &String| line.trim_end() == "  ]" || (line.starts_with("    \"") && *line >= new);
        let position = lines.iter().position(follows)?;
        if !lines.get(position.checked_sub(1)?)?.trim_end().ends_with([',', '[']) {
            return None;
        }
        if lines[position].trim_end() != new {
            lines.insert(position, new);
        }
    }
    (!block.contains("/*")).then(|| lines.join("\n"))
}

/// Replaces the content of a file of the child by a longer text.
fn overwrite(session: &Session, path: &Path, text: &str) -> io::Result<()> {
    let mut file =
        File::options().write(true).custom_flags(libc::O_NOFOLLOW | libc::O_NONBLOCK).open(path)?;
    if Some(file.metadata()?.uid()) != session.isolation.uid() {
        return Err(io::ErrorKind::PermissionDenied.into());
    }
    file.write_all(text.as_bytes())
}

/// Returns the package's `h1:` hash. Only regular files are accepted: with other entries, Terraform's hashes of the archive
/// and of the directory differ.
fn unpack(archive: File, directory: &Path) -> io::Result<String> {
    let mut archive = zip::ZipArchive::new(io::BufReader::new(archive)).map_err(io::Error::other)?;
    let (mut lines, mut bytes_left) = (BTreeMap::new(), PACKAGE_BYTES_MAX);
    for index in 0..archive.len() {
        let member = archive.by_index(index).map_err(io::Error::other)?;
        let name = member.name().map_err(io::Error::other)?.into_owned();
        if member.is_symlink() || name.split('/').any(|part| matches!(part, "" | "." | "..")) {
            return Err(io::Error::other(format!(
                "the archive entry {name:?} is not a regular file of the package"
            )));
        }
        let path = directory.join(&name);
        fs::create_dir_all(path.parent().unwrap_or(directory))?;
        bytes_left -= io::copy(&mut member.take(bytes_left), &mut File::create_new(&path)?)?;
        if bytes_left == 0 {
            return Err(io::ErrorKind::FileTooLarge.into());
        }
        let line = format!("{}  {name}\n", effect::digest(File::open(&path)?)?);
        lines.insert(name, line);
    }
    let listing: String = lines.into_values().collect();
    Ok(format!("h1:{}", STANDARD.encode(Sha256Digest::of(listing.as_bytes()).0)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_hash_is_added_only_to_a_block_that_lists_the_archive() {
        let archive = Sha256Digest::of(b"zip");
        let lock = format!(
            "provider \"r/a/other\" {{\n}}\nprovider \"r/a/b\" {{\n  hashes = [\n    \"h1:A\",\n    \"h1:C\",\n    \"zh:{archive}\",\n  ]\n}}\n"
        );
        let block = block_of(&lock, "r/a/b").unwrap();

        assert_eq!(
            with_h1(block, archive, "h1:B").unwrap(),
            block.replace("\"h1:C", "\"h1:B\",\n    \"h1:C")
        );
        assert_eq!(with_h1(block, Sha256Digest::of(b"another"), "h1:B"), None);
        assert_eq!(with_h1(block_of(&lock, "r/a/other").unwrap(), archive, "h1:B"), None);
    }

    #[test]
    fn hashes_are_sorted_and_unique_and_other_formats_are_left_alone() {
        let hashes = ["zh:b", "zh:a", "zh:b"].map(String::from);
        assert_eq!(
            with_hashes("  hashes = [\n    \"h1:A\",\n  ]\n", &hashes).unwrap(),
            "  hashes = [\n    \"h1:A\",\n    \"zh:a\",\n    \"zh:b\",\n  ]\n"
        );
        for block in ["  hashes = [\"h1:A\"]\n", "  hashes = [\n    \"h1:A\"\n  ]\n"] {
            assert_eq!(with_hashes(block, &hashes), None);
        }
    }

    #[test]
    fn only_an_address_as_terraform_spells_it_is_cached() {
        assert!(is_canonical("my-cloud2"));
        assert!(!["Acme", "a_b", "a.b", "a--b", "a-"].into_iter().any(is_canonical));
    }

    #[test]
    fn only_regular_files_inside_the_package_are_unpacked() {
        for (name, is_accepted) in [("docs/a", true), ("../a", false), ("docs/", false)] {
            let mut archive = zip::ZipWriter::new(tempfile::tempfile().unwrap());
            archive.start_file(name, zip::write::SimpleFileOptions::default()).unwrap();
            let directory = tempfile::tempdir().unwrap();
            let result = unpack(archive.finish().unwrap(), &directory.path().join("package"));
            assert_eq!(result.is_ok(), is_accepted, "{name}: {result:?}");
        }
    }
}

//! Installs one tool from one source.

use std::fs::{File, Permissions};
use std::io::{Cursor, Read as _};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, anyhow};
use sha2::{Digest as _, Sha256};
use tokio::process::Command;

use crate::table::{Source, Tool};
use crate::{INSTALLED, expand, is_reachable, setting};

const ARCH: &str = if cfg!(target_arch = "aarch64") { "arm64" } else { "amd64" };
/// Short, so that an unreachable host does not delay the next source.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
const READ_TIMEOUT: Duration = Duration::from_secs(30);
const DOWNLOAD_BYTES_MAX: usize = 512 << 20;
/// How micromamba, apt, pip and npm report a checksum mismatch.
const MISMATCH_MESSAGES: [&str; 4] =
    ["doesn't match expectation", "Hash Sum mismatch", "DO NOT MATCH THE HASHES", "EINTEGRITY"];
/// The versions for which all of Checkov's pins have wheels, in ascending order. `prerequisites.sh` reads them too.
const PYTHON_VERSIONS: &str = include_str!("../python-versions.txt");
/// Prints the version and the real path behind a shim or link. Debian's Python has no `ensurepip` without `python3-venv`.
const PYTHON_PROBE: &str =
    "import ensurepip, os, sys; print('%d.%d' % sys.version_info[:2], os.path.realpath(sys.executable))";

pub(crate) struct Job<'a> {
    pub(crate) tool: &'a Tool,
    pub(crate) source: &'a Source,
    pub(crate) prefix: &'a Path,
    pub(crate) lock: &'a File,
}

impl Source {
    /// What is installed: the package, or Checkov's hashed requirements.
    pub(crate) fn requirements(&self) -> &str {
        if self.package.is_empty() {
            include_str!("../../../../infra/images/checkov.txt")
        } else {
            &self.package
        }
    }
}

impl Job<'_> {
    pub(crate) async fn install(&self) -> anyhow::Result<()> {
        // An interrupted installation may have left files.
        let _ = std::fs::remove_dir_all(self.prefix);
        std::fs::create_dir(self.prefix)?;
        match self.source.from.as_str() {
            "download" => self.download().await?,
            "conda" => self.conda().await?,
            "debian" => self.debian().await?,
            "pip" => self.pip().await?,
            _ => drop(self.run("npm", &["install", "--prefix=.", "--no-audit", &self.source.package]).await?),
        }
        let bin = if self.source.from == "debian" { self.wrap()? } else { self.bin()? };
        self.run("chmod", &["-R", "a+rX", "."]).await?;
        self.run("chmod", &["a+x", &bin.join(&self.tool.program).to_string_lossy()]).await?;
        let relative = bin.strip_prefix(self.prefix.canonicalize()?).unwrap_or(&bin);
        std::os::unix::fs::symlink(Path::new(".").join(relative), self.prefix.join(INSTALLED))?;
        tracing::info!("installed {}", self.tool.name);
        Ok(())
    }

    fn bin(&self) -> anyhow::Result<PathBuf> {
        let mut found = expand(self.prefix, self.source.bin.as_deref().unwrap_or("bin")).into_iter();
        let program = &self.tool.program;
        found.find(|bin| bin.join(program).exists()).with_context(|| format!("the package has no {program}"))
    }

    fn checksum(&self) -> anyhow::Result<&String> {
        self.source.sha256.get(ARCH).with_context(|| format!("no checksum is pinned for {ARCH}"))
    }

    /// Logs at once: a mismatch can mean tampering, which must stay visible if a later source succeeds.
    fn mismatch(&self, reason: String) -> anyhow::Error {
        tracing::warn!("installing {} ({}): checksum mismatch: {reason}", self.tool.name, self.source.from);
        anyhow!(reason)
    }

    async fn download(&self) -> anyhow::Result<()> {
        let (program, version, pinned) = (&self.tool.program, &self.source.version, self.checksum()?);
        let origin = self.source.package.replace("{version}", version).replace("{arch}", ARCH);
        let file = origin.rsplit('/').next().unwrap_or_default();
        // A mirror's URL may contain credentials, so errors name the setting instead.
        let (url, label) = match setting("PLUMBLINE_TOOL_MIRROR") {
            Some(mirror) => (
                format!("{}/{program}/{version}/{file}", mirror.trim_end_matches('/')),
                "PLUMBLINE_TOOL_MIRROR",
            ),
            None => (origin.clone(), origin.as_str()),
        };
        let bytes = fetch(&url).await.with_context(|| format!("cannot download from {label}"))?;
        let actual = hex::encode(Sha256::digest(&bytes));
        if actual != *pinned {
            return Err(self.mismatch(format!("the checksum of {file} is {actual}, expected {pinned}")));
        }
        let mut content = Vec::new();
        if file.ends_with(".zip") {
            zip::ZipArchive::new(Cursor::new(bytes))?.by_name(program)?.read_to_end(&mut content)?;
        } else if file.ends_with(".tar.gz") {
            let mut archive = tar::Archive::new(flate2::read::GzDecoder::new(bytes.as_slice()));
            let mut entries = archive.entries()?.flatten();
            let entry = entries.find(|entry| entry.path().is_ok_and(|path| path.ends_with(program)));
            entry.with_context(|| format!("{file} has no {program}"))?.read_to_end(&mut content)?;
        } else {
            content = bytes;
        }
        std::fs::create_dir(self.prefix.join("bin"))?;
        Ok(std::fs::write(self.prefix.join("bin").join(program), content)?)
    }

    /// micromamba verifies each package against the channel index and records its checksum, which must be the pinned one.
    async fn conda(&self) -> anyhow::Result<()> {
        let (package, pinned) = (&self.source.package, self.checksum()?);
        let prefix = format!("--prefix={}", self.prefix.display());
        std::fs::create_dir(self.prefix.join("conda-meta"))?;
        self.run(
            "micromamba",
            &["install", "-qy", &prefix, "--override-channels", "-c", "conda-forge", package],
        )
        .await?;
        let mut records = expand(self.prefix, "conda-meta/*").into_iter().flat_map(std::fs::read_to_string);
        if !records.any(|text| text.contains(pinned)) {
            return Err(self.mismatch(format!("the checksum of {package} is not {pinned}")));
        }
        Ok(())
    }

    /// Unpacks the package and the dependencies that this machine lacks. apt verifies them against the signed index.
    async fn debian(&self) -> anyhow::Result<()> {
        let work = self.prefix.join("apt");
        std::fs::create_dir_all(work.join("partial"))?;
        let packages: Vec<&str> = self.source.package.split(' ').collect();
        let download = async |options: &[&str]| {
            let simulate =
                [options, &["--simulate", "--no-install-recommends", "install"], &packages].concat();
            let plan = self.run("apt-get", &simulate).await?;
            let missing = plan.lines().filter_map(|line| line.strip_prefix("Inst ")?.split(' ').next());
            self.run("apt-get", &[options, &["download"], &packages, &Vec::from_iter(missing)].concat()).await
        };
        if download(&[]).await.is_err() {
            // The system's package lists are missing or stale, and only root can update them.
            let private = ["State::Lists", "Cache"].map(|key| format!("-oDir::{key}={}", work.display()));
            self.run("apt-get", &[&private[0], &private[1], "update"]).await?;
            download(&[&private[0], &private[1]]).await?;
        }
        self.run("sh", &["-ec", r#"for deb in *.deb; do dpkg-deb -x "$deb" .; done; rm -r apt *.deb"#])
            .await
            .map(drop)
    }

    /// Writes scripts that run the unpacked programs with the unpacked libraries, and returns their directory.
    fn wrap(&self) -> anyhow::Result<PathBuf> {
        let wrappers = self.bin()?.with_file_name("wrappers");
        let quote = |path: &Path| format!("'{}'", path.to_string_lossy().replace('\'', r"'\''"));
        let libraries = format!("lib/{}-linux-gnu", std::env::consts::ARCH);
        let [lib, usr] = ["", "usr"].map(|root| quote(&self.prefix.join(root).join(&libraries)));
        std::fs::create_dir(&wrappers)?;
        for entry in std::fs::read_dir(self.bin()?)?.flatten() {
            let script =
                format!("#!/bin/sh\nLD_LIBRARY_PATH={lib}:{usr} exec {} \"$@\"\n", quote(&entry.path()));
            std::fs::write(wrappers.join(entry.file_name()), script)?;
            std::fs::set_permissions(wrappers.join(entry.file_name()), Permissions::from_mode(0o755))?;
        }
        Ok(wrappers)
    }

    async fn pip(&self) -> anyhow::Result<()> {
        self.run(&self.python().await?, &["-m", "venv", "."]).await?;
        std::fs::write(self.prefix.join("requirements.txt"), self.source.requirements())?;
        let pip = self.prefix.join("bin/pip");
        let arguments = ["install", "--disable-pip-version-check", "--requirement=requirements.txt"];
        self.run(&pip.to_string_lossy(), &arguments).await.map(drop)
    }

    /// A usable interpreter on `PATH`. Checkov requires one of [`PYTHON_VERSIONS`]; other packages only prefer one.
    async fn python(&self) -> anyhow::Result<String> {
        let versions = Vec::from_iter(PYTHON_VERSIONS.split_whitespace());
        let (mut fallback, mut rejected) = (None, String::new());
        for candidate in pythons_on_path(&versions) {
            let candidate = candidate.to_string_lossy();
            let output = self.run(&candidate, &["-Ic", PYTHON_PROBE]).await.unwrap_or_default();
            let reason = match output.trim_end().split_once(' ') {
                None => "has no venv module or does not run".to_owned(),
                Some((_, path)) if self.tool.shared && !is_reachable(Path::new(path)) => {
                    "is not accessible to other users".to_owned()
                }
                Some((version, path)) if versions.contains(&version) => return Ok(path.to_owned()),
                Some((version, path)) => {
                    fallback.get_or_insert_with(|| path.to_owned());
                    format!("is version {version}")
                }
            };
            rejected.push_str(&format!("\n    {candidate} {reason}"));
        }
        fallback.filter(|_| !self.source.package.is_empty()).with_context(|| {
            let (oldest, newest) = (versions[0], versions[versions.len() - 1]);
            format!("install Python {oldest} to {newest} with its venv module, and put it on PATH{rejected}")
        })
    }

    /// Runs a program in the prefix and returns its standard output.
    async fn run(&self, program: &str, arguments: &[&str]) -> anyhow::Result<String> {
        let mut command = Command::new(program);
        // The child inherits the lock as its input, so it keeps other installers out even if this process is killed.
        command.args(arguments).current_dir(self.prefix).stdin(self.lock.try_clone()?).kill_on_drop(true);
        let output = command.output().await.with_context(|| format!("cannot run {program}"))?;
        if !output.status.success() {
            let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
            let lines: Vec<&str> = text.lines().map(str::trim).filter(|line| !line.is_empty()).collect();
            let reason = format!("{program} failed: {}", lines[lines.len().saturating_sub(3)..].join(" "));
            let is_mismatch = MISMATCH_MESSAGES.iter().any(|message| text.contains(message));
            return Err(if is_mismatch { self.mismatch(reason) } else { anyhow!(reason) });
        }
        Ok(String::from_utf8_lossy(&output.stdout).into_owned())
    }
}

/// The system's interpreters come first, because a virtual environment breaks when its interpreter is removed.
fn pythons_on_path(versions: &[&str]) -> Vec<PathBuf> {
    let mut directories = Vec::from_iter(setting("PATH").iter().flat_map(std::env::split_paths));
    directories.sort_by_key(|directory| directory != Path::new("/usr/bin"));
    let names = Vec::from_iter(["3"].iter().chain(versions).map(|version| format!("python{version}")));
    let paths = directories.iter().flat_map(|directory| names.iter().map(|name| directory.join(name)));
    paths.filter(|path| path.is_file()).collect()
}

async fn fetch(url: &str) -> anyhow::Result<Vec<u8>> {
    let client =
        reqwest::Client::builder().connect_timeout(CONNECT_TIMEOUT).read_timeout(READ_TIMEOUT).build()?;
    let response = client.get(url).send().await.and_then(reqwest::Response::error_for_status);
    let mut response = response.map_err(reqwest::Error::without_url)?;
    let bytes = plumbline_http::read_body(&mut response, DOWNLOAD_BYTES_MAX).await;
    bytes
        .map_err(reqwest::Error::without_url)?
        .with_context(|| format!("the file exceeds {DOWNLOAD_BYTES_MAX} bytes"))
}

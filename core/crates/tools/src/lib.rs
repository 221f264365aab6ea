//! Finds or installs the external programs that Plumbline runs, without root.
//!
//! A suitable program on this machine wins over the cache, and the cache over the pinned sources. An installation is
//! `<cache>/<tool>/<digest of its pins>/`. Its `installed` link is created last and under a file lock, so concurrent and
//! interrupted installations are never used half-finished.

mod sources;
mod table;

use std::fs::{File, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use semver::{Version, VersionReq};
use sha2::{Digest as _, Sha256};
pub use table::Tool;
use tokio::process::Command;
use tokio::time::{Instant, timeout};

/// Root's cache for programs that other users must run: root's home directory is closed to them.
const SYSTEM_CACHE: &str = "/var/cache/plumbline";
const SOURCES: [&str; 6] = ["path", "download", "conda", "debian", "pip", "npm"];
const INSTALLED: &str = "installed";
const PROGRESS_INTERVAL: Duration = Duration::from_secs(10);
const VERSION_TIMEOUT: Duration = Duration::from_secs(60);

/// `.cache` of the checkout that this binary was built in, if there is one; otherwise the user's XDG cache.
pub fn default_cache() -> PathBuf {
    let binary = std::env::current_exe().unwrap_or_default();
    let is_checkout = |path: &&Path| path.ends_with("target") && path.with_file_name("Cargo.toml").is_file();
    let target = binary.ancestors().nth(2).filter(is_checkout);
    (target.map(|target| target.with_file_name(".cache")))
        .or_else(|| Some(Path::new(&setting("XDG_CACHE_HOME")?).join("plumbline")))
        .or_else(|| Some(Path::new(&setting("HOME")?).join(".cache/plumbline")))
        .unwrap_or_else(|| SYSTEM_CACHE.into())
}

/// Whether the unprivileged users that root starts programs as can reach a path. Always true for other users.
pub fn is_reachable(path: &Path) -> bool {
    let real = path.ancestors().find_map(|part| part.canonicalize().ok()).unwrap_or_default();
    let mut directories = path.ancestors().chain(real.ancestors()).filter_map(|part| part.metadata().ok());
    !nix::unistd::geteuid().is_root()
        || directories.all(|meta| !meta.is_dir() || meta.permissions().mode() & 0o001 != 0)
}

impl Tool {
    /// The program on this machine or in `cache`, which is this tool's own directory. Never installs.
    pub async fn find(&self, cache: &Path) -> anyhow::Result<Option<PathBuf>> {
        if let Some((name, value)) = self.setting.as_ref().and_then(|name| Some((name, setting(name)?))) {
            let program = self.program_in(Path::new(&value));
            let needed = [self.requires.as_slice(), std::slice::from_ref(&self.program)].concat();
            ensure!(program.is_some(), "{name} is {value}, which has no {}", needed.join(" and "));
            return Ok(program);
        }
        let (cache, mut directories) = (self.usable_cache(cache)?, Vec::new());
        let use_path = self.accept.is_some() && enabled_sources()?.iter().any(|source| source == "path");
        if use_path {
            for directory in setting("PLUMBLINE_TOOL_DIRS").iter().flat_map(std::env::split_paths) {
                directories.extend([expand(&directory, "."), expand(&directory, "*")].concat());
            }
            directories.extend(setting("PATH").iter().flat_map(std::env::split_paths));
        }
        let patterns = self.search.iter().filter(|pattern| use_path || !pattern.starts_with('/'));
        directories.extend(patterns.flat_map(|pattern| expand(&cache, pattern)));
        directories.extend(self.prefix(&cache).join(INSTALLED).canonicalize());
        for program in directories.iter().filter_map(|directory| self.program_in(directory)) {
            if (!self.shared || is_reachable(&program)) && self.accepts(&program).await? {
                return Ok(Some(program));
            }
        }
        Ok(None)
    }

    /// Finds the program, or installs it in `cache` from the first source that works.
    pub async fn ensure(&self, cache: &Path) -> anyhow::Result<PathBuf> {
        if let Some(program) = self.find(cache).await? {
            return Ok(program);
        }
        let (name, cache) = (&self.name, self.usable_cache(cache)?);
        let prefix = self.prefix(&cache);
        let lock = create_open(&cache)
            .and_then(|()| File::options().read(true).append(true).create(true).open(cache.join("lock")))
            .with_context(|| format!("cannot write to {}; choose another --cache", cache.display()))?;
        let waiting = tokio::task::spawn_blocking(move || lock.lock().map(|()| lock));
        let lock = with_progress(&format!("waiting for another installation of {name}"), waiting).await??;
        let (enabled, mut failures) = (enabled_sources()?, String::new());
        for source in &self.sources {
            if prefix.join(INSTALLED).exists() {
                break;
            }
            let failure = if enabled.contains(&source.from) {
                let activity = format!("installing {name} ({})", source.from);
                tracing::info!("{activity} in {}", prefix.display());
                let job = sources::Job { tool: self, source, prefix: &prefix, lock: &lock };
                let Err(error) = with_progress(&activity, job.install()).await else { break };
                let _ = std::fs::remove_dir_all(&prefix);
                // The user sees the reasons below, if no source works.
                tracing::debug!("{activity} failed: {error:#}");
                format!("{error:#}")
            } else {
                "disabled by PLUMBLINE_TOOL_SOURCES".to_owned()
            };
            failures.push_str(&format!("\n  {}: {failure}", source.from));
        }
        if prefix.join(INSTALLED).exists() {
            failures = format!("\n  the copy in {} has another version or does not run", prefix.display());
        }
        let version = self.accept.as_deref().filter(|accept| *accept != "*").unwrap_or("any");
        let place = self.setting.as_ref().map(|name| format!(" or set {name}")).unwrap_or_default();
        self.find(&cache).await?.with_context(|| {
            format!(
                "cannot find or install {name} (version: {version}){failures}\n\
                 Put {} on PATH{place}, or fix one of the sources and retry.",
                self.program
            )
        })
    }

    fn usable_cache(&self, cache: &Path) -> std::io::Result<PathBuf> {
        let cache = std::path::absolute(cache)?;
        Ok(if self.shared && !is_reachable(&cache) {
            Path::new(SYSTEM_CACHE).join(&self.name)
        } else {
            cache
        })
    }

    /// Changing a pin changes the directory, which triggers a new installation.
    fn prefix(&self, cache: &Path) -> PathBuf {
        let pins = self.sources.iter().map(|source| format!("{} {}", source.version, source.requirements()));
        cache.join(hex::encode(&Sha256::digest(String::from_iter(pins))[..6]))
    }

    /// A program with required files is resolved, because it looks for them relative to its real location.
    fn program_in(&self, directory: &Path) -> Option<PathBuf> {
        let program = std::path::absolute(directory.join(&self.program)).ok()?;
        let program = if self.requires.is_empty() { program } else { program.canonicalize().ok()? };
        let meta = program.metadata().ok()?;
        let is_complete = self.requires.iter().all(|file| program.with_file_name(file).exists());
        let is_program = meta.permissions().mode() & 0o111 != 0 && (meta.is_file() || self.accept.is_none());
        (is_program && is_complete).then_some(program)
    }

    async fn accepts(&self, program: &Path) -> anyhow::Result<bool> {
        let Some(accept) = self.accept.as_deref().filter(|accept| *accept != "*") else { return Ok(true) };
        let mut command = Command::new(program);
        command.args(self.version_args.clone().unwrap_or_else(|| vec!["--version".into()]));
        // Otherwise Terraform checks for updates over the network.
        command.env("CHECKPOINT_DISABLE", "1").stdin(std::process::Stdio::null()).kill_on_drop(true);
        let Ok(Ok(output)) = timeout(VERSION_TIMEOUT, command.output()).await else { return Ok(false) };
        let text = String::from_utf8_lossy(&output.stdout);
        let version = text
            .split([' ', '\n', '"', '+'])
            .map(|word| word.trim_start_matches('v'))
            .find_map(|word| Version::parse(word).or_else(|_| Version::parse(&format!("{word}.0"))).ok());
        let requirement = VersionReq::parse(accept)?;
        Ok(version.is_some_and(|version| requirement.matches(&version)))
    }
}

fn setting(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

fn enabled_sources() -> anyhow::Result<Vec<String>> {
    let list = setting("PLUMBLINE_TOOL_SOURCES").unwrap_or_else(|| SOURCES.join(","));
    let enabled: Vec<String> = list.split(',').map(|source| source.trim().to_owned()).collect();
    if let Some(unknown) = enabled.iter().find(|source| !SOURCES.contains(&source.as_str())) {
        bail!("PLUMBLINE_TOOL_SOURCES has the unknown source {unknown:?}; choose from {}", SOURCES.join(","));
    }
    Ok(enabled)
}

/// The existing paths that match `pattern`, in which one component may be `*`. Higher version numbers come first.
fn expand(base: &Path, pattern: &str) -> Vec<PathBuf> {
    let Some((before, after)) = pattern.split_once('*') else {
        return Vec::from_iter(base.join(pattern).canonicalize());
    };
    let entries = std::fs::read_dir(base.join(before)).into_iter().flatten().flatten();
    let mut entries: Vec<PathBuf> = entries.map(|entry| entry.path()).collect();
    entries.sort_by_key(|entry| std::cmp::Reverse((entry.as_os_str().len(), entry.clone())));
    entries
        .iter()
        .filter_map(|entry| PathBuf::from(format!("{}{after}", entry.display())).canonicalize().ok())
        .collect()
}

/// Creates a directory and its missing parents so that other users can enter them, regardless of the umask.
fn create_open(directory: &Path) -> std::io::Result<()> {
    let missing: Vec<&Path> = directory.ancestors().take_while(|part| !part.exists()).collect();
    std::fs::create_dir_all(directory)?;
    missing.iter().try_for_each(|part| std::fs::set_permissions(part, Permissions::from_mode(0o755)))
}

async fn with_progress<T>(activity: &str, work: impl Future<Output = T>) -> T {
    let (started, mut work) = (Instant::now(), Box::pin(work));
    loop {
        match timeout(PROGRESS_INTERVAL, &mut work).await {
            Ok(result) => return result,
            Err(_) => tracing::info!("still {activity} after {} s", started.elapsed().as_secs()),
        }
    }
}

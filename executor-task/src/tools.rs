//! Which terraform, tofu, terragrunt or helm runs, and where it comes from: this machine, the cache, a mirror or the vendor.

mod checks;
mod programs;
mod releases;
mod sources;
mod switches;
mod terragrunt;
mod wish;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

pub(crate) use checks::{Checked, check_downloads};
use plumbline_formats::notices::{ASSUMED_VERSION, Notice};
pub(crate) use programs::{add_to_path, provide_programs};
pub(crate) use releases::checksum_file;
use semver::Version;
pub(crate) use sources::Sources;
pub(crate) use switches::ProviderAddresses;
pub(crate) use terragrunt::provide_terragrunt;
pub(crate) use wish::{Wish, helm_wish, obeys_required_version, wish};

use self::sources::mirror_setting;
use crate::child::{Output, Program};
use crate::download_cache;
use crate::error::StepError;
use crate::host_cache::HostCache;
use crate::isolation::reachable_by_others;
use crate::logs::Log;
use crate::session::Session;

/// Without a wish the newest from here on is taken.
const OLDEST_BY_DEFAULT: Version = Version::new(1, 10, 0);

/// A program that is there.
#[derive(Clone, Debug)]
pub(crate) struct Tool {
    /// `terraform`, `tofu` or `helm`.
    pub(crate) name: String,
    /// The program.
    pub(crate) path: PathBuf,
    /// What it says of itself.
    pub(crate) version: Version,
}

/// The first program of this name, whatever its version.
pub(crate) fn find(session: &Session, name: &str) -> Result<Option<PathBuf>, StepError> {
    let first = candidates(session, name).into_iter().next();
    first.map(|path| usable(session, path)).transpose()
}

/// Asks the workspace's tool for its versions ahead of time, unless a version is named: then the search can end early.
pub(crate) async fn ask_versions(session: &Session, log: &Log) -> Result<(), StepError> {
    let tool = &session.bundle.tool;
    let is_needed = tool.version.is_none() && session.settings.allows_tool(&tool.name);
    for path in candidates(session, &tool.name).iter().filter(|_| is_needed) {
        version_of(session, log, &tool.name, path).await?;
    }
    if session.bundle.terragrunt.is_some()
        && let Some(path) = candidates(session, terragrunt::NAME).first()
    {
        version_of(session, log, terragrunt::NAME, path).await?;
    }
    Ok(())
}

/// Finds or downloads the tool.
pub(crate) async fn provide(session: &Session, log: &Log, wish: &Wish) -> Result<Tool, StepError> {
    if !session.settings.allows_tool(&wish.name) {
        return Err(StepError::Permanent(
            "the run requires Terraform, which this executor excludes (PLUMBLINE_WITH_TERRAFORM=false); to use \
             OpenTofu, set `tool: tofu` in plumbline.yaml, or run `plumb workspace update WORKSPACE --tool tofu`"
                .into(),
        ));
    }
    let mut found = Vec::new();
    for path in candidates(session, &wish.name) {
        if let Some(version) = version_of(session, log, &wish.name, &path).await? {
            if wish.version.as_ref() == Some(&version) {
                return Ok(Tool { name: wish.name.clone(), path: usable(session, path)?, version });
            }
            found.push(Tool { name: wish.name.clone(), path, version });
        }
    }
    if let Some(version) = &wish.version {
        return obtain(session, log, &wish.name, version).await;
    }
    let installed: Vec<String> = found.iter().map(|tool| tool.version.to_string()).collect();
    let written = wish.written();
    let is_allowed = |version: &Version| {
        let is_recent = !written.is_empty() || *version >= OLDEST_BY_DEFAULT;
        is_recent && version.pre.is_empty() && wish.allows(version)
    };
    // What the installation has named comes before what the machine happens to have, however new that is.
    let named = programs_at(named_places(session, &wish.name));
    let newest = found.into_iter().filter(|tool| is_allowed(&tool.version)).max_by_key(|tool| {
        (tool.version >= OLDEST_BY_DEFAULT, named.contains(&tool.path), tool.version.clone())
    });
    if let Some(tool) = newest {
        return Ok(Tool { path: usable(session, tool.path)?, ..tool });
    }
    let source = session.settings.tool_sources.of(&wish.name);
    if let Some(source) = &source {
        let listed = until_stopped(session, Box::pin(source.versions())).await?;
        if let Some(version) = listed.into_iter().filter(is_allowed).max() {
            return obtain(session, log, &wish.name, &version).await;
        }
        let constraint = wish::combine(&written);
        if let Some(version) = constraint.newest_named() {
            if constraint.allows(&Version::new(version.major, version.minor, version.patch.saturating_add(1)))
            {
                let (host, name, wanted) = (source.host(), &wish.name, written.join(", "));
                let summary = format!(
                    "{host} has no version index with a match for {wanted}, so the run uses {name} {version}, which may \
                     not be the newest match; set an exact tool version, or add an index to the mirror"
                );
                log.warning(Notice::warning(ASSUMED_VERSION, summary));
            }
            return obtain(session, log, &wish.name, &version).await;
        }
    }
    let required = match written.as_slice() {
        [] => format!("the run requires {} {OLDEST_BY_DEFAULT} or newer", wish.name),
        all => format!("the configuration requires {} {}", wish.name, all.join(", ")),
    };
    let installed = if installed.is_empty() { "none".into() } else { installed.join(", ") };
    let remedy = match source {
        Some(source) => format!("{} lists no matching version, so set an exact tool version", source.host()),
        None => remedy_without_source(&wish.name),
    };
    Err(StepError::Permanent(format!("{required}, but the executor has {installed}; {remedy}")))
}

fn remedy_without_source(name: &str) -> String {
    let setting = mirror_setting(name);
    format!(
        "install the version in PLUMBLINE_TOOL_DIRS, set {setting}, or remove PLUMBLINE_TOOL_DOWNLOADS=off"
    )
}

async fn until_stopped<T>(
    session: &Session,
    work: impl Future<Output = Result<T, StepError>>,
) -> Result<T, StepError> {
    let mut stop = session.stop.clone();
    tokio::select! {
        result = work => result,
        stop = stop.wanted() => Err(stop.into()),
    }
}

/// Every installed program with the right name, each file once, in order of search. The cache is not searched: what
/// other runs downloaded must not decide which version this one gets.
fn candidates(session: &Session, name: &str) -> Vec<PathBuf> {
    let search = std::env::var_os("PATH").unwrap_or_default();
    let mut places = named_places(session, name);
    places.extend(std::env::split_paths(&search).map(|directory| directory.join(name)));
    programs_at(places)
}

/// Whether a child process can start this program by name.
pub(crate) fn is_on_path(name: &str) -> bool {
    let search = std::env::var_os("PATH").unwrap_or_default();
    !programs_at(std::env::split_paths(&search).map(|directory| directory.join(name)).collect()).is_empty()
}

fn named_places(session: &Session, name: &str) -> Vec<PathBuf> {
    let places =
        |directory: &PathBuf| [vec![directory.join(name)], versioned_places(directory, name)].concat();
    session.settings.tool_dirs.iter().flat_map(places).collect()
}

/// `<directory>/<version>/<name>`, as version managers keep them.
fn versioned_places(directory: &Path, name: &str) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(directory).into_iter().flatten().flatten();
    let mut places: Vec<_> = entries.map(|entry| entry.path().join(name)).collect();
    places.sort();
    places
}

fn programs_at(places: Vec<PathBuf>) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for path in places.iter().filter_map(|place| place.canonicalize().ok()) {
        let is_program =
            path.metadata().is_ok_and(|meta| meta.is_file() && meta.permissions().mode() & 0o111 != 0);
        if is_program && !found.contains(&path) {
            found.push(path);
        }
    }
    found
}

/// How a program is asked for its version, and what it calls it in its answer.
fn question(name: &str) -> (&'static [&'static str], &'static str) {
    match name {
        "helm" => (&["version", r#"--template={"version":"{{.Version}}"}"#], "version"),
        terragrunt::NAME => (&["--version"], "version"),
        _ => (&["version", "-json"], "terraform_version"),
    }
}

/// `None` if the program does not say. Each program is asked once.
async fn version_of(
    session: &Session,
    log: &Log,
    name: &str,
    path: &Path,
) -> Result<Option<Version>, StepError> {
    static KNOWN: Mutex<BTreeMap<PathBuf, Version>> = Mutex::new(BTreeMap::new());
    let known = || KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(version) = known().get(path) {
        return Ok(Some(version.clone()));
    }
    let mut text = Vec::new();
    let mut keep = |bytes: &[u8]| text.extend_from_slice(&bytes[..bytes.len().min(64 << 10)]);
    let (args, field) = question(name);
    let program = Program {
        path: usable(session, path.to_owned())?,
        args: args.iter().map(OsString::from).collect(),
        directory: session.layout.home.clone(),
        environment: [session.plain_environment(), crate::environment::fast_start()].concat(),
        isolation: session.isolation,
        has_network: false,
    };
    let Ok(ended) = program.run(log, Output::Reader(&mut keep), &session.stop).await else {
        session.stop.check()?;
        return Ok(None);
    };
    ended.check_stopped(false)?;
    let answer: Option<serde_json::Value> = match name {
        terragrunt::NAME => {
            terragrunt::printed_version(&text).map(|version| serde_json::json!({ field: version }))
        }
        _ => serde_json::from_slice(&text).ok(),
    };
    Ok(answer.and_then(|answer| {
        let version = answer.get(field)?.as_str()?;
        let mut version = Version::parse(version.strip_prefix('v').unwrap_or(version)).ok()?;
        // Who built it makes no other version of it.
        version.build = semver::BuildMetadata::EMPTY;
        known().insert(path.to_owned(), version.clone());
        Some(version)
    }))
}

/// A program that the child can start and not change: a copy, if it lies where the child's user cannot go.
pub(crate) fn usable(session: &Session, program: PathBuf) -> Result<PathBuf, StepError> {
    if session.isolation.uid().is_none() || reachable_by_others(&program) {
        return Ok(program);
    }
    let name = program.file_name().unwrap_or_default();
    let digest =
        plumbline_formats::digest::Sha256Digest::of(program.as_os_str().as_encoded_bytes()).to_string();
    let directory = session.layout.given.join(format!("tool-{}", &digest[..12]));
    let path = directory.join(name);
    let failed = || StepError::machine("failed to copy the tool binary for the run");
    if !path.exists() {
        std::fs::create_dir_all(&directory).map_err(failed())?;
        session.isolation.share(&directory).map_err(failed())?;
        std::fs::copy(&program, &path).map_err(failed())?;
        session.isolation.share(&path).map_err(failed())?;
        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o750)).map_err(failed())?;
    }
    Ok(path)
}

/// A version that is not installed, from the cache or its source. Only a verified program enters the shared cache.
async fn obtain(session: &Session, log: &Log, name: &str, version: &Version) -> Result<Tool, StepError> {
    let below = |root: &Path| root.join(name).join(version.to_string());
    let own = below(&session.layout.given.join("tools"));
    let shared = session.settings.tool_cache.as_deref().map(below);
    let tool =
        |path| Ok(Tool { name: name.to_owned(), path: usable(session, path)?, version: version.clone() });
    for path in programs_at(vec![shared.as_ref().unwrap_or(&own).join(name)]) {
        if version_of(session, log, name, &path).await?.as_ref() == Some(version) {
            return tool(path);
        }
    }
    let path = download(session, log, name, version, own).await?;
    if version_of(session, log, name, &path).await?.as_ref() != Some(version) {
        return Err(StepError::Permanent(format!("the downloaded binary is not version {version}")));
    }
    if let Some(directory) = shared {
        let (program, name) = (path.clone(), name.to_owned());
        tokio::task::spawn_blocking(move || {
            releases::install(std::fs::File::open(program)?, &name, &directory)
        })
        .await
        .map_err(|_| StepError::Transient("failed to add the tool to the cache".into()))?
        .map_err(StepError::machine("failed to add the tool to the cache"))?;
    }
    tool(path)
}

/// Finds a release in the host cache, or unpacks it into a directory of this attempt. Returns the program's path.
async fn download(
    session: &Session,
    log: &Log,
    name: &str,
    version: &Version,
    directory: PathBuf,
) -> Result<PathBuf, StepError> {
    let Some(source) = session.settings.tool_sources.of(name) else {
        return Err(StepError::Permanent(format!(
            "{name} {version} is not installed in this executor and no mirror is configured; {}",
            remedy_without_source(name)
        )));
    };
    let release = source.release(version);
    let explain = |error| source.explain(&format!("download {name} {version} from {}", source.host()), error);
    let digest = until_stopped(session, Box::pin(release.checksum(session))).await.map_err(explain)?;
    let (host_cache, key) = (HostCache::of(session, log), format!("{digest}-{name}"));
    if let Some(entry) = host_cache.as_ref().and_then(|cache| cache.find(&key)) {
        log.line(&format!("plumbline: using {name} {version} from the host cache"));
        let path = entry.files().join(name);
        entry.keep();
        return Ok(path);
    }
    log.line(&format!("Downloading {name} {version}"));
    let archive = tempfile::tempdir_in(&session.layout.ours)
        .map_err(StepError::machine("failed to create a temporary directory"))?;
    let file = archive.path().join("archive");
    until_stopped(session, Box::pin(release.download(session, log, digest, &file))).await.map_err(explain)?;
    let wanted = name.to_owned();
    let path = tokio::task::spawn_blocking(move || release.unpack(&file, &wanted, &directory))
        .await
        .map_err(|_| StepError::Transient("failed to unpack the tool archive".into()))?
        .map_err(StepError::machine("failed to unpack the tool archive"))?;
    let failed = || StepError::machine("failed to set the tool's permissions");
    for part in path.ancestors().take_while(|part| *part != session.layout.given) {
        session.isolation.share(part).map_err(failed())?;
    }
    std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o755)).map_err(failed())?;
    if let (Some(cache), Ok(program)) = (host_cache, std::fs::File::open(&path)) {
        let name = name.to_owned();
        let fill = move |files: &Path| releases::install(program, &name, files).map(|_| Vec::new());
        download_cache::keep_on_host(move || cache.add(&key, fill)).await;
    }
    Ok(path)
}

/// As release archives and provider platforms name it.
pub(crate) fn architecture() -> &'static str {
    if cfg!(target_arch = "aarch64") { "arm64" } else { "amd64" }
}

//! What an agent offers, and where its files are.

use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};
use nix::sys::statvfs::{Statvfs, statvfs};
use plumbline_core::formats::protocol::VERSION;
use plumbline_core::formats::protocol::agents::{Description, Platform};
use plumbline_core::formats::text_files;

pub(crate) const SLOTS_DEFAULT: u16 = 2;
/// Less than one provider needs.
const FREE_BYTES_MIN: u64 = 16 << 20;
/// A hypervisor changes the first when it clones a machine, but only root can read it.
const MACHINE_ID_FILES: [&str; 2] = ["/sys/class/dmi/id/product_uuid", "/etc/machine-id"];

/// The settings of an [`Agent`](crate::Agent).
#[derive(Clone, Debug)]
pub struct Config {
    /// Where the agent and its executors reach the server, without a trailing slash.
    pub server_url: String,
    /// Read before every sync, so that the token can be replaced.
    pub token_file: PathBuf,
    /// Holds the identity, and belongs to one agent.
    pub directory: PathBuf,
    /// For display.
    pub name: String,
    /// The maximum number of concurrent executors.
    pub slots: u32,
    /// Whether to take only one attempt.
    pub once: bool,
    /// The launcher's executor profiles.
    pub profiles: Vec<String>,
    /// Where executors run.
    pub platform: Platform,
    /// The machine that the identity belongs to. `None` if it is unknown, or if the executors run elsewhere.
    pub machine_id: Option<String>,
    /// Whether only the mode of the token file keeps runs from reading it.
    pub relies_on_file_mode: bool,
}

impl Config {
    /// The defaults, for executors on this host.
    pub fn new(server_url: &str, token_file: &Path, directory: &Path) -> Self {
        let host = std::fs::read_to_string("/proc/sys/kernel/hostname");
        let tmpdir = std::env::temp_dir();
        Self {
            server_url: server_url.trim_end_matches('/').to_owned(),
            token_file: token_file.to_owned(),
            directory: directory.to_owned(),
            name: host.as_deref().unwrap_or("agent").trim().to_owned(),
            slots: SLOTS_DEFAULT.into(),
            once: false,
            profiles: Vec::new(),
            platform: Platform {
                architecture: std::env::consts::ARCH.to_owned(),
                user: nix::unistd::geteuid().to_string(),
                tmpdir: tmpdir.canonicalize().unwrap_or(tmpdir).display().to_string(),
            },
            machine_id: MACHINE_ID_FILES.iter().find_map(|path| std::fs::read_to_string(path).ok()),
            relies_on_file_mode: false,
        }
    }

    pub(crate) fn description(&self) -> Description {
        Description {
            name: self.name.clone(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            protocol: VERSION,
            platform: self.platform.clone(),
            profiles: self.profiles.clone(),
            slots: if self.once { 1 } else { u16::try_from(self.slots).unwrap_or(u16::MAX) },
        }
    }

    pub(crate) fn read_token(&self) -> anyhow::Result<String> {
        let path = self.token_file.display();
        // Without the path, in case the token was passed in its place.
        let bytes = std::fs::read(&self.token_file).context("cannot read --token-file")?;
        ensure!(!self.is_token_exposed(), "runs could read the pool token; run `chmod 600 {path}`");
        let text = text_files::decode(&bytes).with_context(|| format!("cannot read {path}"))?;
        let token = text.trim();
        let is_valid =
            !token.is_empty() && token.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
        ensure!(is_valid, "{path} must contain only the pool token, without quotes or a variable name");
        Ok(token.to_owned())
    }

    /// For local executors. An agent with a full disk would use up the attempts of its pool's runs.
    pub(crate) fn is_disk_full(&self) -> bool {
        let free = |disk: Statvfs| disk.blocks_available().saturating_mul(disk.fragment_size());
        statvfs(self.platform.tmpdir.as_str()).is_ok_and(|disk| free(disk) < FREE_BYTES_MIN)
    }

    /// A run has its own user and group, so only the permissions of others apply.
    pub(crate) fn is_token_exposed(&self) -> bool {
        self.relies_on_file_mode && self.token_file.metadata().is_ok_and(|file| file.mode() & 0o006 != 0)
    }
}

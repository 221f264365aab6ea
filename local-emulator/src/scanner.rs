//! Whether code can be scanned on this machine.

use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use plumbline_core::formats::scans::CHECKOV;

/// Why code cannot be scanned here; `None` if it can.
pub fn missing() -> Option<String> {
    let name = CHECKOV.program;
    let Some(found) = find(name) else { return Some(format!("{name} is not installed")) };
    let real = found.canonicalize().unwrap_or_else(|_| found.clone());
    // Run as root, executors give their programs a user of its own.
    let is_reachable =
        !nix::unistd::geteuid().is_root() || [&found, &real].into_iter().all(|path| is_open(path));
    (!is_reachable).then(|| format!("the users of runs cannot reach {}", found.display()))
}

fn find(name: &str) -> Option<PathBuf> {
    let directories = ["PLUMBLINE_TOOL_DIRS", "PATH"].into_iter().filter_map(std::env::var_os);
    let directories: Vec<PathBuf> =
        directories.flat_map(|all| std::env::split_paths(&all).collect::<Vec<_>>()).collect();
    directories.into_iter().map(|directory| directory.join(name)).find(|path| path.is_file())
}

fn is_open(path: &Path) -> bool {
    path.ancestors().skip(1).all(|directory| {
        std::fs::metadata(directory).is_ok_and(|metadata| metadata.permissions().mode() & 0o001 != 0)
    })
}

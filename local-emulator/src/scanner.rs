//! Whether code can be scanned on this machine.

use plumbline_core::formats::scans::CHECKOV;

/// Why no Checkov in `PLUMBLINE_TOOL_DIRS` or on `PATH` can be used; `None` if one can.
pub fn missing() -> Option<String> {
    let lists = ["PLUMBLINE_TOOL_DIRS", "PATH"].map(|name| std::env::var_os(name).unwrap_or_default());
    let mut paths = lists.iter().flat_map(std::env::split_paths).map(|path| path.join(CHECKOV.program));
    let Some(found) = paths.find(|path| path.is_file()) else {
        return Some("checkov is not installed".into());
    };
    (!plumbline_tools::is_reachable(&found)).then(|| format!("run users cannot access {}", found.display()))
}

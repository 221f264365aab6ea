//! Working directories inside a repository.

const WORKING_DIR_BYTES_MAX: usize = 512;

/// A directory of a repository in its one spelling: relative, `/` between parts, `.` for the root.
pub fn check_working_dir(path: &str) -> Result<String, &'static str> {
    if path.len() > WORKING_DIR_BYTES_MAX {
        return Err("must be at most 512 bytes long");
    }
    if path.starts_with('/') {
        return Err("must be relative to the root of the repository");
    }
    if path.contains('\\') || path.chars().any(char::is_control) {
        return Err("must not contain backslashes or control characters");
    }
    let parts: Vec<&str> = path.split('/').filter(|part| !part.is_empty() && *part != ".").collect();
    if parts.contains(&"..") {
        return Err("must not contain ..");
    }
    if parts.first().is_some_and(|first| first.starts_with('-')) {
        return Err("must not begin with a dash");
    }
    if parts.iter().any(|part| part.eq_ignore_ascii_case(".git")) {
        return Err("must not be inside .git");
    }
    Ok(if parts.is_empty() { ".".into() } else { parts.join("/") })
}

//! What names, versions, paths and times of a release may look like.
//!
//! None of them can begin with a dash: they become arguments of `helm`.

use crate::text::parse_seconds;

const RELEASE_NAME_CHARS_MAX: usize = 53;
const LABEL_CHARS_MAX: usize = 63;
const VERSION_CHARS_MAX: usize = 100;
const PATH_BYTES_MAX: usize = 512;
const TIMEOUT_SECONDS_MAX: u64 = 2 * 60 * 60;

/// A part of a name in Kubernetes.
fn is_label(text: &str) -> bool {
    (1..=LABEL_CHARS_MAX).contains(&text.len())
        && text.bytes().all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-')
        && !text.starts_with('-')
        && !text.ends_with('-')
}

pub(super) fn check_release_name(name: &str) -> Result<(), &'static str> {
    // Helm keeps ten characters for what it adds.
    let ok = name.len() <= RELEASE_NAME_CHARS_MAX && name.split('.').all(is_label);
    if ok { Ok(()) } else { Err("must be a DNS name of 1 to 53 lowercase letters, digits, hyphens and dots") }
}

pub fn check_namespace(name: &str) -> Result<(), &'static str> {
    let ok = is_label(name);
    if ok { Ok(()) } else { Err("must be a DNS label of 1 to 63 lowercase letters, digits and hyphens") }
}

pub(super) fn check_chart_name(name: &str) -> Result<(), &'static str> {
    let is_part = |part: &str| {
        part.starts_with(|c: char| c.is_ascii_alphanumeric())
            && part.bytes().all(|b| b.is_ascii_alphanumeric() || b"._-".contains(&b))
    };
    let ok = name.len() <= PATH_BYTES_MAX && name.split('/').all(is_part);
    if ok { Ok(()) } else { Err("must start with a letter or digit and use only letters, digits and . _ -") }
}

/// A version or a range of versions, as Helm reads them.
pub(super) fn check_version(version: &str) -> Result<(), &'static str> {
    let ok = (1..=VERSION_CHARS_MAX).contains(&version.len())
        && !version.starts_with('-')
        && version.bytes().all(|b| b.is_ascii_alphanumeric() || b" .+-^~<>=!*|,".contains(&b));
    if ok { Ok(()) } else { Err("must be a version or a range, like 1.2.3 or ^1.2") }
}

/// The path of a file or directory from the repository's root, for one that was written in `working_dir`.
pub(super) fn resolve(working_dir: &str, path: &str) -> Result<String, &'static str> {
    if path.is_empty() || path.len() > PATH_BYTES_MAX {
        return Err("paths must be 1 to 512 bytes long");
    }
    if path.starts_with('/') || path.contains("://") {
        return Err("must be a path in the repository, relative to this file");
    }
    if path.contains('\\') || path.chars().any(char::is_control) {
        return Err("paths must not contain backslashes or control characters");
    }
    let mut parts: Vec<&str> = Vec::new();
    for part in working_dir.split('/').chain(path.split('/')) {
        match part {
            "" | "." => {}
            ".." => {
                parts.pop().ok_or("must not leave the repository")?;
            }
            part if part.eq_ignore_ascii_case(".git") => return Err("must not be inside .git"),
            part => parts.push(part),
        }
    }
    if parts.first().is_some_and(|first| first.starts_with('-')) {
        return Err("must not begin with a dash");
    }
    Ok(if parts.is_empty() { ".".into() } else { parts.join("/") })
}

/// Seconds of a text like `90s`, `5m` or `1h30m`.
pub fn parse_timeout(text: &str) -> Result<u64, &'static str> {
    let seconds = parse_seconds(text).ok_or("must be a duration like 90s, 5m or 1h30m")?;
    if (1..=TIMEOUT_SECONDS_MAX).contains(&seconds) { Ok(seconds) } else { Err("must be from 1s to 2h") }
}

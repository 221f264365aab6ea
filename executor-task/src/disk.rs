//! Names a full disk, an exceeded quota or a lack of inodes as the cause of a failure.
//!
//! Free space alone does not show it: git deletes its temporary pack when it fails, and a quota is not counted. Output
//! alone does not prove it: a provider can quote another machine's error. The original error is therefore always kept.

use std::path::Path;

use nix::sys::statvfs::statvfs;
use plumbline_formats::notices::{DISK_FULL, Notice};

use crate::error::StepError;
use crate::logs::Log;

/// `ENOSPC` and `EDQUOT` in C, Go, Python and Rust. musl calls the latter "Quota exceeded", as cloud APIs do their own.
const SYSTEM_ERRORS: [&str; 3] = ["no space left on device", "disk quota exceeded", "(os error 122)"];
/// Git and Terraform mark the lines that they relay from another machine.
const RELAYED: [&str; 2] = ["remote: ", "(remote-exec): "];
/// Some file systems refuse writes before their last blocks are used.
const FREE_BYTES_MIN: u128 = 64 << 10;
/// The executor deletes a few of its own files before it measures.
const FREE_INODES_MIN: u128 = 16;
const REMEDY: &str = "Free space on the executor's host, or use an executor profile with more storage.";

/// Puts the cause and its remedy before the error of a step that ran out of storage in one of `directories`.
pub(crate) fn explain_step(error: StepError, log: &Log, directories: &[&Path]) -> StepError {
    error.reworded(|text| {
        let measured = directories.iter().copied().find_map(measure);
        let Some(cause) = measured.or_else(|| reported(&text)).or_else(|| reported(&log.last_output()))
        else {
            return text;
        };
        log.notice(Notice::error(DISK_FULL, cause).remedy(REMEDY));
        with_cause(cause, text)
    })
}

/// The same for any error that ends an attempt. Its directories are gone, so only its text is left.
pub(crate) fn explain(error: StepError) -> StepError {
    error.reworded(|text| match reported(&text) {
        Some(cause) => with_cause(cause, text),
        None => text,
    })
}

/// The cause comes first, because long errors are cut.
fn with_cause(cause: &str, text: String) -> String {
    if text.contains(REMEDY) { text } else { format!("{cause}. {REMEDY} The error was: {text}") }
}

fn measure(directory: &Path) -> Option<&'static str> {
    let found = statvfs(directory).ok()?;
    let free_bytes = u128::from(found.blocks_available()) * u128::from(found.fragment_size());
    // A file system without a limit reports a total of zero.
    if found.blocks() > 0 && free_bytes < FREE_BYTES_MIN {
        return Some("The executor's disk is full");
    }
    (found.files() > 0 && u128::from(found.files_available()) < FREE_INODES_MIN)
        .then_some("The executor's disk has no free inodes")
}

fn reported(output: &str) -> Option<&'static str> {
    let own = output.lines().filter(|line| !RELAYED.iter().any(|mark| line.contains(mark)));
    // Terraform wraps its diagnostics, and can frame them.
    let words = Vec::from_iter(own.flat_map(str::split_whitespace).filter(|word| *word != "│"));
    let text = words.join(" ").to_lowercase();
    let is_reported = SYSTEM_ERRORS.iter().any(|error| text.contains(error));
    is_reported.then_some("The executor's disk most likely ran out of space, inodes or quota")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_local_storage_errors_count() {
        for (output, expected) in [
            ("fatal: write error: No space left on device\nfatal: index-pack failed", true),
            ("│ Error while installing: write x: no space\n│ left on device", true),
            ("OSError: [Errno 122] Disk quota exceeded", true),
            ("remote: fatal: No space left on device", false),
            ("aws_instance.a (remote-exec): cp: No space left on device", false),
            ("Error 403: Quota exceeded for quota metric", false),
        ] {
            assert_eq!(reported(output).is_some(), expected, "{output}");
        }
    }

    #[test]
    fn a_failed_write_of_the_executor_is_explained_once_and_can_be_retried() {
        for code in [libc::ENOSPC, libc::EDQUOT] {
            let failed = StepError::machine("failed to write")(std::io::Error::from_raw_os_error(code));
            let error = explain(explain(failed));
            assert!(
                matches!(&error, StepError::Transient(text) if text.matches(REMEDY).count() == 1),
                "{error}"
            );
        }
    }
}

//! Reads the files and standard input that a user supplies, in any encoding that [`text_files`] accepts.

use std::collections::VecDeque;
use std::fs::File;
use std::io::{self, BufRead as _, Read as _, Write as _};
use std::path::Path;
use std::sync::{Mutex, PoisonError};

use anyhow::Context as _;
use plumbline_core::formats::text_files;
use tempfile::NamedTempFile;

use crate::failure::Usage;

const SECRET_FILE_BYTES_MAX: u64 = 512 << 10;

/// The text of a file, with LF line endings.
pub(crate) fn read_text(path: &Path) -> anyhow::Result<String> {
    let failed = || format!("cannot read {}", path.display());
    let bytes = std::fs::read(path).with_context(failed)?;
    Ok(text_files::decode(&bytes).with_context(failed)?.into_owned())
}

/// Like [`read_text`], for a credential: `-` is stdin, and the size is limited.
pub(crate) fn read_secret_file(path: &Path) -> anyhow::Result<String> {
    let is_stdin = path == Path::new("-");
    let name = if is_stdin { "stdin".to_owned() } else { path.display().to_string() };
    let failed = || format!("cannot read {name}");
    let source: Box<dyn io::Read> =
        if is_stdin { Box::new(io::stdin()) } else { Box::new(File::open(path).with_context(failed)?) };
    let mut bytes = Vec::new();
    source.take(SECRET_FILE_BYTES_MAX + 1).read_to_end(&mut bytes).with_context(failed)?;
    if bytes.len() as u64 > SECRET_FILE_BYTES_MAX {
        return Err(Usage::error(format!("{name} exceeds the {} KiB limit", SECRET_FILE_BYTES_MAX >> 10)));
    }
    Ok(text_files::decode(&bytes).with_context(failed)?.into_owned())
}

/// The next line of stdin without its line ending; empty at the end.
pub(crate) fn read_stdin_line() -> anyhow::Result<String> {
    static PENDING: Mutex<VecDeque<String>> = Mutex::new(VecDeque::new());
    let mut pending = PENDING.lock().unwrap_or_else(PoisonError::into_inner);
    if pending.is_empty() {
        let (mut stdin, mut bytes) = (io::stdin().lock().take(SECRET_FILE_BYTES_MAX), Vec::new());
        stdin.read_until(b'\n', &mut bytes).context("cannot read stdin")?;
        // The mark of a redirected file applies to its other lines too.
        if text_files::has_byte_order_mark(&bytes) {
            stdin.read_to_end(&mut bytes).context("cannot read stdin")?;
        }
        let text = text_files::decode(&bytes).context("cannot read stdin")?;
        pending.extend(text.lines().map(|line| line.trim_end_matches('\r').to_owned()));
    }
    Ok(pending.pop_front().unwrap_or_default())
}

/// A token in an environment variable, which `$(cat FILE)` may have filled. `None` if it is unset or empty.
pub(crate) fn token_from_environment(name: &str) -> Option<String> {
    let value = std::env::var(name).ok().filter(|value| !value.is_empty())?;
    Some(text_files::trim_token(&value).to_owned())
}

/// A private, temporary copy in plain UTF-8 of a file that has a byte order mark.
///
/// `None` for any other file, so a large state is still streamed and a binary file is reported by its reader.
pub(crate) fn utf8_copy(path: &Path) -> io::Result<Option<NamedTempFile>> {
    let mut start = Vec::new();
    File::open(path)?.take(3).read_to_end(&mut start)?;
    if !text_files::has_byte_order_mark(&start) {
        return Ok(None);
    }
    let bytes = std::fs::read(path)?;
    let text = text_files::decode(&bytes)
        .map_err(|error| io::Error::other(format!("{} is {error}", path.display())))?;
    let mut copy = NamedTempFile::new()?;
    copy.write_all(text.as_bytes())?;
    Ok(Some(copy))
}

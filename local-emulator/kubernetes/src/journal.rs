//! What keeps objects over a restart: a file with one change a line.
//!
//! A change is answered once its line was handed to the kernel, so a process that is killed loses nothing that it
//! answered. A machine that loses power may: nothing here waits for the disk.

use std::fs::File;
use std::io::{BufRead as _, BufReader, BufWriter, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::store::Key;

/// A journal is written anew when it is this long and has doubled since the last time.
const REWRITE_BYTES_MIN: u64 = 32 << 20;

/// One line: read with keys and objects of its own, written with borrowed ones.
#[derive(Serialize, Deserialize)]
pub(crate) struct Entry<K, O> {
    pub revision: u64,
    /// `None` only on the first line, which keeps the revision of a journal whose last change was a removal.
    pub key: Option<K>,
    /// `None` removes the object.
    pub object: Option<O>,
}

/// The open file.
#[derive(Debug)]
pub(crate) struct Journal {
    path: PathBuf,
    file: File,
    bytes: u64,
    bytes_when_rewritten: u64,
}

impl Journal {
    /// Hands every entry to `replay`, in order. What a killed process wrote of its last line was never answered and is cut off.
    pub(crate) fn open(path: &Path, mut replay: impl FnMut(Entry<Key, Value>)) -> std::io::Result<Self> {
        let file = File::options().read(true).append(true).create(true).mode(0o600).open(path)?;
        let mut reader = BufReader::new(&file);
        let (mut bytes, mut line) = (0, Vec::new());
        while reader.read_until(b'\n', &mut line)? > 0 && line.ends_with(b"\n") {
            replay(serde_json::from_slice(&line)?);
            bytes += line.len() as u64;
            line.clear();
        }
        file.set_len(bytes)?;
        Ok(Self { path: path.to_owned(), file, bytes, bytes_when_rewritten: bytes })
    }

    /// Adds one line, or leaves the file as it was. Gives the length of the line.
    pub(crate) fn append(&mut self, entry: &Entry<&Key, &Value>) -> std::io::Result<u64> {
        let mut line = serde_json::to_vec(entry)?;
        line.push(b'\n');
        if let Err(error) = self.file.write_all(&line) {
            // Half a line in the middle would make the rest unreadable.
            self.file.set_len(self.bytes)?;
            return Err(error);
        }
        self.bytes += line.len() as u64;
        Ok(line.len() as u64)
    }

    /// Whether most of the file may be history.
    pub(crate) fn is_long(&self) -> bool {
        self.bytes > REWRITE_BYTES_MIN.max(2 * self.bytes_when_rewritten)
    }

    /// Replaces the file by one with these entries alone. A kill leaves the old or the new one.
    pub(crate) fn rewrite<'a>(
        &mut self,
        entries: impl Iterator<Item = Entry<&'a Key, &'a Value>>,
    ) -> std::io::Result<()> {
        let half = self.path.with_extension("new");
        let _ = std::fs::remove_file(&half);
        let file = File::options().append(true).create_new(true).mode(0o600).open(&half)?;
        let mut writer = BufWriter::new(file);
        for entry in entries {
            serde_json::to_writer(&mut writer, &entry)?;
            writer.write_all(b"\n")?;
        }
        let file = writer.into_inner().map_err(std::io::IntoInnerError::into_error)?;
        std::fs::rename(&half, &self.path)?;
        self.file = file;
        self.bytes = self.file.metadata()?.len();
        self.bytes_when_rewritten = self.bytes;
        Ok(())
    }
}

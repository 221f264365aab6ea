//! Checks a gzipped tar stream in one pass, without writing anything. Memory and time are bounded for any input.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher as _, RandomState};
use std::io::{self, BufRead as _, BufReader, Read};
use std::path::{Component, Path, PathBuf};

use flate2::bufread::GzDecoder;

use crate::formats::text::truncate;
use crate::formats::uploads::{CONTENT_BYTES_MAX, ENTRIES_MAX, HEADER_BYTES_MAX, Metered};

const BLOCK_BYTES: u64 = 512;
const PATH_BYTES_MAX: usize = 1024;
const SYMLINKS_MAX: usize = 5_000;
/// Entries, and the directories that they imply.
const PATHS_MAX: usize = 200_000;
const SHOWN_CHARS_MAX: usize = 200;
const DAMAGED: &str = "the archive is truncated, corrupt, or not a gzipped tar file; upload it again";

/// Returns why the archive is refused. On success, it has read all of `compressed`.
pub(super) fn check(compressed: impl Read) -> Result<(), String> {
    let (position, limit) = (Cell::new(0), Cell::new(HEADER_BYTES_MAX));
    let metered =
        Metered { inner: GzDecoder::new(BufReader::new(compressed)), position: &position, limit: &limit };
    let mut archive = tar::Archive::new(metered);
    let (mut symlinks, mut content_end) = (BTreeSet::new(), 0);
    let mut paths = Paths::default();
    for (entry, number) in archive.entries().map_err(damaged)?.zip(1..) {
        let mut entry = entry.map_err(damaged)?;
        if ENTRIES_MAX < number {
            return Err(format!("the archive has more than {ENTRIES_MAX} entries; exclude unneeded files"));
        }
        // By the declared size, so that a compression bomb is refused before it is inflated.
        content_end = position.get().saturating_add(entry.size());
        if content_end > CONTENT_BYTES_MAX {
            let mebibytes = CONTENT_BYTES_MAX >> 20;
            return Err(format!("the archive unpacks to more than {mebibytes} MiB; exclude large files"));
        }
        check_entry(&entry, &mut symlinks, &mut paths)?;
        limit.set(content_end + HEADER_BYTES_MAX);
        io::copy(&mut entry, &mut io::sink()).map_err(damaged)?;
    }
    // The tar reader also stops without an error where the block that marks the end is missing.
    if position.get() < content_end + BLOCK_BYTES {
        return Err(DAMAGED.to_owned());
    }
    // The gzip checksum is verified only at the end.
    let mut rest = archive.into_inner();
    require_padding(&mut rest)?;
    require_padding(rest.inner.into_inner())
}

/// A run would ignore anything else, such as a second archive.
fn require_padding(rest: impl Read) -> Result<(), String> {
    let mut rest = BufReader::new(rest);
    loop {
        let chunk = rest.fill_buf().map_err(damaged)?;
        if chunk.iter().any(|byte| *byte != 0) {
            return Err("the archive has data after its end; upload a single gzipped tar file".to_owned());
        }
        let length = chunk.len();
        if length == 0 {
            return Ok(());
        }
        rest.consume(length);
    }
}

/// The cause is left out, because it can quote any bytes of the archive.
fn damaged(_: io::Error) -> String {
    DAMAGED.to_owned()
}

fn check_entry<R: Read>(
    entry: &tar::Entry<'_, R>,
    symlinks: &mut BTreeSet<PathBuf>,
    paths: &mut Paths,
) -> Result<(), String> {
    let kind = entry.header().entry_type();
    // `git archive` writes one. It is not unpacked.
    if kind.is_pax_global_extensions() {
        return Ok(());
    }
    let name = entry.path().map_err(damaged)?;
    let refuse = |reason: &str| -> Result<(), String> {
        Err(format!("archive entry {:?} {reason}", truncate(&name.to_string_lossy(), SHOWN_CHARS_MAX)))
    };
    if name.as_os_str().len() > PATH_BYTES_MAX {
        return refuse(&format!("has a path of more than {PATH_BYTES_MAX} bytes"));
    }
    let path: PathBuf = parts(&name).collect();
    if !path.components().all(is_name) {
        return refuse("is outside the root of the upload");
    }
    if path.ancestors().any(|ancestor| symlinks.contains(ancestor)) {
        return refuse("would be written through a symlink");
    }
    if kind.is_symlink() {
        if !entry.link_name().map_err(damaged)?.is_some_and(|target| stays_inside(&path, &target)) {
            return refuse(
                "is a symlink that may lead outside the root of the upload; use a copy of its target",
            );
        }
        if symlinks.len() >= SYMLINKS_MAX {
            return refuse(&format!("exceeds the limit of {SYMLINKS_MAX} symlinks"));
        }
        symlinks.insert(path.clone());
    } else if !kind.is_file() && !kind.is_dir() {
        return refuse("is not a file, a directory or a symlink");
    }
    paths.add(&path, kind.is_dir()).or_else(refuse)
}

/// Whether each path so far is a directory. It keeps hashes, because the paths could fill 100 MiB.
#[derive(Default)]
struct Paths {
    hasher: RandomState,
    is_directory: BTreeMap<u64, bool>,
}

impl Paths {
    /// Only a directory can be named twice.
    fn add(&mut self, entry: &Path, is_directory: bool) -> Result<(), &'static str> {
        if entry.as_os_str().is_empty() && !is_directory {
            return Err("has no file name");
        }
        for (height, path) in entry.ancestors().enumerate() {
            let is_directory = is_directory || height > 0;
            match self.is_directory.insert(self.hasher.hash_one(path.as_os_str()), is_directory) {
                None if self.is_directory.len() > PATHS_MAX => {
                    return Err("exceeds the limit of files and directories; exclude unneeded files");
                }
                None => {}
                Some(true) if is_directory => break,
                Some(_) => return Err("conflicts with an earlier entry; pack each path once"),
            }
        }
        Ok(())
    }
}

/// `..` is allowed only at the start of a target: after a name, which may be another symlink, it can lead anywhere.
fn stays_inside(link: &Path, target: &Path) -> bool {
    let ups = parts(target).take_while(|part| *part == Component::ParentDir).count();
    ups < link.components().count() && parts(target).skip(ups).all(is_name)
}

fn parts(path: &Path) -> impl Iterator<Item = Component<'_>> {
    path.components().filter(|part| *part != Component::CurDir)
}

fn is_name(part: Component<'_>) -> bool {
    matches!(part, Component::Normal(_))
}

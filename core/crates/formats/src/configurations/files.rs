//! Reads a directory of a checkout. Symbolic links are followed only while they stay inside the checkout.

use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

use super::{Module, Unreadable, is_configuration_file};

/// Total size of the configuration files of one directory.
const DIRECTORY_BYTES_MAX: u64 = 16 << 20;

pub(super) type Files = Vec<(String, Vec<u8>)>;

/// The real path of an entry of a checkout. `None` if it does not exist; an error if a link leads outside `root`.
pub fn resolve(path: &Path, root: &Path) -> io::Result<Option<PathBuf>> {
    let real = match path.canonicalize() {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        real => real?,
    };
    if !real.starts_with(root.canonicalize()?) {
        return Err(io::Error::other("it is a symbolic link that leaves the repository"));
    }
    Ok(Some(real))
}

impl Module {
    /// Reads a directory as OpenTofu does. Fails only if the directory cannot be listed.
    pub fn read(directory: &Path, root: &Path) -> io::Result<Self> {
        Self::read_as("tofu", directory, root)
    }

    /// Reads a directory as the named tool does: `terraform` ignores `.tofu` files.
    pub fn read_as(tool: &str, directory: &Path, root: &Path) -> io::Result<Self> {
        let (files, unreadable) = read_files(tool, directory, root)?;
        let mut module = Self::parse(files.iter().map(|(name, bytes)| (name.as_str(), bytes.as_slice())));
        module.unreadable.extend(unreadable);
        module.unreadable.sort_by(|one, other| one.file.cmp(&other.file));
        Ok(module)
    }
}

/// The configuration files of a directory by name, and those that could not be read.
pub fn read_files(tool: &str, directory: &Path, root: &Path) -> io::Result<(Files, Vec<Unreadable>)> {
    let (mut files, mut unreadable, mut room) = (Vec::new(), Vec::new(), DIRECTORY_BYTES_MAX);
    for entry in std::fs::read_dir(directory)? {
        let entry = entry?;
        let file = entry.file_name().to_string_lossy().into_owned();
        let is_tofu = file.trim_end_matches(".json").ends_with(".tofu");
        if !is_configuration_file(&file) || (is_tofu && tool != "tofu") {
            continue;
        }
        match read_file(&entry.path(), root, room) {
            Ok(bytes) => {
                room -= bytes.len() as u64;
                files.push((file, bytes));
            }
            Err(error) => unreadable.push(Unreadable { file, reason: error.to_string() }),
        }
    }
    Ok((files, unreadable))
}

fn read_file(path: &Path, root: &Path, bytes_max: u64) -> io::Result<Vec<u8>> {
    let real = resolve(path, root)?.ok_or_else(|| io::Error::other("it is a broken symbolic link"))?;
    let mut bytes = Vec::new();
    if real.is_file() {
        std::fs::File::open(real)?.take(bytes_max + 1).read_to_end(&mut bytes)?;
    }
    if bytes.len() as u64 > bytes_max {
        return Err(io::Error::other("the directory has more than 16 MiB of configuration"));
    }
    Ok(bytes)
}

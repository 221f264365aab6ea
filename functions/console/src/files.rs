//! The sources of the built console. `build.rs` selects the one that a binary uses.

use std::path::PathBuf;

use axum::body::Bytes;

const EMBEDDED: &[(&str, &[u8])] = include!(concat!(env!("OUT_DIR"), "/embedded.rs"));

/// The output of `npm run build` in `ui/`.
#[derive(Clone)]
pub enum Files {
    /// Relative paths and their contents.
    Embedded(&'static [(&'static str, &'static [u8])]),
    /// A directory that is read on each request.
    Directory(PathBuf),
}

impl Files {
    /// The files that this binary was built with. There may be none.
    pub fn of_build() -> Self {
        match option_env!("CONSOLE_RUNTIME_DIR") {
            Some(directory) => Self::Directory(directory.into()),
            None => Self::Embedded(EMBEDDED),
        }
    }

    /// `None` if the file is missing or hidden, or if the name leaves the directory.
    pub(crate) fn find(&self, name: &str) -> Option<Bytes> {
        if name.split('/').any(|segment| segment.is_empty() || segment.starts_with('.')) {
            return None;
        }
        match self {
            Self::Embedded(files) => {
                files.iter().find(|file| file.0 == name).map(|file| Bytes::from_static(file.1))
            }
            Self::Directory(directory) => std::fs::read(directory.join(name)).ok().map(Bytes::from),
        }
    }
}

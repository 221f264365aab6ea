//! Selects the Postgres server binaries.

use std::path::{Path, PathBuf};

use anyhow::Context as _;
use plumbline_tools::Tool;

/// The absolute directory of `initdb` and `postgres`, which are installed in `cache` if this machine has none.
pub async fn find_or_install(cache: &Path) -> anyhow::Result<PathBuf> {
    Ok(Tool::named("postgres", None)?.ensure(cache).await?.with_file_name(""))
}

/// The same for a data directory, which only the major version that created it can open.
pub(super) async fn for_data(cache: &Path, data: &Path) -> anyhow::Result<PathBuf> {
    let Ok(major) = std::fs::read_to_string(data.join("PG_VERSION")) else {
        return find_or_install(cache).await;
    };
    let (major, mut tool) = (major.trim(), Tool::named("postgres", None)?);
    tool.accept = Some(major.to_owned());
    let context = || format!("the database in {} needs Postgres {major}", data.display());
    Ok(tool.ensure(cache).await.with_context(context)?.with_file_name(""))
}

//! A mirror of tool releases.

use std::collections::BTreeMap;
use std::io::Write as _;

use axum::Router;
use axum::extract::{Path, State};
use axum::http::StatusCode;
use plumbline_core::formats::digest::Sha256Digest;

use super::fake_tool;

pub const PLAN: &str = "echo plan > \"$out\"; exit 2";

/// Serves these files, by path.
pub async fn mirror(files: BTreeMap<String, Vec<u8>>) -> String {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let serve = |State(files): State<BTreeMap<String, Vec<u8>>>, Path(path): Path<String>| async move {
        files.get(&path).cloned().ok_or(StatusCode::NOT_FOUND)
    };
    let router = Router::new().route("/{*path}", axum::routing::get(serve)).with_state(files);
    tokio::spawn(async move { axum::serve(listener, router).await });
    url
}

/// A release with a scripted program.
pub fn release(tool: &str, version: &str, has_right_sum: bool) -> BTreeMap<String, Vec<u8>> {
    let mut files = release_of(tool, version, &fake_tool::script(version, PLAN));
    if !has_right_sum {
        let sums = files.values_mut().next().expect("the sums come first");
        sums[..8].copy_from_slice(b"00000000");
    }
    files
}

/// A release with this program: the sums, then the archive.
pub fn release_of(tool: &str, version: &str, program: &str) -> BTreeMap<String, Vec<u8>> {
    let mut archive = zip::ZipWriter::new(std::io::Cursor::new(Vec::new()));
    archive.start_file(tool, zip::write::SimpleFileOptions::default()).unwrap();
    archive.write_all(program.as_bytes()).unwrap();
    let archive = archive.finish().unwrap().into_inner();
    let sum = Sha256Digest::of(&archive);
    let name = format!(
        "{tool}_{version}_linux_{}.zip",
        if cfg!(target_arch = "aarch64") { "arm64" } else { "amd64" }
    );
    let sums = format!("{sum}  {name}\n");
    BTreeMap::from([
        (format!("{tool}/{version}/{tool}_{version}_SHA256SUMS"), sums.into_bytes()),
        (format!("{tool}/{version}/{name}"), archive),
    ])
}

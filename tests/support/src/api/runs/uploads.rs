//! Packing and uploading code.

use std::io::Write as _;

use flate2::Compression;
use flate2::write::GzEncoder;
use serde_json::Value;

use crate::plane::TestPlane;

/// A gzipped tar file with one empty file.
pub fn archive(path: &str) -> Vec<u8> {
    let mut tar = [0_u8; 1536];
    tar[..path.len()].copy_from_slice(path.as_bytes());
    tar[124..135].fill(b'0');
    tar[148..156].fill(b' ');
    tar[156] = b'0';
    let checksum: u32 = tar.iter().map(|byte| u32::from(*byte)).sum();
    tar[148..154].copy_from_slice(format!("{checksum:06o}").as_bytes());
    let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
    encoder.write_all(&tar).unwrap();
    encoder.finish().unwrap()
}

/// Writes the object as the presigned request of a new upload would.
pub async fn send(plane: &TestPlane, created: &Value, bytes: Vec<u8>) {
    plane.deps.blobs.put(key_in(&created["put"]["url"]), bytes.into(), "application/gzip").await.unwrap();
}

pub fn key_in(url: &Value) -> &str {
    url.as_str().unwrap().split('?').next().unwrap().split("/blobs/").nth(1).unwrap()
}

//! PEM encoding of private keys.

use pem::{EncodeConfig, LineEnding, Pem};

/// The label and contents of a text that is a single PEM block without headers. Ignores indentation and blank lines.
pub fn open(text: &str) -> Option<(String, Vec<u8>)> {
    let text = text.lines().map(str::trim).filter(|line| !line.is_empty()).collect::<Vec<_>>().join("\n");
    let block = pem::parse(&text).ok()?;
    // The parser skips any text around the first block.
    let body = text.strip_prefix(&format!("-----BEGIN {}-----\n", block.tag()))?;
    let body = body.strip_suffix(&format!("\n-----END {}-----", block.tag()))?;
    (!body.contains('-')).then(|| (block.tag().to_owned(), block.into_contents()))
}

/// The canonical PEM block.
pub fn close(label: &str, bytes: &[u8]) -> String {
    pem::encode_config(&Pem::new(label, bytes), EncodeConfig::new().set_line_ending(LineEnding::LF))
}

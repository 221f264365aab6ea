//! Verifying an exported log with nothing but the file and the public key.

use std::fs::File;
use std::io::{BufRead as _, BufReader, Read as _};
use std::path::Path;

use anyhow::Context as _;
use plumbline_core::formats::text_files;
use plumbline_core::platform::audit::{ExportWalk, PublicKey, Verification};
use serde::Serialize;

use crate::api::views::AuditVerdict;
use crate::failure::Usage;
use crate::flags::GlobalArgs;
use crate::input::{read_text, utf8_copy};
use crate::outcome::Outcome;
use crate::output::Screen;

/// Longest line that is read: an entry's details are a few kilobytes, a checkpoint names every chain.
const LINE_BYTES_MAX: u64 = 64 << 20;

const UNSIGNED: &str = "Not verified: no signed checkpoint covers any entry of the file, so it could have been \
    rewritten. The server signs a checkpoint every minute; export the log again.";

#[derive(Serialize)]
struct FileVerdict {
    #[serde(flatten)]
    found: Verification,
    unsigned_entries: i64,
}

/// Verifies a file. Asks no server, so it needs no session.
pub(crate) fn verify_file(global: &GlobalArgs, file: &Path, keys: &[String]) -> anyhow::Result<Outcome> {
    let keys: Vec<PublicKey> = keys.iter().map(|key| read_key(key)).collect::<Result<_, _>>()?;
    let unreadable = || format!("cannot read {}", file.display());
    let copy = utf8_copy(file).with_context(unreadable)?;
    let plain = copy.as_ref().map_or(file, tempfile::NamedTempFile::path);
    let mut lines = BufReader::new(File::open(plain).with_context(unreadable)?);
    let mut walk = ExportWalk::new(keys);
    for number in 1_u64.. {
        let named = || format!("{}, line {number}", file.display());
        let mut bytes = Vec::new();
        if (&mut lines).take(LINE_BYTES_MAX).read_until(b'\n', &mut bytes).with_context(named)? == 0 {
            break;
        }
        let line = text_files::decode(&bytes)
            .map_err(|_| anyhow::anyhow!("{}: not UTF-8 text; save it as UTF-8", named()))?;
        if !line.trim().is_empty() {
            walk.line(line.trim_end_matches(['\r', '\n'])).with_context(named)?;
        }
    }
    let unsigned_entries = walk.unsigned_entries();
    let mut found = walk.finish().with_context(|| file.display().to_string())?;
    // Without a signed entry the key has verified nothing, and anybody can compute a valid hash chain.
    let is_unsigned = found.ok && unsigned_entries == found.entries;
    found.ok &= !is_unsigned;
    let ok = found.ok;
    let document = serde_json::to_string(&FileVerdict { found, unsigned_entries })?;
    let screen = Screen::new(global);
    if screen.json {
        screen.print_exact(&[&document, "\n"].concat())?;
    } else if is_unsigned {
        screen.print(UNSIGNED)?;
    } else {
        super::show(&screen, serde_json::from_str::<AuditVerdict>(&document)?)?;
        if ok && unsigned_entries > 0 {
            screen.print(&format!(
                "Entries after the checkpoint, which no signature covers: {unsigned_entries}."
            ))?;
        }
    }
    Ok(Outcome::of(ok))
}

/// The key itself, or a file that has it.
fn read_key(text: &str) -> anyhow::Result<PublicKey> {
    if let Ok(key) = PublicKey::parse(text) {
        return Ok(key);
    }
    let Ok(inside) = read_text(Path::new(text)) else {
        return Err(Usage::error(format!(
            "--public-key: {text} is neither a base64 public key nor a readable key file"
        )));
    };
    PublicKey::parse(&inside).map_err(|error| Usage::error(format!("--public-key: {text}: {error}")))
}

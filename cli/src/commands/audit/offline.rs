//! Verifying an exported log with nothing but the file and the public key.

use std::fs::File;
use std::io::{BufRead as _, BufReader, Read as _};
use std::path::Path;

use anyhow::Context as _;
use plumbline_core::formats::text_files::Encoding;
use plumbline_core::platform::audit::{ExportWalk, PublicKey};

use crate::api::views::AuditVerdict;
use crate::args::GlobalArgs;
use crate::failure::Usage;
use crate::input::read_text;
use crate::outcome::Outcome;
use crate::output::Screen;

/// Longest line that is read: an entry's details are a few kilobytes, a checkpoint names every chain.
const LINE_BYTES_MAX: u64 = 64 << 20;

/// Verifies a file. Asks no server, so it needs no session.
pub fn verify_file(global: &GlobalArgs, file: &Path, keys: &[String]) -> anyhow::Result<Outcome> {
    let keys: Vec<PublicKey> = keys.iter().map(|key| read_key(key)).collect::<Result<_, _>>()?;
    let unreadable = || format!("cannot read {}", file.display());
    let mut lines = BufReader::new(File::open(file).with_context(unreadable)?);
    let encoding = Encoding::of(lines.fill_buf().with_context(unreadable)?);
    let mut walk = ExportWalk::new(keys);
    for number in 1_u64.. {
        let named = || format!("{}, line {number}", file.display());
        let line = encoding.read_line((&mut lines).take(LINE_BYTES_MAX)).with_context(named)?;
        let Some(line) = line else { break };
        walk.line(&line).with_context(named)?;
    }
    let found = walk.finish().with_context(|| file.display().to_string())?;
    let screen = Screen::new(global);
    if found.checkpoint.is_none() {
        screen.note(
            "The file has no checkpoint, so entries removed from the end of a chain cannot be detected.",
        );
    }
    let document = serde_json::to_string(&found)?;
    let verdict: AuditVerdict = serde_json::from_str(&document)?;
    let ok = verdict.ok;
    if screen.json {
        screen.print_exact(&[&document, "\n"].concat())?;
    } else {
        super::show(&screen, verdict)?;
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

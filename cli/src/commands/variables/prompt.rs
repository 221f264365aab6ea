//! The hidden prompt for a secret value.
//!
//! A password prompt would store the first line of a pasted key, and leave the other lines to the shell.

use std::io::{Read as _, stdin};

use nix::sys::termios::{LocalFlags, SetArg, SpecialCharacterIndices, Termios, tcgetattr, tcsetattr};

use crate::failure::Usage;

/// Some terminals truncate a line at 1,024 bytes.
const LINE_BYTES_MAX: usize = 1_000;

/// Reads one line from the terminal on stdin, without echoing it. `None` if the line is empty.
///
/// `remedy` tells the user how to pass a longer value.
pub(crate) fn prompt_secret(prompt: &str, remedy: &str) -> anyhow::Result<Option<String>> {
    let original = tcgetattr(stdin())?;
    let typed = read_hidden(prompt, original.clone());
    tcsetattr(stdin(), SetArg::TCSANOW, &original)?;
    eprintln!();
    let typed = typed?;
    // Ctrl-D cancels the command, while Enter only skips the value.
    if typed.is_empty() {
        return Err(Usage::error("cancelled; no value was entered"));
    }
    let line = typed.trim_end_matches(['\r', '\n']);
    if line.contains('\n') || line.len() > LINE_BYTES_MAX {
        return Err(Usage::error(format!(
            "the prompt accepts one line of up to {LINE_BYTES_MAX} bytes; {remedy}"
        )));
    }
    Ok((!line.is_empty()).then(|| line.to_owned()))
}

fn read_hidden(prompt: &str, mut mode: Termios) -> anyhow::Result<String> {
    mode.local_flags.remove(LocalFlags::ECHO);
    tcsetattr(stdin(), SetArg::TCSANOW, &mode)?;
    eprint!("{prompt}: ");
    let mut typed = String::new();
    stdin().read_line(&mut typed)?;
    // Reads the rest of a paste: in this mode, a pause of 0.1 seconds ends the input.
    mode.local_flags.remove(LocalFlags::ICANON);
    mode.control_chars[SpecialCharacterIndices::VMIN as usize] = 0;
    mode.control_chars[SpecialCharacterIndices::VTIME as usize] = 1;
    tcsetattr(stdin(), SetArg::TCSANOW, &mode)?;
    stdin().read_to_string(&mut typed)?;
    Ok(typed)
}

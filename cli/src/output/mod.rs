//! What people and scripts see: stdout for answers, stderr for everything else.

mod ask;
mod clean;
mod names;
mod progress;
mod screen;
mod table;
mod time;

pub(crate) use ask::{choose, confirm, is_interactive, read_secret_line, read_token_line};
pub(crate) use clean::{clean, one_line, plain};
pub(crate) use progress::Progress;
pub(crate) use screen::{Screen, Tone};
pub(crate) use table::{Table, facts};
pub(crate) use time::{ago, bytes, seconds};

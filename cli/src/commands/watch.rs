//! `--watch`: a view that follows what it shows.

use std::io::{IsTerminal as _, Write as _};
use std::time::Duration;

use clap::Args;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::api::Document;
use crate::app::App;
use crate::outcome::Outcome;
use crate::output::Screen;

/// Between two looks.
const PAUSE: Duration = Duration::from_secs(2);
/// Clears a terminal and goes to its beginning.
const CLEAR: &[u8] = b"\x1b[2J\x1b[H";

/// Whether to go on looking.
#[derive(Clone, Copy, Debug, Args)]
pub struct Watch {
    /// Keep refreshing the output until you press Ctrl-C.
    #[arg(long, short)]
    watch: bool,
}

impl Watch {
    /// Shows what `look` finds. A terminal is drawn anew each time; a pipe gets only what has changed.
    pub(super) async fn show<T: DeserializeOwned, E: Into<anyhow::Error>>(
        self,
        app: &App,
        look: impl AsyncFn() -> Result<Document, E>,
        print: fn(&Screen, T) -> anyhow::Result<()>,
    ) -> anyhow::Result<Outcome> {
        if !self.watch {
            return app.show(&look().await.map_err(Into::into)?, print);
        }
        let is_terminal = std::io::stdout().is_terminal();
        let watching = async {
            let mut last = Value::Null;
            loop {
                let document = look().await.map_err(Into::into)?;
                let before = std::mem::replace(&mut last, document.read()?);
                if is_terminal {
                    std::io::stdout().write_all(CLEAR)?;
                }
                if is_terminal || before != last {
                    app.show(&document, print)?;
                }
                tokio::time::sleep(PAUSE).await;
            }
        };
        tokio::select! {
            _ = tokio::signal::ctrl_c() => Ok(Outcome::Interrupted),
            failed = watching => failed,
        }
    }
}

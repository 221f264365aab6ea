//! Polling: `--watch`, and waiting for background work.

use std::io::{IsTerminal as _, Write as _};
use std::ops::ControlFlow;
use std::time::Duration;

use clap::Args;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::api::{Call, Document};
use crate::app::App;
use crate::outcome::Outcome;
use crate::output::{Progress, Screen};

/// Between two looks.
const PAUSE: Duration = Duration::from_secs(2);
/// The first pause of a wait. It grows to [`PAUSE`].
const FIRST_PAUSE: Duration = Duration::from_millis(100);
/// Clears a terminal and goes to its beginning.
const CLEAR: &[u8] = b"\x1b[2J\x1b[H";

/// Whether to go on looking.
#[derive(Clone, Copy, Debug, Args)]
pub(crate) struct Watch {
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

/// Calls `attempt`, with growing pauses, until it returns a result.
pub(super) async fn poll<T>(
    mut attempt: impl AsyncFnMut() -> anyhow::Result<Option<T>>,
) -> anyhow::Result<T> {
    let mut pause = FIRST_PAUSE;
    loop {
        if let Some(result) = attempt().await? {
            return Ok(result);
        }
        tokio::time::sleep(pause).await;
        pause = (pause * 3 / 2).min(PAUSE);
    }
}

/// Reloads a document with `call` for as long as `pending` returns a progress text. Returns the last document.
pub(super) async fn reload<T: DeserializeOwned>(
    progress: &Progress,
    document: Document,
    call: Call<'_>,
    pending: impl Fn(T) -> anyhow::Result<Option<String>>,
) -> anyhow::Result<Document> {
    let mut first = Some(document);
    poll(async || {
        let document = if let Some(first) = first.take() { first } else { call.clone().send().await? };
        let Some(text) = pending(document.read()?)? else { return Ok(Some(document)) };
        progress.now(&text);
        Ok(None)
    })
    .await
}

/// Calls `check` until it returns a result, and shows its progress text until then. `None` if the user pressed Ctrl-C.
pub(super) async fn until<T>(
    app: &App,
    status_command: &str,
    check: impl AsyncFn() -> anyhow::Result<ControlFlow<T, String>>,
) -> anyhow::Result<Option<T>> {
    let (progress, mut last) = (app.screen.progress(), String::new());
    let waiting = poll(async move || {
        match check().await? {
            ControlFlow::Break(result) => return Ok(Some(result)),
            ControlFlow::Continue(text) if std::io::stderr().is_terminal() => progress.now(&text),
            ControlFlow::Continue(text) if text == last => {}
            ControlFlow::Continue(text) => {
                progress.line(&text);
                last = text;
            }
        }
        Ok(None)
    });
    let result = tokio::select! {
        result = waiting => Some(result?),
        _ = tokio::signal::ctrl_c() => None,
    };
    if result.is_none() {
        // Printed even with --quiet: Ctrl-C cancels nothing.
        eprintln!("Stopped waiting. The work continues on the server; see its status: {status_command}");
    }
    Ok(result)
}

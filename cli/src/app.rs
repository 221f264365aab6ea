//! What every command gets: the way to the server and the way to the person.

use std::io::IsTerminal as _;
use std::sync::Arc;

use serde::de::DeserializeOwned;

use crate::api::{Client, Document, Page, Server};
use crate::config;
use crate::failure::Usage;
use crate::flags::GlobalArgs;
use crate::input::token_from_environment;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, confirm};
use crate::session::SessionStore;

/// The wiring of one call of the program.
#[derive(Debug)]
pub(crate) struct App {
    /// The server.
    pub client: Arc<Client>,
    /// The person or script.
    pub screen: Screen,
}

impl App {
    /// Finds the server (flag, environment, last sign-in) and its session.
    pub(crate) fn new(global: &GlobalArgs) -> anyhow::Result<Self> {
        let store = SessionStore::new(config::directory()?);
        let server = match &global.server {
            Some(server) => server.clone(),
            None => store.current()?.ok_or_else(|| {
                Usage::error("no server is configured; run `plumb login --server URL` or set PLUMB_SERVER")
            })?,
        };
        let mut client = Client::new(server, business_unit(global), store, api_key(), global.quiet)?;
        client.screen = Some(Screen::new(global));
        Ok(Self { client: Arc::new(client), screen: Screen::new(global) })
    }

    /// The server that is called.
    pub(crate) fn server(&self) -> &Server {
        self.client.server()
    }

    /// Prints an answer: the document itself for scripts, what `render` makes of it for people.
    pub(crate) fn show<T, F>(&self, document: &Document, render: F) -> anyhow::Result<Outcome>
    where
        T: DeserializeOwned,
        F: FnOnce(&Screen, T) -> anyhow::Result<()>,
    {
        if self.screen.json {
            self.screen.document(document)?;
        } else {
            render(&self.screen, document.read()?)?;
        }
        Ok(Outcome::Done)
    }

    /// Prints a page of a list as a table with one row per item, or `empty` if it has no items.
    pub(crate) fn table<T: DeserializeOwned, const N: usize>(
        &self,
        document: &Document,
        mut table: Table,
        empty: &str,
        row: impl Fn(T) -> [String; N],
    ) -> anyhow::Result<Outcome> {
        self.show(document, |screen, page: Page<T>| {
            page.items.into_iter().for_each(|item| table.row(row(item)));
            table.print(screen, empty, page.next_cursor.as_deref())
        })
    }

    /// Prints `text`, or with `--json` the response, which may be empty.
    pub(crate) fn report(&self, document: &Document, text: &str) -> anyhow::Result<Outcome> {
        if self.screen.json {
            self.screen.document(document)?;
        }
        self.say(text)
    }

    /// Whether the user declined a deletion. Does not prompt if `yes` is set.
    pub(crate) async fn declines_deletion(&self, yes: bool, question: &str) -> anyhow::Result<bool> {
        let is_declined = !yes && !confirm(question, "--yes").await?;
        if is_declined {
            self.screen.note("Nothing was deleted.");
        }
        Ok(is_declined)
    }

    /// [`Self::declines_deletion`] that prompts only at a terminal, so that scripts need no `--yes`.
    pub(crate) async fn declines_at_terminal(&self, yes: bool, question: &str) -> anyhow::Result<bool> {
        let has_terminal = std::io::stdin().is_terminal() && std::io::stdout().is_terminal();
        let is_script = !has_terminal || self.screen.json || self.screen.quiet;
        self.declines_deletion(yes || is_script, question).await
    }

    /// Says what was done where the server answered without a document; scripts get nothing.
    pub(crate) fn say(&self, text: &str) -> anyhow::Result<Outcome> {
        if !self.screen.json {
            self.screen.print(text)?;
        }
        Ok(Outcome::Done)
    }
}

/// The key of a program; never an argument, which other users of the machine could read.
fn api_key() -> Option<String> {
    token_from_environment("PLUMB_API_KEY")
}

fn business_unit(global: &GlobalArgs) -> Option<String> {
    global.business_unit.clone().filter(|unit| !unit.is_empty())
}

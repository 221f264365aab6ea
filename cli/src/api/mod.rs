//! The public HTTP API as the CLI uses it.
//!
//! [`routes`] declares every call; [`Client`] makes no other, but for those of the state's own protocol, which no API
//! document describes: [`StateUpstream`]. Answers stay the server's bytes ([`Document`]), so that
//! `--json` prints exactly them; the views in [`views`] read from them what people see.
//!
//! A request body has only the fields that the user gave, because in an update `null` clears a value that an absent field
//! keeps. The compiler cannot check such JSON, so the CLI's tests validate each body against `docs/openapi.json`.

mod call;
mod client;
mod document;
mod download;
mod problem;
pub mod routes;
mod server;
mod state_upstream;
mod throttling;
mod upload;
pub mod views;

pub(crate) use call::needs_unit;
pub use call::{Call, given};
pub use client::Client;
pub(crate) use client::http_client;
pub use document::{Document, Page};
pub use download::save;
pub use problem::{ApiError, Problem};
pub(crate) use problem::{is_unsupported, or_too_old};
pub use server::Server;
pub use state_upstream::StateUpstream;

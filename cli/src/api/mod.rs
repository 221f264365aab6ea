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
pub(crate) mod routes;
mod server;
mod state_upstream;
mod throttling;
mod upload;
mod versions;
pub(crate) mod views;

pub(crate) use call::{Call, given, needs_unit};
pub(crate) use client::{Client, http_client};
pub(crate) use document::{Document, Page};
pub(crate) use download::save;
pub(crate) use problem::ApiError;
pub(crate) use server::Server;
pub(crate) use state_upstream::StateUpstream;

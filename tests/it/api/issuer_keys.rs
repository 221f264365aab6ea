//! Our own issuer: what it publishes, whom it gives tokens, and how its keys change.

mod audiences;
mod documents;
mod kms;
mod other_clouds;
mod rotation;
mod tokens;

//! Reads every YAML file that users supply, within limits on size, depth and alias expansion.
//!
//! A document becomes a tree of [`Node`]s that keeps scalars as written. [`Node::read`] gives them the types of
//! Plumbline's own formats, and [`Node::to_helm_json`] those of Helm and Kubernetes. Errors name keys and lines, never
//! values, which may be secrets.

mod error;
mod events;
mod helm;
mod node;
mod reader;
mod scalars;
#[cfg(test)]
mod tests;
mod typed;

pub use error::YamlError;
pub use node::Node;
pub use reader::Reader;

/// Whose file is read, which decides how much is tolerated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Dialect {
    /// Files that Plumbline interprets itself: duplicate keys and custom tags are errors.
    Strict,
    /// Charts, values files and manifests: the last of two equal keys wins, and custom tags are ignored.
    Helm,
}

/// Parses a file of one document. An empty file is null.
pub fn parse(bytes: &[u8], dialect: Dialect) -> Result<Node, YamlError> {
    Reader::new(dialect).document(bytes)
}

/// Parses a file of one document and converts it with [`Node::read`].
pub fn from_slice<T: serde::de::DeserializeOwned>(bytes: &[u8], dialect: Dialect) -> Result<T, YamlError> {
    parse(bytes, dialect)?.read()
}

//! Fixtures for pushes and pull requests.

pub mod functions;

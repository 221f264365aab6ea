//! Fixtures for Helm workspaces.

pub mod world;

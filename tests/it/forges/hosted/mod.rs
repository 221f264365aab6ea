//! Tests of the fake GitHub and GitLab themselves.

pub(super) mod tests;

//! The forge clients against the fake GitHub and GitLab and a real Gitea.

mod hosted;

mod adapters;
mod conformance;
mod merges;
mod openapi;
mod protection;
mod vendors;

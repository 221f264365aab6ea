//! Runs of Helm workspaces.
//!
//! A plan packs the chart with its values, renders that package and compares it with what is live; an apply installs exactly
//! the package that was reviewed, and only onto the revision that it was compared with. A release keeps its own state
//! in its cluster, so there is none to lock or to lose here: what a killed `helm` left in the middle is seen by the next
//! plan and set right by the next apply.

mod apply;
mod client;
mod cluster;
mod effect;
mod health;
mod instances;
mod package;
mod plan;
mod repositories;
mod secrets;

pub(crate) use apply::run as apply;
pub(crate) use instances::work;
pub(crate) use plan::run as plan;

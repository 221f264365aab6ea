//! Runs of Helm workspaces.
//!
//! A plan packs the chart with its values, renders that package and compares it with what is live; an apply installs exactly
//! the package that was reviewed, and only onto the revision that it was compared with. A release keeps its own state
//! in its cluster, so there is none to lock or to lose here: what a killed `helm` left in the middle is seen by the next
//! plan and set right by the next apply.
//!
//! The manifest comes from Helm's dry run, and each object from a dry run on the API server, because predicting its merges
//! and defaults gives false drift. A plan therefore needs write permissions. `kubectl diff --server-side` would miss the
//! removed fields of a release that Helm 3 wrote, so the dry run is the request that Helm would send. Requests go through
//! `kubectl proxy`, which gives concurrency and an error for each object.
//!
//! Helm renders the chart again and cannot be given the reviewed manifest, so an apply repeats the comparison before and
//! after Helm runs.

mod api;
mod apply;
mod archive;
mod claim_uses;
mod client;
mod compare;
mod dry_run;
mod effect;
mod idle_claims;
mod instances;
mod jobs;
mod own_namespace;
mod ownership;
mod package;
mod plan;
pub(crate) mod post_renderer;
mod proxy;
mod readiness;
mod render;
mod repositories;
mod sealing;
mod secrets;
mod sources;
mod values;
mod verify;

pub(crate) use apply::run as apply;
pub(crate) use instances::work;
pub(crate) use plan::run as plan;

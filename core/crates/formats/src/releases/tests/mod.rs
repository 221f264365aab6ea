//! Unit tests of the pure half of releases.

mod claim_uses;
mod health;
mod histories;
mod hooks;
mod manifests;
mod plans;
mod secrets;
mod settings;
mod storage;
mod tolerance;
mod values;
mod waiting;

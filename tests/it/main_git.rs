//! Forges, pushes and pull requests, and the simulation.

#![expect(unreachable_pub, reason = "`pub` marks what other test modules may use")]

mod forges;
mod git_flow;
mod simulation;

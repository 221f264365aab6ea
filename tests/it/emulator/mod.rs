//! Tests of the emulator, one file per part.

mod adoption;
mod change;
mod charts;
mod estates;
mod examples;
mod first_steps;
mod footprint;
mod gateway;
mod git_server;
mod imports;
mod keyless;
mod lambda;
mod lifecycle;
mod notifications;
mod private_repository;
pub mod program;
mod promotions;
mod reviews;
pub mod session;
mod shared_outputs;
mod sign_in;
mod terminal;
mod tofu;
mod tools;
mod variables;
mod wakes;
mod with_postgres;

//! The tests that need the ECS and Lambda SDKs. They are a separate program, so that `make test` does not compile those.

#![expect(unreachable_pub, reason = "`pub` marks what other test modules may use")]
#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]
#![expect(dead_code, unused_imports, reason = "the program `it` uses the rest of the shared modules")]

mod executors;
mod plane;
mod polling;
mod ports;
mod server_process;
mod world;

mod launchers {
    pub mod conformance;
}

// `infra/scripts/test.sh` finds the names of this program's tests in these files.
mod queue {
    mod desk;
    mod ecs;
    mod ecs_sweeps;
    mod invoked;
    mod startup;
}

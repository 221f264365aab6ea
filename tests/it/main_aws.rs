//! The tests that need the ECS and Lambda SDKs, which `make test` does not compile.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod queue {
    mod ecs;
    mod ecs_sweeps;
    mod invoked;
    mod startup;
}

//! The tests that need the ECS and Lambda SDKs, which `make test` does not compile.

mod queue {
    mod ecs;
    mod ecs_sweeps;
    mod invoked;
    mod startup;
}

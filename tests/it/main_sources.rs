//! The architecture tests that only read the repository.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod architecture;

//! The architecture tests that only read the repository.

mod architecture;

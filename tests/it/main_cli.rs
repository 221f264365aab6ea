//! The CLI, compatibility with releases, and the architecture tests that use the product's crates.

#![expect(unreachable_pub, reason = "`pub` marks what other test modules may use")]

mod cli;
mod compatibility;
mod tf;

mod architecture {
    mod commands;
    mod reference;
    mod scripts;
    mod secret_fields;
}

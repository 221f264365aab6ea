//! Whole installations: journeys, real clients and fault injection.

#![expect(unreachable_pub, reason = "`pub` marks what other test modules may use")]

mod clients;
mod deploy;
mod differential;
mod emulator;
mod faults;
mod secret_scan;
mod server;

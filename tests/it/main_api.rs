//! The API, except runs, and the audit entries of every action.

#![expect(unreachable_pub, reason = "`pub` marks what other test modules may use")]

mod api;
mod audit_actions;
mod fake_cluster;
mod smtpd;

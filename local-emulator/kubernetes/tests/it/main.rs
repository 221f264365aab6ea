//! The server, asked by the real `helm` and `kubectl`.
//!
//! `PLUMBLINE_TEST_HELM3`, `PLUMBLINE_TEST_HELM4` and `PLUMBLINE_TEST_KUBECTL` name the clients; `infra/scripts/test.sh` finds them.
//! With `PLUMBLINE_TEST_KUBECONFIG` the same tests run against that cluster, which shows that they ask for nothing that only
//! our server does; `infra/scripts/kubernetes.sh` starts a real API server for it.

#![expect(unreachable_pub, reason = "a test binary has no outside; `pub` says what other tests may use")]
#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod clients;
mod cluster;
mod helm;
mod kubectl;
mod malformed;
mod recorded;
mod restarts;

//! The `cloud` block behind a deployment's gateway.

use std::path::Path;

use plumbline_test_support::emulator::session::Session;

use super::setting;
use crate::emulator::cloud_block::deployed::{self, Client};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_client_exits_with_the_right_codes_and_uses_a_large_state() {
    let clients = [
        ("terraform", "PLUMBLINE_TEST_TERRAFORM", true),
        ("older", "PLUMBLINE_TEST_OLDER_TERRAFORM", false),
        ("tofu", "PLUMBLINE_TEST_TOFU", true),
    ]
    .map(|(name, variable, is_recent)| Client { name, program: setting(variable).into(), is_recent });
    let (email, password) = (setting("PLUMBLINE_TEST_ADMIN_EMAIL"), setting("PLUMBLINE_TEST_ADMIN_PASSWORD"));
    let admin = Session::sign_in_at(&setting("PLUMBLINE_TEST_URL"), &email, &password).await;

    Box::pin(deployed::run(&admin, Path::new(&setting("SSL_CERT_FILE")), &clients)).await;
}

//! Secret values that Helm or the API server would print.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use plumbline_test_support::executor::helm::world::helms;

use super::assert_contains;
use crate::executor::helm::world::{HelmFixture, Plan};

#[tokio::test(flavor = "multi_thread")]
async fn passwords_in_a_charts_notes_are_not_logged() {
    for helm in helms() {
        let shop = HelmFixture::of_cases(helm, &["password-in-notes"]);

        let logs = shop.applied(&shop.plan().await).await.fake.all_logs();

        assert_contains(&logs, &["notes are omitted", "The cluster matches the plan."]);
        let secret = shop.object("secret", "login");
        for key in ["password", "pin"] {
            let value = STANDARD.decode(secret["data"][key].as_str().unwrap()).unwrap();
            assert!(!logs.contains(&String::from_utf8(value).unwrap()), "{logs}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_secret_that_the_server_would_quote_fails_the_plan_without_its_values() {
    for helm in helms() {
        let shop = HelmFixture::of_cases(helm, &["secret-in-error"]);
        shop.install_case();
        shop.commit_second_values();

        let planned = shop.world.run().await;

        let error = planned.fake.told().failed.clone().expect("a report").error;
        assert_contains(&error, &["data.extra is not valid base64"]);
        let shown = error + &planned.fake.all_logs();
        assert!(
            ["forgot-to", "Zq7pin", "WnE3cGlu", "long-password"].iter().all(|value| !shown.contains(value)),
            "{shown}"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn passwords_from_values_files_are_masked_in_the_plan_and_still_show_as_changes() {
    for helm in helms() {
        let shop = HelmFixture::of_cases(helm, &["password-in-env"]);
        shop.install_case();
        shop.commit_second_values();

        let planned = shop.plan().await;

        let plan = Plan::of(&planned);
        plan.assert_counts([0, 1, 0]);
        plan.assert_line(&["env[DB_PASSWORD].value"]);
        let artifact =
            |kind: &str| String::from_utf8_lossy(&planned.fake.told().artifacts[kind]).into_owned();
        assert_contains(&artifact("plan_json_redacted"), &["(sensitive value, changed)"]);
        let shown = ["plan_text", "plan_json", "plan_json_redacted", "plan_views"].map(artifact).concat();
        assert!(!(shown + &planned.fake.all_logs()).contains("made-up-password"));
    }
}

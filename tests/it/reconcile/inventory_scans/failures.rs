//! A scan that fails keeps the last good listing, marked stale with the reason, until a scan succeeds.

use std::time::Duration;

use futures::future::join_all;
use plumbline_core::orchestration::leases;
use plumbline_runtime::Function;
use plumbline_test_support::api::cloud_accounts::{KINDS, MARK};
use plumbline_test_support::fake_sts::REGION;
use serde_json::json;

use super::rig::{Rig, limits};
use crate::fake_clouds::{ERROR_MESSAGE, Fault};

const ALWAYS: usize = usize::MAX;
/// Two pages.
const ASSETS: usize = 3;

impl Rig {
    async fn scanned() -> Self {
        let rig = Self::with_every_source(limits()).await;
        rig.clouds.configure(|settings| settings.page_size_max = Some(2));
        rig.fill(ASSETS);
        rig.scan().await;
        rig.assert_fresh(ASSETS).await;
        rig
    }

    /// Asserts that each source still has `count` assets, and a stale reason with the given text, in both routes.
    async fn assert_stale(&self, count: usize, reasons: [&str; 4]) {
        let (scopes, summary) = (self.scopes().await, self.summary().await);
        assert_eq!(scopes.len(), reasons.len());
        for (scope, expected) in scopes.iter().zip(reasons) {
            let reason = scope.stale_reason.as_deref().unwrap_or_else(|| panic!("not stale: {scope:?}"));
            assert!(reason.contains(expected), "{reason}, expected {expected}");
            assert!(!reason.contains(ERROR_MESSAGE) && !reason.contains(MARK), "{reason}");
            assert_eq!(scope.asset_count, count.try_into().ok(), "{scope:?}");
            let summarized = summary.stale_scopes.iter().find(|stale| stale.id == scope.id);
            assert_eq!(summarized.and_then(|stale| stale.stale_reason.as_deref()), Some(reason));
        }
        assert_eq!((summary.is_stale, Some(summary.total)), (true, (4 * count).try_into().ok()));
    }
}

#[tokio::test]
async fn a_scan_that_fails_after_its_first_page_keeps_the_last_listing_and_the_next_scan_recovers() {
    let rig = Rig::scanned().await;
    let expired =
        ["ExpiredTokenException", "ExpiredTokenException", "ExpiredAuthenticationToken", "UNAUTHENTICATED"];
    let cases = [
        (Fault::ExpiredCredentials, expired),
        (
            Fault::Denied,
            [
                "tag:GetResources",
                "resource-explorer-2:Search on \"*\"",
                "Reader role",
                "roles/cloudasset.viewer",
            ],
        ),
        (Fault::ExpiredToken, ["page token expired twice"; 4]),
        (Fault::RepeatedToken, ["listing does not end"; 4]),
        (Fault::ProxyPage, ["cannot parse the response"; 4]),
        (Fault::Redirect, ["302 Found"; 4]),
    ];
    for (count, (fault, reasons)) in (ASSETS..).zip(cases) {
        rig.fill(count + 1);
        rig.clouds.inject(fault, ALWAYS);
        rig.scan().await;
        rig.assert_stale(count, reasons).await;

        rig.clouds.clear_fault();
        rig.scan().await;
        rig.assert_fresh(count + 1).await;
    }
    assert_eq!(rig.clouds.operations().len(), 5, "no redirect was followed");
}

#[tokio::test]
async fn transient_failures_delay_a_scan_which_then_lists_every_asset_once() {
    let rig = Rig::scanned().await;
    let cases = [
        (
            Fault::Throttled,
            ["ThrottledException", "ThrottlingException", "RateLimiting", "RESOURCE_EXHAUSTED"],
        ),
        (Fault::Unavailable, ["InternalServiceException", "InternalServerException", "503", "UNAVAILABLE"]),
    ];
    for (count, (fault, reasons)) in (ASSETS..).zip(cases) {
        rig.fill(count + 1);
        rig.clouds.inject(fault, ALWAYS);
        // The first task records a page and queues a second one, whose attempt fails.
        rig.scan().await;
        rig.retry().await;
        rig.assert_stale(count, reasons).await;

        rig.clouds.clear_fault();
        rig.retry().await;
        rig.assert_fresh(count + 1).await;
    }
    for (count, fault) in (ASSETS + 3..).zip([Fault::EmptyPage, Fault::ExpiredToken]) {
        rig.fill(count);
        rig.clouds.inject(fault, 1);
        rig.scan().await;
        rig.assert_fresh(count).await;
    }
}

#[tokio::test]
async fn a_scan_that_is_killed_halfway_is_stale_until_another_attempt_resumes_it() {
    let rig = Rig::scanned().await;
    let plane = &rig.desk.plane;
    rig.fill(ASSETS + 1);
    rig.clouds.inject(Fault::Hangs, 1);
    rig.request_scan().await;
    rig.dispatch().await;
    let (tasks, outbound) = (rig.claim_all().await, plane.as_function(Function::Outbound));
    let scans = join_all(tasks.iter().map(|task| Box::pin(plumbline_outbound::handle(&outbound, task))));
    tokio::select! {
        ended = scans => panic!("the scans ended: {ended:?}"),
        () = rig.clouds.until_hanging(4) => {}
    }

    plane.advance(plane.deps.limits.lease + Duration::from_secs(1)).await;
    leases::judge_silent(&plane.as_function(Function::Reconciler)).await.unwrap();
    rig.assert_stale(ASSETS, ["ended without reporting a result"; 4]).await;

    rig.retry().await;
    rig.assert_fresh(ASSETS + 1).await;
}

#[tokio::test]
async fn a_denied_region_or_unusable_credentials_make_only_their_own_scopes_stale() {
    let rig = Rig::scanned().await;
    rig.clouds.configure(|settings| settings.denied_region = Some(REGION));
    rig.scan().await;
    let summary = rig.summary().await;
    let [stale] = &summary.stale_scopes[..] else { panic!("{summary:?}") };
    assert_eq!((stale.region.as_str(), stale.asset_count, summary.total), (REGION, Some(3), 12));
    assert!(stale.stale_reason.as_deref().unwrap().contains("AccessDeniedException"), "{stale:?}");
    rig.clouds.configure(|settings| settings.denied_region = None);
    rig.scan().await;
    rig.assert_fresh(ASSETS).await;

    let (_, _, subscriptions) = rig.desk.call("GET", "azure-subscriptions", None).await;
    let path = format!("azure-subscriptions/{}", subscriptions["items"][0]["id"].as_str().unwrap());
    rig.put(&path, json!({ "client_secret": "hunter2-expired-9876" })).await;
    rig.desk.spoil(KINDS[0].sealed).await;
    rig.services.forget_service_account();
    rig.scan().await;
    rig.assert_stale(
        ASSETS,
        ["cannot be decrypted", "cannot be decrypted", "AADSTS7000215", "invalid_grant"],
    )
    .await;
    assert_eq!(rig.desk.plane.count("SELECT count(*) FROM tasks").await, 0, "nothing is retried");
}

//! The listers alone: what they read from a page, and the conditions that only one cloud has.

use plumbline_core::formats::assets::{ListedAsset, ListingPage, ListingSource, ListingTarget};
use plumbline_core::formats::protocol::AwsKeys;
use plumbline_listers::{Access, ListError, Lister};
use plumbline_test_support::api::cloud_accounts::{ACCOUNT, PROJECT, SUBSCRIPTION};
use plumbline_test_support::fake_sts::REGION;

use super::rig::{EXPLORED, VIEW, disks, queues, topics};
use crate::fake_clouds::{FakeClouds, Fault, PROJECT_NUMBER};

fn lister(clouds: &FakeClouds, source: ListingSource) -> Lister {
    let keys =
        AwsKeys { access_key_id: "AKIA".into(), secret_access_key: "secret".into(), session_token: None };
    let aws = Access::Aws { keys, view_arn: Some(VIEW.into()) };
    let (account_id, region, access) = match source {
        ListingSource::TaggingApi => (ACCOUNT, REGION, aws),
        ListingSource::ResourceExplorer => (EXPLORED, "all", aws),
        ListingSource::ResourceGraph => (SUBSCRIPTION, "all", Access::Bearer("token".into())),
        ListingSource::CloudAsset => (PROJECT, "all", Access::Bearer("token".into())),
    };
    let target = ListingTarget { source, account_id: account_id.into(), region: region.into() };
    Lister::new(&target, access, Some(&clouds.url())).unwrap()
}

#[tokio::test]
async fn a_page_has_every_field_that_its_api_reports() {
    let clouds = FakeClouds::start().await;
    let (tagged, explored, mut azure) =
        (queues(ACCOUNT, REGION, 2), queues(EXPLORED, "eu-west-1", 2), disks(2));
    azure[1].managed_by =
        Some("/subscriptions/1/resourceGroups/app/providers/Microsoft.Compute/virtualMachines/web".into());
    clouds.set_aws(REGION, tagged.clone());
    clouds.set_aws("eu-west-1", explored.clone());
    clouds.set_azure(azure.clone());
    clouds.set_gcp(topics(2));
    let tagged: Vec<_> =
        tagged.into_iter().map(|asset| ListedAsset { asset_type: None, region: None, ..asset }).collect();

    for (source, assets, project_number) in [
        (ListingSource::TaggingApi, tagged, None),
        (ListingSource::ResourceExplorer, explored, None),
        (ListingSource::ResourceGraph, azure, None),
        (ListingSource::CloudAsset, topics(2), Some(PROJECT_NUMBER.to_owned())),
    ] {
        let page = lister(&clouds, source).page(None).await;
        assert_eq!(page, Ok(ListingPage { assets, next_cursor: None, project_number }), "{source}");
    }
}

#[tokio::test]
async fn a_listing_that_would_be_incomplete_is_refused_with_the_step_to_take() {
    let clouds = FakeClouds::start().await;
    clouds.set_azure(disks(2));
    clouds.configure(|settings| {
        settings.page_size_max = Some(1);
        settings.view_omits_tags = true;
        settings.azure_truncates = true;
        settings.gcp_api_is_disabled = true;
    });
    for (source, expected) in [
        (ListingSource::ResourceExplorer, "view does not include tags"),
        (ListingSource::ResourceGraph, "truncated the listing"),
        (ListingSource::CloudAsset, "SERVICE_DISABLED (403 Forbidden); enable cloudasset.googleapis.com"),
    ] {
        let page = lister(&clouds, source).page(None).await;
        assert!(matches!(&page, Err(ListError::Refused(reason)) if reason.contains(expected)), "{page:?}");
    }
}

#[tokio::test]
async fn an_azure_listing_is_complete_when_its_rows_add_up_to_the_total() {
    let clouds = FakeClouds::start().await;
    clouds.set_azure(disks(3));
    clouds.configure(|settings| settings.page_size_max = Some(1));
    let mut azure = lister(&clouds, ListingSource::ResourceGraph);
    let second = azure.page(None).await.unwrap().next_cursor;
    let third = azure.page(second.as_deref()).await.unwrap().next_cursor;
    let last = azure.page(third.as_deref()).await.unwrap();
    assert_eq!((&last.assets[..], last.next_cursor), (&disks(3)[2..], None));

    clouds.configure(|settings| settings.azure_truncates = true);
    assert!(matches!(azure.page(second.as_deref()).await, Err(ListError::Refused(_))));
}

#[tokio::test]
async fn brief_throttling_is_retried_in_process_and_a_used_up_azure_quota_stops_requests() {
    let clouds = FakeClouds::start().await;
    clouds.set_gcp(topics(2));
    clouds.set_azure(disks(2));
    clouds.inject(Fault::Throttled, 1);
    clouds.configure(|settings| {
        settings.page_size_max = Some(1);
        settings.azure_quota_is_used_up = true;
    });

    let mut gcp = lister(&clouds, ListingSource::CloudAsset);
    let cursor = gcp.page(None).await.unwrap().next_cursor;
    assert_eq!(gcp.page(cursor.as_deref()).await.unwrap().assets, topics(2)[1..]);
    assert_eq!(clouds.authorizations().len(), 3);

    let mut azure = lister(&clouds, ListingSource::ResourceGraph);
    let cursor = azure.page(None).await.unwrap().next_cursor;
    assert!(matches!(azure.page(cursor.as_deref()).await, Err(ListError::Throttled { .. })));
    assert_eq!(clouds.authorizations().len(), 4);
}

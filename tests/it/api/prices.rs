//! Downloading and importing AWS's prices, and what a run gets of them.

use std::sync::Arc;
use std::time::Duration;

use http::{Method, StatusCode};
use plumbline_core::delivery::prices::downloads;
use plumbline_runtime::Function;
use plumbline_test_support::executors::FakeExecutor;
use plumbline_test_support::plane::ADMIN_EMAIL;
use plumbline_test_support::price_files::PriceFiles;
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

const KEY: &str = "database|PostgreSQL||No license required|Single-AZ|db.t3.micro";

async fn world_with(files: &PriceFiles) -> WorkspaceFixture {
    let mut world = WorkspaceFixture::new().await;
    Arc::make_mut(&mut world.plane.deps.overrides).aws_prices_url = Some(files.url.clone());
    world.plane.deps.allow_private_addresses = true;
    world
}

async fn as_root(
    world: &WorkspaceFixture,
    method: &str,
    path: &str,
    body: impl Into<Option<Value>>,
) -> (StatusCode, Value) {
    let token = world.plane.login(ADMIN_EMAIL).await;
    let (status, _, answer) =
        world.plane.call(method, &format!("/api/v1/{path}"), token.as_str(), body).await;
    (status, answer)
}

/// The status and the detail of each line of `plumb doctor` about prices.
async fn checks(world: &WorkspaceFixture) -> Vec<String> {
    let all = as_root(world, "GET", "admin/checks", None).await.1;
    let own = all["checks"].as_array().unwrap().iter().filter(|one| one["name"] == "aws prices");
    own.map(|one| format!("{} {}", one["status"].as_str().unwrap(), one["detail"].as_str().unwrap()))
        .collect()
}

async fn quote(executor: &FakeExecutor<'_>, region: &str) -> Value {
    let (status, quotes) =
        executor.call(Method::POST, "plan/prices", json!({ "regions": { region: [KEY] } })).await;
    assert_eq!(status, StatusCode::OK, "{quotes}");
    quotes
}

/// Returns the number of downloads.
async fn download_due(world: &WorkspaceFixture) -> usize {
    let mut total = 0;
    while let queued @ 1.. =
        downloads::enqueue_due(&world.plane.as_function(Function::Reconciler)).await.unwrap()
    {
        for _ in 0..queued {
            world.plane.do_short_and_settle().await.unwrap();
        }
        total += queued;
    }
    total
}

#[tokio::test]
async fn a_region_that_a_run_lacked_is_downloaded_weekly_and_a_damaged_file_keeps_the_old_prices() {
    let files = PriceFiles::start().await;
    let world = world_with(&files).await;
    world.trigger("plan").await;
    let executor = FakeExecutor::start(&world.plane).await;
    assert_eq!(
        quote(&executor, "eu-west-1").await,
        json!({ "tables": [], "unlisted": [], "failed": [], "is_downloading": true })
    );
    quote(&executor, "xx-nowhere-1").await;

    assert!(download_due(&world).await > 0);

    assert_eq!(quote(&executor, "eu-west-1").await["tables"][1]["prices"], json!({ KEY: "0.02" }));
    assert_eq!(quote(&executor, "xx-nowhere-1").await["tables"], json!([]));
    let lines = checks(&world).await;
    assert!(lines[0].starts_with("ok eu-west-1: prices of 2026-05-04; no price for: "), "{lines:?}");
    assert_eq!(lines[1..], ["ok global: prices of 2026-05-04", "warning xx-nowhere-1: no prices"]);
    assert_eq!(download_due(&world).await, 0);

    let whole = files.rds.lock().unwrap().replace("0.02", "0.03");
    *files.rds.lock().unwrap() = whole[..whole.len() - 5].to_owned();
    let stored = async || {
        world.plane.count("SELECT count(*) FROM aws_prices WHERE prices::text LIKE '%\"0.02\"%'").await
    };
    world.plane.advance(Duration::from_hours(7 * 24 + 1)).await;
    download_due(&world).await;
    let line = checks(&world).await.remove(0);
    assert!(
        line.starts_with("warning")
            && line.ends_with("AmazonRDS: the file was refused, because it is truncated"),
        "{line}"
    );
    assert_eq!(stored().await, 1);

    *files.rds.lock().unwrap() = whole;
    world.plane.advance(Duration::from_mins(61)).await;
    assert_eq!(download_due(&world).await, 1);
    assert!(checks(&world).await[0].starts_with("ok") && stored().await == 0);
}

#[tokio::test]
async fn an_upgraded_installation_downloads_nothing_until_it_opts_in() {
    let files = PriceFiles::start().await;
    let world = world_with(&files).await;
    world.run_sql("UPDATE installation SET default_download_aws_prices = false").await;
    let mut account = plumbline_test_support::api::cloud_accounts::aws();
    account["default_region"] = json!("eu-west-1");
    assert_eq!(world.post("aws-accounts", account).await.0, StatusCode::CREATED);

    assert_eq!(download_due(&world).await, 0);
    assert!(checks(&world).await[0].starts_with("warning off"));
    assert_eq!(as_root(&world, "GET", "runtime-config/prices.download_aws", None).await.1["value"], false);

    let (token, path) = (world.plane.login(ADMIN_EMAIL).await, "/api/v1/runtime-config/prices.download_aws");
    let (status, _, answer) = world
        .plane
        .call_with("PUT", path, token.as_str(), json!({ "value": true }), &[("if-match", "*")])
        .await;
    assert_eq!(status, StatusCode::OK, "{answer}");
    download_due(&world).await;
    assert!(checks(&world).await[0].starts_with("ok eu-west-1: prices of 2026-05-04"));
}

#[tokio::test]
async fn imported_prices_are_used_without_downloads_and_an_invalid_table_changes_nothing() {
    let world = WorkspaceFixture::new().await;
    let table = |offer, price| json!({ "region": "eu-west-1", "offer": offer, "published_on": "2020-01-02", "prices": { KEY: price } });
    assert_eq!(
        as_root(&world, "PUT", "admin/aws-prices", table("AmazonRDS", "0.5")).await.0,
        StatusCode::NO_CONTENT
    );
    let dated = |date| {
        let mut table = table("AmazonRDS", "9");
        table["published_on"] = json!(date);
        table
    };
    for refused in [
        dated("2020-01-01"),
        dated("2999-01-01"),
        table("AmazonRDS", "0"),
        table("AmazonRDS", "-1"),
        table("AmazonS3", "1"),
    ] {
        assert_eq!(
            as_root(&world, "PUT", "admin/aws-prices", refused).await.0,
            StatusCode::UNPROCESSABLE_ENTITY
        );
    }
    world.trigger("plan").await;

    let quotes = quote(&FakeExecutor::start(&world.plane).await, "eu-west-1").await;

    assert_eq!(
        (&quotes["tables"][0]["prices"][KEY], &quotes["is_downloading"]),
        (&json!("0.50"), &json!(false))
    );
    assert_eq!(world.plane.count("SELECT count(*) FROM aws_prices").await, 1);
    assert!(checks(&world).await[0].starts_with("warning eu-west-1: prices of 2020-01-02"));
}

#[tokio::test]
async fn a_run_and_doctor_tell_when_the_first_download_has_failed() {
    let files = PriceFiles::start().await;
    files.rds.lock().unwrap().truncate(20);
    let world = world_with(&files).await;
    world.trigger("plan").await;
    let executor = FakeExecutor::start(&world.plane).await;
    quote(&executor, "eu-west-1").await;

    download_due(&world).await;

    assert_eq!(quote(&executor, "eu-west-1").await["failed"], json!([["eu-west-1", "AmazonRDS"]]));
    assert!(checks(&world).await[0].starts_with("warning eu-west-1"));
}

#[tokio::test]
async fn doctor_warns_about_current_prices_that_lack_instances() {
    let world = WorkspaceFixture::new().await;
    let today = chrono::Utc::now().date_naive();
    let table =
        json!({ "region": "eu-west-1", "offer": "AmazonRDS", "published_on": today, "prices": { KEY: "1" } });
    assert_eq!(as_root(&world, "PUT", "admin/aws-prices", table).await.0, StatusCode::NO_CONTENT);

    let line = checks(&world).await.remove(0);

    assert!(line.starts_with("warning eu-west-1") && line.contains(" instance, "), "{line}");
}

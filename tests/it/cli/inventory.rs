//! `plumb inventory`: waiting for scans, the CSV export and selecting assets to import.

use plumbline_test_support::cli::server::{FakeServer, Plumb, Reply};
use serde_json::{Value, json};

const ID: &str = "0190f3c2-0000-7000-8000-0000000000a4";
const TIME: &str = "2020-01-31T12:00:00Z";
const HCL: &str = "import {\n  to = aws_s3_bucket.logs\n  id = \"logs\"\n}\n";

pub(super) fn asset(arn: &str) -> Value {
    json!({ "id": ID, "asset_id": arn, "asset_type": "s3:bucket", "provider": "aws", "region": "eu-west-1",
        "tags": {}, "iac_status": "unmanaged", "other_workspace_ids": [], "first_seen": TIME })
}

pub(super) fn scope(is_scanning: bool, stale_reason: Option<&str>) -> Value {
    json!({ "id": ID, "business_unit_id": ID, "provider": "aws", "source": "tagging_api",
        "account_id": "123456789012", "region": "eu-west-1", "is_keyless": false, "is_scanning": is_scanning,
        "scanned_at": TIME, "asset_count": 1, "stale_reason": stale_reason })
}

pub(super) fn summary(unmanaged: i64) -> Value {
    json!({ "total": unmanaged, "codification_pct": 0, "listed_codification_pct": 0, "sources": ["tagging_api"],
        "counts": { "codified": 0, "drifted": 0, "ghost": 0, "unmanaged": unmanaged, "service_managed": 0,
                    "ignored": 0, "undetermined": 0 },
        "scanned_at": TIME, "is_classifying": false, "is_stale": false, "stale_scopes": [], "unscanned_scopes": 0,
        "workspaces_without_state": 0,
        "unreadable_states": [], "facets": { "providers": [], "regions": [], "accounts": [], "asset_types": [] } })
}

pub(super) fn blocks() -> Value {
    json!({ "hcl": HCL, "skipped": [{ "asset_id": "arn:aws:x:::y", "reason": "unsupported type" }],
        "imports": [{ "asset_id": "arn:aws:s3:::logs", "address": "aws_s3_bucket.logs", "import_id": "logs" }] })
}

fn items(items: &[Value]) -> Reply {
    Reply::json(&json!({ "items": items }))
}

#[tokio::test]
async fn a_scan_waits_for_the_listing_and_the_classification_and_fails_if_a_scope_failed() {
    for (stale_reason, code) in [(None, 0), (Some("the credentials have expired"), 1)] {
        let server = FakeServer::start().await;
        let mut classifying = summary(1);
        classifying["is_classifying"] = json!(true);
        server.on("POST", "/inventory/scans", [items(&[scope(true, None)])]);
        server.on(
            "GET",
            "/inventory/scans",
            [items(&[scope(true, None)]), items(&[scope(false, stale_reason)])],
        );
        server.on("GET", "/inventory/summary", [Reply::json(&classifying), Reply::json(&summary(77))]);

        let scanned = Plumb::signed_in(&server).await.run(&["inventory", "scan"]).await;

        assert_eq!(scanned.code, code, "{scanned:?}");
        assert!(scanned.stdout.contains(stale_reason.unwrap_or("current")), "{scanned:?}");
        assert!(
            scanned.stdout.contains(" 77\n") && scanned.stdout.contains("only those in use"),
            "{scanned:?}"
        );
    }
}

#[tokio::test]
async fn the_csv_has_every_page_keeps_formulas_as_text_and_fails_if_a_page_fails() {
    let server = FakeServer::start().await;
    let mut tagged = asset("first");
    tagged["tags"] = json!({ "=key": "本番", "Name": "=A1,\"x\"" });
    tagged["stale_reason"] = json!("access denied");
    let first = Reply::json(&json!({ "items": [tagged], "next_cursor": ID }));
    let limited = Reply::problem(429, "rate-limited", "Too many requests.").header("retry-after", "0");
    let mut stale = summary(2);
    stale["is_stale"] = json!(true);
    server.on("GET", "/inventory/summary", [Reply::json(&stale)]);
    server.on("GET", "/inventory/assets", [first.clone(), limited, items(&[asset("second")])]);
    let plumb = Plumb::signed_in(&server).await;

    let whole = plumb.run(&["inventory", "list", "--csv", "--region", "eu"]).await;

    let lines: Vec<&str> = whole.stdout.split_terminator("\r\n").collect();
    assert_eq!((whole.code, lines.len()), (0, 3), "{whole:?}");
    assert!(
        lines[0].starts_with("\u{feff}id,asset_id,name,") && lines[0].ends_with(",stale_reason"),
        "{whole:?}"
    );
    for cell in [r#","'=A1,""x""","#, r#","{""=key"":""本番"","#, r#","access denied""#] {
        assert!(lines[1].contains(cell), "{cell}: {whole:?}");
    }
    assert!(lines[2].contains("second") && whole.stderr.contains("the inventory is stale"), "{whole:?}");
    assert_eq!(server.asked("GET", "/inventory/assets")[2].query, format!("region=eu&limit=200&cursor={ID}"));

    server.on("GET", "/inventory/assets", [first, Reply::problem(500, "internal", "")]);
    let partial = plumb.run(&["inventory", "list", "--csv"]).await;
    assert!(partial.code == 1 && partial.stderr.contains("incomplete (rows written: 1)"), "{partial:?}");
    assert_eq!(plumb.run(&["--json", "inventory", "list", "--csv"]).await.code, 2);
}

#[tokio::test]
async fn import_blocks_prints_only_hcl_and_refuses_an_unclear_or_too_large_selection() {
    let server = FakeServer::start().await;
    let found = ["arn:aws:s3:::logs", "arn:aws:s3:::old-logs", "arn:aws:sqs:eu-west-1:123456789012:logs"];
    server.on("GET", "/inventory/assets", [items(&found.map(asset))]);
    server.on("GET", "/inventory/summary", [Reply::json(&summary(3)), Reply::json(&summary(1_001))]);
    server.on("POST", "/inventory/import-blocks", [Reply::json(&blocks())]);
    let plumb = Plumb::signed_in(&server).await;

    for (arguments, code, note) in [
        (&["--region", "eu"][..], 0, "Skipped arn:aws:x:::y: unsupported type"),
        (&["arn:aws:s3:::logs", "old-logs"], 0, "1 written, 1 skipped"),
        (&[], 2, "1001 assets are selected, but the limit is 1000; filter"),
        (&["logs"], 1, "2 assets match"),
        (&["ogs"], 1, "is not in the inventory"),
        (&["logs", "--region", "eu"], 2, "cannot be used with"),
    ] {
        let done = plumb.run(&[&["inventory", "import-blocks"][..], arguments].concat()).await;

        assert_eq!((done.code, done.stdout.as_str()), (code, if code == 0 { HCL } else { "" }), "{done:?}");
        assert!(done.stderr.contains(note), "{done:?}");
    }
    assert_eq!(server.asked("GET", "/inventory/assets")[0].query, "iac_status=unmanaged&region=eu&limit=200");
    let requests = server.asked("POST", "/inventory/import-blocks");
    let selected: Vec<_> = requests.iter().map(|asked| asked.body["ids"].as_array().unwrap().len()).collect();
    assert_eq!(selected, [3, 2]);
}

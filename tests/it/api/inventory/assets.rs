//! Classes, percentages, filters, paging and `import` blocks.

use super::*;
use crate::api::inventory_rows::ignore_rule;

const FINDINGS: &str = "
    WITH report AS (
        INSERT INTO drift_reports (workspace_id, business_unit_id, modified, deleted) VALUES ($1, $2, 1, 1)
        ON CONFLICT DO NOTHING
    )
    INSERT INTO drift_findings (workspace_id, business_unit_id, address, type, provider, drift_type, planned_action, attributes)
    SELECT $1, $2, 'aws_sqs_queue.' || name, 'aws_sqs_queue', 'aws', drift_type, action, attributes::text[]
    FROM (VALUES ('edited', 'modified', 'update', '{delay_seconds}'), ('gone', 'deleted', 'create', '{}'))
        AS findings (name, drift_type, action, attributes)";

#[tokio::test]
async fn every_class_is_counted_filtered_and_paged_within_its_unit() {
    let mut estate = Estate::start().await;
    let (net, unit) = (estate.backend.workspace, estate.backend.unit);
    estate.apply(net, 1, &["jobs", "edited", "gone", "untagged", "removed"]).await;
    estate.ok("PUT", "integrations/inventory", json!({ "interval_minutes": 0 })).await;
    estate.settle().await;
    let summary = estate.summary("").await;
    assert_eq!((&summary["total"], &summary["unscanned_scopes"]), (&json!(5), &json!(2)), "{summary}");
    assert!(
        summary["codification_pct"].is_null() && summary["listed_codification_pct"].is_null(),
        "{summary}"
    );

    estate.apply(net, 2, &["jobs", "edited", "gone", "untagged"]).await;
    estate.backend.plane.db().conn().await.unwrap().execute(FINDINGS, &[&net, &unit]).await.unwrap();
    estate.ok("POST", "inventory/ignore-rules", ignore_rule("temporary")).await;
    estate.cloud = vec![
        // Being in a state wins over an ignore rule.
        queue("jobs", &[("temporary", "no"), ("team", "red")]),
        queue("edited", &[]),
        queue("removed", &[]),
        queue("scratch", &[("temporary", "yes")]),
        queue("stacked", &[("aws:cloudformation:stack-name", "legacy")]),
        queue("manual", &[("team", "blue"), ("Name", "Hand\0Made")]),
        queue_elsewhere("remote"),
    ];
    estate.ok("DELETE", "integrations/inventory", None).await;
    estate.settle().await;
    assert_eq!(
        estate.classes().await,
        "edited=drifted gone=ghost jobs=codified manual=unmanaged remote=unmanaged removed=undetermined \
         scratch=ignored stacked=service_managed untagged=codified"
    );
    let summary = estate.summary("").await;
    let expected = json!({
        "total": 9,
        "counts": { "codified": 2, "drifted": 1, "ghost": 1, "unmanaged": 2, "service_managed": 1, "ignored": 1,
                    "undetermined": 1 },
        // 4 of 7, and 2 of the 5 that are listed.
        "codification_pct": 57, "listed_codification_pct": 40,
        "sources": ["tagging_api"], "is_stale": false, "is_classifying": false, "unscanned_scopes": 0,
    });
    for (field, value) in expected.as_object().unwrap() {
        assert_eq!(&summary[field], value, "{field}");
    }
    let by_type = estate.ok("GET", "inventory/breakdown", None).await;
    let queues = json!({ "value": summary["facets"]["asset_types"][0], "total": 9, "counts": expected["counts"],
                         "codification_pct": 57 });
    assert_eq!(by_type["items"], json!([queues]));
    let by_account = estate.ok("GET", "inventory/breakdown?by=account_id", None).await;
    assert_eq!(json!([by_account["items"][0]["total"], by_account["items"][1]["total"]]), json!([8, 1]));
    let assets = estate.assets("").await;
    let (edited, kind) = (&assets["edited"], text(&assets["jobs"]["asset_type"]));
    assert_eq!([&edited["workspace_name"], &edited["address"]], ["net", "aws_sqs_queue.edited"]);
    assert_eq!([&edited["drift_summary"], &edited["source"]], ["delay_seconds", "tagging_api"]);
    assert!(assets["untagged"]["source"].is_null() && assets["untagged"]["last_seen"].is_null());
    assert_eq!(assets["manual"]["tags"]["Name"], "Hand\u{fffd}Made");
    let facets = json!({ "providers": ["aws"], "regions": ["us-east-1"], "accounts": [ACCOUNT, OTHER_ACCOUNT],
                         "asset_types": [kind] });
    assert_eq!(estate.summary("iac_status=ghost").await["facets"], facets);

    assert_filters(&estate, kind).await;
    assert_pages(&estate).await;

    let other = estate.backend.plane.unit("other").await;
    estate.backend.token = estate.backend.plane.member(other, Role::Admin).await;
    for list in ["assets".into(), format!("assets?workspace_id={net}"), "scans".into(), "ignore-rules".into()]
    {
        assert_eq!(estate.ok("GET", &format!("inventory/{list}"), None).await["items"], json!([]), "{list}");
    }
    let summary = estate.summary("").await;
    assert_eq!((&summary["total"], &summary["facets"]["accounts"]), (&json!(0), &json!([])));
    assert_eq!(estate.ok("POST", "inventory/ignore-rules/dry-run", ignore_rule("team")).await["matched"], 0);
    let scan = estate.call("POST", "inventory/scans", json!({ "account_id": ACCOUNT })).await;
    assert_eq!(scan.0, StatusCode::NOT_FOUND);
}

async fn assert_filters(estate: &Estate, kind: &str) {
    for (query, expected) in [
        (&*format!("provider=aws&region=us-east-1&asset_type={kind}&iac_status=unmanaged"), "manual remote"),
        (&*format!("account_id={OTHER_ACCOUNT}"), "remote"),
        (&*format!("workspace_id={}", estate.backend.workspace), "edited gone jobs untagged"),
        ("tag=team", "jobs manual"),
        ("tag=team%3Dblue", "manual"),
        ("search=HAND", "manual"),
        ("search=queue.go", "gone"),
        ("search=:scr", "scratch"),
        ("search=%25", ""),
        ("search=j_bs", ""),
        ("provider=gcp", ""),
        ("region=eu-west-1", ""),
        ("asset_type=ec2:instance", ""),
    ] {
        let names: Vec<String> = estate.assets(query).await.into_keys().collect();
        assert_eq!(names.join(" "), expected, "{query}");
        assert_eq!(estate.summary(query).await["total"], names.len(), "{query}");
    }
    for bad in ["assets?search=%00", "summary?tag=%00", "assets?iac_status=lost"] {
        let (status, problem) = estate.call("GET", &format!("inventory/{bad}"), None).await;
        assert!(status.is_client_error(), "{bad}: {problem}");
    }
}

async fn assert_pages(estate: &Estate) {
    let (mut paged, mut cursor) = (Vec::new(), String::new());
    loop {
        let page = estate.ok("GET", &format!("inventory/assets?limit=4{cursor}"), None).await;
        let items = page["items"].as_array().unwrap();
        assert!(items.len() <= 4);
        paged.extend_from_slice(items);
        let Some(next) = page["next_cursor"].as_str() else { break };
        cursor = format!("&cursor={next}");
    }
    assert_eq!(json!(paged), estate.ok("GET", "inventory/assets", None).await["items"]);
}

#[tokio::test]
async fn import_blocks_are_generated_only_for_assets_that_nothing_manages() {
    let mut estate = Estate::start().await;
    estate.apply(estate.backend.workspace, 1, &["jobs"]).await;
    estate.cloud = vec![
        queue("jobs", &[]),
        queue("manual", &[("Name", "jobs")]),
        queue("stacked", &[("aws:cloudformation:stack-name", "legacy")]),
        ListedAsset { id: format!("arn:aws:novel:us-east-1:{ACCOUNT}:unknown"), ..ListedAsset::default() },
    ];
    estate.settle().await;
    let mut ids: Vec<Value> =
        estate.assets("").await.into_values().map(|asset| asset["id"].clone()).collect();

    let blocks = estate.ok("POST", "inventory/import-blocks", json!({ "ids": ids })).await;

    let [import] = &blocks["imports"].as_array().unwrap()[..] else { panic!("one block, not {blocks}") };
    let (address, url) =
        (text(&import["address"]), format!("https://sqs.us-east-1.amazonaws.com/{ACCOUNT}/manual"));
    assert!(address.starts_with("aws_sqs_queue.") && address != "aws_sqs_queue.jobs", "{address}");
    assert_eq!(import["import_id"], url);
    assert!(text(&blocks["hcl"]).contains(address) && text(&blocks["hcl"]).contains(&url), "{blocks}");
    assert_eq!(blocks["skipped"].as_array().unwrap().len(), 3, "{blocks}");
    for reason in ["already managed by workspace net", "CloudFormation"] {
        assert!(blocks["skipped"].to_string().contains(reason), "{blocks}");
    }
    ids.push(json!(uuid::Uuid::now_v7()));
    for (ids, expected) in [(ids, StatusCode::NOT_FOUND), (Vec::new(), StatusCode::UNPROCESSABLE_ENTITY)] {
        assert_eq!(estate.call("POST", "inventory/import-blocks", json!({ "ids": ids })).await.0, expected);
    }
}

//! Verification in pages, and the cost of a filtered list.

use std::time::Duration;

use plumbline_core::platform::access::Scope;
use plumbline_core::platform::audit::service;
use plumbline_core::platform::audit::{AuditError, Verification};
use plumbline_core::platform::db::Query as _;
use plumbline_runtime::Function;
use plumbline_test_support::plane::TestPlane;
use plumbline_test_support::store::audit::auditor;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::{Value, json};

use super::audit::{checkpoint, record, tamper, verify};

/// `#` is a sequence number.
const TAMPERINGS: [&str; 14] = [
    "UPDATE audit_entries SET canonical = 'x' WHERE sequence = #",
    "UPDATE audit_entries SET action = 'x' WHERE sequence = #",
    "UPDATE audit_entries SET hash = sha256('x') WHERE sequence = #",
    "UPDATE audit_entries SET previous_hash = sha256('y') WHERE sequence = #",
    "DELETE FROM audit_entries WHERE sequence IN (#, # + 1)",
    "DELETE FROM audit_entries WHERE sequence >= #",
    "DELETE FROM audit_heads WHERE chain_id = (SELECT chain_id FROM audit_heads ORDER BY 1 OFFSET # % 2 LIMIT 1)",
    "UPDATE audit_checkpoints SET body = 'x' WHERE sequence = #",
    "UPDATE audit_checkpoints SET hash = sha256('x') WHERE sequence = #",
    "UPDATE audit_checkpoints SET signature = 'x' WHERE sequence = #",
    "UPDATE audit_checkpoints SET key_id = 'x' WHERE sequence >= #",
    "DELETE FROM audit_checkpoints WHERE sequence = #",
    "DELETE FROM audit_checkpoints WHERE sequence >= #",
    // Drops the chains, which only the heads of the previous checkpoint reveal.
    r"UPDATE audit_checkpoints SET (body, hash) = (SELECT forged, sha256(forged) FROM
          convert_to(regexp_replace(convert_from(body, 'UTF8'), '\[.*\]', '[]'), 'UTF8') forged) WHERE sequence = #",
];

/// Two chains of five entries, and five checkpoints. Returns the scope of the second chain.
async fn fill(plane: &TestPlane) -> Scope {
    let unit = plane.unit("blue").await;
    for n in 0..5 {
        record(plane, None, n).await;
        record(plane, Some(unit), n).await;
        assert!(checkpoint(plane).await);
    }
    Scope::One(unit)
}

/// Follows the cursors and collects the failures, as a client does.
async fn in_pages(plane: &TestPlane, scope: Scope, limit: Option<i64>) -> Verification {
    let (api, ctx) = (plane.as_function(Function::Api), auditor(scope));
    let (mut broken, mut faults, mut entries) = (Vec::new(), Vec::new(), 0);
    let mut cursor: Option<String> = None;
    loop {
        let page = service::verify(&api, &ctx, cursor.as_deref(), limit).await.unwrap();
        let mut found = page.found;
        assert!(limit.is_none_or(|limit| found.entries - entries <= limit));
        entries = found.entries;
        broken.append(&mut found.broken);
        if let Some(checkpoint) = &mut found.checkpoint {
            faults.append(&mut checkpoint.faults);
            checkpoint.faults.clone_from(&faults);
        }
        cursor = page.next_cursor;
        if cursor.is_none() {
            return Verification { broken, ..found };
        }
        assert!(limit.is_some(), "a request without a limit verifies the whole log");
        assert!(!found.ok && found.checkpoint.is_none_or(|it| !it.ok), "a partial result is never ok");
    }
}

#[tokio::test]
async fn pages_of_any_size_find_what_one_request_finds() {
    let plane = TestPlane::start().await;
    let unit = fill(&plane).await;
    assert!(in_pages(&plane, Scope::All, Some(1)).await.ok);
    let conn = plane.db().conn().await.unwrap();
    let tables = ["audit_entries", "audit_heads", "audit_checkpoints"];
    conn.batch(&tables.map(|it| format!("CREATE TABLE saved_{it} AS TABLE {it}")).join(";")).await.unwrap();
    let reset = tables.map(|it| format!("DELETE FROM {it}; INSERT INTO {it} TABLE saved_{it}")).join(";");

    for (seed, first) in (0..42_u64).zip(TAMPERINGS.into_iter().cycle()) {
        let mut random = StdRng::seed_from_u64(seed);
        let mut changes = vec![first];
        if random.random_bool(0.5) {
            changes.push(TAMPERINGS[random.random_range(0..TAMPERINGS.len())]);
        }
        tamper(&conn, &reset).await;
        for change in changes {
            tamper(&conn, &change.replace('#', &random.random_range(1..=5_i64).to_string())).await;
        }
        assert!(!verify(&plane).await.ok, "seed {seed}");
        let scope = if random.random_bool(0.7) { Scope::All } else { unit };
        let whole = in_pages(&plane, scope, None).await;
        // A limit of 1 puts a boundary at every place.
        for limit in [1, random.random_range(2..9_i64)] {
            let paged = in_pages(&plane, scope, Some(limit)).await;
            assert_eq!(json!(paged), json!(whole), "seed {seed}, limit {limit}");
        }
    }
}

#[tokio::test]
async fn a_cursor_that_is_modified_expired_or_of_another_scope_is_refused() {
    let plane = TestPlane::start().await;
    let unit = fill(&plane).await;
    let api = plane.as_function(Function::Api);
    let cursor = service::verify(&api, &auditor(unit), None, Some(2)).await.unwrap().next_cursor.unwrap();
    let is_refused = async |scope: Scope, cursor: &str| {
        let page = service::verify(&api, &auditor(scope), Some(cursor), None).await;
        matches!(page, Err(AuditError::Invalid { field: "cursor", .. }))
    };
    assert!(!is_refused(unit, &cursor).await);
    // Three leading spaces: the JSON stays valid.
    assert!(is_refused(unit, &format!("ICAg{cursor}")).await);
    assert!(is_refused(Scope::All, &cursor).await);
    plane.advance(Duration::from_secs(25 * 3600)).await;
    assert!(is_refused(unit, &cursor).await);
}

/// The filters of `audit_page`, in the order of its parameters: a value that is common, and one that is absent.
const FILTERS: [(&str, &str, &str); 6] = [
    ("workspace_id", "md5('true')::uuid", "md5('x')::uuid"),
    ("run_id", "NULL", "md5('x')::uuid"),
    ("user_id", "md5('true')::uuid", "md5('x')::uuid"),
    ("action", "'true'", "'x'"),
    ("resource_type", "'true'", "'x'"),
    ("resource_id", "'true'", "'x'"),
];

#[tokio::test]
async fn every_combination_of_filters_finds_old_entries_without_reading_the_history() {
    let plane = TestPlane::start().await;
    record(&plane, None, 1).await;
    let conn = plane.db().conn().await.unwrap();
    // Each common value is in a fifth of the entries, but only the oldest have several. The newest are all excluded.
    let grow = "
        INSERT INTO audit_entries SELECT chain_id, n, previous_hash, hash, canonical, NULL, md5((bits & 1 > 0)::text)::uuid,
            (bits & 2 > 0)::text, (bits & 4 > 0)::text, (bits & 8 > 0)::text, md5((bits & 16 > 0)::text)::uuid, chain_id,
            details, created_at + n * interval '1 second'
        FROM audit_entries, generate_series(2, 9000) n,
            LATERAL (SELECT CASE WHEN n < 64 THEN n WHEN n < 6000 THEN 1 << (n % 5) ELSE 0 END) chosen (bits);
        ANALYZE audit_entries";
    tamper(&conn, grow).await;
    let absent = (0..6).map(|place| std::array::from_fn(|n| if n == place { FILTERS[n].2 } else { "NULL" }));
    let common = (0..64)
        .filter(|set| set & 2 == 0)
        .map(|set| std::array::from_fn(|n| if (set >> n) & 1 == 1 { FILTERS[n].1 } else { "NULL" }));
    let cases: Vec<[&str; 6]> = absent.chain(common).collect();
    for (chain, excluded, since, until) in [
        ("NULL", "{}", "-infinity", "infinity"),
        ("'00000000-0000-0000-0000-000000000000'", "{false}", "-infinity", "infinity"),
        ("NULL", "{true}", "-infinity", "infinity"),
        ("NULL", "{}", "9000-01-01", "infinity"),
        ("NULL", "{}", "-infinity", "2000-01-01"),
    ] {
        for values in &cases {
            let page = format!(
                "SELECT sequence FROM audit_page(5, {chain}, {}, '{excluded}', '{since}', '{until}', NULL, NULL)",
                values.join(",")
            );
            let conditions = FILTERS
                .iter()
                .zip(values)
                .map(|(it, value)| format!("({} = {value} OR {value} IS NULL)", it.0));
            let compare = format!(
                "SELECT ARRAY({page}), ARRAY(SELECT sequence FROM audit_entries WHERE {} AND action <> ALL ('{excluded}')
                     AND created_at BETWEEN '{since}' AND '{until}' ORDER BY sequence DESC LIMIT 5)",
                Vec::from_iter(conditions).join(" AND ")
            );
            let row = conn.query_one(&compare, &[]).await.unwrap();
            assert_eq!(row.get::<_, Vec<i64>>(0), row.get::<_, Vec<i64>>(1), "{page}");
            let explain = format!("EXPLAIN (ANALYZE, BUFFERS, FORMAT JSON) {page}");
            let plans: Value = conn.query_one(&explain, &[]).await.unwrap().get(0);
            let blocks = |name: &str| plans[0]["Plan"][name].as_i64().unwrap();
            let limit = if plans[0]["Plan"]["Actual Rows"].as_f64() == Some(0.0) { 50 } else { 80 };
            assert!(blocks("Shared Hit Blocks") + blocks("Shared Read Blocks") < limit, "{page}: {plans}");
        }
    }
}

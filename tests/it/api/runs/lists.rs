//! Lists of runs: the names that they show, and their filters.

use super::*;

async fn listed(world: &WorkspaceFixture, query: &str) -> Vec<String> {
    let (status, page) = world.get(&format!("runs?{query}")).await;
    assert_eq!(status, StatusCode::OK, "{query}: {page}");
    page["items"].as_array().unwrap().iter().map(|run| run["id"].as_str().unwrap().to_owned()).collect()
}

#[tokio::test]
async fn every_response_names_the_workspace_and_the_users() {
    let world = WorkspaceFixture::new().await;
    let (_, me) = world.get("me").await;
    let (_, created) =
        world.post("runs", json!({ "workspace_id": world.workspace, "command": "apply" })).await;
    let id = created["id"].as_str().unwrap();
    FakeExecutor::start(&world.plane).await.plan(ADDS_ONE).await;
    let (_, approved) = world.post(&format!("approvals/{id}/approve"), json!({})).await;
    let (_, page) = world.get("runs").await;

    for run in [&created, &approved, &page["items"][0], &world.run(id).await] {
        let workspace =
            ["workspace_name", "workspace_environment", "workspace_kind"].map(|field| &run[field]);
        assert_eq!(json!(workspace), json!(["net", "dev", "terraform"]), "{run}");
        assert_eq!(run["triggered_by_name"], me["email"], "{run}");
    }
    assert_eq!((&created["approved_by_name"], &approved["approved_by_name"]), (&Value::Null, &me["email"]));
    assert!(page["items"][0].get("actions").is_none(), "{page}");

    let conn = world.plane.db().conn().await.unwrap();
    conn.execute("UPDATE users SET display_name = 'Example Admin'", &[]).await.unwrap();
    assert_eq!(world.run(id).await["triggered_by_name"], "Example Admin");
    let (_, standing) = world.get(&format!("runs/{id}/approvals")).await;
    assert_eq!(standing["approvals"][0]["user_name"], "Example Admin", "{standing}");
}

#[tokio::test]
async fn runs_and_approvals_of_a_deleted_user_are_still_listed() {
    let world = WorkspaceFixture::new().await;
    let id = world.planned().await;
    world.post(&format!("approvals/{id}/approve"), json!({})).await;
    let gone = uuid::Uuid::now_v7();
    let conn = world.plane.db().conn().await.unwrap();
    conn.execute("UPDATE runs SET triggered_by = $1, approved_by = $1", &[&gone]).await.unwrap();
    conn.execute("UPDATE run_approvals SET user_id = $1", &[&gone]).await.unwrap();

    let (_, page) = world.get("runs").await;
    let run = &page["items"][0];
    assert_eq!(
        json!([run["id"], run["triggered_by_name"], run["approved_by_name"]]),
        json!([id, null, null])
    );
    let (_, standing) = world.get(&format!("runs/{id}/approvals")).await;
    assert_eq!(standing["approvals"][0]["user_name"], "Deleted user", "{standing}");
}

#[tokio::test]
async fn a_commit_subject_is_optional_and_stored_as_one_short_line() {
    let world = WorkspaceFixture::new().await;
    let without = world.planned().await;
    let with = world.trigger("plan").await;
    let subject = format!("Add\u{1b} {}\nBody", "a".repeat(300));
    let report = json!({ "status": "succeeded", "commit": "c".repeat(40), "commit_subject": subject });
    assert_eq!(FakeExecutor::start(&world.plane).await.step(1, report).await.0, StatusCode::NO_CONTENT);

    assert_eq!(world.run(&without).await["commit_subject"], Value::Null);
    assert_eq!(world.run(&with).await["commit_subject"], format!("Add {}", "a".repeat(196)));
}

#[tokio::test]
async fn runs_are_filtered_by_statuses_trigger_and_user() {
    let world = WorkspaceFixture::new().await;
    let awaiting = world.planned().await;
    let cancelled = world.trigger("plan").await;
    world.post(&format!("runs/{cancelled}/cancel"), json!({})).await;
    let operator = world.plane.user(Role::Operator).await;
    let (_, run) =
        post(&world.plane, &operator, &format!("/api/v1/runs/{cancelled}/repeat"), json!({})).await;
    let (repeated, user) = (run["id"].as_str().unwrap(), run["triggered_by"].as_str().unwrap());

    assert_eq!(listed(&world, "status=cancelled").await, [cancelled.as_str()]);
    assert_eq!(listed(&world, "status=awaiting_approval,pending").await, [repeated, awaiting.as_str()]);
    assert_eq!(listed(&world, "trigger=repetition").await, [repeated]);
    assert_eq!(listed(&world, &format!("triggered_by={user}")).await, [repeated]);
    assert_eq!(listed(&world, "status=awaiting_approval%2Cpending&trigger=user").await, [awaiting.as_str()]);
    assert!(listed(&world, &format!("pull_request_id={}", uuid::Uuid::now_v7())).await.is_empty());
    for query in ["status=pending,done", "status=pending,", "status=", "trigger=cron", "triggered_by=me"] {
        assert_eq!(world.get(&format!("runs?{query}")).await.0, StatusCode::UNPROCESSABLE_ENTITY, "{query}");
    }
}

#[tokio::test]
async fn runs_are_found_by_words_commit_environment_and_time() {
    const DESCRIBE: &str = "
        UPDATE runs SET message = 'Resize the orders-db', commit_subject = 'Add read replicas', branch = 'feature/cache',
            commit_sha = '12e4ab' || repeat('c', 34), created_at = '2020-02-02T12:00:00Z'";
    let world = WorkspaceFixture::new().await;
    let old = world.trigger("plan").await;
    world.plane.db().conn().await.unwrap().execute(DESCRIBE, &[]).await.unwrap();
    let new = world.trigger("plan").await;
    let (old, new) = (old.as_str(), new.as_str());

    for query in
        ["q=RESIZE", "q=db+replica", "q=cache", "q=feature/cac", "q=12e4abc", "to=2020-02-03T00:00:00Z"]
    {
        assert_eq!(listed(&world, query).await, [old], "{query}");
    }
    for query in
        ["q=resize+other", "q=%25", "q=%27%3A*%7C!%5C", "environment=prod", "to=2020-02-02T12:00:00Z"]
    {
        assert!(listed(&world, query).await.is_empty(), "{query}");
    }
    assert_eq!(listed(&world, "q=&environment=dev&from=2020-02-02T12:00:00Z").await, [new, old]);
    assert_eq!(listed(&world, "from=2020-02-03T00:00:00Z").await, [new]);
    for query in ["from=yesterday".to_owned(), format!("q={}", "a".repeat(201))] {
        assert_eq!(world.get(&format!("runs?{query}")).await.0, StatusCode::UNPROCESSABLE_ENTITY, "{query}");
    }

    world.plane.db().conn().await.unwrap().execute(DESCRIBE, &[]).await.unwrap();
    assert_eq!(world.get("runs?q=resize&limit=1").await.1["next_cursor"], new);
    assert_eq!(listed(&world, &format!("q=resize&cursor={new}")).await, [old]);
}

#[tokio::test]
async fn pages_of_a_long_history_have_every_matching_run_once_and_in_order() {
    // A run every 10 days, for more years than a text search reads in steps.
    const HISTORY: &str = "
        INSERT INTO runs (id, business_unit_id, workspace_id, branch, command, status, trigger_source, message, created_at, completed_at)
        SELECT rpad(lpad(to_hex(extract(epoch FROM at)::bigint * 1000), 12, '0'), 32, '0')::uuid, w.business_unit_id, w.id, 'main',
            (ARRAY['plan', 'drift'])[1 + n % 2], (ARRAY['planned', 'failed', 'cancelled'])[1 + n % 3],
            CASE WHEN n % 5 = 0 THEN 'schedule' ELSE 'user' END,
            concat(CASE WHEN n % 7 = 0 THEN 'weekly ' END, CASE WHEN n <= 20 THEN 'ancient' END), at, at
        FROM workspaces w, generate_series(1, 120) n,
            LATERAL (SELECT timestamptz '2020-01-01Z' + n * interval '10 days') created (at)
        WHERE (w.environment = 'dev') = (n % 11 < 8)";
    let world = WorkspaceFixture::new().await;
    world.add_workspace(json!({ "environment": "staging" })).await;
    world.run_sql(HISTORY).await;
    let workspace = format!("workspace_id={}", world.workspace);
    let user = uuid::Uuid::now_v7();
    world
        .run_sql(&format!("UPDATE runs SET triggered_by = '{user}' WHERE extract(day FROM created_at) < 20"))
        .await;
    let user = format!("triggered_by={user}");
    // For each filter, its values with their meanings in SQL.
    let filters: [&[(&str, &str)]; 9] = [
        &[("status=failed", "status = 'failed'"), ("status=failed,planned", "status <> 'cancelled'")],
        &[("command=plan", "command = 'plan'"), ("command=destroy", "false")],
        &[("trigger=schedule", "trigger_source = 'schedule'"), ("trigger=user", "trigger_source = 'user'")],
        &[(user.as_str(), "triggered_by IS NOT NULL")],
        &[(workspace.as_str(), "environment = 'dev'")],
        &[("environment=dev", "environment = 'dev'"), ("environment=staging", "environment = 'staging'")],
        &[
            ("from=2020-03-01T00:00:00Z", "created_at >= '2020-03-01Z'"),
            ("from=2022-06-01T00:00:00Z", "created_at >= '2022-06-01Z'"),
        ],
        &[("to=2022-12-16T00:00:00Z", "created_at < '2022-12-16Z'")],
        &[("q=week", "message LIKE 'weekly%'"), ("q=ancient", "message LIKE '%ancient'"), ("q=main", "true")],
    ];
    let mut seed = 1_usize;
    let mut below = |bound: usize| {
        seed = seed * 48_271 % 2_147_483_647;
        seed % bound
    };
    let mut cases: Vec<Vec<(&str, &str)>> = filters.concat().into_iter().map(|value| vec![value]).collect();
    for _ in 0..60 {
        cases
            .push(filters.iter().filter_map(|values| values.get(below(values.len() + 3)).copied()).collect());
    }

    for case in cases {
        let (filter, condition): (Vec<&str>, Vec<&str>) =
            case.into_iter().chain([("limit=4", "true")]).unzip();
        let (filter, condition) = (filter.join("&"), condition.join(" AND "));
        let (mut found, mut cursor) = (Vec::<String>::new(), String::new());
        loop {
            let page = listed(&world, &format!("{filter}{cursor}")).await;
            let Some(last) = page.last() else { break };
            cursor = format!("&cursor={last}");
            assert_eq!(found.len() % 4, 0, "{filter}: only the last page is short");
            found.extend(page);
        }
        let sql = format!("SELECT id::text FROM runs JOIN (SELECT id AS workspace_id, environment FROM workspaces) w USING (workspace_id)
             WHERE {condition} ORDER BY created_at DESC");
        let rows = world.plane.db().conn().await.unwrap().query(&sql, &[]).await.unwrap();
        assert_eq!(found, Vec::from_iter(rows.iter().map(|row| row.get::<_, String>(0))), "{filter}");
    }
}

#[tokio::test]
async fn old_runs_of_many_workspaces_are_found_behind_the_runs_of_others() {
    const HISTORY: &str = "
        INSERT INTO workspaces (id, business_unit_id, name, environment, aws_account_id, region, repo_url, tf_working_dir)
        SELECT gen_random_uuid(), business_unit_id, 'w' || n, 'prod', 'global', 'global', repo_url, 'w' || n
        FROM workspaces, generate_series(1, 250) n;
        INSERT INTO runs (id, business_unit_id, workspace_id, branch, command, status, trigger_source, completed_at)
        SELECT lpad(n::text, 32, '0')::uuid, business_unit_id, id, 'main', 'plan', 'failed', 'user', now()
        FROM workspaces, generate_series(1, 300) n WHERE CASE WHEN n <= 3 THEN name = 'w' || n ELSE environment = 'dev' END";
    let world = WorkspaceFixture::new().await;
    let conn = world.plane.db().conn().await.unwrap();
    conn.batch(HISTORY).await.unwrap();
    let expected = [3, 2, 1].map(|n| uuid::Uuid::from_u128(n).to_string());

    assert_eq!(listed(&world, "environment=prod&status=failed&limit=4").await, expected);
    conn.batch("UPDATE runs SET status = 'cancelled'").await.unwrap();
    assert_eq!(listed(&world, "environment=prod&status=cancelled&limit=4").await, expected);
    assert!(listed(&world, "environment=prod&status=failed&limit=4").await.is_empty());

    conn.batch("DELETE FROM workspaces WHERE environment = 'prod'").await.unwrap();
    let left = conn.query("SELECT DISTINCT workspace_id FROM workspace_run_kinds", &[]).await.unwrap();
    assert_eq!(left.len(), 1);
}

#[tokio::test]
async fn workspaces_are_filtered_by_their_last_run() {
    let world = WorkspaceFixture::new().await;
    let found = async |word: &str| {
        let (_, page) = world.get(&format!("workspaces?last_run={word}")).await;
        page["items"].as_array().unwrap().len()
    };
    assert_eq!((found("none").await, found("pending").await), (1, 0));
    world.trigger("plan").await;
    let fail = "UPDATE runs SET status = 'failed', status_reason = 'gate_closed'";
    world.plane.db().conn().await.unwrap().execute(fail, &[]).await.unwrap();
    assert_eq!((found("none").await, found("failed").await, found("gate_closed").await), (0, 1, 1));
    world.trigger("plan").await;
    assert_eq!((found("pending").await, found("failed").await), (1, 0));
    let drift = "UPDATE runs SET command = 'drift', status = 'planned', has_changes = true";
    world.plane.db().conn().await.unwrap().execute(drift, &[]).await.unwrap();
    assert_eq!((found("drift_found").await, found("no_changes").await), (1, 0));
    assert_eq!(world.get("workspaces?last_run=blocked").await.0, StatusCode::UNPROCESSABLE_ENTITY);
}

//! Migrations that rewrite rows. Each test adds rows of the old form to a release's data, and migrates it.

use plumbline_core::platform::db::testing::{CLUSTER_URL_VARIABLE, TestDatabase};
use plumbline_core::platform::db::{MIGRATIONS, PgMode, Query as _};

use super::read_fixture;

/// Runs `old_rows` just before the migration `name`, and `query` after all migrations. Returns its rows, sorted.
async fn migrated(name: &str, old_rows: &str, query: &str) -> Vec<String> {
    let database = TestDatabase::create_empty(&std::env::var(CLUSTER_URL_VARIABLE).unwrap()).await.unwrap();
    let db = database.pool(1, PgMode::Direct).unwrap();
    let conn = db.conn().await.unwrap();
    conn.batch(&read_fixture("0.5.0", "database.sql")).await.unwrap();
    conn.batch("RESET ALL").await.unwrap();
    let last: i32 = conn.query_one("SELECT max(version) FROM schema_migrations", &[]).await.unwrap().get(0);
    for migration in MIGRATIONS.iter().filter(|migration| migration.version > last) {
        if migration.name == name {
            conn.batch(old_rows).await.unwrap();
        }
        conn.batch(migration.sql).await.unwrap();
    }
    let mut rows: Vec<String> = conn.query(query, &[]).await.unwrap().iter().map(|row| row.get(0)).collect();
    rows.sort();
    drop(conn);
    db.close();
    database.drop_now().await.unwrap();
    rows
}

#[tokio::test]
async fn tasks_and_executors_get_the_kind_that_the_payload_marked() {
    let old_rows = r#"
        INSERT INTO tasks (id, business_unit_id, class, kind, subject_id, payload, attempts_max, dedupe_key)
        SELECT gen_random_uuid(), (SELECT business_unit_id FROM runs LIMIT 1), 'short', kind, gen_random_uuid(), payload::jsonb,
               2, 'old:' || gen_random_uuid()
        FROM (VALUES ('repository_discover', '{"read": "module_tags", "is_poll": true}'),
                     ('workspace_branches', '{"read": "declarations"}'), ('workspace_branches', '{}'),
                     ('approval_carry_over', '{"auto_approve": true}'), ('infracost_test', '{"aws_prices": true}'),
                     ('inventory_keyless_scan', '{"self_test": true}')) AS old (kind, payload);
        INSERT INTO finished_tasks (id, business_unit_id, class, kind, subject_id, payload, priority, outcome, attempts,
                                    attempts_max, lease_token, dedupe_key, created_at)
        SELECT gen_random_uuid(), business_unit_id, class, kind, subject_id, payload, 0, 'dead', 2, 2, 2, dedupe_key, created_at
        FROM tasks WHERE dedupe_key LIKE 'old:%';
        CREATE VIEW old_tasks AS SELECT id, business_unit_id, kind, payload FROM tasks WHERE dedupe_key LIKE 'old:%'
            UNION ALL SELECT id, business_unit_id, kind, payload FROM finished_tasks WHERE dedupe_key LIKE 'old:%';
        INSERT INTO executors (id, business_unit_id, task_id, lease_token, kind, subject_id, launcher)
        SELECT id, business_unit_id, id, 1, kind, id, 'local' FROM old_tasks WHERE kind = 'inventory_keyless_scan'"#;
    let query = "
        SELECT concat_ws(' ', count(*), t.kind, t.payload, x.kind)
        FROM old_tasks t LEFT JOIN executors x ON x.task_id = t.id GROUP BY t.kind, t.payload, x.kind";

    assert_eq!(
        migrated("task_kinds", old_rows, query).await,
        [
            "2 auto_approve {}",
            "2 aws_prices {}",
            r#"2 module_sync {"is_poll": true}"#,
            "2 self_test {} self_test",
            "2 workspace_branches {}",
            "2 workspace_declarations {}",
        ]
    );
}

#[tokio::test]
async fn a_rule_with_a_window_keeps_its_limit() {
    let old_rows = "
        UPDATE auto_apply_rules SET time_window = '{}', max_changes = -1, window_max_changes = CASE name WHEN 'logs' THEN 7 END
        WHERE name <> 'labels'";
    let query = "SELECT concat_ws(' ', name, max_changes) FROM auto_apply_rules";

    assert_eq!(migrated("rule_max_changes", old_rows, query).await, ["labels 5", "logs 7", "releases"]);
}

#[tokio::test]
async fn a_schedule_approves_only_if_its_current_command_was_approved() {
    let old_rows = "UPDATE schedules SET approved_command = 'apply'";
    let query = "SELECT concat_ws(' ', command, auto_approve) FROM schedules";

    assert_eq!(migrated("schedule_auto_approve", old_rows, query).await, ["apply t", "drift f"]);
}

#[tokio::test]
async fn warnings_become_notices_unless_the_step_has_some() {
    let old_rows = r#"
        UPDATE run_steps SET summary = '{"warnings": ["typo", "typo", "Plumbline has no state for this workspace"]}',
            notices = CASE position WHEN 2 THEN '{"notices": [], "notices_omitted": 0}'::jsonb END
        WHERE position IN (1, 2) AND run_id = (SELECT id FROM runs WHERE status = 'applying')"#;
    let query = "
        SELECT concat_ws(' ', position, number, notice ->> 'code', notice ->> 'count', notice ->> 'summary')
        FROM run_steps, jsonb_array_elements(notices -> 'notices') WITH ORDINALITY AS listed (notice, number)
        WHERE summary -> 'warnings' ? 'typo'";

    assert_eq!(
        migrated("step_notices", old_rows, query).await,
        ["1 1 unadopted_state 1 Plumbline has no state for this workspace", "1 2 step_warning 2 typo"]
    );
}

#[tokio::test]
async fn the_errors_of_displaced_repositories_get_codes() {
    let old_rows = "
        UPDATE repositories SET last_error = CASE WHEN key LIKE '%/stack' THEN 'the repository has moved to a/c'
            WHEN key LIKE '%/labels' THEN 'another repository has taken the path a/b' ELSE 'the forge is unavailable' END";
    let query = "SELECT concat_ws(' ', right(last_error, 3), last_error_code) FROM repositories";

    assert_eq!(
        migrated("displaced_repositories", old_rows, query).await,
        ["a/b replaced", "a/c moved", "ble"]
    );
}

#[tokio::test]
async fn a_lost_apply_is_unknown_only_if_it_had_begun() {
    let old_rows = "UPDATE runs SET status_reason = 'lost' WHERE status <> 'planned'";
    let query = "SELECT DISTINCT status FROM runs WHERE is_apply_unknown";

    assert_eq!(migrated("lost_applies", old_rows, query).await, ["applied"]);
}

#[tokio::test]
async fn a_waiting_apply_gets_the_id_of_the_rule_that_approved_it() {
    let old_rows = r#"
        UPDATE runs SET automatic_approval = '{"kind": "auto_apply", "rule": "logs"}' WHERE status = 'applying'"#;
    let query = "
        SELECT concat_ws(' ', r.status, a.name)
        FROM runs r JOIN auto_apply_rules a ON a.id::text = r.automatic_approval ->> 'rule_id'";

    assert_eq!(migrated("approving_rule_ids", old_rows, query).await, ["applying logs"]);
}

#[tokio::test]
async fn of_replies_without_a_sync_version_only_the_last_to_each_user_stays() {
    let old_rows = "
        INSERT INTO pull_request_commands (business_unit_id, pull_request_id, comment_id, login, reply, sync_version)
        SELECT business_unit_id, pull_request_id, old.* FROM pull_request_commands,
            (VALUES (10, 'bob', 'first', 0), (11, 'bob', 'last', 0), (12, 'eve', 'new', 4), (13, 'eve', 'newer', 4)) AS old";
    let query = "SELECT reply FROM pull_request_commands WHERE reply IS NOT NULL";

    assert_eq!(migrated("outdated_replies", old_rows, query).await, ["last", "new", "newer"]);
}

#[tokio::test]
async fn a_run_that_was_superseded_for_its_base_gets_the_notice() {
    let old_rows = "
        UPDATE runs SET status_reason = 'superseded', error = CASE status WHEN 'applying'
            THEN 'the target branch has changed this workspace''s inputs since' ELSE 'a newer run replaced it' END";
    let query = r#"
        SELECT status FROM runs
        WHERE notices @> '[{"notices": [{"code": "outdated_base", "severity": "error"}], "notices_omitted": 0}]'"#;

    assert_eq!(migrated("outdated_base_notices", old_rows, query).await, ["applying"]);
}

#[tokio::test]
async fn other_hours_stay_only_with_a_window() {
    let old_rows =
        r#"UPDATE approval_rules SET other_hours = '[{"days": ["fri"], "from": "09:00", "to": "12:00"}]'"#;
    let query = "SELECT name FROM approval_rules WHERE other_hours <> '[]'";

    assert_eq!(migrated("hours_without_window", old_rows, query).await, ["nights"]);
}

//! What the SQL functions that define "applied" say about every kind of run.

use plumbline_core::platform::db::Query as _;
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

/// A pull request and an upload, both with the workspace's ID.
const SETUP: &str = "
    INSERT INTO repositories (id, business_unit_id, key, url) SELECT id, business_unit_id, 'key', 'url' FROM workspaces;
    INSERT INTO pull_requests (id, business_unit_id, repository_id, number) SELECT id, business_unit_id, id, 1 FROM workspaces;
    INSERT INTO source_uploads (id, business_unit_id, workspace_id) SELECT id, business_unit_id, id FROM workspaces";

/// Run N is created at minute 10 N, and ends three minutes later. `seen` and `ended` are minutes too.
const INSERT: &str = "
    WITH given AS (SELECT n, run, timestamptz '2026-01-01' AS zero, interval '1 minute' AS minute
                   FROM jsonb_array_elements($1) WITH ORDINALITY AS given (run, n)),
    workspace AS (UPDATE workspaces SET repo_url = coalesce($1 -> 4 ->> 'repo_url', 'url')),
    pull AS (UPDATE pull_requests SET status = $1 -> 4 ->> 'pull', base_branch = coalesce($1 -> 4 ->> 'base', 'main'))
    INSERT INTO runs (id, business_unit_id, workspace_id, command, status, trigger_source, branch, commit_sha, options,
                      pinned_variables, pull_request_id, upload_id, is_commit_pinned, commit_seen_at, created_at, started_at,
                      apply_begun_at, completed_at)
    SELECT lpad(n::text, 32, '0')::uuid, w.business_unit_id, w.id, coalesce(run ->> 'command', 'apply'),
        coalesce(run ->> 'status', 'applied'), coalesce(run ->> 'source', 'user'),
        CASE WHEN run ? 'upload' THEN '~upload' ELSE coalesce(run ->> 'branch', 'main') END,
        CASE WHEN NOT run ? 'upload' THEN coalesce(run ->> 'commit', 'c') END, coalesce(run -> 'options', '{}'),
        jsonb_build_array(jsonb_build_object('source', jsonb_build_object('scope', coalesce(run ->> 'variables', 'workspace')))),
        CASE WHEN run ? 'pull' THEN w.id END, CASE WHEN run ? 'upload' THEN w.id END,
        run ? 'seen', zero + (run ->> 'seen')::int * minute, zero + 10 * n * minute, zero + (10 * n + 1) * minute,
        CASE WHEN NOT run ? 'unbegun' THEN zero + (10 * n + 2) * minute END,
        CASE WHEN run ->> 'status' IS DISTINCT FROM 'applying' THEN zero + coalesce((run ->> 'ended')::int, 10 * n + 3) * minute END
    FROM given, workspaces w";

const ANSWERS: &str = "
    SELECT concat_ws(' ', CASE WHEN has_applied(r) THEN 'applied' END, CASE WHEN is_whole_apply(r) THEN 'whole' END,
                     CASE WHEN includes_change(r, change) THEN 'includes' END,
                     CASE WHEN r.id = (SELECT id FROM deployment_of(r.workspace_id)) THEN 'deployment' END),
        coalesce((SELECT deviation FROM deployment_deviation(r.workspace_id, 'infinity')), ''),
        (SELECT count(*) FROM deployment_deviation(r.workspace_id, r.started_at) WHERE run_id = r.id)
    FROM runs r, runs change WHERE r.id = lpad('5', 32, '0')::uuid AND change.id = lpad('4', 32, '0')::uuid";

const ALL: &str = "applied whole includes deployment";
const DEPLOYED: &str = "applied whole deployment";
const HOTFIX: &str = "other_branch";

/// A run, the predicates that hold for it, the deviation after it, and the deviation if it follows a hotfix.
#[rustfmt::skip]
fn kinds() -> Vec<(Value, &'static str, &'static str, &'static str)> {
    vec![
        (json!({}), ALL, "", ""),
        (json!({ "unbegun": true }), ALL, "", ""),
        (json!({ "options": { "replace": ["a.b"] } }), ALL, "", ""),
        (json!({ "ended": 32 }), "applied whole includes", "", HOTFIX),
        (json!({ "options": { "targets": ["a.b"] } }), "applied", "", HOTFIX),
        (json!({ "options": { "exclude": ["a.b"] } }), "applied", "", HOTFIX),
        (json!({ "options": { "invoke": "action.a.b" } }), "applied", "", HOTFIX),
        (json!({ "options": { "refresh_only": true } }), "applied", "", HOTFIX),
        (json!({ "status": "failed" }), "applied", "", HOTFIX),
        (json!({ "status": "failed", "unbegun": true, "variables": "run" }), "", "", HOTFIX),
        (json!({ "status": "planned", "unbegun": true }), "", "", HOTFIX),
        // Pull requests.
        (json!({ "pull": "open" }), "applied whole includes", "pull_request", "pull_request"),
        (json!({ "pull": "closed" }), "applied whole includes", "pull_request", "pull_request"),
        (json!({ "pull": "merged", "base": "other" }), "applied whole includes", "pull_request", "pull_request"),
        (json!({ "pull": "merged" }), "applied whole includes", "", ""),
        // Other code.
        (json!({ "branch": "fix" }), DEPLOYED, HOTFIX, HOTFIX),
        (json!({ "branch": "fix", "status": "failed" }), "applied", HOTFIX, HOTFIX),
        (json!({ "branch": "fix", "status": "applying" }), "applied", HOTFIX, HOTFIX),
        (json!({ "branch": "fix", "unbegun": true }), "applied whole", "", HOTFIX),
        (json!({ "upload": true, "unbegun": true }), "applied whole", "", HOTFIX),
        (json!({ "upload": true, "unbegun": true, "repo_url": "" }), DEPLOYED, "", ""),
        (json!({ "upload": true }), DEPLOYED, "upload", "upload"),
        (json!({ "upload": true, "repo_url": "", "variables": "run" }), DEPLOYED, "", ""),
        // One-off variables, whose values have been removed.
        (json!({ "variables": "run" }), ALL, "variables", "variables"),
        (json!({ "variables": "run", "options": { "targets": ["a.b"] } }), "applied", "variables", "variables"),
        (json!({ "variables": "run", "options": { "refresh_only": true } }), "applied", "variables", "variables"),
        (json!({ "variables": "run", "source": "instance" }), ALL, "", ""),
        // Commits of earlier runs.
        (json!({ "source": "repetition", "commit": "a", "seen": 11 }), DEPLOYED, "earlier_commit", "earlier_commit"),
        (json!({ "source": "repetition", "commit": "b", "seen": 21 }), DEPLOYED, "", ""),
        (json!({ "source": "repetition", "commit": "c", "seen": 39 }), ALL, "", ""),
        (json!({ "source": "promotion", "commit": "d", "seen": 45 }), ALL, "", ""),
        (json!({ "source": "promotion", "commit": "z", "seen": 5 }), DEPLOYED, "earlier_commit", "earlier_commit"),
        (json!({ "source": "drift_repair", "commit": "b", "seen": 21 }), "applied whole", "", ""),
        (json!({ "source": "drift_repair", "commit": "a", "seen": 11 }), "applied whole", "earlier_commit", "earlier_commit"),
        // Destroys.
        (json!({ "command": "destroy" }), DEPLOYED, "destroyed", "destroyed"),
        (json!({ "command": "destroy", "options": { "targets": ["a.b"] } }), "applied", "destroyed", "destroyed"),
    ]
}

#[tokio::test]
async fn every_kind_of_run_counts_as_applied_only_for_what_it_did() {
    let world = WorkspaceFixture::new().await;
    world.run_sql(SETUP).await;
    let conn = world.plane.db().conn().await.unwrap();
    for (run, predicates, deviation, after_hotfix) in kinds() {
        for (branch, deviation) in [("main", deviation), ("hotfix", after_hotfix)] {
            let change = json!({ "source": "push", "status": "failed", "unbegun": true });
            let history = json!([{ "commit": "a" }, { "commit": "b" }, { "commit": "b", "branch": branch }, change, run]);
            conn.execute("DELETE FROM runs", &[]).await.unwrap();
            conn.execute(INSERT, &[&history]).await.unwrap();

            let row = conn.query_one(ANSWERS, &[]).await.unwrap();
            let answers: (&str, &str, i64) = (row.get(0), row.get(1), row.get(2));
            assert_eq!(answers, (predicates, deviation, 0), "{run} after {branch}");
        }
    }
}

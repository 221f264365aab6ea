//! The API of runs, gates and approvals, and the executor protocol.

mod callback;

mod api {
    mod apply_times;
    mod auto_apply;
    mod gates;
    mod granted_runs;
    mod pending_approvals;
    mod pooled_runs;
    mod promotions;
    mod run_comments;
    mod runs;
    mod workspace_health;
    mod workspace_locks;
    mod workspace_status;
}

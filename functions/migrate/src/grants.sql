-- One role per function, each with what its function needs and no more. Run after every migration by whoever owns the
-- schema and may create roles; running it again changes nothing. Passwords are set afterwards, by function_secrets.rs or by
-- the deployment.

DO $roles$
DECLARE
    wanted record;
BEGIN
    FOR wanted IN
        SELECT * FROM (VALUES
            ('plumbline_api',        '10s'),
            ('plumbline_tfstate',    '10s'),
            ('plumbline_signin',     '10s'),
            ('plumbline_webhooks',   '10s'),
            ('plumbline_callback',   '10s'),
            ('plumbline_worker',     '30s'),
            ('plumbline_outbound',   '30s'),
            ('plumbline_reconciler', '55s'),
            ('plumbline_drift',      '30s'),
            ('plumbline_migrate',    '0')
        ) AS roles (name, statement_timeout)
    LOOP
        IF NOT EXISTS (SELECT 1 FROM pg_roles WHERE rolname = wanted.name) THEN
            -- Roles belong to the cluster: another database's migration may be making the same one.
            BEGIN
                EXECUTE format('CREATE ROLE %I LOGIN NOSUPERUSER NOCREATEDB NOCREATEROLE NOINHERIT', wanted.name);
                EXECUTE format('ALTER ROLE %I SET statement_timeout = %L', wanted.name, wanted.statement_timeout);
                EXECUTE format('ALTER ROLE %I SET lock_timeout = ''3s''', wanted.name);
                EXECUTE format('ALTER ROLE %I SET idle_in_transaction_session_timeout = ''15s''', wanted.name);
            EXCEPTION WHEN duplicate_object OR unique_violation THEN
                NULL;
            END;
        END IF;
        -- With 10,000 workspaces, Postgres takes ten times as long to compile the drift summary as to run it, on every
        -- request. Existing roles get the setting too, unless an administrator has chosen a value.
        IF NOT EXISTS (SELECT 1 FROM pg_roles, unnest(rolconfig) AS setting
                       WHERE rolname = wanted.name AND setting LIKE 'jit=%') THEN
            BEGIN
                EXECUTE format('ALTER ROLE %I SET jit = off', wanted.name);
            -- Another database's migration may be changing the same role, or may own it.
            EXCEPTION WHEN internal_error OR unique_violation OR insufficient_privilege THEN
                NULL;
            END;
        END IF;
    END LOOP;
END $roles$;

REVOKE ALL ON ALL TABLES IN SCHEMA public
    FROM plumbline_api, plumbline_tfstate, plumbline_signin, plumbline_callback, plumbline_worker, plumbline_outbound,
        plumbline_reconciler, plumbline_webhooks, plumbline_drift;
REVOKE CREATE ON SCHEMA public FROM PUBLIC;
GRANT USAGE ON SCHEMA public
    TO plumbline_api, plumbline_tfstate, plumbline_signin, plumbline_callback, plumbline_worker, plumbline_outbound,
        plumbline_reconciler, plumbline_webhooks, plumbline_drift;

-- Everyone: which installation this is, and the audit log, which only grows: entries are written and heads moved by
-- the database itself.
GRANT SELECT ON installation, sweep_ticks, schema_migrations, business_units
    TO plumbline_api, plumbline_tfstate, plumbline_signin, plumbline_callback, plumbline_worker, plumbline_outbound,
        plumbline_reconciler, plumbline_webhooks, plumbline_drift;
REVOKE EXECUTE ON FUNCTION audit_append(uuid, text, text, text) FROM PUBLIC;
GRANT EXECUTE ON FUNCTION audit_append(uuid, text, text, text)
    TO plumbline_api, plumbline_tfstate, plumbline_signin, plumbline_callback, plumbline_worker, plumbline_outbound,
        plumbline_reconciler, plumbline_webhooks;

-- api: people, sessions, settings, runs as people change them. Not what executors report: plans, logs, artifacts.
GRANT SELECT ON users, memberships, invites, user_presence, sessions, login_attempts, idempotency_keys, queue_units, tasks,
    finished_tasks, launch_budget, workspaces, blobs, runs, run_steps, log_chunks, touched_resources, artifacts, executors,
    tickets, tfstates, state_versions, quarantined_states, state_uploads, api_keys, api_key_workspaces, ci_trust_rules,
    ci_trust_rule_workspaces, ci_issuers, audit_entries, audit_heads, audit_checkpoints, git_credentials, variables,
    variable_sets, variable_set_workspaces, rekeys, rekey_columns, resources, state_indexes TO plumbline_api;
GRANT INSERT, UPDATE ON business_units, user_presence, sessions, login_attempts, idempotency_keys, queue_units, workspaces,
    runs, run_steps, tfstates, quarantined_states, api_keys, rekeys TO plumbline_api;
GRANT INSERT, UPDATE, DELETE ON users, memberships, invites TO plumbline_api;
GRANT INSERT ON api_key_workspaces, ci_trust_rule_workspaces TO plumbline_api;
GRANT INSERT, DELETE ON ci_trust_rules TO plumbline_api;
GRANT SELECT, INSERT, UPDATE, DELETE ON terraform_login_codes TO plumbline_api;
-- That an issuer's keys are wanted; the keys themselves are for outbound to write.
GRANT INSERT (issuer) ON ci_issuers TO plumbline_api;
GRANT SELECT, INSERT, UPDATE (asked_at) ON ci_issuer_wishes TO plumbline_api;
GRANT INSERT, UPDATE, DELETE ON tasks, git_credentials TO plumbline_api;
GRANT INSERT ON finished_tasks, state_versions, blobs, rekey_columns TO plumbline_api;
GRANT UPDATE ON launch_budget, tickets, executors TO plumbline_api;
-- After a restore, to invalidate all sessions and API keys.
GRANT UPDATE (epoch) ON installation TO plumbline_api;
GRANT DELETE ON workspaces TO plumbline_api;
GRANT SELECT, INSERT, UPDATE ON platform_config, unit_config, jwt_secrets TO plumbline_api;
-- What was done to a setting is never written again.
GRANT SELECT, INSERT ON platform_config_history, unit_config_history TO plumbline_api;
GRANT SELECT, INSERT, UPDATE, DELETE ON aws_accounts, azure_subscriptions, gcp_projects, clusters TO plumbline_api;
-- The public halves, and which key signs. It takes a private half away and reads none.
GRANT SELECT (id, modulus, exponent, kms_key, created_at, signs_since, retired_at, published_until) ON issuer_keys
    TO plumbline_api;
GRANT UPDATE (private_sealed, signs_since, retired_at, published_until) ON issuer_keys TO plumbline_api;
GRANT INSERT, UPDATE, DELETE ON variables, variable_sets TO plumbline_api;
GRANT INSERT, DELETE ON variable_set_workspaces TO plumbline_api;
GRANT SELECT, INSERT, UPDATE ON promotions TO plumbline_api;

-- A version is written once; what a look at it found is added by outbound.
GRANT SELECT, INSERT, UPDATE ON policies TO plumbline_api;
GRANT SELECT, INSERT ON policy_versions TO plumbline_api;
GRANT SELECT ON policies, policy_versions TO plumbline_callback, plumbline_outbound;
GRANT UPDATE (version_in_use) ON policies TO plumbline_outbound;
GRANT UPDATE (check_status, check_reason, check_warnings) ON policy_versions TO plumbline_outbound;
-- Also for a look that never came to an end.
GRANT SELECT, UPDATE (version_in_use) ON policies TO plumbline_worker, plumbline_reconciler;
GRANT SELECT, UPDATE (check_status, check_reason, check_warnings) ON policy_versions TO plumbline_worker, plumbline_reconciler;

GRANT SELECT, INSERT, DELETE ON state_consumers TO plumbline_api;
-- What does not count, and who must approve: people's to say. A waiver is ended, never deleted.
GRANT SELECT, INSERT, UPDATE (expires_at) ON gate_waivers TO plumbline_api;
GRANT SELECT, INSERT, DELETE ON gate_baseline_entries TO plumbline_api;
GRANT SELECT, INSERT, UPDATE, DELETE ON approval_rules TO plumbline_api;
GRANT SELECT, INSERT, DELETE ON approval_rule_teams TO plumbline_api;
GRANT SELECT, INSERT, UPDATE (digest, comment, created_at) ON run_approvals TO plumbline_api;
GRANT SELECT, INSERT, UPDATE, DELETE ON schedules TO plumbline_api;
-- Locking a comment before it is taken back asks for the right to update a column.
GRANT SELECT, INSERT, UPDATE (text), DELETE ON run_comments TO plumbline_api;
GRANT SELECT ON state_lock_waiters TO plumbline_api;
GRANT SELECT, INSERT, UPDATE, DELETE ON state_lock_waiters TO plumbline_tfstate, plumbline_callback;

-- tfstate: Terraform's own calls. Of people and keys only what a token is checked against.
GRANT SELECT (id, email, display_name, is_superadmin, disabled_at, token_generation, must_change_password) ON users
    TO plumbline_tfstate;
GRANT SELECT (id, sealed, accepted_until) ON jwt_secrets TO plumbline_tfstate;
GRANT SELECT (id, business_unit_id, name, token_hash, capability, confined, user_id, epoch, expires_at, revoked_at,
    last_used_at) ON api_keys TO plumbline_tfstate;
GRANT UPDATE (last_used_at) ON api_keys TO plumbline_tfstate;
GRANT SELECT ON api_key_workspaces, memberships, sessions, workspaces, state_consumers, runs, executors, tasks, tfstates, state_versions, quarantined_states,
    state_uploads, blobs TO plumbline_tfstate;
GRANT INSERT, UPDATE ON tfstates, quarantined_states, state_uploads, blobs TO plumbline_tfstate;
GRANT INSERT ON state_versions TO plumbline_tfstate;
-- Only to lock the row FOR SHARE, which Postgres allows to those who may update any column.
GRANT UPDATE (last_seen_at) ON executors TO plumbline_tfstate;

-- States lie in accounts of units. Whoever reads or writes bodies sees where, and what lets it in there; nothing else of an
-- account. Places are added and never changed.
GRANT SELECT (id, business_unit_id, account_id, state_bucket, state_bucket_region, keys_sealed, apply_role_arn, external_id,
    oidc_audience, default_region, version) ON aws_accounts TO plumbline_tfstate, plumbline_worker, plumbline_reconciler;
GRANT SELECT (id, business_unit_id, subscription_id, tenant_id, client_id, state_storage_account, state_container,
    client_secret_sealed, version) ON azure_subscriptions TO plumbline_tfstate, plumbline_worker, plumbline_reconciler;
GRANT SELECT (id, business_unit_id, project_id, state_bucket, state_prefix, service_account_sealed, version)
    ON gcp_projects TO plumbline_tfstate, plumbline_worker, plumbline_reconciler;
GRANT SELECT ON state_stores TO plumbline_api, plumbline_tfstate, plumbline_callback, plumbline_worker, plumbline_reconciler;
GRANT INSERT ON state_stores TO plumbline_api, plumbline_tfstate, plumbline_callback, plumbline_reconciler;

-- Whoever moves a run queues what is told of it, and must know whom the unit wants to tell; no secret of it.
GRANT SELECT (business_unit_id, key, value, is_set) ON unit_config
    TO plumbline_callback, plumbline_worker, plumbline_reconciler;

-- signin: whom the identity provider vouches for, and what groups give. No password, no session, no secret of any token.
GRANT SELECT (id, email, display_name, is_superadmin, superadmin_by_group, disabled_at, has_password, must_change_password,
    password_set_by, token_generation, oidc_issuer, oidc_subject, oidc_client_id, suspended_at) ON users TO plumbline_signin;
GRANT INSERT (id, email, display_name, oidc_issuer, oidc_subject),
    UPDATE (email, display_name, is_superadmin, superadmin_by_group, oidc_issuer, oidc_subject, oidc_client_id, confirmed_at,
        disabled_at, updated_at) ON users
    TO plumbline_signin;
-- A sweep suspends the users who have not signed on for too long, and their next sign-on enables them.
GRANT SELECT (has_password, oidc_subject, confirmed_at, created_at), UPDATE (disabled_at, suspended_at) ON users
    TO plumbline_reconciler;
GRANT SELECT, INSERT, UPDATE, DELETE ON memberships TO plumbline_signin;
-- Keys end with the place that they stand on.
GRANT SELECT (id, business_unit_id, user_id, revoked_at), UPDATE (revoked_at, revoked_reason) ON api_keys
    TO plumbline_signin;
GRANT SELECT ON platform_config TO plumbline_signin;
GRANT SELECT, INSERT, UPDATE ON login_attempts, oidc_sign_ins TO plumbline_signin;
-- api trades the codes.
GRANT SELECT, UPDATE ON oidc_sign_ins TO plumbline_api;

-- Teams. Admins manage them, and only signin writes a user's groups. The functions that evaluate grants and approval rules
-- read the IDs of the effective members.
GRANT SELECT, INSERT, UPDATE (name, description), DELETE ON teams TO plumbline_api;
GRANT SELECT, INSERT, DELETE ON team_users, team_groups TO plumbline_api;
GRANT SELECT ON team_member_sources TO plumbline_api, plumbline_signin;
GRANT SELECT ON user_group_claims, user_groups TO plumbline_api;
GRANT SELECT (id, business_unit_id, name) ON teams TO plumbline_signin;
GRANT SELECT (group_name) ON team_groups TO plumbline_signin;
GRANT SELECT, INSERT, DELETE ON user_groups TO plumbline_signin;
GRANT SELECT (user_id), INSERT, UPDATE (status, received_at) ON user_group_claims TO plumbline_signin;
GRANT SELECT ON team_members
    TO plumbline_api, plumbline_tfstate, plumbline_callback, plumbline_worker, plumbline_outbound, plumbline_reconciler;

-- webhooks: verifies and records deliveries, and queues syncs. It cannot read Git credentials, runs or task payloads.
GRANT SELECT ON unit_config TO plumbline_webhooks;
GRANT SELECT (id, business_unit_id, key, forge, forge_id) ON repositories TO plumbline_webhooks;
GRANT SELECT (business_unit_id, repository_id, repo_ref, webhook_enabled) ON workspaces TO plumbline_webhooks;
GRANT INSERT ON deliveries TO plumbline_webhooks;
-- An upsert needs SELECT on the columns of its conflict target.
GRANT SELECT (id, repository_id, number, head_sha, status), INSERT (id, business_unit_id, repository_id, number),
    UPDATE (needs_sync) ON pull_requests TO plumbline_webhooks;
GRANT SELECT (id, business_unit_id, dedupe_key, status), INSERT, UPDATE (dedupe_key) ON tasks TO plumbline_webhooks;
GRANT SELECT (business_unit_id, class), INSERT (business_unit_id, class) ON queue_units TO plumbline_webhooks;

-- callback: what executors trade, report and upload. It cannot read users.
GRANT SELECT ON tasks, finished_tasks, queue_units, launch_budget, executors, tickets, runs, run_steps, log_chunks,
    touched_resources, artifacts, blobs, workspaces, tfstates, state_versions, quarantined_states, state_uploads,
    git_credentials, variables, variable_sets, variable_set_workspaces TO plumbline_callback;
GRANT INSERT, UPDATE, DELETE ON tasks, log_chunks TO plumbline_callback;
GRANT INSERT, UPDATE ON queue_units, touched_resources, artifacts, blobs, tfstates, quarantined_states, state_uploads
    TO plumbline_callback;
GRANT INSERT ON finished_tasks, state_versions TO plumbline_callback;
GRANT SELECT, INSERT, UPDATE ON apply_progress TO plumbline_callback;
GRANT SELECT ON apply_progress TO plumbline_api;
GRANT UPDATE (indexed_revision) ON apply_progress TO plumbline_api;
GRANT SELECT, INSERT, UPDATE ON progress_indexes, progress_entries TO plumbline_api;
GRANT UPDATE ON launch_budget, executors, tickets, runs, run_steps, workspaces TO plumbline_callback;
GRANT UPDATE (last_used_at) ON git_credentials TO plumbline_callback;
-- What a bundle hands out; written by people alone.
GRANT SELECT ON aws_accounts, azure_subscriptions, gcp_projects, clusters TO plumbline_callback;
-- How gates are to be asked.
GRANT SELECT ON unit_config, gate_waivers, gate_baseline_entries TO plumbline_callback;
GRANT SELECT, INSERT, UPDATE, DELETE ON scan_results TO plumbline_callback;
-- Policies read who started a run, and who opened its pull request.
REVOKE EXECUTE ON FUNCTION run_starter(uuid) FROM PUBLIC;
GRANT EXECUTE ON FUNCTION run_starter(uuid) TO plumbline_api, plumbline_callback;
GRANT SELECT (author) ON pull_requests TO plumbline_callback;
-- A fork's code is scanned before it is planned.
GRANT SELECT (is_fork) ON pull_requests TO plumbline_callback;
-- The redaction set: earlier secret values, and who shares outputs. The reconciler expires and re-encrypts the values.
GRANT SELECT, INSERT, UPDATE (unseen_since), DELETE ON deployed_secrets TO plumbline_callback;
GRANT SELECT ON state_consumers TO plumbline_callback;
GRANT INSERT, UPDATE (plain_in) ON redacted_outputs TO plumbline_callback;
GRANT SELECT ON redacted_outputs TO plumbline_api, plumbline_tfstate, plumbline_callback, plumbline_worker, plumbline_reconciler;
GRANT SELECT, UPDATE (value_sealed), DELETE ON deployed_secrets TO plumbline_reconciler;
-- To mask them in the attributes of a resource.
GRANT SELECT ON deployed_secrets TO plumbline_api;
-- The download cache. The reconciler deletes what is no longer used.
GRANT SELECT, INSERT, UPDATE (used_at) ON cached_downloads TO plumbline_callback;
GRANT SELECT, DELETE ON cached_downloads TO plumbline_reconciler;
-- It registers agents, and claims for them. The reconciler removes agents that are gone.
GRANT INSERT ON executors, tickets TO plumbline_callback;
GRANT SELECT ON pool_tokens TO plumbline_callback;
GRANT UPDATE (platform, overtake_count, claimed_at, claimed_by) ON agent_pools TO plumbline_callback;
GRANT SELECT, INSERT, UPDATE ON agents TO plumbline_callback;
GRANT SELECT, DELETE ON agents TO plumbline_reconciler;
GRANT SELECT ON busy_executors TO plumbline_api;
GRANT SELECT ON pool_presence TO plumbline_api, plumbline_callback, plumbline_worker, plumbline_reconciler;
REVOKE EXECUTE ON FUNCTION keep_agent_name(), route_to_pool(), freeze_pools() FROM PUBLIC;
-- It signs tokens, and makes the keys that sign.
GRANT SELECT, INSERT ON issuer_keys TO plumbline_callback;

-- worker: claims and launches.
GRANT SELECT ON tasks, finished_tasks, queue_units, launch_budget, executors, tickets, runs, run_steps, workspaces, blobs,
    artifacts, tfstates, state_versions, state_indexes, resources TO plumbline_worker;
GRANT INSERT, UPDATE, DELETE ON tasks TO plumbline_worker;
GRANT INSERT, UPDATE ON queue_units, executors, tickets TO plumbline_worker;
GRANT INSERT ON finished_tasks TO plumbline_worker;
GRANT UPDATE ON launch_budget, runs, run_steps, workspaces TO plumbline_worker;
-- The index of states, and what is found while it is made. The states themselves are not its to change.
GRANT INSERT, UPDATE ON state_indexes TO plumbline_worker;
GRANT INSERT, UPDATE, DELETE ON resources TO plumbline_worker;
GRANT UPDATE (opaque, resource_count, emptied, contradiction) ON state_versions TO plumbline_worker;
GRANT UPDATE (head_resource_count) ON tfstates TO plumbline_worker;

-- outbound: what short tasks find out.
GRANT SELECT ON tasks, finished_tasks, queue_units, workspaces, runs, blobs, git_credentials TO plumbline_outbound;
GRANT UPDATE (last_used_at) ON git_credentials TO plumbline_outbound;
GRANT INSERT, UPDATE, DELETE ON tasks TO plumbline_outbound;
GRANT INSERT, UPDATE ON workspaces, queue_units, blobs TO plumbline_outbound;
GRANT INSERT ON finished_tasks, tfstates TO plumbline_outbound;
-- An import sets the dependencies of Terragrunt units, under the business unit's row lock, and shares their outputs.
GRANT UPDATE (updated_at) ON business_units TO plumbline_outbound, plumbline_callback;
GRANT INSERT, DELETE ON state_consumers TO plumbline_outbound;
-- Discovery lists the variables that a stack lacks. It reads names, never values.
GRANT SELECT (business_unit_id, owner_id, workspace_id, variable_set_id, key, category, assigned_names)
    ON variables TO plumbline_outbound;
GRANT SELECT (id, all_workspaces) ON variable_sets TO plumbline_outbound;
GRANT SELECT (variable_set_id, workspace_id) ON variable_set_workspaces TO plumbline_outbound;
-- Whose credentials are to be tried. Of settings those of units alone.
GRANT SELECT ON aws_accounts, azure_subscriptions, gcp_projects, clusters, unit_config TO plumbline_outbound;

GRANT SELECT, UPDATE (jwks, fetched_at) ON ci_issuers TO plumbline_outbound;
-- Messages say who asked for a run.
GRANT SELECT (id, email, display_name) ON users TO plumbline_outbound;
GRANT SELECT (id, uploaded_by) ON source_uploads TO plumbline_outbound;

-- The functions that run sweeps record their failures, and api reports them.
GRANT SELECT, INSERT, UPDATE, DELETE ON sweep_failures TO plumbline_reconciler, plumbline_drift;
GRANT SELECT ON sweep_failures TO plumbline_api;

-- reconciler: every sweep. It forgets sessions but reads no password.
GRANT SELECT ON user_presence, sessions, login_attempts, idempotency_keys, tasks, finished_tasks, queue_units, launch_budget,
    executors, tickets, runs, run_steps, log_chunks, artifacts, blobs, workspaces, tfstates, state_versions, quarantined_states,
    state_uploads, audit_entries, audit_heads, audit_checkpoints, rekeys, rekey_columns TO plumbline_reconciler;
GRANT UPDATE (expired_at) ON state_versions TO plumbline_reconciler;
GRANT DELETE ON state_versions, quarantined_states, state_uploads, artifacts TO plumbline_reconciler;
GRANT DELETE ON api_keys, user_presence, sessions, login_attempts, idempotency_keys, finished_tasks, blobs, jwt_secrets
    TO plumbline_reconciler;
GRANT SELECT (id, accepted_until) ON jwt_secrets TO plumbline_reconciler;
GRANT SELECT (kms_key, published_until), DELETE ON issuer_keys TO plumbline_reconciler;
GRANT SELECT (trust_rule_id, expires_at) ON api_keys TO plumbline_reconciler;
GRANT INSERT, UPDATE ON sweep_ticks, queue_units, executors, tickets, artifacts, blobs, tfstates, quarantined_states,
    state_uploads TO plumbline_reconciler;
GRANT INSERT, UPDATE, DELETE ON tasks, log_chunks TO plumbline_reconciler;
-- It claims as the worker does: see there.
GRANT SELECT, INSERT, UPDATE ON state_indexes TO plumbline_reconciler;
GRANT SELECT, INSERT, UPDATE, DELETE ON resources TO plumbline_reconciler;
GRANT UPDATE (opaque, resource_count, emptied, contradiction) ON state_versions TO plumbline_reconciler;
GRANT INSERT ON finished_tasks, state_versions, audit_checkpoints TO plumbline_reconciler;
GRANT UPDATE ON launch_budget, runs, run_steps, workspaces TO plumbline_reconciler;
GRANT UPDATE (stored_at) ON audit_checkpoints TO plumbline_reconciler;
GRANT SELECT (created_at), DELETE ON oidc_sign_ins TO plumbline_reconciler;
-- Locking rows asks for the right to update a column of them; the priority of a finished task means nothing any more.
GRANT UPDATE (priority) ON finished_tasks TO plumbline_reconciler;
-- Starting what is due: the times are its to move, the rest is people's. A run is measured before it is made, without what its
-- variables say.
GRANT INSERT ON runs, run_steps TO plumbline_reconciler;
GRANT SELECT (key, category, value_bytes, is_secret, is_hcl, workspace_id, owner_id, business_unit_id, updated_at)
    ON variables TO plumbline_reconciler;
GRANT SELECT ON variable_sets, variable_set_workspaces TO plumbline_reconciler;
GRANT SELECT, UPDATE (next_due_at, last_due_at, last_refusal, last_run_id) ON schedules TO plumbline_reconciler;
-- Sealing again under another root key. Each sealed column needs SELECT of it and of the row's id, and UPDATE of it; those of
-- runs and tasks are above.
GRANT UPDATE (payload) ON finished_tasks TO plumbline_reconciler;
GRANT SELECT (id, value_sealed), UPDATE (value_sealed) ON variables TO plumbline_reconciler;
GRANT SELECT (id, keys_sealed), UPDATE (keys_sealed) ON aws_accounts TO plumbline_reconciler;
GRANT SELECT (id, client_secret_sealed), UPDATE (client_secret_sealed) ON azure_subscriptions TO plumbline_reconciler;
GRANT SELECT (id, service_account_sealed), UPDATE (service_account_sealed) ON gcp_projects TO plumbline_reconciler;
GRANT SELECT (id, kubeconfig_sealed), UPDATE (kubeconfig_sealed) ON clusters TO plumbline_reconciler;
GRANT SELECT (id, secret_sealed), UPDATE (secret_sealed) ON git_credentials TO plumbline_reconciler;
-- How long things are kept is the platform's to say.
GRANT SELECT, UPDATE (sealed) ON platform_config TO plumbline_reconciler;
GRANT SELECT (id, sealed), UPDATE (sealed) ON unit_config TO plumbline_reconciler;
-- Polls are frequent after the webhook secret has changed.
GRANT SELECT (updated_at) ON unit_config TO plumbline_reconciler;
GRANT SELECT (id, sealed), UPDATE (sealed) ON jwt_secrets TO plumbline_reconciler;
GRANT SELECT (id, private_sealed), UPDATE (private_sealed) ON issuer_keys TO plumbline_reconciler;
GRANT UPDATE ON rekeys TO plumbline_reconciler;
GRANT INSERT, UPDATE ON rekey_columns TO plumbline_reconciler;

-- The catalog is written by people; a halt also by whoever learns that an upgrade was given up. A version of the file is never
-- changed, nor is what happened to an instance.
GRANT SELECT ON catalogs, services, service_sizes, instances, instance_events, unknown_releases, release_scans TO plumbline_api;
GRANT INSERT ON catalogs, instance_events TO plumbline_api;
GRANT INSERT, UPDATE ON services, service_sizes, instances TO plumbline_api;
GRANT SELECT ON services, service_sizes, instances TO plumbline_callback, plumbline_worker, plumbline_reconciler, plumbline_outbound;
GRANT UPDATE ON instances TO plumbline_callback, plumbline_worker, plumbline_reconciler, plumbline_outbound;
GRANT UPDATE (rollout_state, rollout_reason, rollout_instance_id, rollout_changed_at) ON services
    TO plumbline_callback, plumbline_worker, plumbline_reconciler;
GRANT INSERT ON instance_events TO plumbline_callback, plumbline_worker, plumbline_reconciler, plumbline_outbound;
-- What clusters have installed.
GRANT SELECT (id, business_unit_id) ON clusters TO plumbline_reconciler;
GRANT SELECT, INSERT, UPDATE ON release_scans TO plumbline_reconciler;
GRANT SELECT, UPDATE (scanned_at, error) ON release_scans TO plumbline_outbound;
GRANT SELECT, INSERT, UPDATE, DELETE ON unknown_releases TO plumbline_outbound;
-- Executors report retained volumes, and cluster scans remove those that are gone.
GRANT SELECT ON retained_volumes TO plumbline_api, plumbline_reconciler;
GRANT INSERT ON retained_volumes TO plumbline_api, plumbline_callback;
GRANT SELECT, DELETE ON retained_volumes TO plumbline_outbound;
-- Only users choose where outputs are delivered.
GRANT SELECT, INSERT, UPDATE (namespace), DELETE ON catalog_namespaces TO plumbline_api;
GRANT SELECT ON catalog_namespaces TO plumbline_callback, plumbline_outbound;
GRANT INSERT ON delivered_secrets TO plumbline_api;
GRANT SELECT, UPDATE (is_wanted, due_at, error) ON delivered_secrets
    TO plumbline_api, plumbline_callback, plumbline_worker, plumbline_reconciler;
GRANT UPDATE (written_at, resource_version), DELETE ON delivered_secrets TO plumbline_callback;
GRANT SELECT, UPDATE (due_at) ON delivered_secrets TO plumbline_outbound;
GRANT SELECT (id, cluster_id) ON catalog_namespaces TO plumbline_reconciler;
-- Whoever claims short tasks orders the runs of modules, and approves those that no rule wants a person for.
GRANT INSERT ON workspaces, runs, run_steps TO plumbline_worker, plumbline_reconciler;
GRANT SELECT, INSERT, UPDATE (attempt, is_announced) ON ordered_runs TO plumbline_worker, plumbline_reconciler;
GRANT SELECT ON ordered_runs TO plumbline_api, plumbline_callback;
GRANT SELECT ON approval_rules TO plumbline_worker, plumbline_reconciler;
GRANT SELECT (id, key, category, value_bytes, is_secret, is_hcl, workspace_id, owner_id, updated_at) ON variables
    TO plumbline_worker;
GRANT SELECT ON variable_sets, variable_set_workspaces TO plumbline_worker;
-- Previews are asked for by people; what they show is written by whoever ends their tasks.
GRANT SELECT, INSERT, DELETE ON previews, preview_targets TO plumbline_api;
GRANT SELECT, INSERT ON preview_results TO plumbline_api;
GRANT SELECT ON previews, preview_targets TO plumbline_callback, plumbline_worker, plumbline_reconciler;
GRANT UPDATE (findings, unaccepted) ON preview_results TO plumbline_callback, plumbline_worker, plumbline_reconciler;
-- A retry does not repeat the event with the gates' findings.
GRANT SELECT (instance_id, task_id, message) ON instance_events TO plumbline_callback;
GRANT SELECT, UPDATE (shape, error) ON preview_results TO plumbline_callback, plumbline_worker, plumbline_reconciler;

-- What is counted.
GRANT SELECT ON task_counters TO plumbline_api;
GRANT SELECT, INSERT, UPDATE ON task_counters TO plumbline_callback, plumbline_worker, plumbline_reconciler;
GRANT SELECT, INSERT, UPDATE ON rate_limits TO plumbline_api;
GRANT SELECT, DELETE ON rate_limits TO plumbline_reconciler;

-- The Git flow. outbound reads forges and publishes reports; only the worker, and the reconciler in its place, turn what it saw
-- into runs and votes.
GRANT SELECT ON repositories, deliveries, pull_requests, pull_request_workspaces, pull_request_commands
    TO plumbline_api, plumbline_worker, plumbline_reconciler, plumbline_outbound;
GRANT INSERT, UPDATE ON repositories TO plumbline_api, plumbline_reconciler;
GRANT UPDATE (branches, pull_requests_since, pull_requests_etag, unannounced_at, sync_version, attempted_at, synced_at, last_error,
    key, url, version, show_diffs, awaits_visibility, forge_id, last_error_code, failed_branches) ON repositories TO plumbline_worker;
GRANT UPDATE (verdict, reason) ON deliveries TO plumbline_worker, plumbline_reconciler;
GRANT DELETE ON deliveries TO plumbline_reconciler;
GRANT INSERT, UPDATE ON pull_requests TO plumbline_worker, plumbline_reconciler;
GRANT INSERT, UPDATE, DELETE ON pull_request_workspaces TO plumbline_worker, plumbline_reconciler;
GRANT SELECT, INSERT ON pull_request_runs TO plumbline_api, plumbline_callback, plumbline_worker, plumbline_reconciler;
GRANT INSERT, UPDATE (reply) ON pull_request_commands TO plumbline_worker, plumbline_reconciler;
GRANT SELECT, INSERT, DELETE ON directory_rules TO plumbline_api;
GRANT SELECT ON directory_rules TO plumbline_worker, plumbline_reconciler, plumbline_outbound;
-- The workspaces that pull requests propose. The function deletes no other workspace.
GRANT INSERT, DELETE ON variable_set_workspaces TO plumbline_worker, plumbline_reconciler;
REVOKE EXECUTE ON FUNCTION delete_proposed_workspace(uuid) FROM PUBLIC;
GRANT EXECUTE ON FUNCTION delete_proposed_workspace(uuid) TO plumbline_worker, plumbline_reconciler;
GRANT SELECT, INSERT, UPDATE, DELETE ON pull_request_reviews TO plumbline_worker, plumbline_reconciler;
GRANT SELECT ON pull_request_reviews TO plumbline_outbound;
-- A comment names an apply that a pause holds.
GRANT SELECT (paused_at) ON launch_budget TO plumbline_outbound;
-- The vote of a review names the review in a comment.
GRANT SELECT, INSERT ON run_comments TO plumbline_worker, plumbline_reconciler;
-- A withdrawn review takes its votes with it.
GRANT DELETE ON run_approvals TO plumbline_worker, plumbline_reconciler;
GRANT SELECT, INSERT, UPDATE ON forge_activity TO plumbline_outbound;
GRANT SELECT, INSERT, UPDATE, DELETE ON forge_identities TO plumbline_api;
GRANT SELECT, UPDATE (account, code_hash, code_expires_at) ON forge_identities TO plumbline_worker, plumbline_reconciler;
-- Comment commands and carried-over votes count with the user's current role.
GRANT SELECT (id, email, is_superadmin, disabled_at) ON users TO plumbline_worker, plumbline_reconciler;
GRANT SELECT ON memberships TO plumbline_worker, plumbline_reconciler;
GRANT SELECT, INSERT, UPDATE (digest, comment, created_at) ON run_approvals TO plumbline_worker, plumbline_reconciler;
-- Votes are counted against the current teams, roles and grants, when they are carried over and when a report shows them.
GRANT SELECT ON approval_rule_teams, teams, team_members, grants TO plumbline_worker, plumbline_reconciler, plumbline_outbound;
GRANT SELECT (is_superadmin, disabled_at) ON users TO plumbline_outbound;
GRANT SELECT ON memberships TO plumbline_outbound;
-- The vote of -auto-approve checks the run's API key again.
GRANT SELECT (id, business_unit_id, name, token_prefix, capability, confined, user_id, epoch, expires_at, revoked_at)
    ON api_keys TO plumbline_worker, plumbline_reconciler;
GRANT SELECT ON api_key_workspaces TO plumbline_worker, plumbline_reconciler;
-- What a report shows.
GRANT SELECT (updated_at) ON variables TO plumbline_outbound;
GRANT SELECT (business_unit_id) ON variable_sets TO plumbline_outbound;
GRANT SELECT ON approval_rules, run_approvals, run_steps, artifacts, shared_reads, pull_request_runs, apply_progress
    TO plumbline_outbound;
GRANT SELECT (business_unit_id, account, user_id, login) ON forge_identities TO plumbline_outbound;
GRANT SELECT (workspace_id, head_version_id, head_lineage, head_serial, head_resource_count, lock_id, lock_user_id, lock_info)
    ON tfstates TO plumbline_outbound;
GRANT UPDATE (comment_id, published, reporting_task_id, reporting_sha, reported_at, report_error, progress_reports, is_status_rejected,
    shown_plans, merging_sha, merge_refusal, merge_attempts, merge_retry_at, announced_run_ids) ON pull_requests TO plumbline_outbound;
GRANT UPDATE (compared_run_id, omission) ON pull_request_workspaces TO plumbline_api, plumbline_outbound;
GRANT UPDATE (is_acknowledged) ON pull_request_commands TO plumbline_outbound;
GRANT UPDATE (paused_until, polls_held_until) ON git_credentials TO plumbline_outbound;
-- callback queues the reports of the runs it advances, and withholds API credentials from executors.
GRANT SELECT ON pull_request_workspaces TO plumbline_callback;
GRANT SELECT (id, status, number, base_branch) ON pull_requests TO plumbline_callback;
GRANT SELECT (business_unit_id, api_credential_id) ON repositories TO plumbline_callback;

-- Auto-apply. callback decides when it stores a plan, and needs the approval rules and the last sync of the branch.
GRANT SELECT, INSERT, UPDATE, DELETE ON auto_apply_rules TO plumbline_api;
GRANT SELECT ON auto_apply_rules, approval_rules, schedules TO plumbline_callback;
GRANT SELECT, INSERT, DELETE ON accepted_notices TO plumbline_api;
GRANT SELECT ON accepted_notices TO plumbline_callback, plumbline_worker, plumbline_reconciler;
-- Whether the user or API key that started a run can still apply.
GRANT SELECT (id, is_superadmin, disabled_at) ON users TO plumbline_callback;
GRANT SELECT (id, revoked_at) ON api_keys TO plumbline_callback;
GRANT SELECT ON memberships, grants TO plumbline_callback;
GRANT SELECT (id, branches, synced_at, last_error) ON repositories TO plumbline_callback;

-- An approval is decided again: by callback when the apply begins, and by the reconciler while it is held.
GRANT SELECT ON run_approvals, approval_rule_teams TO plumbline_callback;
GRANT SELECT (id, name) ON teams TO plumbline_callback;
GRANT SELECT (business_unit_id, account, user_id) ON forge_identities TO plumbline_callback;
GRANT SELECT (repository_id, branch, commit_sha, sender_account, created_at) ON deliveries TO plumbline_callback;
GRANT SELECT (author_account, head_sha, merge_commit_sha) ON pull_requests TO plumbline_callback;
GRANT SELECT (non_approving_bots) ON repositories TO plumbline_callback;
GRANT UPDATE (apply_run_id) ON pull_request_workspaces TO plumbline_callback;
GRANT SELECT ON auto_apply_rules, drift_repair_rules, drift_repairs TO plumbline_reconciler;

-- The changelog. Pull request syncs and backfills only add entries.
GRANT SELECT, INSERT, UPDATE (deleted_at, title, body, author, url) ON changelog_entries TO plumbline_api;
GRANT INSERT ON changelog_entries TO plumbline_worker, plumbline_reconciler, plumbline_outbound;

-- drift: keeps inventory scopes in step with the cloud accounts, and queues due work. It reads no secret or task payload.
GRANT SELECT (business_unit_id, account_id, default_region, has_keys, resource_explorer_view_arn) ON aws_accounts
    TO plumbline_drift;
GRANT SELECT (business_unit_id, subscription_id, oidc_audience) ON azure_subscriptions TO plumbline_drift;
GRANT SELECT (business_unit_id, project_id, workload_identity_provider) ON gcp_projects TO plumbline_drift;
GRANT SELECT (business_unit_id, key, value, is_set) ON unit_config TO plumbline_drift;
GRANT SELECT ON workspaces, state_indexes, inventory_counts, drift_reports TO plumbline_drift;
GRANT SELECT (business_unit_id, workspace_id, command, next_due_at, grantee_id) ON schedules TO plumbline_drift, plumbline_worker;
GRANT SELECT (id, business_unit_id, workspace_id, command, status) ON runs TO plumbline_drift;
GRANT SELECT (business_unit_id, workspace_id, head_version_id, head_resource_count, lock_id) ON tfstates TO plumbline_drift;
GRANT SELECT (id, business_unit_id, subject_id, dedupe_key, status), INSERT, UPDATE (dedupe_key) ON tasks TO plumbline_drift;
GRANT SELECT (business_unit_id, class), INSERT (business_unit_id, class) ON queue_units TO plumbline_drift;
GRANT SELECT, INSERT ON inventories TO plumbline_drift, plumbline_api;
GRANT SELECT, INSERT, DELETE, UPDATE (is_keyless, interval_seconds) ON inventory_scopes TO plumbline_drift, plumbline_api;

-- Whether the shared outputs that a run read have changed. Indexing a state records the digest of its outputs.
GRANT INSERT ON shared_reads TO plumbline_tfstate;
GRANT SELECT ON shared_reads TO plumbline_api, plumbline_callback, plumbline_worker, plumbline_reconciler;
GRANT SELECT ON state_consumers TO plumbline_worker, plumbline_reconciler, plumbline_outbound;
GRANT UPDATE (outputs_sha256) ON state_versions TO plumbline_worker, plumbline_reconciler;

-- The pins of external states: runs set the first, and admins replace it.
GRANT SELECT, INSERT, UPDATE, DELETE ON state_pins TO plumbline_api;
GRANT SELECT, INSERT, UPDATE ON state_pins TO plumbline_callback;

-- Drift reports are written by whichever function ends a run.
GRANT SELECT, INSERT, UPDATE ON drift_reports TO plumbline_api, plumbline_callback, plumbline_worker, plumbline_reconciler;
GRANT SELECT ON drift_findings TO plumbline_worker, plumbline_reconciler;
-- api clears a report when unlocking a workspace completes an apply without changes.
GRANT SELECT, INSERT, UPDATE, DELETE ON drift_findings TO plumbline_api, plumbline_callback;
GRANT SELECT (branch, completed_at, options) ON runs TO plumbline_drift;
GRANT SELECT (id, status) ON instances TO plumbline_drift;
GRANT SELECT, INSERT, UPDATE, DELETE ON drift_additions
    TO plumbline_api, plumbline_callback, plumbline_worker, plumbline_reconciler;
GRANT SELECT ON run_additions, managed_members, drift_acceptances
    TO plumbline_api, plumbline_callback, plumbline_worker, plumbline_reconciler;
GRANT INSERT, UPDATE, DELETE ON run_additions TO plumbline_callback;
GRANT INSERT, UPDATE, DELETE ON managed_members TO plumbline_worker, plumbline_reconciler;
GRANT INSERT, DELETE ON drift_acceptances TO plumbline_api;
-- Whether a workspace has resources that were not examined.
GRANT SELECT (workspace_id, mode, type) ON resources TO plumbline_callback;
-- Whether the states that could explain an addition still await their index.
GRANT SELECT ON state_indexes TO plumbline_callback;
-- Drift repair. callback starts a repair in the transaction that records a check.
GRANT SELECT, INSERT, DELETE ON drift_repair_rules TO plumbline_api;
GRANT SELECT ON drift_repair_rules TO plumbline_callback;
GRANT SELECT, INSERT ON drift_repairs TO plumbline_api, plumbline_callback;
GRANT UPDATE (restoration, reasons) ON drift_repairs TO plumbline_callback;
GRANT INSERT ON runs, run_steps TO plumbline_callback;

-- The inventory. outbound and callback store listings; only the worker, and the reconciler in its place, classify them.
GRANT UPDATE (requested_at) ON inventory_scopes TO plumbline_api;
GRANT SELECT ON cloud_assets, inventory_counts TO plumbline_api;
GRANT SELECT, INSERT, DELETE ON inventory_ignore_rules TO plumbline_api;
GRANT SELECT (business_unit_id) ON inventories TO plumbline_outbound, plumbline_callback;
GRANT SELECT, UPDATE ON inventory_scopes TO plumbline_outbound, plumbline_callback, plumbline_worker, plumbline_reconciler;
GRANT SELECT (scope_id, generation), INSERT, DELETE ON inventory_pages TO plumbline_outbound, plumbline_callback;
GRANT SELECT, DELETE ON inventory_pages TO plumbline_worker, plumbline_reconciler;
GRANT SELECT, UPDATE ON inventories TO plumbline_worker, plumbline_reconciler;
GRANT SELECT ON inventory_ignore_rules TO plumbline_worker, plumbline_reconciler;
-- Whether an apply destroyed an asset that has left its state.
GRANT SELECT ON touched_resources TO plumbline_worker, plumbline_reconciler;
GRANT SELECT, INSERT, UPDATE, DELETE ON cloud_assets, released_assets TO plumbline_worker, plumbline_reconciler;
GRANT SELECT, INSERT, DELETE ON inventory_counts TO plumbline_worker, plumbline_reconciler;

-- A run gets the outputs of adopted workspaces through its executor.
GRANT INSERT ON shared_reads TO plumbline_callback;
-- A run can read both a workspace's backend and Plumbline's copy.
GRANT SELECT (run_id, workspace_id) ON shared_reads TO plumbline_tfstate;
GRANT UPDATE (is_from_backend) ON shared_reads TO plumbline_tfstate, plumbline_callback;
-- The adoption of an external state makes its workspace managed.
GRANT SELECT, DELETE ON state_pins TO plumbline_tfstate;
GRANT UPDATE (state_mode, backend_config, wrapper, unaccepted_run_id, version, updated_at) ON workspaces TO plumbline_tfstate;

-- Grants to teams and users. The state backend, comment commands and votes read them.
GRANT SELECT, INSERT, UPDATE, DELETE ON grants TO plumbline_api;
GRANT SELECT ON grants, team_members TO plumbline_tfstate, plumbline_worker, plumbline_reconciler;

-- Imports and proposals audit the rules that cover a new workspace.
GRANT SELECT (id, business_unit_id, name, selector) ON auto_apply_rules, drift_repair_rules
    TO plumbline_outbound, plumbline_worker, plumbline_reconciler;

-- Only triggers record objects for removal. The dry run of retention counts them.
GRANT SELECT ON object_removals TO plumbline_api;
GRANT SELECT, DELETE ON object_removals TO plumbline_reconciler;
GRANT EXECUTE ON FUNCTION delete_released_blobs(bigint) TO plumbline_reconciler;

-- Retention removes the details of ended runs.
GRANT DELETE ON run_steps, apply_progress, touched_resources, executors TO plumbline_reconciler;
GRANT SELECT (run_id) ON apply_progress TO plumbline_reconciler;

-- Agent pools. Each function that evaluates a run reads what its pool allows. A trigger pins the pool as the owner.
REVOKE EXECUTE ON FUNCTION pin_pool() FROM PUBLIC;
GRANT SELECT, INSERT, UPDATE, DELETE ON agent_pools, pool_tokens TO plumbline_api;
GRANT SELECT, UPDATE ON agents TO plumbline_api;
GRANT SELECT ON agent_pools TO plumbline_callback, plumbline_worker, plumbline_reconciler, plumbline_outbound;

-- The stored evidence of verdicts. Triggers record changes as the owner, so writers need no grant.
REVOKE EXECUTE ON FUNCTION record_evidence_change() FROM PUBLIC;
GRANT SELECT ON current_evidence TO plumbline_api, plumbline_reconciler;
GRANT SELECT ON evidence_lookup TO plumbline_api;
GRANT SELECT ON outdated_evidence TO plumbline_reconciler;
GRANT SELECT, INSERT, DELETE ON workspace_evidence, evidence_changes TO plumbline_reconciler;
GRANT SELECT (workspace_id, run_id) ON gate_baseline_entries TO plumbline_reconciler;

-- Run lists skip the workspaces without runs of a kind.
REVOKE EXECUTE ON FUNCTION record_run_kind() FROM PUBLIC;
GRANT SELECT ON workspace_run_kinds TO plumbline_api;

-- The daily samples behind the estate's charts.
GRANT SELECT ON estate_days TO plumbline_api;
GRANT SELECT, INSERT, DELETE ON estate_days TO plumbline_reconciler;
GRANT SELECT ON estate_samples TO plumbline_api;
GRANT SELECT, INSERT, UPDATE, DELETE ON estate_samples TO plumbline_reconciler;

-- The HCP Terraform API locks and writes states, and serves shared outputs to runs. The reconciler finishes staged states.
GRANT SELECT, INSERT ON staged_states TO plumbline_api;
GRANT SELECT, DELETE ON staged_states TO plumbline_reconciler;
GRANT INSERT, UPDATE ON state_uploads TO plumbline_api;
GRANT INSERT, UPDATE, DELETE ON state_lock_waiters TO plumbline_api;
GRANT INSERT, UPDATE (is_from_backend) ON shared_reads TO plumbline_api;

-- Uploaded code. Functions that create runs read the digest of an upload, and the reconciler expires uploads.
GRANT SELECT ON source_uploads TO plumbline_api, plumbline_callback, plumbline_worker, plumbline_reconciler;
GRANT INSERT, UPDATE ON source_uploads TO plumbline_api;
GRANT UPDATE, DELETE ON source_uploads TO plumbline_reconciler;

-- Warm executors. callback records their polls, and cannot launch or bind one.
GRANT SELECT ON warm_executors TO plumbline_api, plumbline_callback;
GRANT UPDATE (last_seen_at, failures) ON warm_executors TO plumbline_callback;
GRANT SELECT, INSERT, UPDATE ON warm_executors TO plumbline_worker, plumbline_reconciler;
GRANT DELETE ON warm_executors TO plumbline_reconciler;

-- The module registry. Only outbound publishes a version, and no role can change one.
GRANT SELECT, INSERT, UPDATE, DELETE ON modules TO plumbline_api;
GRANT SELECT ON module_versions TO plumbline_api;
GRANT SELECT, UPDATE (sync_requests, syncing, next_poll_at, synced_at, sync_error, problems) ON modules TO plumbline_outbound;
GRANT SELECT, INSERT ON module_versions TO plumbline_outbound;
GRANT INSERT ON module_downloads TO plumbline_api;
GRANT SELECT ON module_downloads TO plumbline_outbound;
GRANT INSERT ON module_archives TO plumbline_outbound;
GRANT SELECT (id, business_unit_id, repository_key, sync_requests), UPDATE (sync_requests, syncing, next_poll_at) ON modules
    TO plumbline_webhooks;
GRANT SELECT (id, business_unit_id, next_poll_at), UPDATE (next_poll_at) ON modules TO plumbline_reconciler;
GRANT SELECT, DELETE ON module_archives TO plumbline_reconciler;
-- callback puts the aliases' hosts into a run's bundle.
GRANT SELECT, INSERT, DELETE ON host_aliases TO plumbline_api;
GRANT SELECT ON host_aliases TO plumbline_callback;
GRANT SELECT, INSERT, UPDATE, DELETE ON setup_objects TO plumbline_api;
GRANT SELECT (id, fields_sealed), UPDATE (fields_sealed) ON setup_objects TO plumbline_reconciler;

GRANT SELECT, INSERT ON state_checks TO plumbline_api;
GRANT SELECT, UPDATE (report) ON state_checks TO plumbline_callback;
GRANT SELECT ON state_checks TO plumbline_outbound;
GRANT SELECT, UPDATE (error), DELETE ON state_checks TO plumbline_reconciler;
REVOKE EXECUTE ON FUNCTION delete_check_workspace(uuid) FROM PUBLIC;
GRANT EXECUTE ON FUNCTION delete_check_workspace(uuid) TO plumbline_reconciler;
GRANT SELECT (workspace_id, location) ON state_pins TO plumbline_outbound;
-- The decision before an apply reads when the workspace's AWS logins expire.
GRANT SELECT (login) ON aws_accounts TO plumbline_worker, plumbline_reconciler;
GRANT SELECT (id, aws_account_id) ON clusters TO plumbline_worker, plumbline_reconciler;

-- The stacks that pull requests propose. The worker declares a new stack's state, and the reconciler archives removed workspaces.
GRANT SELECT ON pull_request_proposals TO plumbline_api, plumbline_callback, plumbline_outbound;
GRANT SELECT, INSERT, UPDATE, DELETE ON pull_request_proposals, state_pins TO plumbline_worker, plumbline_reconciler;
GRANT UPDATE (is_settled) ON pull_request_proposals TO plumbline_api;
GRANT SELECT (repository_id) ON pull_requests TO plumbline_callback;
GRANT DELETE ON schedules TO plumbline_reconciler;

-- The states of deleted and archived workspaces, which the first plan of another workspace is compared with.
GRANT INSERT ON former_states TO plumbline_api, plumbline_reconciler;
GRANT SELECT ON former_states TO plumbline_callback;
-- An identity token names the pull request of a commit that is not merged.
GRANT SELECT (head_sha) ON pull_requests TO plumbline_callback;
-- An apply that was held waits for the sync of its pull request.
GRANT SELECT (synced_at) ON pull_requests TO plumbline_callback;

GRANT SELECT, INSERT, UPDATE ON readiness_checks TO plumbline_api;
-- A state file that awaits its removal is not one that a failover has lost.
GRANT SELECT (key) ON object_removals TO plumbline_callback;

-- Executors run untrusted code, so the callback can only ask for prices.
GRANT SELECT, INSERT, UPDATE ON aws_prices TO plumbline_api;
GRANT SELECT, INSERT (region, offer) ON aws_prices TO plumbline_callback;
GRANT SELECT, UPDATE ON aws_prices TO plumbline_outbound;
GRANT SELECT, INSERT (region, offer), UPDATE (due_at), DELETE ON aws_prices TO plumbline_reconciler;
GRANT SELECT (key, value) ON platform_config TO plumbline_callback;

GRANT SELECT, INSERT, UPDATE (is_cancelled) ON rehearsals TO plumbline_api;
GRANT SELECT, INSERT ON rehearsal_workspaces TO plumbline_api;
GRANT SELECT ON rehearsals, rehearsal_workspaces TO plumbline_callback, plumbline_worker, plumbline_drift;
GRANT UPDATE (is_installed, refusal) ON rehearsals TO plumbline_callback;
GRANT UPDATE (findings) ON rehearsal_workspaces TO plumbline_callback;
GRANT UPDATE (run_id, findings) ON rehearsal_workspaces TO plumbline_worker;
GRANT SELECT (id, created_at), DELETE ON rehearsals TO plumbline_reconciler;

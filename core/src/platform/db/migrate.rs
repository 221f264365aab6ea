//! Forward-only migrations, embedded in the binary. Run by `migrate` and by the emulator, never by a request path.

use super::{Conn, DbError, Query};

/// One migration file.
#[derive(Clone, Copy, Debug)]
pub struct Migration {
    /// Rises.
    pub version: i32,
    /// The file's name without number and ending.
    pub name: &'static str,
    /// What it does.
    pub sql: &'static str,
}

macro_rules! migrations {
    ($($version:literal $name:literal;)*) => {
        /// Every migration, in order.
        pub const MIGRATIONS: &[Migration] = &[$(Migration {
            version: $version,
            name: $name,
            sql: include_str!(concat!("../../../../migrations/", $version, "_", $name, ".sql")),
        }),*];
    };
}

migrations! {
    1001 "foundation";
    1002 "tenancy";
    1003 "queue";
    1004 "workspaces_and_runs";
    1005 "executors";
    1006 "tfstate";
    1007 "audit";
    1008 "config";
    1009 "variables";
    1010 "identity";
    1011 "cloud_accounts";
    1012 "git_credentials";
    1013 "api_keys";
    1014 "rekeys";
    1015 "oidc";
    1016 "issuer";
    1017 "run_secret_retention";
    1018 "resources";
    1019 "state_stores";
    1020 "state_rules";
    1021 "audit_cost";
    1022 "gates";
    1023 "approval_rules";
    1024 "run_options";
    1030 "notifications";
    1040 "policies";
    1050 "drift";
    1051 "schedules";
    1060 "run_comments";
    1070 "promotions";
    1080 "services";
    1081 "service_modules";
    1082 "previews";
    1083 "task_counters";
    1084 "rate_limits";
    1085 "working_directories";
    1086 "run_retention";
    1090 "workspace_inputs";
    1091 "variable_categories";
    1092 "state_adoptions";
    1093 "git_flow";
    1094 "changelog";
    1095 "scan_results";
    1096 "gate_baselines";
    1097 "drift_reports";
    1098 "inventory";
    1099 "missing_executors";
    1100 "container_launchers";
    1101 "operations";
    1102 "run_lists";
    1103 "workspace_names";
    1104 "pull_request_runs";
    1105 "stateful_instances";
    1106 "instance_health";
    1107 "helm_applies";
    1108 "run_notices";
    1109 "deployed_secrets";
    1110 "drift_verdicts";
    1111 "apply_progress";
    1112 "destroyed_assets";
    1113 "unmanaged_additions";
    1114 "shared_reads";
    1115 "pull_request_findings";
    1116 "repository_polling";
    1117 "forge_reviews";
    1118 "directory_rules";
    1119 "run_starters";
    1120 "release_owners";
    1121 "chart_gates";
    1122 "instance_names";
    1123 "cached_downloads";
    1124 "executor_profiles";
    1125 "executor_startup";
    1126 "external_states";
    1127 "aws_profiles";
    1128 "guessed_environments";
    1129 "backend_reads";
    1130 "run_causes";
    1131 "teams";
    1132 "grants";
    1133 "approval_rule_teams";
    1134 "auto_apply";
    1135 "drift_repairs";
    1136 "selector_names";
    1137 "schedule_grantees";
    1138 "run_origins";
    1139 "declared_states";
    1140 "run_code";
    1141 "run_search";
    1142 "workspace_overviews";
    1143 "estate_samples";
    1144 "short_ids";
    1145 "gated_runs";
    1146 "source_uploads";
    1147 "execution_modes";
    1148 "remote_runs";
    1149 "staged_states";
    1150 "terraform_logins";
    1151 "module_registry";
    1152 "module_usage";
    1153 "plan_effects";
    1154 "deployments";
    1155 "auto_apply_limits";
    1156 "approval_rule_selectors";
    1157 "former_workspace_names";
    1158 "redacted_outputs";
    1159 "repository_error_codes";
    1160 "former_names_backfill";
    1161 "deployment_limits";
    1162 "queued_uploads";
    1163 "outputs_shared_with_unit";
    1164 "workspace_variants";
    1165 "build_settings";
    1166 "instance_checks";
    1167 "delivered_secrets";
    1168 "pull_request_run_lists";
    1170 "access_managers";
    1171 "queue_urgency";
    1172 "object_removals";
    1173 "run_expiry";
    1174 "compressed_plans_and_progress";
    1175 "sweep_failures";
    1176 "workspace_evidence";
    1177 "audit_filters";
    1178 "run_lists_and_trends";
    1179 "agent_pools";
    1180 "agent_queue";
    1181 "warm_executors";
    1182 "audit_filter_combinations";
    1183 "workspace_run_kinds";
    1184 "log_readers";
    1185 "deployed_root_keys";
    1186 "outside_changes";
    1187 "last_successful_apply";
    1188 "approval_terms";
    1189 "setup_objects";
    1190 "setup_readers";
    1191 "applied_states";
    1192 "run_selections";
    1193 "aws_logins";
    1194 "verdicts";
    1195 "state_checks";
    1196 "shared_locations";
    1197 "expired_logins";
    1198 "generated_units";
    1199 "reverting_runs";
    1200 "stack_proposals";
    1201 "module_instances";
    1202 "sign_on_limits";
    1203 "identity_tokens";
    1204 "early_diffs";
    1205 "steps_on_start";
    1206 "evidence_of_pages";
    1207 "inventory_workspaces";
    1208 "audit_readers";
    1209 "previous_tips";
    1210 "standing_approvals";
    1211 "former_states";
    1212 "pull_request_commits";
    1213 "is_apply_held";
    1214 "rule_hours";
    1215 "state_baseline";
    1216 "has_working_webhook";
    1217 "held_apply_syncs";
    1219 "import_warnings";
    1220 "added_inputs";
    1221 "branch_runs";
    1222 "ignored_files";
    1223 "stack_surroundings";
    1224 "code_settings";
    1225 "runs_of_new_stacks";
    1226 "running_instances";
    1227 "failovers";
    1228 "state_ancestry";
    1229 "state_names";
    1230 "aws_prices";
    1231 "rehearsals";
    1232 "agent_protocols";
    1233 "executor_capabilities";
    1235 "pushers";
    1240 "overtake_counts";
    1241 "task_kinds";
    1242 "use_case_triggers";
    1243 "rule_max_changes";
    1244 "schedule_auto_approve";
    1245 "step_notices";
    1246 "displaced_repositories";
    1247 "lost_applies";
    1248 "approving_rule_ids";
    1249 "outdated_replies";
    1250 "outdated_base_notices";
    1251 "hours_without_window";
}

const CREATE_TABLE: &str = "
    CREATE TABLE IF NOT EXISTS schema_migrations (
        version    integer PRIMARY KEY,
        name       text NOT NULL,
        applied_at timestamptz NOT NULL DEFAULT clock_timestamp()
    )";
// Excludes other migrators, but not the readiness probes that read the table.
const LOCK_TABLE: &str = "LOCK TABLE schema_migrations IN EXCLUSIVE MODE";
const APPLIED: &str = "SELECT version FROM schema_migrations ORDER BY version";
const RECORD: &str = "INSERT INTO schema_migrations (version, name) VALUES ($1, $2)";

// Requests queue behind a migration that waits for a lock, and fail after three seconds.
const LIMIT_LOCK_WAIT: &str = "SET LOCAL lock_timeout = '1s'";
const LOCK_ATTEMPTS_MAX: u32 = 40;
const LOCK_RETRY_DELAY: std::time::Duration = std::time::Duration::from_secs(2);

/// Applies what is missing, each migration in its own transaction, and returns how many were applied. Two migrators
/// at once are safe: the second waits for the first and finds nothing to do. Refuses a database of a newer release.
pub async fn migrate(conn: &mut Conn) -> Result<usize, DbError> {
    conn.batch(CREATE_TABLE).await?;
    let is_known = |version: &i32| MIGRATIONS.iter().any(|migration| migration.version == *version);
    if let Some(version) = applied_migrations(conn).await?.into_iter().find(|version| !is_known(version)) {
        return Err(DbError::UnknownMigration(version));
    }
    let pending = pending_migrations(conn).await?;
    let mut applied = 0;
    for migration in MIGRATIONS.iter().filter(|migration| pending.contains(&migration.version)) {
        for attempt in 1.. {
            match apply(conn, migration).await {
                Err(DbError::TryAgain(_)) if attempt < LOCK_ATTEMPTS_MAX => {
                    tracing::warn!(
                        migration.version,
                        attempt,
                        "another transaction blocks the migration; retrying"
                    );
                    tokio::time::sleep(LOCK_RETRY_DELAY).await;
                }
                outcome => {
                    applied += usize::from(outcome?);
                    break;
                }
            }
        }
    }
    Ok(applied)
}

/// Returns `false` if another migrator has applied it.
async fn apply(conn: &mut Conn, migration: &Migration) -> Result<bool, DbError> {
    let tx = conn.begin().await?;
    tx.batch(LOCK_TABLE).await?;
    if !pending_migrations(&tx).await?.contains(&migration.version) {
        return Ok(false);
    }
    tx.batch(LIMIT_LOCK_WAIT).await?;
    tx.batch(migration.sql).await?;
    tx.execute(RECORD, &[&migration.version, &migration.name]).await?;
    tx.commit().await?;
    tracing::info!(migration.version, migration.name, "migration applied");
    Ok(true)
}

/// The migrations that this binary knows and the database lacks.
pub async fn pending_migrations(query: &impl Query) -> Result<Vec<i32>, DbError> {
    let applied = applied_migrations(query).await?;
    Ok(MIGRATIONS
        .iter()
        .map(|migration| migration.version)
        .filter(|version| !applied.contains(version))
        .collect())
}

async fn applied_migrations(query: &impl Query) -> Result<Vec<i32>, DbError> {
    Ok(query.query(APPLIED, &[]).await?.iter().map(|row| row.get(0)).collect())
}

//! Every call that the CLI makes: method, path, and how many values the path takes.
//!
//! Only this file can build a [`Route`], and [`super::Client`] takes nothing else, so a call that is not declared here
//! cannot be made. The contract test compares [`TABLE`] with the server's OpenAPI document.

use plumbline_core::formats::text::percent_encode;

/// A request method.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Method {
    /// Reads.
    Get,
    /// Creates or acts.
    Post,
    /// Replaces.
    Put,
    /// Changes a part.
    Patch,
    /// Removes.
    Delete,
}

impl Method {
    /// As OpenAPI and HTTP write it, in upper case.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Get => "GET",
            Self::Post => "POST",
            Self::Put => "PUT",
            Self::Patch => "PATCH",
            Self::Delete => "DELETE",
        }
    }
}

/// One declared call, whose path takes `N` values.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Route<const N: usize> {
    method: Method,
    template: &'static str,
}

impl<const N: usize> Route<N> {
    const fn new(method: Method, template: &'static str) -> Self {
        assert!(placeholders(template) == N, "the template and its number of values differ");
        Self { method, template }
    }

    /// Its method.
    pub(crate) fn method(&self) -> Method {
        self.method
    }

    /// The path with its values filled in, each as one percent-encoded segment.
    pub(crate) fn path(&self, values: [&str; N]) -> String {
        let mut values = values.into_iter();
        let segments: Vec<String> = self
            .template
            .split('/')
            .map(|segment| {
                if segment.starts_with('{') {
                    values.next().map(percent_encode).unwrap_or_default()
                } else {
                    segment.into()
                }
            })
            .collect();
        segments.join("/")
    }
}

const fn placeholders(template: &str) -> usize {
    let bytes = template.as_bytes();
    let (mut index, mut found) = (0, 0);
    while index < bytes.len() {
        if bytes[index] == b'{' {
            found += 1;
        }
        index += 1;
    }
    found
}

macro_rules! routes {
    ($($name:ident: $count:literal = $method:ident $path:literal;)*) => {
        $(pub(crate) const $name: Route<$count> = Route::new(Method::$method, $path);)*

        /// Every declared call, for the contract test.
        pub const TABLE: &[(Method, &str)] = &[$((Method::$method, $path)),*];
    };
}

routes! {
    SERVER_INFO: 0 = Get "/api/v1/server-info";
    HEALTH_READY: 0 = Get "/api/v1/health/ready";
    AUTH_CONFIG: 0 = Get "/api/v1/auth/config";
    SIGN_IN: 0 = Post "/api/v1/auth/token";
    TRADE_CODE: 0 = Post "/api/v1/auth/oidc/token";
    REFRESH_SESSION: 0 = Post "/api/v1/auth/refresh";
    SIGN_OUT: 0 = Post "/api/v1/auth/logout";
    SIGN_OUT_EVERYWHERE: 0 = Post "/api/v1/auth/logout-all";
    ACCEPT_INVITE: 0 = Post "/api/v1/auth/accept-invite";
    GET_ME: 0 = Get "/api/v1/me";
    CHANGE_PASSWORD: 0 = Put "/api/v1/me/password";
    LIST_SESSIONS: 0 = Get "/api/v1/sessions";
    END_SESSION: 1 = Delete "/api/v1/sessions/{id}";

    LIST_MODULES: 0 = Get "/api/v1/modules";
    CREATE_MODULE: 0 = Post "/api/v1/modules";
    GET_MODULE: 1 = Get "/api/v1/modules/{id}";
    UPDATE_MODULE: 1 = Patch "/api/v1/modules/{id}";
    DELETE_MODULE: 1 = Delete "/api/v1/modules/{id}";
    SYNC_MODULE: 1 = Post "/api/v1/modules/{id}/sync";
    LIST_MODULE_VERSIONS: 1 = Get "/api/v1/modules/{id}/versions";
    GET_MODULE_VERSION: 2 = Get "/api/v1/modules/{id}/versions/{version}";
    LIST_SHARED_MODULES: 0 = Get "/api/v1/shared-modules";
    GET_MODULE_USAGE: 0 = Get "/api/v1/module-usage";
    LIST_MODULE_USAGE_WORKSPACES: 0 = Get "/api/v1/module-usage/workspaces";
    LIST_HOST_ALIASES: 0 = Get "/api/v1/host-aliases";
    CREATE_HOST_ALIAS: 0 = Post "/api/v1/host-aliases";
    DELETE_HOST_ALIAS: 1 = Delete "/api/v1/host-aliases/{id}";

    LIST_POOLS: 0 = Get "/api/v1/pools";
    CREATE_POOL: 0 = Post "/api/v1/pools";
    GET_POOL: 1 = Get "/api/v1/pools/{id}";
    UPDATE_POOL: 1 = Patch "/api/v1/pools/{id}";
    DELETE_POOL: 1 = Delete "/api/v1/pools/{id}";
    CREATE_POOL_TOKEN: 1 = Post "/api/v1/pools/{id}/tokens";
    REVOKE_POOL_TOKEN: 2 = Delete "/api/v1/pools/{id}/tokens/{token_id}";
    CONFIRM_AGENT_STOPPED: 2 = Post "/api/v1/pools/{id}/agents/{agent_id}/confirm-stopped";

    LIST_TEAMS: 0 = Get "/api/v1/teams";
    CREATE_TEAM: 0 = Post "/api/v1/teams";
    GET_TEAM: 1 = Get "/api/v1/teams/{id}";
    UPDATE_TEAM: 1 = Patch "/api/v1/teams/{id}";
    DELETE_TEAM: 1 = Delete "/api/v1/teams/{id}";
    REMOVE_TEAM_MEMBER: 2 = Delete "/api/v1/teams/{id}/members/{user_id}";
    LIST_USERS: 0 = Get "/api/v1/users";
    CREATE_USER: 0 = Post "/api/v1/users";
    GET_USER: 1 = Get "/api/v1/users/{id}";
    UPDATE_USER: 1 = Patch "/api/v1/users/{id}";
    DELETE_USER: 1 = Delete "/api/v1/users/{id}";
    DISABLE_USER: 1 = Post "/api/v1/users/{id}/disable";
    ENABLE_USER: 1 = Post "/api/v1/users/{id}/enable";
    SET_PASSWORD: 1 = Put "/api/v1/users/{id}/password";
    INVITE_USER: 1 = Post "/api/v1/users/{id}/invite";
    REVOKE_INVITE: 1 = Delete "/api/v1/users/{id}/invite";
    END_USER_SESSIONS: 1 = Delete "/api/v1/users/{id}/sessions";
    GET_USER_SIGN_ON: 1 = Get "/api/v1/users/{id}/sign-on";
    UNLINK_USER: 1 = Delete "/api/v1/users/{id}/sign-on";

    LIST_API_KEYS: 0 = Get "/api/v1/api-keys";
    CREATE_API_KEY: 0 = Post "/api/v1/api-keys";
    GET_CURRENT_API_KEY: 0 = Get "/api/v1/api-keys/current";
    GET_API_KEY: 1 = Get "/api/v1/api-keys/{id}";
    REVOKE_API_KEY: 1 = Delete "/api/v1/api-keys/{id}";
    REGENERATE_API_KEY: 1 = Post "/api/v1/api-keys/{id}/regenerate";
    ROTATE_API_KEY: 1 = Post "/api/v1/api-keys/{id}/rotate";

    LIST_CI_TRUST_RULES: 0 = Get "/api/v1/ci-trust-rules";
    CREATE_CI_TRUST_RULE: 0 = Post "/api/v1/ci-trust-rules";
    GET_CI_TRUST_RULE: 1 = Get "/api/v1/ci-trust-rules/{id}";
    DELETE_CI_TRUST_RULE: 1 = Delete "/api/v1/ci-trust-rules/{id}";

    LIST_BUSINESS_UNITS: 0 = Get "/api/v1/business-units";
    CREATE_BUSINESS_UNIT: 0 = Post "/api/v1/business-units";
    RENAME_BUSINESS_UNIT: 1 = Put "/api/v1/business-units/{id}";
    ARCHIVE_BUSINESS_UNIT: 1 = Post "/api/v1/business-units/{id}/archive";
    UNARCHIVE_BUSINESS_UNIT: 1 = Post "/api/v1/business-units/{id}/unarchive";
    FREEZE_BUSINESS_UNIT: 0 = Put "/api/v1/freeze";
    UNFREEZE_BUSINESS_UNIT: 0 = Delete "/api/v1/freeze";

    LIST_GIT_CREDENTIALS: 0 = Get "/api/v1/git-credentials";
    CREATE_GIT_CREDENTIAL: 0 = Post "/api/v1/git-credentials";
    GET_GIT_CREDENTIAL: 1 = Get "/api/v1/git-credentials/{id}";
    UPDATE_GIT_CREDENTIAL: 1 = Patch "/api/v1/git-credentials/{id}";
    DELETE_GIT_CREDENTIAL: 1 = Delete "/api/v1/git-credentials/{id}";
    GET_GIT_CREDENTIAL_USAGE: 1 = Get "/api/v1/git-credentials/{id}/usage";
    TEST_GIT_CREDENTIAL: 1 = Post "/api/v1/git-credentials/{id}/test";

    LIST_REPOSITORIES: 0 = Get "/api/v1/repositories";
    CONNECT_REPOSITORY: 0 = Post "/api/v1/repositories";
    GET_REPOSITORY: 1 = Get "/api/v1/repositories/{id}";
    UPDATE_REPOSITORY: 1 = Patch "/api/v1/repositories/{id}";
    SYNC_REPOSITORY: 1 = Post "/api/v1/repositories/{id}/sync";
    LIST_DIRECTORY_RULES: 1 = Get "/api/v1/repositories/{id}/rules";
    UPDATE_DIRECTORY_RULES: 1 = Patch "/api/v1/repositories/{id}/rules";
    LIST_DELIVERIES: 0 = Get "/api/v1/deliveries";
    LIST_PULL_REQUESTS: 0 = Get "/api/v1/pull-requests";
    GET_PULL_REQUEST: 1 = Get "/api/v1/pull-requests/{id}";
    LIST_FORGE_IDENTITIES: 0 = Get "/api/v1/forge-identities";
    CREATE_FORGE_IDENTITY: 0 = Post "/api/v1/forge-identities";
    DELETE_FORGE_IDENTITY: 1 = Delete "/api/v1/forge-identities/{id}";
    LIST_CHANGELOG: 0 = Get "/api/v1/changelog";
    CREATE_CHANGELOG_ENTRY: 0 = Post "/api/v1/changelog";
    DELETE_CHANGELOG_ENTRY: 1 = Delete "/api/v1/changelog/{id}";
    SYNC_CHANGELOG: 0 = Post "/api/v1/changelog/sync";

    LIST_WORKSPACES: 0 = Get "/api/v1/workspaces";
    CREATE_WORKSPACE: 0 = Post "/api/v1/workspaces";
    DISCOVER_WORKSPACES: 0 = Post "/api/v1/workspaces/discover";
    LIST_REHEARSALS: 0 = Get "/api/v1/rehearsals";
    START_REHEARSAL: 0 = Post "/api/v1/rehearsals";
    PREVIEW_REHEARSAL: 0 = Post "/api/v1/rehearsals/preview";
    GET_REHEARSAL: 1 = Get "/api/v1/rehearsals/{id}";
    LIST_REHEARSAL_WORKSPACES: 1 = Get "/api/v1/rehearsals/{id}/workspaces";
    CANCEL_REHEARSAL: 1 = Post "/api/v1/rehearsals/{id}/cancel";
    START_STATE_CHECK: 0 = Post "/api/v1/state-checks";
    GET_STATE_CHECK: 1 = Get "/api/v1/state-checks/{id}";
    IMPORT_WORKSPACES: 0 = Post "/api/v1/workspaces/import";
    GET_WORKSPACE: 1 = Get "/api/v1/workspaces/{id}";
    UPDATE_WORKSPACE: 1 = Put "/api/v1/workspaces/{id}";
    DELETE_WORKSPACE: 1 = Delete "/api/v1/workspaces/{id}";
    GET_WORKSPACE_GIT: 1 = Get "/api/v1/workspaces/{id}/git";
    UPDATE_WORKSPACE_GIT: 1 = Patch "/api/v1/workspaces/{id}/git";
    LIST_BRANCHES: 1 = Post "/api/v1/workspaces/{id}/branches";
    ASSIGN_WORKSPACES: 0 = Post "/api/v1/workspaces/assign";
    EXPORT_SETUP: 0 = Get "/api/v1/setup";
    GET_SETUP_SCHEMA: 0 = Get "/api/v1/setup/schema";
    LIST_SETUP_OBJECTS: 0 = Get "/api/v1/setup/objects";
    DIFF_SETUP: 0 = Post "/api/v1/setup/diff";
    APPLY_SETUP: 0 = Post "/api/v1/setup/apply";
    GET_OVERVIEW: 0 = Get "/api/v1/overview";
    LIST_NAMES: 0 = Get "/api/v1/names";
    RESOLVE_SHORT_ID: 0 = Get "/api/v1/short-ids";
    LIST_EXECUTOR_PROFILES: 0 = Get "/api/v1/executor-profiles";
    UPDATE_AWS_PROFILES: 1 = Put "/api/v1/workspaces/{id}/aws-profiles";
    ACCEPT_BACKEND: 1 = Post "/api/v1/workspaces/{id}/backend/accept";
    CREATE_SOURCE_UPLOAD: 1 = Post "/api/v1/workspaces/{id}/uploads";
    FINISH_SOURCE_UPLOAD: 2 = Post "/api/v1/workspaces/{id}/uploads/{upload_id}/finish";
    DOWNLOAD_SOURCE_UPLOAD: 2 = Get "/api/v1/workspaces/{id}/uploads/{upload_id}/download";
    SET_WORKSPACE_DESCRIPTION: 1 = Put "/api/v1/workspaces/{id}/description";
    SET_WORKSPACE_EXECUTION_MODE: 1 = Put "/api/v1/workspaces/{id}/execution-mode";
    GET_WORKSPACE_DEPLOYMENT: 1 = Get "/api/v1/workspaces/{id}/deployment";
    GET_WORKSPACE_VERDICT: 1 = Get "/api/v1/workspaces/{id}/verdict";
    LIST_STATE_CONSUMERS: 1 = Get "/api/v1/workspaces/{id}/state-consumers";
    SHARE_STATE: 1 = Put "/api/v1/workspaces/{id}/state-consumers";
    LOCK_WORKSPACE: 1 = Post "/api/v1/workspaces/{id}/lock";
    UNLOCK_WORKSPACE: 1 = Post "/api/v1/workspaces/{id}/unlock";
    PROMOTE_WORKSPACE: 1 = Post "/api/v1/environments/{id}/promote";
    UNBLOCK_WORKSPACE: 1 = Post "/api/v1/workspaces/{id}/unblock";

    LIST_AWS_ACCOUNTS: 0 = Get "/api/v1/aws-accounts";
    CREATE_AWS_ACCOUNT: 0 = Post "/api/v1/aws-accounts";
    GET_AWS_ACCOUNT: 1 = Get "/api/v1/aws-accounts/{id}";
    UPDATE_AWS_ACCOUNT: 1 = Put "/api/v1/aws-accounts/{id}";
    DELETE_AWS_ACCOUNT: 1 = Delete "/api/v1/aws-accounts/{id}";
    LIST_AWS_LOGINS: 0 = Get "/api/v1/aws-logins";
    SAVE_AWS_LOGIN: 0 = Put "/api/v1/aws-logins";
    LIST_AZURE_SUBSCRIPTIONS: 0 = Get "/api/v1/azure-subscriptions";
    CREATE_AZURE_SUBSCRIPTION: 0 = Post "/api/v1/azure-subscriptions";
    GET_AZURE_SUBSCRIPTION: 1 = Get "/api/v1/azure-subscriptions/{id}";
    UPDATE_AZURE_SUBSCRIPTION: 1 = Put "/api/v1/azure-subscriptions/{id}";
    DELETE_AZURE_SUBSCRIPTION: 1 = Delete "/api/v1/azure-subscriptions/{id}";
    LIST_GCP_PROJECTS: 0 = Get "/api/v1/gcp-projects";
    CREATE_GCP_PROJECT: 0 = Post "/api/v1/gcp-projects";
    GET_GCP_PROJECT: 1 = Get "/api/v1/gcp-projects/{id}";
    UPDATE_GCP_PROJECT: 1 = Put "/api/v1/gcp-projects/{id}";
    DELETE_GCP_PROJECT: 1 = Delete "/api/v1/gcp-projects/{id}";
    LIST_CLUSTERS: 0 = Get "/api/v1/clusters";
    CREATE_CLUSTER: 0 = Post "/api/v1/clusters";
    GET_CLUSTER: 1 = Get "/api/v1/clusters/{id}";
    UPDATE_CLUSTER: 1 = Put "/api/v1/clusters/{id}";
    DELETE_CLUSTER: 1 = Delete "/api/v1/clusters/{id}";
    TEST_AWS_ACCOUNT: 1 = Post "/api/v1/aws-accounts/{id}/test";
    TEST_AZURE_SUBSCRIPTION: 1 = Post "/api/v1/azure-subscriptions/{id}/test";
    TEST_GCP_PROJECT: 1 = Post "/api/v1/gcp-projects/{id}/test";
    TEST_CLUSTER: 1 = Post "/api/v1/clusters/{id}/test";
    GET_AWS_ACCOUNT_TRUST: 1 = Get "/api/v1/aws-accounts/{id}/trust";
    GET_AZURE_SUBSCRIPTION_TRUST: 1 = Get "/api/v1/azure-subscriptions/{id}/trust";
    GET_GCP_PROJECT_TRUST: 1 = Get "/api/v1/gcp-projects/{id}/trust";
    GET_WORKSPACE_TRUST: 1 = Get "/api/v1/workspaces/{id}/trust";
    LIST_RULES: 0 = Get "/api/v1/rules";
    GET_WORKSPACE_RULES: 1 = Get "/api/v1/workspaces/{id}/rules";
    LIST_EXCEPTIONS: 0 = Get "/api/v1/exceptions";
    CREATE_WAIVER: 0 = Post "/api/v1/gate-waivers";
    END_WAIVER: 1 = Delete "/api/v1/gate-waivers/{id}";
    LIST_BASELINE: 1 = Get "/api/v1/workspaces/{id}/baseline";
    PLAN_BASELINE: 1 = Post "/api/v1/workspaces/{id}/baseline/plan";
    ACCEPT_BASELINE: 1 = Post "/api/v1/workspaces/{id}/baseline";
    CLEAR_BASELINE: 1 = Delete "/api/v1/workspaces/{id}/baseline";
    LIST_GRANTS: 0 = Get "/api/v1/grants";
    CREATE_GRANT: 0 = Post "/api/v1/grants";
    GET_GRANT: 1 = Get "/api/v1/grants/{id}";
    UPDATE_GRANT: 1 = Put "/api/v1/grants/{id}";
    DELETE_GRANT: 1 = Delete "/api/v1/grants/{id}";
    EXPLAIN_ACCESS: 1 = Get "/api/v1/workspaces/{id}/access";
    LIST_APPROVAL_RULES: 0 = Get "/api/v1/approval-rules";
    CREATE_APPROVAL_RULE: 0 = Post "/api/v1/approval-rules";
    GET_APPROVAL_RULE: 1 = Get "/api/v1/approval-rules/{id}";
    UPDATE_APPROVAL_RULE: 1 = Patch "/api/v1/approval-rules/{id}";
    DELETE_APPROVAL_RULE: 1 = Delete "/api/v1/approval-rules/{id}";
    ACCEPT_NOTICES: 0 = Post "/api/v1/accepted-notices";
    REVOKE_ACCEPTED_NOTICE: 1 = Delete "/api/v1/accepted-notices/{id}";
    LIST_AUTO_APPLY_RULES: 0 = Get "/api/v1/auto-apply-rules";
    CREATE_AUTO_APPLY_RULE: 0 = Post "/api/v1/auto-apply-rules";
    DRY_RUN_AUTO_APPLY_RULE: 0 = Post "/api/v1/auto-apply-rules/dry-run";
    GET_AUTO_APPLY_RULE: 1 = Get "/api/v1/auto-apply-rules/{id}";
    UPDATE_AUTO_APPLY_RULE: 1 = Patch "/api/v1/auto-apply-rules/{id}";
    DELETE_AUTO_APPLY_RULE: 1 = Delete "/api/v1/auto-apply-rules/{id}";
    GET_CATALOG: 0 = Get "/api/v1/catalog";
    APPLY_CATALOG: 0 = Put "/api/v1/catalog";
    DIFF_CATALOG: 0 = Post "/api/v1/catalog/diff";
    CREATE_PREVIEW: 0 = Post "/api/v1/catalog/previews";
    CREATE_CATALOG_SCAN: 0 = Post "/api/v1/catalog/scans";
    GET_PREVIEW: 1 = Get "/api/v1/catalog/previews/{id}";
    LIST_CATALOG_VERSIONS: 0 = Get "/api/v1/catalog/versions";
    LIST_CATALOG_NAMESPACES: 0 = Get "/api/v1/catalog/namespaces";
    ASSIGN_CATALOG_NAMESPACE: 0 = Post "/api/v1/catalog/namespaces";
    UNASSIGN_CATALOG_NAMESPACE: 1 = Delete "/api/v1/catalog/namespaces/{id}";
    PAUSE_ROLLOUT: 1 = Post "/api/v1/catalog/{service}/pause";
    RESUME_ROLLOUT: 1 = Post "/api/v1/catalog/{service}/resume";
    GET_FLEET: 0 = Get "/api/v1/fleet";
    LIST_INSTANCES: 0 = Get "/api/v1/instances";
    CREATE_INSTANCE: 0 = Post "/api/v1/instances";
    GET_INSTANCE: 1 = Get "/api/v1/instances/{id}";
    UPDATE_INSTANCE: 1 = Patch "/api/v1/instances/{id}";
    DELETE_INSTANCE: 1 = Delete "/api/v1/instances/{id}";
    GET_INSTANCE_OUTPUTS: 1 = Get "/api/v1/instances/{id}/outputs";
    RETRY_INSTANCE: 1 = Post "/api/v1/instances/{id}/retry";
    REFRESH_INSTANCE: 1 = Post "/api/v1/instances/{id}/refresh";
    CANCEL_INSTANCE_DELETION: 1 = Post "/api/v1/instances/{id}/cancel-deletion";
    WITHDRAW_INSTANCE_CHANGE: 1 = Post "/api/v1/instances/{id}/withdraw";
    HOLD_INSTANCE: 1 = Post "/api/v1/instances/{id}/hold";
    REMOVE_INSTANCE_HOLD: 1 = Delete "/api/v1/instances/{id}/hold";
    FORCE_DELETE_INSTANCE: 1 = Post "/api/v1/instances/{id}/force-delete";
    CREATE_INSTANCE_PREVIEW: 1 = Post "/api/v1/instances/{id}/previews";
    GET_INSTANCE_PREVIEW: 2 = Get "/api/v1/instances/{id}/previews/{preview_id}";
    LIST_POLICIES: 0 = Get "/api/v1/policies";
    CREATE_POLICY: 0 = Post "/api/v1/policies";
    GET_POLICY_GATE: 0 = Get "/api/v1/policies/gate";
    TEST_POLICIES: 0 = Post "/api/v1/policies/test";
    VERIFY_POLICY: 0 = Post "/api/v1/policies/verify";
    GET_POLICY: 1 = Get "/api/v1/policies/{id}";
    UPDATE_POLICY: 1 = Put "/api/v1/policies/{id}";
    DELETE_POLICY: 1 = Delete "/api/v1/policies/{id}";
    LIST_POLICY_VERSIONS: 1 = Get "/api/v1/policies/{id}/versions";
    GET_POLICY_VERSION: 2 = Get "/api/v1/policies/{id}/versions/{version}";
    RESTORE_POLICY: 2 = Post "/api/v1/policies/{id}/versions/{version}/restore";

    LIST_VARIABLES: 0 = Get "/api/v1/variables";
    CREATE_VARIABLE: 0 = Post "/api/v1/variables";
    CHECK_VARIABLES: 0 = Post "/api/v1/variables/check";
    READ_DECLARATIONS: 1 = Post "/api/v1/workspaces/{id}/declarations";
    IMPORT_VARIABLES: 0 = Post "/api/v1/variables/import";
    GET_VARIABLE: 1 = Get "/api/v1/variables/{id}";
    UPDATE_VARIABLE: 1 = Patch "/api/v1/variables/{id}";
    DELETE_VARIABLE: 1 = Delete "/api/v1/variables/{id}";
    LIST_WORKSPACE_VARIABLES: 1 = Get "/api/v1/workspaces/{id}/variables";
    CREATE_WORKSPACE_VARIABLE: 1 = Post "/api/v1/workspaces/{id}/variables";
    IMPORT_WORKSPACE_VARIABLES: 1 = Post "/api/v1/workspaces/{id}/variables/import";
    LIST_WORKSPACE_FILES: 1 = Get "/api/v1/workspaces/{id}/files";
    PUT_WORKSPACE_FILE: 1 = Put "/api/v1/workspaces/{id}/files";
    DELETE_WORKSPACE_FILE: 2 = Delete "/api/v1/workspaces/{id}/files/{file_id}";
    GET_EFFECTIVE_VARIABLES: 1 = Get "/api/v1/workspaces/{id}/variables/effective";
    GET_WORKSPACE_VARIABLE: 2 = Get "/api/v1/workspaces/{id}/variables/{variable_id}";
    UPDATE_WORKSPACE_VARIABLE: 2 = Patch "/api/v1/workspaces/{id}/variables/{variable_id}";
    DELETE_WORKSPACE_VARIABLE: 2 = Delete "/api/v1/workspaces/{id}/variables/{variable_id}";
    LIST_VARIABLE_SETS: 0 = Get "/api/v1/variable-sets";
    CREATE_VARIABLE_SET: 0 = Post "/api/v1/variable-sets";
    GET_VARIABLE_SET: 1 = Get "/api/v1/variable-sets/{id}";
    UPDATE_VARIABLE_SET: 1 = Patch "/api/v1/variable-sets/{id}";
    DELETE_VARIABLE_SET: 1 = Delete "/api/v1/variable-sets/{id}";
    LIST_SET_VARIABLES: 1 = Get "/api/v1/variable-sets/{id}/variables";
    CREATE_SET_VARIABLE: 1 = Post "/api/v1/variable-sets/{id}/variables";
    IMPORT_SET_VARIABLES: 1 = Post "/api/v1/variable-sets/{id}/variables/import";
    GET_SET_VARIABLE: 2 = Get "/api/v1/variable-sets/{id}/variables/{variable_id}";
    UPDATE_SET_VARIABLE: 2 = Patch "/api/v1/variable-sets/{id}/variables/{variable_id}";
    DELETE_SET_VARIABLE: 2 = Delete "/api/v1/variable-sets/{id}/variables/{variable_id}";
    LIST_VARIABLE_SET_WORKSPACES: 1 = Get "/api/v1/variable-sets/{id}/workspaces";
    ATTACH_VARIABLE_SET: 2 = Put "/api/v1/variable-sets/{id}/workspaces/{workspace_id}";
    DETACH_VARIABLE_SET: 2 = Delete "/api/v1/variable-sets/{id}/workspaces/{workspace_id}";

    LIST_RUNS: 0 = Get "/api/v1/runs";
    TRIGGER_RUN: 0 = Post "/api/v1/runs";
    GET_RUN: 1 = Get "/api/v1/runs/{id}";
    CANCEL_RUN: 1 = Post "/api/v1/runs/{id}/cancel";
    PROMOTE_RUN: 1 = Post "/api/v1/runs/{id}/promote";
    RELEASE_RUN: 1 = Post "/api/v1/runs/{id}/release";
    REPEAT_RUN: 1 = Post "/api/v1/runs/{id}/repeat";
    LIST_RUN_VARIABLES: 1 = Get "/api/v1/runs/{id}/variables";
    LIST_STEPS: 1 = Get "/api/v1/runs/{id}/steps";
    READ_LOG: 1 = Get "/api/v1/runs/{id}/logs";
    GET_EARLY_DIFF: 1 = Get "/api/v1/runs/{id}/early-diff";
    GET_PLAN: 1 = Get "/api/v1/runs/{id}/plan";
    LIST_PLAN_CHANGES: 1 = Get "/api/v1/runs/{id}/plan/changes";
    GET_PLAN_TEXT: 1 = Get "/api/v1/runs/{id}/plan/text";
    LIST_RUN_COMMENTS: 1 = Get "/api/v1/runs/{id}/comments";
    CREATE_RUN_COMMENT: 1 = Post "/api/v1/runs/{id}/comments";
    DELETE_RUN_COMMENT: 2 = Delete "/api/v1/runs/{id}/comments/{comment_id}";
    LIST_FINDINGS: 1 = Get "/api/v1/runs/{id}/findings";
    GET_RUN_REVIEW: 1 = Get "/api/v1/runs/{id}/review";
    LIST_HELD_APPLIES: 0 = Get "/api/v1/held-applies";
    GET_APPROVALS: 1 = Get "/api/v1/runs/{id}/approvals";
    LIST_ARTIFACTS: 1 = Get "/api/v1/runs/{id}/artifacts";
    LIST_UNRECORDED: 1 = Get "/api/v1/runs/{id}/unrecorded-resources";
    GET_RUN_PROGRESS: 1 = Get "/api/v1/runs/{id}/progress";
    DOWNLOAD_ARTIFACT: 2 = Get "/api/v1/runs/{id}/artifacts/{kind}";
    LIST_SCHEDULES: 0 = Get "/api/v1/schedules";
    GET_SCHEDULE: 1 = Get "/api/v1/schedules/{id}";
    UPDATE_SCHEDULE: 1 = Patch "/api/v1/schedules/{id}";
    DELETE_SCHEDULE: 1 = Delete "/api/v1/schedules/{id}";
    LIST_WORKSPACE_SCHEDULES: 1 = Get "/api/v1/workspaces/{id}/schedules";
    CREATE_SCHEDULE: 1 = Post "/api/v1/workspaces/{id}/schedules";
    APPROVE_RUN: 1 = Post "/api/v1/approvals/{run_id}/approve";
    REJECT_RUN: 1 = Post "/api/v1/approvals/{run_id}/reject";

    LIST_CURRENT_STATES: 0 = Get "/api/v1/current-states";
    LIST_STATE_VERSIONS: 1 = Get "/api/v1/workspaces/{id}/state-versions";
    GET_STATE_VERSION: 1 = Get "/api/v1/state-versions/{id}";
    DOWNLOAD_STATE_VERSION: 1 = Get "/api/v1/state-versions/{id}/download";
    DIFF_STATE_VERSION: 1 = Get "/api/v1/state-versions/{id}/diff";
    GET_STATE_RESOURCE: 1 = Get "/api/v1/state-versions/{id}/resource";
    GET_RESOURCE_HISTORY: 1 = Get "/api/v1/state-versions/{id}/resource-history";
    ROLL_BACK_STATE: 1 = Post "/api/v1/state-versions/{id}/rollback";
    VERSION_OUTPUTS: 1 = Get "/api/v1/state-versions/{id}/outputs";
    WORKSPACE_OUTPUTS: 1 = Get "/api/v1/workspaces/{id}/outputs";
    SEARCH_RESOURCES: 0 = Get "/api/v1/resources";
    LIST_QUARANTINED_STATES: 1 = Get "/api/v1/workspaces/{id}/quarantined-states";
    PROMOTE_QUARANTINED_STATE: 1 = Post "/api/v1/quarantined-states/{id}/promote";
    DOWNLOAD_QUARANTINED_STATE: 1 = Get "/api/v1/quarantined-states/{id}/download";
    DOWNLOAD_DELETED_STATE: 1 = Get "/api/v1/deleted-workspaces/{id}/state";
    DISCARD_QUARANTINED_STATE: 1 = Post "/api/v1/quarantined-states/{id}/discard";
    ACCEPT_NEXT_LINEAGE: 1 = Post "/api/v1/workspaces/{id}/accept-next-lineage";
    GET_STATE_LOCK: 1 = Get "/api/v1/workspaces/{id}/state-lock";
    RELEASE_STATE_LOCK: 1 = Delete "/api/v1/workspaces/{id}/state-lock";

    GET_DRIFT_SUMMARY: 0 = Get "/api/v1/drift/summary";
    GET_DRIFT_REPORT: 1 = Get "/api/v1/drift/{id}";
    SCAN_WORKSPACE_DRIFT: 1 = Post "/api/v1/drift/{id}/scan";
    SCAN_FLEET_DRIFT: 0 = Post "/api/v1/drift/scan";
    CREATE_DRIFT_ACCEPTANCE: 1 = Post "/api/v1/drift/{id}/acceptances";
    DELETE_DRIFT_ACCEPTANCE: 2 = Delete "/api/v1/drift/{id}/acceptances/{acceptance_id}";
    START_DRIFT_REPAIR: 1 = Post "/api/v1/drift/{id}/repair";
    RESUME_DRIFT_REPAIR: 1 = Post "/api/v1/drift/{id}/resume";
    LIST_DRIFT_REPAIR_RULES: 0 = Get "/api/v1/drift-repair-rules";
    CREATE_DRIFT_REPAIR_RULE: 0 = Post "/api/v1/drift-repair-rules";
    DELETE_DRIFT_REPAIR_RULE: 1 = Delete "/api/v1/drift-repair-rules/{id}";
    GET_INVENTORY_SUMMARY: 0 = Get "/api/v1/inventory/summary";
    LIST_ASSETS: 0 = Get "/api/v1/inventory/assets";
    LIST_INVENTORY_SCANS: 0 = Get "/api/v1/inventory/scans";
    START_INVENTORY_SCAN: 0 = Post "/api/v1/inventory/scans";
    LIST_IGNORE_RULES: 0 = Get "/api/v1/inventory/ignore-rules";
    CREATE_IGNORE_RULE: 0 = Post "/api/v1/inventory/ignore-rules";
    DRY_RUN_IGNORE_RULE: 0 = Post "/api/v1/inventory/ignore-rules/dry-run";
    DELETE_IGNORE_RULE: 1 = Delete "/api/v1/inventory/ignore-rules/{id}";
    GENERATE_IMPORT_BLOCKS: 0 = Post "/api/v1/inventory/import-blocks";

    LIST_TASKS: 0 = Get "/api/v1/tasks";
    GET_TASK: 1 = Get "/api/v1/tasks/{id}";
    REPLAY_TASK: 1 = Post "/api/v1/tasks/{id}/replay";

    LIST_AUDIT_ENTRIES: 0 = Get "/api/v1/audit";
    VERIFY_AUDIT: 0 = Get "/api/v1/audit/verify";
    LIST_AUDIT_CHAINS: 0 = Get "/api/v1/audit/chains";
    EXPORT_AUDIT: 0 = Get "/api/v1/audit/export";

    GET_REKEY: 0 = Get "/api/v1/admin/rekey";
    REQUEST_REKEY: 0 = Post "/api/v1/admin/rekey";
    GET_INSTALLATION_STATUS: 0 = Get "/api/v1/admin/status";
    PREVIEW_RETENTION: 0 = Get "/api/v1/admin/retention";
    IMPORT_AWS_PRICES: 0 = Put "/api/v1/admin/aws-prices";
    GET_INSTALLATION_CHECKS: 0 = Get "/api/v1/admin/checks";
    GET_EXECUTOR_STARTUP: 0 = Get "/api/v1/admin/executor-startup";
    PAUSE_INSTALLATION: 0 = Post "/api/v1/admin/pause";
    RESUME_INSTALLATION: 0 = Post "/api/v1/admin/resume";
    GET_SIGN_ON_SETUP: 0 = Get "/api/v1/admin/single-sign-on";
    START_SELF_TEST: 0 = Post "/api/v1/admin/self-test";
    GET_SELF_TEST: 0 = Get "/api/v1/admin/self-test";
    DELETE_SELF_TEST: 0 = Delete "/api/v1/admin/self-test";
    RECOVER_AFTER_RESTORE: 0 = Post "/api/v1/admin/after-restore";

    LIST_TUNABLES: 0 = Get "/api/v1/runtime-config";
    GET_TUNABLE: 1 = Get "/api/v1/runtime-config/{key}";
    SET_TUNABLE: 1 = Put "/api/v1/runtime-config/{key}";
    UNSET_TUNABLE: 1 = Delete "/api/v1/runtime-config/{key}";
    TUNABLE_HISTORY: 1 = Get "/api/v1/runtime-config/{key}/history";
    LIST_ISSUER_KEYS: 0 = Get "/api/v1/auth/issuer-keys";
    ROTATE_ISSUER_KEY: 0 = Post "/api/v1/auth/issuer-keys";
    ROTATE_JWT_SECRET: 0 = Post "/api/v1/auth/jwt-secrets";

    GET_CHECKOV: 0 = Get "/api/v1/integrations/checkov";
    UPDATE_CHECKOV: 0 = Put "/api/v1/integrations/checkov";
    DELETE_CHECKOV: 0 = Delete "/api/v1/integrations/checkov";
    CHECKOV_HISTORY: 0 = Get "/api/v1/integrations/checkov/history";
    GET_OPA: 0 = Get "/api/v1/integrations/opa";
    UPDATE_OPA: 0 = Put "/api/v1/integrations/opa";
    DELETE_OPA: 0 = Delete "/api/v1/integrations/opa";
    OPA_HISTORY: 0 = Get "/api/v1/integrations/opa/history";
    GET_INFRACOST: 0 = Get "/api/v1/integrations/infracost";
    UPDATE_INFRACOST: 0 = Put "/api/v1/integrations/infracost";
    DELETE_INFRACOST: 0 = Delete "/api/v1/integrations/infracost";
    INFRACOST_HISTORY: 0 = Get "/api/v1/integrations/infracost/history";
    TEST_INFRACOST: 0 = Post "/api/v1/integrations/infracost/test";
    GET_BUDGET: 0 = Get "/api/v1/integrations/budget";
    UPDATE_BUDGET: 0 = Put "/api/v1/integrations/budget";
    DELETE_BUDGET: 0 = Delete "/api/v1/integrations/budget";
    BUDGET_HISTORY: 0 = Get "/api/v1/integrations/budget/history";
    GET_PROMOTION: 0 = Get "/api/v1/integrations/promotion";
    UPDATE_PROMOTION: 0 = Put "/api/v1/integrations/promotion";
    DELETE_PROMOTION: 0 = Delete "/api/v1/integrations/promotion";
    PROMOTION_HISTORY: 0 = Get "/api/v1/integrations/promotion/history";
    GET_DRIFT: 0 = Get "/api/v1/integrations/drift";
    UPDATE_DRIFT: 0 = Put "/api/v1/integrations/drift";
    DELETE_DRIFT: 0 = Delete "/api/v1/integrations/drift";
    DRIFT_HISTORY: 0 = Get "/api/v1/integrations/drift/history";
    GET_INVENTORY: 0 = Get "/api/v1/integrations/inventory";
    UPDATE_INVENTORY: 0 = Put "/api/v1/integrations/inventory";
    DELETE_INVENTORY: 0 = Delete "/api/v1/integrations/inventory";
    INVENTORY_HISTORY: 0 = Get "/api/v1/integrations/inventory/history";
    GET_SLACK: 0 = Get "/api/v1/integrations/slack";
    UPDATE_SLACK: 0 = Put "/api/v1/integrations/slack";
    DELETE_SLACK: 0 = Delete "/api/v1/integrations/slack";
    SLACK_HISTORY: 0 = Get "/api/v1/integrations/slack/history";
    TEST_SLACK: 0 = Post "/api/v1/integrations/slack/test";
    GET_SMTP: 0 = Get "/api/v1/integrations/smtp";
    UPDATE_SMTP: 0 = Put "/api/v1/integrations/smtp";
    DELETE_SMTP: 0 = Delete "/api/v1/integrations/smtp";
    SMTP_HISTORY: 0 = Get "/api/v1/integrations/smtp/history";
    TEST_SMTP: 0 = Post "/api/v1/integrations/smtp/test";
    GET_TEAMS: 0 = Get "/api/v1/integrations/teams";
    UPDATE_TEAMS: 0 = Put "/api/v1/integrations/teams";
    DELETE_TEAMS: 0 = Delete "/api/v1/integrations/teams";
    TEAMS_HISTORY: 0 = Get "/api/v1/integrations/teams/history";
    TEST_TEAMS: 0 = Post "/api/v1/integrations/teams/test";
    GET_WEBHOOK: 0 = Get "/api/v1/integrations/webhook";
    UPDATE_WEBHOOK: 0 = Put "/api/v1/integrations/webhook";
    DELETE_WEBHOOK: 0 = Delete "/api/v1/integrations/webhook";
    WEBHOOK_HISTORY: 0 = Get "/api/v1/integrations/webhook/history";
    GET_INFRA_REPO: 0 = Get "/api/v1/integrations/infra-repo";
    UPDATE_INFRA_REPO: 0 = Put "/api/v1/integrations/infra-repo";
    DELETE_INFRA_REPO: 0 = Delete "/api/v1/integrations/infra-repo";
    INFRA_REPO_HISTORY: 0 = Get "/api/v1/integrations/infra-repo/history";
    GET_NOTIFICATION: 0 = Get "/api/v1/integrations/notification";
    UPDATE_NOTIFICATION: 0 = Put "/api/v1/integrations/notification";
    DELETE_NOTIFICATION: 0 = Delete "/api/v1/integrations/notification";
    NOTIFICATION_HISTORY: 0 = Get "/api/v1/integrations/notification/history";
    TEST_NOTIFICATION: 0 = Post "/api/v1/integrations/notification/test";
}

/// The sign-in function serves it, so it is not in the OpenAPI document.
pub(crate) const CHECK_SIGN_ON: Route<0> = Route::new(Method::Post, "/api/v1/auth/oidc/check");

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_stays_one_segment_of_the_path() {
        assert_eq!(
            DOWNLOAD_ARTIFACT.path(["0190", "a/../b?c"]),
            "/api/v1/runs/0190/artifacts/a%2F..%2Fb%3Fc"
        );
    }

    #[test]
    fn no_call_is_declared_twice() {
        for (index, route) in TABLE.iter().enumerate() {
            assert!(!TABLE[index + 1..].contains(route), "{route:?}");
        }
    }
}

//! Every code of a notice, with its class. Codes are stored and published, so one is never renamed.

/// What a notice means for the plan of its run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Class {
    /// The plan itself is in doubt, so that only a user may approve it.
    Doubt,
    /// It qualifies the plan's summary, as a failed check does, and stops automation until an admin accepts it.
    Caveat,
    /// A caveat that is not about what the apply does, or that repeats a fact which the decision evaluates directly.
    HarmlessCaveat,
    /// The plan's summary is as reliable as it is without the notice.
    Advisory,
    /// It concerns a request, such as a change of a setting, and no run has it.
    Request,
}

impl Class {
    /// An unknown code is a caveat.
    pub fn of(code: &str) -> Self {
        CODES.iter().find(|(known, _)| *known == code).map_or(Self::Caveat, |(_, class)| *class)
    }
}

macro_rules! notice_codes {
    ($($(#[$doc:meta])* $name:ident = $code:literal, $class:ident;)*) => {
        $($(#[$doc])* pub const $name: &str = $code;)*

        pub const CODES: &[(&str, Class)] = &[$(($name, Class::$class),)*];
    };
}

notice_codes! {
    /// The stack's state is stored elsewhere, so the plan would create existing resources again.
    UNADOPTED_STATE = "unadopted_state", Doubt;
    /// The run did not find the pinned state in the workspace's own backend.
    UNACCEPTED_BACKEND = "unaccepted_backend", Doubt;
    /// The workspace's variables are no longer those of the plan.
    VARIABLES_CHANGED = "variables_changed", Doubt;
    /// The plan read an adopted workspace's old state, whose outputs have changed since.
    OUTDATED_UPSTREAM_OUTPUTS = "outdated_upstream_outputs", Doubt;
    /// Another workspace's shared outputs are no longer those that the plan read.
    SHARED_OUTPUTS_CHANGED = "shared_outputs_changed", Doubt;
    /// The workspace's agent pool or executor profile is no longer that of the run.
    PLACEMENT_CHANGED = "placement_changed", Doubt;
    /// The plan would undo changes that its base commit lacks. As an error, it is the executor's refusal to continue.
    OUTDATED_BASE_CODE = "outdated_base", Doubt;
    /// The apply would drop installed Helm values that the workspace does not set.
    DROPPED_VALUES = "dropped_values", Doubt;
    /// A stored warning of a step that has no code of its own.
    STEP_WARNING = "step_warning", Caveat;
    /// After the apply, a Helm release would no longer use one of its volume claims.
    ABANDONED_CLAIM = "abandoned_claim", Doubt;
    /// The apply would delete, replace or re-create resources of a catalog instance.
    RESOURCE_LOSS = "resource_loss", Doubt;
    /// Plumbline changed files in the checkout that the plan may read.
    CHECKOUT_CHANGED = "checkout_changed", Caveat;
    /// The workspace's environment is a guess that no admin has confirmed.
    GUESSED_ENVIRONMENT = "guessed_environment", Advisory;
    /// An input of the plan may be a Terragrunt mock output. Such a plan is never approved or applied.
    MOCK_OUTPUTS = "mock_outputs", Doubt;
    /// A Terragrunt hook runs with the credentials of the apply.
    TERRAGRUNT_HOOK = "terragrunt_hook", Advisory;
    /// An `exclude` block keeps a run that no user started away from its Terragrunt unit. The run is cancelled.
    UNIT_EXCLUDED = "unit_excluded", Caveat;
    /// A past run used the committed files of a unit that a Terragrunt stack generates.
    STACKS_IGNORED = "stacks_ignored", Advisory;
    /// A `-target` address matches no resource.
    UNMATCHED_TARGET = "unmatched_target", Doubt;
    /// A setting has no effect in a run, and that cannot change what the plan applies. Otherwise it is `ignored_setting`.
    UNUSED_SETTING = "unused_setting", Advisory;
    /// A pull request conflicts with its target branch. The summary names only the branch and files.
    MERGE_CONFLICT = "merge_conflict", Caveat;
    /// Terraform refused a plan that destroys a resource with `prevent_destroy`.
    PREVENT_DESTROY = "prevent_destroy", Caveat;
    /// A Helm apply stopped before it began, because the cluster is no longer as its plan found it.
    CLUSTER_CHANGED = "cluster_changed", Caveat;

    ADOPTED_UPSTREAM_STATE = "adopted_upstream_state", Advisory;
    APPROVAL_WITHHELD = "approval_withheld", HarmlessCaveat;
    ASSUMED_REGION = "assumed_region", Advisory;
    ASSUMED_VERSION = "assumed_version", Advisory;
    CHECK_FAILED = "check_failed", Caveat;
    DECRYPTION_FAILED = "decryption_failed", Caveat;
    DEFAULT_WORKSPACE_NAME = "default_workspace_name", Caveat;
    DESTROY_NOT_ALLOWED = "destroy_not_allowed", Advisory;
    DISABLED_DEPENDENCY = "disabled_dependency", Caveat;
    DISK_FULL = "disk_full", Caveat;
    DRIFT_REPAIR_BASE = "drift_repair_base", Caveat;
    DRIFT_REPAIR_EMPTY = "drift_repair_empty", Caveat;
    DRIFT_REPAIR_REFUSED = "drift_repair_refused", Caveat;
    DRIFT_REPAIR_STOPPED = "drift_repair_stopped", Caveat;
    EXCLUDED_FROM_GROUP = "excluded_from_group", Caveat;
    EXECUTOR_STOPPED = "executor_stopped", Caveat;
    GATE_INCOMPLETE = "gate_incomplete", HarmlessCaveat;
    HELM_ERROR = "helm_error", Caveat;
    HELM_LINT = "helm_lint", Advisory;
    HELM_OBJECT = "helm_object", Caveat;
    HELM_WARNING = "helm_warning", Advisory;
    HIDDEN_VALUE = "hidden_value", Advisory;
    HOOKS_SKIPPED = "hooks_skipped", Caveat;
    IGNORED_SETTING = "ignored_setting", Caveat;
    LOG_TRUNCATED = "log_truncated", Advisory;
    MISSING_ARCHIVE = "missing_archive", Advisory;
    MISSING_AWS_PROFILE = "missing_aws_profile", Caveat;
    MISSING_DEPENDENCY = "missing_dependency", Caveat;
    MISSING_PROGRAM = "missing_program", Caveat;
    NEW_STATE = "new_state", Caveat;
    NEWER_PROTECTION = "newer_protection", Caveat;
    NO_COST_ESTIMATE = "no_cost_estimate", Advisory;
    OUTPUTS_FROM_COPY = "outputs_from_copy", Caveat;
    OUTSIDE_CHANGE = "outside_change", Caveat;
    PARTIAL_PLAN = "partial_plan", HarmlessCaveat;
    POLICY_NOT_APPLIED = "policy_not_applied", Caveat;
    POLICY_PARTLY_APPLIED = "policy_partly_applied", Caveat;
    POST_APPLY_FAILED = "post_apply_failed", Caveat;
    PROVIDER_KILLED = "provider_killed", Caveat;
    SHARED_OUTPUTS_WITHHELD = "shared_outputs_withheld", Caveat;
    STATE_NOT_COPIED = "state_not_copied", Caveat;
    TERRAFORM_ERROR = "terraform_error", Caveat;
    TERRAFORM_WARNING = "terraform_warning", Advisory;
    TOO_MANY_SECRETS = "too_many_secrets", HarmlessCaveat;
    TOOL_FAILED = "tool_failed", Caveat;
    TOOL_KILLED = "tool_killed", Caveat;
    UNCOUNTED_CHANGES = "uncounted_changes", HarmlessCaveat;
    UNMANAGED_ADDITIONS = "unmanaged_additions", HarmlessCaveat;
    UNUSED_VARIABLE = "unused_variable", Advisory;
    UPSTREAM_UNAPPLIED = "upstream_unapplied", Caveat;
    VARIABLES_NOT_PROMOTED = "variables_not_promoted", Caveat;

    FORKS_ALLOWED = "forks_allowed", Request;
    DIFFS_SHOWN = "diffs_shown", Request;
    REQUIRED_CHECKS_ONLY = "required_checks_only", Request;
    RULE_GIVES_CREDENTIALS = "rule_gives_credentials", Request;
    PLAN_BESIDE_SCAN = "plan_beside_scan", Request;
    COST_DATA_SHARED = "cost_data_shared", Request;
    STATE_STORAGE_CHANGED = "state_storage_changed", Request;
    UNREVIEWED_APPLY = "unreviewed_apply", Request;
    UNREVIEWED_DESTROY = "unreviewed_destroy", Request;
    ROLLOUT_HALTED = "rollout_halted", Request;
    UPLOADS_ALLOWED = "uploads_allowed", Request;
    LOCAL_EXECUTION = "local_execution", Request;
    BUILD_GETS_SECRETS = "build_gets_secrets", Request;
    BUILD_GETS_CREDENTIALS = "build_gets_credentials", Request;
    NO_PLAN_ROLE = "no_plan_role", Request;
    APPLY_IDENTITY_BEFORE_MERGE = "apply_identity_before_merge", Request;
    UNREGISTERED_ACCOUNT = "unregistered_account", Request;
    OUTDATED_BRANCH_TRUST = "outdated_branch_trust", Request;
    RUNS_KEEP_POOL = "runs_keep_pool", Request;
    POOL_OFFLINE = "pool_offline", Request;
    AGENTS_NOT_TRUSTED = "agents_not_trusted", Request;
    PROFILE_NOT_OFFERED = "profile_not_offered", Request;
    POOL_REFUSES_UPLOADS = "pool_refuses_uploads", Request;
    SENSITIVE_OUTPUTS_SHARED = "sensitive_outputs_shared", Request;
    WORKSPACES_OPTED_IN = "workspaces_opted_in", Request;
    UNUSED_REPOSITORY = "unused_repository", Request;
    UNREVIEWED_CI_CODE = "unreviewed_ci_code", Request;
    SHORT_LOGIN = "short_login", Request;
    ALLOW_WAIVES = "allow_waives", Request;
    COMMANDS_WAIVED = "commands_waived", Request;
    KEPT_STATE_GAP = "kept_state_gap", Request;
    UNMATCHED_SELECTOR = "unmatched_selector", Request;
    GUESSES_LEFT_OUT = "guesses_left_out", Request;
    INEFFECTIVE_GRANT = "ineffective_grant", Request;
    CLOUD_BLOCK_RIGHTS = "cloud_block_rights", Request;
}

//! Every public path of the released `plumbline-core`. This file stops compiling if one of them is removed.

#![expect(unused_imports, reason = "the test is that these paths resolve")]

const _: () = {
    use plumbline_core::{Deps, Endpoints};
};
const _: () = {
    use plumbline_core::access::{
        AccessError, Actor, Capability, Credential, Ctx, Permission, Role, Scope, TraceParent,
    };
};
const _: () = {
    use plumbline_core::adapters::{
        Branches, DirectoryStore, FileList, Git, GitError, GitLogin, Grant, GrantError, InProcessWaker,
        LocalLauncher, NoWaker,
    };
};
const _: () = {
    use plumbline_core::adapters::web::{
        Answer, Bounds, Question, Trust, WebError, addresses_of, ask, away, below, distrusted, get,
        is_distrust,
    };
};
const _: () = {
    use plumbline_core::api_keys::{
        ApiKeyError, ApiKeyView, KeyOfRule, MintedKey, NewApiKey, Rotation, RuleKey, TOKEN_PREFIX, distinct,
    };
};
const _: () = {
    use plumbline_core::api_keys::service::{
        authenticate, create, create_for_rule, end_elsewhere, forget, get, list, regenerate, revoke, rotate,
    };
};
const _: () = {
    use plumbline_core::approval_rules::{
        ApprovalRule, Moment, NewApprovalRule, RuleState, Vote, Weekday, Window, applies, standing,
        turned_away,
    };
};
const _: () = {
    use plumbline_core::approval_rules::service::{Approved, create, delete, list, standing, vote};
};
const _: () = {
    use plumbline_core::audit::{
        Action, AuditError, Broken, BrokenCheckpoint, ChainId, ChainWalk, Chains, CheckpointBody,
        CheckpointFault, CheckpointLink, CheckpointView, CheckpointWalk, Cursor, Draft, EXPORT_FORMAT, Entry,
        EntryPage, EntryView, Export, ExportError, ExportLine, ExportWalk, ExportedEntry, Fault, Fields,
        Filter, HeadView, Link, LocalSigner, PublicKey, PublicKeyError, SignatureAlgorithm, Signed,
        SignedCheckpoint, Verification, link_hash,
    };
};
const _: () = {
    use plumbline_core::audit::service::{
        chains, checkpoint, export, list, record, record_all, record_read, verify,
    };
};
const _: () = {
    use plumbline_core::business_units::{
        BusinessUnitChange, BusinessUnitError, BusinessUnitView, NewBusinessUnit, check_name, check_slug,
    };
};
const _: () = {
    use plumbline_core::business_units::service::{
        create, ensure_default, find_archived, find_seen, find_slug, get, list, lock, rename, require_in_use,
        set_archived,
    };
};
const _: () = {
    use plumbline_core::callers::{authenticate, authenticate_newcomer, identify};
};
const _: () = {
    use plumbline_core::catalog::{
        Catalog, CatalogChange, CatalogError, CatalogFile, CatalogVersion, Chart, ChartTarget, HealthCheck,
        Inputs, Lifetime, Module, NewCatalog, OutputSource, Rollout, RolloutState, Service, ServiceChange,
        ServiceView, Size, Target, compare, merge, parse, placed, targets,
    };
};
const _: () = {
    use plumbline_core::catalog::service::{apply, compare, get, set_rollout, versions};
};
const _: () = {
    use plumbline_core::ci_logins::{CiKey, CiLogin, CiLoginError, NewTrustRule, TrustRuleView};
};
const _: () = {
    use plumbline_core::ci_logins::service::{create, delete, get, list, login};
};
const _: () = {
    use plumbline_core::ci_logins::tasks::fetch_keys;
};
const _: () = {
    use plumbline_core::cloud_accounts::{
        Cloud, CloudAccountError, CredentialsError, MaskedSecret, UsedBy, UsedCredential,
    };
};
const _: () = {
    use plumbline_core::cloud_accounts::aws::{
        AwsAccount, AwsAccountChange, AwsFields, AwsSettings, AwsTest, NewAwsAccount, is_region,
    };
};
const _: () = {
    use plumbline_core::cloud_accounts::aws::service::{create, delete, get, list, request_test, update};
};
const _: () = {
    use plumbline_core::cloud_accounts::azure::{
        AzureFields, AzureSettings, AzureSubscription, AzureSubscriptionChange, AzureTest,
        NewAzureSubscription,
    };
};
const _: () = {
    use plumbline_core::cloud_accounts::azure::service::{create, delete, get, list, request_test, update};
};
const _: () = {
    use plumbline_core::cloud_accounts::clusters::{
        Cluster, ClusterChange, ClusterFields, ClusterSettings, ClusterTest, Kubeconfig, NewCluster,
    };
};
const _: () = {
    use plumbline_core::cloud_accounts::clusters::service::{
        create, delete, get, list, request_test, update,
    };
};
const _: () = {
    use plumbline_core::cloud_accounts::credentials::{Asked, Granted, for_attempt, record_use};
};
const _: () = {
    use plumbline_core::cloud_accounts::gcp::{
        GcpFields, GcpProject, GcpProjectChange, GcpSettings, GcpTest, NewGcpProject, ServiceAccount,
    };
};
const _: () = {
    use plumbline_core::cloud_accounts::gcp::service::{create, delete, get, list, request_test, update};
};
const _: () = {
    use plumbline_core::cloud_accounts::tasks::{
        AwsTrial, AzureTrial, ClusterTrial, GcpTrial, WayIn, open_aws_trial, open_azure_trial,
        open_cluster_trial, open_gcp_trial,
    };
};
const _: () = {
    use plumbline_core::cloud_accounts::trusting::{Trusting, trusting};
};
const _: () = {
    use plumbline_core::config::{
        Changed, ChannelTest, ConfigError, Fallback, FieldView, HistoryEntry, INTEGRATIONS, InfracostTest,
        Integration, IntegrationView, Kind, Level, OverrideError, Overrides, SecretShape, SecretView,
        Setting, SettingView, ShownValues, SlackTest, TextShape, TimeUnit, Value, Values,
    };
};
const _: () = {
    use plumbline_core::config::registry::{
        ACCESS_TOKEN_EXPIRE_MINUTES, AUTH_PROVIDER, BCRYPT_COST, BUDGET_MODE, BUDGET_MONTHLY_INCREASE_MAX,
        CATALOG_BUSINESS_UNIT, CHECKOV_MODE, GITHUB_ORG, INFRA_REPO_URL, INFRACOST_API_KEY,
        INFRACOST_CURRENCY, METRICS_TOKEN, NOTIFICATION_EVENTS, NOTIFICATION_SECRET,
        NOTIFICATION_WEBHOOK_URL, OIDC_CLIENT_ID, OIDC_CLIENT_SECRET, OIDC_DEFAULT_BUSINESS_UNIT,
        OIDC_DEFAULT_ROLE, OIDC_ISSUER, OIDC_REDIRECT_URI, OIDC_ROLE_CLAIM, OIDC_ROLE_MAPPING, OIDC_SCOPES,
        OPA_BUNDLED_SEVERITY, OPA_GIT_SEVERITY, OPA_MODE, OPA_REPO_DIR, OPA_REPO_REF, OPA_REPO_URL,
        OPA_REQUIRED_TAGS, OPA_USE_BUNDLED, PROMOTION_ENVIRONMENTS, REFRESH_TOKEN_EXPIRE_HOURS,
        RUN_SECRETS_HOURS, SETTINGS, SLACK_BOT_TOKEN, SLACK_CHANNEL_ID, SLACK_CHANNEL_NAME, SLACK_EVENTS,
        SLACK_TEAM_NAME, SLACK_WEBHOOK_URL, SMTP_AUTHORITIES, SMTP_EVENTS, SMTP_FROM, SMTP_HOST,
        SMTP_PASSWORD, SMTP_PORT, SMTP_TO, SMTP_USERNAME, STATE_VERSION_DAYS, STATE_VERSIONS, TEAMS_EVENTS,
        TEAMS_WEBHOOK_URL, WEBHOOK_SECRET, find_platform,
    };
};
const _: () = {
    use plumbline_core::config::service::{
        bcrypt_cost, delete_integration, get_integration, get_tunable, integration_history, list_tunables,
        of_unit, platform, request_test, run_secret_age, set_tunable, shown_of_unit, state_retention,
        tunable_history, update_integration,
    };
};
const _: () = {
    use plumbline_core::config::tasks::{open_infracost_key, open_slack_token};
};
const _: () = {
    use plumbline_core::costs::{
        Catalogue, CatalogueError, CostError, CostReport, Decimal, NotADecimal, ResourceCost, estimate,
        findings,
    };
};
const _: () = {
    use plumbline_core::costs::infracost::{arguments, environment, estimate};
};
const _: () = {
    use plumbline_core::db::{
        Conn, Connect, Db, DbError, MIGRATIONS, Migration, Param, PgMode, Query, Row, Tx, migrate,
        pending_migrations,
    };
};
const _: () = {
    use plumbline_core::db::testing::{
        CLUSTER_URL_VARIABLE, Preparation, TestDatabase, checked_after, set_clock_offset,
    };
};
const _: () = {
    use plumbline_core::deps::{Deps, Endpoints};
};
const _: () = {
    use plumbline_core::digest::{Sha256Digest, Sha256Hasher};
};
const _: () = {
    use plumbline_core::discovery::{
        CANDIDATES_MAX, Candidate, DiscoverRequest, Discovered, Found, ImportEntry, ImportRequest,
        ImportResult, ImportedWorkspace, Oddity, SkippedEntry, candidate_at, discover, repository_name,
    };
};
const _: () = {
    use plumbline_core::discovery::service::{request_discovery, request_import};
};
const _: () = {
    use plumbline_core::discovery::tasks::{import, look};
};
const _: () = {
    use plumbline_core::dispatch::{dead_lettered, fail_attempt, lock_subject};
};
const _: () = {
    use plumbline_core::executors::{ExecutorCaller, ExecutorError, InstanceCaller, TaskIdentity};
};
const _: () = {
    use plumbline_core::executors::instances::{InstanceCaller, authenticate};
};
const _: () = {
    use plumbline_core::executors::liveness::{adopt_unrecorded, refresh_fates, stop_unwanted, void_ticket};
};
const _: () = {
    use plumbline_core::executors::readers::{RUN_PASSWORD_PREFIX, RunReader, find};
};
const _: () = {
    use plumbline_core::executors::service::{
        ExecutorCaller, authenticate, find_of_attempt, heartbeat, is_to_stop, launch_failed, mark_stopped,
        prepare_launch, record_launched, request_stop, still_holds,
    };
};
const _: () = {
    use plumbline_core::executors::trade::trade;
};
const _: () = {
    use plumbline_core::gates::{
        FINDINGS_MAX, Finding, FindingCounts, GateError, GateKind, GateMode, GateModes, GateReport,
        GateResult, Refused, Severity, Verdict, Waived, Waiver, conclude, missing, refused, refused_now,
        waive,
    };
};
const _: () = {
    use plumbline_core::gates::service::{Facts, for_attempt, modes};
};
const _: () = {
    use plumbline_core::gates::waivers::{NewWaiver, create, end, list};
};
const _: () = {
    use plumbline_core::git_credentials::{
        AppKey, GitCredential, GitCredentialChange, GitCredentialError, GitCredentialKind,
        GitCredentialUsage, GitSecret, MaskedSecret, NewGitCredential, Place, Settings, TestGitCredential,
        TestOutcome, TestResult, UsingWorkspace, best, covers,
    };
};
const _: () = {
    use plumbline_core::git_credentials::app_tokens::{
        AppTokenError, InstallationToken, USERNAME, check_key, mint,
    };
};
const _: () = {
    use plumbline_core::git_credentials::service::{create, delete, get, list, request_test, update, usage};
};
const _: () = {
    use plumbline_core::git_credentials::ssh::Files;
};
const _: () = {
    use plumbline_core::git_credentials::tasks::test;
};
const _: () = {
    use plumbline_core::git_credentials::uses::{
        Opened, UsedBy, find, find_for_charts, find_for_run, record, record_each,
    };
};
const _: () = {
    use plumbline_core::idempotency::{Answer, Begun, IdempotencyError, Key, principal};
};
const _: () = {
    use plumbline_core::idempotency::service::{begin, fingerprint, forget, store};
};
const _: () = {
    use plumbline_core::ids::{
        ApiKeyId, ApprovalRuleId, ArtifactId, AwsAccountId, AzureSubscriptionId, BlobId, BusinessUnitId,
        ClusterId, ExecutorId, GateWaiverId, GcpProjectId, GitCredentialId, IdSource, InstanceId,
        IssuerKeyId, JwtSecretId, PolicyId, PreviewId, QuarantinedStateId, ResourceId, RunCommentId, RunId,
        ScheduleId, SessionId, StateStoreId, StateUploadId, StateVersionId, TaskId, TrustRuleId, UserId,
        VariableId, VariableSetId, WorkspaceId,
    };
};
const _: () = {
    use plumbline_core::instances::{
        Fleet, FleetService, Instance, InstanceChange, InstanceDetail, InstanceError, InstanceEvent,
        InstanceStatus, NewInstance, RevealedOutputs, UnknownRelease, UnseenCluster, lifetime, release_name,
        way_to_deleting,
    };
};
const _: () = {
    use plumbline_core::instances::fleet::get;
};
const _: () = {
    use plumbline_core::instances::modules::advance;
};
const _: () = {
    use plumbline_core::instances::releases::{Compared, compare, enqueue_due, not_seen, now};
};
const _: () = {
    use plumbline_core::instances::rollouts::advance;
};
const _: () = {
    use plumbline_core::instances::service::{create, delete, get, list, retry, reveal, update};
};
const _: () = {
    use plumbline_core::instances::sweeps::{expire, resume_removals};
};
const _: () = {
    use plumbline_core::instances::tasks::{
        begin_attempt, dead_lettered, done, failed, lock_subject, operation_of,
    };
};
const _: () = {
    use plumbline_core::issuer_keys::{
        Discovery, IssuerError, IssuerKeyStatus, IssuerKeyView, IssuerOff, Jwk, Jwks, LocalTokenSigner,
        RotateIssuerKey, RotatedIssuerKey, RsaKeyError, RsaPublicKey, TOKEN_AGE_MAX, check_audience, issuer,
        subject,
    };
};
const _: () = {
    use plumbline_core::issuer_keys::service::{JWKS_PATH, discovery, forget, issuer, jwks, list, rotate};
};
const _: () = {
    use plumbline_core::issuer_keys::tokens::issue;
};
const _: () = {
    use plumbline_core::limits::Limits;
};
const _: () = {
    use plumbline_core::metrics::{Metrics, Mishap, QueueDepth, TaskCounts};
};
const _: () = {
    use plumbline_core::metrics::service::{count, scrape};
};
const _: () = {
    use plumbline_core::notifications::{
        Channel, Encryption, Errand, Event, News, Notice, PlannedCounts, RunFacts, WorkspaceFacts,
        encryption_at, wait_after,
    };
};
const _: () = {
    use plumbline_core::notifications::messages::Message;
};
const _: () = {
    use plumbline_core::notifications::messages::mail::{subject, text};
};
const _: () = {
    use plumbline_core::notifications::messages::slack::render;
};
const _: () = {
    use plumbline_core::notifications::messages::teams::render;
};
const _: () = {
    use plumbline_core::notifications::messages::webhook::{render, render_test, signature};
};
const _: () = {
    use plumbline_core::notifications::service::announce;
};
const _: () = {
    use plumbline_core::notifications::tasks::{Delivery, Destination, Letter, open};
};
const _: () = {
    use plumbline_core::oidc_logins::{
        CLI_PORT_MIN, COOKIE_AGE, ClaimsError, Cli, CliError, Granted, Identity, MappingError, OidcError,
        Refusal, RoleMapping, is_over,
    };
};
const _: () = {
    use plumbline_core::oidc_logins::service::{admit, claim, forget, record_failure};
};
const _: () = {
    use plumbline_core::oidc_logins::settings::{CALLBACK, Mode, Provider, Settings, advertised, find};
};
const _: () = {
    use plumbline_core::oidc_logins::trade::{CodeTrade, trade};
};
const _: () = {
    use plumbline_core::page::{Page, PageRequest};
};
const _: () = {
    use plumbline_core::plans::{
        AttributeChange, BookUnreadable, ChangeKind, EdgeKind, GraphEdge, GraphNode, INDEX_BYTES_MAX, Known,
        PageRange, PlanAction, PlanBook, PlanChange, PlanGraph, PlanIndex, PlanRisk, PlanSummary,
        PlanUnreadable, ReadPlan, RiskClass, RiskCount, Scrub, read_plan, summarise,
    };
};
const _: () = {
    use plumbline_core::policies::{
        Candidate, CheckStatus, NewPolicy, Policy, PolicyChange, PolicyCheck, PolicyError, PolicySource,
        PolicyVersion, PolicyVersionSource, PolicyWithSource, TestPolicies, VerifyPolicy, required_tags,
    };
};
const _: () = {
    use plumbline_core::policies::service::{
        create, delete, for_run, get, list, restore, update, version, versions,
    };
};
const _: () = {
    use plumbline_core::policies::tasks::{TestPayload, record_check, to_check, to_test, to_verify};
};
const _: () = {
    use plumbline_core::policies::trials::{request_test, request_verification};
};
const _: () = {
    use plumbline_core::ports::{
        BlobError, BlobHead, BlobPrefix, BlobStore, CallerArn, CallerIdentity, CheckpointSigner,
        ExecutorFate, IdentityError, LaunchError, LaunchRequest, Launcher, NamedSigner, OpenError,
        OpenedStore, PartWriter, Pieces, SignerError, StateStores, TokenSigner, UploadTerms, Waker,
        check_key, holds, settle,
    };
};
const _: () = {
    use plumbline_core::presence::{PresenceError, PresenceView};
};
const _: () = {
    use plumbline_core::presence::service::{forget, list, ping};
};
const _: () = {
    use plumbline_core::previews::{Preview, PreviewGroup, Shape};
};
const _: () = {
    use plumbline_core::previews::service::{create, get};
};
const _: () = {
    use plumbline_core::promotions::{Chain, NewPromotion, Promotion, PromotionError};
};
const _: () = {
    use plumbline_core::promotions::service::promote;
};
const _: () = {
    use plumbline_core::protocol::{
        ApplyBegun, ApplyDone, ArtifactKind, Assignment, AttemptFailed, AwsCredentials, AwsKeys, AwsRole,
        Bundle, CancelMode, ChartLogin, ChartLogins, ChartLoginsRequest, ClusterAccess, CostSettings,
        EksAccess, FailureKind, GateSettings, GitCredential, HeartbeatAnswer, IdentityProof, IdentityToken,
        IdentityTokenRequest, InstanceBundle, InstanceDone, InstanceOrder, LeaseTerms, LogAnswer, Operation,
        OutputKey, PinnedState, PlanBlocked, PlanDone, PlanReference, PolicyRepository, PolicySet,
        PolicyText, Presigned, RunCommand, RunPhase, Source, StateUploadAnswer, StateUploadBegin,
        StateUploadCommit, StepReport, StepSpec, StepStatus, TokenFile, TokenFor, Tool, TouchedReport,
        TouchedResource, TradeRequest, UploadAnswer, UploadBegin, VERSION, Variable, Waiver,
    };
};
const _: () = {
    use plumbline_core::rate_limits;
};
const _: () = {
    use plumbline_core::rate_limits::service::{admit, forget};
};
const _: () = {
    use plumbline_core::rekeys::{
        ColumnProgress, Rekey, RekeyError, RekeyStatus, SEALED_COLUMNS, SealedColumn, Stranger,
    };
};
const _: () = {
    use plumbline_core::rekeys::service::{check_roots, get, request};
};
const _: () = {
    use plumbline_core::rekeys::sweeps::reseal;
};
const _: () = {
    use plumbline_core::releases::{
        Action, Capabilities, ChartSource, Conflicts, Fact, Helm, HelmBlock, HelmUnsupported, History,
        HistoryUnreadable, LiveRelease, Manifest, ManifestError, Object, ObjectChange, ObjectKey, Operation,
        Part, Patience, ReleaseName, ReleasePlan, ReleaseSettings, Revision, RevisionStatus, WantedRelease,
        plan_uninstall, plan_upgrade,
    };
};
const _: () = {
    use plumbline_core::resources::{BadSearch, ResourceError, ResourceView, Search};
};
const _: () = {
    use plumbline_core::resources::service::search;
};
const _: () = {
    use plumbline_core::resources::sweeps::enqueue_due;
};
const _: () = {
    use plumbline_core::resources::tasks::{dead_lettered, enqueue, index};
};
const _: () = {
    use plumbline_core::runs::{
        ApprovalFacts, ArtifactName, ArtifactView, BreakGlass, EndReason, LogPage, NewRun, PlanSummary, Run,
        RunError, RunFilter, RunOptions, RunStatus, RunVariable, Step, StepPhase, Waiting, approval_digest,
        has_changes, steps_of, summarise,
    };
};
const _: () = {
    use plumbline_core::runs::approvals::{Approval, Approvals, approve, reject, standing};
};
const _: () = {
    use plumbline_core::runs::artifacts::{begin, commit, for_apply};
};
const _: () = {
    use plumbline_core::runs::chart_logins::find;
};
const _: () = {
    use plumbline_core::runs::comments::{Decision, RunComment, create, delete, list};
};
const _: () = {
    use plumbline_core::runs::downloads::{
        Download, LIVE_LOG_BYTES_MAX, artifact, find_redacted_plan, get, list,
    };
};
const _: () = {
    use plumbline_core::runs::gates::{blocked, findings};
};
const _: () = {
    use plumbline_core::runs::lifecycle::RunStatus;
};
const _: () = {
    use plumbline_core::runs::locks::{put_back, resume};
};
const _: () = {
    use plumbline_core::runs::logs::{append, compact, read};
};
const _: () = {
    use plumbline_core::runs::pipeline::steps_of;
};
const _: () = {
    use plumbline_core::runs::pipeline::names::{
        AFTER_APPLY, AFTER_PLAN, APPLY, APPROVAL, BEFORE_APPLY, BEFORE_PLAN, CLONE, CONFIGURATION, COST,
        DERIVE, HELM_DEPENDENCIES, HELM_DIFF, HELM_LINT, HELM_STATUS, HELM_UPGRADE, INIT, OUTPUT, PLAN,
        POLICY, PREPARE, SCAN, VERSION,
    };
};
const _: () = {
    use plumbline_core::runs::plans::{ChangeFilter, PlanChanges, PlanView, changes, get, graph};
};
const _: () = {
    use plumbline_core::runs::reports::{
        apply_done, attempt_failed, begin_apply, has_begun_apply, plan_done,
    };
};
const _: () = {
    use plumbline_core::runs::scheduled::{Scheduled, is_under_way, trigger};
};
const _: () = {
    use plumbline_core::runs::service::{
        cancel, find_branch, find_last_applied, find_workspace_of, find_workspace_of_task, get, list,
        permission_for, promote, repeat, start_waiting, steps, trigger, trigger_proven,
    };
};
const _: () = {
    use plumbline_core::runs::steps::report;
};
const _: () = {
    use plumbline_core::runs::sweeps::{
        compact_logs, end_archived, expire_plans, forget_values, start_waiting,
    };
};
const _: () = {
    use plumbline_core::runs::tasks::{
        Attempt, begin_attempt, dead_lettered, lock_subject, phase_of, record_secrets, run_of,
    };
};
const _: () = {
    use plumbline_core::runs::touched::{UnrecordedResource, UnrecordedResources, report, unrecorded};
};
const _: () = {
    use plumbline_core::runs::variables::list;
};
const _: () = {
    use plumbline_core::scans::{CHECKOV, Code, Ended, OUTPUT_BYTES_MAX, Scanner};
};
const _: () = {
    use plumbline_core::schedules::{
        LastTime, NewSchedule, Schedule, ScheduleChange, ScheduleError, ScheduledCommand, Timing,
    };
};
const _: () = {
    use plumbline_core::schedules::service::{create, delete, find_workspace_of, get, list, update};
};
const _: () = {
    use plumbline_core::schedules::sweeps::start_due;
};
const _: () = {
    use plumbline_core::secrets::{
        Domain, Keyring, KeyringError, Place, RootKeyError, SealError, SecretText, exposed, key_id_of,
    };
};
const _: () = {
    use plumbline_core::sessions::{
        Bearer, Claims, NamedUnit, Origin, Place, Requested, SessionError, SessionView, Standing, TokenPair,
        resolve_scope,
    };
};
const _: () = {
    use plumbline_core::sessions::jwt_secrets::{JwtSecretView, RotateJwtSecret, list, rotate};
};
const _: () = {
    use plumbline_core::sessions::own::{end, end_all_of, end_everywhere, end_others_of, list};
};
const _: () = {
    use plumbline_core::sessions::service::{
        authenticate, authenticate_newcomer, forget, identify, login, logout, refresh,
    };
};
const _: () = {
    use plumbline_core::sessions::throttle::{
        Attempt, admit_ci, admit_code, admit_invite, admit_own_password, admit_return,
    };
};
const _: () = {
    use plumbline_core::state_stores::{
        Chosen, Offer, Offers, OpenStores, StateAccess, StateBackend, StatePlace, StateStoreError,
        StoreAccount, choose,
    };
};
const _: () = {
    use plumbline_core::state_stores::service::{
        Home, Located, holders, home_of, locate, open_located, opened,
    };
};
const _: () = {
    use plumbline_core::sweeps::{SweepReport, run_all};
};
const _: () = {
    use plumbline_core::tasks::{
        AttemptExecutor, Backoff, ClaimedTask, Enqueued, FailedAttempt, FinishedOutcome, Lease, LeasePhase,
        LiveLease, NOT_BEGUN_DELAY, NewTask, Silent, TaskClass, TaskError, TaskFilter, TaskKind, TaskStatus,
        TaskView, UNSTARTED_MAX, Verdict, after_failure, attempts_max, backoff, on_silence,
    };
};
const _: () = {
    use plumbline_core::tasks::operators::{get, list, replay};
};
const _: () = {
    use plumbline_core::tasks::service::{
        cancel_subject, claim, enqueue, fail, find_held, find_live, finish, finish_together, give_back,
        go_live, hasten, heartbeat, lock_held, lock_live, next_due, park,
    };
};
const _: () = {
    use plumbline_core::tasks::sweeps::{forget_finished, forget_logins, judge_silent, repair_counters};
};
const _: () = {
    use plumbline_core::text::{is_line, parse_seconds};
};
const _: () = {
    use plumbline_core::tfstates::{
        Addresses, BadLock, BadState, HeldBy, Lock, LockInfo, LockView, LockWaiter, QuarantineReason,
        QuarantinedStateView, RefuseReason, Retention, SERIAL_MAX, Says, StateConsumer, StateDiff,
        StateError, StateFacts, StateHead, StateOutput, StateOutputs, StateVersionView, StateWrites,
        Unreadable, Verdict, Withheld, Write, WriteFence, judge_content, judge_write, parse_state,
    };
};
const _: () = {
    use plumbline_core::tfstates::service::{
        InlineWrite, StateActor, StateBody, WriteOutcome, accept_next_lineage, addresses, begin_upload,
        commit_upload, count_locks_of_people, diff_versions, discard, download, find_head,
        find_workspace_of_quarantined, find_workspace_of_version, force_unlock, free_lock_of_stopped,
        get_lock, get_version, list_consumers, list_quarantined, list_versions, lock, promote, read,
        read_shared, rollback, share, sweep_uploads, sweep_versions, unlock, version_outputs,
        workspace_outputs, write_inline,
    };
};
const _: () = {
    use plumbline_core::users::{
        Invite, Me, MembershipView, NewMembership, NewUser, Password, PasswordFault, UserChange, UserError,
        UserFilter, UserView, check_password, normal_email,
    };
};
const _: () = {
    use plumbline_core::users::changes::{
        CheckedUser, check_new, create, delete, disable, enable, end_sessions, update,
    };
};
const _: () = {
    use plumbline_core::users::credentials::{
        accept_invite, change_own_password, invite, revoke_invite, set_password,
    };
};
const _: () = {
    use plumbline_core::users::passwords::{hash, verify};
};
const _: () = {
    use plumbline_core::users::provided::{Admitted, ProvidedError, admit};
};
const _: () = {
    use plumbline_core::users::service::{bootstrap_admin, get, list, me};
};
const _: () = {
    use plumbline_core::variables::{
        Attachment, EffectiveVariable, EffectiveVariables, InvalidVariable, Merged, NewVariable,
        NewVariableSet, Origin, Owner, Pin, RunVariable, Variable, VariableChange, VariableError,
        VariableScope, VariableSet, VariableSetChange, VariableValue, check_key, check_total, check_value,
        masked_tail, merge, size_of,
    };
};
const _: () = {
    use plumbline_core::variables::copies::{Copied, copy};
};
const _: () = {
    use plumbline_core::variables::effective::{measure, of_workspace};
};
const _: () = {
    use plumbline_core::variables::hcl::{check, quoted_strings};
};
const _: () = {
    use plumbline_core::variables::pins::{PinnedVariables, pin, replay, show};
};
const _: () = {
    use plumbline_core::variables::service::{create, delete, get, list, update};
};
const _: () = {
    use plumbline_core::variables::sets::{attach, attachments, create, delete, detach, get, list, update};
};
const _: () = {
    use plumbline_core::workspaces::{
        Blocked, DriftStatus, InvalidField, Links, LocalRepos, Locked, NewWorkspace, PathStatus, RepoUrl,
        Settings, StateWrites, TagFilter, Tool, Transport, Workspace, WorkspaceChange, WorkspaceError,
        WorkspaceFilter, WorkspaceKind, check_branch, check_environment, check_version, check_working_dir,
        may_reach,
    };
};
const _: () = {
    use plumbline_core::workspaces::deletion::delete;
};
const _: () = {
    use plumbline_core::workspaces::drift::{doubt, record};
};
const _: () = {
    use plumbline_core::workspaces::imports::{BATCH_MAX, Batch, ImportError, import, places};
};
const _: () = {
    use plumbline_core::workspaces::locks::{lock, unlock};
};
const _: () = {
    use plumbline_core::workspaces::service::{
        at_host, block, counterparts, create, find, get, insert, list, lock, record_creation,
        request_branches, set_active_run, unblock, update,
    };
};
const _: () = {
    use plumbline_core::workspaces::tasks::branches;
};

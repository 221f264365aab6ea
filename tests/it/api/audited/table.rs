//! What a success of each route leaves in the audit log, written by hand. The routes are those of the API document, of
//! Terraform's backend and of the executors; one without a row here fails, and so does a row without a route.

use plumbline_core::platform::audit::Action::{self, *};

use Chain::{OfThePlatform, OfTheUnit};
use Whose::{Nobodys, TheCallers};

/// Where an entry stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Chain {
    /// In the chain of the unit that the request was about.
    OfTheUnit,
    /// In the chain of the platform.
    OfThePlatform,
    /// In some other.
    Another,
}

/// Whose deed it is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Whose {
    /// The deed of whoever called, or of whom they proved to be.
    TheCallers,
    /// The system's, or of somebody who is nobody here.
    Nobodys,
    /// Somebody else's.
    Anothers,
}

/// What a success leaves.
#[derive(Clone, Copy, Debug)]
pub(super) enum Said {
    /// Exactly these.
    Entries(&'static [(Chain, Whose, Action)]),
    /// One entry of the caller in the unit's chain, whose action is newer than [`Action`].
    Named(&'static str),
    /// The same without a user.
    NamedBySystem(&'static str),
    /// One such entry of the caller in the platform's chain.
    NamedInPlatform(&'static str),
    /// [`Self::Named`], and the system's cancellation of a run in the catalog's unit.
    NamedWithCancel(&'static str),
    /// Nothing, and why that is enough.
    Nothing(&'static str),
    /// There is no success.
    AlwaysRefused,
}

// Reasons that several rows have.
const NAMES: &str = "names and settings; secrets are masked";
const RUNS: &str = "where a run stands; what it prints is another route";
const OUTPUTS: &str = "values that are not sensitive; asking for the others is recorded";
const OPEN: &str = "says nothing of anybody";
const OWN: &str = "what belongs to the caller";
const THE_LOG: &str = "the log itself, which has no secrets";
const PROGRESS: &str = "the progress of a run, which has a history of its own";
const SCANNING: &str = "the progress of an inventory scan; its use of credentials is recorded";
const OF_THE_RUN: &str = "a phase of a run reads what is the run's; its begin is recorded";
const GOES_ON: &str = "a session goes on whose begin is recorded; that a token comes twice is, too";
const ASKS_A_FORGE: &str = "lists branches; a login that it takes is recorded when it is used";
const POLLS: &str = "does what the next poll would do; the runs that it starts are recorded";
const DELEGATES: &str = "each change is recorded by its own use case";
const LOOKS: &str = "says what would change, and changes nothing";
const ADDITIONS: &str = "attribute paths, and the redacted rules and policies that no state manages";
const FINDINGS: &str = "identifiers, tags and attribute paths, without attribute values";
const STAGES: &str = "issues a URL; the upload is recorded with its digest when it is accepted";
const TESTING: &str = "the progress of a self-test, whose start is recorded";
const LATER: &str = "nothing has happened yet: what it announces is recorded when it is done";

const ACCEPT_BACKEND: &str = "state.accept_backend";
const AGENT_REGISTER: &str = "agent.register";
const AUTO_APPLY_CREATE: &str = "auto_apply_rule.create";
const AUTO_APPLY_DELETE: &str = "auto_apply_rule.delete";
const AUTO_APPLY_UPDATE: &str = "auto_apply_rule.update";
const APPROVAL_RULE_UPDATE: &str = "approval_rule.update";
const NOTICE_ACCEPT: &str = "notice.accept";
const NOTICE_REVOKE: &str = "notice.revoke";
const DRIFT_ACCEPT: &str = "drift.accept";
const NAMESPACE_ASSIGN: &str = "namespace.assign";
const NAMESPACE_UNASSIGN: &str = "namespace.unassign";
const CANCEL_DELETION: &str = "instance.cancel_deletion";
const REMOVE_HOLD: &str = "instance.remove_hold";
const HOLD: &str = "instance.hold";
const WITHDRAW: &str = "instance.withdraw";
const FORCE_DELETE: &str = "instance.force_delete";
const INSTANCE_PREVIEW: &str = "instance.preview";
const INSTANCE_REFRESH: &str = "instance.refresh";
const HOST_ALIAS_CREATE: &str = "host_alias.create";
const HOST_ALIAS_DELETE: &str = "host_alias.delete";
const POOL_CREATE: &str = "pool.create";
const POOL_UPDATE: &str = "pool.update";
const POOL_DELETE: &str = "pool.delete";
const POOL_TOKEN_CREATE: &str = "pool_token.create";
const POOL_TOKEN_REVOKE: &str = "pool_token.revoke";
const AGENT_CONFIRM_STOPPED: &str = "agent.confirm_stopped";
const MODULE_CREATE: &str = "module.create";
const MODULE_DELETE: &str = "module.delete";
const MODULE_UPDATE: &str = "module.update";
const SELF_TEST: &str = "installation.self_test";
const DRIFT_REVOKE: &str = "drift.revoke";
const REPAIR_RESUME: &str = "drift.repair_resume";
const REPAIR_RULE_CREATE: &str = "drift_repair_rule.create";
const REPAIR_RULE_DELETE: &str = "drift_repair_rule.delete";
const TEAM_CREATE: &str = "team.create";
const TEAM_UPDATE: &str = "team.update";
const TEAM_DELETE: &str = "team.delete";
const TEAM_MEMBER_ADD: &str = "team.member_add";
const TEAM_MEMBER_REMOVE: &str = "team.member_remove";
const TERRAFORM_CONSENT: &str = "terraform_login.consent";
const REHEARSAL_START: &str = "rehearsal.start";
const REHEARSAL_CANCEL: &str = "rehearsal.cancel";
const UNLINK: &str = "user.unlink";
const UPLOAD: &str = "workspace.upload";
const GRANT_CREATE: &str = "grant.create";
const GRANT_UPDATE: &str = "grant.update";
const GRANT_DELETE: &str = "grant.delete";

macro_rules! rows {
    ($($route:literal $said:ident $($what:ident)*;)*) => {
        /// Every route, in the order of its path.
        pub(super) const ROWS: &[(&str, Said)] = &[$(($route, rows!(@$said $($what)*))),*];
    };
    (@nothing $why:ident) => { Said::Nothing($why) };
    (@named $action:ident) => { Said::Named($action) };
    (@system_named $action:ident) => { Said::NamedBySystem($action) };
    (@platform_named $action:ident) => { Said::NamedInPlatform($action) };
    (@cancelling $action:ident) => { Said::NamedWithCancel($action) };
    (@refused) => { Said::AlwaysRefused };
    (@unit $($action:ident)*) => { Said::Entries(&[$((OfTheUnit, TheCallers, $action)),*]) };
    (@system $($action:ident)*) => { Said::Entries(&[$((OfTheUnit, Nobodys, $action)),*]) };
    (@platform $($action:ident)*) => { Said::Entries(&[$((OfThePlatform, TheCallers, $action)),*]) };
    // The first concerns the person, the second a unit of theirs.
    (@person $first:ident $second:ident) => {
        Said::Entries(&[(OfThePlatform, TheCallers, $first), (OfTheUnit, TheCallers, $second)])
    };
}

#[rustfmt::skip]
rows! {
    "GET /api/v1/accepted-notices"                                     nothing NAMES;
    "POST /api/v1/accepted-notices"                                    named NOTICE_ACCEPT;
    "DELETE /api/v1/accepted-notices/{id}"                             named NOTICE_REVOKE;
    "POST /api/v1/admin/after-restore"                                 platform InstallationAfterRestore;
    "PUT /api/v1/admin/aws-prices"                                     platform ConfigWrite;
    "GET /api/v1/admin/checks"                                         nothing NAMES;
    "GET /api/v1/admin/executor-startup"                               nothing NAMES;
    "POST /api/v1/admin/pause"                                         platform InstallationPause;
    "GET /api/v1/admin/rekey"                                          nothing NAMES;
    "POST /api/v1/admin/rekey"                                         platform RekeyBegin;
    "POST /api/v1/admin/resume"                                        platform InstallationResume;
    "GET /api/v1/admin/retention"                                      nothing NAMES;
    "GET /api/v1/admin/self-test"                                      nothing TESTING;
    "POST /api/v1/admin/self-test"                                     named SELF_TEST;
    "DELETE /api/v1/admin/self-test"                                   nothing TESTING;
    "GET /api/v1/admin/single-sign-on"                                 nothing NAMES;
    "GET /api/v1/admin/status"                                         nothing NAMES;
    "GET /api/v1/api-keys"                                             nothing NAMES;
    "POST /api/v1/api-keys"                                            unit ApiKeyCreate;
    "GET /api/v1/api-keys/current"                                     nothing OWN;
    "GET /api/v1/api-keys/{id}"                                        nothing NAMES;
    "DELETE /api/v1/api-keys/{id}"                                     unit ApiKeyRevoke;
    "POST /api/v1/api-keys/{id}/regenerate"                            unit ApiKeyRegenerate;
    "POST /api/v1/api-keys/{id}/rotate"                                unit ApiKeyRotate;
    "GET /api/v1/approval-rules"                                       nothing NAMES;
    "POST /api/v1/approval-rules"                                      unit ApprovalRuleCreate;
    "GET /api/v1/approval-rules/{id}"                                  nothing NAMES;
    "PATCH /api/v1/approval-rules/{id}"                                named APPROVAL_RULE_UPDATE;
    "DELETE /api/v1/approval-rules/{id}"                               unit ApprovalRuleDelete;
    "GET /api/v1/approvals"                                            nothing NAMES;
    "POST /api/v1/approvals/{run_id}/approve"                          unit RunApprove;
    "POST /api/v1/approvals/{run_id}/reject"                           unit RunReject;
    "GET /api/v1/audit"                                                nothing THE_LOG;
    "GET /api/v1/audit/chains"                                         nothing THE_LOG;
    "GET /api/v1/audit/export"                                         nothing THE_LOG;
    "GET /api/v1/audit/verify"                                         nothing THE_LOG;
    "POST /api/v1/auth/accept-invite"                                  platform UserInviteAccept;
    "POST /api/v1/auth/ci-token"                                       system CiLogin;
    "GET /api/v1/auth/config"                                          nothing OPEN;
    "POST /api/v1/auth/invitation"                                     nothing OWN;
    "GET /api/v1/auth/issuer-keys"                                     nothing NAMES;
    "POST /api/v1/auth/issuer-keys"                                    platform IssuerKeyRotate;
    "GET /api/v1/auth/jwt-secrets"                                     nothing NAMES;
    "POST /api/v1/auth/jwt-secrets"                                    platform JwtSecretRotate;
    "POST /api/v1/auth/logout"                                         platform Logout;
    "POST /api/v1/auth/logout-all"                                     platform SessionEndAll;
    "POST /api/v1/auth/oidc/token"                                     platform Login;
    "POST /api/v1/auth/refresh"                                        nothing GOES_ON;
    "POST /api/v1/auth/token"                                          platform Login;
    "GET /api/v1/auto-apply-rules"                                     nothing NAMES;
    "POST /api/v1/auto-apply-rules"                                    named AUTO_APPLY_CREATE;
    "POST /api/v1/auto-apply-rules/dry-run"                            nothing LOOKS;
    "GET /api/v1/auto-apply-rules/{id}"                                nothing NAMES;
    "PATCH /api/v1/auto-apply-rules/{id}"                              named AUTO_APPLY_UPDATE;
    "DELETE /api/v1/auto-apply-rules/{id}"                             named AUTO_APPLY_DELETE;
    "GET /api/v1/aws-accounts"                                         nothing NAMES;
    "POST /api/v1/aws-accounts"                                        unit AwsAccountCreate;
    "GET /api/v1/aws-accounts/{id}"                                    nothing NAMES;
    "PUT /api/v1/aws-accounts/{id}"                                    unit AwsAccountUpdate;
    "DELETE /api/v1/aws-accounts/{id}"                                 unit AwsAccountDelete;
    "POST /api/v1/aws-accounts/{id}/test"                              unit AwsAccountTest;
    "GET /api/v1/aws-accounts/{id}/trust"                              nothing NAMES;
    "GET /api/v1/aws-logins"                                           nothing NAMES;
    "PUT /api/v1/aws-logins"                                           unit AwsAccountCreate;
    "GET /api/v1/azure-subscriptions"                                  nothing NAMES;
    "POST /api/v1/azure-subscriptions"                                 unit AzureSubscriptionCreate;
    "GET /api/v1/azure-subscriptions/{id}"                             nothing NAMES;
    "PUT /api/v1/azure-subscriptions/{id}"                             unit AzureSubscriptionUpdate;
    "DELETE /api/v1/azure-subscriptions/{id}"                          unit AzureSubscriptionDelete;
    "POST /api/v1/azure-subscriptions/{id}/test"                       unit AzureSubscriptionTest;
    "GET /api/v1/azure-subscriptions/{id}/trust"                       nothing NAMES;
    "GET /api/v1/business-units"                                       nothing NAMES;
    "POST /api/v1/business-units"                                      platform BusinessUnitCreate;
    "GET /api/v1/business-units/{id}"                                  nothing NAMES;
    "PUT /api/v1/business-units/{id}"                                  platform BusinessUnitUpdate;
    "POST /api/v1/business-units/{id}/archive"                         platform BusinessUnitArchive;
    "POST /api/v1/business-units/{id}/unarchive"                       platform BusinessUnitUnarchive;
    "GET /api/v1/catalog"                                              nothing NAMES;
    "PUT /api/v1/catalog"                                              platform CatalogApply;
    "POST /api/v1/catalog/diff"                                        nothing LOOKS;
    "GET /api/v1/catalog/namespaces"                                   nothing NAMES;
    "POST /api/v1/catalog/namespaces"                                  named NAMESPACE_ASSIGN;
    "DELETE /api/v1/catalog/namespaces/{id}"                           named NAMESPACE_UNASSIGN;
    "POST /api/v1/catalog/previews"                                    platform CatalogPreview;
    "POST /api/v1/catalog/scans"                                       platform CatalogPreview;
    "GET /api/v1/catalog/previews/{id}"                                nothing NAMES;
    "GET /api/v1/catalog/versions"                                     nothing NAMES;
    "POST /api/v1/catalog/{service}/pause"                             platform RolloutPause;
    "POST /api/v1/catalog/{service}/resume"                            platform RolloutResume;
    "GET /api/v1/changelog"                                            nothing NAMES;
    "POST /api/v1/changelog"                                           unit ChangelogCreate;
    "POST /api/v1/changelog/sync"                                      unit ChangelogSync;
    "DELETE /api/v1/changelog/{id}"                                    unit ChangelogDelete;
    "GET /api/v1/ci-trust-rules"                                       nothing NAMES;
    "POST /api/v1/ci-trust-rules"                                      unit CiTrustRuleCreate;
    "GET /api/v1/ci-trust-rules/{id}"                                  nothing NAMES;
    "DELETE /api/v1/ci-trust-rules/{id}"                               unit CiTrustRuleDelete;
    "GET /api/v1/clusters"                                             nothing NAMES;
    "POST /api/v1/clusters"                                            unit ClusterCreate;
    "GET /api/v1/clusters/{id}"                                        nothing NAMES;
    "PUT /api/v1/clusters/{id}"                                        unit ClusterUpdate;
    "DELETE /api/v1/clusters/{id}"                                     unit ClusterDelete;
    "POST /api/v1/clusters/{id}/test"                                  unit ClusterTest;
    "GET /api/v1/current-states"                                       nothing NAMES;
    "GET /api/v1/deleted-workspaces/{id}/state"                        unit StateRead;
    "GET /api/v1/deliveries"                                           nothing NAMES;
    "GET /api/v1/drift-repair-rules"                                   nothing NAMES;
    "POST /api/v1/drift-repair-rules"                                  named REPAIR_RULE_CREATE;
    "DELETE /api/v1/drift-repair-rules/{id}"                           named REPAIR_RULE_DELETE;
    "POST /api/v1/drift/scan"                                          unit DriftScan;
    "GET /api/v1/drift/summary"                                        nothing FINDINGS;
    "GET /api/v1/drift/{id}"                                           nothing ADDITIONS;
    "POST /api/v1/drift/{id}/acceptances"                              named DRIFT_ACCEPT;
    "DELETE /api/v1/drift/{id}/acceptances/{acceptance_id}"            named DRIFT_REVOKE;
    "POST /api/v1/drift/{id}/repair"                                   unit RunTrigger;
    "POST /api/v1/drift/{id}/resume"                                   named REPAIR_RESUME;
    "POST /api/v1/drift/{id}/scan"                                     unit RunTrigger;
    "POST /api/v1/environments/{id}/promote"                           unit RunTrigger WorkspaceCreate WorkspacePromote;
    "GET /api/v1/estate/graph"                                         nothing NAMES;
    "GET /api/v1/estate/trends"                                        nothing FINDINGS;
    "GET /api/v1/exceptions"                                           nothing NAMES;
    "GET /api/v1/executor-profiles"                                    nothing NAMES;
    "GET /api/v1/fleet"                                                nothing NAMES;
    "GET /api/v1/forge-identities"                                     nothing NAMES;
    "POST /api/v1/forge-identities"                                    unit ForgeIdentityRequest;
    "DELETE /api/v1/forge-identities/{id}"                             unit ForgeIdentityUnlink;
    "PUT /api/v1/freeze"                                               unit BusinessUnitFreeze;
    "DELETE /api/v1/freeze"                                            unit BusinessUnitUnfreeze;
    "GET /api/v1/gate-waivers"                                         nothing NAMES;
    "POST /api/v1/gate-waivers"                                        unit GateWaive;
    "DELETE /api/v1/gate-waivers/{id}"                                 unit GateWaiverEnd;
    "GET /api/v1/gcp-projects"                                         nothing NAMES;
    "POST /api/v1/gcp-projects"                                        unit GcpProjectCreate;
    "GET /api/v1/gcp-projects/{id}"                                    nothing NAMES;
    "PUT /api/v1/gcp-projects/{id}"                                    unit GcpProjectUpdate;
    "DELETE /api/v1/gcp-projects/{id}"                                 unit GcpProjectDelete;
    "POST /api/v1/gcp-projects/{id}/test"                              unit GcpProjectTest;
    "GET /api/v1/gcp-projects/{id}/trust"                              nothing NAMES;
    "GET /api/v1/git-credentials"                                      nothing NAMES;
    "POST /api/v1/git-credentials"                                     unit GitCredentialCreate;
    "GET /api/v1/git-credentials/{id}"                                 nothing NAMES;
    "PATCH /api/v1/git-credentials/{id}"                               unit GitCredentialUpdate;
    "DELETE /api/v1/git-credentials/{id}"                              unit GitCredentialDelete;
    "POST /api/v1/git-credentials/{id}/test"                           unit GitCredentialTest;
    "GET /api/v1/git-credentials/{id}/usage"                           nothing NAMES;
    "GET /api/v1/grants"                                               nothing NAMES;
    "POST /api/v1/grants"                                              named GRANT_CREATE;
    "GET /api/v1/grants/{id}"                                          nothing NAMES;
    "PUT /api/v1/grants/{id}"                                          named GRANT_UPDATE;
    "DELETE /api/v1/grants/{id}"                                       named GRANT_DELETE;
    "GET /api/v1/health/live"                                          nothing OPEN;
    "GET /api/v1/health/ready"                                         nothing OPEN;
    "GET /api/v1/module-usage"                                         nothing NAMES;
    "GET /api/v1/module-usage/workspaces"                              nothing NAMES;
    "GET /api/v1/held-applies"                                         nothing NAMES;
    "GET /api/v1/host-aliases"                                         nothing NAMES;
    "POST /api/v1/host-aliases"                                        named HOST_ALIAS_CREATE;
    "DELETE /api/v1/host-aliases/{id}"                                 named HOST_ALIAS_DELETE;
    "GET /api/v1/instances"                                            nothing NAMES;
    "POST /api/v1/instances"                                           unit InstanceCreate;
    "GET /api/v1/instances/{id}"                                       nothing NAMES;
    "PATCH /api/v1/instances/{id}"                                     unit InstanceUpdate;
    "DELETE /api/v1/instances/{id}"                                    unit InstanceDelete;
    "POST /api/v1/instances/{id}/cancel-deletion"                      named CANCEL_DELETION;
    "POST /api/v1/instances/{id}/withdraw"                             cancelling WITHDRAW;
    "POST /api/v1/instances/{id}/force-delete"                         named FORCE_DELETE;
    "POST /api/v1/instances/{id}/hold"                                 named HOLD;
    "DELETE /api/v1/instances/{id}/hold"                               named REMOVE_HOLD;
    "GET /api/v1/instances/{id}/outputs"                               unit InstanceReveal;
    "POST /api/v1/instances/{id}/previews"                             named INSTANCE_PREVIEW;
    "GET /api/v1/instances/{id}/previews/{preview_id}"                 nothing NAMES;
    "POST /api/v1/instances/{id}/refresh"                              named INSTANCE_REFRESH;
    "POST /api/v1/instances/{id}/retry"                                unit InstanceRetry;
    "GET /api/v1/integrations/budget"                                  nothing NAMES;
    "PUT /api/v1/integrations/budget"                                  unit ConfigWrite;
    "DELETE /api/v1/integrations/budget"                               unit ConfigDelete;
    "GET /api/v1/integrations/budget/history"                          nothing NAMES;
    "GET /api/v1/integrations/checkov"                                 nothing NAMES;
    "PUT /api/v1/integrations/checkov"                                 unit ConfigWrite;
    "DELETE /api/v1/integrations/checkov"                              unit ConfigDelete;
    "GET /api/v1/integrations/checkov/history"                         nothing NAMES;
    "GET /api/v1/integrations/drift"                                   nothing NAMES;
    "PUT /api/v1/integrations/drift"                                   unit ConfigWrite;
    "DELETE /api/v1/integrations/drift"                                unit ConfigDelete;
    "GET /api/v1/integrations/drift/history"                           nothing NAMES;
    "GET /api/v1/integrations/infra-repo"                              nothing NAMES;
    "PUT /api/v1/integrations/infra-repo"                              unit ConfigWrite;
    "DELETE /api/v1/integrations/infra-repo"                           unit ConfigDelete;
    "GET /api/v1/integrations/infra-repo/history"                      nothing NAMES;
    "GET /api/v1/integrations/infracost"                               nothing NAMES;
    "PUT /api/v1/integrations/infracost"                               unit ConfigWrite;
    "DELETE /api/v1/integrations/infracost"                            unit ConfigDelete;
    "GET /api/v1/integrations/infracost/history"                       nothing NAMES;
    "POST /api/v1/integrations/infracost/test"                         unit IntegrationTest;
    "GET /api/v1/integrations/inventory"                               nothing NAMES;
    "PUT /api/v1/integrations/inventory"                               unit ConfigWrite;
    "DELETE /api/v1/integrations/inventory"                            unit ConfigDelete;
    "GET /api/v1/integrations/inventory/history"                       nothing NAMES;
    "GET /api/v1/integrations/notification"                            nothing NAMES;
    "PUT /api/v1/integrations/notification"                            unit ConfigWrite;
    "DELETE /api/v1/integrations/notification"                         unit ConfigDelete;
    "GET /api/v1/integrations/notification/history"                    nothing NAMES;
    "POST /api/v1/integrations/notification/test"                      unit IntegrationTest;
    "GET /api/v1/integrations/opa"                                     nothing NAMES;
    "PUT /api/v1/integrations/opa"                                     unit ConfigWrite;
    "DELETE /api/v1/integrations/opa"                                  unit ConfigDelete;
    "GET /api/v1/integrations/opa/history"                             nothing NAMES;
    "GET /api/v1/integrations/promotion"                               nothing NAMES;
    "PUT /api/v1/integrations/promotion"                               unit ConfigWrite;
    "DELETE /api/v1/integrations/promotion"                            unit ConfigDelete;
    "GET /api/v1/integrations/promotion/history"                       nothing NAMES;
    "GET /api/v1/integrations/slack"                                   nothing NAMES;
    "PUT /api/v1/integrations/slack"                                   unit ConfigWrite;
    "DELETE /api/v1/integrations/slack"                                unit ConfigDelete;
    "GET /api/v1/integrations/slack/history"                           nothing NAMES;
    "POST /api/v1/integrations/slack/test"                             unit IntegrationTest;
    "GET /api/v1/integrations/smtp"                                    nothing NAMES;
    "PUT /api/v1/integrations/smtp"                                    unit ConfigWrite;
    "DELETE /api/v1/integrations/smtp"                                 unit ConfigDelete;
    "GET /api/v1/integrations/smtp/history"                            nothing NAMES;
    "POST /api/v1/integrations/smtp/test"                              unit IntegrationTest;
    "GET /api/v1/integrations/teams"                                   nothing NAMES;
    "PUT /api/v1/integrations/teams"                                   unit ConfigWrite;
    "DELETE /api/v1/integrations/teams"                                unit ConfigDelete;
    "GET /api/v1/integrations/teams/history"                           nothing NAMES;
    "POST /api/v1/integrations/teams/test"                             unit IntegrationTest;
    "GET /api/v1/integrations/webhook"                                 nothing NAMES;
    "PUT /api/v1/integrations/webhook"                                 unit ConfigWrite;
    "DELETE /api/v1/integrations/webhook"                              unit ConfigDelete;
    "GET /api/v1/integrations/webhook/history"                         nothing NAMES;
    "GET /api/v1/inventory/assets"                                     nothing FINDINGS;
    "GET /api/v1/inventory/breakdown"                                  nothing FINDINGS;
    "GET /api/v1/inventory/ignore-rules"                               nothing NAMES;
    "POST /api/v1/inventory/ignore-rules"                              unit InventoryIgnoreRuleCreate;
    "POST /api/v1/inventory/ignore-rules/dry-run"                      nothing LOOKS;
    "DELETE /api/v1/inventory/ignore-rules/{id}"                       unit InventoryIgnoreRuleDelete;
    "POST /api/v1/inventory/import-blocks"                             nothing LOOKS;
    "GET /api/v1/inventory/scans"                                      nothing NAMES;
    "POST /api/v1/inventory/scans"                                     unit InventoryScan;
    "GET /api/v1/inventory/summary"                                    nothing FINDINGS;
    "GET /api/v1/me"                                                   nothing OWN;
    "PUT /api/v1/me/password"                                          platform UserChangePassword;
    "GET /api/v1/modules"                                              nothing NAMES;
    "POST /api/v1/modules"                                             named MODULE_CREATE;
    "GET /api/v1/modules/{id}"                                         nothing NAMES;
    "PATCH /api/v1/modules/{id}"                                       named MODULE_UPDATE;
    "DELETE /api/v1/modules/{id}"                                      named MODULE_DELETE;
    "POST /api/v1/modules/{id}/sync"                                   nothing POLLS;
    "GET /api/v1/modules/{id}/versions"                                nothing NAMES;
    "GET /api/v1/modules/{id}/versions/{version}"                      nothing NAMES;
    "GET /api/v1/shared-modules"                                       nothing NAMES;
    "GET /api/v1/names"                                                nothing NAMES;
    "GET /api/v1/overview"                                             nothing NAMES;
    "GET /api/v1/policies"                                             nothing NAMES;
    "POST /api/v1/policies"                                            unit PolicyCreate;
    "GET /api/v1/policies/gate"                                        nothing NAMES;
    "POST /api/v1/policies/test"                                       unit PolicyTest;
    "POST /api/v1/policies/verify"                                     unit PolicyTest;
    "GET /api/v1/policies/{id}"                                        nothing NAMES;
    "PUT /api/v1/policies/{id}"                                        unit PolicyUpdate;
    "DELETE /api/v1/policies/{id}"                                     unit PolicyDelete;
    "GET /api/v1/policies/{id}/versions"                               nothing NAMES;
    "GET /api/v1/policies/{id}/versions/{version}"                     nothing NAMES;
    "POST /api/v1/policies/{id}/versions/{version}/restore"            unit PolicyRestore;
    "GET /api/v1/pools"                                                nothing NAMES;
    "POST /api/v1/pools"                                               named POOL_CREATE;
    "GET /api/v1/pools/{id}"                                           nothing NAMES;
    "PATCH /api/v1/pools/{id}"                                         named POOL_UPDATE;
    "DELETE /api/v1/pools/{id}"                                        named POOL_DELETE;
    "POST /api/v1/pools/{id}/agents/{agent_id}/confirm-stopped"        named AGENT_CONFIRM_STOPPED;
    "POST /api/v1/pools/{id}/tokens"                                   named POOL_TOKEN_CREATE;
    "DELETE /api/v1/pools/{id}/tokens/{token_id}"                      named POOL_TOKEN_REVOKE;
    "GET /api/v1/presence"                                             nothing NAMES;
    "POST /api/v1/presence"                                            nothing OWN;
    "GET /api/v1/pull-requests"                                        nothing NAMES;
    "GET /api/v1/pull-requests/{id}"                                   nothing NAMES;
    "POST /api/v1/quarantined-states/{id}/discard"                     unit StateDiscard;
    "GET /api/v1/quarantined-states/{id}/download"                     unit StateRead;
    "POST /api/v1/quarantined-states/{id}/promote"                     unit StatePromote;
    "GET /api/v1/rehearsals"                                           nothing NAMES;
    "POST /api/v1/rehearsals"                                          named REHEARSAL_START;
    "POST /api/v1/rehearsals/preview"                                  nothing LOOKS;
    "GET /api/v1/rehearsals/{id}"                                      nothing FINDINGS;
    "POST /api/v1/rehearsals/{id}/cancel"                              named REHEARSAL_CANCEL;
    "GET /api/v1/rehearsals/{id}/workspaces"                           nothing FINDINGS;
    "GET /api/v1/repositories"                                         nothing NAMES;
    "POST /api/v1/repositories"                                        unit RepositoryConnect;
    "GET /api/v1/repositories/{id}"                                    nothing NAMES;
    "PATCH /api/v1/repositories/{id}"                                  unit RepositoryUpdate;
    "POST /api/v1/repositories/{id}/sync"                              nothing POLLS;
    "GET /api/v1/repositories/{id}/rules"                              nothing NAMES;
    "PATCH /api/v1/repositories/{id}/rules"                            unit RepositoryUpdate;
    "GET /api/v1/resources"                                            nothing NAMES;
    "GET /api/v1/rules"                                                nothing NAMES;
    "GET /api/v1/runs"                                                 nothing RUNS;
    "POST /api/v1/runs"                                                unit RunTrigger;
    "GET /api/v1/runs/{id}"                                            nothing RUNS;
    "GET /api/v1/runs/{id}/approvals"                                  nothing NAMES;
    "GET /api/v1/runs/{id}/artifacts"                                  nothing RUNS;
    "GET /api/v1/runs/{id}/artifacts/{kind}"                           unit RunRead;
    "POST /api/v1/runs/{id}/cancel"                                    unit RunCancel;
    "GET /api/v1/runs/{id}/comments"                                   nothing RUNS;
    "POST /api/v1/runs/{id}/comments"                                  unit RunComment;
    "DELETE /api/v1/runs/{id}/comments/{comment_id}"                   unit RunCommentDelete;
    "GET /api/v1/runs/{id}/costs"                                      unit RunRead;
    "GET /api/v1/runs/{id}/findings"                                   unit RunRead;
    "GET /api/v1/runs/{id}/logs"                                       unit RunRead;
    "GET /api/v1/runs/{id}/plan"                                       nothing RUNS;
    "GET /api/v1/runs/{id}/plan/changes"                               unit RunRead;
    "GET /api/v1/runs/{id}/early-diff"                                 unit RunRead;
    "GET /api/v1/runs/{id}/plan/graph"                                 nothing RUNS;
    "GET /api/v1/runs/{id}/plan/text"                                  unit RunRead;
    "GET /api/v1/runs/{id}/progress"                                   unit RunRead;
    "POST /api/v1/runs/{id}/promote"                                   unit RunTrigger;
    "POST /api/v1/runs/{id}/release"                                   unit RunRelease;
    "POST /api/v1/runs/{id}/repeat"                                    unit RunTrigger;
    "GET /api/v1/runs/{id}/review"                                     nothing RUNS;
    "GET /api/v1/runs/{id}/steps"                                      nothing RUNS;
    "GET /api/v1/runs/{id}/unrecorded-resources"                       unit RunRead;
    "GET /api/v1/runs/{id}/variables"                                  nothing NAMES;
    "GET /api/v1/runtime-config"                                       nothing NAMES;
    "GET /api/v1/runtime-config/{key}"                                 nothing NAMES;
    "PUT /api/v1/runtime-config/{key}"                                 platform ConfigWrite;
    "DELETE /api/v1/runtime-config/{key}"                              platform ConfigDelete;
    "GET /api/v1/runtime-config/{key}/history"                         nothing NAMES;
    "GET /api/v1/schedules"                                            nothing NAMES;
    "GET /api/v1/schedules/{id}"                                       nothing NAMES;
    "PATCH /api/v1/schedules/{id}"                                     unit ScheduleUpdate;
    "DELETE /api/v1/schedules/{id}"                                    unit ScheduleDelete;
    "GET /api/v1/server-info"                                          nothing OPEN;
    "POST /api/v1/selectors/preview"                                   nothing LOOKS;
    "GET /api/v1/sessions"                                             nothing OWN;
    "DELETE /api/v1/sessions/{id}"                                     platform SessionEnd;
    "GET /api/v1/setup"                                                nothing NAMES;
    "POST /api/v1/setup/apply"                                         nothing DELEGATES;
    "POST /api/v1/setup/diff"                                          nothing LOOKS;
    "GET /api/v1/setup/objects"                                        nothing NAMES;
    "GET /api/v1/setup/schema"                                         nothing OPEN;
    "GET /api/v1/short-ids"                                            nothing NAMES;
    "POST /api/v1/state-checks"                                        unit RunTrigger;
    "GET /api/v1/state-checks/{id}"                                    nothing RUNS;
    "GET /api/v1/state-versions/{id}"                                  nothing NAMES;
    "GET /api/v1/state-versions/{id}/diff"                             unit StateRead;
    "GET /api/v1/state-versions/{id}/download"                         unit StateRead;
    "GET /api/v1/state-versions/{id}/outputs"                          nothing OUTPUTS;
    "GET /api/v1/state-versions/{id}/resource"                         unit StateRead;
    "GET /api/v1/state-versions/{id}/resource-diff"                    unit StateRead;
    "GET /api/v1/state-versions/{id}/resource-history"                 unit StateRead;
    "POST /api/v1/state-versions/{id}/rollback"                        unit StateRollback;
    "GET /api/v1/tasks"                                                nothing NAMES;
    "GET /api/v1/tasks/{id}"                                           nothing NAMES;
    "POST /api/v1/tasks/{id}/replay"                                   unit TaskReplay;
    "GET /api/v1/teams"                                                nothing NAMES;
    "POST /api/v1/teams"                                               named TEAM_CREATE;
    "GET /api/v1/teams/{id}"                                           nothing NAMES;
    "PATCH /api/v1/teams/{id}"                                         named TEAM_UPDATE;
    "DELETE /api/v1/teams/{id}"                                        named TEAM_DELETE;
    "PUT /api/v1/teams/{id}/members/{user_id}"                         named TEAM_MEMBER_ADD;
    "DELETE /api/v1/teams/{id}/members/{user_id}"                      named TEAM_MEMBER_REMOVE;
    "GET /api/v1/terraform-logins"                                     nothing OWN;
    "POST /api/v1/terraform-logins"                                    named TERRAFORM_CONSENT;
    "DELETE /api/v1/terraform-logins/{id}"                             unit ApiKeyRevoke;
    "GET /api/v1/user-names"                                           nothing NAMES;
    "GET /api/v1/users"                                                nothing NAMES;
    "POST /api/v1/users"                                               person UserCreate MembershipGrant;
    "GET /api/v1/users/{id}"                                           nothing NAMES;
    "PATCH /api/v1/users/{id}"                                         person UserUpdate MembershipGrant;
    "DELETE /api/v1/users/{id}"                                        person UserDelete MembershipRevoke;
    "POST /api/v1/users/{id}/disable"                                  platform UserDisable;
    "POST /api/v1/users/{id}/enable"                                   platform UserEnable;
    "POST /api/v1/users/{id}/invite"                                   platform UserInvite;
    "DELETE /api/v1/users/{id}/invite"                                 platform UserInviteRevoke;
    "PUT /api/v1/users/{id}/password"                                  platform UserSetPassword;
    "DELETE /api/v1/users/{id}/sessions"                               platform SessionEndAll;
    "GET /api/v1/users/{id}/sign-on"                                   nothing NAMES;
    "DELETE /api/v1/users/{id}/sign-on"                                platform_named UNLINK;
    "GET /api/v1/variable-sets"                                        nothing NAMES;
    "POST /api/v1/variable-sets"                                       unit VariableSetCreate;
    "GET /api/v1/variable-sets/{id}"                                   nothing NAMES;
    "PATCH /api/v1/variable-sets/{id}"                                 unit VariableSetUpdate;
    "DELETE /api/v1/variable-sets/{id}"                                unit VariableSetDelete;
    "GET /api/v1/variable-sets/{id}/variables"                         nothing NAMES;
    "POST /api/v1/variable-sets/{id}/variables"                        unit VariableCreate;
    "POST /api/v1/variable-sets/{id}/variables/import"                 unit VariableCreate;
    "GET /api/v1/variable-sets/{id}/variables/{variable_id}"           nothing NAMES;
    "PATCH /api/v1/variable-sets/{id}/variables/{variable_id}"         unit VariableUpdate;
    "DELETE /api/v1/variable-sets/{id}/variables/{variable_id}"        unit VariableDelete;
    "GET /api/v1/variable-sets/{id}/workspaces"                        nothing NAMES;
    "PUT /api/v1/variable-sets/{id}/workspaces/{workspace_id}"         unit VariableSetAttach;
    "DELETE /api/v1/variable-sets/{id}/workspaces/{workspace_id}"      unit VariableSetDetach;
    "GET /api/v1/variables"                                            nothing NAMES;
    "POST /api/v1/variables"                                           unit VariableCreate;
    "POST /api/v1/variables/check"                                     nothing LOOKS;
    "POST /api/v1/variables/import"                                    unit VariableCreate;
    "GET /api/v1/variables/{id}"                                       nothing NAMES;
    "PATCH /api/v1/variables/{id}"                                     unit VariableUpdate;
    "DELETE /api/v1/variables/{id}"                                    unit VariableDelete;
    "GET /api/v1/workspaces"                                           nothing NAMES;
    "POST /api/v1/workspaces"                                          unit WorkspaceCreate;
    "POST /api/v1/workspaces/assign"                                   unit WorkspaceUpdate;
    "POST /api/v1/workspaces/discover"                                 unit RepositoryDiscover;
    "GET /api/v1/workspaces/facets"                                    nothing NAMES;
    "POST /api/v1/workspaces/import"                                   unit WorkspaceImport;
    "GET /api/v1/workspaces/{id}"                                      nothing NAMES;
    "PUT /api/v1/workspaces/{id}"                                      unit WorkspaceUpdate;
    "DELETE /api/v1/workspaces/{id}"                                   unit WorkspaceDelete;
    "POST /api/v1/workspaces/{id}/accept-next-lineage"                 unit StateAcceptLineage;
    "GET /api/v1/workspaces/{id}/access"                               nothing NAMES;
    "PUT /api/v1/workspaces/{id}/aws-profiles"                         unit WorkspaceUpdate;
    "PUT /api/v1/workspaces/{id}/backend"                              unit WorkspaceUpdate;
    "POST /api/v1/workspaces/{id}/backend/accept"                      named ACCEPT_BACKEND;
    "GET /api/v1/workspaces/{id}/baseline"                             nothing NAMES;
    "POST /api/v1/workspaces/{id}/baseline"                            unit RunRead GateBaselineAccept;
    "DELETE /api/v1/workspaces/{id}/baseline"                          unit GateBaselineClear;
    "POST /api/v1/workspaces/{id}/baseline/plan"                       unit RunTrigger;
    "POST /api/v1/workspaces/{id}/branches"                            nothing ASKS_A_FORGE;
    "GET /api/v1/workspaces/{id}/deployment"                           nothing NAMES;
    "PUT /api/v1/workspaces/{id}/description"                          unit WorkspaceUpdate;
    "POST /api/v1/workspaces/{id}/declarations"                        nothing ASKS_A_FORGE;
    "PUT /api/v1/workspaces/{id}/execution-mode"                       unit WorkspaceUpdate;
    "PUT /api/v1/workspaces/{id}/executor-profile"                     unit WorkspaceUpdate;
    "GET /api/v1/workspaces/{id}/files"                                nothing NAMES;
    "PUT /api/v1/workspaces/{id}/files"                                unit WorkspaceVariableCreate;
    "DELETE /api/v1/workspaces/{id}/files/{file_id}"                   unit WorkspaceVariableDelete;
    "GET /api/v1/workspaces/{id}/git"                                  nothing NAMES;
    "PATCH /api/v1/workspaces/{id}/git"                                unit WorkspaceUpdate;
    "GET /api/v1/workspaces/{id}/outputs"                              nothing OUTPUTS;
    "POST /api/v1/workspaces/{id}/lock"                                unit WorkspaceLock;
    "GET /api/v1/workspaces/{id}/quarantined-states"                   nothing NAMES;
    "GET /api/v1/workspaces/{id}/rules"                                nothing NAMES;
    "GET /api/v1/workspaces/{id}/schedules"                            nothing NAMES;
    "POST /api/v1/workspaces/{id}/schedules"                           unit ScheduleCreate;
    "GET /api/v1/workspaces/{id}/state-consumers"                      nothing NAMES;
    "PUT /api/v1/workspaces/{id}/state-consumers"                      unit StateShare;
    "GET /api/v1/workspaces/{id}/state-lock"                           nothing NAMES;
    "DELETE /api/v1/workspaces/{id}/state-lock"                        unit StateForceUnlock;
    "GET /api/v1/workspaces/{id}/state-versions"                       nothing NAMES;
    "GET /api/v1/workspaces/{id}/trust"                                nothing NAMES;
    "POST /api/v1/workspaces/{id}/unblock"                             unit WorkspaceUnblock;
    "POST /api/v1/workspaces/{id}/unlock"                              unit WorkspaceUnlock;
    "PUT /api/v1/workspaces/{id}/upload-mode"                          unit WorkspaceUpdate;
    "POST /api/v1/workspaces/{id}/uploads"                             nothing STAGES;
    "GET /api/v1/workspaces/{id}/uploads/{upload_id}/download"         unit RunRead;
    "POST /api/v1/workspaces/{id}/uploads/{upload_id}/finish"          named UPLOAD;
    "GET /api/v1/workspaces/{id}/variables"                            nothing NAMES;
    "POST /api/v1/workspaces/{id}/variables"                           unit WorkspaceVariableCreate;
    "POST /api/v1/workspaces/{id}/variables/import"                    unit WorkspaceVariableCreate;
    "GET /api/v1/workspaces/{id}/variables/effective"                  nothing NAMES;
    "GET /api/v1/workspaces/{id}/variables/{variable_id}"              nothing NAMES;
    "PATCH /api/v1/workspaces/{id}/variables/{variable_id}"            unit WorkspaceVariableUpdate;
    "DELETE /api/v1/workspaces/{id}/variables/{variable_id}"           unit WorkspaceVariableDelete;
    "GET /api/v1/workspaces/{id}/verdict"                              nothing NAMES;

    "GET /api/v1/state/{workspace_id}"                                 unit StateRead;
    "HEAD /api/v1/state/{workspace_id}"                                unit StateRead;
    "POST /api/v1/state/{workspace_id}"                                unit StateWrite;
    "PUT /api/v1/state/{workspace_id}"                                 unit StateWrite;
    "DELETE /api/v1/state/{workspace_id}"                              refused;
    "LOCK /api/v1/state/{workspace_id}"                                unit StateLock;
    "UNLOCK /api/v1/state/{workspace_id}"                              unit StateUnlock;
    "LOCK /api/v1/state/{workspace_id}/lock"                           unit StateLock;
    "POST /api/v1/state/{workspace_id}/lock"                           unit StateLock;
    "PUT /api/v1/state/{workspace_id}/lock"                            unit StateLock;
    // With an empty body, as Terraform's force-unlock sends it.
    "UNLOCK /api/v1/state/{workspace_id}/lock"                         unit StateForceUnlock;
    "DELETE /api/v1/state/{workspace_id}/lock"                         unit StateUnlock;
    "POST /api/v1/state/{workspace_id}/unlock"                         unit StateUnlock;
    "POST /api/v1/state/{workspace_id}/uploads"                        nothing PROGRESS;
    "POST /api/v1/state/{workspace_id}/uploads/{upload_id}/commit"     unit StateWrite;
    "POST /api/v1/state/{workspace_id}/adoptions"                      nothing PROGRESS;
    "POST /api/v1/state/{workspace_id}/adoptions/{upload_id}/commit"   unit StateAdopt;
    "POST /api/v1/state/{workspace_id}/adoptions/file"                 unit StateAdopt;

    "POST /executor/v1/trade"                                          system CredentialsUse GitCredentialUse RunSecretsUse;
    "POST /executor/v1/warm/poll"                                      nothing LATER;
    "POST /executor/v1/heartbeat"                                      nothing PROGRESS;
    "POST /executor/v1/agents"                                         system_named AGENT_REGISTER;
    "POST /executor/v1/agents/sync"                                    nothing PROGRESS;
    "POST /executor/v1/agents/unsaved-state"                           nothing STAGES;
    "POST /executor/v1/chart-logins"                                   system GitCredentialUse;
    "POST /executor/v1/module-credential"                              system GitCredentialUse;
    "POST /executor/v1/identity-token"                                 system IdentityTokenIssue;
    "POST /executor/v1/rehearsal"                                      system RunPlanned;
    "POST /executor/v1/release"                                        nothing PROGRESS;
    "POST /executor/v1/plan-keys"                                      nothing OF_THE_RUN;
    "POST /executor/v1/secrets/shared"                                 nothing OF_THE_RUN;
    "POST /executor/v1/secrets/deployed"                               nothing PROGRESS;
    "POST /executor/v1/secrets/outputs"                                nothing PROGRESS;
    "POST /executor/v1/adopted-outputs"                                nothing OF_THE_RUN;
    "POST /executor/v1/adopted-upstreams"                              nothing OF_THE_RUN;
    "POST /executor/v1/apply/unsaved"                                  nothing PROGRESS;
    "POST /executor/v1/upstream-unit"                                  nothing OF_THE_RUN;
    "POST /executor/v1/state-check"                                    system RunPlanned;
    "POST /executor/v1/external-state"                                 nothing PROGRESS;
    "POST /executor/v1/external-state/copies/{id}/commit"              system StateWrite;
    "PUT /executor/v1/code"                                            nothing PROGRESS;
    "PUT /executor/v1/steps/{position}"                                nothing PROGRESS;
    "PUT /executor/v1/steps/{position}/log"                            nothing PROGRESS;
    "PUT /executor/v1/steps/{position}/notices"                        nothing PROGRESS;
    "POST /executor/v1/artifacts"                                      nothing LATER;
    "GET /executor/v1/artifacts/{kind}"                                nothing OF_THE_RUN;
    "POST /executor/v1/artifacts/{kind}/commit"                        nothing PROGRESS;
    "POST /executor/v1/downloads"                                      nothing PROGRESS;
    "POST /executor/v1/downloads/uploads"                              nothing PROGRESS;
    "PUT /executor/v1/scan-result"                                     nothing PROGRESS;
    "PUT /executor/v1/plan/additions"                                  nothing PROGRESS;
    "POST /executor/v1/plan/blocked"                                   system RunEnd;
    "POST /executor/v1/plan/result"                                    system RunPlanned;
    "POST /executor/v1/reports"                                        nothing PROGRESS;
    "POST /executor/v1/plan/prices"                                    nothing PROGRESS;
    "POST /executor/v1/plan/dependencies"                              nothing PROGRESS;
    "PUT /executor/v1/plan/usage"                                      nothing PROGRESS;
    "PUT /executor/v1/plan/restoration"                                nothing PROGRESS;
    "PUT /executor/v1/plan/early-diff"                                 nothing PROGRESS;
    "POST /executor/v1/apply/begin"                                    system RunApplyBegin;
    "POST /executor/v1/apply/touched"                                  nothing PROGRESS;
    "POST /executor/v1/apply/complete"                                 system RunEnd;
    "POST /executor/v1/apply/progress"                                 nothing PROGRESS;
    "POST /executor/v1/instance/identity-token"                        system IdentityTokenIssue;
    "POST /executor/v1/instance/heartbeat"                             nothing PROGRESS;
    "POST /executor/v1/instance/gates"                                 nothing PROGRESS;
    "POST /executor/v1/instance/findings"                              nothing PROGRESS;
    "POST /executor/v1/instance/health"                                nothing PROGRESS;
    "POST /executor/v1/instance/result"                                system InstanceTaskDone;
    "POST /executor/v1/instance/fail"                                  nothing PROGRESS;
    "POST /executor/v1/inventory/heartbeat"                            nothing SCANNING;
    "POST /executor/v1/inventory/identity-token"                       system IdentityTokenIssue;
    "POST /executor/v1/inventory/report"                               nothing SCANNING;
    "POST /executor/v1/inventory/fail"                                 nothing SCANNING;
    "POST /executor/v1/self-test/report"                               nothing TESTING;
    "POST /executor/v1/fail"                                           system RunEnd;
    "GET /executor/v1/state"                                           nothing OF_THE_RUN;
    "HEAD /executor/v1/state"                                          nothing OF_THE_RUN;
    "POST /executor/v1/state"                                          system StateWrite;
    "PUT /executor/v1/state"                                           system StateWrite;
    "DELETE /executor/v1/state"                                        refused;
    "LOCK /executor/v1/state"                                          system StateLock;
    "UNLOCK /executor/v1/state"                                        system StateUnlock;
    "LOCK /executor/v1/state/lock"                                     system StateLock;
    "POST /executor/v1/state/lock"                                     system StateLock;
    "PUT /executor/v1/state/lock"                                      system StateLock;
    "UNLOCK /executor/v1/state/lock"                                   system StateUnlock;
    "DELETE /executor/v1/state/lock"                                   system StateUnlock;
    "POST /executor/v1/state/unlock"                                   system StateUnlock;
    "POST /executor/v1/state/uploads"                                  nothing LATER;
    "POST /executor/v1/state/uploads/{id}/commit"                      system StateWrite;
}

/// What is left where the same request is sent once more and refused. Nothing, but for these.
pub(super) const REFUSED_AGAIN: &[(&str, Said)] = &[
    // The password that was right is wrong now.
    ("PUT /api/v1/me/password", Said::Entries(&[(OfThePlatform, TheCallers, UserChangePasswordFailed)])),
    // A code that comes twice ends the session that it opened.
    ("POST /api/v1/auth/oidc/token", Said::Entries(&[(OfThePlatform, Nobodys, SignInCodeReused)])),
];

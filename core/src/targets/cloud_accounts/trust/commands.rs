//! The commands with which Azure, GCP and Vault trust the installation's tokens.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde_json::json;

use super::{ONLY_TRACKED_BRANCH, Runs, TrustSnippet};
use crate::formats::protocol::RunPhase;
use crate::formats::text::shell_word;
use crate::formats::variables::environment::{AZURE_PHASE_IDENTITIES, GCP_PHASE_IDENTITIES};

/// `client_id` is the subscription's registered identity, which plans use.
pub(super) fn azure(runs: Runs<'_>, client_id: &str, audience: &str) -> Vec<TrustSnippet> {
    let (issuer, audience) = (shell_word(runs.issuer), shell_word(audience));
    let credential = |identity: &str, name: &str, subject: &str| {
        format!(
            "az identity federated-credential create --resource-group GROUP --identity-name {identity} \\\n  \
             --name {name} --issuer {issuer} --audiences {audience} \\\n  --subject {subject}"
        )
    };
    let plan = runs.plan_subjects().map(|(name, subject)| credential("PLAN_IDENTITY", &name, &subject));
    let apply = [
        credential(
            "APPLY_IDENTITY",
            &format!("{}-apply", runs.workspace_id()),
            &runs.subject(RunPhase::Apply),
        ),
        set_variable(runs, AZURE_PHASE_IDENTITIES[1], "APPLY_CLIENT_ID"),
    ];
    let assign = |client_id: &str, role: &str| {
        format!(
            "az role assignment create --assignee {client_id} --role 'Storage Blob Data {role}' --scope CONTAINER_ID"
        )
    };
    let backend = [
        assign(client_id, "Reader"),
        assign("APPLY_CLIENT_ID", "Contributor"),
        set_variable(runs, "ARM_USE_AZUREAD", "true"),
    ];
    let plan_identity = format!(
        "Replace GROUP and PLAN_IDENTITY with the resource group and name of the managed identity {client_id}. Keep it \
         read-only, because pull requests use it."
    );
    vec![
        TrustSnippet::new("plan", "Identity for plans", plan.join("\n"))
            .note(plan_identity.as_str())
.note(runs.issuer_note())
            .note(runs.workspace_note()),
        TrustSnippet::new("apply", "Identity for applies", apply.join("\n"))
            .note("Replace GROUP, APPLY_IDENTITY and APPLY_CLIENT_ID with those of a second managed identity.")
            .note(runs.workspace_note()),
        TrustSnippet::new("backend", "Access to a kept azurerm backend", backend.join("\n"))
            .note(
                "Replace CONTAINER_ID with the resource ID of the state's container. Without ARM_USE_AZUREAD, the backend \
                 needs the storage account's keys, with which a pull request could write every state.",
            )
            .note(runs.workspace_note()),
    ]
}

/// `provider` is a validated resource name, and `client_email` the project's service account, which plans use.
pub(super) fn gcp(runs: Runs<'_>, provider: &str, client_email: &str) -> Vec<TrustSnippet> {
    let pool = provider.rsplit_once("/providers/").map_or(provider, |(pool, _)| pool);
    let condition = format!(r#"assertion.phase != "apply" || assertion.branch == {}"#, json!(runs.branch()));
    let create = format!(
        "gcloud services enable iam.googleapis.com iamcredentials.googleapis.com sts.googleapis.com\n\
         gcloud iam workload-identity-pools create {pool}\n\
         gcloud iam workload-identity-pools providers create-oidc {provider} \\\n  \
         --issuer-uri {} --attribute-mapping google.subject=assertion.sub \\\n  --attribute-condition {}",
        shell_word(runs.issuer),
        shell_word(&condition),
    );
    let bind = |account: &str, subject: &str| {
        format!(
            "gcloud iam service-accounts add-iam-policy-binding {} --role roles/iam.workloadIdentityUser \\\n  \
             --member principal://iam.googleapis.com/{pool}/subject/{subject}",
            shell_word(account)
        )
    };
    let plan = runs.plan_subjects().map(|(_, subject)| bind(client_email, &subject));
    let apply = [
        bind("APPLY_SERVICE_ACCOUNT", &runs.subject(RunPhase::Apply)),
        set_variable(runs, GCP_PHASE_IDENTITIES[1], "APPLY_SERVICE_ACCOUNT"),
    ];
    vec![
        TrustSnippet::new("issuer", "Workload identity pool and provider, once for the project", create)
            .note("Select the pool's project first, with `gcloud config set project`.")
            .note(runs.issuer_note())
            .note(runs.branch_note())
            .note(ONLY_TRACKED_BRANCH),
        TrustSnippet::new("plan", "Service account for plans", plan.join("\n"))
            .note("Keep this service account read-only, because pull requests use it.")
            .note(runs.workspace_note()),
        TrustSnippet::new("apply", "Service account for applies", apply.join("\n"))
            .note("Replace APPLY_SERVICE_ACCOUNT with the email address of a second service account.")
            .note(runs.workspace_note()),
    ]
}

/// One Vault role for all tokens whose variable has the word `VAULT`, and the claims of each other token. `tokens` has the
/// audiences by variable, and `time_limit` is that of the longest run phase.
pub(super) fn identity_tokens(
    runs: Runs<'_>,
    tokens: &BTreeMap<String, String>,
    time_limit: Duration,
) -> Vec<TrustSnippet> {
    let subjects = [RunPhase::Plan, RunPhase::Apply].map(|phase| runs.subject(phase));
    let (mut snippets, mut vault_audiences) = (Vec::new(), BTreeSet::new());
    for (variable, audience) in tokens {
        if variable.split('_').any(|word| word.eq_ignore_ascii_case("VAULT")) {
            vault_audiences.insert(audience.as_str());
        } else {
            let claims =
                json!({ "iss": runs.issuer, "aud": audience, "sub": subjects, "branch": runs.branch() });
            let title = format!("Claims of the token in {variable}");
            snippets.push(TrustSnippet::new("claims", &title, format!("{claims:#}")));
        }
    }
    if !vault_audiences.is_empty() {
        snippets.push(vault(runs, &subjects, &vault_audiences, time_limit));
    }
    let pull_requests = "Pull requests have the same subjects. The claim `branch` keeps them out; remove it if their plans \
                         need this service.";
    snippets.into_iter().map(|snippet| snippet.note(pull_requests).note(runs.issuer_note())).collect()
}

fn vault(runs: Runs<'_>, subjects: &[String], audiences: &BTreeSet<&str>, ttl: Duration) -> TrustSnippet {
    // Workspace names repeat across environments and business units, and may contain slashes.
    let name = format!("plumbline-{}", runs.workspace_id());
    let role = json!({
        "role_type": "jwt", "user_claim": "sub", "bound_audiences": audiences,
        "bound_claims": { "sub": subjects, "branch": runs.branch() },
        "token_policies": ["POLICY", "plumbline-child-tokens"],
        "token_ttl": ttl.as_secs(), "token_max_ttl": ttl.as_secs(),
    });
    let text = format!(
        "vault auth enable jwt\n\
         vault write auth/jwt/config oidc_discovery_url={}\n\
         vault policy write plumbline-child-tokens - <<'HCL'\n\
         path \"auth/token/create\" {{ capabilities = [\"update\"] }}\n\
         HCL\n\
         vault write auth/jwt/role/{name} - <<'JSON'\n{role:#}\nJSON",
        shell_word(runs.issuer),
    );
    let child_token = format!(
        "Set `skip_child_token = true` in the provider. Otherwise it uses the second policy to create a child token, which \
         expires after 20 minutes unless you set `max_lease_ttl_seconds = {}`.",
        ttl.as_secs()
    );
    TrustSnippet::new("vault", "Vault role of the workspace", text)
        .note("Replace POLICY with the Vault policy for the workspace's secrets. The first two commands are needed once.")
        .note(child_token.as_str())
        .note(format!("Set `role = \"{name}\"` in the provider's `auth_login_jwt` block.").as_str())
}

fn set_variable(runs: Runs<'_>, name: &str, value: &str) -> String {
    format!("plumb var set {name} {value} --env --workspace {}", runs.workspace_argument())
}

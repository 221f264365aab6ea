#!/usr/bin/env bash
# The steps of the company test. test.sh starts it in new namespaces.
set -euo pipefail
# shellcheck source=infra/tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=infra/tests/kubernetes/services.sh
. infra/tests/kubernetes/services.sh
# shellcheck source=infra/tests/pool.sh
. infra/tests/pool.sh
# shellcheck source=infra/tests/company/services.sh
. infra/tests/company/services.sh
# shellcheck source=infra/tests/company/installation.sh
. infra/tests/company/installation.sh
# shellcheck source=infra/tests/company/firefox.sh
. infra/tests/company/firefox.sh
# shellcheck source=infra/tests/company/failures.sh
. infra/tests/company/failures.sh
# shellcheck source=infra/tests/company/failovers.sh
. infra/tests/company/failovers.sh
# shellcheck source=infra/tests/company/upgrades.sh
. infra/tests/company/upgrades.sh

[ -z "$(ip -oneline address)" ] || die "start this script with test.sh"
mkdir "$scratch"/{previous,current}
tar --extract --file "${PREVIOUS_TARBALL:-$TARBALL}" --directory "$scratch/previous" --strip-components 1
tar --extract --file "$TARBALL" --directory "$scratch/current" --strip-components 1
cd "$scratch"
export GIT_CONFIG_GLOBAL=/dev/null

step "Start the company's systems"
mkdir -m 700 secrets secrets/{server,migrate,staging} repositories
chmod 755 repositories
generate secrets/{admin,client,mail,proxy,stored,vault,wrong,migrate/PGPASSWORD} \
  secrets/{server,staging}/{CREDENTIAL_ENCRYPTION_KEY,PLUMBLINE_ROLES_PASSWORD} secrets/server/PLUMBLINE_BLOBS_{ACCESS_KEY_ID,SECRET_ACCESS_KEY}
cp secrets/server/PLUMBLINE_BLOBS_* secrets/staging
set_up_network
start_nginx plumbline:8081 staging:8082 replicated:8083 unpaused:8084
terminate_tls gateway 127.0.0.3 git:3000 login:9000 s3:8333 vault:8200
gateway=$!
start_mail_server
mail_server=$!
start_object_store
start_identity_provider
start_vault
start_gitea
start_proxy
start_postgres
create_bucket plumbline
create_repository
write_host_settings
install -d -m 777 signals

test_failovers
create_stacks
upgrade_without_pause
upgrade_with_pause

step "Install staging on the same Postgres server"
create_database staging
create_bucket staging
write_settings staging 8082 staging
fails PLUMBLINE_ROLE_PREFIX migrate staging
say PLUMBLINE_ROLE_PREFIX=staging >>staging.env
migrate staging >>migrate.log
serve staging
wait_until_ready staging
PLUMB_SERVER=https://staging.corp.test sign_in >>plumb.log 2>&1
PLUMB_SERVER=https://staging.corp.test doctor_names gates "checkov is not installed"
PLUMB_SERVER=https://staging.corp.test plumb integration set checkov mode=off >>plumb.log 2>&1
PLUMB_SERVER=https://staging.corp.test plumb doctor --deep >>plumb.log 2>&1
serve plumbline
wait_until_ready plumbline

step "Connect the identity provider, the repository and Vault"
commit_file main app/main.tf <<'HCL'
provider "vault" {
  skip_child_token = true
  auth_login_jwt { role = "app" }
}
HCL
{
  plumb integration set smtp host=mail.corp.test from=plumbline@example.com to=ops@example.com username=plumbline \
    --secret password <secrets/mail
  plumb git-credential create git --kind token --host git.corp.test <secrets/git
  plumb config set auth.oidc.issuer https://login.corp.test
  plumb config set auth.oidc.client_id plumbline
  plumb config set auth.oidc.client_secret --stdin <secrets/client
  plumb config set auth.oidc.role_mapping '{"ops": {"default": "operator"}}'
  plumb config set auth.provider both
  plumb workspace import https://git.corp.test/acme/infra.git
  plumb repo connect https://git.corp.test/acme/infra.git --git-host gitea
  plumb workspace update app --pool "$POOL"
  plumb workspace identity-tokens app TERRAFORM_VAULT_AUTH_JWT=vault
  plumb doctor --deep
  as_vault_admin kv put secret/app password=@secrets/stored
  as_vault_admin policy write app - <<<'path "secret/*" { capabilities = ["read"] }'
  as_vault_admin auth enable jwt
  as_vault_admin write auth/jwt/config oidc_discovery_url=https://plumbline.corp.test
  plumb workspace show app --json | jq '{role_type: "jwt", user_claim: "sub", bound_audiences: "vault", token_policies: "app",
    bound_claims_type: "glob", bound_claims: {sub: "unit:\(.business_unit_id):workspace:\(.id):phase:*"}}' |
    as_vault_admin write auth/jwt/role/app -
} >>plumb.log 2>&1

step "Plan a pull request that reads a secret, and merge it"
commit_file secret app/secret.tf <<'HCL'
data "vault_kv_secret_v2" "app" {
  mount = "secret"
  name  = "app"
}

resource "terraform_data" "digest" {
  input = nonsensitive(sha256(data.vault_kv_secret_v2.app.data.password))
}
HCL
gitea_api repos/acme/infra/pulls '{"title": "Read a secret", "head": "secret", "base": "main"}' >/dev/null
is_commented() { gitea_api repos/acme/infra/issues/1/comments | jq -e '.[].body, any(.[]; .body | contains("1 to add"))'; }
wait_for 300 "the plan's comment" is_commented
wait_for 60 "the merge" gitea_api repos/acme/infra/pulls/1/merge '{"Do": "merge"}'
waiting_run() { plumb run list --workspace app --status awaiting_approval --json | jq -er '.items[0].id'; }
wait_for 300 "the plan of the merge" waiting_run
run=$(waiting_run)

step "Sign on, review and approve in Firefox"
start_firefox
visit "$PLUMB_SERVER/u/default/runs/$run"
press "Continue with single sign-on"
fill login ada
fill password any
press Sign-in
press Continue
see terraform_data.digest
press Approve
press "Approve and apply"
wait_for 300 "the apply" run_is "$run" applied
see Applied
equals "the run's pool" "$(plumb run show "$run" --json | jq -r .pool)" "$POOL"
equals "the digest of the secret" "$(plumb state pull app 2>>plumb.log | jq -r '.resources[] | select(.name == "digest").instances[0].attributes.output.value')" \
  "$(sha256sum <secrets/stored | cut -d ' ' -f 1)"
has_mail() { curl -fsS http://127.0.0.1:8025/api/v1/messages | jq -e 'any(.messages[]; .Subject | endswith("waiting for approval: app"))'; }
wait_for 60 "the notification" has_mail
plumb run logs "$run" >>plumb.log 2>&1

step "Name the cause of each broken connection"
break_body_limit
break_agent_disk
break_postgres
break_proxy
break_trust
break_passwords
break_servers "$gateway" "$mail_server"
expect_no_secret_in_logs
step Passed

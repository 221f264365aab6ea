#!/usr/bin/env bash
# Takes a change from a Git push to an audited apply on a running installation, through its public URL only.
#
# Usage: smoke.sh URL EMAIL <password-file
#   SMOKE_PUSH_URL         a scratch Git repository, to which the test pushes a new branch
#   SMOKE_CLONE_URL        the same repository, as the installation reaches it
#   SMOKE_KEEP             a directory in which to keep the plumb session (config/) and the workspace's name (workspace)
#   SMOKE_ARCHIVE_PROVIDER a provider mirror with hashicorp/archive for the executors' platform (default: the pinned tool)
#   SMOKE_TIMEOUT_SECONDS  the limit of each wait (default: 900)
#   SMOKE_TERRAFORM_VERSION  version that executors must download (default: not tested)
#   SMOKE_TOFU_VERSION  version that executors have or can download (default: not tested)
#   PLUMB                  the plumb binary (default: the debug build)
#   PLUMB_BUSINESS_UNIT    default: default. The test replaces its webhook secret and leaves a workspace in it.
#   SSL_CERT_FILE          a CA bundle for both URLs
# Needs git, curl, jq and python3.
set -euo pipefail
# shellcheck source=infra/tests/lib.sh
. "$(dirname "$0")/lib.sh"
# Relative paths in the settings are the caller's.
cd "$OLDPWD"

[ $# -eq 2 ] || die "usage: smoke.sh URL EMAIL, with the password on stdin"
url=${1%/}
email=$2
: "${SMOKE_PUSH_URL:?}" "${SMOKE_CLONE_URL:?}" "${PLUMB:=$BIN/plumb}" "${SMOKE_TIMEOUT_SECONDS:=900}"
for program in "$PLUMB" git curl jq python3; do command -v "$program" >/dev/null || die "$program is missing"; done

unset PLUMB_API_KEY
export PLUMB_SERVER=$url PLUMB_CONFIG_DIR=${SMOKE_KEEP:-$scratch}/config PLUMB_BUSINESS_UNIT=${PLUMB_BUSINESS_UNIT:-default}
# Git ignores SSL_CERT_FILE when it is built with GnuTLS.
[ -z "${SSL_CERT_FILE:-}" ] || export GIT_SSL_CAINFO=${GIT_SSL_CAINFO:-$SSL_CERT_FILE}
# Unlike the servers of other tests, nothing here runs as another user.
chmod 700 "$scratch"
# The name of the branch, the directory, the workspace and the policy. Import takes many digits for an account ID.
name=smoke-$(openssl rand -hex 4 | tr 0-9 g-p)
work=$scratch/work
log=$scratch/smoke.log
printf %s "$(openssl rand -hex 20)" >"$scratch/token"
printf %s "$(openssl rand -hex 20)" >"$scratch/webhook-secret"

plumb() { timeout --foreground "$SMOKE_TIMEOUT_SECONDS" "$PLUMB" "$@"; }

# `query ARGUMENTS...` runs plumb and stores its JSON in $json.
query() {
  say "\$ plumb $*" >>"$log"
  json=$(plumb "$@" --json 2>>"$log") || die "plumb $* exited with $?: $json"
}
# `request STATUS CURL_ARGUMENTS...` stores the response body in $json.
request() {
  local status
  status=$(curl -sS --max-time 120 -o "$scratch/response" -w '%{http_code}' "${@:2}") || die "no response from ${*: -1}"
  json=$(<"$scratch/response")
  [ "$status" = "$1" ] || die "${*: -1} returned $status, expected $1: $json"
}
field() { jq -er "$1" <<<"$json" || die "no $1 in: $json"; }
# jq accepts empty input, so the result is compared.
matches() { [ "$(jq "$1" <<<"$json")" = true ]; }
expect() { matches "$1" || die "expected $1 in: $json"; }
# `await CONDITION ARGUMENTS...` repeats a query until its JSON meets the condition.
await() {
  local deadline=$((SECONDS + SMOKE_TIMEOUT_SECONDS))
  until query "${@:2}" && matches "$1"; do
    [ "$SECONDS" -lt "$deadline" ] || die "timed out waiting for $1 in: $json"
    sleep 2
  done
}

# On failure, prints the status and logs of the newest run.
explain_failure() {
  local run SMOKE_TIMEOUT_SECONDS=60
  [ -z "${passed:-}" ] && run=$(plumb run list --workspace "$name" --json | jq -er '.items[0].id') || return 0
  plumb run show "$run"
  plumb run logs "$run" --no-color | tail -n 100
} >&2

# `push SIZE` commits the module with that size and stores the commit ID in $commit.
push() {
  cat >"$work/$name/main.tf" <<EOT
variable "token" {
  type      = string
  sensitive = true

  validation {
    condition     = sha256(var.token) == "$(sha256sum <"$scratch/token" | cut -d ' ' -f 1)"
    error_message = "The secret variable has the wrong value."
  }
}

variable "label" {
  type    = string
  default = "original"
}

resource "terraform_data" "server" {
  input = { owner = "$name", label = var.label, size = "$1" }
}

output "size" {
  value = terraform_data.server.output.size
}
EOT
  git -C "$work" add .
  git -C "$work" -c user.name=smoke -c user.email=smoke@localhost -c commit.gpgsign=false commit -qm "Set the size to $1"
  timeout --foreground "$SMOKE_TIMEOUT_SECONDS" git --git-dir "$work/.git" push -q "$SMOKE_PUSH_URL" "$name"
  commit=$(git -C "$work" rev-parse HEAD)
}

# `deliver STATUS KEY_FILE` sends the push event of $commit in GitHub's format.
deliver() {
  local event=$scratch/event.json signature
  jq -n --arg ref "refs/heads/$name" --arg after "$commit" --arg url "$SMOKE_CLONE_URL" \
    '{$ref, $after, repository: {clone_url: $url}, sender: {id: 1}}' >"$event"
  # openssl would need the key on its command line.
  signature=$(python3 -c 'import hmac, sys; print(hmac.digest(*(open(p, "rb").read() for p in sys.argv[1:]), "sha256").hex())' "$2" "$event")
  request "$1" -H 'Content-Type: application/json' -H 'X-GitHub-Event: push' -H "X-GitHub-Delivery: $commit-$1" \
    -H "X-Hub-Signature-256: sha256=$signature" --data-binary "@$event" "$url/api/v1/webhooks/github/$PLUMB_BUSINESS_UNIT"
}

# `announce VERDICT` delivers $commit and checks the result of the sync that the delivery queued.
announce() {
  local delivery=".items[] | select(.commit_sha == \"$commit\")"
  deliver 202 "$scratch/webhook-secret"
  expect '.verdict == "queued"'
  await "any($delivery; .verdict != \"queued\")" repo deliveries "$SMOKE_CLONE_URL"
  expect "[$delivery | .verdict] == [\"$1\"]"
}

# `plan SIZE` pushes a change and waits for its plan. $run is the run's ID and $json the run.
plan() {
  push "$1"
  # A commit that polling found first would have the verdict no_run.
  announce started
  query run list --workspace "$name"
  run=$(field '.items[0].id')
  await '.completed_at != null or .status == "awaiting_approval"' run show "$run"
  expect ".trigger_source == \"push\" and .commit_sha == \"$commit\""
}

sign_in() {
  step "Sign in to $url"
  query login --email "$email" --password-stdin
  query workspace list
  if matches 'any(.items[]; .name | startswith("smoke-")) | not'; then
    query integration show webhook
    matches '.secret.configured | not' ||
      die "the business unit $PLUMB_BUSINESS_UNIT has a webhook secret: create another and set PLUMB_BUSINESS_UNIT"
  fi
}

run_self_test() {
  step "The self-test passes"
  query doctor --deep
  expect '[.checks[] | select(.status == "ok") | .name] | contains(["executor", "tmp", "state-lock", "objects", "user-lock"])'
}

import_repository() {
  step "Import the repository as the workspace $name"
  git init -q -b "$name" "$work"
  mkdir "$work/$name"
  push tiny
  query workspace import "$SMOKE_CLONE_URL" --ref "$name"
  query workspace show "$name"
  on_exit explain_failure
  query var set token --secret --value-file "$scratch/token" --workspace "$name"
}

connect_repository() {
  step "Connect the repository; only a correctly signed webhook is accepted"
  query integration set webhook --secret-file "secret=$scratch/webhook-secret"
  query repo connect "$SMOKE_CLONE_URL" --git-host none --workspace "$name"
  deliver 401 "$scratch/token"
  # After a delivery, polling slows to every 10 minutes, so it does not compete with the next ones.
  announce no_run
}

save_policy() {
  step "Save and validate a policy"
  cat >"$scratch/policy.rego" <<EOT
package smoke

import rego.v1

deny contains "huge servers are not allowed" if {
	some change in input.resource_changes
	change.change.after.input.owner == "$name"
	change.change.after.input.size == "huge"
}
EOT
  query policy save "$name" "$scratch/policy.rego" --severity block
  await '.check.status != "waiting"' policy show "$name"
  expect '.check.status == "passed"'
  query integration show opa
  policy_mode=$(field .mode)
  query integration set opa mode=enforce
}

plan_and_apply() {
  step "A push webhook starts a run; the scan passes and the policy blocks it"
  plan huge
  expect '.status == "failed" and .status_reason == "gate_closed"'
  expect 'any(.gates[]; .gate == "scan" and .mode == "enforce" and .verdict == "passed")'
  query run findings "$run"
  expect "[.. | objects | select(.severity == \"block\") | .rule] == [\"$name/smoke.deny\"]"

  step "A second push passes the scan and the policy"
  plan small
  expect '.status == "awaiting_approval" and .plan_summary.add == 1'
  expect '[.gates[] | select(.mode == "enforce" and .verdict == "passed") | .gate] | contains(["scan", "policy"])'

  step "Approve and apply"
  query approve "$run" --yes
  expect '.status == "applied"'
  query integration set opa "mode=$policy_mode"
  query policy delete "$name" --yes
}

read_state() {
  local backend TF_HTTP_ADDRESS TF_HTTP_USERNAME TF_HTTP_PASSWORD
  step "Read the state through the HTTP backend"
  backend=$(plumb backend-config "$name" --env --with-password 2>>"$log")
  eval "$backend"
  request 200 --config <(say "user = \"$TF_HTTP_USERNAME:$TF_HTTP_PASSWORD\"") "$TF_HTTP_ADDRESS"
  expect '.outputs.size.value == "small" and [.resources[].name] == ["server"]'

  step "Download the plan through a presigned URL"
  request 307 -H @<(say "Authorization: Bearer $TF_HTTP_PASSWORD") -H "X-Business-Unit: $PLUMB_BUSINESS_UNIT" \
    "$url/api/v1/runs/$run/artifacts/plan_json"
  json=$(plumb run download "$run" plan_json 2>>"$log") || die "cannot download the plan"
  expect '[.resource_changes[].address] == ["terraform_data.server"]'
}

check_drift() {
  step "A drift check finds nothing"
  query drift scan "$name"
  expect '.drift_status == "clean"'

  # The built-in provider has no remote object to modify, so the desired value changes instead.
  step "A drift check finds a changed value"
  query var set label changed --workspace "$name"
  query drift scan "$name"
  expect '.drift_status == "drifted" and [.resources[].address] == ["terraform_data.server"]'
  query var set label original --workspace "$name"
}

# `plan_with TOOL VERSION` plans with a version that the executor image does not have.
plan_with() {
  local run logs
  step "Plan with $1 $2"
  query workspace update "$name" --tool "$1" --tool-version "$2"
  query run plan "$name"
  expect ".status == \"planned\" and .tool == \"$1\" and .tool_version == \"$2\""
  run=$(field .id)
  logs=$(plumb run logs "$run" --no-color 2>&1)
  [[ $1 == tofu || $logs == *"Downloading $1 $2"* ]] || die "the run did not download $1 $2: $logs"
  query workspace update "$name" --tool terraform --tool-version newest
}

# The provider is committed, because the installation may have no access to a registry.
carry_tmp_file() {
  local stack=$name-tmp repository=$scratch/tmp-work plugins
  step "The plan writes /tmp/function.zip, and the apply reads it"
  plugins=${SMOKE_ARCHIVE_PROVIDER:-$(tool archive-provider)}
  git init -q -b "$stack" "$repository"
  mkdir -p "$repository/$stack/terraform.d"
  cp -RL "$plugins" "$repository/$stack/terraform.d/plugins"
  cat >"$repository/$stack/main.tf" <<'HCL'
data "archive_file" "function" {
  type                    = "zip"
  output_path             = "/tmp/function.zip"
  source_content          = "print('hello')"
  source_content_filename = "index.py"
}

resource "terraform_data" "upload" {
  provisioner "local-exec" {
    command = "echo '${data.archive_file.function.output_sha256}  /tmp/function.zip' | sha256sum --check"
  }
}
HCL
  git -C "$repository" add --force .
  git -C "$repository" -c user.name=smoke -c user.email=smoke@localhost -c commit.gpgsign=false commit -qm "Add a function"
  timeout --foreground "$SMOKE_TIMEOUT_SECONDS" git --git-dir "$repository/.git" push -q "$SMOKE_PUSH_URL" "$stack"
  query workspace import "$SMOKE_CLONE_URL" --ref "$stack"
  # For explain_failure.
  name=$stack
  query run apply "$stack" --no-wait
  run=$(field .id)
  await '.completed_at != null or .status == "awaiting_approval"' run show "$run"
  expect '.status == "awaiting_approval"'
  query approve "$run" --yes
  expect '.status == "applied"'
  name=${stack%-tmp}
}

load_console() {
  step "Load the web console"
  request 200 --compressed --dump-header "$scratch/headers" "$url/u/$PLUMB_BUSINESS_UNIT/runs"
  grep -qi "^content-security-policy: .*script-src 'self'" "$scratch/headers" || die "the console has no policy: $json"
  [[ $json =~ /assets/[^\"]+\.js ]] || die "the console's page has no script: $json"
  request 200 --compressed "$url${BASH_REMATCH[0]}"
  request 404 "$url/assets/missing.js"
  request 404 "$url/.well-known/missing"
  expect '.status == 404'
}

verify_audit_log() {
  step "Verify the audit log"
  query audit verify
  expect '.ok and .entries > 0'
}

load_console
sign_in
run_self_test
import_repository
connect_repository
save_policy
plan_and_apply
read_state
check_drift
[ -z "${SMOKE_TERRAFORM_VERSION:-}" ] || plan_with terraform "$SMOKE_TERRAFORM_VERSION"
[ -z "${SMOKE_TOFU_VERSION:-}" ] || plan_with tofu "$SMOKE_TOFU_VERSION"
carry_tmp_file
verify_audit_log
[ -z "${SMOKE_KEEP:-}" ] || say "$name" >"$SMOKE_KEEP/workspace"
passed=1
step "The smoke test passed"

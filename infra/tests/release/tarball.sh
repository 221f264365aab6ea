#!/usr/bin/env bash
# Runs the production server and an agent from an unpacked tarball, and plans on both.
# Usage: tarball.sh [TARBALL]. The default is a new tarball of the debug build.
set -euo pipefail
tarball=${1:+$(realpath -- "$1")}
# shellcheck source=infra/tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=infra/tests/kubernetes/services.sh
. infra/tests/kubernetes/services.sh
# shellcheck source=infra/tests/pool.sh
. infra/tests/pool.sh

if [ -z "$tarball" ]; then
  PROFILE=dev infra/scripts/dist.sh
  tarball=${BIN%/*}/dist/$(grep -o 'plumbline-.*' "${BIN%/*}/dist/SHA256SUMS")
fi
tar --extract --file "$tarball" --directory "$scratch" --strip-components 1
BIN=$scratch/bin
export PLUMBLINE_BIN=$BIN
use_postgres
use_tool terraform
cd "$scratch"

address=127.0.0.1:$(free_port)
unset PLUMB_API_KEY
export PLUMB_SERVER=http://$address PLUMB_CONFIG_DIR=$scratch/config PLUMB_BUSINESS_UNIT=default GIT_CONFIG_GLOBAL=/dev/null
plumb() { timeout --foreground 600 "$BIN/plumb" "$@"; }

step "Migrate, and start the tarball's server"
mkdir -m 700 blobs secrets secrets/{server,migrate}
generate secrets/server/{CREDENTIAL_ENCRYPTION_KEY,PLUMBLINE_ROLES_PASSWORD} secrets/migrate/{PGPASSWORD,PLUMBLINE_ADMIN_PASSWORD}
cp secrets/server/* secrets/migrate
start_postgres
git init -q -b main git/example
mkdir git/example/app
say 'resource "terraform_data" "example" {}' >git/example/app/main.tf
git -C git/example add .
git -C git/example -c user.name=Test -c user.email=test@example.com commit -qm Start
as_host=(env -i "PATH=$PATH" "TMPDIR=${TMPDIR:-/tmp}" PLUMBLINE_TOOL_DOWNLOADS=off "PLUMBLINE_LOCAL_REPOS_ROOT=$scratch/git"
  AWS_EC2_METADATA_DISABLED=true AWS_ENDPOINT_URL=http://127.0.0.1:1)
as_server=("${as_host[@]}" PGHOST=127.0.0.1 "PGPORT=$postgres_port" PGDATABASE=plumbline "PGSSLROOTCERT=$TEST_CA"
  "PLUMBLINE_SECRETS_DIR=$scratch/secrets/server" "PLUMBLINE_LISTEN=$address" "PLUMBLINE_PUBLIC_URL=$PLUMB_SERVER"
  "PLUMBLINE_BLOBS=file://$scratch/blobs" PLUMBLINE_LAUNCHER=local
  "PLUMBLINE_EXECUTOR_DIRECTORY=$scratch/executors")
"${as_server[@]}" "PLUMBLINE_SECRETS_DIR=$scratch/secrets/migrate" PGUSER=owner PLUMBLINE_ADMIN_EMAIL=admin@example.com \
  bin/plumbline-server migrate >migrate.log
fails "which this build lacks" "${as_server[@]}" PLUMBLINE_LAUNCHER=ecs bin/plumbline-server serve
start server "${as_server[@]}" bin/plumbline-server serve
wait_for 120 "the server" "${as_server[@]}" bin/plumbline-server health
[[ $(curl -fsS -H 'Accept: text/html' "$PLUMB_SERVER/") == *'<script type="module"'* ]] || die "the server has no console"

step "Plan on the server"
{
  plumb login --email admin@example.com --password-stdin <secrets/migrate/PLUMBLINE_ADMIN_PASSWORD
  plumb integration set checkov mode=off
  plumb workspace import "$scratch/git/example"
} >>plumb.log 2>&1
equals "the plan" "$(plumb run plan app --json 2>>plumb.log | jq -r '"\(.status) \(.plan_summary.add)"')" "planned 1"

step "Plan and apply on the tarball's agent"
create_pool token
agent=(agent --server "$PLUMB_SERVER" --token-file token --directory agent)
[ "$(id -u)" -eq 0 ] || agent+=(--no-isolation)
start agent "${as_host[@]}" bin/plumbline-server "${agent[@]}"
apply_through_agent app true 2>>plumb.log

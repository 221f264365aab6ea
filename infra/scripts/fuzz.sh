#!/usr/bin/env bash
# Runs Schemathesis against a new emulator: no 5xx and no undocumented response.
# Fails if the requests did not get past authentication. Needs permission to create a network namespace.
# Usage: fuzz.sh unknown-ids | known-ids [SCHEMATHESIS_OPTION...]. With known-ids, paths name objects that exist.
set -euo pipefail
# shellcheck source=infra/scripts/lib.sh
. "$(dirname "$0")/lib.sh"
options=("${@:2}")
schemathesis=$(tool schemathesis)
use_postgres
use_tool conftest

# The server connects to the hosts in generated URLs and accounts, so everything runs in a namespace with only loopback.
if [ -z "${PLUMBLINE_FUZZ_ISOLATED:-}" ]; then
  isolate=(unshare --net)
  [ "$(id -u)" -eq 0 ] || isolate+=(--map-current-user --keep-caps)
  "${isolate[@]}" true || die "cannot create a network namespace; run as root or allow user namespaces"
  PLUMBLINE_FUZZ_ISOLATED=1 exec "${isolate[@]}" "$SCRIPT" "$@"
fi
# `ip link set lo up` without iproute2: SIOCSIFFLAGS with IFF_UP.
python3 -c 'import fcntl, socket, struct; fcntl.ioctl(socket.socket(), 0x8914, struct.pack("16sH22x", b"lo", 1))'

scratch=$(mktemp -d "${TMPDIR:-/tmp}/plumbline-fuzz-XXXXXX")
chmod 711 "$scratch"
home=$scratch/plumbline
# Counted and never refused: a 429 would hide what the route does with the request.
export PLUMBLINE_LIMIT_REQUESTS_PER_SECOND=100000
# Connection tests and scans of generated accounts fail at once.
for service in STS AWS_INVENTORY AZURE AZURE_LOGIN GOOGLE_OAUTH GOOGLE_STS GOOGLE_IAM_CREDENTIALS GOOGLE_ASSETS \
  SLACK INFRACOST STATE_S3 STATE_AZURE STATE_GCS; do
  export "PLUMBLINE_${service}_ENDPOINT=http://127.0.0.1:9"
done
export AWS_EC2_METADATA_DISABLED=true
"$BIN/plumbline-emulator" up --dir "$home" --cache "$CACHE" --port 0 --store-port 0 --pg-port 0 --fsync off \
  --drift-seconds 86400 >"$scratch/out" 2>"$scratch/log" &
emulator=$!
finish() {
  kill -TERM "$emulator" 2>/dev/null || true
  wait "$emulator" 2>/dev/null || true
  rm -rf "$scratch"
}
trap finish EXIT
for _ in $(seq 600); do
  [ -f "$home/emulator.json" ] && break
  kill -0 "$emulator" 2>/dev/null || { cat "$scratch/log"; die "the emulator did not start"; }
  sleep 0.1
done
url=$(sed -n 's/.*"url": *"\([^"]*\)".*/\1/p' "$home/emulator.json" | head -n 1)
# Secrets go through pipes and the environment: command lines can be read by everybody.
PLUMBLINE_FUZZ_TOKEN=$(printf '{"email":"admin@localhost","password":"%s"}' "$(cat "$home/admin-password")" |
  curl -fsS "$url/api/v1/auth/token" -H 'content-type: application/json' -d @- |
  sed -n 's/.*"access_token": *"\([^"]*\)".*/\1/p')
export PLUMBLINE_FUZZ_TOKEN
[ -n "$PLUMBLINE_FUZZ_TOKEN" ] || die "the admin could not sign in"
cat >"$scratch/schemathesis.toml" <<'TOML'
[headers]
Authorization = "Bearer ${PLUMBLINE_FUZZ_TOKEN}"
X-Business-Unit = "default"

[checks]
enabled = false
not_a_server_error.enabled = true
status_code_conformance.enabled = true
content_type_conformance.enabled = true
response_schema_conformance.enabled = true

# Its 200 response is the state file itself unless redirect=false. The released schema describes only that link.
[[operations]]
include-name = "GET /api/v1/state-versions/{id}/download"
checks.response_schema_conformance.enabled = false
TOML
cat >"$scratch/hooks.py" <<'PYTHON'
import schemathesis

@schemathesis.hook
def after_call(context, case, response):
    with open("responses", "a") as responses:
        print(case.operation.label, response.status_code, file=responses)
PYTHON

# Each of these ends the session that the other requests need: the tool tries ids that it was answered before.
skipped=()
for path in admin/after-restore auth/logout auth/logout-all auth/jwt-secrets 'sessions/{id}' 'users/{id}/sessions' \
  'users/{id}/password'; do
  skipped+=(--exclude-path "/api/v1/$path")
done
hostile() {
  local status=0
  # One worker: Python's parser, which the tool uses, is not safe in several threads.
  (cd "$scratch" && SCHEMATHESIS_HOOKS=$scratch/hooks.py "$schemathesis" --config-file "$1" \
    run "$ROOT/docs/openapi.json" --url "$url" "${skipped[@]}" --phases examples,coverage,fuzzing \
    --max-examples "${EXAMPLES:-15}" --workers 1 --no-color "${options[@]}") || status=$?
  python3 infra/scripts/fuzz_reach.py "$scratch/responses" || status=1
  printf 'Authorization: Bearer %s' "$PLUMBLINE_FUZZ_TOKEN" | curl -fsS -o /dev/null -H @- "$url/api/v1/admin/status" ||
    die "an operation ended the admin's session, so later requests were not tested; exclude that operation"
  return "$status"
}

if [ "$1" = unknown-ids ]; then
  hostile "$scratch/schemathesis.toml"
  exit
fi
# Deleting the workspace, or archiving the unit, would turn every later answer into the same refusal.
skipped+=(--exclude-path-regex '^/api/v1/(auth|health|server-info)')
python3 infra/scripts/fuzz_fixtures.py "$url" >"$scratch/operations.toml"
cat "$scratch/schemathesis.toml" "$scratch/operations.toml" >"$scratch/known.toml"
cat >>"$scratch/known.toml" <<'TOML'

[[operations]]
include-name = "DELETE /api/v1/workspaces/{id}"
enabled = false

[[operations]]
include-name = "POST /api/v1/business-units/{id}/archive"
enabled = false
TOML
hostile "$scratch/known.toml"

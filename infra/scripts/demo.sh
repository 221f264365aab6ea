#!/usr/bin/env bash
# Takes a Terraform change from Git to applied, and a service from order to expiry, using only plumb, git and helm.
# Every step is checked through exit codes and JSON output. KEEP=1 keeps the temporary directory with the full logs.
# PLUMBLINE_BIN names a directory with binaries to use instead of building them.
set -euo pipefail
"$(dirname "$0")/prerequisites.sh" demo
# shellcheck source=infra/scripts/lib.sh
. "$(dirname "$0")/lib.sh"
if [ -n "${PLUMBLINE_BIN:-}" ]; then BIN=$PLUMBLINE_BIN; else build_programs; fi
use_tool helm

scratch=$(mktemp -d "${TMPDIR:-/tmp}/plumbline-demo-XXXXXX")
chmod 711 "$scratch"
home=$scratch/plumbline
examples=$home/examples
pids=()
# Bounds a wait for a step that hangs; a slow machine stays far below it.
timeout_seconds=900

stop() {
  [ ${#pids[@]} -eq 0 ] || kill -TERM "${pids[@]}" 2>/dev/null || true
  wait
  pids=()
}
finish() {
  local status=$?
  trap - EXIT
  stop
  if [ "$status" -ne 0 ]; then
    tail -n 20 "$scratch"/*.log | cut -c 1-400 >&2 || true
    say "The demo failed. Full logs: $scratch" >&2
  elif [ -n "${KEEP:-}" ]; then
    say "Full logs: $scratch"
  else
    rm -rf "$scratch"
  fi
  exit "$status"
}
trap finish EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

step() { printf '\n== %s\n' "$*"; }
note() { printf '   %s\n' "$*"; }

# `query ARGUMENTS...` runs plumb, logs its output, and stores the JSON in $json. EXIT is the expected exit code.
query() {
  local status=0
  say "\$ plumb $*" >>"$log"
  json=$("$BIN/plumb" "$@" --json 2>>"$log") || status=$?
  say "$json" >>"$log"
  [ "$status" -eq "${EXIT:-0}" ] || die "plumb $* exited with $status, expected ${EXIT:-0}"
}
# The same, and shows the command.
run() {
  say "\$ plumb ${*//$scratch\//}"
  query "$@"
}
# Whether $json matches every extended regular expression.
matches() {
  local pattern
  for pattern in "$@"; do [[ $json =~ $pattern ]] || return 1; done
}
expect() { matches "$@" || die "expected $* in: $json"; }
# `expect_count N TEXT`
expect_count() { [ "$(grep -oF -- "$2" <<<"$json" | wc -l)" -eq "$1" ] || die "expected $2 $1 times in: $json"; }
# The first string value of a field in $json.
field() { [[ $json =~ \"$1\":\"([^\"]*)\" ]] && say "${BASH_REMATCH[1]}"; }
# `await 'COMMAND' PATTERN...` repeats a query until it matches.
await() {
  local words deadline=$((SECONDS + timeout_seconds))
  read -ra words <<<"$1"
  until query "${words[@]}" && matches "${@:2}"; do
    ! matches '"state":"halted"' || [[ $* == *halted* ]] || die "the rollout halted: $json"
    [ "$SECONDS" -lt "$deadline" ] || die "timed out waiting for ${*:2} in: $json"
    sleep 0.4
  done
}

# `apply ADD DESTROY ARGUMENTS...` plans, checks the plan, and approves it.
apply() {
  local plan=("\"add\":$1," '"change":0,' "\"destroy\":$2,")
  EXIT=3 run run apply example --secret-var admin_token "${@:3}"
  expect '"status":"awaiting_approval"' "${plan[@]}"
  note "The plan awaits approval: $1 to add, $2 to destroy."
  run approve "$(field id)" --yes
  expect '"status":"applied"' "${plan[@]}"
  note "Applied."
}

terraform_demo() {
  local work=$examples/demo-stack pushed
  step "Plan, with a Checkov scan of the code"
  run integration set checkov mode=enforce
  run run plan example
  expect '"status":"planned"' '"add":8,' '"change":0,' '"destroy":0,' '"gate":"scan"'
  note "The scan passed. Plan: 8 to add. The remaining runs skip the scan to save time."
  query integration set checkov mode=off

  step "Approve and apply"
  apply 8 0

  step "A push starts a run; a policy blocks the accidental replacement"
  run integration set opa mode=enforce
  run repo connect "$(<"$examples/url")/example.git" --git-host none
  sed -i 's/port = 8000 }/port = 8080 }\n  worker = { replicas = 1, port = 9100 }/' "$work/environments/dev/services.auto.tfvars"
  git -C "$work" -c user.name=demo -c user.email=demo@localhost commit -qam "Add a worker and move web to port 8080"
  say '$ git push origin main'
  git -C "$work" push -q origin main
  note "The commit adds a worker and changes the port of web. A sync stands in for the one-minute poll."
  run repo sync
  # A poll may have seen the push before the sync did, so the run is looked up instead of read from the sync's result.
  query run list --workspace example
  expect_count 1 '"trigger_source":"push"'
  pushed=$(field id)
  await "run show $pushed" '"completed_at":"|"status":"awaiting_approval"'
  expect '"trigger_source":"push"' '"status_reason":"gate_closed"'
  query run findings "$pushed"
  expect '"rule":"bundled/destroy/' '"severity":"block"'
  note "The push started a run, which the policy bundled/destroy blocked."
  apply 3 1 --allow-destroy
  expect '"replace":1,'

  step "State history"
  run state versions example
  expect_count 2 '"serial":'
  run state diff "$(field id)"
  expect '"added":[^:]*worker\\"\].terraform_data.replica\[0\]' '"changed":.*web\\"\].terraform_data.address'
  note "Two state versions. The second adds the worker and changes the address of web."
  query run list
  expect_count 2 '"status":"applied"'
}

# `release VERSION IMAGE_TAG` publishes a chart version and selects it in the catalog file.
release() {
  helm package "$examples/services/web" --version "$1" --app-version "$2" -d "$examples/charts" >>"$log"
  helm repo index "$examples/charts"
  sed -i "s/version: .*/version: $1/" "$catalog"
}

service_demo() {
  local catalog=$scratch/catalog.yaml first upgraded=('"state":"rolling"' '"ready":2' '"behind":0' '"in_flight":0')
  cp "$examples/services/catalog.yaml" "$catalog"
  step "Order a service from the catalog, twice"
  run instance order web --size small
  first=$(field id)
  run instance order web --size large --wait
  expect '"status":"ready"'
  await "instance status $first" '"status":"ready"'
  note "Both instances are ready on the local cluster."

  step "Upgrade all instances with one catalog change"
  release 1.1.0 1.28
  run catalog diff "$catalog" --fleet
  expect '"instances":2'
  run catalog apply "$catalog" --yes
  await "fleet status" "${upgraded[@]}"
  note "Both instances run 1.1.0."

  step "A broken version halts the rollout"
  # In the local cluster, pods with this image tag never start.
  release 2.0.0 never-ready
  sed -i 's/timeout: 5m/timeout: 10s/' "$catalog"
  run catalog apply "$catalog" --yes
  await "fleet status" '"state":"halted"' '"ready":2' '"behind":2' '"in_flight":0'
  query instance list
  expect_count 2 '"chart_version":"1.1.0"'
  note "The first upgrade to 2.0.0 failed, so the second was not attempted. Both instances still run 1.1.0."

  step "Fix the version and resume"
  release 2.0.1 1.29
  sed -i 's/timeout: 10s/timeout: 5m/' "$catalog"
  run catalog apply "$catalog" --yes
  run fleet resume web --reason fixed
  await "fleet status" "${upgraded[@]}"
  note "Both instances run 2.0.1."

  step "An instance is deleted when its TTL expires"
  run instance extend "$first" 1s --yes
  expect '"chart_version":"2.0.1"'
  await "instance status $first" '"status":"deleted"' '"kind":"deleting"'
  note "Deleted."
}

started=$SECONDS
step "Start Plumbline with the example repository and catalog"
# The reconciler runs every second and retries are immediate, so that no step waits for a timer.
PLUMBLINE_INSTALL_TOOLS=on PLUMBLINE_LIMIT_BACKOFF_BASE=0 "$BIN/plumbline-emulator" up --examples --dir "$home" --cache "$CACHE" \
  --port 0 --store-port 0 --pg-port 0 --fsync off --sweep-seconds 1 --drift-seconds 86400 \
  >"$scratch/ready" 2>"$scratch/emulator.log" &
pids+=($!)
shown=0
until [ -s "$scratch/ready" ]; do
  kill -0 "${pids[0]}" 2>/dev/null || die "the emulator did not start"
  sleep 0.2
  # A first start installs tools.
  mapfile -t -s "$shown" lines < <(grep -o '\(still \)\?install.*' "$scratch/emulator.log" || true)
  for line in "${lines[@]}"; do note "$line"; done
  shown=$((shown + ${#lines[@]}))
done
json=$(tr -d ' ' <"$home/emulator.json")
PLUMB_SERVER=$(field url)
unset PLUMB_API_KEY
export PLUMB_SERVER PLUMB_CONFIG_DIR=$scratch/config PLUMB_BUSINESS_UNIT=default GIT_CONFIG_GLOBAL=/dev/null GIT_CONFIG_SYSTEM=/dev/null
# A secret variable is passed in the environment, because other users can read command lines.
export admin_token=not-for-your-eyes
log=$scratch/terraform.log
run login --email admin@localhost --password-stdin <"$home/admin-password"
query workspace list
expect '"name":"example"' '"environments/dev"'
note "Signed in. The example repository is imported as the workspace 'example'."

# The two halves are independent, so they run concurrently.
log=$scratch/services.log service_demo >"$scratch/services" &
pids+=($!)
terraform_demo
tail -n +1 -s 0.1 -f --pid "${pids[1]}" "$scratch/services"
wait "${pids[1]}"
unset 'pids[1]'

step "Verify the audit log"
run audit verify
expect '"ok":true' '"entries":[1-9]'
note "The hash chain is intact."
! grep -qF -- "$admin_token" "$scratch"/*.log || die "a log contains the secret variable"

stop
# Every process of the demo has the temporary directory in its command line.
deadline=$((SECONDS + timeout_seconds))
while left=$(grep -lsaFf <(say "$scratch") /proc/[0-9]*/cmdline || true) && [ -n "$left" ]; do
  [ "$SECONDS" -lt "$deadline" ] || die "processes of the demo are still running: $left"
  sleep 0.1
done

step "Done in $((SECONDS - started)) s. Run 'make up' to try it yourself."

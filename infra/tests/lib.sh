# shellcheck shell=bash
# Functions shared by the deployment tests. Source this file; do not run it. It owns the EXIT trap: use on_exit.
# KEEP=1 keeps the temporary directory of a test that passed.

# shellcheck source=infra/scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../scripts/lib.sh"

TEST_CA=$CACHE/deploy-tests/ca/ca.crt
STOP_TIMEOUT_SECONDS=60
scratch=$(mktemp -d "${TMPDIR:-/tmp}/plumbline-test-XXXXXX")
# Postgres runs as another user when root starts it.
chmod 711 "$scratch"
exit_commands=()
# An emulator that a test starts never downloads a tool from its vendor.
export PLUMBLINE_TOOL_DOWNLOADS=off

step() { printf '[%4d s] %s\n' "$SECONDS" "$*"; }

# `equals DESCRIPTION ACTUAL EXPECTED`
equals() { [ "$2" = "$3" ] || die "$1: expected '$3', got '$2'"; }

# `fails MESSAGE COMMAND...`
fails() {
  local output
  if output=$("${@:2}" 2>&1); then die "${*:2} succeeded"; fi
  [[ $output == *"$1"* ]] || die "${*:2} failed without mentioning '$1': $output"
}

free_port() {
  python3 -c 'import socket; s = socket.socket(); s.bind(("127.0.0.1", 0)); print(s.getsockname()[1])'
}

# `wait_for SECONDS DESCRIPTION COMMAND...` repeats a command until it succeeds. On timeout it shows the last output and exits.
wait_for() {
  local wait_seconds=$1 wait_deadline=$((SECONDS + $1)) wait_description=$2 wait_output=$scratch/wait-$BASHPID
  shift 2
  until "$@" >"$wait_output" 2>&1; do
    if [ "$SECONDS" -ge "$wait_deadline" ]; then
      tail -n 20 "$wait_output" >&2
      die "timed out after $wait_seconds s waiting for $wait_description"
    fi
    sleep 1
  done
}

# `on_exit COMMAND [ARGUMENT...]` registers a cleanup. A single argument is evaluated as shell code. The last one runs first.
on_exit() {
  if [ $# -eq 1 ]; then exit_commands+=("$1"); else exit_commands+=("${*@Q}"); fi
}

# `start NAME COMMAND...` runs a command in the background until the test ends, and logs to $scratch/NAME.log. $! is its PID.
start() {
  # Job control gives the command its own process group.
  set -m
  "${@:2}" </dev/null >>"$scratch/$1.log" 2>&1 &
  set +m
  on_exit stop_process "$!"
}

# `stop_process PID` stops a command of `start` with SIGTERM, then kills what remains of its process group.
stop_process() {
  local deadline=$((SECONDS + STOP_TIMEOUT_SECONDS))
  if grep -qx "PPid:[[:space:]]*$$" "/proc/$1/status"; then
    kill -TERM "$1" || true
    while kill -0 "$1" && [ "$SECONDS" -lt "$deadline" ]; do sleep 0.1; done
  elif kill -0 "$1"; then
    # The command has ended, and another process has its ID.
    return 0
  fi
  kill -KILL -- "-$1" || true
  wait "$1" || true
} 2>/dev/null

# `start_plan WORKSPACE` starts a plan with the caller's plumb session, and stores its ID in $planned_run.
start_plan() {
  plan_started_at=$SECONDS
  planned_run=$("$BIN/plumb" run plan "$1" --no-wait --json | jq -er .id) || die "cannot start a plan"
}

# `expect_of_plan FIELD TEXT` waits until a field of that run contains the text, at most three minutes from its start.
expect_of_plan() {
  wait_for $((plan_started_at + 180 - SECONDS)) "\"$2\" in the run's $1" plan_reports "$@"
}

plan_reports() {
  local shown
  shown=$("$BIN/plumb" run show "$planned_run" --json) || true
  say "$shown"
  [ "$(jq --arg text "$2" "$1 // \"\" | contains(\$text)" <<<"$shown")" = true ]
}

# `expect_startup_failure REASON` checks that the plan fails with the platform's reason, and that plumb doctor shows it.
expect_startup_failure() {
  local checks
  expect_of_plan .error "$1"
  expect_of_plan .status failed
  checks=$("$BIN/plumb" doctor --json) || true
  [ "$(jq --arg text "$1" 'any(.checks[]; .status == "failed" and (.detail | contains($text)))' <<<"$checks")" = true ] ||
    die "plumb doctor does not report \"$1\": $checks"
}

# `issue_certificate NAME SAN...` writes $scratch/NAME.crt and $scratch/NAME.key, signed by $TEST_CA.
issue_certificate() {
  local IFS=,
  new_certificate "$scratch/$1" -subj "/CN=$1" -days 7 -CA "$TEST_CA" -CAkey "${TEST_CA%.crt}.key" \
    -addext basicConstraints=critical,CA:FALSE -addext extendedKeyUsage=serverAuth,clientAuth -addext "subjectAltName=${*:2}"
}

new_certificate() {
  local output
  output=$(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$1.key" -out "$1.crt" "${@:2}" 2>&1) ||
    die "cannot create $1.crt: $output"
}

# `write_tool_mirror DIRECTORY` publishes OpenTofu and a second Terraform version in the layout of PLUMBLINE_TOOL_MIRROR,
# and exports their versions for the smoke test.
write_tool_mirror() {
  local pinned path name version release architecture=amd64
  [ "$(uname -m)" != aarch64 ] || architecture=arm64
  for pinned in tofu terraform-1.5; do
    path=$(tool "$pinned") || die "$pinned is unavailable"
    name=${path##*/}
    version=$(CHECKPOINT_DISABLE=1 "$path" version -json | jq -er .terraform_version)
    release=$1/$name/$version
    mkdir -p "$release"
    zip -qj1 "$release/${name}_${version}_linux_$architecture.zip" "$path"
    (cd "$release" && sha256sum -- *.zip >"${name}_${version}_SHA256SUMS")
    jq -n --arg version "$version" '{versions: {($version): {}}}' >"$1/$name/index.json"
    export "SMOKE_${name^^}_VERSION=$version"
  done
}

# The CA is cached because the test images contain it: a new CA would rebuild them.
ensure_test_ca() {
  local draft
  [ ! -f "$TEST_CA" ] || return 0
  mkdir -p "$CACHE/deploy-tests"
  draft=$(mktemp -d "$CACHE/deploy-tests/ca-XXXXXX")
  chmod 755 "$draft"
  new_certificate "$draft/ca" -subj "/CN=Plumbline test CA" -days 3650 -addext keyUsage=critical,keyCertSign,cRLSign
  # The rename fails if a concurrent test created the CA first.
  mv -T "$draft" "${TEST_CA%/*}" 2>/dev/null || rm -r "$draft"
}

finish_test() {
  local status=$? index
  trap - EXIT
  # A background command that is signalled right after the fork still has this trap.
  [ "$BASHPID" -eq "$$" ] || exit "$status"
  set +e
  for ((index = ${#exit_commands[@]} - 1; index >= 0; index--)); do
    # In a subshell, so that a cleanup that exits does not prevent the others.
    (eval "${exit_commands[index]}")
  done
  if [ "$status" -ne 0 ] && [ "$status" -ne 77 ]; then
    find "$scratch" -maxdepth 1 -name '*.log' -exec tail -v -n 30 {} + | cut -c 1-400 >&2
    say "${0#"$ROOT/"} failed. Full logs: $scratch" >&2
  elif [ -n "${KEEP:-}" ]; then
    say "Full logs: $scratch"
  else
    rm -rf "$scratch"
  fi
  exit "$status"
}

trap finish_test EXIT
trap 'exit 130' INT
trap 'exit 143' TERM
ensure_test_ca

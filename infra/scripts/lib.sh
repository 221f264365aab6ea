# shellcheck shell=bash
# Functions shared by the scripts. Source this file; do not run it.

ROOT=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
SCRIPT=$(realpath -m -- "$0")
CACHE=$ROOT/.cache
export PATH="$PATH:${CARGO_HOME:-$HOME/.cargo}/bin:/usr/local/cargo/bin:/usr/local/bin"
BIN=$(cd "$ROOT" && realpath -m "${CARGO_TARGET_DIR:-target}/debug")
# The binaries that a local installation needs.
PROGRAMS=(plumbline-emulator executor-task plumb)
# Together, these packages depend on all others. Selected beside another package, they give its dependencies the workspace's features.
# shellcheck disable=SC2034
WORKSPACE_FEATURES=(--package=plumbline{,-test-suites,-test-cli})
cd "$ROOT" || exit 1

say() { printf '%s\n' "$*"; }

# One line per skip, so that skips can be counted.
skip() { printf 'SKIP: %s\n' "$*"; }

die() {
  printf 'error: %s\n' "$*" >&2
  exit 1
}

# `is_at_most VERSION LIMIT` compares dotted version numbers.
is_at_most() { printf '%s\n' "$1" "$2" | sort --version-sort --check=quiet; }

need_cargo() {
  command -v cargo >/dev/null ||
    die "cargo is missing: install Rust (https://rustup.rs) or put cargo on PATH"
  # Huge pages for rustc's allocator: page faults are expensive in virtual machines.
  export MALLOC_CONF=${MALLOC_CONF-thp:always,metadata_thp:always}
  [ -e "$BIN" ] || "$ROOT/infra/scripts/dependency_cache.sh" restore >&2
}

need_git() {
  command -v git >/dev/null || die "git is missing: install it or put it on PATH"
}

# `in_scratch "$@"` restarts the script so that it leaves no process or temporary file behind, even if it is interrupted.
in_scratch() {
  [ -n "${PLUMBLINE_TEST_SCRATCH:-}" ] || exec "$ROOT/infra/scripts/scratch.sh" "$SCRIPT" "$@"
}

# Builds PROGRAMS; arguments go to cargo. Without -p, dependencies have the same features as in the tests, so they are
# compiled once. --no-default-features leaves out the ECS and Lambda SDKs.
# shellcheck disable=SC2120
build_programs() {
  need_cargo
  (cd "$ROOT" && cargo build --locked --no-default-features "${PROGRAMS[@]/#/--bin=}" "$@") >&2
}

# The remaining programs, and the tests that need the ECS and Lambda SDKs.
build_other_programs() { cargo build --locked --bins --test aws; }

# Arguments select further test programs.
build_all() { build_programs "$@" && build_other_programs; }

# `tool NAME...` prints one path per tool and installs missing tools in .cache. The names are defined in
# core/crates/tools/tools.yaml and infra/tools.yaml. The emulator installs them: the one in PLUMBLINE_BIN, or a debug build.
tool() {
  local emulator=${PLUMBLINE_BIN:-$BIN}/plumbline-emulator
  if [[ -z ${PLUMBLINE_BIN:-} && (! -x $emulator || -n $(find "$ROOT/core/crates/tools" -type f -newer "$emulator")) ]]; then
    # shellcheck disable=SC2119
    build_programs || return
  fi
  "$emulator" tools install --cache "$CACHE" --table "$ROOT/infra/tools.yaml" "$@"
}

# `run_tool NAME ARGUMENT...` runs a pinned tool in the current directory.
run_tool() {
  local path
  path=$(tool "$1") && "$path" "${@:2}"
}

# `export_tool VARIABLE NAME` exports the tool's path unless the variable is already set.
export_tool() {
  local path=${!1:-}
  [ -n "$path" ] || path=$(tool "$2") || die "$2 is unavailable"
  export "$1=$path"
}

# `use_tool NAME...` makes the tools the first of their names on PATH.
use_tool() {
  local name path
  for name in "$@"; do
    path=$(tool "$name") || die "$name is unavailable"
    if ! command -v "${path##*/}" >/dev/null; then
      PATH=$PATH:${path%/*}
    elif ! [ "$(command -v "${path##*/}")" -ef "$path" ]; then
      PATH=${path%/*}:$PATH
    fi
  done
}

# Checked without `tool`, which may have to compile the emulator first.
use_node() {
  if ! command -v npm >/dev/null || ! is_at_most v26 "$(node --version 2>/dev/null)"; then
    use_tool node
  fi
}

# Builds the web console, and makes later Cargo builds embed it. Otherwise, debug builds read ui/dist at run time.
embed_console() {
  "$ROOT/infra/scripts/ui.sh" build || die "cannot build the web console"
  export PLUMBLINE_CONSOLE_DIR=$ROOT/ui/dist
}

use_helm() {
  use_tool helm kubectl
  export_tool PLUMBLINE_TEST_HELM helm
  export_tool PLUMBLINE_TEST_KUBECTL kubectl
}

# Every emulator that is started later uses this Postgres server and installs nothing in its own cache.
use_postgres() {
  local postgres
  postgres=$(tool postgres) || die "postgres is unavailable"
  export PLUMBLINE_PG_BIN=${postgres%/*} PLUMBLINE_INSTALL_TOOLS=off PLUMBLINE_AWS_PRICES=off PATH=$PATH:${postgres%/*}
}

# The tools of `make demo`, which are enough for `make test`. These functions exit if a tool is unavailable.
use_demo_tools() {
  use_postgres
  use_tool terraform kubectl conftest
  export_tool PLUMBLINE_TEST_KUBECTL kubectl
}

# The other tools of `make test-e2e`.
use_test_tools() {
  use_node
  use_tool git-lfs ssh-keygen
  export_tool PLUMBLINE_TEST_ARCHIVE_PROVIDER archive-provider
  export_tool PLUMBLINE_TEST_CHECKOV checkov
  export_tool PLUMBLINE_TEST_GCS fake-gcs-server
  export_tool PLUMBLINE_TEST_GITEA gitea
  export_tool PLUMBLINE_TEST_HELM3 helm3
  export_tool PLUMBLINE_TEST_HELM4 helm4
  export_tool PLUMBLINE_TEST_NEWER_TERRAFORM terraform-1.15
  export_tool PLUMBLINE_TEST_LOCAL_PROVIDER local-provider
  export_tool PLUMBLINE_TEST_POSTGRESQL_PROVIDER postgresql-provider
  export_tool PLUMBLINE_TEST_RANDOM_PROVIDER random-provider
  export_tool PLUMBLINE_TEST_LEGACY_TERRAFORM terraform-0.11
  export_tool PLUMBLINE_TEST_MINIO minio
  export_tool PLUMBLINE_TEST_MOTO moto
  export_tool PLUMBLINE_TEST_OIDC_PROVIDER oidc-provider
  export_tool PLUMBLINE_TEST_OLDER_TERRAFORM terraform-1.5
  export_tool PLUMBLINE_TEST_SSHD sshd
  # Started by root, sshd needs its privilege separation account, which only a system-wide installation creates.
  if [ "$(id -u)" -eq 0 ] && ! id sshd >/dev/null 2>&1; then
    say "Creating the system account sshd for the SSH tests." >&2
    useradd --system --no-create-home --home-dir /run/sshd --shell /usr/sbin/nologin sshd
  fi
  export_tool PLUMBLINE_TEST_TERRAGRUNT terragrunt-1.0
  export_tool PLUMBLINE_TEST_TOFU tofu
  export_tool PROTOC protoc
}

# Large downloads that only the extended suite needs.
use_extended_test_tools() {
  export_tool PLUMBLINE_TEST_AWS_CLI aws-cli
  export_tool PLUMBLINE_TEST_AWS_PROVIDER aws-provider
  export_tool PLUMBLINE_TEST_AWS_PROVIDER_6 aws-provider-6
  export_tool PLUMBLINE_TEST_AZURITE azurite
  export_tool PLUMBLINE_TEST_GITHUB_OPENAPI github-openapi
  export_tool PLUMBLINE_TEST_GITHUB_WEBHOOKS_OPENAPI github-webhooks-openapi
  export_tool PLUMBLINE_TEST_PGBOUNCER pgbouncer
  export_tool PLUMBLINE_TEST_PYTFE pytfe
  export_tool PLUMBLINE_TEST_TERRASNEK terrasnek
}

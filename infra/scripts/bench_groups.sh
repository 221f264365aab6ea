#!/usr/bin/env bash
# The binaries, tools and command of each benchmark group, for bench.py.
#
#   build GROUP...  builds the release binaries of the groups
#   measure GROUP   prints the group's rows (ROW in bench.py), and fails only if it cannot measure them
set -euo pipefail
# shellcheck source=infra/scripts/lib.sh
. "$(dirname "$0")/lib.sh"

RELEASE=${BIN%/*}/release
FUNCTIONS=(plumbline-{api,tfstate,signin,webhooks,callback,console,worker,outbound,reconciler,drift})
# The same for every group: other packages would resolve other features, and their dependencies would be built again.
PACKAGES=(plumbline-{tests,emulator,executor,cli,server} "${FUNCTIONS[@]}")
# Release 0.6.0, the baseline of the groups that compare. tests/src/bench/README.md says how to move it.
LAST_RELEASE=f9943de5
LAST_RELEASE_TREE=${BIN%/*}/last-release/$LAST_RELEASE

# `compile BINARY...` builds the workspace in the current directory, and prints the path of the Rust benchmarks.
compile() {
  CARGO_INCREMENTAL=0 cargo build --locked --release --message-format=json-render-diagnostics \
    "${PACKAGES[@]/#/--package=}" "${@/#/--bin=}" --bench budgets |
    sed -n 's|.*"executable":"\([^"]*/budgets-[^"/]*\)".*|\1|p'
}

build_last_release() {
  if [ ! -d "$LAST_RELEASE_TREE" ]; then
    rm -rf "${LAST_RELEASE_TREE%/*}"
    mkdir -p "$LAST_RELEASE_TREE.partial"
    git archive "$LAST_RELEASE" | tar --extract --directory "$LAST_RELEASE_TREE.partial" ||
      die "cannot read the last release, commit $LAST_RELEASE: run 'git fetch --unshallow', or set PLUMBLINE_BENCH_RELEASE_EMULATOR"
    mv "$LAST_RELEASE_TREE.partial" "$LAST_RELEASE_TREE"
  fi
  # In a shared target directory, Cargo could take one tree's crates for the other's.
  (cd "$LAST_RELEASE_TREE" && CARGO_TARGET_DIR=target compile plumbline-emulator executor-task >/dev/null)
}

build() {
  local group budgets binaries=() compares=false
  need_cargo
  for group in "$@"; do
    case $group in
      lambda)
        CARGO_INCREMENTAL=0 PROFILE=release infra/scripts/package.sh
        continue
        ;;
      # With --lambda, the emulator starts only if every function exists.
      state | runs | uploads | git) binaries+=("${FUNCTIONS[@]}") ;;
      functions) binaries+=(plumbline-{api,tfstate,reconciler}) ;;
      inventory) binaries+=(plumbline-worker) ;;
      providers) binaries+=(plumbline-server) ;;
      release | pull-requests | cluster-scan) compares=true ;;
    esac
    binaries+=("${PROGRAMS[@]}")
  done
  [ ${#binaries[@]} -gt 0 ] || return 0
  mapfile -t binaries < <(printf '%s\n' "${binaries[@]}" | sort -u)
  embed_console
  budgets=$(compile "${binaries[@]}")
  # Started through this link, because `cargo bench` would compile sources that are edited during the run.
  ln -sfr "$budgets" "$RELEASE/budgets"
  if $compares && [ -z "${PLUMBLINE_BENCH_RELEASE_EMULATOR:-}" ]; then build_last_release; fi
}

measure() {
  local graphile
  [ "$1" != lambda ] || exec infra/scripts/bench_lambda.py "${BIN%/*}/lambda"
  # The release emulator installs the tools, which saves a debug build.
  export PLUMBLINE_BIN=$RELEASE
  use_postgres
  use_tool terraform
  "$PLUMBLINE_PG_BIN/postgres" --version
  [ "$1" != cluster-scan ] || use_helm
  case $1 in
    console) exec infra/scripts/ui.sh bench ;;
    helm) exec infra/scripts/kubernetes.sh infra/scripts/bench_helm.py "$RELEASE" ;;
    release | pull-requests | cluster-scan)
      export PLUMBLINE_BENCH_RELEASE_EMULATOR=${PLUMBLINE_BENCH_RELEASE_EMULATOR:-$LAST_RELEASE_TREE/target/release/plumbline-emulator}
      ;;
    policy) use_tool conftest ;;
    scan) use_tool checkov ;;
    services) use_helm ;;
    state-check) export_tool PLUMBLINE_TEST_MOTO moto ;;
    early-diff)
      export_tool PLUMBLINE_TEST_MOTO moto
      export_tool PLUMBLINE_TEST_AWS_PROVIDER aws-provider
      ;;
    rehearsal) export_tool PLUMBLINE_TEST_RANDOM_PROVIDER random-provider ;;
    prices) export_tool PLUMBLINE_TEST_AWS_PROVIDER aws-provider ;;
    terragrunt) export_tool PLUMBLINE_TEST_TERRAGRUNT terragrunt-1.0 ;;
    providers)
      export_tool PLUMBLINE_TEST_AWS_PROVIDER aws-provider
      export_tool PLUMBLINE_TEST_ARCHIVE_PROVIDER archive-provider
      ;;
    queue)
      command -v pgbench >/dev/null || die "pgbench is missing: install Postgres's client programs (postgresql-contrib)"
      if graphile=$(tool graphile-worker); then
        export PLUMBLINE_BENCH_NODE_MODULES=${graphile%/.bin/*}
      else
        skip "graphile-worker is unavailable" >&2
      fi
      ;;
  esac
  exec "$RELEASE/plumbline-emulator" with-postgres --fsync on -- "$RELEASE/budgets" "$1"
}

case ${1:-}:$# in
  build:*) build "${@:2}" ;;
  measure:2) measure "$2" ;;
  *) die "usage: bench_groups.sh build GROUP... | measure GROUP" ;;
esac

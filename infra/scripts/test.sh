#!/usr/bin/env bash
# Builds, installs the tools, and runs the tests against a private Postgres and Kubernetes API server.
# The last line has the counts.
# Usage: test.sh [--all | --extended] [FILTER...]. With a filter, the matching Rust tests of both suites run.
set -euo pipefail
# shellcheck source=infra/scripts/lib.sh
. "$(dirname "$0")/lib.sh"
need_cargo
need_git

selection=()
case ${1:-} in
  '') ;;
  --all) selection=(--ignore-default-filter "${@:2}") ;;
  --extended) selection=(--ignore-default-filter --filterset 'not default()' "${@:2}") ;;
  *) selection=(--ignore-default-filter "$@") ;;
esac
case $* in
  '') console_suites=(unit) ;;
  --all) console_suites=(unit browser) ;;
  --extended) console_suites=(browser) ;;
  *) console_suites=() ;;
esac
# These tests need a Docker engine or a cluster, so they run only when a filter names them.
[[ $* == *deploy::* ]] || selection+=(-- --skip deploy::)

cargo build --locked --workspace --bins --tests
use_test_tools
use_tool cargo-nextest
[ ${#console_suites[@]} -eq 0 ] || infra/scripts/ui.sh build
# A filter can select tests of the extended suite too.
[ $# -eq 0 ] || use_extended_test_tools
infra/scripts/provider.sh

report=$ROOT/target/nextest/default/junit.xml
rm -f "$report"
status=0
PLUMBLINE_TEST_SHARED=$(mktemp -d)
export PLUMBLINE_TEST_SHARED
trap 'rm -rf "$PLUMBLINE_TEST_SHARED"' EXIT
# Terraform, Helm and kubectl start thousands of times, and spend much of their short lives collecting garbage.
export GOGC=${GOGC:-400}
# Started by root, Postgres runs as another user.
chmod 711 "$PLUMBLINE_TEST_SHARED"
# Every test copies a database, which is faster in memory.
memory=/dev/shm disk=${TMPDIR:-/tmp}
[ "$(df --output=avail --block-size=G "$memory" 2>/dev/null | tr -dc 0-9)" -ge 4 ] 2>/dev/null || memory=$disk
infra/scripts/kubernetes.sh --on-demand env TMPDIR="$memory" "$BIN/plumbline-emulator" with-postgres -- env TMPDIR="$disk" \
  cargo nextest run --workspace "${selection[@]}" || status=$?
[ -f "$report" ] || die "no test ran"

reports=("$report")
for suite in "${console_suites[@]}"; do
  report=${report%/*}/console-$suite.xml
  reports+=("$report")
  rm -f "$report"
  case $suite in
    unit) infra/scripts/ui.sh test --reporter=default --reporter=junit --outputFile.junit="$report" ;;
    browser) PLUMBLINE_BIN=$BIN PLAYWRIGHT_JUNIT_OUTPUT_FILE=$report infra/scripts/ui.sh e2e --reporter=list,junit ;;
  esac || status=1
done
python3 infra/scripts/test_report.py "${reports[@]}" ${CI:+--allowed-skips .config/allowed-skips.txt} || status=1
exit "$status"

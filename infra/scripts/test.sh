#!/usr/bin/env bash
# Builds, installs the tools, and runs the tests against a private Postgres. The last line has the counts.
# Usage: test.sh [--all | --extended] [FILTER...]. With a filter, the matching tests of both suites run.
set -euo pipefail
# shellcheck source=infra/scripts/lib.sh
. "$(dirname "$0")/lib.sh"
need_cargo
need_git

profile=default
case ${1:-} in
  --all | --extended) profile=${1#--} && shift ;;
  ?*) profile=all ;;
esac

cargo build --locked --workspace --bins --tests
use_test_tools
use_tool cargo-nextest
[ "$profile" = default ] || export_tool PLUMBLINE_TEST_AWS_PROVIDER aws-provider
infra/scripts/provider.sh

report=$ROOT/target/nextest/$profile/junit.xml
rm -f "$report"
status=0
# Every test copies a database, which is faster in memory.
memory=/dev/shm
[ "$(df --output=avail --block-size=G "$memory" 2>/dev/null | tr -dc 0-9)" -ge 4 ] 2>/dev/null || memory=${TMPDIR:-/tmp}
TMPDIR=$memory "$BIN/plumbline-emulator" with-postgres -- env TMPDIR="${TMPDIR:-/tmp}" \
  cargo nextest run --workspace --profile "$profile" "$@" || status=$?
[ -f "$report" ] || die "no test ran"
python3 infra/scripts/test_report.py "$report" ${CI:+--allowed-skips .config/allowed-skips.txt} || status=1
exit "$status"

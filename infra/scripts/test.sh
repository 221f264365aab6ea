#!/usr/bin/env bash
# Builds, installs the tools, and runs tests against a private Postgres. The last line has the counts.
# Usage: test.sh fast | all
#        test.sh e2e [1|2|3|4]         the end-to-end tests, or a quarter of them
#        test.sh extended [1|2|3]      the extended suite, or a third of it
#        test.sh integration TEXT...   the integration tests of any tier whose name contains a text
#        test.sh unit TEXT...          the same for unit tests
set -euo pipefail
# shellcheck source=infra/scripts/lib.sh
. "$(dirname "$0")/lib.sh"
in_scratch "$@"
need_cargo
need_git

fast="default() & ($(grep -v '^ *#' .config/fast-tests.txt))"
# These tests need a Docker engine or a cluster, so they run only when a filter names them.
runnable='not test(/^deploy::/)'
[[ $* != *deploy::* ]] || runnable='all()'
tier=${1:-} targets=(--tests) options=() suites=() shard=()
case $tier in
  fast) selected=$fast ;;
  e2e)
    selected="default() - ($fast)" suites=(console-{unit,browser})
    [ -z "${2:-}" ] || options=(--partition "count:$2/4") shard=(--shard "$2/4")
    ;;
  all) selected=$runnable suites=(console-{unit,browser} fuzz-{known,unknown}-ids) ;;
  extended)
    selected="$runnable - default()"
    [ -z "${2:-}" ] || options=(--partition "count:$2/3")
    case ${2:-} in
      '') suites=(fuzz-{known,unknown}-ids) ;;
      1) suites=(fuzz-known-ids) ;;
      2) suites=(fuzz-unknown-ids) ;;
    esac
    ;;
  integration) selected=$runnable targets=(--test it) options=("${@:2}") ;;
  unit) selected=$runnable targets=(--lib) options=("${@:2}") ;;
  *) die "usage: test.sh fast | e2e [1|2|3|4] | all | extended [1|2|3] | integration TEXT... | unit TEXT..." ;;
esac
arguments=(--locked "${targets[@]}" --ignore-default-filter "${options[@]}")

cargo build --locked "${targets[@]}" "${PROGRAMS[@]/#/--bin=}"
use_tool cargo-nextest
if [[ $tier == integration || $tier == unit ]] && [ $# -gt 2 ]; then
  # Nextest ignores a text that matches nothing if another one matches.
  names=$(cargo nextest list --cargo-quiet "${arguments[@]}" --message-format oneline --filterset "$selected")
  for text in "${@:2}"; do grep -qF -- "$text" <<<"$names" || die "no test name contains '$text'"; done
fi
use_demo_tools
# Other binaries and tools are prepared only for tests that may need them.
slower=$(cargo nextest list --cargo-quiet "${arguments[@]}" --message-format oneline --filterset "($selected) - ($fast)")
if [ -n "$slower" ]; then
  cargo build --locked "${targets[@]}" --bins
  use_test_tools
  [ "$tier" = e2e ] || use_extended_test_tools
  infra/scripts/ui.sh build
  infra/scripts/provider.sh
  wrapper=(infra/scripts/kubernetes.sh --on-demand env)
else
  # The journeys accept the demo's Helm, whichever major version it has.
  export_tool PLUMBLINE_TEST_HELM3 helm
  wrapper=(env PLUMBLINE_TEST_PROGRAMS="${PROGRAMS[*]}")
fi

directory=$ROOT/target/nextest/$tier
rm -rf "$directory" "$ROOT/target/nextest/default/junit.xml"
mkdir -p "$directory"
status=0
PLUMBLINE_TEST_SHARED=$(mktemp -d)
export PLUMBLINE_TEST_SHARED
# Started by root, Postgres runs as another user.
chmod 711 "$PLUMBLINE_TEST_SHARED"
# Terraform, Helm and kubectl start thousands of times, and spend much of their short lives collecting garbage.
export GOGC=${GOGC:-400}
# Every test copies a database, which is faster in memory.
"${wrapper[@]}" TMPDIR="$PLUMBLINE_TEST_MEMORY" "$BIN/plumbline-emulator" with-postgres -- env TMPDIR="$TMPDIR" \
  cargo nextest run "${arguments[@]}" --filterset "$selected" || status=$?
reports=("$directory/rust.xml")
mv "$ROOT/target/nextest/default/junit.xml" "${reports[0]}" 2>/dev/null ||
  die "no test ran; TEST selects integration tests, and UNIT selects unit tests"

notes=()
for suite in "${suites[@]}"; do
  report=$directory/$suite.xml
  reports+=("$report")
  case $suite in
    console-unit) infra/scripts/ui.sh test --reporter=default --reporter=junit --outputFile.junit="$report" ;;
    console-browser)
      PLUMBLINE_BIN=$BIN PLAYWRIGHT_JUNIT_OUTPUT_FILE=$report infra/scripts/ui.sh e2e --reporter=list,junit "${shard[@]}"
      ;;
    fuzz-*) infra/scripts/fuzz.sh "${suite#fuzz-}" --report junit --report-junit-path "$report" ;;
  esac || notes+=(--failed "$suite")
done

[ "$tier" != fast ] || notes+=(--note "Not run: 'make test-e2e' has the other feature tests and the browser tests; 'make test-all' adds the extended suite.")
python3 infra/scripts/test_report.py "${reports[@]}" "${notes[@]}" ${CI:+--allowed-skips .config/allowed-skips.txt} || status=1
exit "$status"

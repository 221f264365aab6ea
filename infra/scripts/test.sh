#!/usr/bin/env bash
# Builds, installs the tools, and runs tests against a private Postgres. The last line has the counts.
# Usage: test.sh fast | all
#        test.sh changed               the unit and source tests, and the suites of `fast` that the change touches
#        test.sh e2e [1-4]             the end-to-end tests, or a quarter of them and the suites that the change touches
#        test.sh extended [1|2|3]      the extended suite, or a third of it
#        test.sh integration TEXT...   the integration tests of any tier whose name contains a text
#        test.sh unit TEXT...          the same for unit tests
set -euo pipefail
case ${1:-} in e2e | all | extended) needs=e2e ;; *) needs='test' ;; esac
# Before lib.sh, which needs GNU tools. `in_scratch` restarts this script.
[ -n "${PLUMBLINE_TEST_SCRATCH:-}" ] || "$(dirname "$0")/prerequisites.sh" "$needs"
# shellcheck source=infra/scripts/lib.sh
. "$(dirname "$0")/lib.sh"
in_scratch "$@"
need_cargo

fast="default() & ($(grep -v '^ *#' .config/fast-tests.txt))"
together="($fast) - ($(grep -v '^ *#' .config/isolated-tests.txt))"
# These tests need a Docker engine or a cluster, so they run only when a filter names them.
runnable='not test(/^deploy::/)'
[[ $* != *deploy::* ]] || runnable='all()'
tier=${1:-} targets=(--tests) options=() suites=() specs=()
case $tier in
  fast | changed)
    selected=$fast
    # Each simulation then plays only its first seed.
    [[ ${SEEDS:-} == all ]] || export PLUMBLINE_TEST_OPERATIONS=1
    ;;
  e2e)
    selected="default() - ($fast)" suites=(console-{unit,browser})
    [[ ${2:-1} == [1-4] ]] || die "the part must be 1 to 4"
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
  integration | unit)
    selected=$runnable options=("${@:2}")
    found=$(python3 infra/scripts/test_programs.py "$@")
    mapfile -t targets <<<"$found"
    ;;
  *) die "usage: test.sh fast | changed | e2e [1-4] | all | extended [1|2|3] | integration TEXT... | unit TEXT..." ;;
esac
if [ "$tier" = unit ]; then
  targets+=(--lib "${WORKSPACE_FEATURES[@]}")
fi
has_aws=
[[ $tier != e2e && $tier != all && ${targets[*]} != *--test=aws* ]] || has_aws=1
# `aws` is built with other features. The smallest program takes its place, because no target would mean all targets.
targets=("${targets[@]/#--test=aws/--test=sources}")
# Nextest's arguments for the test programs without the ECS and Lambda SDKs, and for the one with them.
main=(--locked --cargo-quiet --ignore-default-filter --no-default-features "${targets[@]}" "${options[@]}")
aws=(--locked --cargo-quiet --ignore-default-filter --test aws "${options[@]}")

# `names FILTERSET ARGUMENT...` lists tests.
names() { cargo nextest list --message-format oneline --filterset "$@" | cut -d ' ' -f 2; }

# The change is what follows BASE, or else the upstream branch. In a new clone, it is the last 12 hours of commits.
changes() {
  local base=${BASE:-$(git merge-base HEAD '@{upstream}' 2>/dev/null)}
  if [[ -z ${BASE:-} && (-z $base || $base == "$(git rev-parse HEAD)") ]]; then
    base=$(git rev-list -1 --before="$(($(git log -1 --format=%ct) - 12 * 3600))" HEAD)
  fi
  [ -n "$base" ] || say "The change is unknown, so no suites are added for it: set BASE, or fetch more history." >&2
  git diff --numstat --no-renames "${base:-HEAD}" --
  git ls-files --others --exclude-standard | sed 's/^/1\t0\t/'
}

# `share ARGUMENT...` reads names, and prints those that test_share.py selects for the change.
share() { python3 infra/scripts/test_share.py "$@" /dev/stdin <(changes); }

# `share_of FILTERSET ARGUMENT...` prints that selection as a filterset.
share_of() { say "($1) & test(/^($(names "$1" "${main[@]}" | share "${@:2}" | paste -sd '|'))$/)"; }

case "$tier ${targets[*]}" in
  # These tests start no program. The runner needs the emulator, which `tool` builds if it is missing.
  unit* | 'integration --test=sources') cargo test --no-run --locked --no-default-features "${targets[@]}" ;;
  *--tests | *--test=cli* | *--test=emulator* | *--test=executor*) build_programs "${targets[@]}" ;;
  *)
    PROGRAMS=(plumbline-emulator executor-task)
    build_programs "${targets[@]}"
    ;;
esac
use_tool cargo-nextest
[ "$tier" != fast ] || names 'kind(lib) | kind(test)' "${main[@]}" | python3 infra/scripts/test_programs.py verify
if [ "$tier" = changed ]; then
  always='kind(lib) | package(plumbline-test-sources)'
  selected="($fast) & ($always) | $(share_of "($fast) - ($always)" 0/1 --added 0.3)"
elif [[ $tier == e2e && -n ${2:-} ]]; then
  selected=$(share_of "$selected" "$2/4")
  found=$(find ui/e2e -name '*.spec.ts' | share "$2/4")
  mapfile -t specs <<<"$found"
fi
use_demo_tools
# Other binaries and tools are prepared only for tests that may need them.
slower=$(names "($selected) - ($fast)" "${main[@]}")
is_extended=
if [ -n "$slower$has_aws" ]; then
  is_extended=$(names "($selected) - default()" "${main[@]}")
  build_other_programs
  use_test_tools
  [ -z "$is_extended" ] || use_extended_test_tools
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
# Tests copy databases and repositories, which is cheaper in memory. The extended suite keeps its large files on disk.
[ -n "$is_extended" ] || TMPDIR=$PLUMBLINE_TEST_MEMORY
PLUMBLINE_TEST_SHARED=$(mktemp -d)
export PLUMBLINE_TEST_SHARED
# Started by root, Postgres runs as another user.
chmod 711 "$PLUMBLINE_TEST_SHARED"
# A function has one database connection on Lambda. Code that asks for a second one panics, and reports it in this file.
export PLUMBLINE_TEST_SECOND_CONNECTIONS=$PLUMBLINE_TEST_SHARED/second-connections
install -m 666 /dev/null "$PLUMBLINE_TEST_SECOND_CONNECTIONS"
# Terraform, Helm and kubectl start thousands of times, and spend much of their short lives collecting garbage.
export GOGC=${GOGC:-400}
wrapper+=(TMPDIR="$PLUMBLINE_TEST_MEMORY" "$BIN/plumbline-emulator" with-postgres -- env TMPDIR="$TMPDIR")
reports=()

# `run_isolated REPORT FILTERSET ARGUMENT...` runs each test in a process of its own.
run_isolated() {
  "${wrapper[@]}" cargo nextest run --no-tests pass --filterset "${@:2}" || status=$?
  reports+=("$directory/$1.xml")
  mv "$ROOT/target/nextest/default/junit.xml" "${reports[-1]}"
}

if [[ $tier != e2e && $tier != extended ]]; then
  cargo nextest list "${main[@]}" --message-format json --filterset "($selected) & ($together)" >"$TMPDIR/together.json"
  reports+=("$directory/rust-together.xml")
  "${wrapper[@]}" python3 infra/scripts/test_together.py "$TMPDIR/together.json" "${reports[-1]}" || status=$?
fi
run_isolated rust "($selected) - ($together)" "${main[@]}"
[ -z "$has_aws" ] || run_isolated rust-aws 'all()' "${aws[@]}"

notes=()
for suite in "${suites[@]}"; do
  report=$directory/$suite.xml
  reports+=("$report")
  case $suite in
    console-unit) infra/scripts/ui.sh test --reporter=default --reporter=junit --outputFile.junit="$report" ;;
    console-browser)
      PLUMBLINE_BIN=$BIN PLAYWRIGHT_JUNIT_OUTPUT_FILE=$report infra/scripts/ui.sh e2e --reporter=list,junit "${specs[@]}"
      ;;
    fuzz-*) infra/scripts/fuzz.sh "${suite#fuzz-}" --report junit --report-junit-path "$report" ;;
  esac || notes+=(--failed "$suite")
done

if [ -s "$PLUMBLINE_TEST_SECOND_CONNECTIONS" ]; then
  cp "$PLUMBLINE_TEST_SECOND_CONNECTIONS" "$directory"
  head -n 60 "$directory/second-connections"
  notes+=(--error "code asked for a second database connection: see $directory/second-connections")
fi
case $tier in
  fast) notes+=(--note "Not run: ${PLUMBLINE_TEST_OPERATIONS:+"the simulations' later seeds (SEEDS=all), "}'make test-e2e' and the extended suite of 'make test-all'.") ;;
  changed) notes+=(--note "Not run: the suites that the change's paths do not name. 'make test' runs them.") ;;
esac
python3 infra/scripts/test_report.py "${reports[@]}" "${notes[@]}" ${CI:+--allowed-skips .config/allowed-skips.txt} || status=1
exit "$status"

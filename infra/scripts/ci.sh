#!/usr/bin/env bash
# Everything that CI checks. A failed step does not stop the others; the table at the end has times and results.
#   PARTS     any of 'lint test e2e extended', so that they can run on separate machines (default: the first three,
#             and the fourth if EXTENDED is set; on a slow machine, without e2e and the simulations' later seeds)
#   E2E       1 to 4 for a quarter of the end-to-end tests and the suites that the change touches, or all (default: the
#             commit chooses a quarter)
#   BASE      the commit before the change (default: see test.sh)
#   EXTENDED  1 to 3 for a third of the extended suite, or all (default: the commit chooses a third)
set -uo pipefail
# shellcheck source=infra/scripts/lib.sh
. "$(dirname "$0")/lib.sh"
in_scratch "$@"
need_cargo
need_git

# The user's shell must not change what CI checks.
unset CLIPPY_ARGS CARGO_TERM_QUIET RUSTFLAGS RUSTDOCFLAGS CARGO_BUILD_TARGET TF_CLI_ARGS TF_LOG TF_DATA_DIR
# Makes unexpected skips fail.
export CI=true
# Nothing is edited here, and the incremental cache slows a first build.
export CARGO_INCREMENTAL=0
export CARGO_TERM_COLOR=${CARGO_TERM_COLOR:-never}

commit=$((0x$(git rev-parse --short=8 HEAD)))
e2e=${E2E:-$((commit % 4 + 1))} extended=${EXTENDED:-$((commit % 3 + 1))}
[[ "$e2e $extended" =~ ^([1-4]|all)\ ([1-3]|all)$ ]] || die "E2E must be 1 to 4 or all, and EXTENDED 1 to 3 or all"
parts=${PARTS:-lint test e2e${EXTENDED:+ extended}}
[[ "$parts " =~ ^((lint|test|e2e|extended)\ )+$ ]] || die "PARTS must be one or more of: lint test e2e extended"
scratch=$(mktemp -d)
table=$scratch/table output=$scratch/output reasons=$scratch/reasons failed_tests=$scratch/failed-tests
touch "$reasons" "$failed_tests"
failed=0
began=$SECONDS

# `check NAME COMMAND...` runs a step.
check() {
  local name=$1 from=$SECONDS status=0 word=ok
  shift
  printf '\n== %s\n' "$name"
  "$@" 2>&1 | tee "$output"
  status=${PIPESTATUS[0]}
  if [ "$status" -ne 0 ]; then
    word=FAILED failed=1
    {
      printf '\n== %s, why:\n' "$name"
      grep -E '^ *(error|FAIL|TIMEOUT|thread .* panicked)|No space left|: warning' "$output" | cut -c 1-300 | head -n 12
      tail -n 4 "$output" | cut -c 1-300
    } >>"$reasons"
    grep '^failed: ' "$output" | cut -c 1-200 | head -n 5 >>"$failed_tests"
  fi
  printf '%5d s  %-8s %s\n' "$((SECONDS - from))" "$word" "$name" >>"$table"
}

# One TLS stack: nothing may depend on these crates.
no_second_tls_stack() {
  local crates
  crates=$(cargo tree --locked --workspace --target all --prefix none) &&
    ! grep -E '^(ring|openssl-sys) v' <<<"$crates"
}

format() {
  cargo fmt --all --check && cargo fmt --manifest-path tests/provider/Cargo.toml --check
}

# cargo-deny reads the crates of every platform, including those that no build has fetched.
deny() {
  cargo fetch -q --locked && run_tool cargo-deny --log-level error check bans licenses sources
}

# `together FIRST SECOND` runs two functions concurrently, and prints the output of the second afterwards.
# It fails if either function or one of its steps does.
together() {
  local pid failed=0
  { output=$scratch/$2.step "$2" && exit "$failed"; } >"$scratch/$2.log" 2>&1 &
  pid=$!
  "$1" || failed=1
  wait "$pid" || failed=1
  cat "$scratch/$2.log"
  return "$failed"
}

# The tests are first, because core alone leaves a core idle. The programs' own packages are also last, so that they replace
# the binaries of the package for `cargo install`.
build_every_target() {
  {
    build_programs --tests --bench budgets &&
      cargo build --locked --no-default-features --bins "${WORKSPACE_FEATURES[@]}" &&
      build_all --tests --bench budgets
  } 2>&1 | tee "$scratch/build"
}

# Cargo also repeats the warnings of crates that were compiled earlier.
no_warnings() { ! grep -E 'generated [0-9]+ warning' "$scratch/build"; }

build() {
  check "format" format
  check "build" build_every_target
  check "clippy" no_warnings
}

lint_console() { check "console lint and types" infra/scripts/ui.sh check; }

lint_rust() {
  check "pure half of core compiles alone" cargo check -q --locked -p plumbline-core --no-default-features
  check "one TLS stack" no_second_tls_stack
  check "licences and sources" deny
  check "test provider" infra/scripts/provider.sh
}

install_test_tools() { use_demo_tools && use_test_tools; }

lint_deployments() {
  check "static checks" infra/scripts/static.sh
  check "benchmark driver" infra/scripts/bench_tests.py
  check "migrations" run_tool squawk --config .squawk.toml migrations/[0-9]*.sql
  check "alerts" run_tool promtool test rules infra/observability/alerts.test.yaml
}

lint() { together lint_rust lint_deployments; }
prepare_tests() { is_late 18 || check "test tools" install_test_tools; }

# `is_late MINUTES` succeeds if a run without variables has taken that long, so that it must leave something out.
is_late() { [[ -z ${PARTS:-}${E2E:-}${EXTENDED:-} ]] && ((SECONDS - began > $1 * 60)); }

has_part() { [[ " $parts " == *" $1 "* ]]; }

counts='not run' e2e_counts='not run' extended_counts='not run'
export SEEDS=all
if has_part lint; then
  # Clippy compiles the workspace's crates, so they are not analyzed a second time for the lints.
  export RUSTC_WORKSPACE_WRAPPER=clippy-driver
  # Most of these steps use one core or wait for downloads. Tools are installed by the emulator, so the build comes first.
  together build lint_console || failed=1
  if is_late 18; then SEEDS=first; fi
  together lint prepare_tests || failed=1
  [ "$failed" -ne 0 ] || infra/scripts/dependency_cache.sh save
  check "schema and OpenAPI document are current" infra/scripts/generate.sh --check
else
  check "build" build_all --tests
fi
if has_part test; then
  check "make test" make --no-print-directory test
  counts=$(tail -n 1 "$output")
fi
if has_part e2e && is_late 45; then
  e2e_counts="not run, because the earlier steps took $(((SECONDS - began) / 60)) minutes; run 'make test-e2e'"
elif has_part e2e; then
  check "end-to-end tests, part $e2e" infra/scripts/test.sh e2e "${e2e#all}"
  e2e_counts=$(tail -n 1 "$output")
fi
if has_part extended; then
  check "extended suite, part $extended" infra/scripts/test.sh extended "${extended#all}"
  extended_counts=$(tail -n 1 "$output")
fi
if has_part test; then check "make demo" env PLUMBLINE_BIN="$BIN" make --no-print-directory demo; fi

# Repeated here because a CI system may keep only the end of the output.
cat "$reasons"
printf '\n'
cat "$table"
printf '%5d s  total\n\n' "$((SECONDS - began))"
cat "$failed_tests"
say "disk: $(df -Ph . | awk 'NR == 2 { print $4 " free of " $2 }')"
say "steps: $(grep -c FAILED "$table") failed"
say "extended: $extended_counts"
say "e2e: $e2e_counts"
say "tests: $counts"
[ "$failed" -eq 0 ]

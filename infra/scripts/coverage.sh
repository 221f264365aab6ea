#!/usr/bin/env bash
# Runs the fast tests with instrumentation, and fails if they cover less than FLOOR percent of the lines of core and formats.
# `coverage.sh report [ARGUMENT...]` only reports on the last run; arguments, such as --html, go to cargo-llvm-cov.
set -euo pipefail
# shellcheck source=infra/scripts/lib.sh
. "$(dirname "$0")/lib.sh"
need_cargo

FLOOR=${FLOOR:-90}

[ "${1:-report}" = report ] || die "usage: coverage.sh [report [ARGUMENT...]]"
[ -x "${LLVM_COV:-$(rustc --print target-libdir)/../bin/llvm-cov}" ] ||
  die "llvm-cov is missing: run 'rustup component add llvm-tools', or set LLVM_COV and LLVM_PROFDATA"
target=${BIN%/*}
if [ $# -eq 0 ]; then
  rm -f "$target"/*.prof{raw,data}
  # Cargo keeps a workspace wrapper's output apart from the ordinary build, and shares the third-party crates with it.
  # With %m, the processes of a test program merge their counts into one file.
  RUSTC_WORKSPACE_WRAPPER=$ROOT/infra/scripts/coverage_rustc.sh LLVM_PROFILE_FILE=$target/%m.profraw infra/scripts/test.sh fast
fi
use_tool cargo-llvm-cov
CARGO_LLVM_COV_TARGET_DIR=$target cargo llvm-cov report -p plumbline-core -p plumbline-formats --fail-under-lines "$FLOOR" "${@:2}" ||
  die "line coverage is below $FLOOR%, or could not be measured"

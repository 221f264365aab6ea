#!/usr/bin/env bash
# Runs the functions under `cargo lambda watch`, with the emulator around them. Arguments go to `plumbline-emulator up`.
set -euo pipefail
# shellcheck source=infra/scripts/lib.sh
. "$(dirname "$0")/lib.sh"
need_git
need_cargo
# Everything at once, so that the first request to each function does not wait for the compiler.
cargo build --locked --bins
# Built alone, as `cargo lambda watch` does, the console needs another build of its dependencies.
cargo build --locked --bin plumbline-console
infra/scripts/ui.sh build || say "warning: cannot build the web console; it is missing or out of date" >&2
use_tool cargo-lambda
exec "$BIN/plumbline-emulator" up --watch --cache "$CACHE" "$@"

#!/usr/bin/env bash
# Builds Plumbline and runs it in the foreground with the examples. Arguments go to `plumbline-emulator up`.
set -euo pipefail
# shellcheck source=infra/scripts/lib.sh
. "$(dirname "$0")/lib.sh"
need_git
build_programs
infra/scripts/ui.sh build || say "warning: cannot build the web console; it is missing or out of date" >&2
exec "$BIN/plumbline-emulator" up --cache "$CACHE" --examples "$@"

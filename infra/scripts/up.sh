#!/usr/bin/env bash
# Builds Plumbline and runs it in the foreground with the examples. Arguments go to `plumbline-emulator up`.
set -euo pipefail
"$(dirname "$0")/prerequisites.sh" up
# shellcheck source=infra/scripts/lib.sh
. "$(dirname "$0")/lib.sh"
build_programs
infra/scripts/ui.sh build || say "warning: cannot build the web console; it is missing or out of date" >&2
# Prices for the stand-in resources of `make seed`. Real resource types are reported as unpriced.
export PLUMBLINE_PRICE_CATALOGUE=${PLUMBLINE_PRICE_CATALOGUE:-$ROOT/ui/seed/estate/prices.json}
exec "$BIN/plumbline-emulator" up --cache "$CACHE" --examples "$@"

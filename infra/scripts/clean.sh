#!/usr/bin/env bash
# Removes what was built and cached. What Plumbline keeps here (its database, states and keys) stays.
set -euo pipefail
# shellcheck source=infra/scripts/lib.sh
. "$(dirname "$0")/lib.sh"
rm -rf "${CARGO_TARGET_DIR:-$ROOT/target}" "$CACHE" ui/{dist,node_modules,test-results,src/api/schema.ts}
say "Removed target, .cache and the generated files in ui."
if [ -d .plumbline ]; then
  say "Kept .plumbline: the database, states and keys of 'make up'. Delete it manually to start from scratch."
fi

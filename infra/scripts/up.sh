#!/usr/bin/env bash
# Builds the programs and starts the emulator in the foreground; Ctrl-C stops everything.
set -euo pipefail
. "$(dirname "$0")/lib.sh"
need_cargo
need_git
find_terraform || say "note: no terraform on PATH: runs fail until there is one, or PLUMBLINE_TOOL_MIRROR names a mirror"
if checkov=$(find_checkov); then
  export PATH="$PATH:$(dirname "$checkov")"
else
  say "note: checkov is neither on PATH nor to be had from PyPI: runs are blocked until there is one, or the scan is off"
fi
cargo build -q --workspace --bins
exec "$BIN/plumbline-emulator" up "$@"

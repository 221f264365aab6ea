#!/usr/bin/env bash
# Keeps the compiled third-party crates outside the checkout, so that a new clone does not compile them again.
# Usage: dependency_cache.sh restore | save
# Plumbline's own crates are never cached: Cargo compares their sources by modification time, which another clone invalidates.
set -euo pipefail
# shellcheck source=infra/scripts/lib.sh
. "$(dirname "$0")/lib.sh"

# An archive keeps the crates of earlier lock files too. Past this size, the next change of dependencies starts a new one.
ARCHIVE_MEGABYTES_MAX=4000

digest() { sha256sum | cut -c 1-16; }

directory=${XDG_CACHE_HOME:-$HOME/.cache}/plumbline/dependencies
compiler=$(rustc -vV | digest)
archive=$directory/$compiler-$(cat {.,tests/provider}/Cargo.{toml,lock} | digest).tar
target=${BIN%/*}

case ${1:-} in
  restore)
    # `save` keeps one archive. If its dependencies differ, Cargo rebuilds the crates that changed.
    [ -f "$archive" ] ||
      archive=$(find "$directory" -name "$compiler-*.tar" -size "-${ARCHIVE_MEGABYTES_MAX}M" -print -quit 2>/dev/null || true)
    [ -f "$archive" ] && [ ! -e "$BIN" ] || exit 0
    say "Restoring compiled dependencies from $archive"
    mkdir -p "$target"
    tar --extract --file "$archive" --directory "$target" || rm -rf "$BIN" "$target/provider" "$archive"
    ;;
  save)
    [ ! -f "$archive" ] || exit 0
    mkdir -p "$directory"
    rm -f "$directory"/*.tar
    trap 'rm -f "$archive.$$"' EXIT
    cd "$target"
    # The POSIX format keeps fractions of seconds, which Cargo compares.
    tar --create --format posix --file "$archive.$$" --exclude '*plumb*' {.,provider}/debug/build
    mv "$archive.$$" "$archive"
    ;;
  *) die "usage: dependency_cache.sh restore | save" ;;
esac

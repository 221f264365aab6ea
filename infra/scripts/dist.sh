#!/usr/bin/env bash
# Builds target/dist/plumbline-VERSION-linux-ARCH.tar.gz and its SHA256SUMS.
# PROFILE selects the Cargo profile: local (default), dist as in published releases, or dev.
set -euo pipefail
# shellcheck source=infra/scripts/lib.sh
. "$(dirname "$0")/lib.sh"
profile=${PROFILE:-local}
embed_console
build_programs --profile "$profile"
built=${BIN%/*}/${profile/#dev/debug}
output=${BIN%/*}/dist
version=$("$built/plumb" --version)
name=plumbline-${version##* }-linux-$(uname -m)

stage=$(mktemp -d)
trap 'rm -rf "$stage"' EXIT
install -D -m 755 -t "$stage/$name/bin" "${PROGRAMS[@]/#/$built/}"
install -m 644 -t "$stage/$name" LICENSE README.md
mkdir -p "$output"
tar -C "$stage" --sort=name --owner=0 --group=0 --numeric-owner --mode=a+rX -czf "$output/$name.tar.gz" "$name"
(cd "$output" && sha256sum "$name.tar.gz" >SHA256SUMS)
say "Wrote $output/$name.tar.gz and SHA256SUMS."

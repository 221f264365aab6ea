#!/usr/bin/env bash
# Builds target/dist/plumbline-VERSION-linux-ARCH.tar.gz, plumb-VERSION-linux-ARCH.tar.gz with only the CLI, and SHA256SUMS.
# PROFILE selects the Cargo profile: local (default), dist as in published releases, or dev.
# PORTABLE=1 compiles in the Dockerfile's Rust image, and fails if a binary needs a newer glibc than GLIBC_MAX.
set -euo pipefail
# shellcheck source=infra/scripts/lib.sh
. "$(dirname "$0")/lib.sh"

# The version in RHEL 9 and Amazon Linux 2023.
GLIBC_MAX=2.34
PACKAGED=("${PROGRAMS[@]}" plumbline-server)

build_in_container() {
  local image program needed
  image=$(sed -n 's/^ARG RUST_IMAGE=//p' infra/images/Dockerfile)
  mkdir -p "$target"
  # shellcheck disable=SC2016
  docker run --rm --user "$(id -u):$(id -g)" --volume "$ROOT:$ROOT" --volume "$target:$target" --workdir "$ROOT" \
    --env PLUMBLINE_CONSOLE_DIR --env "CARGO_TARGET_DIR=$target" --env "CARGO_HOME=$target/cargo" \
    "$image" bash -c '. infra/scripts/lib.sh && build_programs "$@"' bash "${options[@]}"
  for program in "${PACKAGED[@]}"; do
    needed=$(readelf --version-info --wide "$built/$program" | grep -Eo 'GLIBC_[0-9.]+' | sort --version-sort | tail -n 1)
    is_at_most "${needed#GLIBC_}" "$GLIBC_MAX" || die "$program needs $needed, but releases must run on glibc $GLIBC_MAX"
  done
}

# `pack NAME PROGRAM...` writes a tarball and prints its checksum.
pack() {
  local name=$1-$suffix
  shift
  install -D -m 755 -t "$stage/$name/bin" "${@/#/$built/}"
  install -m 644 -t "$stage/$name" LICENSE README.md
  [[ $name != plumbline-* ]] || install -D -m 644 -t "$stage/$name/host" infra/host/*
  tar -C "$stage" --sort=name --owner=0 --group=0 --numeric-owner --mode=a+rX -czf "$output/$name.tar.gz" "$name"
  (cd "$output" && sha256sum "$name.tar.gz")
}

profile=${PROFILE:-local}
options=(--profile "$profile" --bin plumbline-server)
output=${BIN%/*}/dist
target=${BIN%/*}${PORTABLE:+/portable}
built=$target/${profile/#dev/debug}
embed_console
if [ -n "${PORTABLE:-}" ]; then build_in_container; else build_programs "${options[@]}"; fi
version=$("$built/plumb" --version)
suffix=${version##* }-linux-$(uname -m)

stage=$(mktemp -d)
trap 'rm -rf "$stage"' EXIT
mkdir -p "$output"
pack plumbline "${PACKAGED[@]}" >"$output/SHA256SUMS"
pack plumb plumb >>"$output/SHA256SUMS"
say "Wrote plumbline-$suffix.tar.gz, plumb-$suffix.tar.gz and SHA256SUMS to $output."

#!/bin/sh
# `dist_macos.sh arm64|x86_64` builds target/dist/plumb-VERSION-darwin-ARCH.tar.gz on a Mac of either architecture.
# PROFILE selects the Cargo profile (default: dist). POSIX shell without lib.sh, because macOS has Bash 3.2 and no GNU tools.
set -eu
cd "$(dirname "$0")/../.."

case $* in
  arm64) triple=aarch64-apple-darwin ;;
  x86_64) triple=x86_64-apple-darwin ;;
  *)
    echo "error: usage: dist_macos.sh arm64|x86_64" >&2
    exit 1
    ;;
esac
name=plumb-$(sed -n 's/^version = "\(.*\)"$/\1/p' Cargo.toml)-darwin-$1
stage=target/macos/$name

rustup target add "$triple"
# Otherwise, C dependencies would be compiled for the build machine's macOS version.
MACOSX_DEPLOYMENT_TARGET=11.0 cargo install --locked --path cli --profile "${PROFILE:-dist}" --target "$triple" \
  --root "$stage" --no-track --force
[ "$(uname -m)" != "$1" ] || "$stage/bin/plumb" --version
cp LICENSE README.md "$stage"
mkdir -p target/dist
# The variable keeps AppleDouble (._*) files out of the archive.
COPYFILE_DISABLE=1 tar -czf "target/dist/$name.tar.gz" -C target/macos "$name"
echo "Wrote target/dist/$name.tar.gz."

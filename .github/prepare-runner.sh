#!/bin/sh
# Frees disk space on a GitHub-hosted runner, and prepares it for each argument:
#   rust    compiling outside Docker
#   tools   installing and running the pinned tools (Ubuntu on x86-64 only)
#   docker  `make test-deploy` (Ubuntu only)
# POSIX shell without lib.sh, because macOS has Bash 3.2 and no GNU tools.
set -eu
cd "$(dirname "$0")/.."
if [ "${RUNNER_ENVIRONMENT:-}" != github-hosted ]; then
  echo "error: this script deletes system directories, so it runs only on GitHub-hosted runners" >&2
  exit 1
fi

prepare_rust() {
  # The runner's Rust changes with its image, and a newer Clippy has new warnings.
  rust=$(sed -n 's/^rust-version = "\(.*\)"$/\1/p' Cargo.toml)
  rustup toolchain install "$rust" --profile minimal --component clippy,rustfmt
  rustup default "$rust"
}

prepare_tools() {
  "$CONDA/bin/conda" create --quiet --yes --prefix "$RUNNER_TEMP/micromamba" --override-channels --channel conda-forge micromamba
  sudo ln -s "$RUNNER_TEMP/micromamba/bin/micromamba" /usr/local/bin/
  # API fuzzing runs in a network namespace, which Ubuntu's AppArmor policy allows only root to set up.
  sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
}

prepare_docker() {
  # Without root, the deployment tests can neither start an engine nor create their Debian base image.
  echo DOCKER_HOST=unix:///var/run/docker.sock >>"$GITHUB_ENV"
  docker pull --quiet buildpack-deps:bookworm-curl
  docker tag buildpack-deps:bookworm-curl plumbline-debian:test
}

# The build, the tools and the images need more disk space than a runner has free.
[ "$RUNNER_OS" != Linux ] || sudo rm -rf /usr/local/lib/android /usr/local/.ghcup /usr/share/dotnet /opt/hostedtoolcache/CodeQL

for purpose in "$@"; do "prepare_$purpose"; done

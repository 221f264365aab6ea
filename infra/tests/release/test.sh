#!/usr/bin/env bash
# Tests release.sh with real Docker, docker-registry, gh, Git and Helm, and a fake GitHub API. The images and tarballs
# hold one line of text, except in tarball.sh, which runs first.
set -euo pipefail
# shellcheck source=infra/tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=infra/tests/docker.sh
. infra/tests/docker.sh

VERSION=0.0.0-test
TARBALLS=({plumb,plumbline}-"$VERSION"-linux-{aarch64,x86_64}.tar.gz plumb-"$VERSION"-darwin-{arm64,x86_64}.tar.gz)
registry=127.0.0.1:$(free_port)
faults=$scratch/github/faults
export TAG=v$VERSION IMAGE_PREFIX=$registry/Acme/Plumbline

release() { infra/scripts/release.sh "$@" 2>"$scratch/release.log"; }
releases() { gh api repos/acme/plumbline/releases --jq "$1"; }

# `expect DESCRIPTION EXPECTED ACTUAL`
expect() { [ "$2" = "$3" ] || die "$1: expected '$2', got '$3'"; }

# `expect_failure TEXT STEP`: the step fails with this text, and gives later jobs no output.
expect_failure() {
  local output
  if output=$(release "$2"); then die "$2 succeeded, but should fail with '$1'"; fi
  grep -qF -- "$1" "$scratch/release.log" || die "$2 did not fail with '$1'"
  expect "output of a failed step" "" "$output"
}

# Prints every tag of the registry with its digest.
registry_tags() { grep -r --include=link '' "$scratch/registry" | grep /current/ | sort || true; }

start_registry() {
  mkdir -p "$scratch/registry"
  cat >"$scratch/registry.yaml" <<YAML
version: 0.1
storage: { filesystem: { rootdirectory: "$scratch/registry" } }
http: { addr: "$registry" }
YAML
  start registry docker-registry serve "$scratch/registry.yaml"
  registry_pid=$!
  wait_for 60 "the registry" curl -fsS "http://$registry/v2/"
}

start_github() {
  unset "${!GH_@}" GITHUB_TOKEN
  GH_HOST=127.0.0.1:$(free_port)
  export GH_HOST GH_REPO=$GH_HOST/acme/plumbline GH_ENTERPRISE_TOKEN=test GH_CONFIG_DIR=$scratch/gh \
    GH_NO_UPDATE_NOTIFIER=1 DO_NOT_TRACK=1 SSL_CERT_FILE=$TEST_CA
  install -D /dev/null "$faults"
  issue_certificate github IP:127.0.0.1
  start github infra/tests/release/github.py "${GH_HOST#*:}" "$scratch"/github.{crt,key} "$scratch/github"
  wait_for 60 "the GitHub API" releases length
}

# The script writes to its checkout and pushes to its origin, so it runs in a repository of its own.
enter_checkout() {
  export GIT_CONFIG_GLOBAL=/dev/null GIT_CONFIG_NOSYSTEM=1
  git init -q --bare --initial-branch main "$scratch/origin.git"
  git init -q --initial-branch main "$scratch/checkout"
  cp -R --parents infra/scripts infra/helm "$scratch/checkout"
  cd "$scratch/checkout"
  say "version = \"$VERSION\"" >Cargo.toml
  mkdir -p infra/images target/dist
  printf 'FROM scratch AS %s\nCOPY content /\n' server executor >infra/images/Dockerfile
  git add .
  git -c user.name=Test -c user.email=test@example.com commit -qm Start
  git remote add origin "$scratch/origin.git"
  git push -q origin main
}

# `build_archive NAME ARCHITECTURE LABEL` saves an image whose only file contains these arguments.
build_archive() {
  say "$*" >content
  DOCKER_DEFAULT_PLATFORM=linux/$2 release build "$1" >/dev/null
  docker rmi "plumbline-$1:$TAG" >/dev/null
}

remove_images() {
  docker images --format '{{.Repository}}:{{.Tag}} {{.ID}}' | grep -F -e "$registry/" -e ":$TAG " | cut -d' ' -f2 |
    sort -u | xargs -r docker rmi --force >/dev/null
}

# `pulled_content REFERENCE ARCHITECTURE`
pulled_content() {
  local container
  remove_images
  docker pull --quiet --platform "linux/$2" "$1" >/dev/null
  container=$(docker create --network none --platform "linux/$2" "$1" /content)
  docker cp "$container:/content" - | tar -xO
  docker rm "$container" >/dev/null
}

infra/tests/release/tarball.sh

use_tool docker-registry gh helm skopeo
use_docker
on_exit remove_images
start_registry
start_github
enter_checkout

step "Build both architectures"
TAG=v9.9.9 expect_failure "TAG must be v$VERSION" check
release check
for name in server executor; do
  for architecture in amd64 arm64; do build_archive "$name" "$architecture" first; done
done
for tarball in "${TARBALLS[@]}"; do gzip <<<"$tarball" >"target/dist/$tarball"; done

step "Nothing is pushed if an artifact is missing or has the wrong architecture"
for artifact in "target/dist/${TARBALLS[-1]}" target/images/executor-arm64.tar; do
  mv "$artifact" "$scratch/removed"
  expect_failure "$artifact" publish
  mv "$scratch/removed" "$artifact"
done
cp target/images/executor-{amd64,arm64}.tar
expect_failure "is not an arm64 image" publish
build_archive executor arm64 first
expect "registry tags" "" "$(registry_tags)"

step "No release is created if a push fails"
stop_process "$registry_pid"
expect_failure "connection refused" publish
expect "number of releases" 0 "$(releases length)"
start_registry

step "A maintainer's draft is kept"
gh release create "$TAG" --draft --notes "Written by a maintainer" >/dev/null
expect_failure "already has a release" publish
gh api --method DELETE repos/acme/plumbline/releases/1

step "A failed upload leaves the images and a draft"
printf '%s\n' SHA256SUMS DELETE >"$faults"
expect_failure "injected fault" publish
: >"$faults"
expect "drafts" true "$(releases '.[].draft')"
expect "number of registry tags" 9 "$(registry_tags | wc -l)"

step "The next attempt completes the release, with rebuilt images"
for name in server executor; do build_archive "$name" amd64 second; done
outputs=$(release publish)
expect "releases" "$TAG draft=false prerelease=true" "$(releases '.[] | "\(.tag_name) draft=\(.draft) prerelease=\(.prerelease)"')"
expect "verified assets" "$(printf '%s: OK\n' "${TARBALLS[@]}" | sort)" \
  "$(cd "$scratch/github/$(releases '.[].id')" && sha256sum --check SHA256SUMS | sort)"

step "The digests identify the manifest lists, and each platform pulls its own image"
declare -A images
for name in server executor; do
  curl -fsS -o "$scratch/index.json" "http://$registry/v2/acme/plumbline/$name/manifests/$TAG" \
    -H 'Accept: application/vnd.docker.distribution.manifest.list.v2+json, application/vnd.oci.image.index.v1+json'
  images[$name]=$registry/acme/plumbline/$name@sha256:$(sha256sum <"$scratch/index.json" | cut -d' ' -f1)
  expect "platforms" $'linux/amd64\nlinux/arm64' "$(jq -r '.manifests[].platform | .os + "/" + .architecture' "$scratch/index.json")"
  expect "pulled image" "$name amd64 second" "$(pulled_content "${images[$name]}" amd64)"
  expect "pulled image" "$name arm64 first" "$(pulled_content "${images[$name]}" arm64)"
  [[ $(releases '.[].body') == *"${images[$name]}"* ]] || die "the release notes lack ${images[$name]}"
done

step "The executor is also published with zstd layers"
repository=$registry/acme/plumbline/executor
manifest_of "$repository:$TAG-zstd" >"$scratch/index.json"
images[zstd]=$repository@sha256:$(sha256sum <"$scratch/index.json" | cut -d' ' -f1)
expect "architectures" $'amd64\narm64' "$(jq -r '.manifests[].platform.architecture' "$scratch/index.json")"
for digest in $(jq -r '.manifests[].digest' "$scratch/index.json"); do expect_zstd "$repository@$digest"; done
expect "job outputs" "server=${images[server]} executor=${images[executor]} executor-zstd=${images[zstd]}" "${outputs//$'\n'/ }"

step "A published release never changes"
before=$(registry_tags && releases .)
repeated=$(release publish)
expect "outputs of a repeated job" "$outputs" "$repeated"
build_archive server amd64 third
expect_failure "already has a release" publish
say GET >"$faults"
expect_failure "injected fault" publish
: >"$faults"
expect "tags and releases" "$before" "$(registry_tags && releases .)"

step "The chart deploys the published digests"
export SERVER_IMAGE=${images[server]} EXECUTOR_IMAGE=${images[zstd]}
EXECUTOR_IMAGE='' expect_failure "EXECUTOR_IMAGE must be" argocd
release argocd
release argocd
expect "commits after a repeated job" 2 "$(git -C "$scratch/origin.git" rev-list --count main)"
chart=$(git -C "$scratch/origin.git" show main:infra/helm/argocd/values.yaml | helm template plumbline infra/helm/plumbline --values -)
expect "images of the chart" "$EXECUTOR_IMAGE"$'\n'"$SERVER_IMAGE" "$(grep -Eo '[a-z0-9.:/-]+@sha256:[0-9a-f]+' <<<"$chart" | sort -u)"

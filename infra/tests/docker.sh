# shellcheck shell=bash
# A Docker engine and images for the deployment tests. Source this file after lib.sh. On Debian 12, nothing is pulled
# from a registry.

: "${scratch:?source infra/tests/lib.sh first}"
DOCKER_CACHE=$CACHE/deploy-tests/docker
IMAGE_GLIBC=2.36
TEST_IMAGE_OPTIONS=(--network host --progress plain
  --build-arg BASE_IMAGE=plumbline-base:test --build-arg TOOLS_IMAGE=plumbline-tools:test --build-arg PIP_INDEX_URL)

# Uses the engine at DOCKER_HOST if it answers, or else starts a private one. Exits with 77 if neither works.
use_docker() {
  command -v docker >/dev/null || skip_docker "docker is not installed"
  # A private client configuration selects the pinned plugins and leaves out the user's contexts and builders.
  export DOCKER_CONFIG=$scratch/docker-config DOCKER_BUILDKIT=1
  mkdir -p "$DOCKER_CONFIG/cli-plugins" "$DOCKER_CACHE"
  local plugin path
  for plugin in docker-buildx docker-compose; do
    path=$(tool "$plugin") || die "$plugin is unavailable"
    ln -sf "$path" "$DOCKER_CONFIG/cli-plugins/$plugin"
  done
  if [ -z "${DOCKER_HOST:-}" ] || ! docker info >/dev/null 2>&1; then start_dockerd; fi
}

# `build_test_images TARGET...` builds plumbline-TARGET:test from the project's Dockerfile.
build_test_images() {
  local name
  with_test_images infra/scripts/images.sh "$@" -- "${TEST_IMAGE_OPTIONS[@]}" 2>>"$scratch/images.log" || die "cannot build the images"
  for name; do say "plumbline-$name:test is $(($(docker image inspect --format '{{.Size}}' "plumbline-$name:test") / 1000000)) MB."; done
}

# `with_test_images COMMAND...` builds the base images, and runs a command with the settings of images.sh and deploy.sh that
# use them and the binaries in $BIN. On a host with a newer glibc than Debian 12's, those binaries would not load, so the
# Dockerfile compiles its own.
with_test_images() {
  local lock binaries=$BIN status=0
  is_at_most "$(getconf GNU_LIBC_VERSION | cut -d' ' -f2)" "$IMAGE_GLIBC" || binaries=
  exec {lock}>"$DOCKER_CACHE/build.lock"
  flock "$lock"
  build_base_image
  build_tools_image
  TAG=test PROFILE=dev BINARIES=$binaries RDS_CA_BUNDLE=$TEST_CA DOCKER_BUILD_OPTIONS=${TEST_IMAGE_OPTIONS[*]} "$@" || status=$?
  exec {lock}>&-
  return "$status"
}

# `manifest_of REFERENCE` reads from a test's registry. It needs skopeo.
manifest_of() { skopeo inspect --raw --tls-verify=false "docker://$1"; }

# `expect_zstd REFERENCE` checks the compression of every layer, and prints the download size.
expect_zstd() {
  local manifest
  manifest=$(manifest_of "$1")
  equals "layers of $1" "$(jq -r '[.layers[].mediaType] | unique[]' <<<"$manifest")" application/vnd.oci.image.layer.v1.tar+zstd
  jq -r '[.layers[].size / 1e6] | "The zstd layers are \(add | round) MB, and the largest is \(max | round) MB."' <<<"$manifest"
}

# `build_image IMAGE DOCKER_BUILD_ARGUMENT...` builds with the host's network, because the private engine has no NAT.
build_image() {
  docker build --network host --progress plain --tag "$@" >>"$scratch/images.log" 2>&1 || die "cannot build $1"
}

# `copy_tool NAME PATH` copies a pinned tool into a build context. It keeps the file's time, so Docker's cache applies.
copy_tool() {
  local path
  path=$(tool "$1") || die "$1 is unavailable"
  install -D --preserve-timestamps "$path" "$2"
}

skip_docker() {
  skip "${0#"$ROOT/"}: $1"
  exit 77
}

start_dockerd() {
  if [ "$(id -u)" -ne 0 ] || ! command -v dockerd >/dev/null; then
    skip_docker "set DOCKER_HOST to a Docker engine, or run as root with dockerd installed"
  fi
  export DOCKER_HOST=unix://$scratch/docker.sock
  # dockerd can leave this mount behind after a container has used the host's network.
  on_exit "umount ${scratch@Q}/docker/netns/default 2>/dev/null"
  [ -e /sys/class/net/docker0 ] || on_exit ip link delete docker0
  # The host's firewall and routing stay as they are, so containers reach only the host and their own networks.
  # The lock guards the data directory, because a PID file means nothing in another PID namespace.
  start dockerd flock --nonblock --no-fork --verbose "$DOCKER_CACHE/dockerd.lock" \
    dockerd --host "$DOCKER_HOST" --data-root "$DOCKER_CACHE/data" --exec-root "$scratch/docker" \
    --pidfile "$scratch/dockerd.pid" --ip 127.0.0.1 --iptables=false --ip-forward=false --ip-masq=false
  wait_for 120 "dockerd to start or exit" dockerd_is_ready_or_gone "$!"
  docker info >/dev/null 2>&1 || skip_docker "dockerd does not start: $(tail -n 1 "$scratch/dockerd.log")"
}

dockerd_is_ready_or_gone() {
  docker info || ! kill -0 "$1"
}

# Debian with the machine's own CAs, which a package proxy may need, and the test CA.
build_base_image() {
  local context=$scratch/base-image
  docker image inspect plumbline-debian:test >/dev/null 2>&1 || import_debian
  mkdir -p "$context"
  cp -RLp /usr/local/share/ca-certificates/. "$context"
  cp -p "$TEST_CA" "$context/plumbline-test.crt"
  build_image plumbline-base:test --file - "$context" <<'DOCKERFILE'
FROM plumbline-debian:test
COPY . /usr/local/share/ca-certificates/
RUN update-ca-certificates && printf '[global]\ncert = /etc/ssl/certs/ca-certificates.crt\ntimeout = 180\n' >/etc/pip.conf
DOCKERFILE
}

import_debian() {
  local archive=$DOCKER_CACHE/bookworm.tar root=$scratch/debian
  if [ ! -f "$archive" ]; then
    if [ "$(id -u)" -ne 0 ] || ! command -v debootstrap >/dev/null; then
      skip_docker "tag a Debian 12 image with ca-certificates as plumbline-debian:test, or run as root with debootstrap installed"
    fi
    say "Creating a Debian base image. This takes a few minutes, once." >&2
    debootstrap --variant=minbase --include=ca-certificates bookworm "$root" >"$scratch/debootstrap.log" 2>&1 ||
      die "debootstrap failed"
    tar -C "$root" --exclude='./var/cache/apt/archives/*.deb' -cf "$archive.partial" .
    mv "$archive.partial" "$archive"
  fi
  docker import "$archive" plumbline-debian:test >/dev/null
}

# The layout of the Dockerfile's fetched-tools stage. Infracost is missing, because only its vendor distributes it.
# The license files are placeholders.
build_tools_image() {
  local context=$DOCKER_CACHE/tools name version licensed=(terraform tofu terragrunt conftest kubectl)
  copy_tool terraform "$context/bin/terraform"
  copy_tool tofu "$context/bin/tofu"
  copy_tool terragrunt-1.0 "$context/bin/terragrunt"
  copy_tool conftest "$context/bin/conftest"
  copy_tool kubectl "$context/tools/kubectl"
  for name in helm3 helm4; do
    version=$("$(tool "$name")" version --template '{{.Version}}' | grep -Eo '[0-9]+(\.[0-9]+){2}')
    copy_tool "$name" "$context/tools/$version/helm"
    licensed+=("helm-$version")
  done
  for name in "${licensed[@]}"; do install -D -m 0644 /dev/stdin "$context/licenses/$name/LICENSE" <<<"License of $name"; done
  # The AWS CLI's Python package stands in for AWS's own archive.
  build_image plumbline-tools:test --build-arg PIP_INDEX_URL --build-arg "AWS=$(grep -Eo 'awscli==[0-9.]+' infra/tools.yaml)" \
    --file - "$context" <<'DOCKERFILE'
FROM plumbline-base:test AS aws
ARG AWS
ARG PIP_INDEX_URL
RUN apt-get update && apt-get install -y --no-install-recommends python3-venv \
    && python3 -m venv /opt/aws && /opt/aws/bin/pip install --no-cache-dir "$AWS" && ln -s bin/aws /opt/aws/aws
FROM scratch
COPY . /
COPY --from=aws /opt/aws /aws
DOCKERFILE
}

#!/usr/bin/env bash
# Builds the images with the Dockerfile's download stages, which the other tests replace. A mirror on loopback serves placeholders
# in the vendors' layouts, so a copy of the build context gets their checksums. Checkov is left out.
set -euo pipefail
# shellcheck source=infra/tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=infra/tests/docker.sh
. infra/tests/docker.sh

checkout=$scratch/checkout mirror=$scratch/mirror
architecture=amd64 machine=x86_64
[ "$(uname -m)" != aarch64 ] || architecture=arm64 machine=arm64

pinned() { sed -n "s/^ARG $1=//p" infra/images/Dockerfile | tr -d '"'; }

# `publish PATH CHECKSUM_NAME` adds standard input to the mirror.
publish() {
  install -D -m 0644 /dev/stdin "$mirror/$1"
  say "$(sha256sum <"$mirror/$1" | cut -d' ' -f1)  $2" >>"$checkout/infra/images/SHA256SUMS"
}

# `archive FORMAT TOOL PROGRAM [LICENSE]` prints a zip or tar archive with these files.
archive() (
  cd "$(mktemp -d -p "$scratch")"
  install -D "$scratch/program" "$3"
  [ $# -eq 3 ] || say "License of $2" >"$4"
  if [ "$1" = zip ]; then zip -q - "${@:3}"; else tar -cz "${@:3}"; fi
)

write_mirror() {
  local version file platform=linux_$architecture directory=linux-$architecture
  version=$(pinned TERRAFORM_VERSION) file=terraform_${version}_$platform.zip
  archive zip terraform terraform LICENSE.txt | publish "terraform/$version/$file" "$file"
  version=$(pinned TOFU_VERSION) file=tofu_${version}_$platform.zip
  archive zip tofu tofu LICENSE | publish "tofu/v$version/$file" "$file"
  version=$(pinned TERRAGRUNT_VERSION)
  publish "terragrunt/v$version/terragrunt_$platform" "terragrunt_${version}_$platform" <"$scratch/program"
  publish "license/gruntwork-io/terragrunt/v$version/LICENSE.txt" "terragrunt_${version}_LICENSE" <<<"License of terragrunt"
  version=$(pinned INFRACOST_VERSION)
  archive tar infracost "infracost-$directory" |
    publish "infracost/v$version/infracost-$directory.tar.gz" "infracost_${version}_$platform.tar.gz"
  publish "license/infracost/infracost/v$version/LICENSE" "infracost_${version}_LICENSE" <<<"License of infracost"
  for version in $(pinned HELM_VERSIONS); do
    archive tar "helm-$version" "$directory/helm" "$directory/LICENSE" |
      publish "helm/helm-v$version-$directory.tar.gz" "helm_${version}_$platform.tar.gz"
  done
  version=$(pinned KUBECTL_VERSION)
  publish "kubectl/v$version/bin/linux/$architecture/kubectl" "kubectl_${version}_$platform" <"$scratch/program"
  publish "license/kubernetes/kubernetes/v$version/LICENSE" "kubectl_${version}_LICENSE" <<<"License of kubectl"
  version=$(pinned CONFTEST_VERSION)
  archive tar conftest conftest LICENSE |
    publish "conftest/v$version/conftest_${version}_Linux_$machine.tar.gz" "conftest_${version}_$platform.tar.gz"
  version=$(pinned AWS_VERSION)
  archive zip aws aws/dist/aws aws/THIRD_PARTY_LICENSES |
    publish "aws/awscli-exe-linux-$(uname -m)-$version.zip" "aws_${version}_$platform.zip"
}

# `build TARGET [DOCKER_BUILD_OPTION...]` builds plumbline-TARGET:downloads.
build() {
  local name mirrors=()
  for name in terraform tofu terragrunt infracost helm kubectl conftest aws license; do
    mirrors+=(--build-arg "${name^^}_MIRROR=http://127.0.0.1:$port/$name")
  done
  TAG=downloads BINARIES=$scratch/binaries RDS_CA_BUNDLE=$TEST_CA "$checkout/infra/scripts/images.sh" "$1" -- \
    --network host --progress plain --build-arg BASE_IMAGE=plumbline-base:test "${mirrors[@]}" "${@:2}"
}

must_build() { build "$@" >>"$scratch/images.log" 2>&1 || die "cannot build $1"; }

# `in_image TARGET SCRIPT` runs as a user who owns no file.
in_image() { docker run --rm --network none --user 993:990 --entrypoint bash "plumbline-$1:downloads" -ec "$2"; }

# `expect_licenses TARGET TOOL...` checks that the image has the license files of Plumbline and exactly these tools.
expect_licenses() {
  local name
  equals "licenses in $1" "$(in_image "$1" 'ls /usr/share/licenses' | sort)" "$(printf '%s\n' plumbline "${@:2}" | sort)"
  equals "Plumbline's license in $1" "$(in_image "$1" 'cat /usr/share/licenses/plumbline/LICENSE')" "$(cat LICENSE)"
  for name in "${@:2}"; do
    equals "a license in $1" "$(in_image "$1" "cat /usr/share/licenses/$name/LICENSE")" "License of $name"
  done
}

use_docker
ensure_test_ca
build_base_image
mkdir -p "$checkout/infra"
cp LICENSE "$checkout"
cp -R infra/images infra/scripts "$checkout/infra"
: >"$checkout/infra/images/SHA256SUMS"
sed -i '/^COPY --from=checkov /d' "$checkout/infra/images/Dockerfile"
# The build strips and runs Infracost, so the placeholder is a binary of the base image.
docker run --rm --network none plumbline-base:test cat /bin/true >"$scratch/program"
for name in executor-task plumb plumbline-server plumbline-outbound; do install -D "$scratch/program" "$scratch/binaries/$name"; done
write_mirror
port=$(free_port)
start mirror python3 -m http.server --bind 127.0.0.1 --directory "$mirror" "$port"
wait_for 30 "the mirror" curl -fsS "http://127.0.0.1:$port/"

read -ra helms <<<"$(pinned HELM_VERSIONS)"
open_source=(tofu terragrunt infracost kubectl conftest "${helms[@]/#/helm-}")
run_open_source="tofu; terragrunt; infracost; conftest; aws; /opt/tools/kubectl$(printf '; /opt/tools/%s/helm' "${helms[@]}")"

step "WITH_TERRAFORM=false neither downloads nor contains Terraform"
for name in executor server; do WITH_TERRAFORM=false must_build "$name"; done
if grep -F 'GET /terraform/' "$scratch/mirror.log"; then die "the build downloaded Terraform"; fi
in_image executor "$run_open_source"
equals "Terraform's files" "$(in_image executor 'find /usr /opt -iname "terraform*"')" ""
equals "the executor's setting" "$(in_image executor 'printenv PLUMBLINE_WITH_TERRAFORM')" false
expect_licenses executor "${open_source[@]}"

step "Each image has the license files of its programs"
for name in executor server outbound; do must_build "$name"; done
in_image executor "terraform; $run_open_source"
equals "the executor's setting" "$(in_image executor 'printenv PLUMBLINE_WITH_TERRAFORM')" true
expect_licenses executor terraform "${open_source[@]}"
expect_licenses server conftest
expect_licenses outbound conftest

step "A tools image needs no license files, but cannot add Terraform to an image without it"
build_image plumbline-tools:downloads --file - "$scratch/binaries" <<'DOCKERFILE'
FROM scratch
COPY plumb /bin/terraform
COPY plumb /bin/conftest
COPY plumb /tools/kubectl
DOCKERFILE
for name in executor server; do must_build "$name" --build-arg TOOLS_IMAGE=plumbline-tools:downloads; done
# Without the newline, the message would also match the command that Docker prints.
WITH_TERRAFORM=false fails $'TOOLS_IMAGE has Terraform\n' build executor --build-arg TOOLS_IMAGE=plumbline-tools:downloads

step "The build rejects an invalid setting and a changed license file"
WITH_TERRAFORM=no fails "must be true or false" build executor
publish "changed/kubernetes/kubernetes/v$(pinned KUBECTL_VERSION)/LICENSE" unused <<<"Another license"
cp -R "$mirror"/license/{gruntwork-io,infracost} "$mirror/changed"
fails "_LICENSE: its checksum is wrong" build server --build-arg "LICENSE_MIRROR=http://127.0.0.1:$port/changed"

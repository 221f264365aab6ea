#!/usr/bin/env bash
# image_scan.sh [ARCHIVE...] scans images that `docker save` wrote, and fails on a high or critical vulnerability that has a fix.
# Without arguments, it builds and scans the executor image without its binary: the base image and every pinned tool.
# VENDOR_FINDINGS=warn only reports those in the tools' Go binaries. There, Trivy's "fix" is a version of a library, which
# no release of the tool may include yet.
set -euo pipefail
archives=()
[ $# -eq 0 ] || mapfile -t archives < <(realpath -m -- "$@")
# shellcheck source=infra/scripts/lib.sh
. "$(dirname "$0")/lib.sh"

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

# Installs the pin of infra/tools.yaml directly, because `tool` would first compile the emulator.
install_trivy() {
  local pin package checksum
  command -v micromamba >/dev/null || die "micromamba is missing: install it or put it on PATH"
  pin=$(sed -n '/^trivy:/,/^$/p' infra/tools.yaml)
  package=$(sed -n 's/^ *package: //p' <<<"$pin")
  checksum=$(grep -Eo '[0-9a-f]{64}' <<<"$pin")
  micromamba create --quiet --yes --prefix "$scratch/trivy" --override-channels --channel conda-forge "$package" >&2
  grep -qF "$checksum" "$scratch"/trivy/conda-meta/trivy-*.json || die "the checksum of $package is not $checksum"
}

# `findings REPORT` prints one line per finding, which starts with `error` or `warning`.
findings() {
  jq --raw-output '.Results[] | .Target as $target
    | (if .Type == "gobinary" and env.VENDOR_FINDINGS == "warn" then "warning" else "error" end) as $level
    | .Vulnerabilities[]?
    | "\($level): \($target) has \(.VulnerabilityID) in \(.PkgName) \(.InstalledVersion)"' "$1"
}

install_trivy
if [ ${#archives[@]} -eq 0 ]; then
  install -D /dev/null "$scratch/binaries/executor-task"
  TAG=scan BINARIES=$scratch/binaries infra/scripts/images.sh executor
  archives=("$scratch/executor-tools.tar")
  docker save --output "${archives[0]}" plumbline-executor:scan
fi

trivy=$scratch/trivy/bin/trivy report=$scratch/report.json failed=()
for archive in "${archives[@]}"; do
  "$trivy" image --scanners vuln --severity HIGH,CRITICAL --ignore-unfixed --ignorefile .config/trivy-ignore.yaml \
    --timeout 20m --no-progress --skip-version-check --disable-telemetry --format json --output "$report" --input "$archive"
  "$trivy" convert --scanners vuln "$report"
  findings "$report" | tee "$scratch/findings" >&2
  if grep -q ^error "$scratch/findings"; then failed+=("${archive##*/}"); fi
done
[ ${#failed[@]} -eq 0 ] || die "the vulnerability scan failed for ${failed[*]}: see docs/contributing/pipelines.md#image-scan"

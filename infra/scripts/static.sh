#!/usr/bin/env bash
# Runs the static checks of scripts and deployment files. None of the default checks needs a network or a Docker engine.
# Usage: static.sh [CHECK...]. `advisories` (crates) and `npm` (the console's packages) need a network, and run only when named.
# ADVISORY_GRACE_DAYS makes `advisories` ignore those that were added in that many days (default: 0).
set -euo pipefail
# shellcheck source=infra/scripts/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=infra/scripts/passed.sh
. infra/scripts/passed.sh
need_git

DEFAULT_CHECKS=(scripts python secrets workflows dockerfiles compose chart terraform tflint checkov costs)
# These predate the Python linters.
UNLINTED_PYTHON=(infra/scripts/fuzz_fixtures.py tests/fixtures/plans)
CHART=infra/helm/plumbline
CHART_VALUES=$CHART/ci/test-values.yaml

check_scripts() {
  local versions
  versions=$(run_tool shellcheck --version)
  unless_passed lint_scripts "$versions" .ci/run '*.sh'
}

lint_scripts() { find . -type f -print0 | xargs -0 "$(tool shellcheck)" --norc --external-sources; }

check_python() {
  local python status=0
  mapfile -t python < <(files '*.py' "${UNLINTED_PYTHON[@]/#/:!}")
  run_tool ruff check --no-cache "${python[@]}" || status=1
  # Tests need no annotations.
  mapfile -t python < <(files '*.py' ':!tests/it' "${UNLINTED_PYTHON[@]/#/:!}")
  run_tool mypy --strict --cache-dir "$CACHE/mypy" "${python[@]}" || status=1
  return "$status"
}

check_secrets() {
  run_tool trivy filesystem --quiet --scanners secret --exit-code 1 --table-mode detailed \
    --secret-config .config/trivy-secret.yaml --ignorefile .config/trivy-ignore.yaml \
    --skip-version-check --disable-telemetry --cache-dir "$scratch/trivy" .
}

check_workflows() {
  local shellcheck
  shellcheck=$(tool shellcheck)
  # actionlint finds local workflows relative to the root of a Git repository.
  (cd "$ROOT" && run_tool actionlint -shellcheck "$shellcheck")
}

check_dockerfiles() {
  local dockerfiles
  mapfile -t dockerfiles < <(files '*Dockerfile' '*Dockerfile.*' ':!*.dockerignore')
  run_tool hadolint "${dockerfiles[@]}"
}

check_compose() {
  run_tool docker-compose --profile '*' config --quiet
  PLUMBLINE_SERVER_IMAGE=server PLUMBLINE_EXECUTOR_IMAGE=executor PLUMBLINE_PUBLIC_URL=https://plumbline.example.com \
    run_tool docker-compose --project-directory infra/compose/agent config --quiet
}

check_chart() {
  run_tool helm lint --strict --quiet --values "$CHART_VALUES" "$CHART"
}

check_terraform() {
  local versions
  versions=$(TF_CLI_CONFIG_FILE=/dev/null CHECKPOINT_DISABLE=1 run_tool terraform version)
  unless_passed test_terraform "$versions" infra/aws
}

test_terraform() {
  local mirror directory
  mirror=$(tool aws-provider-6)
  export TF_CLI_CONFIG_FILE=$scratch/terraformrc CHECKPOINT_DISABLE=1 AWS_EC2_METADATA_DISABLED=true
  printf 'provider_installation {\n  filesystem_mirror {\n    path = "%s"\n  }\n}\n' "$mirror" >"$TF_CLI_CONFIG_FILE"
  run_tool terraform fmt -check -diff -recursive infra/aws
  for directory in $(files 'infra/aws/*.tf' | xargs dirname | sort -u); do
    say "$directory"
    run_tool terraform -chdir="$directory" init -no-color -input=false -backend=false >/dev/null
    run_tool terraform -chdir="$directory" validate -no-color
    [ ! -d "$directory/tests" ] || run_tool terraform -chdir="$directory" test -no-color
  done
}

check_tflint() {
  run_tool tflint --chdir infra/aws --recursive --no-color
}

check_checkov() {
  local versions
  export CKV_SKIP_PACKAGE_UPDATE_CHECK=true
  versions=$(run_tool checkov --version && run_tool helm version)
  # Checkov always reads the user's configuration.
  unless_passed scan_deployments "$versions $(cat ~/.checkov.y*ml 2>/dev/null)" infra/aws "$CHART" infra/images/checkov.txt
}

scan_deployments() {
  local options=(--skip-download --quiet --compact)
  run_tool checkov "${options[@]}" --framework terraform --directory infra/aws
  # Rendered here, because Checkov passes a chart that it cannot render.
  run_tool helm template plumbline "$CHART" --namespace plumbline --values "$CHART_VALUES" >"$scratch/chart.yaml"
  run_tool helm template agent "$CHART" --namespace agent --values "$CHART/ci/agent-values.yaml" >>"$scratch/chart.yaml"
  run_tool checkov "${options[@]}" --framework kubernetes --file "$scratch/chart.yaml"
}

check_costs() {
  python3 infra/scripts/aws_costs.py --check
}

check_advisories() {
  local days=${ADVISORY_GRACE_DAYS:-0} config=$scratch/tree/deny.toml
  [[ $days =~ ^[0-9]+$ ]] || die "ADVISORY_GRACE_DAYS must be a number of days"
  need_cargo
  if [ "$days" -gt 0 ]; then
    # The date inside an advisory is that of the disclosure, which can be long before the database had it.
    git clone --quiet --bare --single-branch https://github.com/RustSec/advisory-db "$scratch/advisories"
    git -C "$scratch/advisories" log --first-parent --since "$days days ago" --no-renames --diff-filter A --name-only --format= |
      sed -En 's/.*(RUSTSEC-2[0-9-]+)\.md$/"\1",/p' | sort -u >"$scratch/new-advisories"
    sed -i "/^ignore = \[$/r $scratch/new-advisories" "$config"
  fi
  cd "$ROOT"
  # cargo-deny reads the crates of every platform, including those that no build has fetched.
  cargo fetch -q --locked
  run_tool cargo-deny check --config "$config" --allow advisory-not-detected advisories
}

check_npm() {
  local report=$scratch/audit.json findings
  use_node
  # With this level, npm fails only if it cannot audit. Offline, it would report no vulnerabilities.
  (cd ui && npm audit --json --audit-level none --offline=false --package-lock-only --include={dev,optional,peer}) >"$report" ||
    die "cannot audit the console's packages"
  # The range is empty if npm could not list the package's versions, so a fix may exist.
  findings=$(jq --null-input --raw-output 'input.vulnerabilities[] | select(.severity | IN("high", "critical"))
    | "\(if .fixAvailable or .range == "" then "error" else "warning" end): \(.name) \(.range) has a \(.severity) vulnerability"' "$report")
  say "${findings:-No high or critical vulnerabilities.}"
  ! grep -q ^error <<<"$findings" || die "update these packages; 'npm audit' in ui/ shows the fixes"
}

[ $# -gt 0 ] || set -- "${DEFAULT_CHECKS[@]}"
for name; do
  declare -F "check_$name" >/dev/null || die "unknown check $name: use ${DEFAULT_CHECKS[*]}, advisories or npm"
done

# The checks run on a copy: Terraform writes beside its configuration, and ignored files hold local secrets and state.
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
mkdir "$scratch/tree"
copy_files "$scratch/tree"
cd "$scratch/tree"

failed=()
# Not `check || ...`, which would turn off errexit inside the check.
set +e
for name; do
  say "-- $name"
  (
    set -e
    "check_$name"
  )
  status=$?
  [ "$status" -eq 0 ] || failed+=("$name")
done
[ ${#failed[@]} -eq 0 ] || die "static checks failed: ${failed[*]}"
say "Static checks passed."

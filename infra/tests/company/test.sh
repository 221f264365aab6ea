#!/usr/bin/env bash
# Installs the tools of the company test, and runs it in its own network and mount namespaces. See README.md.
set -euo pipefail
# shellcheck source=infra/scripts/lib.sh
. "$(dirname "$0")/../../scripts/lib.sh"

if [ "$(id -u)" -ne 0 ]; then
  skip "the company test needs root, for its namespaces and for the users of runs"
  exit 77
fi
if [ -z "${TARBALL:-}" ]; then
  PROFILE=dev infra/scripts/dist.sh
  TARBALL=${BIN%/*}/dist/$(grep -o 'plumbline-.*' "${BIN%/*}/dist/SHA256SUMS")
fi
export TARBALL
use_node
use_tool terraform caddy firefox geckodriver gitea mailpit nginx seaweedfs tinyproxy vault
infra/scripts/ui.sh build
export_tool PLUMBLINE_TEST_OIDC_PROVIDER oidc-provider
export_tool PLUMBLINE_TEST_VAULT_PROVIDER vault-provider
PLUMBLINE_PG_BIN=$(dirname "$(tool postgres-18)") exec unshare --net --mount infra/tests/company/scenario.sh

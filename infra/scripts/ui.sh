#!/usr/bin/env bash
# Builds and tests the web console: `ui.sh COMMAND [ARGUMENT...]`. Every command first brings ui/dist up to date.
#
#   build       only builds
#   check       runs ESLint, Prettier and the type checker, unless the same files have passed before
#   test        runs the unit tests
#   e2e         runs the browser tests against an emulator
#   seed        fills the running installation of `make up` with example data
#   screenshot  takes the screenshots of the documentation
#   bench       measures the console for `make bench`
#
# Arguments go to the npm script of the same name.
#   PLUMBLINE_BIN            directory of Plumbline's binaries (default: a debug build)
#   PLUMBLINE_TEST_CHROMIUM  the browser (default: Chromium's headless shell, Chromium or Chrome on PATH, or else Debian's package)
set -euo pipefail
# shellcheck source=infra/scripts/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=infra/scripts/passed.sh
. infra/scripts/passed.sh

in_ui() { (cd ui && npm "$@"); }

# `unless_current STAMP DIGEST COMMAND...` runs the command unless it has succeeded for this digest.
unless_current() {
  [ "$(cat "$1" 2>/dev/null)" != "$2" ] || return 0
  rm -f "$1"
  "${@:3}"
  say "$2" >"$1"
}

sources_digest() {
  find ui docs \( -name node_modules -o -path ui/dist -o -path ui/test-results -o -path ui/src/api/schema.ts \) \
    -prune -o -type f -print0 | LC_ALL=C sort -z | xargs -0 sha256sum | sha256sum
}

# npm can wait forever for a stalled download. The second attempt finds the finished ones in its cache.
install_packages() {
  local ci=(npm ci --include=dev --no-audit --no-fund --prefer-offline)
  (cd ui && { timeout --foreground --kill-after 10 300 "${ci[@]}" || "${ci[@]}"; })
}

# Each stamp is inside the directory that it describes, so npm and Vite remove it when they are run by hand.
build() {
  flock 9
  unless_current ui/node_modules/.digest "$(cat ui/package.json ui/package-lock.json | sha256sum)" install_packages
  unless_current ui/dist/.digest "$(sources_digest)" in_ui run build
} 9<ui >&2

lint_console() {
  local status=0
  ln -s "$ROOT/ui/node_modules" ui/
  in_ui run lint || status=1
  in_ui run typecheck || status=1
  return "$status"
}

use_emulator() {
  if [ -z "${PLUMBLINE_BIN:-}" ]; then
    # shellcheck disable=SC2119
    build_programs
    export PLUMBLINE_BIN=$BIN
  fi
  use_postgres
  use_tool terraform conftest
  use_helm
  export_tool PLUMBLINE_TEST_CHECKOV checkov
  export_tool PLUMBLINE_TEST_GITEA gitea
}

use_chromium() {
  local browser=${PLUMBLINE_TEST_CHROMIUM:-$(command -v chromium-headless-shell || command -v chromium || command -v google-chrome || true)}
  [ -n "$browser" ] || browser=$(unpacked_chromium) || die "cannot install Chromium: set PLUMBLINE_TEST_CHROMIUM to a browser"
  export PLUMBLINE_TEST_CHROMIUM=$browser
}

# Prints a launcher for Debian's package, which is only unpacked and so finds neither its fonts nor PulseAudio's libraries.
unpacked_chromium() {
  local path prefix libraries
  path=$(tool chromium) || return
  prefix=${path%/usr/lib/*} libraries=lib/$(uname -m)-linux-gnu
  say '<fontconfig><dir prefix="relative">usr/share/fonts</dir><cachedir prefix="xdg">fontconfig</cachedir></fontconfig>' \
    >"$prefix/fonts.conf"
  printf '#!/usr/bin/env bash\nFONTCONFIG_FILE=%q LD_LIBRARY_PATH=%q exec %q "$@"\n' "$prefix/fonts.conf" \
    "$prefix/$libraries:$prefix/usr/$libraries:$prefix/usr/$libraries/pulseaudio" "$prefix/usr/lib/chromium/${path##*/}" |
    install -m 755 /dev/stdin "$prefix/chromium"
  say "$prefix/chromium"
}

[[ ${1:-} =~ ^(build|check|test|e2e|seed|screenshot|bench)$ ]] || die "usage: ui.sh build|check|test|e2e|seed|screenshot|bench"
use_node
build
case $1 in
  build) exit ;;
  check)
    unless_passed lint_console "$(node --version)" ui docs/openapi.json
    exit
    ;;
  e2e | screenshot | bench)
    use_emulator
    use_chromium
    use_tool tofu
    export_tool PLUMBLINE_TEST_OIDC_PROVIDER oidc-provider
    ;;
esac
cd ui
exec npm run "$1" -- "${@:2}"

#!/usr/bin/env bash
# Tests infra/scripts/prerequisites.sh on simulated systems: a directory with an os-release file and a few programs.
set -euo pipefail
# shellcheck source=infra/scripts/prerequisites.sh
. "$(dirname "$0")/../scripts/prerequisites.sh"
unset CC RUSTC "${!PLUMBLINE_@}"

# In /tmp, because other users must be able to reach the simulated programs.
SYSTEM=$(mktemp -d /tmp/plumbline-test-XXXXXX)
trap 'rm -rf "$SYSTEM"' EXIT
chmod 755 "$SYSTEM"
umask 022
CACHE=$SYSTEM/cache bin=$SYSTEM/usr/bin
APT='apt-get update && sudo apt-get install -y --no-install-recommends'

# `program NAME [SCRIPT]`
program() { printf '#!/bin/sh\n%s\n' "${2:-}" >"$bin/$1" && chmod +x "$bin/$1"; }
# `python NAME VERSION [STATUS]`; the status is that of importing ensurepip.
python() { program "$1" "case \$1 in --version) echo Python $2.1 ;; *) echo $2 \$0; exit ${3:-0} ;; esac"; }

# `system OS_RELEASE PROGRAM...` starts a system that has Rust, as a user other than root.
system() {
  local name
  rm -rf "${SYSTEM:?}"/*
  mkdir -p "$bin" "$SYSTEM/etc"
  say "$1" >"$SYSTEM/etc/os-release"
  type -P sed sort stat realpath | xargs -d '\n' ln -s -t "$bin"
  for name in cargo "${@:2}"; do program "$name"; done
  program rustc 'echo rustc 1.999.0'
  program id 'echo 1000'
  program uname 'echo x86_64'
}

accepts() { (PATH=$bin main "$@") 2>"$SYSTEM/log" || die "line ${BASH_LINENO[0]}: refused: $(<"$SYSTEM/log")"; }
# `refuses TARGET END` checks the end of the message.
refuses() {
  local output
  if output=$(PATH=$bin main "$1" 2>&1); then die "line ${BASH_LINENO[0]}: accepted"; fi
  [[ $output == *"$2" ]] || die "line ${BASH_LINENO[0]}: expected '$2' at the end of: $output"
}

system 'ID=debian VERSION_CODENAME=bookworm' apt-get dpkg-deb
python python3 3.11 1
refuses demo "  sudo $APT git ca-certificates build-essential python3-venv"
program id 'echo 0'
refuses up "  ${APT/sudo /} git ca-certificates build-essential"
for name in git cc make awk find setsid curl tar micromamba; do program "$name"; done
accepts up
accepts test
python python3 3.11
accepts demo
PLUMBLINE_TOOL_SOURCES=path refuses up "does not allow to be installed (install this yourself)"
PLUMBLINE_TOOL_SOURCES=path,conda refuses demo "Checkov, which PLUMBLINE_TOOL_SOURCES does not allow to be installed (install this yourself)"
# The installer looks for Python only on PATH.
mkdir "$SYSTEM/other" && cp -P "$bin"/* "$SYSTEM/other" && rm "$SYSTEM/other/python3"
bin=$SYSTEM/other refuses demo python3-venv
chmod 700 "$bin"
refuses demo python3-venv
chmod 755 "$bin"
refuses e2e "recommends openssl gnupg"
if (accepts --install e2e) 2>/dev/null; then die "--install succeeded although nothing was installed"; fi
program apt-get "case \$* in install*' openssl gnupg chromium-headless-shell '*) for name in openssl gpg chromium-headless-shell; do /bin/cp $bin/git $bin/\$name; done ;; esac"
accepts --install e2e
PLUMBLINE_TEST_CHROMIUM=/nonexistent refuses e2e "PLUMBLINE_TEST_CHROMIUM names (install this yourself)"

system 'ID=ubuntu UBUNTU_CODENAME=jammy' apt-get dpkg-deb git cc
python python3 3.10
program apt-cache 'echo Version: 14+238'
refuses demo "$APT postgresql-common ca-certificates gnupg python3.11-venv && sudo /usr/share/postgresql-common/pgdg/apt.postgresql.org.sh -y"
program apt-cache 'echo Version: 18+283'
python python3.11 3.11
accepts demo

system 'ID=ubuntu UBUNTU_CODENAME=noble' apt-get dpkg-deb git cc make awk find setsid rustup
python python3 3.12 1
refuses demo "$APT python3-venv"
refuses test "  cargo install --locked $(grep -o 'cargo-nextest=[0-9.]*' infra/tools.yaml | tr '=' @)"
program cargo-nextest 'echo cargo-nextest 0.9.999'
accepts test
mkdir -p "$CACHE/checkov/pins/installed"
accepts demo
program rustc 'echo rustc 1.75.0'
refuses demo "--path $(printf %q "$ROOT")"
PLUMBLINE_BIN=$bin accepts demo

system 'ID=rhel PLATFORM_ID=platform:el9' dnf git
python python3 3.9
refuses demo "  sudo dnf install -y gcc @postgresql:16/server python3.12"
program cc
program postgres 'echo postgres 13.20'
refuses up "Postgres 15 or newer, or micromamba (install this yourself)"
program postgres 'echo postgres 16.8'
PLUMBLINE_PG_BIN=$bin refuses up "in PLUMBLINE_PG_BIN (install this yourself)"
program initdb
python python3.12 3.12
accepts demo

system ID=fedora dnf git cc
python python3 3.15
refuses demo "  sudo dnf install -y postgresql-server python3.12"
program micromamba
program checkov
accepts demo
program uname 'echo aarch64'
refuses demo postgresql-server

system ID=arch cc micromamba
refuses up "git (install this yourself)"
program git
accepts up

program uname 'echo Darwin'
if output=$(PATH=$bin "$BASH" infra/scripts/prerequisites.sh demo 2>&1); then die "accepted macOS"; fi
[[ $output == *macOS*docs/reference/cli.md* ]] || die "unexpected message on macOS: $output"

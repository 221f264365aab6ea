#!/usr/bin/env bash
# Runs a command with temporary directories of its own. When the command exits, or this script gets SIGINT, SIGTERM or
# SIGHUP, it stops every process that the command started and removes the directories.
# Usage: scratch.sh COMMAND...
#   TMPDIR, PLUMBLINE_TEST_SCRATCH  the directory on disk
#   PLUMBLINE_TEST_MEMORY           a directory in memory, or the same one if less than 4 GB is free there or it forbids programs
set -uo pipefail

# Executors that tests start, also through an emulator, never download a tool from its vendor.
export PLUMBLINE_TOOL_DOWNLOADS=off

# Postgres and the emulator need this long to stop their children and release shared memory.
STOP_SECONDS=30

# The name is short because paths of Unix sockets are limited to 107 bytes.
disk=$(mktemp -d "${TMPDIR:-/tmp}/plumb.XXXXXX") || exit
name=${disk##*/}
memory=/dev/shm/$name
[ "$(df --output=avail --block-size=G /dev/shm 2>/dev/null | tr -dc 0-9)" -ge 4 ] 2>/dev/null &&
  ! grep -q ' /dev/shm .*noexec' /proc/mounts && mkdir "$memory" || memory=$disk
# Started by root, Postgres and the runs use other accounts.
chmod 1777 "$disk" "$memory"

# Servers leave the command's process group, and runs get a scrubbed environment, but each still names a directory.
descendants() { grep -lsaFf <(echo "/$name") /proc/[0-9]*/{environ,cmdline} | cut -d / -f 3 | sort -u; }

finish() {
  local deadline=$((SECONDS + STOP_SECONDS))
  trap '' INT TERM HUP
  descendants | xargs -r kill -TERM
  while [ -n "$(descendants)" ] && [ "$SECONDS" -lt "$deadline" ]; do sleep 0.1; done
  descendants | xargs -r kill -KILL
  wait
  chmod -R u+rwX "$disk" "$memory"
  rm -rf "$disk" "$memory"
} 2>/dev/null
trap finish EXIT
trap 'exit 129' HUP
trap 'exit 130' INT
trap 'exit 143' TERM

# Bash handles a signal only between foreground commands. Without job control, a background command ignores SIGINT.
set -m
TMPDIR=$disk PLUMBLINE_TEST_SCRATCH=$disk PLUMBLINE_TEST_MEMORY=$memory "$@" </dev/null &
set +m
wait $!

#!/usr/bin/env bash
# Runs a command in its own cgroup and in new cgroup, IPC, mount, PID and UTS namespaces, where host-wide kernel settings are
# read-only. Its processes, mounts and cgroups end with it.
# Usage: isolate.sh COMMAND...
set -euo pipefail

# Prints the mount point, type and options of each cgroup hierarchy.
hierarchies() { findmnt --raw --noheadings --types cgroup,cgroup2 --output TARGET,FSTYPE,FS-OPTIONS; }

# Below the caller's cgroups, so that the caller's limits still apply.
create_cgroups() {
  local controllers path parent setting
  while IFS=: read -r _ controllers path; do
    controllers=${controllers#name=}
    parent=/sys/fs/cgroup/${controllers:-unified}$path
    [ -d "$parent" ] || continue
    mkdir "$parent/plumbline-pods-$$"
    cgroups+=("$parent/plumbline-pods-$$")
    [ "$controllers" = cpuset ] || continue
    for setting in cpuset.{cpus,mems}; do cat "$parent/$setting" >"${cgroups[-1]}/$setting"; done
  done </proc/self/cgroup
}

clean_up() {
  local deadline=$((SECONDS + 60)) cgroup
  trap '' INT TERM HUP
  jobs -p | xargs -r kill -KILL 2>/dev/null || true
  for cgroup in "${cgroups[@]}"; do
    until find "$cgroup" -type d -delete 2>/dev/null || [ "$SECONDS" -ge "$deadline" ]; do sleep 0.2; done
  done
}

protect_host() {
  local mounts target type options modprobe
  mounts=$(hierarchies)
  # Mounted again from inside the cgroup namespace, each hierarchy has the new cgroup as its root.
  while read -r target type options; do
    umount "$target"
    mount --types "$type" --options "${options/,release_agent=*,/,}" cgroup "$target"
  done <<<"$mounts"
  mount --options remount,bind,ro /sys
  mount --bind /proc/sys /proc/sys
  # These settings belong to a network namespace.
  mount --bind /proc/sys/net /proc/sys/net
  mount --options remount,bind,ro /proc/sys
  if modprobe=$(command -v modprobe); then mount --bind /bin/false "$modprobe"; fi
}

if [ "$1" = --inside ]; then
  protect_host
  # Without exec: as PID 1, this shell reaps orphans.
  "${@:2}"
  exit
fi

cgroups=()
trap clean_up EXIT
trap 'exit 130' INT
trap 'exit 143' TERM HUP
create_cgroups
(
  for cgroup in "${cgroups[@]}"; do echo "$BASHPID" >"$cgroup/cgroup.procs"; done
  exec unshare --cgroup --ipc --mount --pid --uts --mount-proc --kill-child "$0" --inside "$@"
) &
wait $!

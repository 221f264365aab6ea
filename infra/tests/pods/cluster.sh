#!/usr/bin/env bash
# Gives the node its network and directories, then runs a command with the control plane.
# Usage: isolate.sh unshare --net cluster.sh COMMAND...
set -euo pipefail
# shellcheck source=infra/scripts/lib.sh
. "$(dirname "$0")/../../scripts/lib.sh"

[[ ! -w /proc/sys/kernel/panic && -z $(ip route) ]] || die "the host is not protected: run infra/tests/pods/test.sh"
export NODE_IP=10.244.0.1

# No route leads out of this namespace. The MAC address is fixed because a bridge otherwise borrows a pod's.
ip link set lo up
ip link add pods address 02:00:00:00:00:01 up type bridge
ip address add "$NODE_IP/24" dev pods
ip route add 10.96.0.0/16 dev pods
sysctl --quiet net.ipv4.ip_forward=1 net.bridge.bridge-nf-call-iptables=1
hostname localhost

for directory in /run /var/lib /var/log; do
  mkdir -p "${TMPDIR:?}/node$directory"
  mount --bind "$TMPDIR/node$directory" "$directory"
done

# The kubelet writes these host-wide settings unless it reads these values, so it gets ordinary files.
for setting in vm/{overcommit_memory=1,panic_on_oom=0} kernel/{panic=10,panic_on_oops=1,keys/root_max{keys=1000000,bytes=25000000}}; do
  say "${setting#*=}" >"/run/${setting##*/}"
  mount --bind "/run/${setting##*/}" "/proc/sys/${setting%=*}"
done

exec infra/scripts/kubernetes.sh --node "$NODE_IP" "$@"

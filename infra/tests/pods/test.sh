#!/usr/bin/env bash
# Tests the Helm chart and the example PostgreSQL service on a Kubernetes node that runs real pods, and checks that the
# host stays unchanged.
set -euo pipefail
# shellcheck source=infra/tests/lib.sh
. "$(dirname "$0")/../lib.sh"

HERE=infra/tests/pods
MODULES=(overlay bridge br_netfilter veth nft_{compat,chain_nat} ipt_REJECT
  xt_{addrtype,comment,conntrack,mark,MASQUERADE,nat,nfacct,statistic,tcpudp})

needs() {
  skip "$HERE/test.sh needs $1"
  exit 77
}

check_machine() {
  local program refusal
  [ "$(id -u)" -eq 0 ] || needs root
  for program in containerd runc ip iptables sysctl unshare; do command -v "$program" >/dev/null || needs "$program"; done
  [ -e /sys/fs/cgroup/memory/tasks ] || needs "cgroup v1"
  # The kernel would load them on first use.
  [[ $(modprobe --dry-run --verbose --all "${MODULES[@]}" 2>/dev/null) != *insmod* ]] || needs "the modules ${MODULES[*]} to be loaded"
  refusal=$("$HERE/isolate.sh" unshare --net true 2>&1) || needs "namespaces and a cgroup: $refusal"
}

host_state() {
  # Read-only files and ns_last_pid are counters, and the kernel adjusts the perf sample rate.
  find /proc/sys /sys/module/*/parameters -type f -perm -0600 ! -name ns_last_pid ! -name stat_refresh ! -name perf_event_max_sample_rate \
    -exec grep -s '' {} + | sort || true
  ls /sys/module /sys/class/net
  iptables-save | sed '/^#/d; s/\[[0-9:]*\]//'
  ip route
  findmnt --raw --output TARGET,OPTIONS
  # A cgroup cannot be removed while it has a process.
  find /sys/fs/cgroup -type d \( ! -path '/sys/fs/cgroup/*/*/*' -o -name 'plumbline-pods-*' \) | sort
}

# In the background, so that a signal stops it at once.
isolated() {
  TMPDIR=$scratch "$HERE/isolate.sh" "$@" &
  local isolated_pid=$!
  wait "$isolated_pid"
}

# The PID is set only while the command runs: afterwards, another process can have it.
stop_isolated() { [ -z "${isolated_pid:-}" ] || stop_process "$isolated_pid"; }

check_machine
# The cluster has no network to install them from.
tool kube-apiserver etcd kubectl helm3 helm4 coredns cni-plugins caddy postgres minio tofu terraform-1.5 archive-provider >/dev/null
host_state >"$scratch/host-before"
on_exit rm -rf "$scratch/node"
on_exit stop_isolated

step "Build the images"
status=0
isolated "$HERE/images.sh" && isolated unshare --net "$HERE/cluster.sh" "$HERE/scenario.sh" || status=$?

step "The host's settings, modules, network, mounts and cgroups are unchanged"
host_state | diff "$scratch/host-before" - || die "the host changed during the test"
[ "$status" -eq 0 ] || exit "$status"
step "The test on real pods passed"

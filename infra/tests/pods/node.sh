# shellcheck shell=bash
# Adds a scheduler, a node, Services, DNS and volumes to the control plane of cluster.sh. Source this file after infra/tests/lib.sh.
: "${scratch:?}" "${NODE_IP:?run infra/tests/pods/test.sh}"
KUBERNETES_BIN=${PLUMBLINE_TEST_KUBE_APISERVER%/*}

kubectl() { "$PLUMBLINE_TEST_KUBECTL" "$@"; }

start_containerd() {
  local plugin
  plugin=$(tool cni-plugins)
  mkdir "$scratch/cni"
  cat >"$scratch/cni/pods.conf" <<JSON
{ "cniVersion": "1.0.0", "name": "pods", "type": "bridge", "bridge": "pods", "hairpinMode": true,
  "ipam": { "type": "host-local", "subnet": "${NODE_IP%.*}.0/24", "routes": [{ "dst": "0.0.0.0/0" }] } }
JSON
  cat >"$scratch/containerd.toml" <<TOML
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]

[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "$1"
# Lowering an OOM score needs CAP_SYS_RESOURCE.
restrict_oom_score_adj = true
# An AppArmor profile would be loaded for the whole host.
disable_apparmor = true
cni = { bin_dir = "${plugin%/*}", conf_dir = "$scratch/cni" }
TOML
  start containerd containerd --config "$scratch/containerd.toml"
  wait_for 60 containerd test -S /run/containerd/containerd.sock
}

start_kubelet() {
  cat >"$scratch/kubelet.yaml" <<YAML
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
# Pods cannot reach this address, so the API server needs no client certificate.
address: 127.0.0.1
authentication: { anonymous: { enabled: true } }
authorization: { mode: AlwaysAllow }
clusterDNS: [$NODE_IP]
clusterDomain: cluster.local
resolvConf: ""
protectKernelDefaults: true
oomScoreAdj: 0
maxOpenFiles: $(ulimit -Hn)
failSwapOn: false
volumePluginDir: /var/lib/kubelet/volume-plugins
# The default thresholds are percentages of the host's disk.
evictionHard: { nodefs.available: 1Gi }
imageGCHighThresholdPercent: 100
YAML
  start kubelet "$KUBERNETES_BIN/kubelet" --config "$scratch/kubelet.yaml" --kubeconfig "$KUBECONFIG" --node-ip "$NODE_IP"
}

start_service_network() {
  # With 0, kube-proxy leaves the conntrack settings unchanged.
  start kube-proxy "$KUBERNETES_BIN/kube-proxy" --kubeconfig "$KUBECONFIG" --oom-score-adj 0 \
    --conntrack-{max-per-core,tcp-timeout-established,tcp-timeout-close-wait}=0
  cat >"$scratch/Corefile" <<COREFILE
. {
  bind $NODE_IP
  kubernetes cluster.local {
    kubeconfig $KUBECONFIG real
  }
}
COREFILE
  start coredns "$(tool coredns)" -conf "$scratch/Corefile"
}

# `add_volume NAME` offers a directory to claims that have no storage class.
add_volume() {
  mkdir -p "/var/lib/volumes/$1"
  kubectl create --filename - >/dev/null <<YAML
apiVersion: v1
kind: PersistentVolume
metadata: { name: $1 }
spec:
  capacity: { storage: 100Gi }
  accessModes: [ReadWriteOnce]
  local: { path: /var/lib/volumes/$1 }
  nodeAffinity:
    required:
      nodeSelectorTerms: [{ matchExpressions: [{ key: kubernetes.io/hostname, operator: Exists }] }]
YAML
}

save_cluster_logs() {
  kubectl get events --all-namespaces --sort-by .lastTimestamp >"$scratch/events.log"
  kubectl get pods --all-namespaces >"$scratch/pods.log"
  cp -R /var/log/pods "$scratch"
}

# `start_node PAUSE_IMAGE`
start_node() {
  start scheduler "$KUBERNETES_BIN/kube-scheduler" --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0
  start_containerd "$1"
  start_kubelet
  on_exit save_cluster_logs
  wait_for 120 "the node" kubectl wait node/localhost --for condition=Ready
  start_service_network
}

#!/usr/bin/env bash
# Runs a command, by default the tests of local-kubernetes, against a real Kubernetes API server with etcd and the controller
# manager, all on loopback. No container runs: infra/scripts/kubernetes_nodes.py reports the status of pods and claims.
# Usage: kubernetes.sh [--rbac | --on-demand | --node IP] [COMMAND...]
#   --rbac       Also gives pods their service accounts, checks permissions on owner references, and runs every controller.
#   --on-demand  Starts the server only when a test requests it, and leaves KUBECONFIG unchanged.
#   --node IP    Like --rbac, for a command that starts a real node: listens on that address and simulates no status.
# PLUMBLINE_TEST_CLUSTER names a directory with the admin's `kubeconfig`. Creating `requested` there starts the server, and
# either `ready` or `failed` follows.
set -euo pipefail
# shellcheck source=infra/scripts/lib.sh
. "$(dirname "$0")/lib.sh"

START_SECONDS_MAX=240
# No pod runs, so a chart's admission webhook would never respond.
webhooks=MutatingAdmissionWebhook,ValidatingAdmissionWebhook
admission=("--disable-admission-plugins=$webhooks,ServiceAccount")
controllers=deployment,replicaset,statefulset,daemonset,job,garbagecollector,namespace
controllers+=,serviceaccount,clusterrole-aggregation,pvc-protection,pv-protection,ttl-after-finished
mode='' address=127.0.0.1 endpoint_reconciler=none
case ${1:-} in --rbac | --on-demand | --node) mode=$1 && shift ;; esac
if [ "$mode" = --rbac ]; then
  admission=("--disable-admission-plugins=$webhooks" --enable-admission-plugins=OwnerReferencesPermissionEnforcement)
  # There are no volumes to bind claims to.
  controllers='*,-persistentvolume-binder-controller'
elif [ "$mode" = --node ]; then
  admission=(--enable-admission-plugins=OwnerReferencesPermissionEnforcement)
  controllers='*' address=${1:?--node needs an IP address} endpoint_reconciler=lease
  shift
fi

export_tool PLUMBLINE_TEST_KUBE_APISERVER kube-apiserver
export_tool PLUMBLINE_TEST_ETCD etcd
export_tool PLUMBLINE_TEST_KUBECTL kubectl
export_tool PLUMBLINE_TEST_HELM3 helm3
export_tool PLUMBLINE_TEST_HELM4 helm4

# Prints three free ports from below the ephemeral range, so that no running test takes them before the servers listen.
free_ports() {
  python3 - <<'PYTHON'
import itertools, random, socket

def is_free(port):
    with socket.socket() as probe:
        try:
            probe.bind(("127.0.0.1", port))
        except OSError:
            return False
        return True

print(*itertools.islice(filter(is_free, random.sample(range(20000, 32000), 100)), 3))
PYTHON
}

# `start NAME COMMAND...` runs a server in the background. Its log is shown if the cluster does not start.
start() { "${@:2}" >"$cluster/$1.log" 2>&1 & }

# Exits if the script is gone, so that the servers stop even after it was killed.
pause() {
  kill -0 $$ 2>/dev/null || exit
  sleep 0.3 &
  wait $!
}

# `await COMMAND...` repeats a command until it succeeds or the start times out.
await() {
  until "$@" >"$cluster/probe.log" 2>&1; do
    [ "$SECONDS" -lt "$START_SECONDS_MAX" ] || return 1
    pause
  done
}

as_admin() { "$PLUMBLINE_TEST_KUBECTL" --kubeconfig "$cluster/kubeconfig" --cache-dir "$cluster/cache" --request-timeout 5s "$@"; }

# The controller manager fills the role `admin` from `edit` and `view`, so this also shows that it is running.
has_aggregated_roles() { [[ $(as_admin get clusterrole admin --output 'jsonpath={.rules}') == *pods/log* ]]; }

start_cluster() {
  local token store peers port certificate=$cluster/certificates/apiserver.crt
  SECONDS=0
  read -r store peers port < <(free_ports)
  store=http://127.0.0.1:$store peers=http://127.0.0.1:$peers
  token=$(openssl rand -hex 16)
  printf '%s,admin,admin,system:masters\n' "$token" >"$cluster/tokens.csv"
  openssl genrsa -out "$cluster/accounts.key" 2048 2>/dev/null

  start etcd "$PLUMBLINE_TEST_ETCD" --data-dir "$cluster/etcd" --unsafe-no-fsync --listen-client-urls "$store" \
    --advertise-client-urls "$store" --listen-peer-urls "$peers" --initial-advertise-peer-urls "$peers" \
    --initial-cluster "default=$peers"
  # With aggregator routing, the server never dials a Service's cluster IP for an APIService.
  start apiserver "$PLUMBLINE_TEST_KUBE_APISERVER" --etcd-servers="$store" --bind-address="$address" \
    --advertise-address="$address" --secure-port="$port" --cert-dir="${certificate%/*}" \
    --token-auth-file="$cluster/tokens.csv" --authorization-mode=RBAC "${admission[@]}" --allow-privileged \
    --service-cluster-ip-range=10.96.0.0/16 --endpoint-reconciler-type="$endpoint_reconciler" --enable-aggregator-routing \
    --enable-priority-and-fairness=false --service-account-issuer=https://kubernetes.default.svc \
    --service-account-key-file="$cluster/accounts.key" --service-account-signing-key-file="$cluster/accounts.key"

  # The server writes its key after its certificate.
  await test -s "${certificate%.crt}.key" || return
  cat >"$cluster/kubeconfig" <<JSON
{
  "apiVersion": "v1",
  "kind": "Config",
  "clusters": [{ "name": "real", "cluster": {
    "server": "https://$address:$port", "certificate-authority-data": "$(base64 -w0 "$certificate")" } }],
  "users": [{ "name": "real", "user": { "token": "$token" } }],
  "contexts": [{ "name": "real", "context": { "cluster": "real", "user": "real" } }],
  "current-context": "real"
}
JSON
  await as_admin get --raw /readyz || return

  start controllers "${PLUMBLINE_TEST_KUBE_APISERVER%/*}/kube-controller-manager" --kubeconfig="$cluster/kubeconfig" \
    --leader-elect=false --bind-address=127.0.0.1 --secure-port=0 --controllers="$controllers" \
    --kube-api-qps=200 --kube-api-burst=400 --root-ca-file="$certificate"
  [ "$mode" = --node ] ||
    KUBERNETES_TOKEN=$token SSL_CERT_FILE=$certificate start nodes python3 infra/scripts/kubernetes_nodes.py "https://$address:$port"
  await has_aggregated_roles
}

# Nothing is worth saving, and a graceful shutdown of the API server can take a minute.
stop_cluster() {
  trap '' HUP TERM
  jobs -p | xargs -r kill -KILL || true
  wait
  rm -rf "$cluster"
} 2>/dev/null

supervise() {
  trap stop_cluster EXIT
  umask 077
  until [ -e "$cluster/requested" ]; do pause; done
  if start_cluster; then
    touch "$cluster/ready"
  else
    tail -n 20 "$cluster"/*.log >"$cluster/failure" || true
    mv "$cluster/failure" "$cluster/failed"
  fi
  while true; do pause; done
}

cluster=$(mktemp -d)
export PLUMBLINE_TEST_CLUSTER=$cluster
supervise >/dev/null &
supervisor=$!
trap 'kill "$supervisor" 2>/dev/null || true; wait; rm -rf "$cluster"' EXIT

if [ "$mode" != --on-demand ]; then
  touch "$cluster/requested"
  until [ -e "$cluster/ready" ]; do
    [ ! -e "$cluster/failed" ] || die "the API server did not start: $(<"$cluster/failed")"
    kill -0 "$supervisor" 2>/dev/null || die "the API server did not start"
    sleep 0.2
  done
  export KUBECONFIG=$cluster/kubeconfig PLUMBLINE_TEST_KUBECONFIG=$cluster/kubeconfig KUBECACHEDIR=$cluster/cache
fi
if [ $# -gt 0 ]; then
  "$@"
else
  need_cargo
  cargo test -p plumbline-local-kubernetes --test it
fi

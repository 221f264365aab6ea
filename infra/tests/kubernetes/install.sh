#!/usr/bin/env bash
# Installs, upgrades and uses the chart on the API server of `infra/scripts/kubernetes.sh --rbac`. No container runs there:
# run_pod.py starts the real binaries with the settings of their pods.
set -euo pipefail
# shellcheck source=infra/tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=infra/tests/kubernetes/services.sh
. infra/tests/kubernetes/services.sh

: "${PLUMBLINE_TEST_KUBECONFIG:?run infra/tests/kubernetes/test.sh}"
export KUBECONFIG=$PLUMBLINE_TEST_KUBECONFIG KUBECACHEDIR=$scratch/kube-cache
CHART=infra/helm/plumbline
NAMESPACE=plumbline
EXECUTORS=plumbline-executors
RUN_POD=infra/tests/kubernetes/run_pod.py
url=http://127.0.0.1:$(free_port)

kubectl() { "$PLUMBLINE_TEST_KUBECTL" "$@"; }
# `get RESOURCE JSONPATH` reads from the release's namespace.
get() { kubectl --namespace "$NAMESPACE" get "$1" --ignore-not-found --output "jsonpath=$2" "${@:3}"; }
deployed() { get deployment/plumbline '{.metadata.generation} {.spec.template.spec.containers[0].image}'; }

find_hook() {
  hook=$(get pods '{.items[*].metadata.name}' --selector app.kubernetes.io/component=migrate --field-selector status.phase=Pending)
  [ -n "$hook" ]
}

# `release ARGUMENT...` installs or upgrades with $helm and runs the hook's pod. Sets $hook_status and $helm_status.
release() {
  local before pid
  before=$(deployed)
  # The fake nodes leave pods with this annotation pending, so that run_pod.py can run them.
  start helm "$helm" upgrade --install plumbline "$CHART" --namespace "$NAMESPACE" --timeout 5m \
    --values "$CHART/ci/test-values.yaml" --values "$scratch/values.yaml" --set "executor.callbackUrl=$url" \
    --set-string={migrate,executor}'.podAnnotations.plumbline\.test/never-ready=true' "$@"
  pid=$!
  wait_for 120 "the migration pod" find_hook
  hook_status=0 helm_status=0
  equals "the Deployment before the migration" "$(deployed)" "$before"
  "$RUN_POD" "$NAMESPACE" "$hook" "$scratch/pods/$hook" >>"$scratch/migrate.log" 2>&1 || hook_status=$?
  wait "$pid" || helm_status=$?
}

test_release() {
  local before digest
  digest=sha256:$(printf '%064d' 3)
  step "$1: install; the migration runs before the Deployment exists"
  release --wait
  equals "exit codes of the migration and Helm" "$hook_status $helm_status" "0 0"
  kubectl --namespace "$NAMESPACE" wait deployment/plumbline --for 'jsonpath={.status.availableReplicas}=2' --timeout 120s >/dev/null
  before=$(deployed)

  step "$1: a failed migration leaves the Deployment unchanged"
  release --set "server.image.digest=$digest" --set database.name=missing
  equals "exit codes of the migration and Helm" "$hook_status $helm_status" "1 1"
  equals "the Deployment" "$(deployed)" "$before"

  step "$1: upgrade; both old pods stay until a new one is ready"
  release --set "server.image.digest=$digest" --set-string 'server.podAnnotations.plumbline\.test/never-ready=true'
  equals "exit codes of the migration and Helm" "$hook_status $helm_status" "0 0"
  equals "the Deployment" "$(deployed)" "2 registry.example.com/plumbline-server@$digest"
  kubectl --namespace "$NAMESPACE" wait deployment/plumbline --for 'jsonpath={.status.replicas}=3' --timeout 120s >/dev/null
  equals "available replicas" "$(get deployment/plumbline '{.status.availableReplicas}')" 2
}

# The installation that the remaining tests use. Its public URL is the local process, so it has no Ingress.
release_for_local_use() {
  step "Upgrade to the settings of the local processes"
  release --wait --set "publicUrl=$url" --set ingress.enabled=false
  equals "exit codes of the migration and Helm" "$hook_status $helm_status" "0 0"
  kubectl --namespace "$NAMESPACE" rollout status deployment --timeout 120s >/dev/null
  kubectl --namespace "$EXECUTORS" create configmap ca-bundle --from-file "ca.crt=$TEST_CA" >/dev/null
  get configmap/plumbline-executor '{.data.pod-template\.json}' >"$scratch/pod-template.json"
}

# `rights ACCOUNT NAMESPACE` prints what a service account may do there, except what every authenticated user may.
rights() {
  kubectl create --as "system:serviceaccount:$1" --output json --validate=false --filename - <<<"{
    \"apiVersion\": \"authorization.k8s.io/v1\", \"kind\": \"SelfSubjectRulesReview\", \"spec\": {\"namespace\": \"$2\"}}" |
    jq -r '[.status.resourceRules[] | "\(.resources[]):\(.verbs[])" | select(startswith("selfsubject") | not)] | sort | join(" ")'
}

# `create_executor_pod FILTER` creates the pod `probe` from the template, changed by a jq filter.
create_executor_pod() {
  jq "{apiVersion: \"v1\", kind: \"Pod\"} + . | .metadata.name = \"probe\" | del(.metadata.annotations) | $1" "$scratch/pod-template.json" |
    kubectl --namespace "$EXECUTORS" create --filename - --output json
}

test_isolation() {
  step "Only the launcher has rights, and only in the executors' namespace"
  equals "the server's rights" "$(rights "$NAMESPACE:plumbline" "$EXECUTORS")" "events:list jobs:create jobs:get jobs:patch pods:list secrets:create"
  equals "the server's rights in its namespace" "$(rights "$NAMESPACE:plumbline" "$NAMESPACE")" ""
  equals "an executor's rights" "$(rights "$EXECUTORS:plumbline-executor" "$EXECUTORS")" ""

  step "An executor pod cannot use the node's network, gets no token and cannot be evicted"
  fails "violates PodSecurity" create_executor_pod '.spec.hostNetwork = true'
  equals "an executor's volumes" "$(create_executor_pod . | jq -r '[.spec.volumes[].name] | join(" ")')" "work executor-tmp ca-bundle"
  kubectl --namespace "$EXECUTORS" wait pdb/plumbline-executor --for 'jsonpath={.status.currentHealthy}=1' --timeout 120s >/dev/null
  fails "disruption budget" kubectl create --raw "/api/v1/namespaces/$EXECUTORS/pods/probe/eviction" --filename - \
    <<<'{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "probe"}}'
  kubectl --namespace "$EXECUTORS" delete pod probe >/dev/null
}

test_launcher() {
  local credentials=$scratch/secrets/launcher
  step "The Job launcher passes its conformance suite with the chart's service account and pod template"
  mkdir "$credentials"
  kubectl --namespace "$NAMESPACE" create token plumbline --duration 2h >"$credentials/token"
  get configmap/kube-root-ca.crt '{.data.ca\.crt}' >"$credentials/ca.crt"
  env "${api_server[@]}" PLUMBLINE_KUBERNETES_CREDENTIALS_DIR="$credentials" PLUMBLINE_KUBERNETES_NAMESPACE="$EXECUTORS" \
    PLUMBLINE_KUBERNETES_POD_TEMPLATE="$scratch/pod-template.json" \
    cargo nextest run --locked --no-default-features --test emulator --ignore-default-filter --no-tests fail --filterset 'test(/^deploy::kubernetes/)'
  kubectl --namespace "$EXECUTORS" delete jobs --all --cascade=foreground >/dev/null
}

# One at a time in one directory, because an apply needs the path that its plan had.
run_executors() {
  local pod
  local -A seen
  kubectl --namespace "$EXECUTORS" get pods --watch --field-selector status.phase=Pending --output name | while read -r pod; do
    [ -z "${seen[$pod]:-}" ] || continue
    seen[$pod]=1
    "$RUN_POD" --missing-images "$scratch/missing-images" "$EXECUTORS" "${pod#pod/}" "$scratch/pods/executor" </dev/null ||
      say "$pod exited with $?"
  done
}

test_server() {
  local pod probe path secrets
  step "The server starts with the settings of its pod, without the owner's login"
  pod=$(get pods '{.items[0].metadata.name}' --selector app.kubernetes.io/component=server)
  # The AWS SDK must not look for credentials on the machine that runs the test.
  start server "$RUN_POD" "$NAMESPACE" "$pod" "$scratch/pods/$pod" "PLUMBLINE_LISTEN=${url#http://}" "${api_server[@]}" \
    AWS_EC2_METADATA_DISABLED=true
  server_pid=$!
  for probe in startup liveness readiness; do
    path=$(get "pod/$pod" "{.spec.containers[0].${probe}Probe.httpGet.path}")
    wait_for 120 "the $probe probe" curl -fsS "$url$path"
  done
  secrets=$(get "pod/$pod" '{..secretName} {..secret.name} {..secretKeyRef.name} {..secretRef.name}')
  equals "the server's Secrets" "$(xargs <<<"$secrets")" "plumbline-server postgres-ca"

  step "The smoke test passes, with executors started from their Jobs"
  start executors run_executors
  mkdir -m 700 "$scratch/smoke"
  SMOKE_KEEP=$scratch/smoke infra/tests/smoke.sh "$url" admin@example.com <"$scratch/secrets/migrate/PLUMBLINE_ADMIN_PASSWORD"
  kubectl --namespace "$EXECUTORS" wait jobs --all --for condition=Complete --timeout 120s >/dev/null
}

# An executor that lacks a capability still works, but without isolation.
test_capabilities() {
  local run log
  step "With the capabilities of its pod, an executor runs Terraform as a separate user"
  export PLUMB_SERVER=$url PLUMB_CONFIG_DIR=$scratch/smoke/config PLUMB_BUSINESS_UNIT=default
  run=$(plumb run list --workspace "$(<"$scratch/smoke/workspace")" --json | jq -er 'first(.items[] | select(.status == "applied")).id')
  log=$(plumb run logs "$run" --no-color 2>&1)
  [[ $log == *"Using terraform"* && $log != *"Isolation is off"* ]] || die "the run was not isolated: $log"
}

test_watchdog() {
  local pod port
  step "The watchdog starts with the settings of its pod, without the root key, and reports a stopped server"
  pod=$(get pods '{.items[0].metadata.name}' --selector app.kubernetes.io/component=watchdog)
  port=$(free_port)
  start slack python3 infra/tests/webhook_receiver.py "$port"
  start watchdog "$RUN_POD" "$NAMESPACE" "$pod" "$scratch/pods/$pod" PLUMBLINE_LISTEN=127.0.0.1:0 \
    "PLUMBLINE_WATCHDOG_SLACK_WEBHOOK_URL=http://127.0.0.1:$port" PLUMBLINE_WATCHDOG_{DOWN_MINUTES=0,INTERVAL_SECONDS=1}
  stop_process "$server_pid"
  wait_for 60 "the outage message" grep -q "The Plumbline API is down" "$scratch/slack.log"
  equals "the watchdog's secrets" "$(ls "$scratch/pods/$pod/etc/plumbline/secrets")" PLUMBLINE_ROLES_PASSWORD
}

# `let_launcher_list RESOURCES` sets, as a JSON list, the core resources that the server's role may list.
let_launcher_list() {
  kubectl --namespace "$EXECUTORS" get role plumbline-launcher --output json |
    jq --argjson resources "$1" '(.rules[] | select(.resources | index("pods")) | .resources) = $resources' |
    kubectl replace --filename - >/dev/null
}

test_wrong_executor_image() {
  step "A run whose image cannot be pulled names the permission that the role lacks, and then fails with the cause"
  export PLUMB_SERVER=$url PLUMB_CONFIG_DIR=$scratch/smoke/config PLUMB_BUSINESS_UNIT=default
  jq -r '.spec.containers[0].image' "$scratch/pod-template.json" >"$scratch/missing-images"
  let_launcher_list '["pods"]'
  start_plan "$(<"$scratch/smoke/workspace")"
  expect_of_plan .waiting.reason "allow the server's role to list events"
  let_launcher_list '["pods", "events"]'
  expect_startup_failure ": not found"
  grep -q 'an executor cannot start' "$scratch/server.log" || die "the server did not log the failure"
}

use_postgres
use_tool terraform conftest checkov cargo-nextest
# In a pod, the CA bundle is mounted over the system's, which Git reads. Here, Git has to be told where it is.
mkdir -m 755 "$scratch/bin" "$scratch/pods"
# shellcheck disable=SC2016
printf '#!/bin/sh\n[ -z "$SSL_CERT_FILE" ] || export GIT_SSL_CAINFO="$SSL_CERT_FILE"\nexec %q "$@"\n' "$(command -v git)" >"$scratch/bin/git"
chmod 755 "$scratch/bin/git"
PATH=$scratch/bin:$BIN:$PATH
address=$(kubectl config view --output 'jsonpath={.clusters[0].cluster.server}')
api_server=(KUBERNETES_SERVICE_HOST=127.0.0.1 "KUBERNETES_SERVICE_PORT=${address##*:}")

provide_prerequisites "$NAMESPACE" >/dev/null
helm=$PLUMBLINE_TEST_HELM3
test_release "Helm 3"
"$helm" uninstall plumbline --namespace "$NAMESPACE" --wait >/dev/null
helm=$PLUMBLINE_TEST_HELM4
test_release "Helm 4"
release_for_local_use
test_isolation
test_launcher
test_server
if [ "$(id -u)" -eq 0 ]; then test_capabilities; else skip "the executor's capabilities: the test is not running as root"; fi
test_wrong_executor_image
test_watchdog
step "The Kubernetes test passed"

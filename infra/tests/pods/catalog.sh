# shellcheck shell=bash
# The lifecycle of the example PostgreSQL service, for scenario.sh.
: "${scratch:?}"
EXAMPLE=docs/examples/services/postgres
# The name of the business unit and of its namespace.
TEAM=shop
INSTANCES=(orders-db stock-db)
OPERATION_SECONDS=1200

plumb() { timeout --foreground "$OPERATION_SECONDS" "$BIN/plumb" "$@" 2>>"$scratch/plumb.log"; }
as_admin() { PLUMB_CONFIG_DIR=$scratch/admin/config PLUMB_BUSINESS_UNIT=default plumb "$@"; }
as_operator() { PLUMB_CONFIG_DIR=$scratch/operator PLUMB_BUSINESS_UNIT=$TEAM plumb "$@"; }
logged() { "$@" >>"$scratch/plumb.log"; }
instance() { as_operator instance status "$1" --json | jq -r "$2"; }
fleet_has() { as_admin fleet status --json | jq -en "input.services[0] | ., ($1)"; }
await_rollout() { wait_for "$OPERATION_SECONDS" "the rollout" fleet_has '.in_flight == 0 and (.behind == 0 or .rollout.state == "halted")'; }
expect_fleet() { logged fleet_has "$1" || die "expected $1 of the fleet"; }

# `server_pod INSTANCE JSONPATH`
server_pod() { kubectl --namespace "$(instance "$1" .namespace)" get pod "$(instance "$1" .release_name)-0" --output "jsonpath=$2"; }
pod_ids() { for name in "${INSTANCES[@]}"; do server_pod "$name" '{.metadata.uid}{"\n"}'; done; }

# `sql SECRET STATEMENTS` prints the result from a pod in the team's namespace that has only the delivered Secret.
sql() {
  local pod team=(kubectl --namespace "$TEAM")
  pod=$("${team[@]}" create --output name --filename - <<YAML
apiVersion: v1
kind: Pod
metadata: { generateName: client- }
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  containers:
    - name: psql
      image: ${registry:?}/postgres:test
      envFrom: [{ secretRef: { name: $1 } }]
      command:
        - sh
        - -ec
        - |
          [ "\$url" = "postgresql://\$username:\$password@\$endpoint/\$database" ] || echo "The outputs disagree."
          until pg_isready --quiet --dbname "postgresql://\$endpoint"; do sleep 1; done
          PGPASSWORD=\$password psql -qAt "postgresql://\$username@\$endpoint/\$database" --command "$2"
YAML
  )
  "${team[@]}" wait "$pod" --for 'jsonpath={.status.containerStatuses[0].state.terminated.reason}' --timeout 5m >/dev/null
  "${team[@]}" logs "$pod"
}

# `expect_rows IMAGE` checks that every instance runs the image and has its row.
expect_rows() {
  for name in "${INSTANCES[@]}"; do
    equals "the row of $name" "$(sql "$name" 'TABLE notes')" "$name"
    equals "the image of $name" "$(server_pod "$name" '{.spec.containers[0].image}')" "$registry/$1:test"
  done
}

# `apply_catalog IMAGE [HELM_TIMEOUT] [SETTING]`
apply_catalog() {
  sed -e "s|repo: .*|repo: ${SMOKE_CLONE_URL%/*}/mirror/charts|" -e "s|image: .*|image: $registry/$1:test|" \
    -e "s|timeout: .*|timeout: ${2:-5m}|" -e "s|^    sizes:|    ${3:-}\n&|" "$EXAMPLE/catalog.yaml" >"$scratch/catalog.yaml"
  logged as_admin catalog apply "$scratch/catalog.yaml" --yes
}

publish_service() {
  step "Publish the PostgreSQL service"
  logged helm package "$EXAMPLE" --destination "$scratch/git/mirror/charts"
  helm repo index "$scratch/git/mirror/charts"
  logged as_admin cluster create --name main --kubeconfig "$KUBECONFIG"
  equals "the scan mode" "$(as_admin integration show checkov --json | jq -r .mode)" enforce
  apply_catalog postgres
}

create_team() {
  local email=operator@example.com password=$scratch/secrets/operator
  generate "$password"{-temporary,}
  as_admin business-unit create "$TEAM"
  as_admin user create "$email" --member "$TEAM=operator" --password-stdin <"$password-temporary"
  as_operator login --email "$email" --password-stdin <"$password-temporary"
  cat "$password"{-temporary,} | as_operator password --password-stdin
  as_operator login --email "$email" --password-stdin <"$password"
  kubectl create namespace "$TEAM"
  as_admin catalog namespace assign "$TEAM" --cluster main --to "$TEAM"
}

test_order() {
  step "An operator of another business unit orders two databases, and writes to them with the delivered Secrets"
  for name in "${INSTANCES[@]}"; do
    add_volume "volume-$name"
    logged as_operator instance order postgres --name "$name" --size small --deliver-to "$TEAM/$name" --protect --wait
    equals "the output of psql" "$(sql "$name" "CREATE TABLE notes AS SELECT '$name' AS note")" ""
  done
}

test_resize() {
  step "A resize keeps the rows"
  logged as_operator instance resize orders-db large --wait
  equals "the memory limit" "$(server_pod orders-db '{.status.containerStatuses[0].resources.limits.memory}')" 2Gi
  expect_rows postgres
}

test_upgrade() {
  step "A fleet upgrade keeps the rows"
  apply_catalog postgres-next
  await_rollout
  expect_fleet '.behind == 0 and .instances.ready == 2'
  expect_rows postgres-next
}

test_halt() {
  step "A crashing image halts the rollout at the first instance, which returns to its previous image"
  pod_ids >"$scratch/pod-ids"
  apply_catalog postgres-crashing 20s
  await_rollout
  expect_fleet '.rollout.state == "halted"'
  [[ $(kubectl get events --all-namespaces --field-selector reason=BackOff) == *"failed container postgres"* ]] || die "no server crashed"
  expect_rows postgres-next
  equals "untouched pods" "$(pod_ids | grep -cFf "$scratch/pod-ids")" 1
}

test_rollback() {
  step "Restore the catalog, resume the rollout and read the rows"
  apply_catalog postgres-next
  logged as_admin fleet resume postgres
  await_rollout
  expect_fleet '.rollout.state == "rolling" and .behind == 0'
  expect_rows postgres-next
  for name in "${INSTANCES[@]}"; do wait_for 180 "$name to be healthy" is_healthy "$name"; done
}

test_late_casualty() {
  local first
  step "An instance that goes down after its health check halts the rollout"
  apply_catalog postgres 5m 'wait_between_upgrades: 1h'
  wait_for "$OPERATION_SECONDS" "the first upgrade" has_upgraded_one
  first=$(upgraded_instances)
  # A pod's image can be replaced without an edit of its StatefulSet.
  logged kubectl --namespace "$(instance "$first" .namespace)" set image "pod/$(instance "$first" .release_name)-0" "*=$registry/postgres-crashing:test"
  wait_for "$OPERATION_SECONDS" "the halt" fleet_has '.rollout.state == "halted"'
  # The first runs an image that is not in the catalog, and the second was not upgraded.
  expect_fleet '.down == 1 and .behind == 2'
  logged kubectl --namespace "$(instance "$first" .namespace)" delete pod "$(instance "$first" .release_name)-0"
}

upgraded_instances() { as_operator instance list --json | jq -r '.items[] | select((.is_behind or .is_upgrading) | not).name'; }
has_upgraded_one() { [ -n "$(upgraded_instances)" ]; }
is_healthy() { [ "$(instance "$1" .health)" = healthy ]; }

expect_no_logged_password() {
  for name in "${INSTANCES[@]}"; do
    as_operator instance outputs "$name" password >"$scratch/secrets/$name"
    if grep -rlFf "$scratch/secrets/$name" /var/log/pods "$scratch"/*.log; then die "these logs contain the password of $name"; fi
  done
}

test_deletion() {
  local namespace
  step "A protected instance cannot be deleted; a deleted instance's volume is retained"
  namespace=$(instance stock-db .namespace)
  if logged as_operator instance delete stock-db --yes; then die "a protected instance was deleted"; fi
  logged as_operator instance update stock-db --unprotect
  logged as_operator instance delete stock-db --yes --wait
  equals "the claim" "$(kubectl --namespace "$namespace" get pvc --output 'jsonpath={..phase}{..deletionTimestamp}')" Bound
}

save_instance_events() { for name in "${INSTANCES[@]}"; do as_operator instance status "$name" >"$scratch/$name.log"; done; }

test_catalog() {
  local name
  publish_service
  logged create_team
  on_exit save_instance_events
  test_order
  # A replaced pod loses its log.
  expect_no_logged_password
  test_resize
  test_upgrade
  test_halt
  test_rollback
  expect_no_logged_password
  test_late_casualty
  test_deletion
}

#!/usr/bin/env bash
# Runs compose.yaml on a real Docker engine: smoke test, programs, redeployment, TLS, Forgejo's wiring, backup and restore,
# an agent, upgrades from releases, and the watchdog.
# The engine must be on this machine, because the test uses bind mounts and published ports.
set -euo pipefail
# shellcheck source=infra/tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=infra/tests/docker.sh
. infra/tests/docker.sh

HERE=infra/tests/compose
EMAIL=admin@example.com
CLONE_URL=https://git/smoke.git
RUN_SECONDS=600
# A copy of the Compose files, so that the test never reads the checkout's .env or writes to its backups.
checkout=$scratch/checkout
project=plumbline-test-$$
prefix=10.$((214 + RANDOM % 30))
# shellcheck source=infra/tests/pool.sh
. infra/tests/pool.sh
# shellcheck source=infra/tests/compose/agent.sh
. infra/tests/compose/agent.sh
# shellcheck source=infra/tests/compose/programs.sh
. infra/tests/compose/programs.sh

step() { printf '[%4d s] compose: %s\n' "$SECONDS" "$*"; }
compose() { docker compose --project-directory "$checkout" --project-name "$project" "$@"; }
quietly() { "$@" </dev/null >>"$scratch/commands.log" 2>&1 || die "failed: $*"; }
up() { quietly compose up --detach --wait --wait-timeout "$RUN_SECONDS" --no-build --pull never "$@"; }
job() { compose --progress quiet run --rm --no-TTY "$@" </dev/null; }
inside() { compose exec --no-TTY "$@" </dev/null; }
plumb() { timeout --foreground "$RUN_SECONDS" "$BIN/plumb" "$@"; }
configure() { printf '%s\n' "$@" >>"$checkout/.env"; }
equal() { [ "$2" = "$3" ] || die "$1: expected $2, got $3"; }
run_is() { [ "$(plumb run show "$1" --json | jq -r .status)" = "$2" ]; }
health_is() { [ "$(compose ps --format '{{.Health}}' "$1")" = "$2" ]; }
executors() { docker ps --quiet --filter "label=io.plumbline.executor=${project}_executors" "$@"; }

# `refuses MESSAGE COMMAND...`
refuses() {
  local output
  if output=$("${@:2}" 2>&1); then die "did not fail: ${*:2}"; fi
  [[ $output == *"$1"* ]] || die "expected \"$1\" from ${*:2}, got: $output"
}

remove_installation() {
  executors --all | xargs --no-run-if-empty docker rm --force --volumes
  compose --profile '*' down --volumes --timeout 5
}

clean_up() {
  compose --profile '*' logs --no-color >"$scratch/services.log" 2>&1
  executors --all | xargs --no-run-if-empty -n 1 docker logs >"$scratch/executors.log" 2>&1
  remove_installation >/dev/null 2>&1
}

build_images() {
  local context=$DOCKER_CACHE/stand-ins name
  step "Build the images"
  build_test_images executor server outbound
  for name in minio caddy gitea etcd kube-apiserver; do copy_tool "$name" "$context/$name"; done
  cp -p "$HERE"/{*-entrypoint.sh,*.py} infra/tests/{git_server,webhook_receiver}.py "$context"
  for name in postgres minio-binary caddy git forgejo eks; do
    build_image "plumbline-$name:test" --file "$HERE/Dockerfile" --target "$name" "$context"
  done
  build_image plumbline-minio:test --file infra/images/Dockerfile --target minio \
    --build-arg BASE_IMAGE=plumbline-base:test --build-arg MINIO_BINARY_IMAGE=plumbline-minio-binary:test .
}

check_outbound_image() {
  local lambda=(docker run --rm --network none --read-only --tmpfs /tmp --user 993:990 --env HOME=/tmp)
  step "The outbound image works under a uid without a passwd entry"
  quietly "${lambda[@]}" --entrypoint sh plumbline-outbound:test \
    -ec 'ssh -G example.com && git --version && conftest --version && openssl x509 -in /var/task/rds-ca.pem'
  refuses "is not set" "${lambda[@]}" plumbline-outbound:test
}

check_executor_image() {
  step "The executor image has the programs that runs use"
  quietly docker run --rm --network none --read-only --entrypoint bash plumbline-executor:test \
    -ec 'type terraform terragrunt conftest checkov git git-lfs ssh perl /opt/tools/{kubectl,*/helm}; python3 -c "import ensurepip, venv"
      tofu version; ls /usr/share/licenses/{plumbline,terraform,tofu,terragrunt,conftest,kubectl,helm-*}/LICENSE
      find /opt/checkov -path "*/checkov-*.dist-info/*" -name LICENSE | grep .'
}

copy_compose_files() {
  cp compose.yaml "$HERE/compose.override.yaml" "$checkout"
  find infra/compose -maxdepth 1 -type f -exec cp -t "$checkout/infra/compose" {} +
}

built_images() { compose "$@" config --format json | jq -r '[.services[] | select(.build).image] | sort | join(" ")'; }

check_builds() {
  step "Compose builds neither MinIO nor an image that the user named"
  equal "built images" "plumbline-executor:test plumbline-server:test" "$(built_images)"
  equal "built images, if all are named" "" \
    "$(PLUMBLINE_SERVER_IMAGE=a PLUMBLINE_EXECUTOR_IMAGE=b MINIO_IMAGE=c built_images --profile '*')"
}

# With the repository's own Compose file and build context. The stages that need a registry or a vendor's site are replaced.
check_compose_build() {
  local pair plugin=$DOCKER_CONFIG/cli-plugins/docker-buildx
  step "docker compose build produces the images that the services use"
  # The pinned Buildx is newer than the 0.17 that Compose requires, but its package does not state a version.
  mv "$plugin" "$scratch/buildx"
  install /dev/stdin "$plugin" <<SH
#!/bin/sh
[ "\$1" = docker-cli-plugin-metadata ] || exec "$scratch/buildx" "\$@"
"$scratch/buildx" "\$@" | sed s/0.0.0+unknown/0.17.0/
SH
  say 'services: {setup: {build: {network: host}}, server: {build: {network: host}}}' >"$scratch/host-network.yaml"
  for pair in setup:executor server:server; do
    PLUMBLINE_TAG=built quietly docker compose --env-file /dev/null --file compose.yaml --file "$scratch/host-network.yaml" build \
      --build-arg={BASE_IMAGE=plumbline-base,TOOLS_IMAGE=plumbline-tools}:test ${PIP_INDEX_URL:+--build-arg=PIP_INDEX_URL} \
      --build-arg "BINARIES_IMAGE=plumbline-${pair#*:}-binaries:test" "${pair%:*}"
  done
  quietly docker run --rm --network none plumbline-server:built --version
  quietly docker run --rm --network none --entrypoint terraform plumbline-executor:built version
}

create_checkout() {
  mkdir -p "$checkout"/{infra/compose/ca-certificates,git,backups}
  copy_compose_files
  git init -q --bare "$checkout/git/smoke.git"
  write_tool_mirror "$checkout/git/mirror"
  # Not the test CA, which the images already trust: only the CA directory makes this host trusted.
  local TEST_CA=$scratch/private-ca.crt
  new_certificate "${TEST_CA%.crt}" -subj "/CN=Private CA" -days 7 -addext keyUsage=critical,keyCertSign
  issue_certificate tls DNS:git
  mv "$scratch"/tls.{crt,key} "$checkout/git"
  cp "$TEST_CA" "$checkout/infra/compose/ca-certificates"

  http_port=$(free_port)
  forgejo_port=$(free_port)
  configure PLUMBLINE_TAG=test POSTGRES_IMAGE=plumbline-postgres:test \
    {CADDY_IMAGE=plumbline-caddy,FORGEJO_IMAGE=plumbline-forgejo}:test "PLUMBLINE_DOCKER_SOCKET=${DOCKER_HOST#unix://}" \
    "PLUMBLINE_HTTP_PORT=$http_port" "FORGEJO_PORT=$forgejo_port" "PLUMBLINE_SUBNET_PREFIX=$prefix" \
    "PLUMBLINE_PRIVATE_NETWORKS=$prefix.4.3" PLUMBLINE_BACKUP_KEEP=2
  configure "PLUMBLINE_EXECUTOR_ENV_PLUMBLINE_TOOL_MIRROR=${CLONE_URL%/*}/mirror"
  on_exit clean_up
}

admin_password() { inside backup cat /secrets/admin-password; }

sign_in() {
  admin_password | plumb login --email "$EMAIL" --password-stdin >>"$scratch/commands.log" 2>&1 || die "cannot sign in"
}

first_start() {
  step "Start the installation and run the smoke test"
  up
  export PLUMB_SERVER=http://localhost:$http_port PLUMB_CONFIG_DIR=$scratch/smoke/config
  mkdir "$scratch/smoke"
  quietly compose cp server:/usr/local/bin/plumb "$scratch/plumb"
  admin_password | PLUMB=$scratch/plumb SMOKE_KEEP=$scratch/smoke SMOKE_PUSH_URL=$checkout/git/smoke.git \
    SMOKE_CLONE_URL=$CLONE_URL infra/tests/smoke.sh "$PLUMB_SERVER" "$EMAIL"
  workspace=$(<"$scratch/smoke/workspace")
}

check_separation() {
  local connect=(docker run --rm --network "${project}_executors" plumbline-base:test timeout 5 bash -c) service address
  step "Executors reach only the server, and the server has no owner password and no Docker socket"
  quietly "${connect[@]}" ': </dev/tcp/server/8080'
  for service in postgres/5432 watchdog/8080; do
    address=$(inside server getent hosts "${service%/*}")
    refuses "" "${connect[@]}" ": </dev/tcp/${address%% *}/${service#*/}"
  done
  equal "the server's secrets" "CREDENTIAL_ENCRYPTION_KEY PLUMBLINE_ROLES_PASSWORD" "$(inside server ls -A /run/secrets | xargs)"
  equal "the watchdog's secrets" PLUMBLINE_ROLES_PASSWORD "$(inside watchdog ls -A /run/secrets)"
  quietly inside server test ! -e /var/run/docker.sock
  equal "published addresses" 127.0.0.1 \
    "$(compose --profile '*' config --format json | jq -r '[.services[].ports[]?.host_ip] | unique | join(" ")')"
}

executor_is_waiting() { docker exec "$(executors)" test -e /dev/shm/waiting; }

redeploy_during_apply() {
  local work=$scratch/slow executor before
  step "An apply survives the replacement of the server and the launcher"
  mkdir -p "$work/slow"
  cat >"$work/slow/main.tf" <<'HCL'
resource "terraform_data" "slow" {
  provisioner "local-exec" {
    command = "touch /dev/shm/waiting; until [ -e /dev/shm/continue ]; do sleep 1; done"
  }
}
HCL
  import_branch slow
  await_plan slow
  quietly plumb approve "$planned_run" --yes --no-wait
  wait_for "$RUN_SECONDS" "the provisioner" executor_is_waiting
  executor=$(executors)

  before=$(compose ps --quiet server launcher)
  up --force-recreate --no-deps server launcher
  if compose ps --quiet server launcher | grep -qF "$before"; then die "a container was not replaced"; fi
  docker exec "$executor" touch /dev/shm/continue
  wait_for "$RUN_SECONDS" "the apply" run_is "$planned_run" applied
  equal "the applied resource" slow "$(plumb state pull --quiet slow | jq -r '.resources[].name')"
}

fail_migration() {
  local before
  step "A failed migration leaves the server running"
  before=$(compose ps --quiet server)
  refuses "no_such_database" job --env PGDATABASE=no_such_database migrate
  equal "the server's container" "$before" "$(compose ps --quiet server)"
  quietly plumb workspace show "$workspace"
}

use_wrong_executor_image() {
  step "A missing executor image, and an image that is no executor, fail a run within three minutes"
  PLUMBLINE_EXECUTOR_IMAGE=plumbline-missing:test up --no-deps launcher
  start_plan "$workspace"
  expect_startup_failure "does not have the image plumbline-missing:test"
  PLUMBLINE_EXECUTOR_IMAGE=plumbline-server:test up --no-deps launcher
  start_plan "$workspace"
  expect_startup_failure "the container exited (exit code"
  up --no-deps launcher
}

check_forgejo() {
  local url=https://forgejo.internal:$forgejo_port password
  step "The server and executors clone from the forgejo profile's service (Gitea stands in)"
  up forgejo
  quietly compose cp forgejo:/run/secrets/ca.crt "$scratch/forgejo.crt"
  password=$(inside forgejo sed -n "s/.*password is '\(.*\)'/\1/p" /var/lib/gitea/initial-admin.txt)
  forgejo_post() {
    quietly curl -fsS --cacert "$scratch/forgejo.crt" --config <(say "user = \"forgejo-admin:$password\"") \
      --json "$2" "https://localhost:$forgejo_port/api/v1/$1"
  }
  forgejo_post user/repos '{"name": "infra", "auto_init": true}'
  forgejo_post repos/forgejo-admin/infra/contents/forge/main.tf \
    "{\"content\": \"$(base64 -w 0 <<<'resource "terraform_data" "a" {}')\"}"
  quietly plumb workspace import "$url/forgejo-admin/infra.git"
  quietly plumb run plan forge
  # The second start must find the existing admin.
  up --force-recreate --no-deps forgejo
  quietly compose rm --stop --force forgejo
}

trust_caddy() {
  wait_for 60 "Caddy's CA" compose cp caddy:/data/caddy/pki/authorities/local/root.crt "$scratch/caddy.crt"
  export SSL_CERT_FILE=$scratch/caddy.crt
  wait_for 60 "HTTPS" curl -fsS --cacert "$SSL_CERT_FILE" "$PLUMB_SERVER/api/v1/health/ready"
}

serve_two_replicas() {
  local port replica request
  step "Two replicas behind the tls profile serve a run, and each serves alone"
  port=$(free_port)
  PLUMB_SERVER=https://localhost:$port
  configure COMPOSE_PROFILES=tls PLUMBLINE_REPLICAS=2 PLUMBLINE_HTTP_PORT=0 "PLUMBLINE_HTTPS_PORT=$port" \
    "PLUMBLINE_PUBLIC_URL=$PLUMB_SERVER"
  up
  trust_caddy
  sign_in
  equal "replicas" 2 "$(compose ps --quiet server | wc -l)"
  quietly plumb run plan "$workspace"
  for replica in $(compose ps --quiet server); do
    quietly docker stop "$replica"
    quietly plumb workspace show "$workspace"
    up --no-deps server
  done

  step "The proxy holds a request while no replica is running"
  quietly compose stop server
  curl -fsS --cacert "$SSL_CERT_FILE" --output /dev/null "$PLUMB_SERVER/api/v1/health/live" &
  request=$!
  up --no-deps server
  wait "$request" || die "the request failed"
}

check_backups() {
  local backups=$checkout/backups other=20000101T000000Z-00000000 newest
  step "A failed scheduled backup is unhealthy and leaves nothing; retention keeps the newest"
  inside backup sh -ec 'touch -d "2 days ago" /backups/*Z-*'
  equal "scheduled backups" 1 "$(find "$backups" -mindepth 1 -maxdepth 1 | wc -l)"
  quietly compose stop postgres
  quietly compose restart --no-deps backup
  wait_for 120 "an unhealthy backup service" health_is backup unhealthy
  equal "entries after the failure" 1 "$(find "$backups" -mindepth 1 -maxdepth 1 | wc -l)"
  up --no-deps postgres
  wait_for 180 "a successful retry" health_is backup healthy

  mkdir "$backups/$other"
  newest=$(job --no-deps backup now)
  equal "backups, including another installation's" 3 "$(find "$backups" -mindepth 1 -maxdepth 1 | wc -l)"
  [[ -d $backups/$other && -d $backups/$newest ]] || die "retention deleted the wrong backup"
}

check_logs() {
  step "No secret is in a log or in a container's configuration"
  inside backup sh -ec 'cd /secrets; awk 1 root-key runner-token forgejo-secret-key *-password' >"$scratch/secrets"
  compose logs >"$scratch/visible"
  compose ps --all --quiet | xargs docker inspect >>"$scratch/visible"
  if grep -qFf "$scratch/secrets" "$scratch/visible"; then die "$scratch/visible contains a secret"; fi
}

state_digests() {
  local name
  for name in "$workspace" slow; do plumb state pull --quiet "$name" | sha256sum || die "cannot pull $name"; done
}

restore_backup() {
  local digests run backup
  digests=$(state_digests)
  # Queued at the time of the backup, to show that the restore starts no executor.
  quietly plumb admin pause --reason "queue a run"
  run=$(plumb run plan "$workspace" --no-wait --json | jq -er .id)
  quietly compose stop server
  quietly inside postgres psql -U postgres plumbline -c 'UPDATE launch_budget SET paused_at = NULL'
  backup=$(job --no-deps backup now)

  step "A restore refuses existing data, and setup refuses data without secrets"
  refuses "must be empty" job restore "$backup"
  quietly compose down
  quietly docker volume rm "${project}_secrets"
  refuses "the secrets volume has no" job setup
  quietly job --entrypoint tar restore -C /secrets -xf "/backups/$backup/secrets.tar"
  quietly job setup

  step "Delete the volumes and restore"
  quietly remove_installation
  equal "remaining volumes" "" "$(docker volume ls --quiet --filter "label=com.docker.compose.project=$project")"
  mkdir "$checkout/backups/damaged"
  cp "$checkout/backups/$backup"/* "$checkout/backups/damaged"
  truncate --size -1 "$checkout/backups/damaged/blobs.tar.gz"
  refuses "is damaged" job restore damaged
  quietly job restore "$backup"
  up
  trust_caddy
  sign_in
  equal "paused by, running and queued executors" "restore 0 1" \
    "$(plumb admin status --json | jq -r '"\(.paused.by) \(.executors_running) \(.executors_queued)"')"
  quietly plumb admin after-restore --yes
  sign_in
  quietly plumb admin resume

  step "The states are byte-equal, the secret variable decrypts and the audit log verifies"
  equal "state digests" "$digests" "$(state_digests)"
  wait_for "$RUN_SECONDS" "the plan that needs the secret variable" run_is "$run" planned
  quietly plumb audit verify
  [ "$(inside backup cat /secrets/installation-id)" != "${backup##*-}" ] || die "the copy would expire the original's backups"
}

restore_database_only() {
  local backup key
  step "After a restore of only the database, a newer state is found and can be recovered"
  backup=$(job --no-deps backup now)
  quietly plumb var set label newer --workspace "$workspace"
  await_plan "$workspace"
  quietly plumb approve "$planned_run" --yes
  plumb state pull --quiet "$workspace" >"$scratch/newer.tfstate"
  quietly compose down
  quietly docker volume rm "${project}_postgres"
  quietly job restore --database-only "$backup"
  up
  trust_caddy
  sign_in
  ! plumb admin after-restore --yes --json >"$scratch/findings" 2>>"$scratch/commands.log" || die "after-restore found nothing"
  key=$(jq -ser '.[].findings[] | select(.kind == "state_moved") | .detail' "$scratch/findings" | grep -o 'states/.*')
  inside server plumbline-server get-object "$key" | cmp - "$scratch/newer.tfstate"
  sign_in
  refuses "newer state" plumb workspace unblock "$workspace" --note "not pushed"
  equal "audit verdict and acknowledged restores" "true 2" "$(plumb audit verify --json | jq -r '"\(.ok) \(.restores | length)"')"
}

state_is_served() { plumb state pull --quiet slow | cmp - "$scratch/newer.tfstate"; }

# `install_release VERSION` stores a state in a new installation with that release's Compose files and the current images.
install_release() {
  quietly remove_installation
  http_port=$(free_port)
  PLUMB_SERVER=http://localhost:$http_port
  configure COMPOSE_PROFILES= PLUMBLINE_REPLICAS=1 "PLUMBLINE_HTTP_PORT=$http_port" "PLUMBLINE_PUBLIC_URL=$PLUMB_SERVER"
  cp -R "tests/fixtures/release-$1/compose/." "$checkout"
  up
  sign_in
  quietly plumb workspace import "$CLONE_URL" --ref slow
  quietly plumb workspace update slow --state-writes runs_and_people
  quietly plumb state push slow "$scratch/newer.tfstate" --yes
}

upgrade_directory_store() {
  local backup
  step "An installation of the last release upgrades, and its backup is restored"
  install_release 0.6.0
  backup=$(job --no-deps backup now)

  quietly plumb admin pause --reason upgrade --wait
  copy_compose_files
  quietly job migrate
  up
  quietly plumb admin resume
  quietly state_is_served

  quietly remove_installation
  quietly job restore "$backup"
  up
  sign_in
  quietly state_is_served
}

# Sets $minio_backup.
upgrade_from_minio() {
  step "An installation of release 0.2.0 does not upgrade until its objects are copied"
  install_release 0.2.0
  minio_backup=$(job --no-deps backup now)

  copy_compose_files
  refuses "docker compose run --rm copy-objects" job check-store
  refuses check-store job migrate
  quietly state_is_served
  refuses "docker compose stop server" job copy-objects
  quietly compose stop server
  quietly job copy-objects
  quietly compose rm --stop --force minio
  up
  quietly state_is_served
  [ -f "$checkout/backups/$(job --no-deps backup now)/blobs.tar.gz" ] || die "the backup lacks the directory store"
  refuses "not in MinIO" job --env PLUMBLINE_BLOBS=s3://plumbline --env PLUMBLINE_BLOBS_ENDPOINT=http://minio:9000 check-store
}

restore_minio_backup() {
  local backup
  step "A backup of release 0.2.0 is restored, and can stay on MinIO"
  quietly remove_installation
  quietly job restore "$minio_backup"
  refuses "docker compose run --rm copy-objects" job check-store
  configure COMPOSE_PROFILES=minio PLUMBLINE_BLOBS=s3://plumbline PLUMBLINE_BLOBS_ENDPOINT=http://minio:9000 \
    PLUMBLINE_WATCHDOG_{SLACK_WEBHOOK_URL=http://127.0.0.1:9099,DOWN_MINUTES=0,INTERVAL_SECONDS=1}
  up
  sign_in
  quietly state_is_served
  [ -f "$checkout/backups/$(job --no-deps backup now)/objects.tar.gz" ] || die "the backup lacks MinIO's volume"
  backup=$(job --no-deps --env PLUMBLINE_BLOBS_ENDPOINT= backup now 2>>"$scratch/commands.log")
  equal "the bucket of a backup without objects" s3://plumbline "$(<"$checkout/backups/$backup/bucket")"
}

slack_has() { docker logs "$project-slack" | grep "$1"; }

check_watchdog() {
  step "The watchdog reports a stopped server"
  quietly inside server bash -c 'exec 3<>/dev/tcp/watchdog/8080; printf "GET /watching HTTP/1.0\r\n\r\n" >&3; grep " 200 " <&3'
  on_exit "docker rm --force $project-slack >/dev/null"
  # In the watchdog's network namespace, because it accepts plain HTTP only on loopback.
  quietly docker run --detach --name "$project-slack" --network "container:$(compose ps --quiet watchdog)" plumbline-git:test \
    python3 /usr/local/bin/webhook_receiver.py 9099
  quietly compose stop server
  wait_for 60 "the outage message" slack_has "The Plumbline API is down"
}

run_launcher_conformance() {
  step "The Docker launcher passes the conformance suite"
  use_tool cargo-nextest
  PLUMBLINE_TEST_EXECUTOR_IMAGE=plumbline-executor:test \
    cargo nextest run --locked --no-default-features --test emulator --ignore-default-filter --no-tests fail --filterset 'test(/^deploy::docker/)'
}

use_docker
[[ $DOCKER_HOST == unix://* ]] || skip_docker "DOCKER_HOST must be a Unix socket"
build_images
check_outbound_image
check_executor_image
run_launcher_conformance
# Compose prefers the environment to .env.
unset "${!PLUMBLINE_@}" "${!COMPOSE_@}" "${!FORGEJO_@}" "${!PLUMB_@}"
create_checkout
check_builds
if docker image inspect plumbline-server-binaries:test >/dev/null 2>&1; then check_compose_build; else skip "docker compose build would compile"; fi
first_start
check_separation
check_hooks
check_eks_token
check_agent "$workspace"
redeploy_during_apply
fail_migration
use_wrong_executor_image
check_forgejo
serve_two_replicas
check_backups
check_logs
restore_backup
restore_database_only
upgrade_directory_store
upgrade_from_minio
restore_minio_backup
check_watchdog
step "Passed"

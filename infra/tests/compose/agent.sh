# shellcheck shell=bash
# The agent's Compose file, for test.sh.
: "${scratch:?}" "${project:?}"

agent_compose() { docker compose --project-directory "$scratch/agent" --project-name "$project-agent" "$@"; }
agent_up() { quietly agent_compose up --detach --pull never --timeout 120 "$@"; }
agent_executors() { docker ps --all --quiet --filter "label=io.plumbline.executor=$project-agent_default"; }

remove_agent() {
  agent_compose logs --no-color
  agent_executors | xargs --no-run-if-empty -n 1 docker logs
  agent_executors | xargs --no-run-if-empty docker rm --force --volumes
  agent_compose down --volumes --timeout 5
  docker volume rm --force "$project-agent_default-cache"
} >>"$scratch/agent.log" 2>&1

# `check_agent WORKSPACE`
check_agent() {
  local home=$scratch/agent
  step "An agent in another network plans, is replaced, and applies"
  mkdir -p "$home/gateway"
  cp infra/compose/agent/compose.yaml "$home"
  cp infra/tests/compose/agent.override.yaml "$home/compose.override.yaml"
  issue_certificate gateway DNS:gateway
  mv "$scratch"/gateway.{crt,key} "$home/gateway"
  cat >"$home/gateway/Caddyfile" <<'CADDYFILE'
:443 {
  tls /etc/caddy/gateway.crt /etc/caddy/gateway.key
  reverse_proxy server:8080
}
CADDYFILE
  cat "$TEST_CA" "$scratch/private-ca.crt" >"$home/bundle.crt"
  printf '%s\n' PLUMBLINE_{SERVER_IMAGE=plumbline-server,EXECUTOR_IMAGE=plumbline-executor}:test PLUMBLINE_PUBLIC_URL=https://gateway \
    "AGENT_CA_BUNDLE=$home/bundle.crt" "PLUMBLINE_DOCKER_SOCKET=${DOCKER_HOST#unix://}" "INSTALLATION_NETWORK=${project}_executors" \
    PLUMBLINE_EXECUTOR_ENV_PLUMBLINE_TOOL_MIRROR=https://git/mirror >"$home/.env"
  create_pool "$home/token"
  on_exit remove_agent
  agent_up gateway git agent
  apply_through_agent "$1" agent_up --force-recreate --no-deps agent
  [ "$(agent_executors | wc -l)" -ge 2 ] || die "the agent did not start both executors"
  check_unsaved_state "$1"
  remove_agent
}

quarantined_state() { plumb state quarantine list "$1" --json | jq -er '.items[0].id'; }

# `check_unsaved_state WORKSPACE`
check_unsaved_state() {
  local name=plumbline-unsaved origin state
  step "The agent delivers the state that a container holds, and removes the container"
  quietly plumb workspace update "$1" --pool "$POOL"
  origin=$(plumb workspace show "$1" --json | jq -c '{workspace_id: .id, run_id: .id}')
  # shellcheck disable=SC2016
  plumb state pull --quiet "$1" | jq '.serial += 1' | tee "$scratch/unsaved.tfstate" |
    docker run --interactive --name "$name" --label "io.plumbline.executor=$project-agent_default" --network none --volume /work \
      --entrypoint sh plumbline-executor:test -ec 'mkdir /work/unsaved-state; cd /work/unsaved-state; echo "$0" >origin.json; cat >errored.tfstate' "$origin"
  agent_up --force-recreate --no-deps agent
  wait_for 120 "the quarantined state" quarantined_state "$1"
  state=$(quarantined_state "$1")
  plumb state quarantine pull "$state" --quiet | cmp - "$scratch/unsaved.tfstate"
  wait_for 60 "the removal of the container" is_removed "$name"
  quietly plumb state quarantine discard "$state" --yes
  quietly plumb workspace unblock "$1" --note discarded
  quietly plumb workspace update "$1" --pool none
}

is_removed() { ! docker container inspect "$1"; }

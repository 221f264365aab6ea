# shellcheck shell=bash
# An installation whose database has a streaming standby, and fails over during applies. The name db.corp.test moves, as in DNS.
: "${scratch:?}" "${FAILOVERS:=2}"
WRITE_WITHIN_SECONDS=30
primary=127.0.0.4 standby=127.0.0.5
declare -A nodes=()

as_postgres() { "${AS_NOBODY[@]}" "$PLUMBLINE_PG_BIN/$1" "${@:2}"; }
# `on_node ADDRESS SQL`
on_node() { as_postgres psql -qAtX --set ON_ERROR_STOP=1 --host "$scratch/nodes/$1.socket" --username postgres <<<"$2"; }

start_node() {
  start "postgres-$1" "${AS_NOBODY[@]}" "$PLUMBLINE_PG_BIN/postgres" -D "nodes/$1" -k "$scratch/nodes/$1.socket" -h "$1" -F \
    -c ssl=on -c "ssl_cert_file=$scratch/nodes/corp.crt" -c "ssl_key_file=$scratch/nodes/corp.key"
  nodes[$1]=$!
  wait_for 60 "Postgres on $1" on_node "$1" SELECT
}

# `signal_node SIGNAL ADDRESS` reaches the postmaster and each of its children.
signal_node() {
  local pids
  mapfile -t pids < <(pgrep --parent "${nodes[$2]}")
  kill "-$1" "${nodes[$2]}" "${pids[@]}" 2>/dev/null || true
  [ "$1" != KILL ] || wait "${nodes[$2]}" 2>/dev/null || true
}

wal_receiver() { on_node "$standby" "SELECT pid FROM pg_stat_wal_receiver WHERE status = 'streaming'" | grep .; }
has_caught_up() { [ "$(on_node "$standby" "SELECT pg_last_wal_replay_lsn() >= '$1'")" = t ]; }
catch_up() { wait_for 60 "the standby" has_caught_up "$(on_node "$primary" "SELECT pg_current_wal_flush_lsn()")"; }

new_standby() {
  rm -rf "nodes/$standby"
  as_postgres pg_basebackup --host "$scratch/nodes/$primary.socket" --username postgres --pgdata "nodes/$standby" --write-recovery-conf \
    --checkpoint fast --no-sync
  start_node "$standby"
  wait_for 60 "replication" wal_receiver
}

promote() {
  local old=$primary
  wait_for 60 "the promotion" on_node "$standby" "SELECT pg_promote() WHERE pg_is_in_recovery()"
  primary=$standby standby=$old
}

# The file is mounted, so it is rewritten in place.
move_name() {
  local others
  others=$(grep -v db.corp.test hosts)
  printf '%s\n' "$others" "$primary db.corp.test" >hosts
}

is_ready() { curl -fsS --max-time 10 "$PLUMB_SERVER/api/v1/health/ready"; }
expect_unready() { for _ in 1 2 3; do if is_ready >/dev/null 2>&1; then die "the server is ready without a primary"; fi; done; }

# Moves the name, and times the first write. No readiness probe helps the server to notice.
expect_recovery() {
  local from=$SECONDS
  move_name
  wait_for "$WRITE_WITHIN_SECONDS" "a write" plumb var set probe "$RANDOM" --workspace clean
  ((SECONDS - from <= WRITE_WITHIN_SECONDS)) || die "the first write took $((SECONDS - from)) s"
  [ -n "${1:-}" ] || step "The server wrote again after $((SECONDS - from)) s" >&3
  wait_for 10 readiness is_ready
}

# `write_stack NAME COMMAND`: three resources in sequence, each of which writes a line to the ledger and runs the command.
write_stack() {
  local at
  mkdir "repositories/replicated/$1"
  for at in 1 2 3; do
    printf 'resource "terraform_data" "r%s" {\n  depends_on = [%s]\n  provisioner "local-exec" { command = "%s" }\n}\n' "$at" \
      "$( ((at == 1)) || say "terraform_data.r$((at - 1))")" "echo $1 terraform_data.r$at >>$scratch/signals/ledger; $2"
  done >"repositories/replicated/$1/main.tf"
}

last_run() { plumb run list --workspace "$1" --json | jq -er ".items[0].$2"; }
await_status() { wait_for 300 "$1 to be $2" run_is "$(last_run "$1" id)" "$2"; }
approve() { plumb approve "$(last_run "$1" id)" --yes --no-wait; }
blocking_run() { plumb workspace show "$1" --json | jq -er .blocked.run_id; }

begin_apply() {
  approve "$1"
  wait_for 120 "the apply of $1" grep "^$1 " signals/ledger
}

install_replicated() {
  local name
  install -d -o nobody nodes nodes/{"$primary","$standby"}.socket
  install -o nobody -m 600 -t nodes corp.{crt,key}
  as_postgres initdb --pgdata "nodes/$primary" --username postgres --auth-local trust --auth-host scram-sha-256 --locale C --encoding UTF8 --no-sync
  start_node "$primary"
  on_node "$primary" "CREATE ROLE owner LOGIN CREATEROLE PASSWORD '$(<secrets/migrate/PGPASSWORD)'; CREATE DATABASE replicated OWNER owner"
  move_name
  create_bucket replicated
  write_settings replicated 8083 server
  # Executors pass through nginx too. The short times only speed up the verdict on a lost executor.
  printf '%s\n' PGHOST=db.corp.test PGPORT=5432 "PLUMBLINE_CALLBACK_URL=$PLUMB_SERVER" PLUMBLINE_LIMIT_LAUNCH_LEASE=60 \
    PLUMBLINE_LIMIT_SWEEP_PERIOD=5 >>replicated.env
  migrate replicated
  serve replicated
  wait_until_ready replicated
  new_standby
  git init -q -b main repositories/replicated
  install -m 666 /dev/null signals/ledger
  for name in clean frozen lagging; do write_stack "$name" "until [ -e $scratch/signals/$name ]; do sleep 0.2; done"; done
  for name in $(seq "$FAILOVERS"); do write_stack "seed-$name" "sleep 0.7"; done
  git -C repositories/replicated add .
  git -C repositories/replicated -c user.name=Test -c user.email=test@example.com commit -qm Start
  sign_in
  plumb integration set checkov mode=off
  plumb integration set drift interval_hours=0
  plumb workspace import "$scratch/repositories/replicated"
  for name in repositories/replicated/*/; do plumb run apply "$(basename "$name")" --no-wait; done
  for name in repositories/replicated/*/; do await_status "$(basename "$name")" awaiting_approval; done
}

# The old primary returns as a standby, and keeps the name for a while.
switch_over() {
  begin_apply clean
  kill -INT "${nodes[$primary]}"
  wait "${nodes[$primary]}"
  promote
  new_standby
  touch signals/clean
  expect_unready
  expect_recovery
  await_status clean applied
}

# The old connections stay open, and the kernel acknowledges what is sent.
freeze_primary() {
  begin_apply frozen
  catch_up
  signal_node STOP "$primary"
  touch signals/frozen
  expect_unready
  promote
  expect_recovery
  await_status frozen applied
  signal_node KILL "$standby"
  new_standby
}

# `lose_commits RECEIVER` promotes a standby whose WAL receiver was stopped.
lose_commits() {
  signal_node KILL "$primary"
  kill -KILL "$1"
  promote
  expect_recovery quietly
  new_standby
}

lag_behind_approval() {
  local receiver
  catch_up
  receiver=$(wal_receiver)
  kill -STOP "$receiver"
  begin_apply lagging
  lose_commits "$receiver"
  touch signals/lagging
  # Refused if the sweep has already found the loss.
  approve lagging || true
  wait_for 120 "the block" blocking_run lagging
}

pause_millis() { sleep "$(($1 / 1000)).$(printf %03d $(($1 % 1000)))"; }

# The standby stops receiving around the approval or during the apply, and is promoted up to five seconds later.
fail_over_at_random() {
  local receiver delay lag approval
  RANDOM=$1
  delay=$((RANDOM % 4000)) lag=$((RANDOM % 5000))
  receiver=$(wal_receiver)
  { pause_millis 300 && approve "seed-$1"; } &
  approval=$!
  pause_millis "$delay"
  kill -STOP "$receiver"
  pause_millis "$lag"
  lose_commits "$receiver"
  wait "$approval" || true
}

# Acts as a user who wants the resources, until the workspace has them or is blocked.
has_settled() {
  case $(last_run "$1" status) in
    applied) return ;;
    awaiting_approval) approve "$1" ;;
    failed | cancelled) if blocking_run "$1"; then return; else plumb run apply "$1" --no-wait; fi ;;
  esac
  return 1
}

# Prints the resources that are in the state, in quarantine, or named as unrecorded.
accounted_for() {
  local id addresses='.resources[] | "\(.type).\(.name)"'
  { plumb state pull "$1" || true; } | jq -r "$addresses"
  for id in $(plumb state quarantine list "$1" --json | jq -r '.items[].id'); do plumb state quarantine pull "$id" | jq -r "$addresses"; done
  if id=$(blocking_run "$1"); then plumb run unrecorded "$id" --json | jq -r '.items[].address'; fi
}

check_ledger() {
  local name blocked=0
  for name in clean frozen lagging $(seq -f seed-%g "$FAILOVERS"); do
    wait_for 400 "$name to settle" has_settled "$name"
    if blocking_run "$name"; then blocked=$((blocked + 1)); fi
  done
  equals "resources that were created twice" "$(sort signals/ledger | uniq -d)" ""
  for name in clean frozen lagging $(seq -f seed-%g "$FAILOVERS"); do
    equals "lost resources of $name" "$(sed -n "s/^$name //p" signals/ledger | grep -vxFf <(accounted_for "$name"))" ""
  done
  step "$(wc -l <signals/ledger) resources were created once each, and $blocked workspaces are blocked" >&3
}

test_failovers() {
  local seed PLUMB_SERVER=https://replicated.corp.test
  export PLUMB_SERVER
  # For the figures, while the output of commands goes to a file.
  exec 3>&1
  step "Install on a database with a streaming standby"
  install_replicated >>replicated-plumb.log
  step "Switch over during an apply"
  switch_over >>replicated-plumb.log
  step "Freeze the primary during an apply"
  freeze_primary >>replicated-plumb.log
  step "Promote a lagging standby during an apply"
  lag_behind_approval >>replicated-plumb.log
  step "Fail over $FAILOVERS times with seeded delays"
  for seed in $(seq "$FAILOVERS"); do fail_over_at_random "$seed"; done >>replicated-plumb.log
  check_ledger >>replicated-plumb.log
  # shellcheck disable=SC2154 # installation.sh sets it.
  stop_process "${servers[replicated]}"
  signal_node KILL "$standby"
  signal_node KILL "$primary"
}

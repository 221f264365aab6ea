# shellcheck shell=bash
# Upgrades from the previous release during an apply on an agent: by the documented steps, and without the pause.
: "${scratch:?}"

# `run_is RUN STATUS`
run_is() { { plumb run show "$1" --json || true; } | jq -en --arg status "$2" 'input | {status, error}, .status == $status'; }

# `queue_run COMMAND WORKSPACE` prints the run's ID.
queue_run() { plumb run "$1" "$2" --no-wait --json 2>>plumb.log | jq -er .id; }

# The apply of `slow` waits for signals/finish.
create_stacks() {
  local name
  git init -q -b main repositories/upgrades
  install -D -m 644 /dev/stdin repositories/upgrades/slow/main.tf <<HCL
resource "terraform_data" "slow" {
  provisioner "local-exec" { command = "touch $scratch/signals/begun; until [ -e $scratch/signals/finish ]; do sleep 0.2; done" }
}
HCL
  for name in approved queued; do
    install -D -m 644 /dev/stdin "repositories/upgrades/$name/main.tf" <<<'resource "terraform_data" "quick" {}'
  done
  git -C repositories/upgrades add .
  git -C repositories/upgrades -c user.name=Test -c user.email=test@example.com commit -qm Start
}

# `install_previous NAME` installs the previous release, and begins an apply. Sets $agent, $slow_run, and $waiting_run, which awaits approval.
install_previous() {
  release=previous
  step "Install $(plumb --version) as $1, and begin an apply on an agent"
  rm -f signals/{begun,finish}
  migrate "$1" >>migrate.log
  serve "$1"
  wait_until_ready "$1"
  {
    sign_in
    plumb integration set checkov mode=off
    plumb workspace import "$scratch/repositories/upgrades"
    create_pool pool-token
    start_agent
    agent=$!
    plumb workspace update slow --pool "$POOL"
    slow_run=$(queue_run apply slow)
    waiting_run=$(queue_run apply approved)
    wait_for 300 "the plan on the agent" run_is "$slow_run" awaiting_approval
    wait_for 300 "the plan on the server" run_is "$waiting_run" awaiting_approval
    plumb approve "$slow_run" --yes --no-wait
  } >>plumb.log 2>&1
  wait_for 300 "the apply" test -e signals/begun
}

# During a pause. Sets $queued_run.
queue_runs() {
  plumb approve "$waiting_run" --yes --no-wait >>plumb.log 2>&1
  queued_run=$(queue_run plan queued)
}

finish_apply() {
  touch signals/finish
  wait_for 300 "the end of the apply" run_is "$slow_run" applied
  equals "the state" "$(plumb state pull slow 2>>plumb.log | jq -c '[.resources[].instances[].status]')" "[null]"
}

upgrade_agent() {
  stop_process "$agent"
  start_agent
  agent=$!
}

expect_runs_to_continue() {
  wait_for 300 "the apply of the previous release's plan" run_is "$waiting_run" applied
  wait_for 300 "the queued plan" run_is "$queued_run" planned
  equals "a plan on the agent" "$(plumb run plan slow --json 2>>plumb.log | jq -r '"\(.status) \(.has_changes)"')" "planned false"
  plumb audit verify >>plumb.log
}

is_paused() { plumb admin status --json | jq -e .paused; }

upgrade_with_pause() {
  local pause
  write_settings plumbline 8081 server
  install_previous plumbline

  step "Pause, and upgrade the schema, the server and the agent"
  start plumb plumb admin pause --reason upgrade --wait
  pause=$!
  wait_for 60 "the pause" is_paused
  queue_runs
  kill -0 "$pause" || die "the pause did not wait for the apply"
  finish_apply
  wait "$pause" || die "the pause failed"
  release=current
  migrate plumbline >>migrate.log
  serve plumbline
  wait_until_ready plumbline
  upgrade_agent
  run_is "$queued_run" pending >/dev/null || die "a run started during the pause"
  plumb admin resume >>plumb.log 2>&1
  expect_runs_to_continue
}

upgrade_without_pause() {
  local executors PLUMB_SERVER=https://unpaused.corp.test
  export PLUMB_SERVER
  create_database unpaused
  create_bucket unpaused
  write_settings unpaused 8084 staging
  say PLUMBLINE_ROLE_PREFIX=unpaused >>unpaused.env
  install_previous unpaused

  step "Migrate during the apply"
  # This pause only fills the queue. It does not wait, and ends while the previous server still runs.
  plumb admin pause --reason queue >>plumb.log 2>&1
  queue_runs
  release=current migrate unpaused >>migrate.log
  executors=$(query unpaused "SELECT count(*) FROM executors")
  plumb admin resume >>plumb.log 2>&1
  if [ -n "${PREVIOUS_TARBALL:-}" ]; then
    step "The previous server starts no run and no apply on the new schema"
    # The resume wakes its worker at once, and a launch takes less than a second.
    sleep 20
    equals "executors" "$(query unpaused "SELECT count(*) FROM executors")" "$executors"
    equals "unclaimed tasks" "$(query unpaused "SELECT string_agg(kind, ' ' ORDER BY kind) FROM tasks
      WHERE subject_id IN ('$waiting_run', '$queued_run') AND class = 'executor' AND status = 'queued' AND attempts = 0")" "run_apply run_plan"
  fi

  step "The new server saves the state of the previous release's apply"
  # shellcheck disable=SC2034 # installation.sh reads it.
  release=current
  serve unpaused
  wait_until_ready unpaused
  finish_apply
  upgrade_agent
  expect_runs_to_continue
  stop_process "$agent"
  # shellcheck disable=SC2154 # installation.sh sets it.
  stop_process "${servers[unpaused]}"
  rm -r agent
}

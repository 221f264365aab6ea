# shellcheck shell=bash
# Breaks each connection in three ways, and expects the cause from the startup log or from `plumb doctor --deep`.
: "${scratch:?}"

# `startup_names PATTERN SETTING...`
startup_names() {
  local from
  from=$(($(wc -l <plumbline.log) + 1))
  serve plumbline "${@:2}"
  wait_for 60 "'$1' in the server's log" has_logged "$from" "$1"
}

has_logged() { tail -n "+$1" plumbline.log | grep -E "$2"; }

# `doctor_names CHECK PATTERN...` takes pairs.
doctor_names() {
  local found
  wait_until_ready plumbline
  found=$(plumb doctor --deep --json 2>>plumb.log) && die "plumb doctor --deep passed: $found"
  jq -r '.checks[] | select(.status == "failed") | "\(.name): \(.detail)"' <<<"$found" | tee -a doctor.log >failed
  while [ $# -gt 0 ]; do
    grep -qE "^$1: .*($2)" failed || die "plumb doctor --deep does not name '$2' for $1: $(<failed)"
    shift 2
  done
}

# `secrets_with NAME` prints a setting that replaces one of the server's secrets with a wrong one.
secrets_with() {
  cp -r secrets/server "secrets/wrong-$1"
  cp secrets/wrong "secrets/wrong-$1/$1"
  say "PLUMBLINE_SECRETS_DIR=$scratch/secrets/wrong-$1"
}

# The default of nginx.
break_body_limit() {
  limit_bodies 1m
  doctor_names body-size 413
  limit_bodies 0
}

break_postgres() {
  startup_names "password authentication failed" "$(secrets_with PLUMBLINE_ROLES_PASSWORD)"
  startup_names "UnknownIssuer.*PGSSLROOTCERT" "PGSSLROOTCERT=$scratch/other-ca.crt"
  startup_names "Connection refused" PGPORT=1
}

break_proxy() {
  startup_names "HTTPS_PROXY must be a URL" HTTPS_PROXY=http://proxy.corp.test:3128x
  serve plumbline "HTTPS_PROXY=http://plumbline:$(<secrets/wrong)@proxy.corp.test:3128"
  doctor_names git "40[17]"
  serve plumbline HTTPS_PROXY=http://proxy.corp.test:1
  doctor_names git "proxy.corp.test port 1"
}

break_trust() {
  startup_names "object store.*UnknownIssuer" "SSL_CERT_FILE=$scratch/other-ca.crt"
  doctor_names objects 503 provider UnknownIssuer git certificate mail "not trusted"
}

break_passwords() {
  startup_names "object store.*SignatureDoesNotMatch" "$(secrets_with PLUMBLINE_BLOBS_SECRET_ACCESS_KEY)"
  wait_until_ready plumbline
  {
    plumb config set auth.oidc.client_secret --stdin <secrets/wrong
    plumb git-credential update git --secret-file secrets/wrong
    plumb integration set smtp --secret password <secrets/wrong
  } >>plumb.log 2>&1
  doctor_names objects "403 Forbidden" provider "rejected this client" git "[Aa]uthentication|credential" mail "username or password"
}

# `break_servers PID...`
break_servers() {
  local pid
  for pid; do stop_process "$pid"; done
  startup_names "object store.*Connection refused"
  doctor_names health "object store" objects 503 provider "Connection refused" git "50[0-9]" mail "Connection refused"
}

offers_slots() { plumb pool show "$POOL" --json | jq -e --argjson slots "$1" '.agents[0].slots == $slots'; }

# The agent's TMPDIR is a file system of its own.
break_agent_disk() {
  mount -o remount,noexec agent-tmp
  fails noexec "${AGENT[@]}" --check
  mount -o remount,exec agent-tmp
  cat /dev/zero >agent-tmp/filler 2>/dev/null || true
  wait_for 60 "the agent to offer no slots" offers_slots 0
  rm agent-tmp/filler
  wait_for 60 "the agent to offer its slots again" offers_slots 2
}

expect_no_secret_in_logs() {
  cat secrets/{admin,client,git,mail,proxy,stored,vault,wrong} secrets/{migrate,server,staging}/* pool-token |
    grep -vxF "$(<secrets/server/PLUMBLINE_BLOBS_ACCESS_KEY_ID)" >secrets/all
  ! grep -rlFf secrets/all {agent,doctor,plumb,plumbline,staging,unpaused}.log || die "these logs contain a secret"
}

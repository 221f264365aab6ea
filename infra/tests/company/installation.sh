# shellcheck shell=bash
# Installs Plumbline as docs/deploy/host.md describes. Source this file after infra/tests/lib.sh, from $scratch.
: "${scratch:?}"
export PLUMB_BUSINESS_UNIT=default PLUMB_CONFIG_DIR=$scratch/config PLUMB_SERVER=https://plumbline.corp.test
unset PLUMB_API_KEY
# The directory of the unpacked tarball that is installed.
release=current

plumb() { timeout --foreground 600 "$release/bin/plumb" "$@"; }

# A command that starts with `"${WITH[@]}" FILE...  --` gets only the settings of those files, which stay out of the process list.
# shellcheck disable=SC2016
WITH=(env -i "PATH=$PATH" bash -c 'set -a; while [ "$1" != -- ]; do . "$1"; shift; done; shift; exec "$@"' with)

write_host_settings() {
  cat >secrets/host.env <<ENV
HTTPS_PROXY=$HTTPS_PROXY
NO_PROXY=$NO_PROXY
SSL_CERT_FILE=$scratch/ca.crt
PLUMBLINE_TOOL_DOWNLOADS=off
PLUMBLINE_LOCAL_REPOS_ROOT=$scratch/repositories
ENV
  mkdir agent-tmp
  mount -t tmpfs -o size=512m tmpfs agent-tmp
  on_exit umount --lazy "$scratch/agent-tmp"
  cat >agent.env <<ENV
TMPDIR=$scratch/agent-tmp
PLUMBLINE_PROVIDER_MIRROR=$PLUMBLINE_TEST_VAULT_PROVIDER
PLUMBLINE_PASS_ENV=VAULT_ADDR
VAULT_ADDR=https://vault.corp.test
ENV
}

# `write_settings NAME PORT SECRETS`. The name is that of the host, the database and the bucket.
write_settings() {
  cat >"$1.env" <<ENV
PGHOST=127.0.0.1
PGPORT=${postgres_port:?}
PGDATABASE=$1
PGSSLROOTCERT=$scratch/ca.crt
PLUMBLINE_SECRETS_DIR=$scratch/secrets/$3
PLUMBLINE_LISTEN=127.0.0.1:$2
PLUMBLINE_PUBLIC_URL=https://$1.corp.test
PLUMBLINE_CALLBACK_URL=http://127.0.0.1:$2
PLUMBLINE_TRUSTED_PROXIES=127.0.0.0/8
PLUMBLINE_PRIVATE_NETWORKS=127.0.0.0/8
PLUMBLINE_BLOBS=s3://$1
PLUMBLINE_BLOBS_ENDPOINT=https://s3.corp.test
PLUMBLINE_LAUNCHER=local
PLUMBLINE_EXECUTOR_DIRECTORY=$scratch/executors-$1
ENV
}

migrate() {
  local owner
  owner=$(printf '%s\n' PGUSER=owner PLUMBLINE_ADMIN_EMAIL=admin@example.com \
    "PGPASSWORD=$(<secrets/migrate/PGPASSWORD)" "PLUMBLINE_ADMIN_PASSWORD=$(<secrets/admin)")
  "${WITH[@]}" secrets/host.env "$1.env" <(say "$owner") -- "$release/bin/plumbline-server" migrate
}

declare -A servers=()

# `serve NAME [SETTING...]` starts or restarts an installation's server, without waiting for it. Executors continue.
serve() {
  if [ -n "${servers[$1]:-}" ]; then kill "${servers[$1]}" 2>/dev/null && { wait "${servers[$1]}" || true; }; fi
  printf '%s\n' "${@:2}" >secrets/override.env
  start "$1" "${WITH[@]}" secrets/host.env "$1.env" secrets/override.env -- "$release/bin/plumbline-server" serve
  servers[$1]=$!
}

wait_until_ready() { wait_for 60 "$1" curl -fsS "https://$1.corp.test/api/v1/health/ready?object_store=false"; }

sign_in() { plumb login --email admin@example.com --password-stdin <secrets/admin; }

start_agent() {
  AGENT=("${WITH[@]}" secrets/host.env agent.env -- "$release/bin/plumbline-server" agent --server "$PLUMB_SERVER"
    --token-file pool-token --directory agent)
  start agent "${AGENT[@]}"
}

# shellcheck shell=bash
# What an operator provides before installing the chart: Postgres, an S3 bucket, a Git host, Secrets and values.
# Source this file after infra/tests/lib.sh. The servers listen on $SERVICES_IP.
: "${scratch:?}" "${SERVICES_IP:=127.0.0.1}"

# Writes a random value to each file.
generate() {
  local file
  for file; do openssl rand -hex 20 >"$file"; done
}

# With TLS, and with an owner that is no superuser, like a managed database.
start_postgres() {
  local home=$scratch/postgres as=()
  postgres_port=$(free_port)
  mkdir -m 700 "$home"
  issue_certificate server "IP:$SERVICES_IP"
  mv "$scratch"/server.{crt,key} "$home"
  if [ "$(id -u)" -eq 0 ]; then
    chown -R nobody "$home"
    as=(setpriv --reuid=nobody --regid="$(id -g nobody)" --clear-groups)
  fi
  "${as[@]}" "$PLUMBLINE_PG_BIN/initdb" --pgdata "$home/data" --username postgres --auth-local trust --auth-host scram-sha-256 \
    --encoding UTF8 --locale C --no-sync >"$scratch/postgres.log" 2>&1
  say "hostssl all all samenet scram-sha-256" >>"$home/data/pg_hba.conf"
  start postgres "${as[@]}" "$PLUMBLINE_PG_BIN/postgres" -D "$home/data" -k "$home" -h "$SERVICES_IP" -p "$postgres_port" -F \
    -c ssl=on -c "ssl_cert_file=$home/server.crt" -c "ssl_key_file=$home/server.key"
  wait_for 60 Postgres "$PLUMBLINE_PG_BIN/pg_isready" --host "$home" --port "$postgres_port"
  "$PLUMBLINE_PG_BIN/psql" --quiet --no-psqlrc --set ON_ERROR_STOP=1 --host "$home" --port "$postgres_port" --username postgres <<SQL
CREATE ROLE owner LOGIN CREATEROLE PASSWORD '$(<"$scratch/secrets/migrate/PGPASSWORD")';
CREATE DATABASE plumbline OWNER owner;
SQL
}

start_minio() {
  local minio user password
  minio=$(tool minio)
  user=$(<"$scratch/secrets/server/PLUMBLINE_BLOBS_ACCESS_KEY_ID")
  password=$(<"$scratch/secrets/server/PLUMBLINE_BLOBS_SECRET_ACCESS_KEY")
  minio_url=http://$SERVICES_IP:$(free_port)
  MINIO_UPDATE=off MINIO_BROWSER=off MINIO_ROOT_USER=$user MINIO_ROOT_PASSWORD=$password \
    start minio "$minio" server --certs-dir "$scratch/minio-certs" --address "${minio_url#http://}" "$scratch/minio"
  printf 'user = "%s:%s"\n' "$user" "$password" >"$scratch/secrets/curlrc"
  wait_for 120 "the bucket" curl -fsS --config "$scratch/secrets/curlrc" --aws-sigv4 aws:amz:us-east-1:s3 -X PUT "$minio_url/plumbline"
}

start_git_host() {
  local port
  port=$(free_port)
  export SMOKE_PUSH_URL=$scratch/git/smoke.git SMOKE_CLONE_URL=https://$SERVICES_IP:$port/smoke.git
  git init -q --bare "$SMOKE_PUSH_URL"
  write_tool_mirror "$scratch/git/mirror"
  issue_certificate git "IP:$SERVICES_IP"
  start git python3 infra/tests/git_server.py --root "$scratch/git" --bind "$SERVICES_IP" --port "$port" \
    --cert "$scratch/git.crt" --key "$scratch/git.key"
}

# `provide_prerequisites NAMESPACE` writes $scratch/values.yaml, to be used on top of the chart's test values.
provide_prerequisites() {
  local name
  mkdir -m 700 "$scratch/secrets" "$scratch"/secrets/{server,migrate}
  generate "$scratch"/secrets/server/{CREDENTIAL_ENCRYPTION_KEY,PLUMBLINE_ROLES_PASSWORD,PLUMBLINE_BLOBS_{ACCESS_KEY_ID,SECRET_ACCESS_KEY}} \
    "$scratch"/secrets/migrate/{PGPASSWORD,PLUMBLINE_ADMIN_PASSWORD}
  say owner >"$scratch/secrets/migrate/PGUSER"
  start_postgres
  start_minio
  start_git_host

  kubectl create namespace "$1"
  kubectl label namespace "$1" pod-security.kubernetes.io/enforce=restricted
  for name in server migrate; do
    kubectl --namespace "$1" create secret generic "plumbline-$name" --from-file "$scratch/secrets/$name"
  done
  kubectl --namespace "$1" create secret generic postgres-ca --from-file "ca.crt=$TEST_CA"
  kubectl --namespace "$1" create configmap ca-bundle --from-file "ca.crt=$TEST_CA"

  cat >"$scratch/values.yaml" <<YAML
database: { host: $SERVICES_IP, port: $postgres_port }
objectStore: { endpoint: "$minio_url" }
privateNetworks: [$SERVICES_IP/32]
executor:
  env: { PLUMBLINE_TOOL_MIRROR: "${SMOKE_CLONE_URL%/*}/mirror" }
YAML
}

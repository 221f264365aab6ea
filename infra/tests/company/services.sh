# shellcheck shell=bash
# The company's own systems. Source this file after infra/tests/lib.sh, inside the test's namespaces, from $scratch.
: "${scratch:?}"
AS_NOBODY=(setpriv --reuid=nobody --regid="$(id -g nobody)" --clear-groups)

# Only the proxy can resolve git.corp.test.
set_up_network() {
  ip link set lo up
  printf '%s\n' "127.0.0.1 localhost $(hostname) mail.corp.test proxy.corp.test" "127.0.0.2 "{plumbline,staging,replicated,unpaused}.corp.test \
    "127.0.0.3 login.corp.test s3.corp.test vault.corp.test" >hosts
  { cat hosts && say "127.0.0.3 git.corp.test"; } >proxy-hosts
  mount --bind hosts /etc/hosts
  install -m 644 "$TEST_CA" ca.crt
  new_certificate other-ca -subj "/CN=Another CA"
  issue_certificate corp "DNS:*.corp.test"
  export SSL_CERT_FILE=$scratch/ca.crt CURL_CA_BUNDLE=$scratch/ca.crt GIT_SSL_CAINFO=$scratch/ca.crt
}

# `terminate_tls NAME ADDRESS HOST:PORT...` serves each host with HTTPS, in front of a local port.
terminate_tls() {
  local site
  {
    printf '{\nadmin off\nauto_https off\npersist_config off\ndefault_bind %s\n}\n' "$2"
    for site in "${@:3}"; do
      printf 'https://%s.corp.test {\ntls corp.crt corp.key\nreverse_proxy 127.0.0.1:%s\n}\n' "${site%:*}" "${site#*:}"
    done
  } >"$1.caddy"
  XDG_DATA_HOME=$scratch/caddy start "$1" caddy run --adapter caddyfile --config "$1.caddy"
}

# `start_nginx HOST:PORT...` serves each installation with the configuration of the tarball.
start_nginx() {
  local site
  {
    say "daemon off; pid $scratch/nginx.pid; events {} http {"
    for site in client_body proxy fastcgi uwsgi scgi; do say "${site}_temp_path $scratch/nginx-$site;"; done
    say "access_log off;"
    for site; do
      sed -e "s/listen 443/listen 127.0.0.2:443/; s/plumbline.example.com/${site%:*}.corp.test/; s/:8080/:${site#*:}/" \
        -e "s|/etc/.*/fullchain.pem|$scratch/corp.crt|; s|/etc/.*/privkey.pem|$scratch/corp.key|" current/host/nginx.conf
    done
    say "}"
  } >nginx.conf
  start nginx nginx -e stderr -c "$scratch/nginx.conf"
  nginx=$!
}

# `limit_bodies SIZE` reloads nginx with that client_max_body_size.
limit_bodies() {
  sed -i "s/client_max_body_size .*/client_max_body_size $1;/" nginx.conf
  kill -HUP "$nginx"
}

start_proxy() {
  printf '%s\n' "Listen 127.0.0.1" "Port 3128" "ConnectPort 443" "BasicAuth plumbline $(<secrets/proxy)" "LogLevel Connect" >secrets/proxy.conf
  start proxy unshare --mount sh -c 'mount --bind proxy-hosts /etc/hosts && exec tinyproxy -d -c secrets/proxy.conf'
  export HTTPS_PROXY NO_PROXY=plumbline.corp.test,replicated.corp.test,staging.corp.test,unpaused.corp.test,login.corp.test,s3.corp.test,vault.corp.test
  HTTPS_PROXY=http://plumbline:$(<secrets/proxy)@proxy.corp.test:3128
}

start_object_store() {
  jq -n --rawfile id secrets/server/PLUMBLINE_BLOBS_ACCESS_KEY_ID --rawfile key secrets/server/PLUMBLINE_BLOBS_SECRET_ACCESS_KEY \
    '{identities: [{name: "plumbline", actions: ["Admin"], credentials: [{accessKey: ($id | rtrimstr("\n")), secretKey: ($key | rtrimstr("\n"))}]}]}' \
    >secrets/s3.json
  jq -r '.identities[0].credentials[0] | "user = \"\(.accessKey):\(.secretKey)\""' secrets/s3.json >secrets/s3.curlrc
  mkdir objects
  start seaweedfs weed server -ip=127.0.0.1 -dir=objects -master.volumeSizeLimitMB=64 -volume.max=32 -s3 -s3.config=secrets/s3.json
}

create_bucket() {
  wait_for 120 "the bucket $1" curl -fsS --config secrets/s3.curlrc --aws-sigv4 aws:amz:us-east-1:s3 -X PUT "https://s3.corp.test/$1"
}

# `query DATABASE SQL`
query() { "$PLUMBLINE_PG_BIN/psql" -qAtX --host "$scratch/postgres" --port "${postgres_port:?}" --username postgres "$1" --command "$2"; }

create_database() { query postgres "CREATE DATABASE $1 OWNER owner"; }

start_identity_provider() {
  CLIENT_SECRET=$(<secrets/client) start provider "$ROOT/ui/node_modules/.bin/tsx" "$ROOT/ui/scripts/identity-provider.ts" \
    9000 https://login.corp.test https://plumbline.corp.test
}

start_mail_server() {
  say "plumbline:$(<secrets/mail)" >secrets/mail-users
  start mail mailpit --listen 127.0.0.1:8025 --smtp 127.0.0.1:587 --smtp-tls-cert corp.crt --smtp-tls-key corp.key \
    --smtp-require-starttls --smtp-auth-file secrets/mail-users --disable-version-check --database mail.db
}

# The development server prints its root token to stdout.
start_vault() {
  VAULT_DEV_ROOT_TOKEN_ID=$(<secrets/vault) start vault sh -c 'exec vault server -dev -dev-no-store-token >/dev/null'
}

as_vault_admin() { VAULT_ADDR=https://vault.corp.test VAULT_TOKEN=$(<secrets/vault) vault "$@"; }

start_gitea() {
  install -d -o nobody gitea
  install -o nobody /dev/stdin gitea/app.ini <<INI
[server]
HTTP_ADDR = 127.0.0.1
ROOT_URL = https://git.corp.test/
DISABLE_SSH = true
OFFLINE_MODE = true
[database]
DB_TYPE = sqlite3
[security]
INSTALL_LOCK = true
[log]
LEVEL = Warn
[webhook]
ALLOWED_HOST_LIST = loopback
INI
  GITEA=(env -u HTTPS_PROXY -u GIT_CONFIG_GLOBAL "HOME=$scratch/gitea" "GITEA_WORK_DIR=$scratch/gitea" USER=nobody "${AS_NOBODY[@]}" gitea --config "$scratch/gitea/app.ini")
  start gitea "${GITEA[@]}" web
}

# Creates the user acme, whose token is in secrets/git, and the private repository acme/infra.
create_repository() {
  wait_for 120 Gitea curl -fsS https://git.corp.test/api/healthz
  "${GITEA[@]}" admin user create --admin --username acme --email acme@example.com --random-password --must-change-password=false \
    --access-token | sed -n 's/^Access token.* //p' >secrets/git
  say "header = \"Authorization: token $(<secrets/git)\"" >secrets/git.curlrc
  gitea_api user/repos '{"name": "infra", "private": true, "auto_init": true, "default_branch": "main"}' >/dev/null
}

# `gitea_api PATH [BODY]`
gitea_api() { curl -fsS --config secrets/git.curlrc ${2:+--json "$2"} "https://git.corp.test/api/v1/$1"; }

# `commit_file BRANCH PATH` commits stdin. A branch other than main is new.
commit_file() {
  local body
  body=$(jq -Rs --arg branch "$1" '{content: @base64, branch: "main"} + if $branch == "main" then {} else {new_branch: $branch} end')
  gitea_api "repos/acme/infra/contents/$2" "$body" >/dev/null
}

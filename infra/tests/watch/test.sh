#!/usr/bin/env bash
# Tests `make watch`: the smoke test, the sample events, and an edit to a handler. The edit is made in this checkout and undone.
set -euo pipefail
# shellcheck source=infra/tests/lib.sh
. "$(dirname "$0")/../lib.sh"

home=$scratch/plumbline
handler=functions/webhooks/src/lib.rs
use_tool cargo-lambda

git init -q --bare "$scratch/git/smoke.git"
git_port=$(free_port)
start git "$BIN/plumbline-emulator" git-serve --root "$scratch/git" --port "$git_port"
start watch infra/scripts/watch.sh --dir "$home" --port 0 --store-port 0 --pg-port 0 --fsync off
wait_for 1800 "the emulator" test -f "$home/emulator.json"
url=$(jq -r .url "$home/emulator.json")

SMOKE_PUSH_URL=$scratch/git/smoke.git SMOKE_CLONE_URL=http://127.0.0.1:$git_port/smoke.git \
  infra/tests/smoke.sh "$url" admin@localhost <"$home/admin-password"

# `invoke FUNCTION EVENT TEXT` expects the text in the response or in the function's error.
invoke() {
  local response
  response=$(cargo lambda invoke --invoke-address 127.0.0.1 --invoke-port "$(<"$home/watch/port")" \
    "plumbline-$1" --data-file "docs/examples/events/$2.json" 2>&1) || true
  [[ $response == *"$3"* ]] || die "expected $3 from $1, got: $response"
}
say "Invoke each function with its sample event"
invoke api api '"statusCode":200'
invoke signin signin '"statusCode":303'
invoke console console '"statusCode":200'
invoke tfstate tfstate '"statusCode":401'
invoke webhooks webhooks '"statusCode":401'
invoke callback callback ticket-void
invoke outbound outbound 'the task has ended'
invoke worker worker null
invoke reconciler schedule null
invoke drift schedule null

say "An edit to a handler is served without a restart"
serves() { curl -sS -X POST "$url/api/v1/webhooks/unknown/default" | grep -F "$1"; }
cp "$handler" "$scratch/handler.rs"
on_exit cp "$scratch/handler.rs" "$handler"
serves '"status":404' >/dev/null
sed -i 's/not_found("path")/not_found("edited handler")/' "$handler"
wait_for 600 "the edited handler" serves "edited handler"
cp "$scratch/handler.rs" "$handler"
serves_original() { serves '"status":404' | grep -vF "edited handler"; }
wait_for 600 "the original handler" serves_original

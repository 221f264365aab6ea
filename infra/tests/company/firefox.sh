# shellcheck shell=bash
# Drives Firefox with WebDriver. Source this file after infra/tests/lib.sh.
: "${scratch:?}"
webdriver_url=http://127.0.0.1:4444

# `webdriver PATH BODY` prints the response's value.
webdriver() {
  local response
  response=$(curl -s --fail-with-body --json "$2" "$webdriver_url/$1") || die "WebDriver $1 $2: $(jq -r .value.message <<<"$response")"
  jq .value <<<"$response"
}

start_firefox() {
  local options
  mkdir "$scratch/firefox"
  HOME=$scratch/firefox TMPDIR=$scratch/firefox start firefox env -u HTTPS_PROXY geckodriver --binary "$(command -v firefox-esr)"
  wait_for 30 geckodriver curl -fsS "$webdriver_url/status"
  # The implicit timeout makes every search wait for its element.
  options='{"acceptInsecureCerts": true, "timeouts": {"implicit": 60000}, "moz:firefoxOptions": {"args": ["-headless", "--width=1440", "--height=900"]}}'
  webdriver_url+=/session/$(webdriver session "{\"capabilities\": {\"alwaysMatch\": $options}}" | jq -er .sessionId)
}

visit() { webdriver url "$(jq -n --arg url "$1" '{$url}')" >/dev/null; }

# `element XPATH` prints the element's ID.
element() {
  local found
  found=$(webdriver element "$(jq -n --arg value "$1" '{using: "xpath", $value}')") ||
    die "Firefox shows no $1: $(webdriver execute/sync '{"script": "return document.body.innerText", "args": []}')"
  jq -r '.[]' <<<"$found"
}

see() { element "//main[contains(., '$1')]" >/dev/null; }

press() {
  local id
  id=$(element "//button[normalize-space() = '$1'][not(@disabled)]")
  webdriver "element/$id/click" '{}' >/dev/null
}

# `fill NAME TEXT`
fill() {
  local id
  id=$(element "//input[@name = '$1']")
  webdriver "element/$id/value" "$(jq -n --arg text "$2" '{$text}')" >/dev/null
}

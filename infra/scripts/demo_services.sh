# The second half of the demo: a service from its order to its end. Sourced by demo.sh, whose helpers and emulator it uses.

# Asks again until the answer has a line that begins so, and shows that one.
await() {
  local pattern=$1 deadline=$((SECONDS + 90))
  shift
  until "$@" >"$said" && grep -Eq -- "^$pattern" "$said"; do
    [ "$SECONDS" -lt "$deadline" ] || die "$* never said: $pattern; it says: $(cat "$said")"
    sleep 0.3
  done
  run "$@"
}
edit_catalog() {
  sed "s|https://charts.example.com|$charts|; s|version: 1.0.0|version: $1|" "$ROOT/examples/services/catalog.yaml" >catalog.yaml
}

step "Offering a service: a chart repository, the emulator's own cluster, a catalog"
cd "$scratch"
# Version of the chart, and tag of its image. In the local cluster, pods of `never-ready` never are.
for version in 1.0.0:1.27 1.1.0:1.28 2.0.0:never-ready 2.0.1:1.29; do
  helm package "$ROOT/examples/services/web" --version "${version%:*}" --app-version "${version#*:}" -d charts >/dev/null
done
helm repo index charts
python3 -u -m http.server 0 --bind 127.0.0.1 --directory "$scratch/charts" >charts.out 2>charts.log &
pids+=($!)
charts=$(wait_for charts.out '.*(\(http[^)]*\)/).*' $!) || die "the chart repository did not start"
run plumb cluster create --name local --kubeconfig "$(field kubeconfig <"$home/emulator.json")"
edit_catalog 1.0.0
run plumb catalog apply catalog.yaml --yes

step "Ordering it, twice"
run plumb instance order web --size small --wait
expect 'Status +ready'
first=$(plumb instance list --json | field id)
run plumb instance order web --size large --wait

step "One edit of the catalog upgrades the fleet"
edit_catalog 1.1.0
run plumb catalog diff catalog.yaml --fleet
expect 'web: 2 instances'
run plumb catalog apply catalog.yaml --yes
await 'web +rolling +2 +0 +0' plumb fleet status

step "A version that does not start stops after the first casualty"
edit_catalog 2.0.0
run plumb catalog apply catalog.yaml --yes
await 'web +halted +2 +2 +0' plumb fleet status
run plumb instance list
[ "$(grep -Ec ' ready +1\.1\.0' "$said")" -eq 2 ] || die "both instances should still serve 1.1.0"

step "A corrected version, and a person who resumes"
edit_catalog 2.0.1
run plumb catalog apply catalog.yaml --yes
run plumb fleet resume web --reason "2.0.1 has an image that starts"
await 'web +rolling +2 +0 +0' plumb fleet status

step "An instance whose time is over removes itself"
run plumb instance extend "$first" 1s
expect 'Version +2\.0\.1$'
await 'Status +deleted' plumb instance status "$first"
expect '.* Its time is over'
cd "$ROOT"

#!/bin/sh
# Gives the workspace `seed` the runs that grow.sql copies: an apply of three changes, a plan, a failure and a drift check.
set -eu

commit() {
  printf 'resource "terraform_data" "r" {\n  count = 50\n  input = count.index < 3 ? %s : count.index\n}\n' "$1" >main.tf
  git -c user.name=bench -c user.email=bench@localhost commit -qam change
}

apply() {
  "$PLUMB" approve --yes "$("$PLUMB" run apply seed | sed -n 's/.*plumb approve //p')"
}

"$PLUMB" workspace create seed --environment staging --repo-url "$REPOSITORY"
commit 100
apply
commit var.undeclared
if "$PLUMB" run plan seed; then exit 1; fi
commit 200
"$PLUMB" run plan seed
apply
"$PLUMB" drift scan seed

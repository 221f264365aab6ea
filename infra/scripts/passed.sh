# shellcheck shell=bash
# Skips checks whose inputs have passed before. Source this file after lib.sh.

PASSED=${XDG_CACHE_HOME:-$HOME/.cache}/plumbline/passed

# `files PATHSPEC...` lists the files that are committed, or that would be by `git add`.
files() {
  local path
  git -C "$ROOT" ls-files -z --cached --others --exclude-standard --deduplicate -- "$@" |
    while read -r -d '' path; do
      [ ! -e "$ROOT/$path" ] || say "$path"
    done
}

# `copy_files DIRECTORY PATHSPEC...`
copy_files() {
  files "${@:2}" | tar --create --directory "$ROOT" --verbatim-files-from --files-from - | tar --extract --directory "$1"
}

# `unless_passed FUNCTION VERSIONS PATHSPEC...` runs the function in a copy of only these files, so it cannot depend on others.
# VERSIONS identifies the tools that are not pinned. Do not call this in a condition, which would turn off errexit.
unless_passed() (
  shopt -s inherit_errexit
  copy=$(mktemp -d)
  trap 'rm -rf "$copy"' EXIT
  copy_files "$copy" "${@:3}"
  cd "$copy" || exit
  digest=$({
    say "$2"
    cat "$SCRIPT" "$ROOT"/infra/scripts/{lib,passed}.sh "$ROOT"/{infra,core/crates/tools}/tools.yaml
    # The variables that configure the tools.
    env | sed -En '/^(TF_|CKV_|CHECKOV_|HELM_|SHELLCHECK_|PYTHON|NODE_|ESLINT_|PRETTIER_)/p' | LC_ALL=C sort
    tar --create --format gnu --sort name --mtime @0 --owner 0 --group 0 --mode go= .
  } | sha256sum)
  record=$PASSED/$1-${digest%% *}
  if [ -e "$record" ]; then
    say "Skipped $1: the same inputs passed before. To run it again, delete $PASSED."
  else
    "$1"
    install -D -m 644 /dev/null "$record" || say "warning: cannot record that $1 passed" >&2
  fi
)

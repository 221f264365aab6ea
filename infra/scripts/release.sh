#!/usr/bin/env bash
# The steps of the release workflow: `release.sh STEP`. See docs/deploy/pipelines.md.
#
#   build    builds the packages, the tarball and the images, scans the images, and saves them in target/images.tar
#   publish  pushes the saved images below $IMAGE_PREFIX, creates the GitHub release, and prints NAME=REPOSITORY@DIGEST
#   aws      deploys the saved images and the packages with the root module $DEPLOY_DIR
#   argocd   commits $SERVER_IMAGE and $EXECUTOR_IMAGE, each REPOSITORY@DIGEST, to the Argo CD example and pushes
#
# TAG is the release's Git tag.
set -euo pipefail
# shellcheck source=infra/scripts/lib.sh
. "$(dirname "$0")/lib.sh"

SAVED_IMAGES=target/images.tar
ARGOCD_VALUES=infra/helm/argocd/values.yaml

step_build() {
  local trivy image images=(plumbline-{executor,outbound,server}:"$TAG")
  infra/scripts/deploy.sh build
  infra/scripts/images.sh server
  PROFILE=dist make --no-print-directory dist
  trivy=$(tool trivy) || die "trivy is unavailable"
  local scan=("$trivy" image --image-src docker --scanners vuln --ignore-unfixed --ignorefile .config/trivy-ignore.yaml
    --timeout 20m --no-progress --skip-version-check --disable-telemetry)
  for image in "${images[@]}"; do
    "${scan[@]}" --severity HIGH "$image"
    "${scan[@]}" --severity CRITICAL --exit-code 1 "$image" || die "$image did not pass the vulnerability scan"
  done
  docker save --output "$SAVED_IMAGES" "${images[@]}"
}

step_publish() {
  local name repository image notes='Container images:'
  : "${IMAGE_PREFIX:?set it to a registry and path, such as registry.example.com/plumbline}"
  docker load --input "$SAVED_IMAGES" >&2
  for name in server executor; do
    # Repository names must be lowercase, unlike GitHub's.
    repository=${IMAGE_PREFIX,,}/$name
    docker tag "plumbline-$name:$TAG" "$repository:$TAG"
    docker push "$repository:$TAG" >&2
    image=$(docker image inspect --format '{{join .RepoDigests "\n"}}' "$repository:$TAG" | grep -F "$repository@") ||
      die "the registry returned no digest for $repository:$TAG"
    say "$name=$image"
    notes+=$'\n'"- \`$image\`"
  done
  gh release create "$TAG" --verify-tag --title "$TAG" --notes "$notes" target/dist/*.tar.gz target/dist/SHA256SUMS >&2
}

step_aws() {
  # A local state file would be lost with the runner, and the next release would create a second installation.
  grep -Eqs '^ *(backend "|cloud \{)' "${DEPLOY_DIR:?set it to your Terraform root module}"/*.tf ||
    die "the root module $DEPLOY_DIR has no remote backend"
  command -v terraform >/dev/null || install_terraform
  docker load --input "$SAVED_IMAGES"
  AUTO_APPROVE=1 infra/scripts/deploy.sh push apply
}

# `tool` would compile Rust dependencies, whose build scripts must not run with the deployment's credentials.
install_terraform() {
  local file version
  file=$(grep -o 'terraform_.*_linux_amd64\.zip' infra/images/SHA256SUMS)
  version=$(cut -d_ -f2 <<<"$file")
  mkdir -p target/terraform
  (cd target/terraform &&
    "$ROOT/infra/images/fetch.sh" "https://releases.hashicorp.com/terraform/$version/$file" "$file" &&
    unzip -oq "$file" terraform)
  PATH=$ROOT/target/terraform:$PATH
}

step_argocd() {
  local values
  values=$(with_image server "${SERVER_IMAGE:-}" <"$ARGOCD_VALUES")
  values=$(with_image executor "${EXECUTOR_IMAGE:-}" <<<"$values")
  say "$values" >"$ARGOCD_VALUES"
  git diff --quiet HEAD -- "$ARGOCD_VALUES" ||
    git -c user.name='github-actions[bot]' -c user.email='41898282+github-actions[bot]@users.noreply.github.com' \
      commit --quiet --message "helm: Deploy $TAG with Argo CD" -- "$ARGOCD_VALUES"
  git push origin HEAD
}

# `with_image NAME REPOSITORY@DIGEST` copies YAML from standard input and sets NAME.image. Comments are kept.
with_image() {
  [[ $2 =~ ^[a-z0-9._:/-]+@sha256:[0-9a-f]{64}$ ]] || die "${1^^}_IMAGE must be REPOSITORY@sha256:DIGEST"
  awk -v wanted="$1:image:" -v repository="${2%@*}" -v digest="${2#*@}" '
    /^[a-z]/ { section = $1; key = "" }
    /^  [a-z]/ { key = $1 }
    section key == wanted && /^    repository:/ { $0 = "    repository: " repository; found++ }
    section key == wanted && /^    digest:/ { $0 = "    digest: " digest; found++ }
    { print }
    END { exit found != 2 }' || die "$ARGOCD_VALUES must have the keys $1.image.repository and $1.image.digest"
}

[[ $# -eq 1 && $1 =~ ^(build|publish|aws|argocd)$ ]] || die "usage: release.sh build|publish|aws|argocd"
version=$(sed -n 's/^version = "\(.*\)"$/\1/p' Cargo.toml)
# The argocd step runs on the default branch, which may already have the next version.
[[ ${TAG:-} == "v$version" || ($1 == argocd && -n ${TAG:-}) ]] || die "TAG must be v$version, the version in Cargo.toml"
"step_$1"

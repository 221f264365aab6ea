# shellcheck shell=bash
# Code that starts the programs of the executor image, for test.sh.
: "${scratch:?}" "${project:?}"

ACCOUNT=123456789012
ACCESS_KEY_ID=AKIAIOSFODNN7EXAMPLE

# `import_branch NAME` commits $scratch/NAME, which has the directory NAME, and imports it as a workspace of that name.
import_branch() {
  local work=$scratch/$1
  git init -q -b "$1" "$work"
  git -C "$work" add --force .
  git -C "$work" -c user.name=test -c user.email=test@localhost -c commit.gpgsign=false commit -qm "Add $1"
  git -C "$work" push -q "${checkout:?}/git/smoke.git" "$1"
  quietly plumb workspace import "$CLONE_URL" --ref "$@"
}

# `await_plan WORKSPACE` starts an apply, and stores its ID in $planned_run once it awaits approval.
await_plan() {
  planned_run=$(plumb run apply "$1" --no-wait --json | jq -er .id)
  wait_for "$RUN_SECONDS" "the plan" has_planned "$planned_run"
  run_is "$planned_run" awaiting_approval || die "the plan failed: $(plumb run logs "$planned_run" | tail -n 40)"
}

has_planned() { plumb run show "$1" --json | jq -e '.completed_at != null or .status == "awaiting_approval"'; }

# `approve_and_expect TEXT` approves $planned_run, which must log the text and report no error.
approve_and_expect() {
  local logs
  plumb approve "$planned_run" --yes </dev/null >>"$scratch/commands.log" 2>&1 || true
  logs=$(plumb run logs "$planned_run" --no-color 2>&1)
  equal "the run's status and errors" "applied 0" \
    "$(plumb run show "$planned_run" --json | jq -r '"\(.status) \([.notices[]? | select(.severity == "error")] | length)"')"
  [[ $logs == *"$1"* ]] || die "the run did not log \"$1\": $logs"
}

check_hooks() {
  local stack=$scratch/hooks/hooks
  step "The manual's hooks run"
  mkdir -p "$stack"
  # shellcheck disable=SC2016
  sed -n '/^hooks:/,/^```/{/^```/!p}' docs/guides/gates.md >"$stack/plumbline.yaml"
  printf 'variable "size" {}\nresource "terraform_data" "server" { input = var.size }\n' >"$stack/main.tf"
  printf 'generate:\n\tterraform version\n\tjq -n %s >size.auto.tfvars.json\n' "'{size: 3}'" >"$stack/Makefile"
  install /dev/stdin "$stack/check-plan" <<'SH'
#!/bin/sh
jq -e '.resource_changes[0].change.after.input == 3' "$1"
SH
  install /dev/stdin "$stack/smoke-test" <<'SH'
#!/bin/sh
unzip -v >/dev/null && curl -fsS http://server:8080/api/v1/health/live && echo "The smoke test passed"
SH
  import_branch hooks
  await_plan hooks
  approve_and_expect "The smoke test passed"
}

check_eks_token() {
  local stack=$scratch/cluster/cluster server=$project-eks
  step "The kubernetes provider reaches an API server with the token of aws eks get-token"
  mkdir -p "$scratch/eks" "$stack/terraform.d"
  issue_certificate eks DNS:eks
  mv "$scratch"/eks.{crt,key} "$scratch/eks"
  openssl rand -hex 20 >"$scratch/aws-secret"
  on_exit "docker logs $server >$scratch/eks.log 2>&1; docker rm --force $server >/dev/null 2>&1"
  AWS_SECRET_ACCESS_KEY=$(<"$scratch/aws-secret") quietly docker run --detach --name "$server" --volume "$scratch/eks:/tls:ro" \
    --network "${project}_executors" --network-alias eks --env "AWS_ACCESS_KEY_ID=$ACCESS_KEY_ID" --env AWS_SECRET_ACCESS_KEY \
    plumbline-eks:test
  # The provider is committed, because executors reach no registry.
  cp -RL "$(tool kubernetes-provider)" "$stack/terraform.d/plugins"
  cp "$TEST_CA" "$stack/ca.crt"
  cat >"$stack/main.tf" <<'HCL'
provider "kubernetes" {
  host                   = "https://eks"
  cluster_ca_certificate = file("ca.crt")

  exec {
    api_version = "client.authentication.k8s.io/v1beta1"
    command     = "aws"
    args        = ["eks", "get-token", "--cluster-name", "shop"]
  }
}

data "kubernetes_all_namespaces" "all" {}

resource "kubernetes_namespace_v1" "shop" {
  metadata {
    name = "beside-${one([for name in data.kubernetes_all_namespaces.all.namespaces : name if name == "default"])}"
  }
}
HCL
  quietly plumb config set prices.download_aws false
  quietly plumb account aws create "$ACCOUNT" --name shop --region eu-west-1 --access-key-id "$ACCESS_KEY_ID" \
    --secret-file "$scratch/aws-secret"
  import_branch cluster --assign "cluster:account=$ACCOUNT,region=eu-west-1"
  wait_for 120 "the API server" docker exec "$server" curl -fsS --resolve eks:443:127.0.0.1 https://eks/readyz
  await_plan cluster
  approve_and_expect "id=beside-default"
  quietly docker rm --force "$server"
}

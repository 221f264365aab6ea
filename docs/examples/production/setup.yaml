# The business unit of docs/protect-production.md.
business_unit: default

# A secret whose environment variable is unset keeps its stored value, so CI needs none of these variables.
git_credentials:
  - name: git.example.com/acme/infra
    kind: token
    host: git.example.com
    path_prefix: acme/infra
    username: x-access-token
    token: { from_env: GIT_TOKEN }

repositories:
  - url: https://git.example.com/acme/infra.git
    forge: forgejo
    show_diffs: true

aws_accounts:
  - name: prod
    account_id: "123456789012"
    default_region: eu-west-1
    plan_role_arn: arn:aws:iam::123456789012:role/plumbline-plan
    apply_role_arn: arn:aws:iam::123456789012:role/plumbline-apply
    access_key_id: { from_env: PROD_ACCESS_KEY_ID }
    secret_access_key: { from_env: PROD_SECRET_ACCESS_KEY }

workspaces:
  - name: prod
    environment: prod
    repo_url: https://git.example.com/acme/infra.git
    dir: envs/prod
    aws_account_id: "123456789012"
    # The state stays in the backend that the code names.
    state_mode: external
    # Pushes and pull requests start runs. The default is false.
    git_enabled: true

teams:
  - name: developers
    groups: [developers]

grants:
  - team: developers
    rights: [approve]
    selector: { environments: [prod] }

approval_rules:
  - name: prod
    environment: prod
    # The lowest risk class of a change, so the rule covers every change.
    risk: tag_only
    approvers: 2
    not_author: true

integrations:
  checkov: { block_on: serious, order: beside_plan }
  drift: { interval_hours: 6 }
  webhook:
    secret: { from_env: WEBHOOK_SECRET }
  # These have their defaults.
  budget: {}
  infra-repo: {}
  infracost: {}
  inventory: {}
  notification: {}
  opa: {}
  promotion: {}
  slack: {}
  smtp: {}
  teams: {}

# Keep this last: it shows that the file is complete.
version: 2

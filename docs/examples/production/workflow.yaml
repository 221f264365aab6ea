# Shows the diff of setup.yaml in pull requests, and applies it after the merge. See docs/protect-production.md.
# Save it as .forgejo/workflows/setup.yaml. For GitHub, use .github/workflows/ and change the two marked lines.
name: Plumbline setup

on:
  pull_request:
    paths: [setup.yaml]
  push:
    branches: [main]
    paths: [setup.yaml]

# On GitHub: permissions: { contents: read, id-token: write }
enable-openid-connect: true

concurrency:
  group: setup-${{ github.ref }}
  cancel-in-progress: false

env:
  PLUMB_SERVER: https://plumbline.example.com
  # Your copy of the CLI's tarball, in the server's version.
  PLUMB_TARBALL: https://files.example.com/plumb-linux-x86_64.tar.gz

defaults:
  run:
    shell: bash

jobs:
  setup:
    # A runner with curl and jq. On GitHub: ubuntu-latest
    runs-on: docker
    steps:
      # The head of the branch, so that a retried job does not apply an older file.
      - uses: actions/checkout@v4
        with:
          ref: ${{ github.ref }}

      - name: Install plumb
        run: |
          curl -fsSL "$PLUMB_TARBALL" | tar -xz --strip-components 1 -C "$RUNNER_TEMP"
          echo "$RUNNER_TEMP/bin" >> "$GITHUB_PATH"

      # The token's subject selects the trust rule, and with it the key's rights.
      - name: Exchange the job's token for a key
        run: |
          token=$(curl -fsS -H "Authorization: Bearer $ACTIONS_ID_TOKEN_REQUEST_TOKEN" \
            "$ACTIONS_ID_TOKEN_REQUEST_URL&audience=$PLUMB_SERVER" | jq -r .value)
          key=$(curl -fsS --retry 5 -H 'Content-Type: application/json' \
            -d "{\"token\": \"$token\", \"business_unit\": \"default\"}" \
            "$PLUMB_SERVER/api/v1/auth/ci-token" | jq -r .token)
          echo "::add-mask::$key"
          echo "PLUMB_API_KEY=$key" >> "$GITHUB_ENV"

      - name: Show the diff
        if: github.event_name == 'pull_request'
        run: plumb setup diff setup.yaml

      - name: Apply, and check that no difference remains
        if: github.event_name == 'push'
        run: |
          plumb setup apply setup.yaml --yes
          plumb setup diff setup.yaml --exit-code

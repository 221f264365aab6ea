# The gates of every change and release. See docs/deploy/pipelines.md.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 3 * * *"
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  checks:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: .github/prepare-runner.sh
      - uses: actions/cache@v5
        with:
          path: ~/.cache/plumbline/dependencies
          key: dependencies-${{ hashFiles('Cargo.*', 'tests/provider/Cargo.*') }}
          restore-keys: dependencies-
      - run: .ci/run
        env:
          # Other runs choose a third of the extended suite by commit.
          EXTENDED: ${{ (github.event_name == 'schedule' || github.ref_type == 'tag') && 'all' || '' }}

  security:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: .github/prepare-runner.sh
      - run: infra/scripts/static.sh secrets advisories

  deployment-tests:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: .github/prepare-runner.sh docker
      - run: make test-deploy

# Scans the base image and the pinned tools, without compiling Plumbline. See docs/contributing/pipelines.md.
name: Image scan

on:
  pull_request:
    paths: [infra/images/**, infra/scripts/image_scan.sh, .config/trivy-ignore.yaml]
  schedule:
    - cron: "43 4 * * *"
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  tools:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: .github/prepare-runner.sh tools
      - run: infra/scripts/image_scan.sh
        env:
          VENDOR_FINDINGS: ${{ github.ref_type == 'tag' && 'warn' || 'fail' }}

# Builds a tagged version once, publishes it and deploys it. See docs/contributing/pipelines.md.
name: Release

on:
  push:
    tags: ["v*"]

permissions: {}

# One release at a time, and never cancelled in the middle of an apply.
concurrency:
  group: release
  cancel-in-progress: false

env:
  TAG: ${{ github.ref_name }}

jobs:
  # The gates take hours, so a wrong tag is refused first.
  version:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: infra/scripts/release.sh check

  gates:
    needs: version
    uses: ./.github/workflows/ci.yml
    permissions:
      contents: read

  scan-tools:
    needs: version
    uses: ./.github/workflows/image-scan.yml
    permissions:
      contents: read

  # Runs the build scripts of dependencies, so it can write nowhere. It restores no cache, which other jobs could have written.
  build:
    needs: [gates, scan-tools]
    strategy:
      fail-fast: false
      matrix:
        part: [executor, server, tarball]
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
        # The AWS deployment is x86-64.
        include:
          - { part: outbound, runner: ubuntu-24.04 }
          - { part: lambda, runner: ubuntu-24.04 }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 180
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      # The other parts compile in Docker.
      - run: .github/prepare-runner.sh ${{ matrix.part == 'lambda' && 'rust tools' || '' }}
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          package-manager-cache: false
      - run: infra/scripts/release.sh build ${{ matrix.part }}
      - uses: actions/upload-artifact@v7
        with:
          name: release-${{ matrix.part }}-${{ runner.arch }}
          path: |
            target/images/*.tar
            target/lambda/*.zip
            target/dist/*.tar.gz
          if-no-files-found: error
          # As long as a deployment can wait for approval.
          retention-days: 30

  build-macos:
    needs: [gates, scan-tools]
    strategy:
      fail-fast: false
      matrix:
        architecture: [arm64, x86_64]
    runs-on: macos-15
    timeout-minutes: 90
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: .github/prepare-runner.sh rust
      - run: infra/scripts/dist_macos.sh ${{ matrix.architecture }}
      - uses: actions/upload-artifact@v7
        with:
          name: release-macos-${{ matrix.architecture }}
          # Paths in the artifact start at the first wildcard, and must include dist/.
          path: target/dist*/*.tar.gz
          if-no-files-found: error
          retention-days: 30

  scan-images:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: .github/prepare-runner.sh tools
      - &download
        uses: actions/download-artifact@v8
        with:
          pattern: release-*
          merge-multiple: true
          path: target
      - run: infra/scripts/image_scan.sh target/images/*.tar
        env:
          VENDOR_FINDINGS: warn

  publish:
    needs: [scan-images, build-macos]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: write
      packages: write
    outputs:
      server: ${{ steps.publish.outputs.server }}
      executor: ${{ steps.publish.outputs.executor-zstd }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: .github/prepare-runner.sh
      - *download
      - uses: docker/login-action@v4
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ github.token }}
      - id: publish
        run: infra/scripts/release.sh publish >>"$GITHUB_OUTPUT"
        env:
          IMAGE_PREFIX: ghcr.io/${{ github.repository }}
          GH_TOKEN: ${{ github.token }}

  aws:
    needs: publish
    if: vars.AWS_ROLE_ARN != ''
    runs-on: ubuntu-24.04
    timeout-minutes: 110
    environment: production
    permissions:
      contents: read
      id-token: write
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - *download
      - uses: aws-actions/configure-aws-credentials@v6
        with:
          role-to-assume: ${{ vars.AWS_ROLE_ARN }}
          aws-region: ${{ vars.AWS_REGION }}
          # Longer than the job, so that Terraform can always write its state.
          role-duration-seconds: 7200
      - run: infra/scripts/release.sh aws
        env:
          DEPLOY_DIR: ${{ vars.DEPLOY_DIR }}

  # Argo CD deploys this commit, so it needs the same approval as the deployment to AWS.
  argocd:
    needs: publish
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    environment: production
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v6
        with:
          ref: main
          ssh-key: ${{ secrets.ARGOCD_DEPLOY_KEY }}
      - run: infra/scripts/release.sh argocd
        env:
          SERVER_IMAGE: ${{ needs.publish.outputs.server }}
          EXECUTOR_IMAGE: ${{ needs.publish.outputs.executor }}

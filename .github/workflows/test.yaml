name: Test

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: true

jobs:
  list:
    runs-on: ubuntu-24.04
    outputs:
      suites: ${{ steps.list.outputs.suites }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 24 }
      - id: list
        run: echo "suites=$(node scripts/ci/workflow-suites.ts)" >>"$GITHUB_OUTPUT"

  test:
    needs: list
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    # The suites install Debian's packages, and create network namespaces and containers.
    container:
      image: golang:1.26-bookworm
      options: --privileged --init --volume /tmp --volume /var/lib/containers
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(needs.list.outputs.suites) }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { fetch-depth: 0, persist-credentials: false }
      # Lodestar needs Node.js 20. Windlass installs its own.
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 20 }
      - uses: mamba-org/setup-micromamba@v2
        with: { init-shell: none }
      - run: |
          git config --global --add safe.directory "$PWD"
          .ci/run "$SUITE"
        env:
          SUITE: ${{ matrix.suite }}

  # Neither this job nor its script has run yet.
  cluster:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 24 }
      # The runner has Docker, buildah, Go, kubectl and Helm.
      - run: |
          GOBIN=$RUNNER_TEMP/tools/bin go install sigs.k8s.io/kind@v0.30.0
          echo "$RUNNER_TEMP/tools/bin" >>"$GITHUB_PATH"
      - run: test/support/servers/kind/up "$RUNNER_TEMP/kind.yaml"
      - run: .ci/run cluster-smoke cluster-test-requests cluster-stored-data
        env:
          KUBECONFIG: ${{ runner.temp }}/kind.yaml
          REGISTRY: localhost:5001

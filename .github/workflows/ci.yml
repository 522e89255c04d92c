name: CI

on:
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

jobs:
  pass:
    name: ${{ matrix.pass }}
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    # The passes install Debian's packages, and some tests mount volumes and create namespaces.
    container:
      image: golang:1.27-bookworm
      options: --init --privileged
    strategy:
      fail-fast: false
      matrix:
        pass: [start, lint, short, install, server, plan, storage, cluster, load, cli, released]
    env:
      # The checkout belongs to another user than the container's root.
      GIT_CONFIG_COUNT: 1
      GIT_CONFIG_KEY_0: safe.directory
      GIT_CONFIG_VALUE_0: '*'
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          # The lint compares with the previous release.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 26
      - uses: actions/cache@0057852bfaa89a56745cba8c7296529d2fc39830 # v4.3.0
        with:
          path: ~/.cache/etcdmark-peers
          key: peers-${{ matrix.pass }}-${{ hashFiles('test/peers/**', '.ci/passes.mjs') }}
          restore-keys: peers-
      - run: .ci/run ${{ matrix.pass }}

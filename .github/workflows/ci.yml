name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  # A change runs the gate. Nightly and manual runs have a job for each suite of ".ci/run --list".
  select:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      suites: ${{ steps.list.outputs.suites }}
    steps:
      - uses: actions/checkout@v5.0.0
        with:
          persist-credentials: false
      - id: list
        run: |
          case $GITHUB_EVENT_NAME in
            schedule | workflow_dispatch) suites=$(.ci/run --list | jq -Rnc '[inputs | split(" ")[0]]') ;;
            *) suites='["gate"]' ;;
          esac
          echo "suites=$suites" >>"$GITHUB_OUTPUT"

  run:
    name: ${{ matrix.suite }}
    needs: select
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(needs.select.outputs.suites) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    env:
      SUITE: ${{ matrix.suite }}
    steps:
      - uses: actions/checkout@v5.0.0
        with:
          persist-credentials: false
          fetch-depth: 0 # the releases are built from the history
      # Sets GRAALVM_HOME. The next step puts Temurin before it on the PATH.
      - if: startsWith(matrix.suite, 'native')
        uses: graalvm/setup-graalvm@v1.4.5
        with:
          distribution: graalvm-community
          java-version: 25
          set-java-home: false
      - uses: actions/setup-java@v5.0.0
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - uses: stCarolas/setup-maven@v5
        with:
          maven-version: 3.10.3
      - uses: actions/setup-python@v6.0.0
        with:
          python-version-file: .python-version
      - uses: actions/setup-go@v6.0.0
        with:
          go-version-file: agent/discovery/src/test/go-bexpr/go.mod
          cache: false
      - uses: actions/setup-node@v5.0.0
        with:
          node-version-file: .ci/gate/lint-tools/package.json
      - if: matrix.suite != 'gate'
        uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - uses: actions/cache@v4.2.4
        with:
          path: ~/.cache/rollcall/releases
          key: releases-${{ hashFiles('.ci/releases', '.ci/build-releases') }}
      # Root installs missing packages and creates network namespaces.
      - run: sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" "GRAALVM_HOME=$GRAALVM_HOME" "HOME=$HOME" CI=true bash .ci/run "$SUITE"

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

env:
  # Nightly and manual runs take all tests. Other runs take their number as the seed: ten in a row cover all long tests, and a
  # repeated run keeps its seed.
  SAMPLE: ${{ (github.event_name == 'schedule' || github.event_name == 'workflow_dispatch') && 'all' || github.run_number }}
  SEED: ${{ github.run_number }}

jobs:
  verify:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5.0.0
        with:
          persist-credentials: false
          fetch-depth: 0 # the releases are built from the history
      # Sets GRAALVM_HOME. The next step puts Java 17 before it on the PATH.
      - uses: graalvm/setup-graalvm@v1.4.5
        with:
          distribution: graalvm-community
          java-version: 25
          set-java-home: false
      - uses: actions/setup-java@v5.0.0
        with:
          distribution: temurin
          java-version: 17
          cache: maven
      - uses: actions/cache@v4.2.4
        with:
          path: ~/.cache/rollcall/releases
          key: releases-${{ hashFiles('.ci/releases', '.ci/build-releases') }}
      # Root installs missing packages and creates network namespaces.
      - run: sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" "GRAALVM_HOME=$GRAALVM_HOME" "HOME=$HOME" CI=true "SAMPLE=$SAMPLE" "SEED=$SEED" bash .ci/run

  native:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5.0.0
        with:
          persist-credentials: false
      # Sets GRAALVM_HOME. The next step puts Java 17 before it on the PATH.
      - uses: graalvm/setup-graalvm@v1.4.5
        with:
          distribution: graalvm-community
          java-version: 25
          set-java-home: false
      - uses: actions/setup-java@v5.0.0
        with:
          distribution: temurin
          java-version: 17
          cache: maven
      - run: mvn -B package -Pnative -Pdist -DskipTests
      - run: sudo .ci/dist-check --native

name: Release

on:
  push:
    tags: ['v*']

permissions: {}

concurrency:
  group: release-${{ github.ref }}

env:
  RELEASE_REGISTRY: ${{ vars.RELEASE_REGISTRY }}

jobs:
  # Maven and its plugins run without a token that can write.
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v5.0.0
        with:
          persist-credentials: false
      # Sets GRAALVM_HOME. The next step puts Temurin before it on the PATH.
      - uses: graalvm/setup-graalvm@v1.4.5
        with:
          distribution: graalvm-community
          java-version: 25
          set-java-home: false
      - uses: actions/setup-java@v5.0.0
        with:
          distribution: temurin
          java-version: 25
      - uses: stCarolas/setup-maven@v5
        with:
          maven-version: 3.10.3
      # The runner has the other programs of both jobs.
      - run: sudo apt-get update && sudo apt-get install -y debian-archive-keyring debootstrap qemu-user-static
      # Root creates the namespaces in which the images are built.
      - run: >-
          sudo --preserve-env=JAVA_HOME,GRAALVM_HOME,RELEASE_REGISTRY,GITHUB_REPOSITORY env "PATH=$PATH"
          .ci/release build "$GITHUB_REF_NAME"
      - uses: actions/upload-artifact@v4.6.2
        with:
          name: release
          path: target/release
          compression-level: 0
          if-no-files-found: error
          overwrite: true

  # After a failure, run only this job again: it continues with the same files.
  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v5.0.0
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v5.0.0
        with:
          name: release
          path: target/release
      - run: .ci/release publish "$GITHUB_REF_NAME"
        env:
          GITHUB_TOKEN: ${{ github.token }}

# The process tests of "releases" on the native executable.
# shellcheck shell=bash
step releases .ci/build-releases
build_native
step tests native_tests releases -Pfull

# The process tests of "releases" and "bench" on the native executable.
# shellcheck shell=bash
step releases .ci/build-releases
build_native
step releases native_tests releases -Pfull
step bench native_tests bench -Pfull

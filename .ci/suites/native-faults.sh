# The process tests of "faults" on the native executable.
# shellcheck shell=bash
build_native
step faults native_tests faults -Pfull

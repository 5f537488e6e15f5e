# The process tests of "bench" on the native executable.
# shellcheck shell=bash
build_native
step bench native_tests bench -Pfull

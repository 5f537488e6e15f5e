# The process tests of "floods" on the native executable.
# shellcheck shell=bash
build_native
step floods native_tests floods -Pfull

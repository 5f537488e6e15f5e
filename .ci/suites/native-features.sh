# The process tests of "features" on the native executable.
# shellcheck shell=bash
build_native
step features native_tests features -Pfull

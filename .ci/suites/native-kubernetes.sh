# The process tests of "kubernetes" on the native executable.
# shellcheck shell=bash
build_native
step kubernetes native_tests kubernetes -Pfull

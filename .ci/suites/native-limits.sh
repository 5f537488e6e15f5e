# The process tests of "limits" on the native executable.
# shellcheck shell=bash
build_native
step limits native_tests limits -Pfull

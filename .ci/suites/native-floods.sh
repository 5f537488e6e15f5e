# The process tests of "floods" and "disks" on the native executable.
# shellcheck shell=bash
build_native
step floods native_tests floods -Pfull
step disks native_tests disks -Pfull

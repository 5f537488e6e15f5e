# The process tests of "disks" on the native executable.
# shellcheck shell=bash
build_native
step disks native_tests disks -Pfull

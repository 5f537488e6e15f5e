# The process tests of "etcd" on the native executable.
# shellcheck shell=bash
build_native
step etcd native_tests etcd -Pfull

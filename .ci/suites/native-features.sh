# The process tests of "features" and "etcd" on the native executable.
# shellcheck shell=bash
build_native
step features native_tests features -Pfull
step etcd native_tests etcd -Pfull

# Small heaps, large stores and registries, and overload.
# shellcheck shell=bash
build
step tests process_tests limits -Pfull

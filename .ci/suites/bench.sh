# The benchmarks run and print their tables.
# shellcheck shell=bash
build
step tests process_tests bench -Pfull

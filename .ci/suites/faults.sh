# Clusters and discovery under crashes, partitions, snapshots and changes of membership.
# shellcheck shell=bash
build
step tests process_tests faults -Pfull

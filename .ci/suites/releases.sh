# Upgrades from the last release and back, handovers, and agents of two builds together.
# shellcheck shell=bash
step releases .ci/build-releases
build
step tests process_tests releases -Pfull

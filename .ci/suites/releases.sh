# Upgrades from each release and back, handovers, and agents of several releases together.
# shellcheck shell=bash
step releases .ci/build-releases
build
step tests process_tests releases -Pfull

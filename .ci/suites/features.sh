# Agents and commands as processes: registration, lookups, DNS, access, the start, and several hosts.
# shellcheck shell=bash
build
step tests process_tests features -Pfull
step hosts .ci/suites/checks/hosts-check
step tutorial .ci/suites/checks/tutorial-check

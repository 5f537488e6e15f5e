# Clients that flood an agent with records or queries.
# shellcheck shell=bash
build
step tests process_tests floods -Pfull

# Gateways under partial failures beside plain ones, and under ordinary traffic beside a direct connection.
# shellcheck shell=bash
build
step programs .ci/install caddy envoy haproxy nft nginx traefik
step archive agent/target/rollcall archive
step failures .ci/suites/checks/gateways-check
step traffic .ci/suites/checks/traffic-check

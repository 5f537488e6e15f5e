# Gateways and DNS under requests while instances, hosts, quorums and links fail.
# shellcheck shell=bash
build
step programs .ci/install caddy envoy haproxy nft nginx traefik
step archive agent/target/rollcall archive
step drill .ci/suites/checks/disasters-check

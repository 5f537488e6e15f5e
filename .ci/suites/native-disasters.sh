# The drill of "disasters" on the native executable.
# shellcheck shell=bash
build_native
step programs .ci/install caddy envoy haproxy nft nginx traefik
step drill .ci/suites/checks/disasters-check --rollcall deploy/target/native/rollcall

# The chart, injection and the sync with a real API server; the other files in deploy.
# shellcheck shell=bash
build
step tests process_tests kubernetes -Pfull
step programs .ci/install envoy haproxy nginx prometheus
step deploy .ci/suites/checks/deploy-check
step archive agent/target/rollcall archive
step rollout .ci/suites/checks/rollout-check

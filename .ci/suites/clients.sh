# Other programs with the shipped files: gateways, Consul's and etcd's clients, Spring, a browser and the libraries.
# shellcheck shell=bash
build
step example mvn -B -q -f sidecar-examples/spring package
step tests process_tests clients -Pfull
step consul unit_tests consul
step consumers .ci/suites/checks/consumer-check
step starter .ci/suites/checks/spring-check
step programs .ci/install envoy eureka-clients go node npm prometheus socat
step archive agent/target/rollcall archive
step rules .ci/suites/checks/rules-check
step hosts .ci/suites/checks/spring-hosts-check
step eureka .ci/suites/checks/eureka-check
step frameworks .ci/suites/checks/frameworks-check

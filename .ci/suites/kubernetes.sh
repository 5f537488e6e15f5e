# The chart, injection, the sync and the manual's commands on a node with a real kubelet; the other files in deploy.
# shellcheck shell=bash
build
step tests process_tests kubernetes -Pfull
step programs .ci/install envoy haproxy nginx prometheus
step deploy .ci/suites/checks/deploy-check
step node .ci/install busybox catatonit cni conntrack containerd docker-registry kube-proxy kube-scheduler kubectl kubelet runc skopeo
step image mvn -B -q package -Pdist -DskipTests -Dspotless.check.skip '-Derrorprone.excluded=.*'
step archive agent/target/rollcall archive
step cluster .ci/suites/checks/kubernetes-check

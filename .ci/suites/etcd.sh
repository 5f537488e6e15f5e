# Comparisons with a real etcd, etcdctl, and the conformance tables against etcd 3.7.
# shellcheck shell=bash
conformance() {
    .ci/install etcd-3.7
    ! command -v etcd-3.7 || verify -Pprebuilt,conformance-etcd -pl agent/testing/it -am -Dtest=EtcdConformanceTest -Detcd.binary=etcd-3.7
}

build
step tests process_tests etcd -Pfull
step etcdctl .ci/suites/checks/etcdctl-check
step conformance conformance

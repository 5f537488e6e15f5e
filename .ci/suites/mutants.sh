# The simulators detect each defective variant of Raft, of a member and of discovery.
# shellcheck shell=bash
build
step tests unit_tests mutants -T1 -Dtest.jit=-XX:+TieredCompilation

# What every change must pass: lint, unit tests, pinned seeds, the demo, the promises and safety.
# shellcheck shell=bash
# Error Prone checks all main code, and the tests that differ from those of the last release. The suite "lint" has the others.
verify_with_changed_tests() {
    local release unchanged
    release=$(awk '/^[0-9a-f]/ { print $1 }' .ci/releases)
    unchanged=$(git diff --no-renames --name-only "$release" | grep -vxFf - <(git ls-tree -r --name-only "$release") |
        sed -n 's|.*/src/test/java/\(.*\)\.java$|\1|p' | paste -sd '|') || unchanged=
    delete_classes
    verify -Pnative -Dnative.skip "-Derrorprone.excluded=.*/(generated-sources/.*|src/test/java/($unchanged)[.]java)"
}

# The demo must leave nothing in the checkout, not even files that Git ignores.
demo() {
    local before
    ./rollcall --version
    before=$(checkout_files)
    ./rollcall demo --check
    diff <(echo "$before") <(checkout_files) || { echo "run: the demo has changed the checkout" >&2 && return 1; }
}

# Leaves out the directories of the steps that run beside the demo.
checkout_files() {
    find . \( -name .git -o -path ./target/ci -o -path ./target/lint -o -path ./raft/target -o -path './registry*/target' \) -prune \
        -o -type d -print -o -printf '%p %s %T@\n' | sort
}

step programs .ci/install shellcheck go node npm
step releases .ci/build-releases
compile verify verify_with_changed_tests
# These two depend on no timing, and the demo mostly waits.
step lint .ci/gate/lint &
step simulators unit_tests simulators -pl raft,registry/core -am &
step readme .ci/suites/checks/tutorial-check --readme
step demo demo
step members unit_tests members -pl agent/store -am
wait_for_steps
step promises process_tests promises "-Dtest.ci=${CI:-false}"
step safety process_tests safety "-Dtest.ci=${CI:-false}"

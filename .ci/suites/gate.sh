# What every change must pass: lint, unit tests, pinned seeds, the demo, the promises and safety.
# shellcheck shell=bash
# Error Prone sees only what is compiled, so no class of an earlier build may remain.
verify_all_sources() {
    find . -maxdepth 4 \( -path '*/target/classes' -o -path '*/target/test-classes' \) -prune -exec rm -r {} +
    # This much work repays the second JIT compiler, which .mvn/jvm.config turns off.
    export MAVEN_OPTS="-XX:TieredStopAtLevel=4 -XX:ReservedCodeCacheSize=512m ${MAVEN_OPTS:-}"
    verify -Pnative -Dnative.skip '-Derrorprone.excluded=.*/generated-sources/.*'
}

# The demo must leave nothing in the checkout, not even files that Git ignores.
demo() {
    local before
    ./rollcall --version
    before=$(checkout_files)
    ./rollcall demo --check
    diff <(echo "$before") <(checkout_files) || { echo "run: the demo has changed the checkout" >&2 && return 1; }
}
checkout_files() { find . \( -name .git -o -path ./target/ci \) -prune -o -type d -print -o -printf '%p %s %T@\n' | sort; }

step programs .ci/install shellcheck node npm
step releases .ci/build-releases
step lint .ci/lint
compile verify verify_all_sources
step simulators unit_tests simulators -pl raft,storage,registry -am
step readme .ci/tutorial-check
step demo demo
step promises process_tests promises "-Dtest.ci=${CI:-false}"
step safety process_tests safety "-Dtest.ci=${CI:-false}"

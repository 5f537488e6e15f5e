# The steps that several suites share. .ci/run reads this file.
# shellcheck shell=bash

# Where .ci/install puts the programs that Debian lacks.
export PATH=$PATH:$PWD/target/clients/bin
export GRPC_PYTHON=${GRPC_PYTHON:-$PWD/target/clients/envoy/bin/python}

executable=deploy/target/native/rollcall
has_jars=false
has_executable=false

# verify OPTION...: runs "mvn -B verify". The modules after a failed test are still built and tested.
verify() {
    local output status=0
    output=$(mktemp)
    # Failsafe would report the failures of an earlier step again.
    rm -f ./*/{,*/,*/*/}target/failsafe-reports/failsafe-summary.xml
    mvn -B verify -Dmaven.test.failure.ignore "$@" 2>&1 | tee "$output" || status=$?
    ! grep -aq '^\[ERROR]' "$output" || status=1
    rm "$output"
    return "$status"
}

# compile NAME COMMAND...: a step that builds all modules. Later steps use its classes and jars, by the profile "prebuilt".
compile() {
    local last_module=agent/testing/releases/target/skipped-tests.txt
    rm -f "$last_module"
    step "$@"
    [ -f "$last_module" ] || stop "the build has failed"
    has_jars=true
}

# Error Prone sees only what is compiled, so no class of an earlier build may remain for it.
delete_classes() { find . -maxdepth 5 \( -path '*/target/classes' -o -path '*/target/test-classes' \) -prune -exec rm -r {} +; }

# Builds without the checks and the tests that the gate has.
build() {
    "$has_jars" || compile build mvn -B -q verify -Pnative -Dnative.skip -DskipTests -Dspotless.check.skip '-Derrorprone.excluded=.*'
}

build_native() {
    build
    ! "$has_executable" || return 0
    rm -rf "${executable%/*}"
    step toolchain .ci/install cc zlib zip unzip xz
    step executable deploy/native/build
    [ -f "$executable" ] || stop "there is no native executable"
    has_executable=true
}

# run_section PROPERTY SECTION OPTION...: installs the programs of a section of .ci/tests, and passes its tests to Maven.
run_section() {
    local programs tests
    read -ra programs < <(grep "^\[$2]" .ci/tests) || { echo "run: .ci/tests has no section [$2]" >&2 && return 1; }
    .ci/install "${programs[@]:1}"
    tests=$(awk -v title="[$2]" '/^\[/ { inside = $1 == title } inside && $1 ~ /^[A-Z]/ { print $1 }' .ci/tests | paste -sd ,)
    verify -Pprebuilt "-D$1=$tests" "${@:3}"
}

# These take a section and options for Maven. Process tests run one module at a time, so that a long one is alone.
unit_tests() { run_section test "$@" -DskipITs; }
process_tests() { run_section it.test "$@" -T1; }
native_tests() { process_tests "$@" "-Drollcall.native=$PWD/$executable"; }

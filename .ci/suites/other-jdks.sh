# The library, the commands and the agent on Java 17, and on the newest Java that Debian has or that of NEWEST_JAVA_HOME.
# shellcheck shell=bash
link_runtimes() {
    local newest
    .ci/install java17 patchelf
    newest=${NEWEST_JAVA_HOME:-$(.ci/suites/newest-jdk)}
    ln -sfn "/usr/lib/jvm/java-17-openjdk-$(dpkg --print-architecture)" target/oldest-jdk
    ln -sfn "$newest" target/newest-jdk
    target/newest-jdk/bin/java -version
}

build
step runtimes link_runtimes
step oldest process_tests other-jdks "-Djvm=$PWD/target/oldest-jdk/bin/java"
step newest process_tests other-jdks "-Djvm=$PWD/target/newest-jdk/bin/java"

# The library, the commands and the agent on Java 17, and on the newest Java that Debian has or that of NEWEST_JAVA_HOME.
# shellcheck shell=bash
on_java() {
    "$1/bin/java" -version
    process_tests other-jdks "-Djvm=$1/bin/java"
}

on_oldest_java() {
    .ci/install java17
    on_java /usr/lib/jvm/java-17-openjdk-"$(dpkg --print-architecture)"
}

on_newest_java() {
    local home
    .ci/install patchelf
    home=${NEWEST_JAVA_HOME:-$(.ci/suites/newest-jdk)}
    on_java "$home"
}

build
step oldest on_oldest_java
step newest on_newest_java

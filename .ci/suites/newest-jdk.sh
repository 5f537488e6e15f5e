# The library, the commands and the agent on the newest Java that Debian has, or on that of NEWEST_JAVA_HOME.
# shellcheck shell=bash
link_newest_java() {
    local home
    .ci/install patchelf
    home=${NEWEST_JAVA_HOME:-$(.ci/suites/newest-jdk)}
    ln -sfn "$home" target/newest-jdk
    target/newest-jdk/bin/java -version
}

build
step runtime link_newest_java
step tests process_tests newest-jdk "-Djvm=$PWD/target/newest-jdk/bin/java"

# Error Prone on all Java files, including the tests that have not changed since the newest release.
# shellcheck shell=bash
delete_classes
compile java mvn -B -q verify -Pnative -Dnative.skip -DskipTests '-Derrorprone.excluded=.*/generated-sources/.*'

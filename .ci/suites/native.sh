# Each route, gRPC method and command on the native executable; its archive and its image.
# shellcheck shell=bash
step releases .ci/build-releases
build_native
step tests native_tests native
step artifacts .ci/suites/checks/dist-check

# Half an hour of churn at the smallest memory: heap, descriptors, metrics and files must level off.
# shellcheck shell=bash
build
step tests process_tests soak

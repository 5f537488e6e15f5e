# Power loss, full and damaged disks, and backups.
# shellcheck shell=bash
build
step tests process_tests disks -Pfull

# The release archive, the Debian package with its systemd unit, and the container image.
# shellcheck shell=bash
step programs .ci/install debootstrap systemd-nspawn
step artifacts .ci/suites/checks/dist-check
step systemd .ci/suites/checks/systemd-check

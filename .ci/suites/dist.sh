# The release archive, the Debian package with its systemd unit, and the container image.
# shellcheck shell=bash
step programs .ci/install debootstrap systemd-nspawn
step artifacts .ci/dist-check
step systemd .ci/systemd-check

"""The disk and the wall clock of an agent. A preloaded library controls each, through a file in the host's directory."""

import struct
from pathlib import Path

from .layout import CHECKOUT, HERE
from .network import Host

DISK = CHECKOUT / "agent/testing/it/src/test/native/disk.c"
CLOCK = HERE / "clock.c"


def data_directory(host: Host) -> Path:
    return host.directory.resolve() / f"{host.name}.rollcall"


def preload(host: Host, source: Path) -> list[str]:
    """Compiles a library once for a row, and returns the words that precede the command of an agent."""
    library = host.directory.parent / f"{source.stem}.so"
    if not library.exists():
        host.run("cc", "-std=gnu23", "-O2", "-fPIC", "-shared", "-o", library, source, "-ldl")
    shift_clock(host, 0)
    return ["env", f"LD_PRELOAD={library}", f"DISK_DIR={data_directory(host)}", f"DISK_FAULTS={host.directory}/disk-faults",
            f"CLOCK_SHIFT={host.directory}/clock-shift"]


def stall_disks(hosts: list[Host], stalled: bool = True) -> None:
    for host in hosts:
        (host.directory / "disk-faults").write_text("write * stall\nfsync * stall\n" if stalled else "")


def shift_clock(host: Host, seconds: int) -> None:
    # The agent has mapped the file, so it must not be truncated.
    path = host.directory / "clock-shift"
    path.touch()
    with path.open("r+b") as file:
        file.write(struct.pack("q", seconds))

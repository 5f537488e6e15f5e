"""Creates two network namespaces, 10.1.0.0/24 and 10.2.0.0/24, whose only route is a slow link between them.

Usage: unshare --user --map-root-user --net python3 link.py ROUND_TRIP_MS

It prints the id of a process in each namespace, for nsenter. SIGUSR1 cuts the link without a notice to either side, and SIGUSR2
repairs it. It ends with its input. Many kernels lack netem, so this program delays the IP packets between two TUN devices.
"""

import collections
import fcntl
import os
import select
import signal
import struct
import subprocess
import sys
import time

TUNSETIFF = 0x400454CA
TUN_WITHOUT_PACKET_INFO = 0x1001
MTU = 1500


class Site:
    def __init__(self, number, other):
        self.holder = subprocess.Popen(["unshare", "--net", "sh", "-c", "echo; exec cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.holder.stdout.readline()
        self.device = os.open("/dev/net/tun", os.O_RDWR)
        fcntl.ioctl(self.device, TUNSETIFF, struct.pack("16sH22x", b"wan", TUN_WITHOUT_PACKET_INFO))
        subprocess.run(["ip", "link", "set", "wan", "netns", str(self.holder.pid)], check=True)
        setup = f"""link set lo up
            address add 10.{number}.0.1/24 dev lo
            link set wan mtu {MTU} txqueuelen 10000 up
            route add 10.{other}.0.0/24 dev wan src 10.{number}.0.1
            """
        subprocess.run(["nsenter", f"--target={self.holder.pid}", "--net", "ip", "-batch", "-"], input=setup, text=True, check=True)


def main():
    delay = float(sys.argv[1]) / 2000
    east, west = Site(1, 2), Site(2, 1)
    peers = {east.device: west.device, west.device: east.device}
    in_flight = collections.deque()
    cut = False

    def switch(number, _frame):
        nonlocal cut
        cut = number == signal.SIGUSR1
        print("cut" if cut else "repaired", flush=True)

    signal.signal(signal.SIGUSR1, switch)
    signal.signal(signal.SIGUSR2, switch)
    print(east.holder.pid, west.holder.pid, flush=True)
    while True:
        timeout = max(0, in_flight[0][0] - time.monotonic()) if in_flight else 1
        for source in select.select([sys.stdin, *peers], [], [], timeout)[0]:
            if source is sys.stdin:
                return
            in_flight.append((time.monotonic() + delay, peers[source], os.read(source, MTU)))
        while in_flight and in_flight[0][0] <= time.monotonic():
            _, target, packet = in_flight.popleft()
            if not cut:
                os.write(target, packet)


main()

"""Hosts as network namespaces around one router, which has no route to anything else."""

import contextlib
import copy
import ctypes
import os
import signal
import socket
import subprocess
import time
from collections.abc import Callable, Iterable
from itertools import product
from pathlib import Path

ROUTER = "10.0.0.1"
TIMEOUT_SECONDS = 180

Word = str | Path


class DrillError(Exception):
    """A row cannot be played to its end."""


def listens(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def ip(namespace: str, *commands: str) -> None:
    subprocess.run(["ip", "-netns", namespace, "-batch", "-"], input="\n".join(commands), text=True, check=True)


class Host:
    """A namespace with a working directory and named programs. Each program has a process group, and a log in that directory."""

    def __init__(self, namespace: str, address: str, directory: Path) -> None:
        self.namespace = namespace
        self.address = address
        self.directory = directory
        self.name = directory.name
        self.programs: dict[str, subprocess.Popen[bytes]] = {}
        self._nsenter = ["nsenter", f"--net=/run/netns/{namespace}"]
        directory.mkdir(parents=True)
        subprocess.run(["ip", "netns", "add", namespace], check=True)

    def enter(self) -> None:
        """Moves the calling thread to this host, and with it the threads that it starts afterwards."""
        with open(f"/run/netns/{self.namespace}") as namespace:
            if ctypes.CDLL(None).setns(namespace.fileno(), 0):
                raise DrillError(f"cannot enter the network of {self.name}")

    def with_directory(self, name: str) -> Host:
        """Returns this host with another working directory and programs of its own, which the caller has to end."""
        other = copy.copy(self)
        other.directory, other.programs = self.directory / name, {}
        other.directory.mkdir()
        return other

    def start(self, program: str, *command: Word) -> None:
        own_home = os.environ | {"XDG_STATE_HOME": str(self.directory.resolve())}  # where a voter notes its store
        with open(self.directory / f"{program}.log", "ab") as log:
            self.programs[program] = subprocess.Popen([*self._nsenter, *command], cwd=self.directory, stdin=subprocess.DEVNULL,
                                                      stdout=log, stderr=log, start_new_session=True, env=own_home)

    def run(self, *command: Word) -> str:
        try:
            result = subprocess.run([*self._nsenter, *command], cwd=self.directory, stdin=subprocess.DEVNULL, capture_output=True,
                                    text=True, timeout=TIMEOUT_SECONDS, check=False)
        except subprocess.TimeoutExpired as error:
            raise DrillError(f"{self.name}: '{' '.join(map(str, command))}' has not ended in {TIMEOUT_SECONDS} s") from error
        if result.returncode:
            raise DrillError(f"{self.name}: '{' '.join(map(str, command))}' has failed: {result.stderr.strip()}")
        return result.stdout

    def stop(self, program: str, how: signal.Signals) -> None:
        process = self.programs.pop(program)
        process.send_signal(how)
        process.wait(TIMEOUT_SECONDS)
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)

    def freeze(self, *programs: str) -> None:
        for program in programs:
            os.killpg(self.programs[program].pid, signal.SIGSTOP)

    def thaw(self, program: str) -> None:
        os.killpg(self.programs[program].pid, signal.SIGCONT)

    def kill(self, *programs: str) -> None:
        processes = [self.programs.pop(program) for program in programs]
        for process in processes:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
        for process in processes:
            process.wait()


class Network:
    """The hosts of one row. A router drops packets in silence; on a bridge, a failed ARP request would notify the sender."""

    def __init__(self, directory: Path, names: Iterable[str]) -> None:
        self._router = f"router-{directory.name}"
        subprocess.run(["ip", "netns", "add", self._router], check=True)
        subprocess.run(["nsenter", f"--net=/run/netns/{self._router}", "sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_forward"], check=True)
        self.hosts = {name: Host(f"{directory.name}.{name}", f"10.0.0.{number}", directory / name) for number, name in enumerate(names, 2)}
        for name, host in self.hosts.items():
            ip(self._router, f"link add name {name} type veth peer name eth0 netns {host.namespace}",
               f"address add {ROUTER} peer {host.address} dev {name}", f"link set dev {name} up")
            ip(host.namespace, "link set lo up", f"address add {host.address}/32 dev eth0", "link set eth0 up",
               f"route add default via {ROUTER} dev eth0 onlink")

    def cut(self, side: list[Host], other: list[Host]) -> None:
        self._change_rules("add", [*product(side, other), *product(other, side)])

    def heal(self, side: list[Host], other: list[Host]) -> None:
        self._change_rules("delete", [*product(side, other), *product(other, side)])

    def drop(self, sources: list[Host], targets: list[Host]) -> None:
        """Cuts one direction only."""
        self._change_rules("add", product(sources, targets))

    def _change_rules(self, verb: str, routes: Iterable[tuple[Host, Host]]) -> None:
        ip(self._router, *(f"rule {verb} from {source.address} to {target.address} blackhole" for source, target in routes))

    def isolate(self, side: list[Host]) -> None:
        self.cut(side, [host for host in self.hosts.values() if host not in side])

    def lose_packets(self, hosts: list[Host], percent: int) -> None:
        """Drops this share of the packets to and from the hosts, in place of an earlier loss. It needs nft."""
        chance = f"numgen random mod 100 < {percent}" if percent < 100 else ""
        rules = "".join(f"ip {end} {host.address} {chance} drop\n" for host in hosts for end in ("saddr", "daddr") if percent)
        subprocess.run(["nsenter", f"--net=/run/netns/{self._router}", "nft", "-f", "-"], text=True, check=True,
                       input=f"flush ruleset\ntable ip loss {{\nchain forward {{\ntype filter hook forward priority 0\n{rules}}}\n}}\n")

    def check_programs(self) -> None:
        for host in self.hosts.values():
            for program, process in list(host.programs.items()):
                if process.poll() is not None:
                    last_words = " ".join((host.directory / f"{program}.log").read_text(errors="replace").splitlines()[-2:])
                    raise DrillError(f"{host.name}: {program} has ended with status {process.returncode}: {last_words}")

    def until(self, what: str, condition: Callable[[], object]) -> None:
        """Waits until the condition is true and raises no DrillError."""
        deadline = time.monotonic() + TIMEOUT_SECONDS
        reason = ""
        while time.monotonic() < deadline:
            self.check_programs()
            try:
                if condition():
                    return
            except DrillError as error:
                reason = f": {error}"
            time.sleep(0.2)
        raise DrillError(f"waited {TIMEOUT_SECONDS} s until {what}{reason}")

    def close(self) -> None:
        for host in self.hosts.values():
            host.kill(*host.programs)

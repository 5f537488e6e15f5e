"""The running hosts, agents and clients of one row, and the disasters that can happen to them."""

import signal
import sys
import time

from . import applications
from .agents import Agents
from .clients import CLIENTS, Launcher
from .layout import GRPC_PYTHON, HERE
from .network import Host, listens
from .observers import DEADLINE_SECONDS, Capture, ListPoller, Load, stop

DRAIN_SECONDS = 3


class Stage:
    def __init__(self, agents: Agents, clients: list[str]) -> None:
        self.agents = agents
        self.network = agents.network
        self.gateway = self.network.hosts["gateway"]
        self.poller = ListPoller(agents)
        self.capture = Capture()
        self.loads = {client: Load(client) for client in clients}
        self.lost: list[Host] = []  # whose instances cannot respond
        self.struck_at = time.monotonic()  # from which times count

    def start(self) -> None:
        self.gateway.enter()
        python, protocols = (GRPC_PYTHON, ["grpc"]) if "grpc" in self.loads else (sys.executable, [])
        for node in self.agents.layout.nodes:
            host = self.network.hosts[node.name]
            if node.spring:
                host.start("instance", *applications.service(node.name))
            elif node.serves:
                host.start("instance", python, HERE / "programs.py", "instance", node.name, *protocols)
        self.agents.start_all()
        for client in self.loads:
            self._start_client(client)
        for observer in self.poller, self.capture, *self.loads.values():
            observer.start()

    def close(self) -> None:
        """Waits for the requests in flight, and ends all programs."""
        stop(self.poller, *self.loads.values())
        stop(self.capture)
        self.network.close()

    def vanish(self, *names: str) -> None:
        self.isolate(*names)
        for host in self._hosts(names):
            host.kill(*host.programs)

    def isolate(self, *names: str) -> None:
        self.network.isolate(self._lose(names))

    def cut_from_voters(self, name: str) -> None:
        self.network.cut([self.network.hosts[name]], self.agents.voters("east"))

    def kill(self, *names: str, programs: tuple[str, ...] = ("agent", "instance")) -> None:
        for host in self._lose(names) if "instance" in programs else self._hosts(names):
            host.kill(*programs)

    def freeze(self, *names: str, programs: tuple[str, ...] = ("agent", "instance")) -> None:
        for host in self._lose(names):
            host.freeze(*programs)

    def make(self, name: str, state: str) -> None:
        """Makes an instance "failing" or "unhealthy"; see programs.py."""
        (self.network.hosts[name].directory / state).touch()

    def drain(self, name: str) -> None:
        self.agents.drain(self.network.hosts[name])

    def stop_in_order(self, name: str) -> None:
        """Drains an instance and ends it. Times count from its end."""
        self.drain(name)
        time.sleep(DRAIN_SECONDS)
        self.struck_at = time.monotonic()
        self.kill(name, programs=("instance",))

    def restart_agent(self, name: str) -> None:
        self.network.hosts[name].stop("agent", self.agents.restart_signal())
        self.agents.start(self.agents.layout.node(name))

    def restart_gateway(self) -> None:
        """Restarts the gateway's agent, then Envoy, which gets no requests meanwhile. Times count from when the agent listens."""
        self.restart_agent("gateway")
        self.network.until("the agent listens", lambda: listens(self.agents.port))
        self.struck_at = time.monotonic()
        if load := self.loads.get("envoy"):
            load.paused = True
            time.sleep(DEADLINE_SECONDS)
            self.gateway.stop("envoy", signal.SIGTERM)
            self._start_client("envoy")
            load.paused = False

    def _start_client(self, name: str) -> None:
        client = CLIENTS[name]
        if client.start:
            client.start(Launcher(self.gateway, self.agents.executable, client.port, self.agents.layout.node("gateway").zone))
            self.network.until(f"{client.title} listens", lambda: listens(client.port))

    def _hosts(self, names: tuple[str, ...]) -> list[Host]:
        return [self.network.hosts[name] for name in names]

    def _lose(self, names: tuple[str, ...]) -> list[Host]:
        self.lost += self._hosts(names)
        return self._hosts(names)

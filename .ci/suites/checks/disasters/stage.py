"""The running hosts, agents and clients of one row, and the disasters that can happen to them."""

import signal
import sys
import time
from collections.abc import Callable

from . import applications
from .agents import Agents
from .clients import CLIENTS, Launcher
from .layout import GRPC_PYTHON, HERE, Node
from .network import Host, listens
from .observers import DEADLINE_SECONDS, REQUESTS_PER_SECOND, Capture, ListPoller, Load, Repetition, stop

DRAIN_SECONDS = 3
MESH_PORT = 15001


class Stage:
    def __init__(self, agents: Agents, clients: list[str]) -> None:
        self.agents = agents
        self.network = agents.network
        self.gateway = self.network.hosts["gateway"]
        self.poller = ListPoller(agents, self.gateway)
        self.controls = [ListPoller(agents, host) for name, host in self.network.hosts.items() if name == "control"]
        self.capture = Capture()
        self.loads = {client: Load(client) for client in clients}
        self.lost: list[Host] = []  # whose instances cannot respond
        self.began_at = time.monotonic()  # of the first event
        self.struck_at = time.monotonic()  # from which times count
        self._repetitions: list[Repetition] = []

    def start(self) -> None:
        self.gateway.enter()
        for node in self.agents.layout.nodes:
            if node.serves and not node.joins_later:
                self.start_instance(node)
        self.agents.start_all()
        for client in self.loads:
            self._start_client(client)
        for observer in self.poller, *self.controls, self.capture, *self.loads.values():
            observer.start()

    def close(self) -> None:
        """Waits for the requests in flight, and ends all programs."""
        stop(self.poller, *self.controls, *self.loads.values(), *self._repetitions)
        stop(self.capture)
        self.network.close()

    def start_instance(self, node: Node, name: str = "") -> None:
        """Starts a host's instance, or another service with this name at its address."""
        host = self.network.hosts[node.name]
        python, protocols = (GRPC_PYTHON, ["grpc"]) if "grpc" in self.loads else (sys.executable, [])
        (host.directory / "work").write_text(str(node.work_seconds))
        if node.speaks_first:
            self.make(node.name, "banner")
        if node.spring:
            host.start("instance", *applications.service(node.name))
        else:
            host.start("instance", python, HERE / "programs.py", "instance", name or node.name, *protocols)

    def await_list(self, names: set[str]) -> None:
        self.network.until(f"the list is {sorted(names)}", lambda: all(each.current() == names for each in [self.poller, *self.controls]))

    def repeat(self, fault: Callable[[], None]) -> Repetition:
        """Repeats a fault in the background, at most until the row ends."""
        self._repetitions.append(repetition := Repetition(fault))
        repetition.start()
        return repetition

    def set_rate(self, rate: float, deadline: float = DEADLINE_SECONDS) -> None:
        for load in self.loads.values():
            load.rate, load.deadline = rate, deadline

    def overload(self, factor: float, seconds: float, deadline: float) -> None:
        """Sends this multiple of what the instances can serve. The longer deadline stays, because their queues outlast the load."""
        self.set_rate(factor * sum(1 / node.work_seconds for node in self.agents.layout.nodes if node.serves), deadline)
        time.sleep(seconds)
        self.set_rate(REQUESTS_PER_SECOND, deadline)

    def vanish(self, *names: str) -> None:
        self.isolate(*names)
        for host in self._hosts(names):
            host.kill(*host.programs)

    def kill_pod(self, name: str) -> None:
        """Kills an instance with its agent, and removes their address. The voters see the connection close, and no probe is refused."""
        host, voters = self.network.hosts[name], self.agents.voters("east")
        self.network.cut([host], [other for other in self.network.hosts.values() if other not in [host, *voters]])
        self.kill(name)
        self.network.cut([host], voters)

    def isolate(self, *names: str) -> None:
        self.network.isolate(self._lose(names))

    def intercept(self, *names: str) -> None:
        """Redirects the gateway's connections to any port of these hosts to a proxy on its own host, as a mesh does."""
        self.gateway.start("mesh", sys.executable, "-m", "http.server", str(MESH_PORT))
        addresses = ", ".join(host.address for host in self._hosts(names))
        self.gateway.run("nft", f"table ip mesh {{ chain out {{ type nat hook output priority -100; "
                                f"ip daddr {{ {addresses} }} ip protocol tcp redirect to :{MESH_PORT}; }}; }}")

    def cut_from_voters(self, name: str) -> None:
        self.network.cut([self.network.hosts[name]], self.agents.voters("east"))

    def kill(self, *names: str, programs: tuple[str, ...] = ("agent", "instance")) -> None:
        for host in self._lose(names) if "instance" in programs else self._hosts(names):
            host.kill(*programs)

    def freeze(self, *names: str, programs: tuple[str, ...] = ("agent", "instance")) -> None:
        for host in self._lose(names) if "instance" in programs else self._hosts(names):
            host.freeze(*programs)

    def make(self, name: str, state: str) -> None:
        """Makes an instance "failing" or "unhealthy", or gives it a "banner"; see programs.py."""
        (self.network.hosts[name].directory / state).touch()

    def fail_checks(self, *names: str, seconds: float) -> None:
        for name in names:
            self.make(name, "unhealthy")
        time.sleep(seconds)
        for host in self._hosts(names):
            (host.directory / "unhealthy").unlink()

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

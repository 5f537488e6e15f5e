"""One gateway with a service and instances of its own. The lanes of a row share the hosts, the agents and the network's faults."""

import asyncio
import collections
import itertools
import random
import re
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from disasters.clients import Launcher
from disasters.isolation import ROLLCALL, endpoints, send
from disasters.layout import GRPC_PYTHON
from disasters.network import Host, Network

LOCAL = [f"east-{number}" for number in range(1, 7)]
STANDBY = [f"west-{number}" for number in range(1, 5)]
HOSTS = ["gateway", "west", *LOCAL, *STANDBY]
NUMBERS = itertools.count(1)


@dataclass(frozen=True)
class Service:
    """See instance.py."""

    local: int
    standby: int = 0
    work_seconds: float = 0
    error_period: int = 0
    deadline: float = 3  # of each request


@dataclass(frozen=True)
class Request:
    id: str
    began: float
    status: int  # 0 without a response
    instance: str | None  # that has responded

    @property
    def failed(self) -> bool:
        return self.status != 200


class Lane:
    def __init__(self, network: Network, name: str, service: Service) -> None:
        number = next(NUMBERS)
        self.network, self.name, self.service = network, name, service
        self.local, self.standby = LOCAL[:service.local], STANDBY[:service.standby]
        self._hosts = {host: network.hosts[host].with_directory(name) for host in ["gateway", *self.local, *self.standby]}
        self._at = Launcher(self._hosts["gateway"], ROLLCALL, 10000 + number, "", f"web{number}", 20000 + number, follows=False)
        self._ids = itertools.count()
        self._timeline: list[str] = []

    def start(self, launch: Callable[[Launcher, list[str]], None]) -> None:
        """The instances are external ones without checks, so the list never changes, and only the gateway reacts."""
        at, gateway = self._at, self._hosts["gateway"]
        gateway.enter()
        for name in self.local + self.standby:
            self.start_instance(name)
            send(self.network.hosts["gateway" if name in self.local else "west"].address, 2379, "/v1/external", "POST", {
                "service": at.target, "id": name, "address": self._hosts[name].address, "port": at.instance_port,
                "ports": {"rpc": at.instance_port}, "tags": ["traefik.enable=true"], "checks": []})
        if self.standby:
            send("127.0.0.1", 2379, f"/v1/services/{at.target}/failover", "PUT", {"to": ["west"]})
            path = f"/v1/services/{at.target}?standby=true"
            self.network.until("the standby is listed", lambda: all(name in send("127.0.0.1", 2379, path) for name in self.standby))
        self.network.until("the instances are listed", lambda: len(endpoints(gateway, at.target)) == len(self.local))
        for name in self.local + self.standby:
            self.network.until(f"{name} listens", partial(self.listens, name))
        (gateway.directory / "deadline").write_text(str(self.service.deadline))
        launch(at, [f"{self._hosts[name].address}:{at.instance_port}" for name in self.local])
        served = collections.deque[str | None](maxlen=10 * len(self.local) if not self.service.work_seconds else 4 * len(self.local))

        def uses_all() -> bool:
            served.extend(asyncio.run(self.send("GET")).instance for _ in self.local)
            return set(served) == set(self.local)

        self.network.until(f"{self.name} uses all instances", uses_all)

    def close(self) -> None:
        for host in self._hosts.values():
            host.kill(*host.programs)
        (self._hosts["gateway"].directory / "timeline").write_text("".join(self._timeline))

    def host(self, name: str) -> Host:
        return self._hosts[name]

    def start_instance(self, name: str) -> None:
        python, protocol = (GRPC_PYTHON, "grpc") if "grpc" in self.name else (sys.executable, "http")
        self._hosts[name].start("instance", python, Path(__file__).with_name("instance.py"), name, str(self._at.instance_port), protocol,
                                str(self.service.work_seconds), str(self.service.error_period))

    def listens(self, name: str) -> bool:
        """Reads the host's sockets, because a connection would disturb the instance."""
        sockets = Path(f"/proc/{self._hosts[name].programs['instance'].pid}/net")
        listening = re.compile(rf":{self._at.instance_port:04X} 0+:0000 0A ")
        return any(listening.search(table.read_text()) for table in sockets.glob("tcp*"))

    def set_failing(self, failing: bool, *names: str) -> None:
        for name in names:
            flag = self._hosts[name].directory / "failing"
            flag.touch() if failing else flag.unlink()

    def executions(self) -> collections.Counter[str]:
        logs = "".join((self._hosts[name].directory / "instance.log").read_text() for name in self.local + self.standby)
        return collections.Counter(re.findall(r"executed (\S+)", logs))

    async def send(self, method: str, kind: str = "request") -> Request:
        request_id, began, target = f"{kind}-{method}-{next(self._ids)}", time.monotonic(), self._at.target
        body = "Content-Length: 5\r\n\r\norder" if method == "POST" else "\r\n"
        response, writer = "", None
        try:
            async with asyncio.timeout(self.service.deadline):
                reader, writer = await asyncio.open_connection("127.0.0.1", self._at.port)
                writer.write(f"{method} /{target}/{request_id} HTTP/1.1\r\nHost: {target}\r\nConnection: close\r\n{body}".encode())
                response = (await reader.read()).decode(errors="replace")
        except OSError:
            pass
        finally:
            if writer:
                writer.close()
        instance = re.search(r"instance:(.*?);", response)
        request = Request(request_id, began, int(response[9:12] or 0), instance[1] if instance else None)
        self._timeline.append(f"{began:.2f} {request_id} {request.status} {request.instance} after {time.monotonic() - began:.2f} s\n")
        return request

    async def load(self, rate: float, seconds: float, *methods: str, kind: str = "request") -> list[Request]:
        """Sends requests at a fixed rate, whether or not the earlier ones have ended. By default, half of them are POSTs."""
        order, began, requests = random.Random(0), time.monotonic(), []
        for number in range(round(rate * seconds)):
            await asyncio.sleep(began + number / rate - time.monotonic())
            requests.append(asyncio.create_task(self.send(order.choice(methods or ("GET", "POST")), kind)))
        return await asyncio.gather(*requests)

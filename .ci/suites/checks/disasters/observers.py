"""Threads on the gateway's host that send requests, poll the list, and capture which requests leave the host."""

import collections
import contextlib
import http.client
import itertools
import json
import random
import re
import socket
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from typing import Self

from .agents import Agents
from .clients import CLIENTS
from .network import Host

REQUESTS_PER_SECOND = 5
DEADLINE_SECONDS = 3
MOST_IN_FLIGHT = 500
POLL_SECONDS = 0.05
ETH_P_ALL = 3


class Observer(threading.Thread):
    def __init__(self) -> None:
        super().__init__(daemon=True)
        self.done = threading.Event()


def stop(*observers: Observer) -> None:
    for observer in observers:
        observer.done.set()
    for observer in observers:
        if observer.is_alive():
            observer.join()


class Repetition(Observer):
    """Repeats a fault until it is stopped, or until the end of a "with" statement."""

    def __init__(self, fault: Callable[[], None]) -> None:
        super().__init__()
        self._fault = fault

    def run(self) -> None:
        while not self.done.is_set():
            self._fault()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        stop(self)


@dataclass(frozen=True)
class Request:
    id: str
    method: str
    began: float
    ended: float
    instance: str | None  # None if the request has failed
    response: str


class Load(Observer):
    """Sends requests through a client at a fixed rate, whether or not the earlier ones have ended. None is repeated."""

    def __init__(self, client: str) -> None:
        super().__init__()
        self.client = client
        self.requests: list[Request] = []  # in the order of their ends
        self.paused = False
        self.rate: float = REQUESTS_PER_SECOND
        self.deadline: float = DEADLINE_SECONDS

    def run(self) -> None:
        # Alternating methods would send all POSTs to one of two instances.
        order = random.Random(0)
        methods = (method for _ in itertools.count() for method in order.sample(["GET", "POST"], 2))
        due = time.monotonic()
        with ThreadPoolExecutor(MOST_IN_FLIGHT) as pool:
            for number, method in enumerate(methods):
                # A late thread does not catch up, because a burst would raise the number of failed requests.
                due = max(due + 1 / self.rate, time.monotonic())
                if self.done.wait(due - time.monotonic()):
                    return
                if not self.paused:
                    pool.submit(self._send, method, f"request-{self.client}-{number:05}")

    def recent_instances(self) -> set[str | None]:
        """Returns what has served the requests of the last five seconds. None stands for failures, and for too few requests."""
        count = 5 * REQUESTS_PER_SECOND
        return {request.instance for request in self.requests[-count:]} if len(self.requests) >= count else {None}

    def began_in(self, start: float, seconds: float) -> list[Request]:
        return [request for request in self.requests if start <= request.began < start + seconds]

    def _send(self, method: str, request_id: str) -> None:
        began, deadline = time.monotonic(), self.deadline
        try:
            with contextlib.closing(http.client.HTTPConnection(*CLIENTS[self.client].address(), deadline)) as connection:
                connection.request(method, f"/web/{request_id}", b"order" if method == "POST" else None, {"Host": "web"})
                response = connection.getresponse()
                status, text = response.status, response.read().decode(errors="replace")
        except (OSError, http.client.HTTPException) as error:
            status, text = 0, repr(error)
        ended = time.monotonic()
        served = status == 200 and ended - began <= deadline
        self.requests.append(Request(request_id, method, began, ended, text if served else None, f"{status} {text[:200]!r}"))


class ListPoller(Observer):
    """Records each change of the list, as the names of its hosts. An error counts as a list with its text as the only name."""

    def __init__(self, agents: Agents, host: Host) -> None:
        super().__init__()
        self.changes = [(time.monotonic(), {"no response"})]
        self._agents = agents
        self._host = host

    def current(self) -> set[str]:
        return self.changes[-1][1]

    def periods(self) -> list[tuple[float, float, set[str]]]:
        """Returns the start and the end of each list."""
        changes = [*self.changes, (time.monotonic(), set())]
        return [(start, end, listed) for (start, listed), (end, _) in itertools.pairwise(changes)]

    def run(self) -> None:
        self._host.enter()
        names = {host.address: name for name, host in self._agents.network.hosts.items()}
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self._agents.port, 10)) as agent:
            while not self.done.wait(POLL_SECONDS):
                try:
                    agent.request("GET", self._agents.list_path())
                    response = agent.getresponse()
                    body = response.read()
                    listed = {f"status {response.status}"}
                    if response.status == 200:
                        listed = {names.get(address, address) for address in self._agents.addresses(json.loads(body))}
                except (OSError, http.client.HTTPException):
                    agent.close()
                    listed = {"no response"}
                if listed != self.current():
                    self.changes.append((time.monotonic(), listed))


class Capture(Observer):
    """Records the addresses to which each request was written. An instance that has vanished cannot report that."""

    def __init__(self) -> None:
        super().__init__()
        self.destinations: dict[str, set[str]] = collections.defaultdict(set)

    def run(self) -> None:
        with socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM) as device:
            device.bind(("eth0", ETH_P_ALL))
            device.settimeout(0.2)
            while not self.done.is_set():
                with contextlib.suppress(TimeoutError):
                    packet = device.recv(65536)
                    for request_id in re.findall(rb"request-[a-z]+-\d{5}", packet):
                        self.destinations[request_id.decode()].add(socket.inet_ntoa(packet[16:20]))

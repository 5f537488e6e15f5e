"""Runs a check on hosts of its own, without any other network, and sends its requests."""

import contextlib
import http.client
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
from collections.abc import Callable
from pathlib import Path
from typing import Any, Self

from .layout import CHECKOUT
from .network import DrillError, Host, Network

# A check is the first process of a PID namespace, so no program outlives it.
UNSHARE = ["unshare", "--map-root-user", "--net", "--pid", "--kill-child", "--mount-proc"]
ROLLCALL = Path(os.environ.get("CHECKED_ROLLCALL", CHECKOUT / "agent/target/rollcall")).absolute()
CHECK = Path(sys.argv[0]).name


def run(programs: list[str], hosts: list[str], play: Callable[[Network], None], build: Callable[[], None] = lambda: None) -> None:
    """Builds what needs the network, and starts this program again without one. The logs of a failure are kept."""
    os.environ["PATH"] += f":/usr/sbin:{CHECKOUT}/target/clients/bin"
    for how in signal.SIGHUP, signal.SIGINT, signal.SIGTERM:
        signal.signal(how, lambda *_: sys.exit(f"{CHECK}: interrupted"))
    if "ISOLATED_CHECK" not in os.environ:
        if not all(map(shutil.which, ["ip", *programs])) or subprocess.run([*UNSHARE, "true"], check=False).returncode:
            print(f"{CHECK}: skipped: it needs user namespaces and these programs: ip", *programs)
            sys.exit(os.environ.get("CI") == "true")
        build()
        environment = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")} | {"ISOLATED_CHECK": "1"}
        sys.exit(subprocess.run([*UNSHARE, sys.executable, "-u", *sys.argv], env=environment, check=False).returncode)
    subprocess.run(["mount", "-t", "tmpfs", "none", "/run"], check=True)
    (CHECKOUT / "target").mkdir(exist_ok=True)
    logs = Path(tempfile.mkdtemp(prefix=f"{CHECK}.", dir=CHECKOUT / "target"))
    try:
        with contextlib.closing(Network(logs, hosts)) as network:
            play(network)
    except DrillError as error:
        sys.exit(f"{CHECK}: FAILED: {error}; the logs are in {logs}")
    shutil.rmtree(logs, ignore_errors=True)
    print(f"{CHECK}: passed")


def require(condition: object, problem: str) -> None:
    if not condition:
        raise DrillError(problem)


def send(address: str, port: int, path: str, method: str = "GET", body: object = None, **headers: str) -> str:
    """Sends one request from the host of the calling thread, and fails unless its status is 200."""
    try:
        with contextlib.closing(http.client.HTTPConnection(address, port, 30)) as connection:
            connection.request(method, path, None if body is None else json.dumps(body), headers)
            response = connection.getresponse()
            text = response.read().decode(errors="replace")
    except (OSError, http.client.HTTPException) as error:
        raise DrillError(f"{address}:{port}{path}: {error!r}") from error
    require(response.status == 200, f"{address}:{port}{path}: status {response.status}: {text[:200]}")
    return text


def start_agent(host: Host, voter: Host, *flags: str) -> None:
    role = f"--initial-cluster={host.name}=http://{host.address}:2380" if host is voter else f"--join={voter.address}:2379"
    host.start("agent", ROLLCALL, "agent", f"--name={host.name}", "--listen-client-urls=http://0.0.0.0:2379", "--insecure", role, *flags)


def endpoints(agent: Host, target: str) -> list[dict[str, Any]]:
    return json.loads(send(agent.address, 2379, f"/v1/services/{target}"))["endpoints"]


class SteadyLoad(threading.Thread):
    """Sends up to 20 requests a second within a "with" statement, none of which may fail."""

    def __init__(self, title: str, request: Callable[[], str]) -> None:
        super().__init__(daemon=True)
        self.title, self.request, self.done = title, request, threading.Event()
        self.responses: list[str] = []
        self.failures: list[str] = []

    def run(self) -> None:
        while not self.done.wait(0.05):
            try:
                self.responses.append(self.request())
            except DrillError as error:
                self.failures.append(str(error))

    def recent(self) -> set[str]:
        return set(self.responses[-30:])

    def __enter__(self) -> Self:
        self.start()
        return self

    def __exit__(self, failure: object, *_: object) -> None:
        self.done.set()
        self.join()
        print(f"{CHECK}: {self.title}: {len(self.failures)} of {len(self.failures) + len(self.responses)} requests failed")
        require(failure or (self.responses and not self.failures), f"{self.title}: {self.failures[:1]}")

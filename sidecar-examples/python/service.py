"""service.py NAME PORT [TARGET]: registers as NAME, forwards requests to TARGET, and drains on SIGTERM."""

import contextlib
import http.client
import http.server
import json
import os
import random
import signal
import sys
import threading
import time
from typing import Any
from urllib.parse import quote

AGENT = os.environ.get("AGENT", "127.0.0.1:2379").removeprefix("http://")
FAILURES = (OSError, http.client.HTTPException, ValueError)
OF_CONNECTION = {"connection", "keep-alive", "upgrade", "expect", "transfer-encoding"}


def call(method: str, path: str, body: object = None) -> bool:
    """Sends a request to the agent, and returns whether it has succeeded."""
    try:
        with contextlib.closing(http.client.HTTPConnection(AGENT, timeout=5)) as agent:
            agent.request(method, path, json.dumps(body) if body else None)
            response = agent.getresponse()
            if response.status not in (200, 404):
                print(f"{method} {path}: {response.read().decode()}", file=sys.stderr)
            return response.status == 200
    except FAILURES as error:
        print(f"{method} {path}: {error}", file=sys.stderr)
        return False


def keep_registered(name: str, port: int, stopping: threading.Event) -> None:
    """Returns when clients have stopped using the instance."""
    path = f"/v1/services/{quote(name)}/instances/{quote(name)}-{port}"
    check = {"id": f"alive-{port}", "ttl": "10s", "heartbeat": True, "initial-status": "passing"}
    while not stopping.is_set():
        if not call("PUT", f"{path}/checks/{check['id']}"):
            call("PUT", f"{path}?scope=agent", {"port": port, "checks": [check]})
        stopping.wait(2.5)
    call("DELETE", path)
    time.sleep(3)


class Endpoints:
    """Follows a target. The last list stays while the agent is away."""

    def __init__(self, target: str) -> None:
        self.current: list[dict[str, Any]] = []
        self.loaded = threading.Event()
        threading.Thread(target=self._follow, args=[target], daemon=True).start()

    def pick(self) -> tuple[str, int]:
        if not (endpoints := self.current):
            raise ConnectionError("no endpoints")
        chosen = random.choices(endpoints, [each["weight"] for each in endpoints])[0]
        return chosen["address"], chosen["port"]

    def _follow(self, target: str) -> None:
        while True:
            try:
                # The agent sends a comment every 15 s.
                with contextlib.closing(http.client.HTTPConnection(AGENT, timeout=40)) as agent:
                    agent.request("GET", f"/v1/services/{quote(target, safe='')}", headers={"Accept": "text/event-stream"})
                    self._read(agent.getresponse())
            except FAILURES as error:
                print(f"following {target}: {error}", file=sys.stderr)
            time.sleep(0.5 + random.random())

    def _read(self, response: http.client.HTTPResponse) -> None:
        if response.status != 200:
            raise ValueError(response.read().decode())
        for line in response:
            if line.startswith(b"data:"):
                event = json.loads(line[5:])
                # An agent without a quorum may know less than this process.
                if event["endpoints"] or not event.get("stale"):
                    self.current = event["endpoints"]
                    self.loaded.set()


def forward(endpoints: Endpoints, request: http.server.BaseHTTPRequestHandler, body: bytes) -> tuple[int, list[tuple[str, str]], bytes]:
    """Returns the status, the headers and the body of an instance's response."""
    headers = {key: value for key, value in request.headers.items() if key.lower() not in OF_CONNECTION}
    try:
        with contextlib.closing(http.client.HTTPConnection(*endpoints.pick(), timeout=30)) as instance:
            # An agent trusts requests from its own host unless they are marked as forwarded.
            instance.request(request.command, request.path, body or None, headers | {"Via": "1.1 example"})
            response = instance.getresponse()
            return response.status, [each for each in response.getheaders() if each[0].lower() not in OF_CONNECTION], response.read()
    except FAILURES as error:
        return 502, [], str(error).encode()


def main(name: str, port: str, target: str = "") -> None:
    endpoints = Endpoints(target) if target else None

    class Handler(http.server.BaseHTTPRequestHandler):
        timeout = 10

        def respond(self) -> None:
            if "Transfer-Encoding" in self.headers:
                self.send_error(411)
                return
            sent = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            status, headers, body = forward(endpoints, self, sent) if endpoints else (200, [], f"{name}-{port}".encode())
            self.send_response_only(status)
            for header in headers or [("Content-Length", str(len(body)))]:
                self.send_header(*header)
            self.end_headers()
            if self.command != "HEAD":
                self.wfile.write(body)

        do_GET = do_HEAD = do_POST = do_PUT = do_PATCH = do_DELETE = do_OPTIONS = respond

    if endpoints:
        endpoints.loaded.wait()
    stopping = threading.Event()
    for how in signal.SIGTERM, signal.SIGINT:
        signal.signal(how, lambda *_: stopping.set())
    with http.server.ThreadingHTTPServer(("", int(port)), Handler) as server:
        server.daemon_threads = False  # so that running requests complete
        threading.Thread(target=server.serve_forever).start()
        keep_registered(name, int(port), stopping)
        server.shutdown()


if __name__ == "__main__":
    if len(sys.argv) not in (3, 4) or not sys.argv[2].isdigit():
        sys.exit(__doc__)
    main(*sys.argv[1:])

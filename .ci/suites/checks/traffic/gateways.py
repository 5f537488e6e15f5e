"""The configurations under test. They share one host and its agent, and each has a port and a directory."""

import re
import subprocess
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path

from disasters.clients import HAPROXY_RELOAD, Launcher
from disasters.isolation import ROLLCALL, require
from disasters.layout import CHECKOUT, GRPC_PYTHON
from disasters.network import Host

from .cases import Observations, Route, one_request, open_websocket
from .wire import PATIENCE_SECONDS, PREFIX, TEXT_FRAME

HERE = Path(__file__).resolve().parent


@dataclass(frozen=True)
class Reload:
    file: str
    setting: str  # which ends old workers
    command: str
    workers: str  # a command that prints their process ids


@dataclass(frozen=True)
class Gateway:
    program: str  # which has to be installed
    start: Callable[[Launcher], None]
    file: str = ""  # which users copy, or the page that describes a printed one
    prefix: str = ""
    name: str = "127.0.0.1"  # in the Host header
    resilient: bool = True
    reload: Reload | None = None
    # The cases beyond the gateway's own limits, which are not played, each with the phrase with which its file says so
    limits: dict[str, str] = field(default_factory=dict)

    def is_grpc(self) -> bool:
        return self.program == GRPC_PYTHON


def shipped(file: str, *command: str) -> Gateway:
    def start(at: Launcher) -> None:
        name = Path(file).name
        (at.host.directory / name).write_text(re.sub(r"\b8000\b", str(at.port), (CHECKOUT / file).read_text()))
        at.host.start(command[0], *command, name)

    return Gateway(command[0], start, file)


def printed_envoy(*options: str) -> Gateway:
    return Gateway("envoy", lambda at: at.envoy(*options), "docs/reference/gateways.md", name="web", limits=ENVOY_LIMITS)


def shipped_envoy(file: str) -> Gateway:
    return replace(shipped(file, "envoy", "--concurrency", "1", "--disable-hot-restart", "-c"), prefix=PREFIX, limits=ENVOY_LIMITS)


# These defaults protect a gateway against clients that hold its memory or its connections.
ENVOY_LIMITS = dict.fromkeys(["first-posts-dead", "uploads-dead"], "A larger body can fail at a dead instance")
NGINX_LIMITS = {"silent-upload": "an upload may pause for 60 s"}
TRAEFIK_LIMITS = {"silent-upload": "an upload may take 60 s"}
GATEWAYS = {
    "envoy": printed_envoy(),
    "envoy-service": printed_envoy("--service=web"),
    "envoy-no-resilience": replace(printed_envoy("--no-resilience"), resilient=False),
    "envoy-example": shipped_envoy("sidecar-examples/envoy/envoy.yaml"),
    "envoy-compose": shipped_envoy("deploy/compose/envoy.yaml"),
    "nginx": Gateway("nginx", Launcher.nginx, "sidecar-examples/nginx/nginx.conf", limits=NGINX_LIMITS,
                     reload=Reload("nginx.conf", "worker_shutdown_timeout", "kill -HUP $(cat nginx.pid)", "pgrep -P $(cat nginx.pid)")),
    "nginx-dns": Gateway("nginx", Launcher.nginx_by_dns, "sidecar-examples/nginx/dns.conf", limits=NGINX_LIMITS),
    "haproxy": Gateway("haproxy", Launcher.haproxy, "sidecar-examples/haproxy/haproxy.cfg.ftl",
                       reload=Reload("generated.cfg", "hard-stop-after", f"{HAPROXY_RELOAD} >>haproxy.log 2>&1", "cat haproxy.pid")),
    "haproxy-dns": Gateway("haproxy", Launcher.haproxy_by_dns, "sidecar-examples/haproxy/haproxy.cfg"),
    "haproxy-compose": shipped("deploy/compose/haproxy.cfg", "haproxy", "-db", "-f"),
    "traefik": Gateway("traefik", Launcher.traefik, "sidecar-examples/traefik/traefik.yml", PREFIX, limits=TRAEFIK_LIMITS),
    "traefik-template": Gateway("traefik", Launcher.traefik_by_template, "sidecar-examples/traefik/from-template.yml", limits=TRAEFIK_LIMITS),
    "caddy": Gateway("caddy", Launcher.caddy, "sidecar-examples/caddy/Caddyfile"),
    "vertx": Gateway("java", Launcher.vertx, "sidecar-examples/GATEWAY.md", PREFIX),
    "spring": Gateway("mvn", Launcher.spring, "docs/guides/spring.md", PREFIX,
                      limits=dict.fromkeys(["odd-queries", "odd-queries-dead"], "rewrites some queries")),
    "grpc": Gateway(GRPC_PYTHON, Launcher.grpc),
    "grpc-no-resilience": Gateway(GRPC_PYTHON, lambda at: at.grpc("--no-resilience"), resilient=False),
}


def launch(name: str, shared: Host, port: int) -> Host:
    """Starts a gateway, and returns its view of the shared host."""
    host = shared.with_directory(name)
    GATEWAYS[name].start(Launcher(host, ROLLCALL, port, ""))
    return host


def grpc_case(case: str, host: Host, target: str, addresses: Sequence[str]) -> Observations:
    result = subprocess.run(["env", "GRPC_XDS_BOOTSTRAP=grpc.json", GRPC_PYTHON, "-B", HERE / "calls.py", case, target, *addresses],
                            cwd=host.directory, capture_output=True, text=True, check=False)
    require(result.returncode == 0, result.stderr.strip()[-200:])
    yield case, result.stdout.strip()


def old_workers(host: Host, reload: Reload, route: Route) -> Observations:
    """Shortens the time that the file states, and reloads the gateway while a WebSocket is open."""
    file = host.directory / reload.file

    def replace_workers() -> None:
        old, deadline = host.run("sh", "-c", reload.workers).split(), time.monotonic() + PATIENCE_SECONDS
        host.run("sh", "-c", reload.command)
        # A process that has ended has no working directory, even while it is a zombie.
        while any(Path(f"/proc/{worker}/cwd").exists() for worker in old):
            require(time.monotonic() < deadline, "an old worker does not end")
            time.sleep(0.2)

    text, count = re.subn(rf"^(\s*{reload.setting}) \w+", r"\1 2s", file.read_text(), flags=re.MULTILINE)
    require(count, f"the file has no {reload.setting}")
    file.write_text(text)
    replace_workers()
    with open_websocket(route) as socket:
        socket.exchange(TEXT_FRAME, b"hello")
        replace_workers()
    yield from one_request(route)

"""The configurations under test. They share one host and its agent, and each has a port and a directory."""

import re
import signal
import subprocess
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path

from disasters.clients import Launcher
from disasters.isolation import ROLLCALL, require
from disasters.layout import CHECKOUT, GRPC_PYTHON
from disasters.network import Host

from .cases import Observations, Route, one_request, open_websocket
from .wire import PATIENCE_SECONDS, PREFIX, TEXT_FRAME

HERE = Path(__file__).resolve().parent


@dataclass(frozen=True)
class Reload:
    program: str
    file: str
    setting: str  # which ends old workers
    how: signal.Signals


@dataclass(frozen=True)
class Gateway:
    program: str  # which has to be installed
    start: Callable[[Launcher], None]
    file: str = ""  # which users copy, or the page that describes a printed one
    prefix: str = ""
    name: str = "127.0.0.1"  # in the Host header
    resilient: bool = True
    reload: Reload | None = None
    # The cases that the gateway cannot pass with any setting, which are not played, each with the phrase with which its file says so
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


# Envoy keeps reading a body between two attempts, and gives up when it exceeds request_body_buffer_limit.
ENVOY_LIMITS = {"uploads-dead": "A larger body can fail at a dead instance"}
GATEWAYS = {
    "envoy": printed_envoy(),
    "envoy-service": printed_envoy("--service=web"),
    "envoy-no-resilience": replace(printed_envoy("--no-resilience"), resilient=False),
    "envoy-example": shipped_envoy("sidecar-examples/envoy/envoy.yaml"),
    "envoy-compose": shipped_envoy("deploy/compose/envoy.yaml"),
    "nginx": Gateway("nginx", Launcher.nginx, "sidecar-examples/nginx/nginx.conf",
                     reload=Reload("nginx", "nginx.conf", "worker_shutdown_timeout", signal.SIGHUP)),
    "nginx-dns": Gateway("nginx", Launcher.nginx_by_dns, "sidecar-examples/nginx/dns.conf"),
    "haproxy": Gateway("haproxy", Launcher.haproxy, "sidecar-examples/haproxy/haproxy.cfg.ftl",
                       reload=Reload("haproxy", "generated.cfg", "hard-stop-after", signal.SIGUSR2)),
    "haproxy-dns": Gateway("haproxy", Launcher.haproxy_by_dns, "sidecar-examples/haproxy/haproxy.cfg"),
    "haproxy-compose": shipped("deploy/compose/haproxy.cfg", "haproxy", "-db", "-f"),
    "traefik": Gateway("traefik", Launcher.traefik, "sidecar-examples/traefik/traefik.yml", PREFIX),
    "traefik-template": Gateway("traefik", Launcher.traefik_by_template, "sidecar-examples/traefik/from-template.yml"),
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
    master, file = host.programs[reload.program], host.directory / reload.file

    def workers() -> set[bytes]:
        return set(subprocess.run(["pgrep", "-P", str(master.pid)], capture_output=True, check=False).stdout.split())

    def replace_workers() -> None:
        old, deadline = workers(), time.monotonic() + PATIENCE_SECONDS
        while (current := workers()) & old or len(current) != len(old):
            require(time.monotonic() < deadline, "an old worker does not end")
            # HAProxy ignores the signal while it completes a reload.
            if current <= old:
                master.send_signal(reload.how)
            time.sleep(1)

    text, count = re.subn(rf"^(\s*{reload.setting}) \w+", r"\1 2s", file.read_text(), flags=re.MULTILINE)
    require(count, f"the file has no {reload.setting}")
    file.write_text(text)
    replace_workers()
    with open_websocket(route) as socket:
        socket.exchange(TEXT_FRAME, b"hello")
        replace_workers()
    yield from one_request(route)

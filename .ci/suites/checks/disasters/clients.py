"""The clients beside the gateway's agent, started from the shipped files. Only the port on which they listen and their target are replaced."""

import re
import socket
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from . import applications
from .layout import CHECKOUT, GRPC_PYTHON, HERE, JAVA
from .network import Host

EXAMPLES = CHECKOUT / "sidecar-examples"
HAPROXY_RELOAD = re.findall(r"--exec '(.*)'", (EXAMPLES / "haproxy/haproxy.cfg.ftl").read_text())[0]
# Caddy writes below the user's home directory otherwise.
CADDY = ("env", "XDG_CONFIG_HOME=.", "XDG_DATA_HOME=.", "caddy", "run")
# A header with one question, the name, type A and class IN
DNS_QUERY = bytes.fromhex("0001 0100 0001 0000 0000 0000") + b"\3web\7service\10rollcall\0" + bytes.fromhex("0001 0001")


@dataclass(frozen=True)
class Launcher:
    host: Host
    rollcall: Path
    port: int
    zone: str
    target: str = "web"
    instance_port: int = 8080  # for a file that cannot look it up
    follows: bool = True  # whether a template is rendered again after changes

    def envoy(self, *options: str) -> None:
        self._bootstrap("envoy", f"--listen=127.0.0.1:{self.port}", *options)
        self.host.start("envoy", "envoy", "-c", "envoy.json", "--concurrency", "1", "--disable-hot-restart")

    def grpc(self, *options: str) -> None:
        self._bootstrap("grpc", *options)
        self.host.start("grpc", "env", "GRPC_XDS_BOOTSTRAP=grpc.json", GRPC_PYTHON, HERE / "programs.py", "grpc-client", str(self.port),
                        self.target)

    def nginx(self) -> None:
        # The user namespace has no other user for the workers.
        render = self._render("nginx", "upstreams.conf.ftl", "upstreams.conf")
        self.host.start("nginx", "nginx", "-p", self.host.directory, "-c", "nginx.conf", "-g", "daemon off; user root root;")
        if self.follows:
            # The signal would end a program that has no handler yet.
            self.host.run("curl", "-sS", "--retry", "60", "--retry-delay", "1", "--retry-connrefused", f"http://127.0.0.1:{self.port}/")
            self.host.start("nginx-template", *render, "--exec", f"kill -HUP {self.host.programs['nginx'].pid}")

    def haproxy(self) -> None:
        """A HAProxy that follows changes is a daemon, which ends with the PID namespace."""
        render = self._render("haproxy", "haproxy.cfg.ftl", "generated.cfg")
        if self.follows:
            self.host.run("sh", "-c", f"{HAPROXY_RELOAD.partition(' -x ')[0]} >haproxy.log 2>&1")
            self.host.start("haproxy-template", *render, "--exec", HAPROXY_RELOAD)
        else:
            self.host.start("haproxy", "haproxy", "-db", "-f", "generated.cfg")

    def nginx_by_dns(self) -> None:
        self._copy("nginx/dns.conf")
        self.host.start("nginx-dns", "nginx", "-p", self.host.directory, "-c", "dns.conf", "-g", "daemon off; user root root;")

    def haproxy_by_dns(self) -> None:
        self._copy("haproxy/haproxy.cfg")
        self.host.start("haproxy-dns", "haproxy", "-db", "-f", "haproxy.cfg")

    def traefik(self) -> None:
        self._copy("traefik/traefik.yml")
        self.host.start("traefik", "traefik", "--configFile=traefik.yml")

    def traefik_by_template(self) -> None:
        render = [str(self.rollcall), "template", "routes.yml.ftl", "--to", "routes.yml"]
        self._copy("traefik/from-template.yml")
        self._copy("traefik/routes.yml.ftl")
        self.host.run(*render, "--once")
        self.host.start("traefik-file", "traefik", "--configFile=from-template.yml")
        if self.follows:
            self.host.start("traefik-template", *render)

    def caddy(self) -> None:
        self._copy("caddy/Caddyfile")
        self.host.start("caddy", *CADDY)

    def vertx(self) -> None:
        self.host.start("vertx", *JAVA, "-cp", EXAMPLES / "target/rollcall-sidecar-examples.jar", "dev.rollcall.examples.Gateway",
                        "--agents", "127.0.0.1:2379", "--port", str(self.port), *self._zone_option())

    def spring(self, *options: str) -> None:
        self.host.start("spring", *applications.gateway(self.port, self.zone, self.target), *options)

    def _zone_option(self) -> list[str]:
        return ["--zone", self.zone] if self.zone else []

    def _bootstrap(self, kind: str, *options: str) -> None:
        text = self.host.run(self.rollcall, "xds", "bootstrap", kind, *options, *self._zone_option())
        (self.host.directory / f"{kind}.json").write_text(text)

    def _copy_files(self, program: str) -> None:
        for file in (EXAMPLES / program).iterdir():
            if file.is_file():
                self._copy(f"{program}/{file.name}")

    def _copy(self, path: str) -> None:
        tag, _, service = self.target.rpartition(".")
        ports = {":8000": f":{self.port}", ":8080": f":{self.instance_port}"}
        text = re.sub(r":80[08]0\b", lambda port: ports[port[0]], (EXAMPLES / path).read_text())
        text = text.replace("_web._tcp", f"_{service}._{tag or 'tcp'}")
        text = text.replace('("web")', f'("{self.target}")').replace(" web.service", f" {self.target}.service")
        (self.host.directory / Path(path).name).write_text(text)

    def _render(self, program: str, template: str, output: str) -> list[str]:
        """Renders a template once, and returns the command that follows changes."""
        render = [str(self.rollcall), "template", template, "--to", output]
        self._copy_files(program)
        self.host.run(*render, "--once")
        return render


@dataclass(frozen=True)
class Client:
    title: str
    program: str | None  # which has to be installed
    port: int
    start: Callable[[Launcher], None] | None  # None for DNS, which has no gateway
    has_standby: bool = True

    def address(self) -> tuple[str, int]:
        return "127.0.0.1" if self.start else first_record(), self.port


def first_record() -> str:
    with socket.socket(type=socket.SOCK_DGRAM) as agent:
        agent.settimeout(3)
        agent.connect(("127.0.0.1", 8600))
        agent.send(DNS_QUERY)
        response = agent.recv(4096)
    # Type A, class IN, a TTL and a length of four precede an address.
    record = re.search(rb"\x00\x01\x00\x01.{4}\x00\x04(.{4})", response[len(DNS_QUERY):], re.DOTALL)
    if not record:
        raise OSError(f"no DNS record, response code {response[3] & 15}")
    return socket.inet_ntoa(record[1])


CLIENTS = {
    "envoy": Client("Envoy", "envoy", 8001, Launcher.envoy),
    "nginx": Client("nginx", "nginx", 8002, Launcher.nginx),
    "vertx": Client("Vert.x", "java", 8003, Launcher.vertx),
    "dns": Client("DNS", None, 8080, None),
    "grpc": Client("gRPC", GRPC_PYTHON, 8004, Launcher.grpc),
    "traefik-template": Client("Traefik, template", "traefik", 8008, Launcher.traefik_by_template),
    "traefik": Client("Traefik, catalog", "traefik", 8005, Launcher.traefik, has_standby=False),
    "haproxy": Client("HAProxy", "haproxy", 8006, Launcher.haproxy),
    "caddy": Client("Caddy", "caddy", 8009, Launcher.caddy, has_standby=False),
    "spring": Client("Spring", "mvn", 8007, Launcher.spring),
}

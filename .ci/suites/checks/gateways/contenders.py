"""Our configurations, and their controls: each program with its own defaults and a fixed list of the local instances."""

import json
from collections.abc import Callable
from dataclasses import dataclass

from disasters.clients import CADDY, EXAMPLES, Launcher
from disasters.layout import GRPC_PYTHON, HERE, JAVA

VERTX = """
import io.vertx.core.*;
import io.vertx.core.net.*;
import io.vertx.httpproxy.HttpProxy;

public class Plain {
    static int next;

    public static void main(String[] args) {
        Vertx vertx = Vertx.vertx();
        HttpProxy proxy = HttpProxy.reverseProxy(vertx.createHttpClient()).origin(context -> {
            HostAndPort server = HostAndPort.parseAuthority(args[1 + next++ % (args.length - 1)], 80);
            return context.client().request(new io.vertx.core.http.RequestOptions()
                    .setServer(SocketAddress.inetSocketAddress(server.port(), server.host())));
        });
        vertx.createHttpServer().requestHandler(proxy).listen(Integer.parseInt(args[0]));
    }
}
"""


def write(at: Launcher, name: str, content: object) -> str:
    (at.host.directory / name).write_text(content if isinstance(content, str) else json.dumps(content))
    return name


def envoy(at: Launcher, servers: list[str]) -> None:
    def address(text: str) -> object:
        return {"socket_address": dict(zip(["address", "port_value"], text.split(":")))}

    types = "type.googleapis.com/envoy.extensions.filters"
    manager = {"@type": f"{types}.network.http_connection_manager.v3.HttpConnectionManager", "stat_prefix": "plain",
               "route_config": {"virtual_hosts": [{"name": "all", "domains": ["*"],
                                                   "routes": [{"match": {"prefix": "/"}, "route": {"cluster": "web"}}]}]},
               "http_filters": [{"name": "router", "typed_config": {"@type": f"{types}.http.router.v3.Router"}}]}
    listener = {"address": address(f"127.0.0.1:{at.port}"), "filter_chains": [{"filters": [{"name": "http", "typed_config": manager}]}]}
    endpoints = [{"lb_endpoints": [{"endpoint": {"address": address(server)}} for server in servers]}]
    cluster = {"name": "web", "load_assignment": {"cluster_name": "web", "endpoints": endpoints}}
    file = write(at, "envoy.json", {"static_resources": {"listeners": [listener], "clusters": [cluster]}})
    at.host.start("envoy", "envoy", "-c", file, "--concurrency", "1", "--disable-hot-restart")


def grpc(at: Launcher, servers: list[str]) -> None:
    at.host.start("grpc", GRPC_PYTHON, HERE / "programs.py", "grpc-client", str(at.port), "ipv4:" + ",".join(servers))


def nginx(at: Launcher, servers: list[str]) -> None:
    """The default of 512 connections would decide the burst, so it has the 768 of Debian's file."""
    paths = " ".join(f"{kind}_temp_path temp;" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    file = write(at, "nginx.conf", f"""pid nginx.pid; error_log stderr; daemon off; user root root; events {{ worker_connections 768; }}
        http {{ access_log off; {paths} upstream web {{ {" ".join(f"server {server};" for server in servers)} }}
               server {{ listen 127.0.0.1:{at.port}; location / {{ proxy_pass http://web; }} }} }}""")
    at.host.start("nginx", "nginx", "-p", at.host.directory, "-c", file)


def haproxy(at: Launcher, servers: list[str]) -> None:
    """HAProxy has no default timeouts, and warns without them. These are the ones of Debian's file."""
    lines = ["listen web", "mode http", "timeout connect 5s", "timeout client 50s", "timeout server 50s", f"bind 127.0.0.1:{at.port}",
             *(f"server s{number} {server}" for number, server in enumerate(servers)), ""]
    at.host.start("haproxy", "haproxy", "-db", "-f", write(at, "haproxy.cfg", "\n".join(lines)))


def traefik(at: Launcher, servers: list[str]) -> None:
    routes = write(at, "routes.yml", {"http": {"routers": {"web": {"rule": "PathPrefix(`/`)", "service": "web"}}, "services": {
        "web": {"loadBalancer": {"servers": [{"url": f"http://{server}"} for server in servers]}}}}})
    at.host.start("traefik", "traefik", "--global.checkNewVersion=false", "--global.sendAnonymousUsage=false",
                  f"--entryPoints.http.address=127.0.0.1:{at.port}", f"--providers.file.filename={routes}")


def caddy(at: Launcher, servers: list[str]) -> None:
    write(at, "Caddyfile", f"{{\nadmin off\n}}\nhttp://:{at.port} {{\nreverse_proxy {' '.join(servers)}\n}}\n")
    at.host.start("caddy", *CADDY)


def vertx(at: Launcher, servers: list[str]) -> None:
    at.host.start("vertx", *JAVA, "-cp", EXAMPLES / "target/rollcall-sidecar-examples.jar", write(at, "Plain.java", VERTX),
                  str(at.port), *servers)


def spring(at: Launcher, _servers: list[str]) -> None:
    at.spring("--rollcall.resilience=false")


@dataclass(frozen=True)
class Gateway:
    title: str
    program: str  # which has to be installed
    ours: Callable[[Launcher], None]
    plain: Callable[[Launcher, list[str]], None]


GATEWAYS = {
    "envoy": Gateway("Envoy", "envoy", Launcher.envoy, envoy),
    "envoy-static": Gateway("Envoy, `--service`", "envoy", lambda at: at.envoy(f"--service={at.target}"), envoy),
    "grpc": Gateway("gRPC", GRPC_PYTHON, Launcher.grpc, grpc),
    "nginx": Gateway("nginx, template", "nginx", Launcher.nginx, nginx),
    "nginx-dns": Gateway("nginx, DNS", "nginx", Launcher.nginx_by_dns, nginx),
    "haproxy": Gateway("HAProxy, template", "haproxy", Launcher.haproxy, haproxy),
    "haproxy-dns": Gateway("HAProxy, DNS", "haproxy", Launcher.haproxy_by_dns, haproxy),
    "traefik-template": Gateway("Traefik, template", "traefik", Launcher.traefik_by_template, traefik),
    "traefik": Gateway("Traefik, catalog", "traefik", Launcher.traefik, traefik),
    "caddy": Gateway("Caddy", "caddy", Launcher.caddy, caddy),
    "vertx": Gateway("Vert.x", "java", Launcher.vertx, vertx),
    "spring": Gateway("Spring", "mvn", Launcher.spring, spring),
}

"""The servers that the parts of eureka-check share. Each starts at its first use, on a host of its own."""

import contextlib
import http.client
import json
from dataclasses import dataclass
from functools import cached_property, partial
from pathlib import Path
from typing import Any

from disasters.isolation import require, send
from disasters.network import DrillError, Host, Network

from . import projects

# The check itself runs on "operator". The instances that it registers have this host's address.
HOSTS = ["operator", "eureka", "single", "voter", "joined"]
AGENT_PORT = 2379
EUREKA_PORT = 8761
# Eureka applies changes that have this header, but does not replicate them.
FROM_PEER = {"x-netflix-discovery-replication": "true"}


@dataclass(frozen=True)
class Response:
    status: int
    content_type: str
    text: str


@dataclass(frozen=True)
class Server:
    host: Host
    port: int

    def request(self, method: str, path: str, body: object = None, **headers: str) -> Response:
        """Sends a body that is a string as it is, and any other as JSON."""
        text = body if body is None or isinstance(body, str) else json.dumps(body)
        if text is not None:
            headers["Content-Type"] = "application/xml" if text.startswith("<") else "application/json"
        try:
            with contextlib.closing(http.client.HTTPConnection(self.host.address, self.port, 30)) as connection:
                connection.request(method, path, None if text is None else text.encode(), {"Accept": "application/json"} | headers)
                response = connection.getresponse()
                return Response(response.status, response.getheader("Content-Type", "").partition(";")[0], response.read().decode())
        except (OSError, http.client.HTTPException) as error:
            raise DrillError(f"{self.host.name}: {method} {path}: {error!r}") from error

    def call(self, method: str, path: str, body: object = None, **headers: str) -> Any:
        """Returns the JSON of the response, which has to be a success."""
        response = self.request(method, path, body, **headers)
        require(response.status < 300, f"{self.host.name}: {method} {path}: status {response.status}: {response.text[:300]}")
        return json.loads(response.text or "null")

    def statuses(self, service: str, **headers: str) -> dict[str, str]:
        """Returns the statuses of all instances in /v1, by their labels."""
        response = self.request("GET", f"/v1/services/{service}?all=true", **headers)
        require(response.status in (200, 404), f"{self.host.name}: the lookup of {service} has status {response.status}")
        return {each["id"]: each["status"] for each in json.loads(response.text).get("instances", [])}


class Stage:
    def __init__(self, network: Network, rollcall: Path) -> None:
        self.network = network
        self._rollcall = rollcall
        self._operator = network.hosts["operator"]
        self._operator.enter()
        self.address = self._operator.address
        self._isolated = False

    @cached_property
    def single(self) -> Server:
        """An agent without authentication."""
        return self._start_agent("single")

    @cached_property
    def voter(self) -> Server:
        """An agent with authentication."""
        voter = self._start_agent("voter")
        self._operator.run(self._rollcall, "auth", "init", f"--endpoints={voter.host.address}:{AGENT_PORT}")
        return voter

    @cached_property
    def joined(self) -> Server:
        """A client agent of the voter."""
        return self._start_agent("joined", f"--join={self.voter.host.address}:{AGENT_PORT}", "--agent-user=rollcall-voter",
                                 f"--agent-password-file={self._password_file('rollcall-voter')}")

    @cached_property
    def root(self) -> dict[str, str]:
        """The header for changes at the agents with authentication."""
        return {"Authorization": f"Bearer {self._token('root')}"}

    def _start_agent(self, name: str, *flags: str) -> Server:
        host = self.network.hosts[name]
        host.start("agent", self._rollcall, "agent", f"--name={name}", f"--listen-client-urls=http://0.0.0.0:{AGENT_PORT}", "--insecure",
                   *(flags or [f"--initial-cluster={name}=http://{host.address}:2380"]))
        self.network.until(f"the agent {name} is ready", partial(send, host.address, AGENT_PORT, "/readyz"))
        return Server(host, AGENT_PORT)

    def grant(self, user: str, service: str, with_token: bool = False) -> str:
        """Creates a user that may change the service, and returns its credentials for a URL."""
        self._as_root("auth", "grant-service", service, f"--for={user}")
        return f"any:{self._token(user)}" if with_token else f"{user}:{self._password(user)}"

    def _token(self, user: str) -> str:
        return self._as_root("token", "create", user).strip()

    def _as_root(self, *arguments: str) -> str:
        endpoints = f"--endpoints={self.voter.host.address}:{AGENT_PORT}"
        return self._operator.run("env", f"ROLLCALL_USER=root:{self._password('root')}", self._rollcall, *arguments, endpoints)

    def _password_file(self, user: str) -> Path:
        return self._operator.directory / f"passwords/{user}.password"

    def _password(self, user: str) -> str:
        return self._password_file(user).read_text().strip()

    def eureka(self, *peers: str) -> Server:
        """Returns the Eureka server, which has no response cache. The peers count only if this call starts it."""
        host = self.network.hosts["eureka"]
        server = Server(host, EUREKA_PORT)
        if not host.programs:
            own = f"http://{host.address}:{EUREKA_PORT}/eureka/"
            host.start("eureka", *projects.server(), f"--server.port={EUREKA_PORT}", f"--eureka.instance.hostname={host.address}",
                       f"--eureka.client.service-url.defaultZone={','.join([own, *peers])}", f"--eureka.server.my-url={own}",
                       "--eureka.client.register-with-eureka=false", "--eureka.client.fetch-registry=false",
                       "--eureka.server.use-read-only-response-cache=false", "--eureka.server.response-cache-auto-expiration-in-seconds=0")
            self.network.until("Eureka has started", lambda: "Started Eureka Server" in (host.directory / "eureka.log").read_text())
            self.network.until("Eureka is ready", partial(server.call, "GET", "/eureka/apps"))
        return server

    def isolate_eureka(self) -> None:
        """After the part "replication", Eureka would pass requests on."""
        if not self._isolated:
            self.network.cut([self.network.hosts["eureka"]], [self.network.hosts["voter"]])
        self._isolated = True

    def end(self, *hosts: str) -> None:
        for name in hosts:
            self.network.hosts[name].kill(*self.network.hosts[name].programs)

"""Rollcall's agents, set up as in docs/guides/sites.md and docs/operate/secure-cluster.md."""

import re
import signal
from functools import partial
from pathlib import Path
from typing import Any

from . import devices
from .agents import Agents
from .layout import CHECKOUT, HEALTH_URL, Node
from .network import Host


class Rollcall(Agents):
    port = 2379

    def start_all(self) -> None:
        sites = self.layout.sites()
        for site in sites:
            self._start_voters(site)
        for node in self.layout.nodes:
            if not node.voter:
                self.start(node)
        for node in self.layout.nodes:
            if node.serves and not node.joins_later:
                self.network.until(f"the instance of {node.name} is listed", partial(self._is_listed, node))
        if "west" in sites:
            self._link()
        for command in self.layout.commands:
            self._command("east", *command.split())
        self.network.until("the gateway's agent is ready", lambda: self.call(self.network.hosts["gateway"], "/readyz"))

    def start(self, node: Node) -> None:
        host, home = self.network.hosts[node.name], self._home(node.site)
        flags = [f"--name={node.name}", f"--datacenter={node.site}", *node.flags]
        if node.voter:
            peers = ",".join(f"{voter.name}={self._url(voter.address, 2380)}" for voter in self.voters(node.site))
            flags += [f"--listen-client-urls={self._url('0.0.0.0')}", f"--initial-cluster={peers}"]
        else:
            flags += [f"--join={self._urls(node.site)}"]
        if self.layout.secure:
            flags += [f"--certs-dir={home}/certs"]
        elif node.voter:
            flags += ["--insecure"]
        if self.layout.secure and not node.voter:
            user = "web" if node.serves else "gateway"
            flags += [f"--listen-client-urls=http://127.0.0.1:{self.port}", f"--agent-user={user}",
                      f"--agent-password-file={home}/passwords/{user}.password"]
        if node.zone:
            flags += [f"--zone={node.zone}"]
        if node.name == "gateway":
            flags += ["--dns-listen=127.0.0.1:8600"]
        if node.unchecked:
            (host.directory / "services.yaml").write_text("services:\n  - {name: web, port: 8080, checks: []}\n")
            flags += ["--services-file=services.yaml"]
        elif node.serves and not node.spring:
            flags += ["--service=web", "--service-port=8080", "--service-port=rpc=9090", "--service-tag=traefik.enable=true"]
        if node.http_check:
            flags += [f"--check={HEALTH_URL}"]
        if node.command_check:
            flags += [f"--check=exec:curl -fsm 1 {HEALTH_URL}"]
        preload = devices.preload(host, self.layout.preload) if self.layout.preload else []
        host.start("agent", *preload, self.executable, "agent", *flags)

    def restart_signal(self) -> signal.Signals:
        unit = (CHECKOUT / "deploy/systemd/rollcall.service").read_text()
        signals = dict(re.findall(r"^(\w*KillSignal) *= *(?:SIG)?(\w+)", unit, re.MULTILINE))
        return signal.Signals["SIG" + signals.get("RestartKillSignal", signals.get("KillSignal", "TERM"))]

    def drain(self, host: Host) -> None:
        self.call(host, "/v1/agent/drain", "-XPOST")

    def list_path(self) -> str:
        return f"/v1/services/{self.layout.target}"

    def addresses(self, response: Any) -> list[str]:
        return [endpoint["address"] for endpoint in response["endpoints"]]

    def _start_voters(self, site: str) -> None:
        voters = self.voters(site)
        if self.layout.secure:
            voters[0].run(self.executable, "certs", "init", "--hosts", ",".join(voter.address for voter in voters))
        for voter in voters:
            self.start(self.layout.node(voter.name))
        self.network.until(f"{site} has a quorum", lambda: self._get(site, "/readyz"))
        if self.layout.secure:
            self._command(site, "auth", "init")
            self._command(site, "auth", "grant-service", "web", "gateway")

    def _link(self) -> None:
        flags = [f"--join={self._urls('west')}"]
        if self.layout.secure:
            west = self._home("west")
            self._command("west", "auth", "grant-site", "east")
            (west / "east.token").write_text(self._command("west", "token", "create", "site-east"))
            flags += [f"--join-token-file={west}/east.token", f"--join-cacert={west}/certs/ca.crt",
                      f"--join-cert={west}/certs/agent.crt", f"--join-key={west}/certs/agent.key"]
        self._command("east", "site", "add", "west", *flags)

    def _is_listed(self, node: Node) -> bool:
        return f'"{self.network.hosts[node.name].address}"' in self._get(node.site, "/v1/services/web")

    def _home(self, site: str) -> Path:
        """Returns the directory in which the commands of a site run, and which has its certificates and passwords."""
        return self.voters(site)[0].directory

    def _url(self, address: str, port: int = port) -> str:
        return f"{'https' if self.layout.secure else 'http'}://{address}:{port}"

    def _urls(self, site: str) -> str:
        return ",".join(self._url(voter.address) for voter in self.voters(site))

    def _as_root(self) -> list[str]:
        """Returns options that both curl and Rollcall's commands take."""
        options = ["--cacert", "certs/ca.crt", "--cert", "certs/client-root.crt", "--key", "certs/client-root.key"]
        return options if self.layout.secure else []

    def _get(self, site: str, path: str) -> str:
        voter = self.voters(site)[0]
        return voter.run("curl", "-fsS", *self._as_root(), self._url(voter.address) + path)

    def _command(self, site: str, *words: str) -> str:
        voter = self.voters(site)[0]
        return voter.run(self.executable, *words, f"--endpoints={self._url(voter.address)}", *self._as_root())

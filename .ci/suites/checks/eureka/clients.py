"""Runs Eureka's unchanged clients against two agents with authentication, and compares what each knows with what is registered.

Each client has its own address, because agents decide by the address whether a delta is enough.
"""

import contextlib
import html
import json
import re
import signal
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from disasters.isolation import require
from disasters.layout import CHECKOUT
from disasters.network import Host, Word

from . import projects
from .stage import Server, Stage

HERE = Path(__file__).resolve().parent
INSTALLED = CHECKOUT / "target/clients/eureka"
PROGRAMS = ["node", "prometheus", str(INSTALLED / "bin/python")]
PORT = 8080

# Each client has to show these values unchanged.
VALUES = {"markup": "<a b=\"c\">&amp;']]>", "letters": "ü€😀", "lines": "a\nb\tc"}
# These only must not break a fetch. XML cannot express most of them, and some have a meaning for Eureka's parsers.
AWKWARD = {"with space": "1", "1st": "1", "a/b": "1", "a:b": "1", "<tag>": "1", 'quo"te': "1", "$": "1", "@class": "no.such.Class",
           "@enabled": "1", "xmlns": "1", "schlüssel": "1", "😀": "1", "µs": "1", "ĳ": "1", "ș": "1", "a_b": "1", "-": "1",
           "instance": "1", "metadata": "1", "empty": "", "control": "\x01\x1b\x7f\ufffe"}

View = list[dict[str, Any]]


def spring(host: Host, urls: list[str]) -> list[Word]:
    return [*projects.client(host.name), f"--spring.application.name={host.name}", f"--eureka.instance.hostname={host.address}",
            f"--eureka.client.service-url.defaultZone={','.join(urls)}", "--eureka.client.registry-fetch-interval-seconds=1",
            "--eureka.instance.lease-renewal-interval-in-seconds=1", "--eureka.instance.lease-expiration-duration-in-seconds=900",
            "--logging.level.com.netflix.discovery.DiscoveryClient=debug"]


def python(host: Host, urls: list[str]) -> list[Word]:
    return [INSTALLED / "bin/python", "-I", HERE / "client.py", host.name, host.address, ",".join(urls)]


def node(host: Host, urls: list[str], *options: str) -> list[Word]:
    return ["env", f"NODE_PATH={INSTALLED}/node_modules", "node", HERE / "client.cjs", host.name, host.address, ",".join(urls), *options]


def prometheus(host: Host, urls: list[str]) -> list[Word]:
    """Prometheus takes a single URL, so it gets that of the agent that stays."""
    job = {"job_name": "eureka", "eureka_sd_configs": [{"server": urls[-1].rstrip("/"), "refresh_interval": "1s"}],
           "relabel_configs": [{"action": "drop"}]}
    (host.directory / "prometheus.yml").write_text(json.dumps({"scrape_configs": [job]}))
    return ["prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=data", f"--web.listen-address=:{PORT}"]


def served_view(server: Server) -> View:
    return server.call("GET", "/view")


def prometheus_view(server: Server) -> View:
    """Prometheus copies the XML of a value into its label, with the entities."""
    targets = (each["discoveredLabels"] for each in server.call("GET", "/api/v1/targets")["data"]["droppedTargets"])
    return [{"service": labels["__meta_eureka_app_name"], "address": labels["__address__"],
             "metadata": {name.removeprefix("__meta_eureka_app_instance_metadata_"): html.unescape(value)
                          for name, value in labels.items()}}
            for labels in targets if labels["__meta_eureka_app_instance_status"] == "UP"]


@dataclass(frozen=True)
class Client:
    command: Callable[[Host, list[str]], list[Word]]
    with_token: bool = False  # instead of a password
    full_read: str = ""  # the pattern of its log line for a read of all applications, if it otherwise reads deltas
    registers: bool = True
    view: Callable[[Server], View] = served_view


SPRING_FULL_READ = "Getting all instance registry info|The Reconcile hashcodes do not match"
# By the names of their hosts, which are also their services
CLIENTS = {
    "spring5": Client(spring, with_token=True, full_read=SPRING_FULL_READ),
    "spring4": Client(spring, full_read=SPRING_FULL_READ),
    "python": Client(python, with_token=True, full_read=r"GET \S+/apps/ "),
    "node": Client(node),
    "node-deltas": Client(lambda host, urls: node(host, urls, "deltas"), with_token=True, full_read="has read all applications"),
    "prometheus": Client(prometheus, registers=False, view=prometheus_view),
}
REGISTERING = [name for name, client in CLIENTS.items() if client.registers]


class Scenario:
    def __init__(self, stage: Stage) -> None:
        self.stage = stage
        self.agents = [stage.joined, stage.voter]
        self.hosts = {name: stage.network.hosts[name] for name in CLIENTS}
        # The pairs of service and address that get traffic
        self.expected = {(name, f"{self.hosts[name].address}:{PORT}") for name in REGISTERING}

    def view(self, name: str) -> View:
        return CLIENTS[name].view(Server(self.hosts[name], PORT))

    def agents_agree(self) -> bool:
        for agent in self.agents:
            listed = {(service, f"{each['address']}:{each['port']}") for service in ["web", *REGISTERING]
                      for each in json.loads(agent.request("GET", f"/v1/services/{service}", **self.stage.root).text).get("endpoints", [])}
            require(listed == self.expected, f"{agent.host.name} differs in {listed ^ self.expected}")
        return True

    def clients_agree(self) -> bool:
        known = {name: {(each["service"].lower(), each["address"]) for each in self.view(name)} for name in self.hosts}
        wrong = {name: pairs ^ self.expected for name, pairs in known.items() if pairs != self.expected}
        require(not wrong, f"these clients differ: {wrong}")
        return True

    def expect(self, what: str) -> None:
        self.stage.network.until(what, lambda: self.agents_agree() and self.clients_agree())
        print(f"eureka-check: clients: {what}")

    def add_web(self, port: int) -> None:
        body = {"address": self.stage.address, "port": port, "checks": [], "meta": VALUES | AWKWARD}
        self.stage.voter.call("PUT", f"/v1/services/web/instances/web-{port}", body, **self.stage.root)
        self.expected.add(("web", f"{self.stage.address}:{port}"))

    def remove_web(self, port: int) -> None:
        self.stage.voter.call("DELETE", f"/v1/services/web/instances/web-{port}", **self.stage.root)
        self.expected.discard(("web", f"{self.stage.address}:{port}"))

    def drain_web(self, port: int, drain: bool) -> None:
        self.stage.voter.call("POST", f"/v1/services/web/instances/web-{port}/override", {"drain": drain}, **self.stage.root)
        self.expected ^= {("web", f"{self.stage.address}:{port}")}

    @contextlib.contextmanager
    def frozen_clients(self) -> Iterator[None]:
        """The clients get the changes of the block in one poll."""
        for host in self.hosts.values():
            host.freeze("client")
        yield
        self.stage.network.until("the agents have the changes", self.agents_agree)
        for host in self.hosts.values():
            host.thaw("client")

    def full_reads(self) -> dict[str, int]:
        return {name: len(re.findall(client.full_read, (self.hosts[name].directory / "client.log").read_text()))
                for name, client in CLIENTS.items() if client.full_read}

    def start(self) -> None:
        self.add_web(9001)
        for name, client in CLIENTS.items():
            credentials = self.stage.grant(name, name, client.with_token)
            urls = [f"http://{credentials}@{agent.host.address}:{agent.port}/eureka/" for agent in self.agents]
            self.hosts[name].start("client", *client.command(self.hosts[name], urls))
        self.expect("all resolve each other, and an instance of /v1")

    def check_metadata(self) -> None:
        for name in CLIENTS:
            metadata = next(each["metadata"] for each in self.view(name) if each["service"].lower() == "web")
            require(VALUES.items() <= metadata.items(), f"{name} has the metadata {metadata}")

    def follow_deltas(self) -> None:
        before = self.full_reads()
        require(all(before.values()), f"a log lacks the first read of all applications: {before}")
        # Frozen clients never see the counts change, so the hash cannot reveal the replacement.
        with self.frozen_clients():
            # In the other order, Java's client drops the emptied application, and then has to read everything.
            self.add_web(9002)
            self.remove_web(9001)
        self.expect("all follow a replacement")
        self.check_metadata()

        for drain, what in (True, "a drain"), (False, "the end of a drain"):
            self.drain_web(9002, drain)
            self.expect(f"all follow {what}")
        require(self.full_reads() == before, f"deltas were not enough: the full reads went from {before} to {self.full_reads()}")

    def miss_deletion(self) -> None:
        self.add_web(9005)
        self.expect("all follow an addition")
        self.drain_web(9005, True)
        self.expect("all follow its drain")
        with self.frozen_clients():
            self.remove_web(9005)
            self.stage.network.until("a delta has the deletion", lambda: any(
                each["port"]["$"] == 9005 and each["actionType"] == "DELETED"
                for application in self.agents[0].call("GET", "/eureka/apps/delta", **self.stage.root)["applications"]["application"]
                for each in application["instance"]))
            self.add_web(9005)
        self.expect("all follow its return without seeing its deletion")

    def delete_records(self) -> None:
        voter = self.stage.voter
        for name in REGISTERING:
            path = f"/eureka/apps/{name}/{voter.call('GET', f'/eureka/apps/{name}', **self.stage.root)['application']['instance'][0]['instanceId']}"
            require(voter.request("DELETE", path).status == 401, f"the deletion of {name} needs no credentials")
            voter.call("DELETE", path, **self.stage.root)
        # Lists that have this later change also have the deletions.
        self.add_web(9003)
        self.expect("all register again after a deletion")

    def lose_agent(self) -> None:
        self.stage.end(self.agents.pop(0).host.name)
        self.remove_web(9002)
        self.add_web(9004)
        self.expect("all follow a replacement after the loss of their first agent")

    def stop(self) -> None:
        """The leases outlast the timeout, and a probe deletes nothing, so only a client can remove its record."""
        for name in REGISTERING:
            host = self.hosts.pop(name)
            host.stop("client", signal.SIGTERM)
            self.stage.network.until(f"{name} has deregistered", lambda name=name: not self.stage.voter.statuses(name, **self.stage.root))
            self.expected.remove((name, f"{host.address}:{PORT}"))
        self.expect("all deregister")


def check(stage: Stage) -> None:
    scenario = Scenario(stage)
    scenario.start()
    scenario.check_metadata()
    scenario.follow_deltas()
    scenario.miss_deletion()
    scenario.delete_records()
    scenario.lose_agent()
    scenario.stop()

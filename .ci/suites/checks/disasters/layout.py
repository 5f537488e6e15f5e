"""What runs where before a disaster."""

import os
from dataclasses import dataclass, replace
from pathlib import Path

HERE = Path(__file__).resolve().parent
CHECKOUT = HERE.parents[3]
GRPC_PYTHON = os.environ.get("GRPC_PYTHON", str(CHECKOUT / "target/clients/envoy/bin/python"))
JAVA = ("java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Xmx256m")
HEALTH_URL = "http://127.0.0.1:8080/health"


@dataclass(frozen=True)
class Node:
    """A host with an agent. The clients run on the one named "gateway"."""

    name: str
    site: str = "east"
    zone: str = ""
    voter: bool = False
    serves: bool = False  # has an instance of the service "web"
    spring: bool = False  # that instance is a Spring application, which registers itself
    http_check: bool = False  # instead of the default TCP check
    command_check: bool = False  # a command asks for the same URL, so the agent does not know what the port speaks
    speaks_first: bool = False  # the instance speaks first if its client does not, as OpenSSH and MySQL do
    unchecked: bool = False  # the instance has no check at all
    work_seconds: float = 0  # of each request; with it, the instance has one worker and an accept queue of 100
    joins_later: bool = False  # the disaster starts its instance
    flags: tuple[str, ...] = ()  # further flags of Rollcall's agent


@dataclass(frozen=True)
class Layout:
    nodes: list[Node]
    commands: tuple[str, ...] = ()  # of Rollcall, which set the rules at east
    secure: bool = False  # TLS and authentication at each site and on the link
    target: str = "web"  # whose list is observed
    preload: Path | None = None  # the source of a library of devices.py, which all agents load

    def with_control(self) -> Layout:
        """Adds a second reader, "control". It is like the gateway's agent, but lists only what the store has."""
        gateway = self.node("gateway")
        return replace(self, nodes=[*self.nodes, replace(gateway, name="control", flags=(*gateway.flags, "--protection=off"))])

    def node(self, name: str) -> Node:
        return next(node for node in self.nodes if node.name == name)

    def sites(self) -> list[str]:
        return sorted({node.site for node in self.nodes})

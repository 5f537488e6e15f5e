"""What a row needs from the agents of a product."""

import abc
import signal
from pathlib import Path
from typing import Any

from .layout import Layout, Node
from .network import Host, Network


class Agents(abc.ABC):
    port: int

    def __init__(self, executable: Path, network: Network, layout: Layout) -> None:
        self.executable = executable
        self.network = network
        self.layout = layout

    def voters(self, site: str) -> list[Host]:
        return [self.network.hosts[node.name] for node in self.layout.nodes if node.voter and node.site == site]

    def call(self, host: Host, path: str, *options: str) -> str:
        return host.run("curl", "-fsS", *options, f"http://127.0.0.1:{self.port}{path}")

    @abc.abstractmethod
    def start_all(self) -> None:
        """Starts the sites, links them and sets the rules."""

    @abc.abstractmethod
    def start(self, node: Node) -> None:
        """Starts the program "agent" of a host."""

    @abc.abstractmethod
    def restart_signal(self) -> signal.Signals:
        """Returns the signal with which "systemctl restart" stops an agent."""

    @abc.abstractmethod
    def drain(self, host: Host) -> None:
        """Takes the instance of a host out of traffic."""

    @abc.abstractmethod
    def list_path(self) -> str:
        """Returns the path at which an agent serves the list."""

    @abc.abstractmethod
    def addresses(self, response: Any) -> list[str]:
        """Returns the addresses in the JSON of that list."""

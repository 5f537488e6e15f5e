"""Consul's agents in the same layout. Checks run every 2 s with a timeout of 1 s, and a prepared query fails over."""

import json
import signal
from typing import Any

from .agents import Agents
from .layout import HEALTH_URL, Node
from .network import Host


class Consul(Agents):
    port = 8500

    def start_all(self) -> None:
        for node in self.layout.nodes:
            self.start(node)
        gateway = self.network.hosts["gateway"]

        def passing() -> int:
            return sum(len(json.loads(self.call(gateway, f"/v1/health/service/web?passing&dc={site}"))) for site in self.layout.sites())

        self.network.until("all instances are listed", lambda: passing() == sum(node.serves for node in self.layout.nodes))
        others = [site for site in self.layout.sites() if site != "east"]
        query = {"Name": "web", "Service": {"Service": "web", "Failover": {"Datacenters": others}}}
        self.call(gateway, "/v1/query", "--data", json.dumps(query))

    def start(self, node: Node) -> None:
        host, servers = self.network.hosts[node.name], self.voters(node.site)
        config: dict[str, object] = {
            "node_name": node.name, "datacenter": node.site, "data_dir": "data", "bind_addr": host.address, "disable_update_check": True,
            "retry_join": [server.address for server in servers], "retry_interval": "1s",
        }
        if node.voter:
            config |= {"server": True, "bootstrap_expect": len(servers), "retry_interval_wan": "1s",
                       "retry_join_wan": [server.address for server in self.voters("west")]}
        if node.serves:
            probe = {"http": HEALTH_URL} if node.http_check else {"tcp": "127.0.0.1:8080"}
            config["service"] = {"name": "web", "port": 8080, "check": {**probe, "interval": "2s", "timeout": "1s"}}
        (host.directory / "consul.json").write_text(json.dumps(config))
        host.start("agent", self.executable, "agent", "-config-file=consul.json")

    def restart_signal(self) -> signal.Signals:
        return signal.SIGTERM

    def drain(self, host: Host) -> None:
        self.call(host, "/v1/agent/service/maintenance/web?enable=true", "-XPUT")

    def list_path(self) -> str:
        # A stale read needs no leader. Consul's DNS reads in this way by default.
        return "/v1/query/web/execute?stale"

    def addresses(self, response: Any) -> list[str]:
        return [entry["Node"]["Address"] for entry in response["Nodes"] or []]

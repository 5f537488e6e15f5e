"""Checks the Prometheus of the compose file, with the alert rules and the queries of the dashboard."""

import json
import re
import urllib.parse
from collections.abc import Callable
from typing import Any

from disasters.isolation import require, send
from disasters.layout import CHECKOUT

from .engine import Engine, say

AGENTS, INSTANCES = 9, 3


def query(expression: str) -> list[dict[str, Any]]:
    return json.loads(send("127.0.0.1", 9090, "/api/v1/query?query=" + urllib.parse.quote(expression)))["data"]["result"]


def rules() -> list[dict[str, Any]]:
    return [rule for group in json.loads(send("127.0.0.1", 9090, "/api/v1/rules"))["data"]["groups"] for rule in group["rules"]]


def check(engine: Engine, compose: str) -> None:
    def until_none(what: str, missing: Callable[[], object]) -> None:
        engine.until(what, lambda: require(not (rest := missing()), f"missing: {rest}") or True)
        say(what)

    def in_grafana(command: str) -> str:
        return engine.sh(f"{compose} exec -T grafana {command}")

    provisioning = in_grafana("sh -c 'cat /etc/grafana/provisioning/*/*'")
    directory, url = (re.findall(rf"{key}: (\S+)", provisioning)[0] for key in ("path", "url"))
    panels = json.loads(in_grafana(f"sh -c 'cat {directory}/*.json'"))["panels"]
    expressions = [target["expr"] for panel in panels for target in panel.get("targets", [])]

    def unknown_metrics() -> set[str]:
        known = set(re.findall(r"# TYPE (\S+)", engine.inside("rollcall-voter-1-1", "curl -fsS -m 10 http://127.0.0.1:2381/metrics")))
        # The compose file has no Kubernetes sync.
        used = re.findall(r"\b(?:rollcall(?!_sync_)|etcd|process|jvm)_[a-z_]+",
                          " ".join([(CHECKOUT / "deploy/monitoring/alerts.yaml").read_text(), *expressions]))
        return {re.sub("_(bucket|count|sum)$", "", name) for name in used} - known

    def alerted() -> set[tuple[str, str | None]]:
        return {(alert["metric"]["alertname"], alert["metric"].get("service")) for alert in query("ALERTS")}

    until_none("Prometheus scrapes all agents and instances", lambda: AGENTS + INSTANCES - len(query("up == 1")))
    require("success" in in_grafana(f"wget -qO- {url}/api/v1/query?query=up"), "Grafana's data source does not respond")
    until_none("the alert rules can be evaluated", lambda: not rules() or [rule["name"] for rule in rules() if rule["health"] != "ok"])
    until_none("the agents have all metrics of the alert rules and the dashboard", unknown_metrics)
    until_none("all panels have data", lambda: [each for each in expressions if not query(each.replace("$__rate_interval", "1m"))])
    until_none("no alert has a cause", lambda: [rule["name"] for rule in rules() if rule["type"] == "alerting" and query(rule["query"])])
    until_none("no alert is pending or firing", alerted)
    engine.sh(f"{compose} exec -T orders-agent rollcall drain")
    until_none("a drained service raises its alert", lambda: alerted() ^ {("RollcallServiceWithoutEndpoints", "orders")})
    engine.sh(f"{compose} exec -T orders-agent rollcall drain --undo")

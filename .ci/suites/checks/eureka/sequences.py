"""Sends seeded sequences of changes to a Eureka server and to an agent, and compares what a caller gets after each."""

import contextlib
import os
import random
from typing import Any

from disasters.isolation import require
from disasters.network import DrillError

from .responses import await_changes, clear
from .rows import ADDRESS, instance
from .stage import FROM_PEER, Server, Stage

SEQUENCES, STEPS = 6, 40
STATUSES = ["UP", "UP", "DOWN", "STARTING", "OUT_OF_SERVICE", "UNKNOWN"]
# Two applications share the virtual address "billing".
APPS = {"WEB": ["web"], "BILLING-APP": ["billing", "billing,pay", "billing-app"], "BILLING-V2": ["billing"]}
NAMES = ["web", "billing", "pay"]
IDS = ["one", "host:web:80"]

Request = tuple[str, str, object]
Called = set[tuple[str, int, bool]]


def registration(choose: random.Random, app: str, name: str, version: int) -> dict[str, Any]:
    port = 8000 + 100 * list(APPS).index(app) + 10 * IDS.index(name.partition("@")[0])
    vip = choose.choice(APPS[app])
    return instance(name, app, status=choose.choice(STATUSES), overriddenStatus=choose.choice(["UNKNOWN"] * 8 + STATUSES),
                    hostName=ADDRESS, ipAddr=choose.choice([ADDRESS, "127.0.0.1"]), vipAddress=vip, secureVipAddress=vip,
                    port={"$": port, "@enabled": choose.choice(["true", "true", "false"])},
                    securePort={"$": port + choose.choice([0, 1]), "@enabled": choose.choice(["true", "false", "false"])},
                    lastDirtyTimestamp=str(version))


def change(choose: random.Random, step: int) -> Request:
    app = choose.choice(list(APPS))
    # Eureka keeps overrides by id alone.
    name = f"{choose.choice(IDS[:1] * 3 + IDS)}@{app.lower()}"
    path, status, version = f"/eureka/apps/{app}/{name}", choose.choice(STATUSES), 1000 + step - choose.choice([0, 0, 0, 10])
    given = registration(choose, app, name, version)
    item = {"appName": app, "id": name, "status": status, "lastDirtyTimestamp": version} | choose.choice(
        [{"action": "Register", "instanceInfo": given["instance"]}, {"action": "StatusUpdate"}, {"action": "DeleteStatusOverride"}])
    return choose.choice([
        *[("POST", f"/eureka/apps/{app}", given)] * 4,
        *[("PUT", f"{path}/status?value={status}", None), ("POST", "/eureka/peerreplication/batch/", {"replicationList": [item]})] * 2,
        ("PUT", f"{path}?lastDirtyTimestamp={version}", None), ("DELETE", f"{path}/status", None),
        ("DELETE", f"{path}/status?value={status}", None), ("DELETE", path, None)])


def listed(server: Server) -> dict[str, dict[str, Any]]:
    compared = ["app", "status", "overriddenStatus", "hostName", "port", "securePort", "vipAddress"]
    return {each["instanceId"]: {field: each[field] for field in compared}
            for application in server.call("GET", "/eureka/apps")["applications"]["application"] for each in application["instance"]}


def called_by_spring(instances: dict[str, dict[str, Any]], name: str) -> Called:
    """Source: Spring Cloud Netflix, EurekaDiscoveryClient and EurekaServiceInstance."""
    return {(each["hostName"], each["securePort" if secure else "port"]["$"], secure)
            for each in instances.values() for secure in [each["securePort"]["@enabled"] == "true"]
            if each["status"] == "UP" and name in each["vipAddress"].split(",")}


def called_by_lookup(agent: Server, name: str) -> Called:
    if agent.request("GET", f"/v1/services/{name}").status == 404:
        return set()
    return {(each["address"], each["port"], each["meta"].get("secure") == "true")
            for each in agent.call("GET", f"/v1/services/{name}")["endpoints"]}


def check(stage: Stage) -> None:
    eureka, agent = stage.eureka(), stage.single
    stage.isolate_eureka()
    seed = int(os.environ.get("SEED", "1"))
    for number in range(SEQUENCES):
        choose, sent = random.Random(f"{seed} {number}"), []
        for step in range(STEPS):
            sent.append(request := change(choose, step))
            statuses = [server.request(*request, **(FROM_PEER if "batch" in request[1] else {})).status for server in (eureka, agent)]
            expected = listed(eureka)
            # A difference that lasts is reported below.
            with contextlib.suppress(DrillError):
                stage.network.until("the lists agree", lambda expected=expected: listed(agent) == expected)
            views = [(statuses[0], statuses[1]), (expected, listed(agent)),
                     *((called_by_spring(expected, name), called_by_lookup(agent, name)) for name in NAMES)]
            for of_eureka, of_agent in views:
                require(of_eureka == of_agent, "\n  ".join([f"SEED={seed}: {of_eureka} != {of_agent}, after", *map(str, sent)]))
        await_changes(stage, agent)
        clear(eureka)
        clear(agent)
    print(f"eureka-check: sequences: callers get the same after each of {SEQUENCES * STEPS} changes")

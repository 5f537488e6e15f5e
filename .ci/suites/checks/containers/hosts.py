"""docs/guides/docker.md on three hosts, each with its containers behind NAT."""

import json
import re
from typing import Any

from disasters.isolation import SteadyLoad, require, send

from .engine import Engine, say
from .manual import Manual

PAGE = "docs/guides/docker.md"
VOTERS, SIDECAR, GATEWAY, RESTART, REGISTRATOR = ((PAGE, heading) for heading in (
    "Start the voters", "Start a service with a sidecar", "Start the gateway", "Restart a service", "Use registrator instead of sidecars"))


def variables(engine: Engine, invitations: str = "") -> str:
    return f"NAME={engine.host.name} ADDRESS={engine.address} {invitations}"


def found(manual: Manual, engine: Engine) -> str:
    """Starts the first voter, and returns the assignments of its invitations."""
    voter, web = re.findall(r"(?m)^rc1\.\S+", manual.run(engine, VOTERS, variables(engine), manual.blocks[VOTERS][1]))
    return f"VOTER_INVITATION={voter} WEB_INVITATION={web}"


def start_voters(manual: Manual, engines: tuple[Engine, ...]) -> str:
    invitations = found(manual, engines[0])
    for engine in engines[1:]:
        manual.run(engine, VOTERS, variables(engine, invitations), manual.blocks[VOTERS][2])
    return invitations


def local(engine: Engine, path: str) -> Any:
    """Asks the voter as a program on its host, which needs no credentials."""
    return json.loads(engine.sh(f"curl http://127.0.0.1:2379{path}"))


def await_gateway(engine: Engine, instances: int) -> None:
    engine.until(f"the gateway reaches {instances} instances",
                 lambda: len({send(engine.address, 8000, "/") for _ in range(9)}) == instances == len(endpoints(engine)))


def endpoints(engine: Engine) -> list[object]:
    return local(engine, "/v1/services/web")["endpoints"]


def sidecars(manual: Manual, *engines: Engine) -> None:
    first, second, _ = engines
    invitations = start_voters(manual, engines)
    for engine in engines:
        manual.run(engine, SIDECAR, variables(engine, invitations))
    manual.run(first, GATEWAY, variables(first))
    await_gateway(first, 3)
    for engine in first, second:
        with SteadyLoad(f"the guide's restart on {engine.host.name}", lambda: send(first.address, 8000, "/")):
            manual.run(engine, RESTART)
            await_gateway(first, 3)
    second.sh("docker restart web-network web web-agent")
    await_gateway(first, 3)
    warned = [engine.host.name for engine in engines if "behind NAT" in engine.log("web-agent")]
    require(not warned, f"agents with --service-address warn of NAT: {warned}")
    say("one gateway reaches the sidecars' services on three hosts")


def default_bridge(manual: Manual, first: Engine, *others: Engine) -> None:
    """The guide's sidecar without --service-address, on two hosts whose containers get the same address."""
    invitations = found(manual, first)
    lines = [line.replace("--service-address $ADDRESS", "").replace("-p 18080", "--ip 172.17.0.200 -p 18080") for line in manual.lines(SIDECAR)]
    for engine in others:
        manual.run(engine, SIDECAR, variables(engine, invitations), lines)
        advice = f"NAT.*--service-address {engine.address}"
        first.until("the instance is listed", lambda: endpoints(first))
        engine.until("the agent warns", lambda engine=engine, advice=advice: re.search(f"WARN.*{advice}", engine.log("web-agent")))
        first.until("the doctor reports it", lambda advice=advice: re.search(advice, doctor(first)))
    others[1].until("the second host is refused", lambda: "is already registered" in others[1].log("web-agent"))
    require(re.search("already registered.*on two hosts.*--service-address", others[1].log("web-agent")), "the refusal lacks the cause")
    require("own id" not in doctor(first), f"the doctor advises another id: {doctor(first)}")
    say("agents in the default bridge and the doctor name NAT and --service-address")


def doctor(engine: Engine) -> str:
    return " ".join(engine.sh("docker exec voter rollcall doctor || true").split())


def registrator(manual: Manual, *engines: Engine) -> None:
    first, second, _ = engines
    start_voters(manual, engines)
    for engine in engines:
        manual.run(engine, REGISTRATOR, variables(engine))
    manual.run(first, GATEWAY, variables(first))
    await_gateway(first, 3)
    for command, instances in ("stop web", 2), ("start web", 3), ("restart -t 30 voter", 3), ("restart registrator", 3), ("rm -f web", 2):
        second.sh(f"docker {command}")
        # Podman refuses the query with which -cleanup finds a container that has ended before registrator saw it.
        second.until("registrator has seen the containers", lambda: "added" in second.log("registrator").split("Starting registrator")[-1])
        await_gateway(first, instances)
        second.until("registrator has told its agent", lambda instances=instances:
                     len(local(second, "/v1/agent/services")) == instances - 2)
    say("one gateway reaches what registrator registers on three hosts")

"""deploy/compose.yaml, unchanged: each kind of container is stopped, restarted, killed and created again under requests."""

import contextlib
import json
from collections.abc import Iterator
from functools import partial

from disasters.isolation import SteadyLoad, require, send
from disasters.network import DrillError

from . import monitoring
from .engine import Engine, say
from .manual import IMAGE, Manual

SECTION = ("deploy/README.md", "Docker Compose")
COMPOSE = "docker compose -f deploy/compose.yaml"
AT_VOTER = f"{COMPOSE} exec -T voter-1 rollcall"
GATEWAYS = {"gateway": 8000, "envoy": 8001}
NAMES = {"web-1\n", "web-2\n", "orders\n"}
KINDS = ["web-1", "web-1-agent", "gateway", "gateway-agent", "envoy", "envoy-agent", "voter-1"]


def container(service: str) -> str:
    return f"rollcall-{service}-1"


def listed(engine: Engine, agent: str) -> int:
    """Returns the number of endpoints that an agent with a quorum has for the service "web"."""
    get = partial(engine.inside, container(agent))
    get("curl -fsS -m 10 http://127.0.0.1:2379/readyz")
    return len(json.loads(get("curl -fsS -m 10 http://127.0.0.1:2379/v1/services/web"))["endpoints"])


def await_recovery(engine: Engine) -> None:
    for agent in "voter-1", "voter-2", "voter-3", "web-1-agent", "gateway-agent", "envoy-agent":
        engine.until(f"{agent} lists both instances", lambda agent=agent: listed(engine, agent) == 2)
    for name, port in GATEWAYS.items():
        engine.until(f"{name} reaches all instances",
                     lambda port=port: {send("127.0.0.1", port, path) for path in ["/orders/", *["/web/"] * 6]} == NAMES)


@contextlib.contextmanager
def requests(title: str, service: str) -> Iterator[None]:
    """No request may fail, except at a gateway that is gone, and the one in flight at a service that ends without a drain."""
    def request(port: int, in_flight: list[int]) -> str:
        try:
            return send("127.0.0.1", port, "/web/")
        except DrillError:
            if not in_flight:
                raise
            return str(in_flight.pop())

    with contextlib.ExitStack() as loads:
        for name, port in GATEWAYS.items():
            if name != service:
                loads.enter_context(SteadyLoad(f"{title}, through {name}", partial(request, port, [1] if service == "web-1" else [])))
        yield


def disturb(engine: Engine, service: str) -> None:
    def stop_and_start(stop: str, start: str) -> None:
        engine.sh(f"{COMPOSE} {stop} {service}")
        if service.startswith("web-1"):
            engine.until("web-1 is unlisted", lambda: listed(engine, "gateway-agent") == 1)
        engine.sh(f"{COMPOSE} {start}")

    actions = {"stop and start": partial(stop_and_start, "stop", f"start {service}"),
               "restart": partial(engine.sh, f"{COMPOSE} restart {service}"),
               "kill -9": partial(engine.crash, container(service)),
               # With Podman 4.3, Compose would otherwise take all containers for outdated.
               "down and up": partial(stop_and_start, "down", "up -d --no-recreate")}
    for title, action in actions.items():
        with requests(f"{title} of {service}", service):
            action()
            await_recovery(engine)


def lose_network(engine: Engine) -> None:
    livez = partial(engine.inside, container("web-1-agent"), "curl -sS -m 10 -w '%{http_code}' http://127.0.0.1:2379/livez")
    require(livez().endswith("200"), "an agent with a network is not alive")
    engine.sh(f"docker stop {container('web-1-network')}")
    require(livez().endswith("503") and "restart it" in livez(), f"an agent without any interface is alive: {livez()}")
    engine.until("its health check fails", lambda: engine.sh(f"! docker exec {container('web-1-agent')} rollcall-ready"))
    engine.until("its log names the cause", lambda: "no network interface is left" in engine.log(container("web-1-agent")))
    engine.sh(f"{COMPOSE} restart web-1-network")
    await_recovery(engine)
    engine.sh(f"docker run -d --name alone --network none {IMAGE}")
    engine.until("an agent with only loopback is ready", lambda: engine.inside("alone", "curl -fsS -m 10 http://127.0.0.1:2379/readyz"))
    engine.inside("alone", "curl -fsS -m 10 http://127.0.0.1:2379/livez")
    engine.sh("docker rm --force alone")
    say("an agent that has lost its network is not alive until a restart, and one that never had one is")


def start(manual: Manual, engine: Engine) -> None:
    output = manual.run(engine, SECTION, lines=[line for line in manual.lines(SECTION) if not line.startswith("docker load")])
    engine.until("the manual's last line has drained web-1", lambda: listed(engine, "gateway-agent") == 1)
    say(f"the manual's lines work: {' '.join(output.split())}")
    engine.sh(f"{COMPOSE} start web-1-agent")
    await_recovery(engine)


def require_secure(engine: Engine) -> None:
    authority = engine.host.directory / "ca.crt"
    authority.write_text(engine.sh(f"{AT_VOTER} certs ca"))
    token = engine.sh(f"{AT_VOTER} token create root").strip()
    request = f"command curl -s -m 30 -o /dev/null -w '%{{http_code}}' --cacert {authority} https://127.0.0.1:2379/v1/services"
    statuses = engine.sh(request), engine.sh(f"{request} -H 'Authorization: Bearer {token}'")
    require(statuses == ("401", "200"), f"the published port responds without and with a token with {statuses}")
    say("the published port needs TLS and a token")


def monitored(manual: Manual, engine: Engine, *_: Engine) -> None:
    start(manual, engine)
    monitoring.check(engine, COMPOSE)
    require_secure(engine)
    engine.sh(f"{AT_VOTER} kv put key kept")
    engine.sh(f"{COMPOSE} down")
    engine.sh("docker volume rm rollcall_web-2-agent")
    # The file's advice for a service that needs discovery at its start.
    waiting = {"image": IMAGE, "entrypoint": ["sleep", "infinity"], "healthcheck": {"disable": True},
               "depends_on": {"orders-agent": {"condition": "service_healthy"}}}
    override = engine.host.directory / "override.json"
    override.write_text(json.dumps({"services": {"waiting": waiting}}))
    engine.sh(f"{COMPOSE} -f {override} up -d")
    engine.inside(container("orders-agent"), "curl -fsS -m 10 http://127.0.0.1:2379/readyz")
    await_recovery(engine)
    require("kept" in engine.sh(f"{AT_VOTER} kv get key"), "the data has not outlasted 'down'")
    invited = [line for line in engine.log(container("invitations")).splitlines() if line.startswith("invited")]
    require(invited == ["invited web-2"], f"not only the agent without a volume is invited again: {invited}")
    say("everything returns after down and up, also an agent that has lost its volume, and depends_on can wait for an agent")


def restarts(_: Manual, engine: Engine, *__: Engine) -> None:
    engine.sh(f"{COMPOSE} up -d")
    await_recovery(engine)
    for service in KINDS:
        disturb(engine, service)
    lose_network(engine)

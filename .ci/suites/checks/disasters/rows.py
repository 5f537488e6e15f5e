"""The disasters, and what each may cost. † marks a rule of failover to the site west."""

from collections.abc import Callable
from dataclasses import dataclass, field, replace

from .clients import CLIENTS
from .layout import HEALTH_URL, Layout, Node
from .stage import Stage

NEVER_WRONG = 0
AT_ONCE = 1
TTL = 10
ALL_CLIENTS = tuple(CLIENTS)


@dataclass(frozen=True)
class Row:
    name: str
    title: str
    layout: Layout
    disaster: Callable[[Stage], None]
    right: set[str]  # the list afterwards
    seconds: float | None  # until the list should be right; None if it is not meant to change
    failures: int | None  # the most requests that a gateway may fail; None if they are only reported
    costlier: dict[str, int] = field(default_factory=dict)  # the limits of gateways that lack the means for that one
    prelude: Callable[[Stage], None] | None = None  # an earlier event
    before: set[str] | None = None  # the list at first, unless it has all instances of east
    tolerated: frozenset[str] = frozenset()  # broken instances that may stay listed, and so may get requests
    clients: tuple[str, ...] = ("envoy", "nginx", "vertx", "dns")
    consul: bool = True  # whether the drill has an equivalent for Consul

    def is_right(self, listed: set[str]) -> bool:
        return listed - self.tolerated == self.right


GATEWAY = Node("gateway")
V1, V2, V3 = (Node(f"voter-{number}", voter=True) for number in (1, 2, 3))
A, B, C, D = (Node(f"web-{letter}", serves=True) for letter in "abcd")
W1, W2 = Node("west-1", "west", serves=True, voter=True), Node("west-2", "west", serves=True)
ABC, BC, WEST = (A.name, B.name, C.name), {B.name, C.name}, {W1.name, W2.name}
FAILOVER = "failover web --to west"

THREE = Layout([GATEWAY, V1, A, B, C])
THREE_CHECKED = Layout([GATEWAY, V1, *(replace(node, http_check=True) for node in (A, B, C))])
THREE_AND_WEST = Layout([*THREE.nodes, W1, W2], (FAILOVER,))
ZONE_WITH_QUORUM = [replace(A, zone="a", voter=True), replace(B, zone="a", voter=True), replace(C, zone="a"), replace(V3, zone="b")]
PROTECTED = Layout([replace(GATEWAY, flags=("--protection=always",)), V1, A])

FIRST = Row("1", "the zone with the quorum and all instances vanishes †", Layout([GATEWAY, *ZONE_WITH_QUORUM, W1, W2], (FAILOVER,)),
            lambda stage: stage.vanish(*ABC), WEST, seconds=15, failures=15, costlier={"grpc": 75}, clients=ALL_CLIENTS)

ROWS = [
    FIRST,
    replace(FIRST, name="1-secure", title="row 1 with TLS, authentication and `--hold-used-only` †", consul=False,
            layout=Layout([replace(GATEWAY, flags=("--hold-used-only",)), *ZONE_WITH_QUORUM, W1, W2], (FAILOVER,), secure=True)),
    Row("2", "all three hosts vanish †", THREE_AND_WEST,
        lambda stage: stage.vanish(*ABC), WEST, seconds=15, failures=15),
    Row("3", "all three are killed with their agents †", THREE_AND_WEST,
        lambda stage: stage.kill(*ABC), WEST, seconds=12, failures=2),
    Row("4", "all three freeze with their agents †", THREE_AND_WEST,
        lambda stage: stage.freeze(*ABC), WEST, seconds=12, failures=None, tolerated=frozenset(ABC)),
    Row("5", "the link is lost, then one of two is drained; `--below 2` †",
        Layout([GATEWAY, V1, A, B, W1, W2], (f"{FAILOVER} --below 2",)),
        lambda stage: stage.drain(A.name), {B.name}, seconds=AT_ONCE, failures=0, prelude=lambda stage: stage.isolate(*WEST), consul=False),
    Row("6", "a zone with three of four instances vanishes",
        Layout([GATEWAY, V1, *(replace(node, zone="a") for node in (A, B, C)), replace(D, zone="b")]),
        lambda stage: stage.vanish(*ABC), {D.name}, seconds=15, failures=8, costlier={"nginx": 30}),
    Row("7", "the quorum is lost, then an instance is killed", Layout([*THREE.nodes, V2, V3]),
        lambda stage: stage.kill(A.name, programs=("instance",)), BC, seconds=6, failures=1,
        prelude=lambda stage: stage.vanish(V1.name, V2.name), clients=ALL_CLIENTS),
    Row("8", "the gateway's agent is cut off, then one of two stops in order", Layout([GATEWAY, V1, A, B]),
        lambda stage: stage.stop_in_order(A.name), {B.name}, seconds=6, failures=1, prelude=lambda stage: stage.cut_from_voters("gateway")),
    Row("9", "the voters vanish, then the gateway's agent and Envoy restart", THREE,
        Stage.restart_gateway, set(ABC), seconds=AT_ONCE, failures=0, prelude=lambda stage: stage.vanish(V1.name)),
    Row("10-killed", "the agent of the only instance is killed; `--protection=always`", PROTECTED,
        lambda stage: stage.kill(A.name, programs=("agent",)), {A.name}, seconds=NEVER_WRONG, failures=0),
    Row("10-cut", "the agent of the only instance is cut off; `--protection=always`", PROTECTED,
        lambda stage: stage.cut_from_voters(A.name), {A.name}, seconds=NEVER_WRONG, failures=0),
    Row("11", "an instance responds with 500, and its check passes", THREE,
        lambda stage: stage.make(A.name, "failing"), BC, seconds=None, failures=18, costlier={"nginx": 70},
        tolerated=frozenset([A.name]), consul=False),
    Row("12", "an instance with an HTTP check hangs", THREE_CHECKED,
        lambda stage: stage.freeze(A.name, programs=("instance",)), BC, seconds=8, failures=10),
    Row("13", "an instance is killed with its agent", THREE,
        lambda stage: stage.kill(A.name), BC, seconds=TTL, failures=1, clients=ALL_CLIENTS),
    Row("14", "a host vanishes", THREE,
        lambda stage: stage.vanish(A.name), BC, seconds=TTL, failures=2),
    Row("15", "an instance is killed", THREE,
        lambda stage: stage.kill(A.name, programs=("instance",)), BC, seconds=2, failures=1),
    Row("16", "a Spring application is killed", Layout([GATEWAY, V1, replace(A, spring=True), B, C]),
        lambda stage: stage.kill(A.name, programs=("instance",)), BC, seconds=0.3, failures=1, clients=ALL_CLIENTS, consul=False),
    Row("17", "the agent of the only instance restarts, as by `systemctl restart`", Layout([GATEWAY, V1, A]),
        lambda stage: stage.restart_agent(A.name), {A.name}, seconds=NEVER_WRONG, failures=0),
    Row("canary", "the stable instance is drained; `canary=0` †",
        Layout([GATEWAY, V1, A, replace(B, flags=("--service-tag=canary",)), W1, W2], (FAILOVER, "split web canary=0")),
        lambda stage: stage.drain(A.name), WEST, seconds=AT_ONCE, failures=0, before={A.name}, consul=False),
    Row("zone", "one of two is drained; `--below 2`, and west has a zone named like the client's †",
        Layout([V1, *(replace(node, zone="a") for node in (GATEWAY, A, B, W1)), replace(W2, zone="b")], (f"{FAILOVER} --below 2",)),
        lambda stage: stage.drain(A.name), {B.name, *WEST}, seconds=AT_ONCE, failures=0, consul=False),
    Row("own-check", "the voters vanish, then the check of the agent's own instance fails",
        Layout([replace(GATEWAY, serves=True, http_check=True), V1, A]),
        lambda stage: stage.make("gateway", "unhealthy"), {A.name}, seconds=8, failures=0,
        prelude=lambda stage: stage.vanish(V1.name), consul=False),
    Row("own-tag", "the voters vanish, then the agent's own primary is demoted",
        Layout([replace(GATEWAY, serves=True, flags=(f"--check-tag=primary={HEALTH_URL}",)), V1], target="primary.web"),
        lambda stage: stage.make("gateway", "unhealthy"), set(), seconds=3, failures=None,
        prelude=lambda stage: stage.vanish(V1.name), clients=(), consul=False),
]

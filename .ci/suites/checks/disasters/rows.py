"""The disasters, and what each may cost. † marks a rule of failover to the site west."""

import enum
import time
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path
from typing import Any

from . import devices, figures, voters
from .clients import CLIENTS
from .layout import HEALTH_URL, Layout, Node
from .stage import Stage

NEVER_WRONG = 0
AT_ONCE = 1
TTL = 10
ALL_CLIENTS = tuple(CLIENTS)
WARM_UP_SECONDS = 30


class Control(enum.Enum):
    """When the list has to change, compared with that of a second reader that has --protection=off."""

    SOONER = enum.auto()
    NO_SOONER = enum.auto()
    ANY = enum.auto()  # its time is only reported, and its list may stay wrong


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
    control: Control | None = None
    also: tuple[figures.Figure, ...] = ()
    window: int = 40  # the seconds after the disaster in which failed requests are counted

    def outcome_seconds(self) -> int:
        """Returns the time after which a wrong list or a failing client fails the row."""
        return self.window + 20

    def is_light(self) -> bool:
        return len(self.clients) <= 1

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

LOSSES = [
    FIRST,
    replace(FIRST, name="1-secure", title="row 1 with TLS, authentication and `--hold-used-only` †", consul=False,
            layout=Layout([replace(GATEWAY, flags=("--hold-used-only",)), *ZONE_WITH_QUORUM, W1, W2], (FAILOVER,), secure=True)),
    Row("2", "all three hosts vanish †", THREE_AND_WEST,
        lambda stage: stage.vanish(*ABC), WEST, seconds=6, failures=15),
    Row("3", "all three are killed with their agents †", THREE_AND_WEST,
        lambda stage: stage.kill(*ABC), WEST, seconds=1, failures=2),
    Row("4", "all three freeze with their agents †", THREE_AND_WEST,
        lambda stage: stage.freeze(*ABC), WEST, seconds=12, failures=None, tolerated=frozenset(ABC),
        also=(figures.failed_share(after=30, until=36),)),
    Row("5", "the link is lost, then one of two is drained; `--below 2` †",
        Layout([GATEWAY, V1, A, B, W1, W2], (f"{FAILOVER} --below 2",)),
        lambda stage: stage.drain(A.name), {B.name}, seconds=AT_ONCE, failures=0, prelude=lambda stage: stage.isolate(*WEST), consul=False),
    Row("6", "a zone with three of four instances vanishes",
        Layout([GATEWAY, V1, *(replace(node, zone="a") for node in (A, B, C)), replace(D, zone="b")]),
        lambda stage: stage.vanish(*ABC), {D.name}, seconds=6, failures=8, costlier={"nginx": 30}),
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
        lambda stage: stage.freeze(A.name, programs=("instance",)), BC, seconds=3.5, failures=10),
    Row("13", "an instance is killed with its agent", THREE,
        lambda stage: stage.kill(A.name), BC, seconds=AT_ONCE, failures=1, clients=ALL_CLIENTS, control=Control.SOONER),
    Row("14", "a host vanishes", THREE,
        lambda stage: stage.vanish(A.name), BC, seconds=6, failures=2, control=Control.SOONER),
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


def kill_without_quorum(stage: Stage) -> None:
    stage.vanish(V1.name)
    stage.kill(A.name)
    stage.await_list(BC)


def reuse_address_and_restart(stage: Stage) -> None:
    stage.start_instance(A, "billing")
    stage.restart_gateway()


def join_under_load(stage: Stage) -> None:
    stage.set_rate(20)
    stage.start_instance(D)
    stage.await_list({*ABC, D.name})
    stage.struck_at = time.monotonic()


def reverse_clocks_and_kill(stage: Stage) -> None:
    voters.shift_clocks(stage, -1)
    stage.kill(A.name, programs=("agent",))


# These rows observe only the list, or one gateway. Where the voters do not fail, one of them has an instance, which saves an agent.
list_row = partial(Row, failures=None, clients=(), consul=False, window=15)
envoy_row = partial(Row, seconds=None, clients=("envoy",), consul=False)
SMALL = Layout([GATEWAY, A, replace(B, voter=True), C])
QUORUM = Layout([GATEWAY, V1, V2, V3, A, B])
PROTECT = "protect web --below 50%"
B_STAYS = (figures.unlisted(B.name),)


def small(*commands: str, **fields: Any) -> Layout:
    """Returns SMALL with these rules, and these fields at each instance."""
    return Layout([replace(node, **fields) if node.serves else node for node in SMALL.nodes], commands)


def failing_checks(name: str, title: str, *commands: str, failures: int | None) -> Row:
    return envoy_row(name, title, small(*commands, http_check=True), lambda stage: stage.fail_checks(*ABC, seconds=40), set(ABC),
                     failures=failures, also=(figures.empty_list(allowed=not commands),), window=45)


def overload(name: str, title: str, *commands: str, checks: bool = True, failures: int | None) -> Row:
    return envoy_row(name, title, small(*commands, work_seconds=0.2, http_check=checks, unchecked=not checks),
                     lambda stage: stage.overload(1.2, seconds=45, deadline=25), set(ABC),
                     failures=failures, also=(figures.empty_list(allowed=failures is None),), window=50)


def cold_start(name: str, title: str, *flags: str) -> Row:
    return envoy_row(name, title, Layout([*SMALL.nodes, replace(D, joins_later=True, flags=flags)]), join_under_load, {*ABC, D.name},
                     failures=0, before=set(ABC), also=(figures.share(D.name, seconds=WARM_UP_SECONDS, rising=bool(flags)),))


def store_holds(name: str, title: str, prelude: Callable[[Stage], None], preload: Path | None = None, seconds: float = 2) -> Row:
    """No probe notices a drain, so the list changes only if the store still works."""
    return list_row(name, f"{title}; then one of two is drained", replace(QUORUM, preload=preload), lambda stage: stage.drain(A.name),
                    {B.name}, seconds=seconds, prelude=prelude, also=B_STAYS, window=5)


LISTS = [
    list_row("L1-pod", "an instance is killed with its agent, and their address vanishes", SMALL,
             lambda stage: stage.kill_pod(A.name), BC, seconds=3, control=Control.SOONER),
    list_row("L1-secure", "row 13 with TLS, authentication and `--hold-used-only`",
             Layout([replace(GATEWAY, flags=("--hold-used-only",)), V1, A, B], secure=True),
             lambda stage: stage.kill(A.name), {B.name}, seconds=AT_ONCE, control=Control.SOONER),
    list_row("L3-killed", "only the agent of an instance is killed", SMALL,
             lambda stage: stage.kill(A.name, programs=("agent",)), BC, seconds=TTL + 1, control=Control.NO_SOONER),
    list_row("L3-cut", "only the agent is cut off from the voters", Layout([GATEWAY, V1, A, B]),
             lambda stage: stage.cut_from_voters(A.name), {B.name}, seconds=TTL + 1, control=Control.NO_SOONER),
    list_row("L3-paused", "only the agent is paused", SMALL,
             lambda stage: stage.freeze(A.name, programs=("agent",)), BC, seconds=TTL + 1, control=Control.NO_SOONER),
    failing_checks("L4", f"all checks fail for 40 s while the instances serve; `{PROTECT}`", PROTECT, failures=0),
    failing_checks("L4-plain", "row L4 without the rule", failures=None),
    overload("L5", f"120 % load for 45 s, so that HTTP checks time out; `{PROTECT}`", PROTECT, failures=3),
    overload("L5-plain", "row L5 without the rule", failures=None),
    overload("L5-unchecked", "row L5 without checks", checks=False, failures=3),
    cold_start("L6", f"a fourth instance joins, with a warm-up of {WARM_UP_SECONDS} s", f"--service-warm-up={WARM_UP_SECONDS}s"),
    cold_start("L6-plain", "row L6 without a warm-up"),
]

VOTERS = [
    store_holds("disk-follower", "a follower's disk is slow, and then hangs",
                voters.slow_disks_then_hang(voters.follower), devices.DISK, TTL),
    store_holds("disk-leader", "the leader's disk is slow, and then hangs",
                voters.slow_disks_then_hang(voters.leader), devices.DISK, TTL),
    list_row("disk-all", "the disks of all voters are slow, then hang; then one of two is killed", replace(QUORUM, preload=devices.DISK),
             lambda stage: stage.kill(A.name, programs=("instance",)), {B.name}, seconds=15,
             prelude=voters.slow_disks_then_hang(voters.everyone), also=B_STAYS),
    store_holds("one-way", "the leader sends, but receives nothing", voters.deafen_leader),
    store_holds("two-voters", "the leader and one follower are cut off from each other", voters.cut_leader_from_follower),
    store_holds("starved", "the leader runs 6 % of the time", voters.starve_leader),
    list_row("clocks", "clocks jump by two days in both directions; then they swap, and the agent of one of two is killed",
             replace(QUORUM, preload=devices.CLOCK), reverse_clocks_and_kill, {B.name}, seconds=TTL + 1,
             prelude=lambda stage: voters.shift_clocks(stage, 1), also=B_STAYS),
]

EDGES = [
    list_row("reused", "the voter vanishes and an instance dies; then another service takes its address", THREE,
             lambda stage: stage.start_instance(A, "billing"), BC, seconds=NEVER_WRONG, prelude=kill_without_quorum, window=10),
    list_row("reused-saved", "row `reused`, and the gateway's agent restarts from its saved lists", THREE,
             reuse_address_and_restart, BC, seconds=AT_ONCE, prelude=kill_without_quorum, window=10),
    list_row("stalls", "each leader stalls for 2.5 s in every 8 s; then one of two hosts vanishes", QUORUM,
             lambda stage: stage.vanish(A.name), {B.name}, seconds=20, prelude=voters.stall_each_leader, also=B_STAYS),
    list_row("return", "no agent reaches the voter for 25 s; the gateway's returns 3 s before those of both instances",
             Layout([GATEWAY, V1, A, B]), voters.return_reader_first, {A.name, B.name}, seconds=None,
             also=(figures.empty_list(allowed=False),)),
    list_row("voter", "the voter of most agents is killed", QUORUM, voters.lose_busiest, {A.name, B.name}, seconds=NEVER_WRONG,
             also=(figures.probes(most=4),)),
]


def pause_repeatedly(stage: Stage) -> None:
    """The gaps differ, because a check falls into step with regular pauses."""
    host = stage.network.hosts[A.name]
    for pause in range(8):
        host.freeze("instance")
        time.sleep(2)
        host.thaw("instance")
        time.sleep(2.1 + pause / 4)


def abandon_handover(stage: Stage) -> None:
    stage.network.hosts[A.name].stop("agent", stage.agents.restart_signal())


def freeze_suspects(stage: Stage) -> None:
    """Times count from the freeze, when the leases have ended and each suspect has had a probe."""
    stage.kill(A.name, C.name, programs=("agent",))
    time.sleep(TTL + 5)
    stage.struck_at = time.monotonic()
    stage.freeze(A.name, C.name, programs=("instance",))


WITNESSES = [
    list_row("frozen", "two of three instances with HTTP checks freeze with their agents", small(http_check=True),
             lambda stage: stage.freeze(A.name, C.name), {B.name}, seconds=8, control=Control.SOONER, window=25),
    list_row("frozen-command", "two of three instances with command checks freeze with their agents", small(command_check=True),
             lambda stage: stage.freeze(A.name, C.name), {B.name}, seconds=TTL + 5, control=Control.ANY, window=25),
    list_row("agents-command", "only the agents of these two are killed", small(command_check=True),
             lambda stage: stage.kill(A.name, C.name, programs=("agent",)), set(ABC), seconds=TTL + 1, control=Control.ANY, window=25),
    list_row("frozen-banner", "these two speak first as OpenSSH does, and freeze as suspects", small(command_check=True, speaks_first=True),
             freeze_suspects, {B.name}, seconds=AT_ONCE, control=Control.ANY, window=25),
    list_row("4-http", "row 4 with HTTP checks †", Layout([*THREE_CHECKED.nodes, W1, W2], (FAILOVER,)),
             lambda stage: stage.freeze(*ABC), WEST, seconds=8, control=Control.ANY, window=25),
    list_row("handover", "an agent does not return from a handover; then its instance is killed", SMALL,
             lambda stage: stage.kill(A.name, programs=("instance",)), BC, seconds=3, prelude=abandon_handover, control=Control.ANY),
    list_row("mesh", "a proxy accepts the reader's connections to two of three hosts; then they vanish", SMALL,
             lambda stage: stage.vanish(A.name, C.name), {B.name}, seconds=TTL + 1, control=Control.ANY, window=25,
             prelude=lambda stage: stage.intercept(A.name, C.name)),
    list_row("pause", "an instance with an HTTP check pauses for 2 s, eight times", small(http_check=True),
             pause_repeatedly, set(ABC), seconds=NEVER_WRONG, consul=True, window=40, also=(figures.unlisted(A.name),)),
    list_row("loss", "10 % of the packets to and from all three hosts are lost", THREE_CHECKED,
             lambda stage: stage.network.lose_packets([stage.network.hosts[name] for name in ABC], 10), set(ABC),
             seconds=NEVER_WRONG, consul=True, window=40, also=(figures.unlisted(*ABC),)),
]

ROWS = [*LOSSES, *LISTS, *WITNESSES, *VOTERS, *EDGES]

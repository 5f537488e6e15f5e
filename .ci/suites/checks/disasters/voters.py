"""Disasters of the voters. They find their victims by Rollcall's metrics."""

import contextlib
import re
import time
from collections.abc import Callable

from . import devices
from .network import DrillError, Host
from .stage import Stage

SLOW_DISK_SECONDS = 0.3
SLOW_PHASE_SECONDS = 10
TWO_DAYS = 2 * 24 * 3600

Victims = Callable[[Stage], list[Host]]


def metric(stage: Stage, host: Host, name: str) -> float:
    values = re.findall(rf"(?m)^{name}(?:{{.*}})? (\S+)", stage.agents.call(host, "/metrics", "--max-time", "5"))
    if not values:
        raise DrillError(f"{host.name} has no metric {name}")
    return sum(map(float, values))


def everyone(stage: Stage) -> list[Host]:
    return stage.agents.voters("east")


def leader(stage: Stage) -> list[Host]:
    """Returns an empty list during an election."""
    return [host for host in everyone(stage) if metric(stage, host, "etcd_server_is_leader")][:1]


def follower(stage: Stage) -> list[Host]:
    """Prefers the follower with the most client connections."""
    leaders = _elected(stage)
    followers = [host for host in everyone(stage) if host not in leaders]
    return [max(followers, key=lambda host: metric(stage, host, "rollcall_client_connections"))]


def _elected(stage: Stage) -> list[Host]:
    for _ in range(30):
        if leaders := leader(stage):
            return leaders
        time.sleep(1)
    raise DrillError("the voters have no leader")


def slow_disks_then_hang(victims: Victims) -> Callable[[Stage], None]:
    """Returns a prelude in which an instance is drained and returns while disks are slow. Then the disks hang."""
    def prelude(stage: Stage) -> None:
        _elected(stage)
        hosts, listed = victims(stage), stage.poller.current()
        first = stage.network.hosts[min(listed)]

        def delay() -> None:
            devices.stall_disks(hosts)
            time.sleep(SLOW_DISK_SECONDS)
            devices.stall_disks(hosts, False)
            time.sleep(0.02)

        with stage.repeat(delay):
            time.sleep(SLOW_PHASE_SECONDS)
            stage.drain(first.name)
            stage.await_list(listed - {first.name})
            stage.agents.call(first, "/v1/agent/drain", "--data", '{"undo":true}')
            stage.await_list(listed)
        devices.stall_disks(hosts)

    return prelude


def deafen_leader(stage: Stage) -> None:
    """Drops all packets to the leader, and none from it."""
    stage.network.drop(list(stage.network.hosts.values()), _elected(stage))


def cut_leader_from_follower(stage: Stage) -> None:
    stage.network.cut(_elected(stage), follower(stage))


def _pause(hosts: list[Host], seconds: float, period: float) -> None:
    for host in hosts:
        host.freeze("agent")
    time.sleep(seconds)
    for host in hosts:
        host.thaw("agent")
    time.sleep(period - seconds)


def starve_leader(stage: Stage) -> None:
    """Lets the present leader run for 6 % of the time, also after it was replaced."""
    hosts = _elected(stage)
    stage.repeat(lambda: _pause(hosts, 0.47, 0.5))


def stall_each_leader(stage: Stage) -> None:
    """Pauses the voter that leads at the time, for 2.5 s in every 8 s."""
    def stall() -> None:
        with contextlib.suppress(DrillError):
            _pause(_elected(stage), 2.5, 8)

    stage.repeat(stall)


def shift_clocks(stage: Stage, direction: int) -> None:
    """Sets the clocks of the leader and the gateway two days off in this direction, and those of the instances in the other."""
    for host in *_elected(stage), stage.gateway:
        devices.shift_clock(host, direction * TWO_DAYS)
    for node in stage.agents.layout.nodes:
        if node.serves:
            devices.shift_clock(stage.network.hosts[node.name], -direction * TWO_DAYS)


def lose_busiest(stage: Stage) -> None:
    """Kills the voter to which most agents of instances are connected."""
    hosts = [stage.network.hosts[node.name] for node in stage.agents.layout.nodes if node.serves]
    sockets = [host.run("ss", "-Htn", "state", "established") for host in hosts]
    max(everyone(stage), key=lambda voter: sum(f"{voter.address}:" in each.replace("]", "") for each in sockets)).kill("agent")


def return_reader_first(stage: Stage) -> None:
    """Cuts all agents off for 25 s. The other agents get their route back 3 s after the gateway's has a current list."""
    voters = everyone(stage)
    others = [host for host in stage.network.hosts.values() if host not in [*voters, stage.gateway]]
    stage.network.cut(voters, [stage.gateway, *others])
    time.sleep(25)
    stage.network.heal(voters, [stage.gateway])
    stage.network.until("the gateway's agent has returned", lambda: stage.agents.call(stage.gateway, "/readyz", "--max-time", "1"))
    time.sleep(3)
    stage.network.heal(voters, others)
    stage.struck_at = time.monotonic()

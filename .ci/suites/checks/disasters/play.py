"""Plays one row, and judges what was observed."""

import collections
import contextlib
import math
import re
import subprocess
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

from .agents import Agents
from .clients import CLIENTS
from .figures import Reading
from .network import DrillError, Network
from .observers import ListPoller
from .rows import NEVER_WRONG, WEST, Control, Row
from .stage import Stage

PRELUDE_SECONDS = 20
SAME_TIME_SECONDS = 1  # by which two readers can differ on one change of the store


@dataclass(frozen=True)
class Failures:
    count: int
    sent: int  # those that the client had written to a connection to a lost instance
    too_many: bool


@dataclass
class Result:
    wrong_for: float | None = None  # infinite if the list did not become right; None if the row could not be played
    control_wrong_for: float | None = None  # the same at a reader with --protection=off
    readings: list[Reading] = field(default_factory=list)
    failures: dict[str, Failures] = field(default_factory=dict)
    problems: list[str] = field(default_factory=list)


class Play:
    def __init__(self, row: Row, product: type[Agents], executable: Path, clients: list[str], directory: Path) -> None:
        self.row = row
        self.directory = directory
        self.result = Result()
        layout = row.layout.with_control() if row.control else row.layout
        self._stage = Stage(product(executable, Network(directory, (node.name for node in layout.nodes)), layout), clients)

    def prepare(self) -> None:
        if not self._attempt(self._start):
            self._stage.close()

    def perform(self, delay: float) -> None:
        if not self.result.problems:
            time.sleep(delay)
            self._attempt(self._strike)
        self._write_timeline()

    def _attempt(self, step: Callable[[], None]) -> bool:
        try:
            step()
        except (DrillError, subprocess.SubprocessError) as error:
            self.result.problems.append(str(error))
        return not self.result.problems

    def _start(self) -> None:
        self._stage.start()
        self._await_health()

    def _await_health(self) -> None:
        stage = self._stage
        healthy = self.row.before or {node.name for node in self.row.layout.nodes if node.serves and node.site == "east"}
        stage.await_list(healthy)
        try:
            stage.network.until(f"all clients use {sorted(healthy)}", lambda: not self._astray(healthy))
        except DrillError as error:
            raise DrillError("; ".join([str(error), *self._astray(healthy)])) from error

    def _strike(self) -> None:
        with contextlib.closing(self._stage) as stage:
            stage.gateway.enter()
            self._await_health()
            stage.began_at = time.monotonic()
            if self.row.prelude:
                self.row.prelude(stage)
                time.sleep(PRELUDE_SECONDS)
            stage.struck_at = time.monotonic()
            self.row.disaster(stage)
            time.sleep(max(0, stage.struck_at + self.row.window - time.monotonic()))
            while (problems := self._wrong_outcomes()) and time.monotonic() < stage.struck_at + self.row.outcome_seconds():
                time.sleep(0.2)
            stage.network.check_programs()
            self.result.readings = [figure(stage) for figure in self.row.also]
        self.result.problems += problems + [reading.text for reading in self.result.readings if not reading.acceptable]
        self._judge_list()
        self._judge_control()
        self._judge_requests()
        self._judge_posts()

    def _astray(self, instances: set[str]) -> list[str]:
        """Describes the clients that fail requests, or do not use exactly these instances."""
        return [f"the last requests of {CLIENTS[client].title} ended at {sorted(name or 'a failure' for name in recent)}"
                for client, load in self._stage.loads.items() if (recent := load.recent_instances()) != instances]

    def _wrong_outcomes(self) -> list[str]:
        for poller in self._stage.poller, *(() if self.row.control is Control.ANY else self._stage.controls):
            if not self.row.is_right(listed := poller.current()):
                return [f"the list is {sorted(listed)} instead of {sorted(self.row.right)}"]
        return [] if self._stage.poller.current() & self.row.tolerated else self._astray(self.row.right)

    def _wrong_for(self, poller: ListPoller) -> float:
        right_since = math.inf
        for moment, listed in poller.changes:
            right_since = min(right_since, moment) if self.row.is_right(listed) else math.inf
        return max(0, right_since - self._stage.struck_at)

    def _judge_list(self) -> None:
        self.result.wrong_for = self._wrong_for(self._stage.poller)
        if self.row.seconds == NEVER_WRONG and self.result.wrong_for:
            self.result.problems.append("the list has changed")

    def _judge_control(self) -> None:
        """The control's list changes when the lease ends. Unlike a time, the order of the two changes does not depend on the machine."""
        for control in self._stage.controls:
            self.result.control_wrong_for = self._wrong_for(control)
            lead = self.result.control_wrong_for - self._wrong_for(self._stage.poller)
            if self.row.control is Control.SOONER and lead < SAME_TIME_SECONDS:
                self.result.problems.append("the dead instance was listed until its lease ended")
            if self.row.control is Control.NO_SOONER and lead > SAME_TIME_SECONDS:
                self.result.problems.append(f"the serving instance has left the list {lead:.1f} s before its lease ended")

    def _judge_requests(self) -> None:
        stage = self._stage
        lost = {host.address for host in stage.lost}
        for name, load in stage.loads.items():
            failed = [request for request in load.requests
                      if not request.instance and request.ended > stage.began_at and request.began < stage.struck_at + self.row.window]
            sent = sum(bool(stage.capture.destinations[request.id] & lost) for request in failed)
            avoidable = len(failed) - sent
            if self.row.right == WEST and not CLIENTS[name].has_standby:
                # Such a gateway knows no living instance until the list is right.
                avoidable = sum(request.began > stage.struck_at + (self.result.wrong_for or 0) for request in failed)
            limit = self.row.costlier.get(name, self.row.failures)
            too_many = name != "dns" and limit is not None and avoidable > limit
            self.result.failures[name] = Failures(len(failed), sent, too_many)
            if too_many:
                self.result.problems.append(f"{CLIENTS[name].title} has failed {len(failed)} requests, the last with {failed[-1].response}")

    def _judge_posts(self) -> None:
        logs = "".join(log.read_text() for log in self.directory.glob("*/instance.log"))
        executions = collections.Counter(re.findall(r"executed (\S+)", logs))
        if repeated := [request_id for request_id, count in executions.items() if count > 1]:
            self.result.problems.append(f"{len(repeated)} POSTs were executed more than once, such as {repeated[0]}")
        served = {request.id for load in self._stage.loads.values() for request in load.requests
                  if request.method == "POST" and request.instance}
        if uncounted := served - executions.keys():
            self.result.problems.append(f"{len(uncounted)} POSTs have succeeded without being executed, such as {min(uncounted)}")

    def _write_timeline(self) -> None:
        stage = self._stage
        events = [(moment, f"list {sorted(listed)}") for moment, listed in stage.poller.changes]
        events += [(moment, f"control's list {sorted(listed)}") for control in stage.controls for moment, listed in control.changes]
        events.append((stage.struck_at, f"disaster at {time.ctime(time.time() - time.monotonic() + stage.struck_at)}"))
        for request in (request for load in stage.loads.values() for request in load.requests):
            sent_to = [name for name, host in stage.network.hosts.items() if host.address in stage.capture.destinations[request.id]]
            outcome = f"{'served' if request.instance else 'FAILED'} after {request.ended - request.began:.2f} s"
            events.append((request.began, f"{request.method} {request.id} {outcome}, sent to {sent_to}: {request.response}"))
        (self.directory / "timeline").write_text("".join(f"{moment - stage.struck_at:7.2f} {text}\n" for moment, text in sorted(events)))

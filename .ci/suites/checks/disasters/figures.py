"""What a row measures besides the time until its list is right and its failed requests."""

import itertools
import math
from collections.abc import Callable
from dataclasses import dataclass

from .stage import Stage
from .voters import metric

SHARE_PERIODS = 4


@dataclass(frozen=True)
class Reading:
    text: str
    acceptable: bool = True


Figure = Callable[[Stage], Reading]


def _seconds_while(stage: Stage, condition: Callable[[set[str]], bool]) -> float:
    return sum(max(0, end - max(start, stage.began_at)) for start, end, listed in stage.poller.periods() if condition(listed))


def unlisted(*names: str) -> Figure:
    """Measures for how long the lists since the first event have lacked an instance that serves throughout."""
    def read(stage: Stage) -> Reading:
        seconds = _seconds_while(stage, lambda listed: not listed.issuperset(names))
        return Reading(f"a serving instance is unlisted for {seconds:.1f} s", not seconds)

    return read


def empty_list(*, allowed: bool) -> Figure:
    def read(stage: Stage) -> Reading:
        seconds = _seconds_while(stage, lambda listed: not listed)
        return Reading(f"empty for {seconds:.1f} s", allowed or not seconds)

    return read


def probes(*, most: int) -> Figure:
    def read(stage: Stage) -> Reading:
        count = metric(stage, stage.gateway, "rollcall_probes_total")
        return Reading(f"{count:.0f} probes, of at most {most}", count <= most)

    return read


def failed_share(*, after: float, until: float) -> Figure:
    def read(stage: Stage) -> Reading:
        start = stage.struck_at + after
        failed = [not request.instance for load in stage.loads.values() for request in load.began_in(start, until - after)]
        return Reading(f"{sum(failed)} of {len(failed)} requests fail after {after} s" if failed else "")

    return read


def share(name: str, *, seconds: float, rising: bool) -> Figure:
    """Measures an instance's part of the requests in each third of its warm-up, and in one such period after it."""
    def read(stage: Stage) -> Reading:
        period, full = seconds / (SHARE_PERIODS - 1), 100 / len(stage.poller.current())
        listed_at = next((start for start, _, listed in stage.poller.periods() if name in listed), math.inf)
        shares = []
        for number in range(SHARE_PERIODS):
            requests = [request for load in stage.loads.values() for request in load.began_in(listed_at + number * period, period)]
            shares.append(100 * sum(request.instance == name for request in requests) / max(1, len(requests)))
        steps = all(earlier < later for earlier, later in itertools.pairwise(shares[:-1]))
        rises = steps and 0 < shares[0] < 0.6 * full and shares[-1] > 0.8 * full
        return Reading(f"its share: {', '.join(f'{each:.0f}' for each in shares)} %", rises or not rising or not stage.loads)

    return read

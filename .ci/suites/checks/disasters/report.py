"""The results as a Markdown table."""

import math

from .clients import CLIENTS
from .play import Failures, Result
from .rows import NEVER_WRONG, Row


def seconds(row: Row, wrong_for: float | None) -> str:
    if wrong_for is None:
        return ""
    return f"over {row.outcome_seconds()} s" if math.isinf(wrong_for) else f"{wrong_for:.1f} s"


def duration(row: Row, result: Result | None) -> str:
    if result is None:
        return ""
    return "**not played**" if result.wrong_for is None else seconds(row, result.wrong_for)


def time_limit(row: Row) -> str:
    if row.seconds is None:
        return ""
    return "never wrong" if row.seconds == NEVER_WRONG else f"{row.seconds} s"


def failures_limit(row: Row) -> str:
    others = "".join(f"; {CLIENTS[name].title} {limit}" for name, limit in row.costlier.items())
    return "" if row.failures is None else f"{row.failures}{others}"


def time_cell(row: Row, result: Result) -> str:
    if result.wrong_for is None:
        return duration(row, result)
    if row.seconds is None:
        return ""
    return f"**{duration(row, result)}, late**" if round(result.wrong_for, 1) > row.seconds else duration(row, result)


def readings_cell(result: Result) -> str:
    return "; ".join(reading.text if reading.acceptable else f"**{reading.text}**" for reading in result.readings)


def failures_cell(failures: Failures | None) -> str:
    if failures is None:
        return ""
    text = f"{failures.count} ({failures.sent} sent)" if failures.sent else str(failures.count)
    return f"**{text}, too many**" if failures.too_many else text


def table(rows: list[Row], rollcall: dict[str, Result], consul: dict[str, Result]) -> str:
    """Takes the results by the names of their rows. Empty columns are left out."""
    columns = {
        "Row": [row.name for row in rows],
        "Disaster": [row.title for row in rows],
        "Must: list right in": [time_limit(row) for row in rows],
        "Wrong list for": [time_cell(row, rollcall[row.name]) for row in rows if rollcall],
        "With `--protection=off`": [seconds(row, rollcall[row.name].control_wrong_for) for row in rows if rollcall],
        "With Consul": [duration(row, consul.get(row.name)) for row in rows],
        "Also": [readings_cell(rollcall[row.name]) for row in rows if rollcall],
        "Must: a gateway fails at most": [failures_limit(row) for row in rows if rollcall],
    }
    for name, client in CLIENTS.items():
        columns[client.title] = [failures_cell(rollcall[row.name].failures.get(name)) for row in rows if rollcall]
    filled = [[title, "---", *cells] for title, cells in columns.items() if any(cells)]
    return "\n".join(f"| {' | '.join(line)} |" for line in zip(*filled))

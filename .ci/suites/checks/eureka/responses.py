"""Sends the requests of rows.py to a Eureka server and to an agent, and compares the responses field by field."""

import json
import re
from collections.abc import Iterator
from typing import Any
from urllib.parse import quote
from xml.etree import ElementTree

from disasters.isolation import require
from disasters.layout import CHECKOUT

from .rows import ADDRESS, IN_ANY_ROW, ROWS, Differences, Row, instance
from .stage import FROM_PEER, Response, Server, Stage

# The field that identifies an element of a list. The order of these lists has no meaning.
KEYS = {"application": ["name"], "instance": ["instanceId", "hostName"]}
Fields = Iterator[tuple[str, object]]


def _json_fields(path: str, value: Any) -> Fields:
    if isinstance(value, dict) and value:
        for name, child in value.items():
            yield from _json_fields(f"{path}/{name}", child)
    elif isinstance(value, list) and value:
        for index, child in enumerate(value):
            key = next(filter(None, map(child.get, KEYS.get(path.rpartition("/")[2], []))), index)
            yield from _json_fields(f"{path}[{key}]", child)
    else:
        yield path, value


def _xml_fields(parent: str, element: ElementTree.Element) -> Fields:
    key = next(filter(None, map(element.findtext, KEYS.get(element.tag, []))), None) if parent else None
    path = f"{parent}/{element.tag}" + (f"[{key}]" if key else "")
    yield from ((f"{path}/@{name}", value) for name, value in element.attrib.items())
    for child in element:
        yield from _xml_fields(path, child)
    if len(element) == 0:
        yield path, element.text or ""


def normalize(response: Response, is_delta: bool) -> dict[str, str]:
    """Returns the status and the fields of a response. Of an error, only the status counts, because clients only log its text."""
    fields: dict[str, object] = {"status": response.status}
    if response.status < 300 and response.text:
        fields["content type"] = response.content_type
        try:
            is_xml = response.content_type.endswith("xml")
            # An instance can occur repeatedly in a delta. Its last entry counts, as in a client.
            fields |= _xml_fields("", ElementTree.fromstring(response.text)) if is_xml else _json_fields("", json.loads(response.text))
        except (ValueError, ElementTree.ParseError):
            fields["malformed body"] = response.text
    if version := fields.get("/applications/versions__delta"):
        fields["/applications/versions__delta"] = re.sub(r"^-?\d+$", "an integer", version) if isinstance(version, str) else version
    # An agent drains an instance before it deletes it, and a delta shows that by chance. Clients ignore the status of a deletion.
    for deleted in [path.removesuffix("actionType") for path, value in fields.items() if value == "DELETED"]:
        fields.pop(f"{deleted}status", None)
    # A delta also has the changes of other rows.
    return {path: json.dumps(value, ensure_ascii=False) for path, value in fields.items()
            if not (is_delta and re.search(r"/application\[(?!DELTA])", path))}


def compare(expected: dict[str, str], actual: dict[str, str]) -> Iterator[str]:
    """Yields a line for each field that differs, or a single one if the statuses differ."""
    for path in ["status"] if expected["status"] != actual["status"] else sorted(expected | actual):
        if expected.get(path) != actual.get(path):
            yield f"{path}: {expected.get(path, 'absent')} != {actual.get(path, 'absent')}"


def await_changes(stage: Stage, agent: Server) -> None:
    """Waits until the agent's lists have all earlier changes. They follow the store in order, so a marker that comes and goes shows that."""
    agent.call("POST", "/eureka/apps/MARKER", instance(app="MARKER", hostName=ADDRESS))
    stage.network.until("the marker is listed", lambda: "MARKER" in agent.request("GET", "/eureka/apps").text)
    agent.call("DELETE", "/eureka/apps/MARKER/one")
    stage.network.until("the marker has left", lambda: "MARKER" not in agent.request("GET", "/eureka/apps").text)


def clear(server: Server) -> None:
    for application in server.call("GET", "/eureka/apps")["applications"]["application"]:
        for each in application["instance"]:
            name = each.get("instanceId") or each["dataCenterInfo"].get("metadata", {}).get("instance-id") or each["hostName"]
            server.call("DELETE", f"/eureka/apps/{application['name']}/{quote(name)}", **FROM_PEER)


def play(stage: Stage, row: Row, eureka: Server, agent: Server) -> Iterator[str]:
    """Yields a line for each difference."""
    changed = True
    for step in row.steps:
        request, body = (step, None) if isinstance(step, str) else step
        method, path = request.split()
        if method == "GET" and changed:
            await_changes(stage, agent)
        changed = method != "GET"
        for form in ["json", "xml"] if method == "GET" else ["json"]:
            responses = (server.request(method, f"/eureka/{path}", body, Accept=f"application/{form}") for server in (eureka, agent))
            for line in compare(*(normalize(response, path == "apps/delta") for response in responses)):
                yield f"{request}: {form} {line}"
    await_changes(stage, agent)
    clear(eureka)
    clear(agent)


def covering(differences: Differences, line: str) -> set[str]:
    return {name for name, pattern in differences.items() if re.search(f"(?:{pattern})$", line)}


def undocumented() -> set[str]:
    table = (CHECKOUT / "docs/reference/eureka.md").read_text().partition("\n## Differences from Eureka\n")[2].partition("\n## ")[0]
    return set(IN_ANY_ROW).union(*(row.differences for row in ROWS)) - set(re.findall(r"^\| (.*?) \|", table, re.MULTILINE))


def check(stage: Stage) -> None:
    require(stage.address == ADDRESS, f"the instances of rows.py need the address {stage.address}")
    eureka, agent = stage.eureka(), stage.single
    stage.isolate_eureka()
    problems = [f"docs/reference/eureka.md lacks the difference '{name}'" for name in undocumented()]
    seen_anywhere: set[str] = set()
    for row in ROWS:
        seen: set[str] = set()
        for line in play(stage, row, eureka, agent):
            if not (names := covering(IN_ANY_ROW, line) | covering(row.differences, line)):
                problems.append(f"{row.title}: {line}")
            seen |= names
        problems += [f"{row.title}: the difference '{name}' does not occur" for name in row.differences.keys() - seen]
        seen_anywhere |= seen
    problems += [f"the difference '{name}' occurs in no row" for name in IN_ANY_ROW.keys() - seen_anywhere]
    stage.end("eureka", "single")
    require(not problems, "\n  ".join([f"{len(problems)} problems (Eureka != Rollcall)", *problems]))
    print(f"eureka-check: requests: {len(ROWS)} rows agree, of which {sum(bool(row.differences) for row in ROWS)} name a difference")

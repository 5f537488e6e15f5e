"""The image by itself: the manual's first container, its health check, its data directory, and commands beside a small agent."""

import json
import re
from concurrent.futures import ThreadPoolExecutor

from disasters.isolation import require, send

from .engine import Engine, say
from .manual import IMAGE, VERSION, Manual

SECTION = ("deploy/README.md", "Container image")
OPEN_SECTION = ("deploy/README.md", "An open agent for tests")


def first_container(manual: Manual, engine: Engine, *_: Engine) -> None:
    require("leader" in manual.run(engine, SECTION), "'rollcall status' shows no leader")
    engine.sh("docker exec rollcall rollcall kv put key kept")
    engine.sh("docker exec rollcall rollcall snapshot save backup.db; docker exec rollcall rollcall snapshot status backup.db")
    engine.sh("docker exec rollcall rollcall support-bundle problem.zip")
    agents = json.loads(send("127.0.0.1", 2379, "/v1/agents"))["agents"]
    require([agent["role"] for agent in agents] == ["voter"], f"a cluster of one has the agents {agents}")
    engine.sh("docker stop -t 30 rollcall")
    require(engine.state("rollcall")["ExitCode"] == 0, "the agent has not ended in order")
    # The support bundle reads the certificate of the peer port, and presents none.
    warnings = [line for line in engine.log("rollcall").splitlines() if "WARN" in line and "rejected connection on peer" not in line]
    require(not warnings, f"the manual's first container warns: {warnings}")
    engine.sh("docker rm rollcall")
    manual.run(engine, SECTION, lines=[line for line in manual.lines(SECTION) if line.startswith(("docker run", "until"))])
    require("kept" in engine.sh("docker exec rollcall rollcall kv get key"), "the data has not outlasted the container")
    engine.sh("docker rm --force rollcall")
    refusal = engine.sh(f"docker run {IMAGE} agent --listen-client-urls http://0.0.0.0:2379 2>&1 || echo status $?")
    require("--insecure" in refusal and "status 2" in refusal, f"the image opens a listener without TLS by itself: {refusal}")
    manual.run(engine, OPEN_SECTION)
    engine.until("the open agent accepts a write", lambda: send("127.0.0.1", 2379, "/v3/kv/put", "POST", {"key": "a2V5"}))
    engine.sh(f'skopeo copy --quiet --dest-daemon-host "$DOCKER_HOST" oci-archive:{manual.archive} docker-daemon:copied:1')
    require(VERSION in engine.sh("docker run --rm copied:1 --version"), "the image that skopeo has copied does not run")
    say("the manual's first container works, its data outlasts it, and skopeo reads the image")


def data_directory(_: Manual, engine: Engine, *__: Engine) -> None:
    data = engine.host.directory / "data"
    data.mkdir()
    options = f"-v {data}:/data {IMAGE} agent --name a --initial-cluster a=http://localhost:2380"
    engine.sh(f"docker run -d --name refused {options}; docker wait refused")
    require(re.search(r"change its owner.* 65532\b", engine.log("refused")), f"the refusal lacks the user: {engine.log('refused')}")
    engine.sh(f"chown 65532 {data}; docker run -d --name voter {options}")
    for starts in 1, 2:
        engine.until("the voter is ready", lambda starts=starts: engine.log("voter").count("ready to serve") == starts)
        engine.sh("docker stop -t 30 voter" + "; docker start voter" * (starts == 1))
    levels = re.findall(r"(?m)\b(INFO|WARN)\b.*already contains a store", engine.log("voter"))
    require(levels == ["INFO"], f"a restart is logged as {levels}")
    say("a directory of root is refused with the user's number, and a restart is no warning")


def health(_: Manual, engine: Engine, *__: Engine) -> None:
    def start(name: str) -> None:
        engine.sh(f"docker run -d --name {name} --network voters --read-only {IMAGE} agent --insecure --name {name}"
                  " --initial-cluster a=http://a:2380,b=http://b:2380 --listen-peer-urls http://0.0.0.0:2380")

    def passes() -> bool:
        """Podman's status ignores failures for the whole start period, also after a success."""
        return engine.sh("docker exec a rollcall-ready >/dev/null && echo yes || true") == "yes\n"

    engine.sh("docker network create voters")
    start("a")
    engine.until("the voter responds", lambda: engine.inside("a", "curl -sS -m 10 http://127.0.0.1:2379/readyz"))
    require(not passes(), "a voter that has never had a quorum is healthy")
    start("b")
    engine.until("the voter is healthy", lambda: engine.health("a") == "healthy")
    engine.sh("docker stop -t 30 b")
    engine.until("the quorum is lost", lambda: "503" in engine.inside("a", "curl -s -m 20 -w '%{http_code}' http://127.0.0.1:2379/readyz"))
    require(passes(), "the check fails without a quorum")
    agent = engine.sh(f"pgrep -P {engine.state('a')['Pid']} -x java || echo {engine.state('a')['Pid']}").strip()
    for signal, result in ("STOP", False), ("CONT", True):
        engine.sh(f"kill -{signal} {agent}")
        engine.until(f"the check follows SIG{signal}", lambda result=result: passes() == result)
    say("the image's health check passes once the agent serves, also without a quorum, and fails while the agent is frozen")


def commands(_: Manual, engine: Engine, *__: Engine) -> None:
    engine.sh(f"docker run -d --name voter --network host {IMAGE} agent --init --initial-advertise-peer-urls https://{engine.address}:2380")
    engine.until("the voter is ready", lambda: send("127.0.0.1", 2379, "/readyz"))
    invitation = engine.sh("docker exec voter rollcall invite --services web --uses 2").strip()
    for mib in 96, 128:
        _beside_agent(engine, f"agent-{mib}", mib, invitation)


def _beside_agent(engine: Engine, name: str, mib: int, invitation: str) -> None:
    engine.sh(f"docker run -d --name {name} --read-only --memory {mib}m --memory-swap {mib}m {IMAGE} agent --name {name}"
              f" --join {invitation} --service web --service-id {name} --service-port 2379 --check tcp://127.0.0.1:2379")

    def listed() -> bool:
        return name in send("127.0.0.1", 2379, "/v1/services/web")

    def instances(_: int) -> str:
        output = engine.sh(f"timeout 90 docker exec {name} rollcall instances web 2>&1 && echo status 0 || echo status $?")
        works = name in output and output.endswith("status 0\n")
        # The statuses from 124 are a timeout and signals.
        refused = re.search(r"(?s)^rollcall: .*memory.*: .*\nstatus [1-9]\n$", output)
        require(works or refused, f"with {mib} MiB, the command neither works nor is refused with advice: {output}")
        return "works" if works else output.splitlines()[0]

    engine.until(f"{name} is listed", listed)
    with ThreadPoolExecutor() as threads:
        outcomes = {instances(0), *threads.map(instances, range(3))}
    require(engine.state(name)["Running"], f"with {mib} MiB, a command has ended the agent")
    events = json.loads(send("127.0.0.1", 2379, f"/v1/services/web/history?instance={name}"))["events"]
    require(listed() and all(event["event"] != "expired" for event in events), f"with {mib} MiB, a command has cost the instance: {events}")
    engine.sh(f"docker stop -t 30 {name}")
    say(f"commands leave an agent with {mib} MiB unharmed: {'; '.join(sorted(outcomes))}")

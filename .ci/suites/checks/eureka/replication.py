"""Changes instances at a Eureka server that has an agent as its peer, and follows them in the agent's /v1."""

from disasters.isolation import require

from .rows import instance
from .stage import FROM_PEER, Stage

APP = "/eureka/apps/LEGACY"


def check(stage: Stage) -> None:
    agent = stage.voter
    eureka = stage.eureka(f"http://{stage.grant('eureka', 'legacy', with_token=True)}@{agent.host.address}:{agent.port}/eureka/")

    def register(name: str, status: str = "UP", version: int = 1000, **headers: str) -> None:
        eureka.call("POST", APP, instance(name, app="LEGACY", status=status, lastDirtyTimestamp=str(version)), **headers)

    def expect(what: str, **statuses: str) -> None:
        stage.network.until(f"the agent shows {what}: {statuses}", lambda: agent.statuses("legacy", **stage.root) == statuses)
        print(f"eureka-check: replication: {what}")

    refused = agent.request("POST", "/eureka/peerreplication/batch/", {"replicationList": []})
    require(refused.status == 401, f"a batch without credentials gets {refused.status}")
    try:
        register("old", **FROM_PEER)
        register("new")
        expect("a registration", new="passing")
        eureka.call("PUT", f"{APP}/old?status=UP&lastDirtyTimestamp=1000")
        expect("an earlier instance after its heartbeat", old="passing", new="passing")
        eureka.call("PUT", f"{APP}/old/status?value=OUT_OF_SERVICE")
        expect("an override", old="draining", new="passing")
        eureka.call("DELETE", f"{APP}/old/status?value=UP")
        expect("the end of an override", old="passing", new="passing")
        register("new", "DOWN", 2000)
        expect("a reported status", old="passing", new="critical")
        eureka.call("DELETE", f"{APP}/new")
        expect("a cancellation", old="passing")

        register("drained", **FROM_PEER)
        eureka.call("PUT", f"{APP}/drained/status?value=OUT_OF_SERVICE", **FROM_PEER)
        eureka.call("PUT", f"{APP}/drained?status=UP&lastDirtyTimestamp=1000")
        expect("an earlier instance with an override", old="passing", drained="draining")
        eureka.call("DELETE", f"{APP}/drained/status?value=UP")
        expect("the end of that override", old="passing", drained="passing")
    finally:
        for name in "old", "new", "drained":
            eureka.request("DELETE", f"{APP}/{name}")
    expect("the last cancellations")

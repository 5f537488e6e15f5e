"""The pods that the parts run, and a gateway in front of them."""

import contextlib
import re
from collections.abc import Iterator
from functools import partial

from disasters.isolation import ROLLCALL, SteadyLoad, send
from disasters.layout import CHECKOUT

from .node import APPLICATION, Json, Node, is_ready

CHART = CHECKOUT / "deploy/helm/rollcall"
IMAGE = re.findall(r"(?m)^image: (.*)", (CHART / "values.yaml").read_text())[0]
ARCHIVE = CHECKOUT / f"deploy/target/{IMAGE.replace(':', '-')}-image.tar"


def template(name: str, *, injected: bool, **fields: object) -> Json:
    container = {"name": "app", "image": APPLICATION, "ports": [{"containerPort": 8080}],
                 "readinessProbe": {"httpGet": {"path": "/ready", "port": 8080}, "timeoutSeconds": 5}, **fields}
    if not injected:
        container["lifecycle"] = {"preStop": {"sleep": {"seconds": 5}}}  # as docs/reference/kubernetes-sync.md asks
    return {"metadata": {"labels": {"app": name} | ({"rollcall.dev/service": name} if injected else {})}, "spec": {"containers": [container]}}


def service(name: str, **annotations: str) -> Json:
    return {"apiVersion": "v1", "kind": "Service", "spec": {"selector": {"app": name}, "ports": [{"port": 8080}]},
            "metadata": {"name": name, "annotations": {f"rollcall.dev/{key}": value for key, value in annotations.items()}}}


class Deployment:
    def __init__(self, node: Node, name: str, pod: Json | None = None, replicas: int = 1) -> None:
        """Creates the Deployment if it is given a pod."""
        self.node, self.name = node, name
        self.request = partial(send, "127.0.0.1", 8000, "/", Host=name)
        if pod:
            pod["metadata"]["labels"]["app"] = name
            node.apply({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name},
                        "spec": {"replicas": replicas, "selector": {"matchLabels": {"app": name}}, "template": pod}})

    def pods(self) -> dict[str, bool]:
        """Returns whether each pod is ready."""
        return {name: is_ready(pod) for name, pod in self.node.pods(f"app={self.name}").items()}

    def scale(self, replicas: int) -> None:
        self.node.run("kubectl", "scale", f"deployment/{self.name}", f"--replicas={replicas}")
        self.node.until(f"{self.name} has {replicas} ready pods", lambda: list(self.pods().values()) == [True] * replicas)

    def await_end(self, old: set[str]) -> None:
        self.node.until(f"the old pods of {self.name} are gone", lambda: not old & self.pods().keys())

    @contextlib.contextmanager
    def under_requests(self, title: str) -> Iterator[None]:
        """No request through the gateway may fail, and in the end all pods get some."""
        self.node.until(f"the gateway forwards to {self.name}", self.request)
        with SteadyLoad(title, self.request) as load:
            yield
            self.node.until("all pods get requests", lambda: set(map(str.strip, load.recent())) == set(self.pods()))


@contextlib.contextmanager
def gateway(node: Node) -> Iterator[None]:
    """Runs an Envoy without retries on the node, with an agent that an invitation admits."""
    invitation = node.run("kubectl", "exec", "rollcall-0", "--", "rollcall", "invite", "--name=gateway").strip()
    node.start("gateway-agent", ROLLCALL, "agent", "--name=gateway", f"--join={invitation}", "--data-dir=/run/gateway")
    node.until("the gateway's agent is ready", lambda: send("127.0.0.1", 2379, "/readyz"))
    (node.work / "envoy.json").write_text(node.run(ROLLCALL, "xds", "bootstrap", "envoy", "--no-resilience"))
    node.start("envoy", "envoy", "-c", "envoy.json", "--concurrency", "1", "--disable-hot-restart")
    try:
        yield
    finally:
        node.stop("envoy", "gateway-agent")
        node.run("rm", "-rf", "/run/gateway")

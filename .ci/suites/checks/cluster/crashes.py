"""Kills a pod with its sidecar, and times the list at a gateway's agent."""

import os
import signal
import time

from disasters.isolation import CHECK, require, send

from .manual import Terminal
from .node import Node
from .workloads import CHART, Deployment, gateway, template

TARGET_SECONDS = 3
PATIENCE_SECONDS = 60


def pod(node: Node, terminal: Terminal) -> None:
    """Kills all processes of a pod. It has to leave the list before its lease ends; a missed time is only marked."""
    terminal.run(f"helm install rollcall {CHART} --set 'voters=1,injection.enabled=true,serviceAccounts.default/default={{web}}' --wait")
    web = Deployment(node, "web", template("web", injected=True))
    web.scale(3)
    with gateway(node):
        with web.under_requests("three pods"):
            pass
        name, victim = min(node.pods("app=web").items())
        address = f'"{victim["status"]["podIP"]}"'
        for process in _processes(node, name):
            os.kill(process, signal.SIGKILL)
        killed_at = time.monotonic()
        while address in send("127.0.0.1", 2379, "/v1/services/web"):
            require(time.monotonic() < killed_at + PATIENCE_SECONDS, "the killed pod stays listed")
            time.sleep(0.05)
        seconds = time.monotonic() - killed_at
        print(f"{CHECK}: a killed pod was listed for {seconds:.1f} s{', late' if seconds > TARGET_SECONDS else ''}")
        require(address in send("127.0.0.1", 2379, "/v1/services/web?all=true"), "the killed pod was listed until its lease ended")


def _processes(node: Node, name: str) -> list[int]:
    """Returns the first process of each container of a pod, and of its sandbox. Without that one, the kubelet removes the pod's address."""
    containers = node.run("ctr", "-n", "k8s.io", "containers", "list", "--quiet", f'labels."io.kubernetes.pod.name"=={name}').split()
    tasks = map(str.split, node.run("ctr", "-n", "k8s.io", "tasks", "list").splitlines())
    return [int(process) for container, process, status in tasks if container in containers and status == "RUNNING"]

"""Replaces pods and voters behind a gateway that has no retries."""

import json

from disasters.isolation import require

from .manual import Terminal
from .node import Node
from .workloads import CHART, Deployment, gateway, service, template

# The application listens just before the kubelet's second probe, so that a check with the same period can miss it.
SLOW_START = [{"name": "START_SECONDS", "value": "8"}]
GUARANTEED = {"limits": {"cpu": "50m", "memory": "64Mi"}}


def manifests(node: Node, terminal: Terminal) -> None:
    """Installs without Helm, from the imported archive, and restarts the voters with the DNS cache that clusters have by default."""
    terminal.run("kubectl apply -f deploy/kubernetes")
    node.await_rollout("statefulset/rollcall")
    web = Deployment(node, "web")
    web.scale(2)
    with gateway(node), web.under_requests("a rolling restart of the voters"):
        terminal.run("kubectl rollout restart statefulset/rollcall")
        node.await_rollout("statefulset/rollcall")


def deployments(node: Node, terminal: Terminal) -> None:
    """Restarts Deployments of one and three replicas, with the sync and with injected agents."""
    values = "voters=1,injection.enabled=true,serviceAccounts.default/default={injected},sync.enabled=true,sync.services={synced}"
    terminal.run(f"helm install rollcall {CHART} --set '{values}' --wait")
    node.apply(service("synced", register="true"))
    with gateway(node):
        _restart(node, Deployment(node, "synced", template("synced", injected=False, env=SLOW_START)))
        terminal.run("kubectl delete deployment synced")

        # The voter has no CPU limit, so the quota applies only to pods with a priority class.
        terminal.run("kubectl create priorityclass limited --value=1")
        scope = {"matchExpressions": [{"scopeName": "PriorityClass", "operator": "Exists"}]}
        node.apply({"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "cpu"},
                    "spec": {"hard": {"limits.cpu": "20"}, "scopeSelector": scope}})
        node.until("the quota is counted", lambda: node.get("resourcequota", "cpu")["status"].get("used"))
        pod = template("injected", injected=True, env=SLOW_START, resources=GUARANTEED)
        pod["spec"]["priorityClassName"] = "limited"
        injected = Deployment(node, "injected", pod)
        _restart(node, injected)
        require({pod["status"]["qosClass"] for pod in node.pods("app=injected").values()} == {"Guaranteed"}, "the agent has changed the class")
        require(node.get("resourcequota", "cpu")["status"]["used"]["limits.cpu"] != "0", "the quota does not apply to the pods")
        _without_quorum(node, injected)


def _restart(node: Node, deployment: Deployment) -> None:
    for replicas in 1, 3:
        deployment.scale(replicas)
        with deployment.under_requests(f"a rollout of {replicas} {deployment.name}"):
            old = set(deployment.pods())
            node.run("kubectl", "rollout", "restart", f"deployment/{deployment.name}")
            deployment.await_end(old)


def _without_quorum(node: Node, deployment: Deployment) -> None:
    def stop_voter_and_restart(listing_timeout: str) -> set[str]:
        node.run("kubectl", "scale", "statefulset/rollcall", "--replicas=0")
        node.until("the voter is gone", lambda: not node.pods("app.kubernetes.io/name=rollcall"))
        old = set(deployment.pods())
        patch = {"spec": {"template": {"metadata": {"annotations": {"rollcall.dev/listing-timeout": listing_timeout}}}}}
        node.run("kubectl", "patch", f"deployment/{deployment.name}", "-p", json.dumps(patch))
        return old

    deployment.scale(1)
    with deployment.under_requests("a strict rollout without a quorum"):
        old = stop_voter_and_restart("never")
        node.until("a new pod exists", lambda: deployment.pods().keys() - old)
        (new,) = deployment.pods().keys() - old
        node.until("its application is ready", lambda: any(each["ready"] for each in node.get("pod", new)["status"].get("containerStatuses", [])))
        node.until("it waits for the store",
                   lambda: "the store has not" in node.run("kubectl", "exec", new, "--", "curl", "-s", "127.0.0.1:2381/livez?listed=never"))
        require(deployment.pods() == {new: False} | dict.fromkeys(old, True), "the rollout has not waited")
        node.run("kubectl", "scale", "statefulset/rollcall", "--replicas=1")
        deployment.await_end(old)
    deployment.await_end(stop_voter_and_restart("1s"))

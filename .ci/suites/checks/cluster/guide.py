"""Follows the guide and the references as a user would, with service accounts or with an outside authority."""

import json
import shlex

from disasters.isolation import require

from . import voters
from .manual import Terminal, block, blocks
from .node import APPLICATION, MACHINE, Node
from .workloads import Deployment, service, template

UPGRADE = "helm upgrade --reuse-values rollcall deploy/helm/rollcall"
INSTALL, FUNCTION = "rollcall --set image=", "rollcall() { kubectl"
OUTSIDE_STEPS = "certs init", "rollcall-user-root -o"
RECOVERY_STEPS = "kubectl exec rollcall-2", "RETENTION=1m"
# The values of the guide that only a release with service accounts takes.
ACCOUNT = " --set 'serviceAccounts.default/orders={orders}'"


def accounts(node: Node, terminal: Terminal) -> None:
    """Runs each command of the manual on the default installation, which admits pods by their ServiceAccounts."""
    for step in "skopeo copy", INSTALL, FUNCTION:
        terminal.paste(step)
    terminal.run("kubectl create namespace shop")
    _follow(node, terminal, block("shop/orders:"))
    _run_job(node, "shop")
    require({secret["type"] for secret in node.get("secrets")["items"]} == {"helm.sh/release.v1"}, "the release has a Secret")
    for _, command in blocks("docs/operate/recovery.md"):
        if any(step in command for step in RECOVERY_STEPS):
            terminal.run(command)
    terminal.run("./rollcall snapshot status backup.db")
    terminal.require_all_commands(*OUTSIDE_STEPS, "-n shop create secret", "secrets.yaml", "auth grant-sync")


def outside(node: Node, terminal: Terminal) -> None:
    """Runs each command of the manual with an outside authority and users."""
    for step in "skopeo copy", *OUTSIDE_STEPS:
        terminal.paste(step)
    terminal.run(block(INSTALL) + " --set 'certificates=rollcall,auth.enabled=true,auth.services={orders,payments}'")
    terminal.run("kubectl create namespace shop")
    terminal.paste("-n shop create secret")
    terminal.paste("kubectl get secrets")
    _follow(node, terminal, block("namespaces: { shop"))
    _run_job(node, "shop")
    terminal.run("rollcall auth grant-sync --cluster eu-1 orders 'team-a-*'")
    require("user name is empty" in terminal.refusal("kubectl exec rollcall-0 -- rollcall kv get content"), "the restores have lost the users")
    terminal.require_all_commands(FUNCTION, ACCOUNT, *RECOVERY_STEPS)


def _follow(node: Node, terminal: Terminal, values: str) -> None:
    require(terminal.run("rollcall members").split().count("voter") == 3, "there are not three voters")
    terminal.run(f"{UPGRADE} --set dns.enabled=true,dns.clusterIP=10.96.0.53,backups.enabled=true -f -", values)
    node.await_rollout("statefulset/rollcall")
    orders = _sidecars(node, terminal, by_account="serviceAccounts" in values)
    _dns(node, terminal)
    _monitor_token(terminal)
    terminal.run("helm template rendered deploy/helm/rollcall --set insecure=true | kubectl create --dry-run=server -f -")
    _copy_backup(node, terminal)
    voters.restore_twice(node, terminal)
    _await_listed(node, terminal)
    orders.scale(0)
    _sync(node, terminal)
    terminal.paste("voters=5")
    voters.await_voters(node, terminal, 5)
    voters.require_content(terminal, "older")
    # As docs/migrate/from-etcd.md asks of an API server whose store is Rollcall.
    require(terminal.run("kubectl get --raw /readyz") == "ok", "the API server is not ready")
    require("statefulset.apps/rollcall" in terminal.run("kubectl get all -A"), "the API server does not list the voters")


def _await_listed(node: Node, terminal: Terminal) -> None:
    def is_listed() -> bool:
        addresses = {f"{pod['status'].get('podIP')}:8080" for pod in node.pods("app=orders").values()}
        rows = map(str.split, terminal.run("rollcall instances orders").splitlines())
        return {row[1] for row in rows if "passing" in row} == addresses

    node.until("the registry lists the pods of orders, and no others", is_listed)


def _sidecars(node: Node, terminal: Terminal, *, by_account: bool) -> Deployment:
    terminal.run(block("injection.enabled=true").replace(ACCOUNT, ACCOUNT if by_account else ""))
    text = "apiVersion: v1\nkind: Pod\n" + block("rollcall.dev/service: orders").replace("metadata:", "metadata:\n  name: orders", 1)
    node.until("pods get an agent", lambda: "initContainers" in terminal.run("kubectl create --dry-run=server -f - -o json", text))
    # The API server loads the policy that refuses pods apart from the one that changes them.
    misspelt = text.replace("rollcall.dev/tags", "rollcall.dev/tag")
    node.until("pods are checked", lambda: "denied" in node.run("sh", "-c", "kubectl create --dry-run=server -f - 2>&1; true", text=misspelt))
    pod = json.loads(node.run("kubectl", "create", "--dry-run=client", "-f", "-", "-o", "json", text=text))
    pod = {"metadata": {key: pod["metadata"][key] for key in ("labels", "annotations")}, "spec": pod["spec"]}

    wrong = json.loads(json.dumps(pod).replace("rollcall.dev/tags", "rollcall.dev/tag"))
    Deployment(node, "wrong", wrong)
    node.until("the ReplicaSet shows the error", lambda: "Error creating" in terminal.run("kubectl describe replicaset | grep -w rollcall.dev/tag"))
    terminal.run("kubectl delete deployment wrong")

    orders = Deployment(node, "orders", pod)
    orders.scale(1)
    old = set(orders.pods())
    terminal.run("kubectl rollout restart deployment/orders")
    orders.await_end(old)
    _await_listed(node, terminal)
    require("blue,v2" in terminal.run("kubectl exec deployment/orders -c rollcall -- rollcall instances orders"), "the sidecar lists no tags")
    _run_job(node, "default", "orders")
    return orders


def _run_job(node: Node, namespace: str, account: str = "default") -> None:
    """A Job looks a service up at its sidecar, and completes."""
    lookup = {"name": "report", "image": APPLICATION, "command": ["curl", "-fsS", "--retry", "100", "localhost:2379/v1/services"]}
    node.apply({"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "report", "namespace": namespace}, "spec": {"template": {
        "metadata": {"labels": {"rollcall.dev/service": "orders"}},
        "spec": {"serviceAccountName": account, "restartPolicy": "Never", "containers": [lookup]}}}})
    node.run("kubectl", "-n", namespace, "wait", "--for=condition=complete", "--timeout=9m", "job/report")
    require('"services"' in node.run("kubectl", "-n", namespace, "logs", "job/report"), "the Job has got no list")


def _dns(node: Node, terminal: Terminal) -> None:
    (terminal.directory / "block").write_text("".join(f"    {line}\n" for line in block("rollcall:53").splitlines()))
    terminal.functions += "\nexport KUBE_EDITOR=" + shlex.quote("sed -i '/^  Corefile: |$/r block'")
    terminal.run("kubectl -n kube-system edit configmap coredns")
    (name,) = node.pods("app=orders")
    node.until("a pod resolves the service",
               lambda: node.run("kubectl", "exec", name, "--", "curl", "-fsS", "orders.service.rollcall:8080").strip() == name)


def _copy_backup(node: Node, terminal: Terminal) -> None:
    node.until("the voter has a backup", lambda: terminal.paste("find /data/backups"))
    file = terminal.paste("find /data/backups").split()[0]
    require("tar" in terminal.refusal(f"kubectl cp rollcall-0:{file} backup.db"), "kubectl cp fails for another reason")
    terminal.paste("cat FILE", FILE=file)
    terminal.run("./rollcall snapshot status backup.db")


def _monitor_token(terminal: Terminal) -> None:
    terminal.paste("monitor.token")
    require("monitor" in terminal.run("rollcall token list"), "the monitors have no token")
    terminal.run("kubectl delete secret rollcall-monitor")


def _sync(node: Node, terminal: Terminal) -> None:
    terminal.paste("sync.enabled=true")
    terminal.history.append(shlex.join(["rollcall", *node.get("deployment", "rollcall-sync")["spec"]["template"]["spec"]["containers"][0]["args"]]))
    terminal.run("kubectl delete deployment orders")
    Deployment(node, "orders", template("orders", injected=False)).scale(2)
    node.apply(service("orders"))
    terminal.paste("kubectl annotate")
    _await_listed(node, terminal)
    instance = terminal.run("rollcall instances orders").splitlines()[1].split()[0]
    for command in f"rollcall drain orders/{instance}", f"rollcall set orders/{instance} --weight 1":
        require("eu-1" in terminal.refusal(command), f"'{command}' does not name the cluster that decides")
    terminal.run(f"rollcall register orders --address {MACHINE} --port 8080 --check none")
    require("90%" in terminal.paste("rollcall split"), "the machine does not get the other requests")

    (terminal.directory / "index.html").write_text("machine")
    node.start("machine", "busybox", "httpd", "-f", "-p", f"{MACHINE}:5432", "-h", terminal.directory)
    terminal.run(f"rollcall register db --address {MACHINE} --port 5432 --tag primary --check none")
    manifest = block("rollcall.dev/target")
    terminal.run("kubectl apply -f -", manifest.replace("primary.db", "no target"))
    node.until("an Event reports the annotation", lambda: "Warning" in terminal.run("kubectl describe service db"))
    terminal.run("kubectl apply -f -", manifest)
    node.until("a pod reaches the machine", lambda: node.run("kubectl", "exec", "deployment/orders", "--", "curl", "-fsSm5", "db:5432") == "machine")
    require(MACHINE in terminal.run("kubectl get endpointslices -l kubernetes.io/service-name=db"), "the slice lacks the machine")
    node.stop("machine")
    require("rollcall-sync" not in terminal.run("rollcall consumers db"), "the sync is listed as a consumer")
    terminal.run("rollcall site name east")

    terminal.run("kubectl annotate service orders rollcall.dev/register-")
    node.until("the pods are deregistered", lambda: "eu-1" not in terminal.run("rollcall instances orders"))
    terminal.run(f"{UPGRADE} --set sync.enabled=false")
    node.until("the sync has stopped", lambda: not node.pods("app.kubernetes.io/name=rollcall-sync"))
    terminal.run("rollcall kv del rollcall/imports/eu-1/state")
    terminal.run("rollcall split orders --reset")
    # It also reports what the restores have caused, so only its view of the voters counts.
    require("leader" in terminal.run("rollcall doctor || [ $? = 1 ]"), "doctor has not reached the voters")

"""A Kubernetes cluster of one node in the sandbox: containerd, a kubelet, the control plane, kube-proxy, CoreDNS and a registry."""

import json
import os
import secrets
import subprocess
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from disasters.isolation import ROLLCALL, require, send
from disasters.layout import CHECKOUT
from disasters.network import DrillError, Word
from runtimes import images

PROGRAMS = ["busybox", "conntrack", "containerd", "coredns", "ctr", "curl", "docker-registry", "iptables", "kube-apiserver",
            "kube-controller-manager", "kube-proxy", "kube-scheduler", "kubectl", "kubelet", "openssl", "runc", "/usr/lib/cni/bridge"]
ADDRESS = "10.200.0.1"
MACHINE = "10.0.0.9"  # a second address of the node, for a service outside Kubernetes
REGISTRY = "registry.example.com"
APPLICATION = f"{REGISTRY}/orders:7"
TIMEOUT_SECONDS = 900
CONFIGURATION = Path(__file__).with_name("configuration")
# Responds with the name of its pod, also at /ready.
SERVER = 'trap exit TERM; sleep "${START_SECONDS:-0}"; cd /tmp; hostname | tee ready >index.html; httpd -f -p 8080 & wait'

Json = dict[str, Any]


def build_images(work: Path) -> None:
    (work / "images").mkdir()
    images.build(work / "images", "localhost/pause:1", ["catatonit"], Entrypoint=["catatonit", "-P"])
    images.build(work / "images", "localhost/coredns:1", ["coredns"], Entrypoint=["coredns"])
    for name in APPLICATION, "docker.io/nginxinc/nginx-unprivileged:1.28-alpine":
        images.build(work / "images", name, ["curl"], Cmd=["sh", "-c", SERVER], User="65534")


def is_ready(pod: Json) -> bool:
    return any(each["type"] == "Ready" and each["status"] == "True" for each in pod["status"].get("conditions", []))


class Node:
    def __init__(self, work: Path) -> None:
        self.work = work
        self.programs: dict[str, subprocess.Popen[bytes]] = {}
        os.environ.update(KUBECONFIG=str(work / "kubeconfig"), SSL_CERT_FILE=str(work / "tls.crt"))

    def start(self, name: str, *command: Word) -> None:
        with open(self.work / f"{name}.log", "ab") as log:
            self.programs[name] = subprocess.Popen(command, cwd=self.work, stdout=log, stderr=log)

    def stop(self, *names: str) -> None:
        for process in map(self.programs.pop, names):
            process.terminate()
            process.wait(TIMEOUT_SECONDS)

    def run(self, *command: Word, text: str = "", directory: Path | None = None) -> str:
        title = " ".join(map(str, command))[-300:]
        try:
            result = subprocess.run(command, cwd=directory or self.work, input=text, capture_output=True, text=True,
                                    timeout=TIMEOUT_SECONDS, check=False)
        except subprocess.TimeoutExpired as error:
            raise DrillError(f"'{title}' has not ended") from error
        require(result.returncode == 0, f"'{title}' has failed: {result.stdout[-1000:]}{result.stderr.strip()}")
        return result.stdout

    def until(self, what: str, condition: Callable[[], object]) -> None:
        """Waits until the condition is true and raises no DrillError."""
        deadline = time.monotonic() + TIMEOUT_SECONDS
        reason = ""
        while time.monotonic() < deadline:
            for name, process in self.programs.items():
                require(process.poll() is None, f"{name} has ended with status {process.returncode}")
            try:
                if condition():
                    return
            except DrillError as error:
                reason = f": {error}"
            time.sleep(1)
        raise DrillError(f"waited {TIMEOUT_SECONDS} s until {what}{reason}")

    def get(self, *words: str) -> Json:
        return json.loads(self.run("kubectl", "get", "-o", "json", *words))

    def apply(self, *objects: Json) -> None:
        self.run("kubectl", "apply", "-f", "-", text="\n".join(map(json.dumps, objects)))

    def pods(self, selector: str) -> dict[str, Json]:
        return {pod["metadata"]["name"]: pod for pod in self.get("pods", "-l", selector)["items"]}

    def await_rollout(self, name: str) -> None:
        self.run("kubectl", "rollout", "status", name)

    def boot(self) -> None:
        self._write_credentials()
        self.run("ip", "-batch", "-", text=f"link add node0 type bridge\naddress add {ADDRESS}/24 dev node0\naddress add {MACHINE} dev node0\n"
                                           "link set node0 up\nroute add default dev node0\n")  # the addresses of Services need a route
        Path("/proc/sys/net/ipv4/ip_forward").write_text("1")
        (self.work / "resolv.conf").write_text(f"nameserver {ADDRESS}\nsearch cluster.local\noptions ndots:5\n")
        self.start("store", ROLLCALL, "agent", "--name=store", "--data-dir=/var/lib/store", "--listen-client-urls=http://127.0.0.1:12379")
        Path("/var/lib/cni-config").symlink_to(CONFIGURATION)
        self.start("containerd", "containerd", "-c", CONFIGURATION / "containerd.toml")
        self.start("registry", "docker-registry", "serve", CONFIGURATION / "registry.yaml")
        self.until("containerd responds", lambda: self.run("ctr", "version"))
        for archive in (self.work / "images").iterdir():
            self.run("ctr", "-n", "k8s.io", "images", "import", archive)
            archive.unlink()
        self.until("the store is ready", lambda: send("127.0.0.1", 12379, "/readyz"))
        policies = next(line for line in (CHECKOUT / "docs/reference/kubernetes.md").read_text().splitlines() if line.startswith("--feature-gates"))
        self.start("apiserver", "kube-apiserver", "--etcd-servers=http://127.0.0.1:12379", f"--advertise-address={ADDRESS}",
                   "--service-cluster-ip-range=10.96.0.0/16", "--tls-cert-file=tls.crt", "--tls-private-key-file=tls.key",
                   "--token-auth-file=tokens.csv", "--authorization-mode=RBAC", "--service-account-issuer=https://kubernetes.default.svc",
                   "--service-account-key-file=tls.key", "--service-account-signing-key-file=tls.key",
                   "--kubelet-preferred-address-types=InternalIP", *policies.split())
        self.until("the API server is ready", lambda: self.run("kubectl", "get", "--raw", "/readyz"))
        versions = json.loads(self.run("kubectl", "version", "-o", "json"))
        require(versions["clientVersion"]["minor"] == versions["serverVersion"]["minor"], "kubectl has another version: run .ci/install kubectl")
        alone = "--kubeconfig=kubeconfig", "--leader-elect=false", "--secure-port=0"
        self.start("controllers", "kube-controller-manager", *alone, "--service-account-private-key-file=tls.key", "--root-ca-file=tls.crt",
                   "--flex-volume-plugin-dir=/var/lib/flex", "--controllers=*,-node-lifecycle-controller")  # a busy node is not lost
        self.start("scheduler", "kube-scheduler", *alone)
        self.start("proxy", "kube-proxy", "--kubeconfig=kubeconfig", "--proxy-mode=iptables", "--cluster-cidr=10.244.0.0/24", "--oom-score-adj=0",
                   "--conntrack-max-per-core=0", "--conntrack-tcp-timeout-established=0", "--conntrack-tcp-timeout-close-wait=0")
        self.start("kubelet", "kubelet", f"--config={CONFIGURATION}/kubelet.yaml", "--kubeconfig=kubeconfig", f"--node-ip={ADDRESS}")
        self.until("the node is ready", lambda: is_ready(self.get("node", "node")))
        self.run("kubectl", "taint", "node", "node", "node.kubernetes.io/not-ready-")
        self.until("pods can be created", lambda: self.get("-n", "kube-system", "serviceaccount", "default"))

    def _write_credentials(self) -> None:
        """One certificate and one token serve all programs."""
        token = secrets.token_hex()
        self.run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", "tls.key", "-out", "tls.crt", "-subj", "/CN=node",
                 "-addext", f"subjectAltName=IP:{ADDRESS},IP:10.96.0.1,DNS:kubernetes.default.svc,DNS:{REGISTRY}")
        (self.work / "tokens.csv").write_text(f"{token},admin,1,system:masters\n")
        (self.work / "kubeconfig").write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "node",
            "clusters": [{"name": "node", "cluster": {"server": f"https://{ADDRESS}:6443", "certificate-authority": "tls.crt"}}],
            "users": [{"name": "admin", "user": {"token": token}}],
            "contexts": [{"name": "node", "context": {"cluster": "node", "user": "admin"}}]}))
        (self.work / "kubeconfig").chmod(0o600)

    def reset(self, dns_seconds: int) -> None:
        """Removes what a part has installed, provides empty volumes, and starts CoreDNS with this TTL and cache."""
        for release in self.run("helm", "list", "--all", "--short").split():
            self.run("helm", "uninstall", release)
        self.run("kubectl", "delete", "--all", "deployments,statefulsets,jobs,pods,pdb,networkpolicies,resourcequotas,secrets,pvc,pv")
        self.run("kubectl", "delete", "services", "--field-selector=metadata.name!=kubernetes")
        self.run("kubectl", "delete", "serviceaccounts", "--field-selector=metadata.name!=default")
        self.run("kubectl", "delete", "configmaps,roles,rolebindings", "--selector=app.kubernetes.io/name=rollcall")
        self.run("kubectl", "delete", "namespace", "shop", "--ignore-not-found")
        # Unlike a hostPath, a local volume gets the pod's fsGroup.
        here = {"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "Exists"}]}]}}
        self.apply(*({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": f"volume-{number}"},
                      "spec": {"capacity": {"storage": "8Gi"}, "accessModes": ["ReadWriteOnce"], "nodeAffinity": here,
                               "local": {"path": tempfile.mkdtemp(dir="/var/lib")}}} for number in range(5)))
        files = {name: (self.work / name).read_text() for name in ("kubeconfig", "tls.crt")}
        files["Corefile"] = (CONFIGURATION / "Corefile").read_text().replace("SECONDS", str(dns_seconds))
        self.apply({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "coredns", "namespace": "kube-system"}, "data": files})
        self.run("kubectl", "replace", "--force", "--grace-period=1", "-f", CONFIGURATION / "coredns.yaml")
        self.until("CoreDNS responds", lambda: self.run("getent", "hosts", "kubernetes.default.svc"))

    def save_state(self, directory: Path) -> None:
        """Keeps the containers' logs, the objects and the events, which the next reset deletes."""
        self.run("cp", "-r", "/var/log/pods", directory)
        (directory / "objects.log").write_text(self.run("kubectl", "describe", "all,pvc") + self.run("kubectl", "events"))

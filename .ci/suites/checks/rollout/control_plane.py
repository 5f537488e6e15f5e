"""A real API server and controller manager on one host, with a voter as their store."""

import contextlib
import http.client
import json
import ssl
from typing import Any

from disasters.isolation import require, start_agent
from disasters.layout import CHECKOUT
from disasters.network import DrillError, Host, Network

TOKEN = "test-token"


class ControlPlane:
    def __init__(self, network: Network, host: Host) -> None:
        self.host = host
        self.kubeconfig = host.directory / "kubeconfig"
        self._authority = host.directory / "certificates/apiserver.crt"
        self.kubeconfig.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {"server": f"https://{host.address}:6443", "certificate-authority": str(self._authority)}}],
            "users": [{"name": "test", "user": {"token": TOKEN}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}))
        (host.directory / "tokens.csv").write_text(f"{TOKEN},admin,1,system:masters\n")
        start_agent(host, host)
        host.run("openssl", "genrsa", "-out", "accounts.key", "2048")
        network.until("the store is ready", lambda: host.run("curl", "-fsS", "127.0.0.1:2379/readyz"))
        policies = next(line for line in (CHECKOUT / "docs/reference/kubernetes.md").read_text().splitlines() if line.startswith("--feature-gates"))
        host.start("apiserver", "kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", f"--advertise-address={host.address}",
                   "--service-cluster-ip-range=10.96.0.0/16", "--cert-dir=certificates", "--token-auth-file=tokens.csv",
                   "--service-account-issuer=https://127.0.0.1", "--service-account-key-file=accounts.key",
                   "--service-account-signing-key-file=accounts.key", *policies.split())
        network.until("the API server is ready", lambda: self.call("POST", "/api/v1/namespaces/default/serviceaccounts", {"metadata": {"name": "default"}}))
        host.start("controllers", "kube-controller-manager", f"--kubeconfig={self.kubeconfig}", "--secure-port=0", "--leader-elect=false",
                   "--controllers=deployment,replicaset,endpointslice,resourcequota", "--flex-volume-plugin-dir=plugins")
        self.call("POST", "/api/v1/nodes", {"metadata": {"name": "node"}})

    def call(self, method: str, path: str, body: object = None) -> Any:
        headers = {"Authorization": f"Bearer {TOKEN}", "Content-Type": f"application/{'merge-patch+' * (method == 'PATCH')}json"}
        try:
            trust = ssl.create_default_context(cafile=self._authority)
            with contextlib.closing(http.client.HTTPSConnection(self.host.address, 6443, timeout=60, context=trust)) as api:
                api.request(method, path, None if body is None else json.dumps(body), headers)
                response = api.getresponse()
                text = response.read().decode()
        except (OSError, http.client.HTTPException) as error:
            raise DrillError(f"{method} {path}: {error!r}") from error
        require(response.status < 300, f"{method} {path}: {text}")
        return json.loads(text)

"""Stands in for the kubelet: it runs each pod on a host of its own, with the order and the timing of Kubernetes 1.34.

* A sidecar has to pass its startup probe before the next container starts (kuberuntime_container.go).
* A probe runs once a period. A container without a readiness probe is ready when it runs (prober/worker.go).
* Each change of the pod's status also probes its unready containers, and restarts their periods (prober/prober_manager.go).
* A pod is ready when its containers and its sidecars are (status/generate.go).
* All preStop hooks begin together. A sidecar gets SIGTERM when the other containers have ended (kuberuntime_termination_order.go).
"""

import queue
import re
import signal
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from disasters.isolation import ROLLCALL, send
from disasters.network import DrillError

PODS = "/api/v1/namespaces/default/pods"
TICK_SECONDS = 0.1


class Prober:
    def __init__(self, probe, address):
        self.probe, self.address = probe, address
        self.passed = probe is None
        self.due = self.failures = 0

    def run_if_due(self):
        if self.probe and time.monotonic() >= self.due:
            self.due = time.monotonic() + self.probe["periodSeconds"]
            try:
                send(self.address, self.probe["httpGet"]["port"], self.probe["httpGet"]["path"])
                self.passed, self.failures = True, 0
            except DrillError:
                self.failures += 1
                self.passed &= self.failures < self.probe["failureThreshold"]
        return self.passed


class Pod(threading.Thread):
    def __init__(self, kubelet, stored):
        super().__init__(daemon=True)
        self.kubelet, self.spec, self.name = kubelet, stored["spec"], stored["metadata"]["name"]
        self.host = kubelet.free.get()
        self.deleted = threading.Event()

    def run(self):
        sidecars, containers = self.spec.get("initContainers", []), self.spec["containers"]
        self._report(ready=False)
        for container in sidecars + containers:
            self.host.start(container["name"], *self._command(container, container.get("command", [ROLLCALL]) + container.get("args", [])))
            startup = Prober(container.get("startupProbe"), self.host.address)
            while not startup.run_if_due():
                time.sleep(TICK_SECONDS)
        self._follow_readiness([Prober(each.get("readinessProbe"), self.host.address) for each in sidecars + containers])
        with ThreadPoolExecutor() as pool:
            for container, hook in [(each, pool.submit(self._run_hook, each)) for each in containers + sidecars]:
                hook.result()
                self.host.stop(container["name"], signal.SIGTERM)
        self.kubelet.free.put(self.host)
        self.kubelet.api.call("DELETE", f"{PODS}/{self.name}?gracePeriodSeconds=0")

    def _follow_readiness(self, probers):
        reported = None
        while not self.deleted.wait(TICK_SECONDS):
            if (results := [prober.run_if_due() for prober in probers]) != reported:
                reported = results
                self._report(all(results))
                for prober in probers:
                    prober.due = prober.due if prober.passed else 0

    def _report(self, ready):
        condition = {"type": "Ready", "status": str(ready), "lastTransitionTime": time.strftime("%FT%TZ", time.gmtime())}
        status = {"phase": "Running", "podIP": self.host.address, "podIPs": [{"ip": self.host.address}], "conditions": [condition]}
        self.kubelet.api.call("PATCH", f"{PODS}/{self.name}/status", {"status": status})

    def _run_hook(self, container):
        hook = container.get("lifecycle", {}).get("preStop", {})
        time.sleep(hook.get("sleep", {}).get("seconds", 0))
        if "exec" in hook:
            self.host.run(*self._command(container, hook["exec"]["command"]))

    def _command(self, container, words):
        fields = {"metadata.name": self.name, "metadata.namespace": "default", "status.podIP": self.host.address}
        variables = {"ROLLCALL_DATA_DIR": self.name}

        def expand(text):
            text = str(text).replace("/opt/rollcall/bin/rollcall", str(ROLLCALL)).replace("/dev/shm", str(self.host.directory))
            return re.sub(r"\$\((\w+)\)", lambda name: variables[name[1]], text)

        for each in container.get("env", []):
            variables[each["name"]] = expand(each["value"]) if "value" in each else fields.get(each["valueFrom"]["fieldRef"]["fieldPath"], "")
        return ["env", *(f"{name}={value}" for name, value in variables.items()), *map(expand, words)]


class Kubelet(threading.Thread):
    def __init__(self, api, hosts):
        super().__init__(daemon=True)
        self.api, self.pods, self.free, self.done = api, {}, queue.Queue(), threading.Event()
        for host in hosts:
            self.free.put(host)

    def run(self):
        while not self.done.wait(2 * TICK_SECONDS):
            for stored in self.api.call("GET", PODS)["items"]:
                name = stored["metadata"]["name"]
                if name not in self.pods:
                    self.pods[name] = Pod(self, stored)
                    self.pods[name].start()
                if "deletionTimestamp" in stored["metadata"]:
                    self.pods[name].deleted.set()

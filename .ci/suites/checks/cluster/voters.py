"""Backups, restores and more voters, by the commands of the manual."""

import subprocess
from pathlib import Path

from disasters.isolation import require
from disasters.layout import CHECKOUT

from .manual import Terminal, block
from .node import Node
from .workloads import IMAGE


def save_released_chart(work: Path) -> None:
    commit = (CHECKOUT / ".ci/releases").read_text().splitlines()[-1].split()[0]
    subprocess.run(["git", "archive", "--prefix=rollcall/", f"--output={work}/released-chart.tgz", f"{commit}:deploy/helm/rollcall"],
                   cwd=CHECKOUT, check=True)


def save(terminal: Terminal, content: str) -> None:
    """Makes a backup whose key "content" has this value, in a file of that name."""
    terminal.run(f"rollcall kv put content {content}")
    terminal.run("rollcall snapshot save /data/backup.db")
    terminal.paste("cat FILE", FILE="/data/backup.db")
    terminal.run(f"mv backup.db {content}")


def copy_to_voters(terminal: Terminal, content: str, voters: int) -> None:
    terminal.run(f"cp {content} backup.db")
    hashes = terminal.paste("cat >/data/restore.db").splitlines()
    require(len(hashes) == voters and len(set(hashes)) == 1, f"the voters have different files: {hashes}")


def restore(terminal: Terminal) -> None:
    terminal.paste("backups.restore=/data/restore.db")
    require("created /data" in terminal.paste("kubectl logs --prefix"), "no Job has created a store")
    if (terminal.directory / "secrets.yaml").exists():
        terminal.run("kubectl delete secret rollcall-user-root rollcall-user-rollcall-voter")
        terminal.paste("kubectl replace")
    terminal.paste("backups.restore=\n")


def require_content(terminal: Terminal, content: str) -> None:
    found = terminal.run("rollcall kv get content").split()
    require(found[-1:] == [content], f"the store has {found}, and the backup has {content}")


def restore_twice(node: Node, terminal: Terminal) -> None:
    """The second backup is the older one, so its revision is lower."""
    def revision() -> int:
        address = node.get("pod", "rollcall-0")["status"]["podIP"]
        metrics = node.run("curl", "-fsS", f"{address}:2381/metrics").splitlines()
        return int(float(next(line for line in metrics if line.startswith("etcd_debugging_mvcc_current_revision")).split()[-1]))

    save(terminal, "older")
    save(terminal, "newer")
    terminal.run("printf unsaved | rollcall kv put content")
    # Helm's notes would wait for the Jobs.
    terminal.run("helm upgrade rollcall deploy/helm/rollcall --reuse-values --set backups.restore=/data/missing.db >/dev/null")
    node.until("each Job names the reason", lambda: terminal.paste("kubectl logs --prefix").count("missing.db does not exist") >= 3)
    terminal.paste("backups.restore=\n")
    require_content(terminal, "unsaved")
    for content in "newer", "older":
        before = revision()
        copy_to_voters(terminal, content, 3)
        restore(terminal)
        require_content(terminal, content)
        require(revision() > before, "the revision has gone back, so a watch can miss changes")


def await_voters(node: Node, terminal: Terminal, count: int) -> None:
    node.await_rollout("statefulset/rollcall")
    node.until(f"there are {count} voters", lambda: terminal.run("rollcall member list").split().count("voter") == count)


def upgrade(node: Node, terminal: Terminal) -> None:
    """Upgrades the chart of the last release, restores a backup, and adds voters to its only one."""
    released = node.work / "released-chart.tgz"
    terminal.paste("certs init")
    terminal.paste("rollcall-user-root -o")
    terminal.run(f"helm install rollcall {released} --set voters=1,certificates=rollcall,auth.enabled=true,image={IMAGE} --wait")
    save(terminal, "older")
    save(terminal, "newer")
    terminal.paste("backups.restore=\n")
    require_content(terminal, "newer")
    copy_to_voters(terminal, "older", 1)
    restore(terminal)
    require_content(terminal, "older")
    terminal.run(block("voters=5").replace("voters=5", "voters=3"))
    await_voters(node, terminal, 3)
    require_content(terminal, "older")


def move(node: Node, terminal: Terminal) -> None:
    """Upgrades an open installation of the last release, and moves its store to a release with service accounts."""
    terminal.paste("rollcall() { kubectl")
    terminal.run(f"helm install rollcall {node.work}/released-chart.tgz --set voters=1,image={IMAGE},environment.ROLLCALL_INSECURE=true --wait")
    require("not secure" in terminal.run("helm upgrade rollcall deploy/helm/rollcall --set voters=1 --wait"), "the notes do not warn")
    refusal = terminal.refusal("kubectl apply --dry-run=server -f deploy/kubernetes/rollcall.yaml")
    require("Forbidden" in refusal, "the manifest would replace the voters")
    save(terminal, "open")
    terminal.run("helm uninstall rollcall --wait")
    require("no authority" in terminal.refusal("helm install rollcall deploy/helm/rollcall"), "the chart takes over the volumes")
    terminal.run("kubectl delete pvc -l app.kubernetes.io/instance=rollcall")
    terminal.run("helm install rollcall deploy/helm/rollcall --wait")
    copy_to_voters(terminal, "open", 3)
    restore(terminal)
    await_voters(node, terminal, 3)
    require_content(terminal, "open")
    status = node.run("curl", "-sk", "-o/dev/null", "-w%{http_code}", "https://rollcall.default.svc:2379/v1/services")
    require(status == "401", f"a stranger gets the status {status}")

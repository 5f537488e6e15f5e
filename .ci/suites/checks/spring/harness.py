"""Builds the projects of docs/guides/spring.md in a temporary directory, runs them, and sends requests through the gateway."""

import collections
import http.client
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

CHECKOUT = Path(__file__).resolve().parents[4]
MANUAL = (CHECKOUT / "docs/guides/spring.md").read_text() + (CHECKOUT / "docs/reference/spring.md").read_text()
# Pairs of the versions of Spring Boot and Spring Cloud. The manual's poms have the first.
VERSIONS = re.findall(r"^\| (\d[\d.]+) \| (\d[\d.]+) \|$", MANUAL, re.MULTILINE)
JVM_OPTIONS = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]
TIMEOUT_SECONDS = 300


def manual_lines(prefix):
    lines = [line for line in MANUAL.splitlines() if line.startswith(prefix)]
    if not lines:
        sys.exit(f"the manual's pages on Spring have no line that begins with '{prefix}'")
    return lines


def manual_files(versions):
    """Returns the files that the manual shows, by their paths, with the given versions in the poms."""
    files = dict(re.findall(r"^`(\S+/\S+)`:\n\n```\w+\n(.*?)^```$", MANUAL, re.MULTILINE | re.DOTALL))
    for shown, wanted in zip(VERSIONS[0], versions):
        if not any(f">{shown}<" in text for text in files.values()):
            sys.exit(f"the poms in docs/guides/spring.md do not have the version {shown} of its table")
        files = {path: text.replace(f">{shown}<", f">{wanted}<") for path, text in files.items()}
    return files


def get(port, path):
    """Sends one request, without a retry. Returns the status, or 0 without a response, and the body or the error."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    try:
        connection.request("GET", path)
        response = connection.getresponse()
        return response.status, response.read().decode()
    except (OSError, http.client.HTTPException) as error:
        return 0, repr(error)
    finally:
        connection.close()


class Workspace:
    """A temporary directory with the processes that run in it. Leaving it ends them, and prints their logs after a failure."""

    def __init__(self):
        self.directory = Path(tempfile.mkdtemp(prefix="rollcall-spring."))
        self._logs = {}
        self._reserved = []
        self._maven_options = [os.environ.get("MAVEN_OPTS", ""), *JVM_OPTIONS]
        signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))

    def __enter__(self):
        return self

    def __exit__(self, failure, *_):
        if failure:
            for log in self._logs.values():
                print(f"--- {log.name}", *log.read_text().splitlines()[-40:], sep="\n", file=sys.stderr)
        self.kill_all()
        shutil.rmtree(self.directory)

    def install_starter(self):
        """Runs the manual's command in a copy of the checkout, with a repository that shares only downloads with the user's."""
        shared, repository = Path.home() / ".m2/repository", self.directory / "repository"
        (repository / "dev").mkdir(parents=True)
        for group in [*shared.glob("*"), *shared.glob("dev/*")]:
            if group.is_dir() and group not in (shared / "dev", shared / "dev/rollcall"):
                (repository / group.relative_to(shared)).symlink_to(group)
        self._maven_options.append(f"-Dmaven.repo.local={repository}")

        clone = self.directory / "clone"
        for name in subprocess.check_output(["git", "ls-files", "-z"], cwd=CHECKOUT, text=True).split("\0"):
            if (CHECKOUT / name).is_file():
                (clone / name).parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(CHECKOUT / name, clone / name)
        self._maven(manual_lines("mvn -B -q install")[0], clone)
        return next(repository.glob("dev/rollcall/rollcall-spring-boot-starter/*/*.jar"))

    def publish(self) -> Path:
        """Runs the manual's command after install_starter, with a directory as the company's repository, and returns that."""
        command = re.search(r"^mvn .* deploy .*::", (CHECKOUT / "docs/guides/java.md").read_text(), re.MULTILINE)[0]
        self._maven(command + (self.directory / "published").as_uri(), self.directory / "clone")
        return self.directory / "published"

    def build(self, files, commands):
        """Writes the files, runs the Maven commands, and returns the jars by the names of their projects."""
        root = Path(tempfile.mkdtemp(dir=self.directory))
        for path, text in files.items():
            (root / path).parent.mkdir(parents=True, exist_ok=True)
            (root / path).write_text(text)
        for command in commands:
            self._maven(command, root)
        return {jar.parents[1].name: jar for jar in root.glob("*/target/*.jar")}

    def _maven(self, command, directory):
        environment = {**os.environ, "MAVEN_OPTS": " ".join(self._maven_options)}
        subprocess.run(command, shell=True, check=True, cwd=directory, env=environment)

    def reserve_port(self):
        """Returns a port that stays bound, so that Linux gives it to no other program. A server can still listen on it."""
        holder = socket.socket()
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holder.bind(("127.0.0.1", 0))
        self._reserved.append(holder)
        return holder.getsockname()[1]

    def start(self, jar, *arguments):
        descriptor, log = tempfile.mkstemp(prefix=f"{jar.stem}.", suffix=".log", dir=self.directory)
        command = ["java", *JVM_OPTIONS, "-Xmx256m", f"-Djava.io.tmpdir={self.directory}", "-jar", jar, *arguments]
        process = subprocess.Popen(command, cwd=self.directory, stdout=descriptor, stderr=subprocess.STDOUT)
        os.close(descriptor)
        self._logs[process] = Path(log)
        return process

    def start_agent(self, port):
        jar = CHECKOUT / "agent/target/rollcall.jar"
        if not jar.exists():
            sys.exit(f"{jar} does not exist: run mvn -B package -DskipTests")
        peer = f"http://127.0.0.1:{self.reserve_port()}"
        self.start(jar, "agent", "--name=n1", f"--data-dir=agent-{port}", f"--listen-client-urls=http://127.0.0.1:{port}",
                   f"--listen-peer-urls={peer}", f"--initial-cluster=n1={peer}")
        self.require("the agent is ready", lambda: get(port, "/readyz")[0] == 200)

    def await_port(self, process):
        """Waits until an application logs that its web server listens, and returns the port."""
        return int(self.await_line(process, r"started on port (\d+)")[1])

    def await_line(self, process, pattern):
        return self.require(f"the log has '{pattern}'", lambda: re.search(pattern, self._logs[process].read_text()))

    def poll(self, condition):
        """Returns the first true result of the condition, or None after the timeout."""
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while time.monotonic() < deadline:
            if result := condition():
                return result
            for process, log in self._logs.items():
                if process.poll() is not None:
                    sys.exit(f"the process of {log.name} has ended with status {process.returncode}")
            time.sleep(0.05)
        return None

    def require(self, what, condition):
        return self.poll(condition) or sys.exit(f"waited {TIMEOUT_SECONDS} s until {what}")

    def stop(self, process, how):
        process.send_signal(how)
        process.wait(TIMEOUT_SECONDS)
        del self._logs[process]

    def kill_all(self):
        for process in list(self._logs):
            self.stop(process, signal.SIGKILL)


# The port is that of the instance that has responded, or None if the request has failed.
Response = collections.namedtuple("Response", "time port text")


class Load:
    """Clients that each send up to 20 requests a second through the gateway, one at a time."""

    def __init__(self, gateway_port, clients):
        self.responses = []
        self._done = threading.Event()
        self._threads = [threading.Thread(target=self._send, args=[gateway_port]) for _ in range(clients)]

    def __enter__(self):
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self._done.set()
        for thread in self._threads:
            thread.join()

    def _send(self, gateway_port):
        while not self._done.is_set():
            next_request = time.monotonic() + 0.05
            status, body = get(gateway_port, "/orders")
            served = status == 200 and re.fullmatch(r"orders from port (\d+)\n", body)
            self.responses.append(Response(time.monotonic(), int(served[1]) if served else None, f"{status} {body}"))
            self._done.wait(next_request - time.monotonic())

    def recent_ports(self):
        """Returns the ports of the last 40 responses."""
        return {response.port for response in self.responses[-40:]}

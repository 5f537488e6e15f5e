"""The service and the gateway of docs/guides/spring.md, renamed to "web", with the starter that this checkout has built."""

import shutil
import subprocess
import zlib
from pathlib import Path
from xml.etree import ElementTree

from spring.harness import VERSIONS, manual_files

from .layout import CHECKOUT, JAVA

HOME = CHECKOUT / "target/disasters/spring"
STARTER_MODULES = [CHECKOUT / path for path in (".", "registry", "registry/client", "registry/spring")]

# Gives the service the routes of the instance in programs.py. A gRPC message follows a flag and four bytes of length.
CONTROLLER = """
package example;

import jakarta.servlet.http.*;
import java.nio.ByteBuffer;
import java.util.Map;
import org.apache.catalina.connector.Connector;
import org.apache.coyote.http2.Http2Protocol;
import org.springframework.boot.tomcat.TomcatConnectorCustomizer;
import org.springframework.web.bind.annotation.*;

@RestController
class Drill implements TomcatConnectorCustomizer {
    /** Adds HTTP/2. By default, Tomcat closes a connection with gRPC's many small frames. */
    @Override
    public void customize(Connector connector) {
        Http2Protocol http2 = new Http2Protocol();
        http2.setOverheadCountFactor(0);
        http2.setOverheadWindowUpdateThreshold(0);
        connector.addUpgradeProtocol(http2);
    }

    @RequestMapping({"/{id}", "/web/{id}"})
    String respond(@PathVariable String id, HttpServletRequest request) {
        if (request.getMethod().equals("POST")) {
            System.out.println("executed " + id);
        }
        return System.getProperty("instance");
    }

    @PostMapping("/Drill/Call")
    void call(HttpServletRequest request, HttpServletResponse response) throws Exception {
        request.getInputStream().skipNBytes(5);
        byte[] name = respond(new String(request.getInputStream().readAllBytes()), request).getBytes();
        response.setContentType("application/grpc");
        response.setTrailerFields(() -> Map.of("grpc-status", "0"));
        response.getOutputStream().write(ByteBuffer.allocate(5 + name.length).put((byte) 0).putInt(name.length).put(name).array());
    }
}
"""


def build() -> None:
    files = {path: text.replace("orders", "web") for path, text in manual_files(VERSIONS[0]).items()}
    files["orders/src/main/java/example/Drill.java"] = CONTROLLER
    compile_projects(HOME, files)


def compile_projects(home: Path, files: dict[str, str]) -> None:
    """Compiles the projects, unless their sources and the starter are unchanged."""
    sources = repr([home, files, [zlib.crc32(file.read_bytes()) for file in starter_files().values()]])
    built = home / "built-from"
    if built.exists() and built.read_text() == sources:
        return
    shutil.rmtree(home, ignore_errors=True)
    for path, text in files.items():
        (home / path).parent.mkdir(parents=True, exist_ok=True)
        (home / path).write_text(text)
    create_repository(home / "repository")
    for pom in home.glob("*/pom.xml"):
        subprocess.run(["mvn", "-B", "-q", f"-Dmaven.repo.local={home}/repository", "compile", "dependency:build-classpath",
                        "-Dmdep.outputFile=target/classpath"], cwd=pom.parent, check=True)
    built.write_text(sources)


def starter_files() -> dict[str, Path]:
    """Returns the poms and jars of the starter by their paths in a repository."""
    files = {}
    for module in STARTER_MODULES:
        pom = ElementTree.parse(module / "pom.xml")
        name, version = pom.findtext("{*}artifactId"), pom.findtext(".//{*}version")
        path = f"dev/rollcall/{name}/{version}/{name}-{version}"
        files[f"{path}.pom"] = module / "pom.xml"
        if pom.findtext("{*}packaging") != "pom":
            files[f"{path}.jar"] = module / f"target/{name}-{version}.jar"
    return files


def create_repository(repository: Path) -> None:
    """Creates a Maven repository that has the starter, and shares only downloads with the user's."""
    for path, file in starter_files().items():
        (repository / path).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(file, repository / path)  # Maven ignores a link
    for group in (Path.home() / ".m2/repository").glob("*"):
        if group.name != "dev":
            (repository / group.name).symlink_to(group)


def java(project: str, home: Path = HOME) -> list[str]:
    target = home / project / "target"
    return [*JAVA, "-Djava.io.tmpdir=.", "-cp", f"{target}/classes:{(target / 'classpath').read_text()}"]


def service(name: str) -> list[str]:
    return [*java("orders"), f"-Dinstance={name}", "example.Orders",
            "--rollcall.registration.ports.rpc=8080", "--rollcall.registration.tags=traefik.enable=true"]


def gateway(port: int, zone: str, target: str) -> list[str]:
    route = [] if target == "web" else ["id=subset", f"uri=lb://{target}", "predicates=Path=/**"]
    return [*java("gateway"), "example.Gateway", f"--server.port={port}", *([f"--rollcall.zone={zone}"] if zone else []),
            *(f"--spring.cloud.gateway.server.webflux.routes[0].{setting}" for setting in route)]

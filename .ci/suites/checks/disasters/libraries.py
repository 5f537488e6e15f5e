"""Programs that use a library or an example to forward each HTTP request to a target, so that they can be driven like gateways."""

import re
import subprocess
import sys

from spring.harness import VERSIONS, manual_files

from . import applications
from .layout import CHECKOUT, JAVA

EXAMPLES = CHECKOUT / "sidecar-examples"
HOME = CHECKOUT / "target/disasters/libraries"
PROJECTS = HOME / "projects"
LANGUAGES = {
    "Python": [sys.executable, EXAMPLES / "python/service.py"],
    "Node": ["node", EXAMPLES / "node/service.mjs"],
    "Go": [HOME / "service"],
}

FORWARDER = """
import com.sun.net.httpserver.HttpServer;
import io.grpc.*;
import io.grpc.stub.ClientCalls;
import java.io.*;
import java.net.*;
import java.util.concurrent.Callable;

public class Forwarder implements MethodDescriptor.Marshaller<byte[]> {
    public static void main(String[] args) throws Exception {
        Callable<byte[]> call = args[0].equals("xds") ? grpc("xds:///" + args[2] + ":rpc") : library(args[2]);
        HttpServer server = HttpServer.create(new InetSocketAddress(Integer.parseInt(args[1])), 0);
        server.createContext("/", exchange -> {
            try (exchange) {
                byte[] body = call.call();
                exchange.sendResponseHeaders(200, body.length);
                exchange.getResponseBody().write(body);
            } catch (Exception e) {
                e.printStackTrace();
            }
        });
        server.start();
    }

    static Callable<byte[]> library(String target) {
        var endpoints = dev.rollcall.client.Rollcall.builder().build().subscribe(target);
        return () -> URI.create("http://" + endpoints.pick().authority()).toURL().openStream().readAllBytes();
    }

    static Callable<byte[]> grpc(String target) {
        Channel channel = Grpc.newChannelBuilder(target, InsecureChannelCredentials.create()).defaultLoadBalancingPolicy("round_robin").build();
        var method = MethodDescriptor.newBuilder(new Forwarder(), new Forwarder())
                .setType(MethodDescriptor.MethodType.UNARY).setFullMethodName("Drill/Call").build();
        return () -> ClientCalls.blockingUnaryCall(channel, method, CallOptions.DEFAULT, new byte[0]);
    }

    public InputStream stream(byte[] value) {
        return new ByteArrayInputStream(value);
    }

    public byte[] parse(InputStream stream) {
        try {
            return stream.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
"""

# The manual has the class RollcallEndpointGroup.
ARMERIA = """
import com.linecorp.armeria.client.*;
import com.linecorp.armeria.client.endpoint.*;
import com.linecorp.armeria.common.SessionProtocol;
import com.linecorp.armeria.server.Server;
import dev.rollcall.client.Rollcall;
import dev.rollcall.client.Subscription;

public class Forwarder {
    public static void main(String[] args) {
        WebClient client = WebClient.of(SessionProtocol.H1C, new RollcallEndpointGroup(Rollcall.builder().build(), args[1]));
        Server.builder().http(Integer.parseInt(args[0])).serviceUnder("/", (context, request) -> client.get("/")).build().start().join();
    }
}
"""


def projects() -> dict[str, str]:
    """Returns the files of a client of Armeria, and of the manual's gateway with Spring Cloud Consul in place of the starter."""
    version, group = re.search(r"Armeria (\d[\d.]+\d).*?```java(.*?)```", (CHECKOUT / "docs/reference/java-library.md").read_text(), re.DOTALL).groups()
    files = {path: text.replace("orders", "web") for path, text in manual_files(VERSIONS[-1]).items() if path.startswith("gateway/")}
    starter = re.search(r"<groupId>dev.rollcall.*?</version>", files["gateway/pom.xml"], re.DOTALL)[0]
    consul = "<groupId>org.springframework.cloud</groupId><artifactId>spring-cloud-starter-consul-discovery</artifactId>"
    return files | {
        "gateway/pom.xml": files["gateway/pom.xml"].replace(starter, consul),
        "armeria/src/main/java/Forwarder.java": ARMERIA + group,
        "armeria/pom.xml": f"""
            <project><modelVersion>4.0.0</modelVersion><groupId>example</groupId><artifactId>armeria</artifactId><version>1</version>
            <properties><maven.compiler.release>25</maven.compiler.release></properties>
            <dependencies><dependency>{starter.replace("spring-boot-starter", "client")}</dependency>
            <dependency><groupId>com.linecorp.armeria</groupId><artifactId>armeria</artifactId><version>{version}</version></dependency>
            </dependencies></project>"""}


def class_path() -> str:
    jars = EXAMPLES.glob("grpc/target/rollcall-grpc-example-*[0-9].jar")
    return ":".join(map(str, [HOME, CHECKOUT / "registry/client/target/classes", *jars]))


def build() -> None:
    HOME.mkdir(parents=True, exist_ok=True)
    (HOME / "Forwarder.java").write_text(FORWARDER)
    subprocess.run(["javac", "-nowarn", "-proc:none", "-cp", class_path(), HOME / "Forwarder.java"], check=True)
    applications.compile_projects(PROJECTS, projects())
    subprocess.run(["go", "build", "-o", HOME / "service", EXAMPLES / "go/service.go"], check=True)


def java(kind: str) -> list[str]:
    return [*JAVA, "-Dsun.net.httpserver.nodelay=true", "-Dio.grpc.xds.bootstrap=grpc.json", "-cp", class_path(), "Forwarder", kind]


def armeria(port: int, target: str) -> list[str]:
    return [*applications.java("armeria", PROJECTS), "Forwarder", str(port), target]


def spring_cloud_consul(port: int, target: str) -> list[str]:
    """It has the settings of sidecar-examples/spring, and selects a subset by Consul's tag."""
    tag = target.rpartition(".")[0]
    route = ["id=all", "uri=lb://web", "predicates=Path=/**"]
    settings = ["loadbalancer.cache.ttl=2s", "consul.host=127.0.0.1", "consul.port=2379", "consul.discovery.register=false", "consul.discovery.query-passing=true",
                *([f"consul.discovery.default-query-tag={tag}"] if tag else []), *(f"gateway.server.webflux.routes[0].{each}" for each in route)]
    return [*applications.java("gateway", PROJECTS), "example.Gateway", f"--server.port={port}", *(f"--spring.cloud.{each}" for each in settings)]

package dev.rollcall.agent.testing.releases;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.TestCluster;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Programs written against the last release compile and run with the libraries and an agent of this build. */
class ReleasedProgramsIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final String EXAMPLES = "sidecar-examples/target/rollcall-sidecar-examples.jar";

    private static HttpServer service;
    private static AgentProcess agent;

    @BeforeAll
    static void startServiceAndAgent(@TempDir Path directory) throws IOException {
        service = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        service.createContext("/", exchange -> {
            byte[] body = ("web got " + exchange.getRequestURI()).getBytes(UTF_8);
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        service.start();
        String port = Integer.toString(service.getAddress().getPort());
        agent = AgentProcess.singleVoter("n1", directory)
                .under(List.of(), Map.of("ROLLCALL_APP_NAME", "web", "ROLLCALL_APP_PORT", port));
        agent.start();
        eventually(() -> assertTrue(get(agent.clientPort(), "/v1/services/web").contains(port), agent::log));
    }

    @AfterAll
    static void stopServiceAndAgent() {
        service.stop(0);
        agent.close();
    }

    @Test
    void gatewayCompilesAndRoutes(@TempDir Path directory) throws Exception {
        List<String> sources = files(Release.LAST.tree().resolve("sidecar-examples/src/main/java"), ".java").stream()
                // The demo is a command of the product, and uses its internal classes.
                .filter(file -> !file.contains(File.separator + "demo" + File.separator))
                .toList();
        Path classes = compile(sources, libraries(Release.CHECKOUT), directory.resolve("classes"));
        assertGatewayRoutes(classes, directory);
    }

    @Test
    void builtGatewayRoutes(@TempDir Path directory) throws Exception {
        // Beside the copy, the Class-Path of the manifest finds none of the release's libraries.
        assertGatewayRoutes(
                Files.copy(Release.LAST.tree().resolve(EXAMPLES), directory.resolve("examples.jar")), directory);
    }

    /** The programs follow the manual of the release. {@link SecureUpgradeIT} runs the other one. */
    @Test
    void programOfTheGuideCompilesAndItsOldClassesRun(@TempDir Path directory) throws Exception {
        List<String> sources =
                files(Release.CHECKOUT.resolve("agent/testing/releases/src/test/resources/programs"), ".java");
        // The resolver leaves it to the program to depend on Micrometer.
        String micrometer = files(Release.LAST.jar().resolveSibling("lib"), ".jar").stream()
                .filter(jar -> jar.contains("micrometer"))
                .collect(Collectors.joining(File.pathSeparator, File.pathSeparator, ""));
        String libraries = libraries(Release.CHECKOUT) + micrometer;
        compile(sources, libraries, directory.resolve("new"));
        Path classes = compile(sources, libraries(Release.LAST.tree()) + micrometer, directory.resolve("old"));
        Path log = directory.resolve("log");
        Process program =
                java(classes, libraries, log, "GuideProgram", "127.0.0.1:" + agent.clientPort(), directory + "/cache");
        try {
            assertTrue(program.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS), Files.readString(log));
            assertEquals(0, program.exitValue(), Files.readString(log));
            assertEquals(
                    List.of("> picked 8080", "> no endpoint", "> web got /hello", "> metrics true"),
                    Files.readAllLines(log).stream()
                            .filter(line -> line.startsWith("> "))
                            .toList());
        } finally {
            program.destroyForcibly().waitFor();
        }
    }

    private static void assertGatewayRoutes(Path classes, Path directory) throws Exception {
        int port = TestCluster.ports(1).get(0);
        Path log = directory.resolve("log");
        Process gateway = java(
                classes,
                libraries(Release.CHECKOUT),
                log,
                "dev.rollcall.examples.Gateway",
                "--agents",
                "127.0.0.1:" + agent.clientPort(),
                "--port",
                Integer.toString(port));
        try {
            await().atMost(TIMEOUT)
                    .until(() -> !gateway.isAlive() || Files.readString(log).contains("on port " + port));
            assertTrue(gateway.isAlive(), Files.readString(log));
            eventually(() -> assertEquals("web got /hello", get(port, "/web/hello")));
            // The gateway counts through its RequestObserver.
            eventually(() -> {
                JsonObject instances = new JsonObject(get(port, "/_stats")).getJsonObject("instances");
                assertTrue(
                        instances.fieldNames().stream()
                                .anyMatch(id -> instances.getJsonObject(id).getLong("answered") > 0),
                        instances::encode);
            });
        } finally {
            gateway.destroyForcibly().waitFor();
        }
    }

    /** The library and the resolver of a build, with their dependencies. */
    private static String libraries(Path tree) throws IOException {
        return files(tree.resolve("sidecar-examples/target/lib"), ".jar").stream()
                .collect(Collectors.joining(File.pathSeparator));
    }

    private static Path compile(List<String> sources, String libraries, Path classes) throws IOException {
        List<String> arguments = new ArrayList<>(
                List.of("-proc:none", "-encoding", "UTF-8", "-cp", libraries, "-d", classes.toString()));
        arguments.addAll(sources);
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        int status = ToolProvider.getSystemJavaCompiler().run(null, output, output, arguments.toArray(String[]::new));
        assertEquals(0, status, output.toString(UTF_8));
        return classes;
    }

    private static List<String> files(Path directory, String suffix) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.map(Path::toString)
                    .filter(name -> name.endsWith(suffix))
                    .toList();
        }
    }

    private static Process java(Path classes, String libraries, Path log, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                classes + File.pathSeparator + libraries));
        command.addAll(List.of(arguments));
        return new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
    }

    private static void eventually(ThrowingRunnable assertion) {
        await().atMost(TIMEOUT).ignoreExceptionsInstanceOf(IOException.class).untilAsserted(assertion);
    }

    private static String get(int port, String path) throws IOException {
        try (InputStream body =
                URI.create("http://127.0.0.1:" + port + path).toURL().openStream()) {
            return new String(body.readAllBytes(), UTF_8);
        }
    }
}

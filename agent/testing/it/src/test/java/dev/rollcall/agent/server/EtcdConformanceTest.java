package dev.rollcall.agent.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.store.etcd.json.GatewayCases;
import dev.rollcall.agent.testing.it.RealEtcd;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compares the responses to tables of requests with those of etcd 3.7.1. {@code -Pconformance-etcd} sends the same requests to
 * etcd. A table that fails is written to {@code target/conformance} with the actual responses.
 */
class EtcdConformanceTest {
    /** "rollcall" or "etcd". */
    private static final String SERVER = System.getProperty("conformance.server", "rollcall");

    private static final Path ACTUAL = Path.of("target", "conformance");

    @SuppressWarnings("NullAway.Init")
    private AutoCloseable server;

    private int port;

    @BeforeAll
    static void requireReference() throws Exception {
        if (SERVER.equals("etcd")) {
            String version = RealEtcd.version();
            assertTrue(
                    version.startsWith("etcd Version: 3.7."), "set -Detcd.binary to an etcd 3.7, this is " + version);
        }
    }

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        List<Integer> ports = RealEtcd.ports();
        port = ports.get(0);
        List<String> flags = RealEtcd.flags(directory, ports);
        server = startServer(directory, ports, flags);
    }

    AutoCloseable startServer(Path directory, List<Integer> ports, List<String> flags) throws Exception {
        return SERVER.equals("etcd") ? new RealEtcd(ports, flags) : new LocalMember(port, flags);
    }

    @AfterEach
    void stop() throws Exception {
        server.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"kv", "lease", "watch", "cluster", "maintenance", "auth", "concurrency"})
    void returnsTheResponsesOfEtcd(String name) throws Exception {
        String table = read(name + ".txt");
        ManagedChannel channel = Grpc.newChannelBuilder("127.0.0.1:" + port, InsecureChannelCredentials.create())
                .build();
        try {
            String actual = new CallTable(SERVER, channel).run(table);
            if (!actual.equals(table)) {
                Files.createDirectories(ACTUAL);
                Path file = Files.writeString(ACTUAL.resolve(name + "-" + SERVER + ".txt"), actual);
                List<String> expectedLines = table.lines().toList();
                List<String> actualLines = actual.lines().toList();
                int first = Arrays.mismatch(expectedLines.toArray(), actualLines.toArray());
                assertEquals(
                        around(expectedLines, first),
                        around(actualLines, first),
                        name + ".txt line " + (first + 1) + "; all responses are in " + file.toAbsolutePath());
            }
        } finally {
            channel.shutdownNow();
        }
    }

    private static String around(List<String> lines, int index) {
        return String.join("\n", lines.subList(Math.max(0, index - 3), Math.min(lines.size(), index + 3)));
    }

    private static String read(String name) throws IOException {
        try (InputStream file = EtcdConformanceTest.class.getResourceAsStream("conformance/" + name)) {
            return new String(Objects.requireNonNull(file).readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @Test
    void gatewayReturnsTheBytesOfEtcd() throws Exception {
        GatewayCases.check(port);
    }
}

package dev.rollcall.agent.testing.it;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.client.fixture.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A single-member cluster of the installed etcd, or of the one in the property {@code etcd.binary}. */
public final class RealEtcd implements AutoCloseable {
    private static final String BINARY = System.getProperty("etcd.binary", "etcd");

    private final int port;
    private final Program program;

    /** Skips the test if etcd is not installed. */
    public static RealEtcd assume(Path directory) {
        Program.assume(BINARY);
        List<Integer> ports = ports();
        return new RealEtcd(ports, flags(directory, ports));
    }

    /** @param flags of {@link #flags} */
    public RealEtcd(List<Integer> ports, List<String> flags) {
        port = ports.get(0);
        List<String> command = new ArrayList<>(List.of(BINARY));
        command.addAll(flags);
        try {
            program = Program.start(command);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Await.until("etcd accepts connections", () -> {
            new Socket(InetAddress.getLoopbackAddress(), port).close();
            return true;
        });
    }

    /** Output of {@code etcd --version}. */
    public static String version() throws IOException, InterruptedException {
        return Program.run(0, List.of(BINARY, "--version"));
    }

    /** A client port and a peer port. */
    public static List<Integer> ports() {
        return TestCluster.ports(2);
    }

    /** Flags of a single-member cluster for etcd and for an agent. */
    public static List<String> flags(Path directory, List<Integer> ports) {
        String client = "http://127.0.0.1:" + ports.get(0);
        String peer = "http://127.0.0.1:" + ports.get(1);
        return List.of(
                "--name=real",
                "--data-dir=" + directory.resolve("real"),
                "--listen-client-urls=" + client,
                "--advertise-client-urls=" + client,
                "--listen-peer-urls=" + peer,
                "--initial-advertise-peer-urls=" + peer,
                "--initial-cluster=real=" + peer,
                "--bcrypt-cost=4",
                "--log-level=error");
    }

    public int port() {
        return port;
    }

    /** Sends a signal by name. */
    public void signal(String name) throws IOException, InterruptedException {
        program.signal(name);
    }

    @Override
    public void close() {
        program.close();
    }
}

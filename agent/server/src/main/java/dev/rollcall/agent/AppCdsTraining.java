package dev.rollcall.agent;

import dev.rollcall.agent.tls.CertificateAuthority;
import dev.rollcall.agent.tls.FullHandshakes;
import dev.rollcall.agent.tls.TlsCredentials;
import dev.rollcall.agent.tls.TlsSettings;
import io.vertx.core.Vertx;
import io.vertx.core.net.ConnectOptions;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.NetSocket;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Starts and stops an agent so that the JVM can record an AppCDS archive of the classes that a start needs. Each process
 * runs one role and loads as few other classes as possible, because unneeded classes in the archive cost memory at every
 * start.
 */
public final class AppCdsTraining {
    private static final long READY_TIMEOUT_NANOS = Duration.ofSeconds(60).toNanos();
    private static final long POLL_INTERVAL_MS = 20;
    private static final int READ_TIMEOUT_MS = 5_000;

    // HTTP/2 frame types and flags, and the gRPC message prefix.
    private static final int DATA = 0;
    private static final int HEADERS = 1;
    private static final int SETTINGS = 4;
    private static final int END_STREAM = 1;
    private static final int END_HEADERS = 4;
    private static final int MESSAGE_PREFIX_BYTES = 5;

    /** First argument of the child process that runs the store for a client agent. */
    private static final String STORE = "store";

    private static final String CA_FILE = "ca.crt";
    private static final String CERTIFICATE_FILE = "training.crt";
    private static final String KEY_FILE = "training.key";

    private AppCdsTraining() {}

    /**
     * Runs the training.
     *
     * @param args {@code voter}, {@code client} or {@code tls} (a voter with TLS), and a data directory, which the caller deletes
     */
    public static void main(String[] args) throws IOException, InterruptedException {
        if (args[0].equals(STORE)) {
            exitWithParent();
            Main.main(Arrays.copyOfRange(args, 1, args.length));
            return;
        }
        List<Integer> ports = freePorts(3);
        Path directory = Files.createDirectories(Path.of(args[1]));
        int clientPort = ports.get(0);
        int peerPort = ports.get(1);
        int otherPort = ports.get(2);
        List<String> voterFlags = voterFlags(directory, url(clientPort), url(peerPort));
        boolean trained = switch (args[0]) {
            case "client" -> client(voterFlags, clientPort, otherPort);
            case "tls" ->
                runUntilReady(tlsFlags(directory, clientPort, peerPort, otherPort), clientPort)
                        && canEncrypt(directory, otherPort)
                        && canEncrypt(directory, peerPort);
            default -> runUntilReady(voterFlags, clientPort);
        };
        if (!trained) {
            Runtime.getRuntime().halt(1); // the agent's shutdown hook would exit with 0
        }
        System.exit(0);
    }

    /** Ends this process with its parent: standard input is a pipe from the parent, which closes when the parent exits. */
    private static void exitWithParent() {
        Thread watch = new Thread(
                () -> {
                    try {
                        System.in.transferTo(OutputStream.nullOutputStream());
                    } catch (IOException e) {
                        // A broken pipe also means that the parent has exited.
                    }
                    Runtime.getRuntime().halt(1);
                },
                "parent-watch");
        watch.setDaemon(true);
        watch.start();
    }

    private static List<String> voterFlags(Path directory, String clientUrls, String peerUrl) {
        return List.of(
                "--name=training",
                "--data-dir=" + directory.resolve("data"),
                "--listen-client-urls=" + clientUrls,
                "--advertise-client-urls=" + clientUrls,
                "--listen-peer-urls=" + peerUrl,
                "--initial-advertise-peer-urls=" + peerUrl,
                "--initial-cluster=training=" + peerUrl);
    }

    private static List<String> tlsFlags(Path directory, int clientPort, int peerPort, int tlsPort) throws IOException {
        CertificateAuthority.Validity validity = CertificateAuthority.Validity.of(Duration.ofDays(1));
        CertificateAuthority authority = CertificateAuthority.create("training", validity);
        CertificateAuthority.Issued issued =
                authority.issue("member", CertificateAuthority.Use.PEER, List.of("127.0.0.1"), validity);
        Path ca = Files.writeString(directory.resolve(CA_FILE), authority.pem().certificate());
        Path certificate = Files.writeString(directory.resolve(CERTIFICATE_FILE), issued.certificate());
        Path key = Files.writeString(directory.resolve(KEY_FILE), issued.key());
        List<String> flags = new ArrayList<>(voterFlags(
                directory, url(clientPort) + ",https://127.0.0.1:" + tlsPort, "https://127.0.0.1:" + peerPort));
        flags.addAll(List.of(
                "--cert-file=" + certificate,
                "--key-file=" + key,
                "--trusted-ca-file=" + ca,
                "--peer-cert-file=" + certificate,
                "--peer-key-file=" + key,
                "--peer-trusted-ca-file=" + ca));
        return flags;
    }

    private static boolean client(List<String> voterFlags, int voterPort, int port)
            throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-Xmx64m",
                "-cp",
                System.getProperty("java.class.path"),
                AppCdsTraining.class.getName(),
                STORE,
                "agent"));
        command.addAll(voterFlags);
        Process store = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        try {
            return runUntilReady(List.of("--join=127.0.0.1:" + voterPort, "--listen-client-urls=" + url(port)), port);
        } finally {
            store.destroyForcibly();
        }
    }

    /** Runs an agent with these flags until it is ready; returns false on a timeout. */
    private static boolean runUntilReady(List<String> flags, int port) throws InterruptedException {
        PrintStream discard = new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8);
        Thread agent = new Thread(() -> new Main(Map.of(), discard, discard, Main::runAgent).run(flags), "training");
        agent.setDaemon(true);
        agent.start();
        long deadline = System.nanoTime() + READY_TIMEOUT_NANOS;
        while (!ready(port)) {
            if (System.nanoTime() - deadline > 0) {
                return false;
            }
            Thread.sleep(POLL_INTERVAL_MS);
        }
        return canWatch(port);
    }

    /**
     * Whether a gRPC client can watch a key and put it, which loads the classes for the first client. Written without a
     * client library to keep its classes out of the archive.
     */
    private static boolean canWatch(int port) {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(READ_TIMEOUT_MS);
            DataOutputStream out = new DataOutputStream(new BufferedOutputStream(socket.getOutputStream()));
            out.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
            frame(out, SETTINGS, 0, 0, new byte[0]);
            // WatchRequest{create_request{key: "k"}}, PutRequest{key: "k", value: "v"}
            call(out, 1, "/etcdserverpb.Watch/Watch", 0, new byte[] {0x0a, 3, 0x0a, 1, 'k'});
            out.flush();
            DataInputStream in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
            awaitMessage(in, 1);
            call(out, 3, "/etcdserverpb.KV/Put", END_STREAM, new byte[] {0x0a, 1, 'k', 0x12, 1, 'v'});
            out.flush();
            awaitMessage(in, 1);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** Whether a TLS handshake with a port succeeds. Members connect to each other in the same way. */
    private static boolean canEncrypt(Path directory, int port) throws IOException, InterruptedException {
        var keys = new TlsSettings.KeyFiles(
                directory.resolve(CERTIFICATE_FILE).toString(),
                directory.resolve(KEY_FILE).toString());
        var files = new TlsSettings.Files(null, keys, directory.resolve(CA_FILE).toString(), null);
        TlsCredentials credentials = TlsCredentials.of(
                "training", new TlsSettings(files, TlsSettings.Verification.OF_SERVERS, TlsSettings.Protocols.DEFAULT));
        CompletableFuture<NetSocket> connected = Vertx.vertx()
                .createNetClient(new NetClientOptions().setSslEngineOptions(new FullHandshakes()))
                .connect(new ConnectOptions()
                        .setHost("127.0.0.1")
                        .setPort(port)
                        .setSsl(true)
                        .setSslOptions(credentials.clientOptions()))
                .toCompletionStage()
                .toCompletableFuture();
        try {
            connected.get(READY_TIMEOUT_NANOS, TimeUnit.NANOSECONDS);
            return true;
        } catch (ExecutionException | TimeoutException e) {
            return false;
        }
    }

    private static void call(DataOutputStream out, int stream, String path, int flags, byte[] message)
            throws IOException {
        ByteArrayOutputStream headers = new ByteArrayOutputStream();
        header(headers, ":method", "POST");
        header(headers, ":scheme", "http");
        header(headers, ":path", path);
        header(headers, "content-type", "application/grpc");
        frame(out, HEADERS, END_HEADERS, stream, headers.toByteArray());
        byte[] framed = new byte[MESSAGE_PREFIX_BYTES + message.length];
        framed[MESSAGE_PREFIX_BYTES - 1] = (byte) message.length;
        System.arraycopy(message, 0, framed, MESSAGE_PREFIX_BYTES, message.length);
        frame(out, DATA, flags, stream, framed);
    }

    /** Writes a literal header field without indexing (HPACK). */
    private static void header(ByteArrayOutputStream block, String name, String value) {
        block.write(0);
        for (String text : List.of(name, value)) {
            block.write(text.length());
            block.writeBytes(text.getBytes(StandardCharsets.US_ASCII));
        }
    }

    private static void frame(DataOutputStream out, int type, int flags, int stream, byte[] payload)
            throws IOException {
        out.writeByte(0);
        out.writeShort(payload.length);
        out.writeByte(type);
        out.writeByte(flags);
        out.writeInt(stream);
        out.write(payload);
    }

    private static void awaitMessage(DataInputStream in, int stream) throws IOException {
        boolean found = false;
        while (!found) {
            int length = in.readUnsignedByte() << 16 | in.readUnsignedShort();
            found = in.readUnsignedByte() == DATA;
            in.readByte();
            found &= in.readInt() == stream;
            in.readNBytes(length);
        }
    }

    /** Whether the agent reports that it is ready. Uses a socket to keep an HTTP client's classes out of the archive. */
    private static boolean ready(int port) {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(READ_TIMEOUT_MS);
            String request = "GET /readyz HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n";
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            String response = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            return response.startsWith("HTTP/1.1 200");
        } catch (IOException e) {
            return false;
        }
    }

    private static String url(int port) {
        return "http://127.0.0.1:" + port;
    }

    private static List<Integer> freePorts(int count) throws IOException {
        List<ServerSocket> held = new ArrayList<>();
        try {
            for (int i = 0; i < count; i++) {
                held.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
            }
            return held.stream().map(ServerSocket::getLocalPort).toList();
        } finally {
            for (ServerSocket socket : held) {
                socket.close();
            }
        }
    }
}

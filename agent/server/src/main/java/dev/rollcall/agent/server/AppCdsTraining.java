package dev.rollcall.agent.server;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.rollcall.agent.storeclient.TxnParts;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.channel.GrpcChannel;
import dev.rollcall.agent.transport.channel.GrpcClient;
import dev.rollcall.agent.transport.channel.ResponseListener;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.agent.transport.tls.CertificateAuthority;
import dev.rollcall.agent.transport.tls.CertificateDirectory;
import dev.rollcall.agent.transport.tls.FullHandshakes;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import dev.rollcall.agent.transport.tls.TlsSettings;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import io.netty.buffer.ByteBuf;
import io.vertx.core.Vertx;
import io.vertx.core.net.ConnectOptions;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetClientOptions;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.ref.Reference;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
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
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Starts an agent and uses it, so that the JVM can record an AppCDS archive of the classes that a start, the first
 * registrations and the first lookups need. Each process runs one role and loads as few other classes as possible, because
 * unneeded classes in the archive cost memory at every start.
 */
public final class AppCdsTraining {
    private static final long READY_TIMEOUT_NANOS = Duration.ofSeconds(60).toNanos();
    private static final long POLL_INTERVAL_MS = 20;
    private static final int READ_TIMEOUT_MS = 5_000;

    /** From this number of services on, an agent saves them in a journal. */
    private static final int SERVICES = 10;

    private static final int LOAD_CLIENTS = 8;
    private static final int LOAD_TIMEOUT_S = 15;

    /** First argument of the child process that runs the store for a client agent. */
    private static final String STORE = "store";

    private AppCdsTraining() {}

    /**
     * Runs the training.
     *
     * @param args {@code voter}, {@code client}, {@code tls} (a voter with TLS) or {@code aot} (a voter with a load, for the
     *     profiles of an AOT cache), and a data directory, which the caller deletes
     */
    public static void main(String[] args) throws Exception {
        if (args[0].equals(STORE)) {
            startDaemon("parent-watch", AppCdsTraining::exitWithParent);
            Main.main(Arrays.copyOfRange(args, 1, args.length));
            return;
        }
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> {
            System.err.println("the training has failed: " + failure);
            Runtime.getRuntime().halt(1); // the agent's shutdown hook would exit with 0
        });
        List<Integer> ports = freePorts(4);
        Path directory = Files.createDirectories(Path.of(args[1]));
        int clientPort = ports.get(0);
        int peerPort = ports.get(1);
        int otherPort = ports.get(2);
        int dnsPort = ports.get(3);
        List<String> voterFlags = voterFlags(directory, url(clientPort), url(peerPort));
        switch (args[0]) {
            case "client" -> client(voterFlags, directory, clientPort, otherPort, dnsPort);
            case "tls" -> tls(directory, clientPort, peerPort, otherPort, dnsPort);
            case "aot" -> {
                runUntilReady(voterFlags, clientPort, dnsPort);
                serveLoad(clientPort);
            }
            default -> runUntilReady(voterFlags, clientPort, dnsPort);
        }
        System.exit(0);
    }

    /** Ends this process with its parent: standard input is a pipe from the parent, which closes when the parent exits. */
    private static void exitWithParent() {

        try {
            System.in.transferTo(OutputStream.nullOutputStream());
        } catch (IOException e) {
            // A broken pipe also means that the parent has exited.
        }
        Runtime.getRuntime().halt(1);
    }

    private static void startDaemon(String name, Runnable task) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        thread.start();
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

    private static void tls(Path directory, int clientPort, int peerPort, int tlsPort, int dnsPort) throws Exception {
        CertificateAuthority.Validity validity = CertificateAuthority.Validity.of(Duration.ofDays(1));
        CertificateDirectory authority = CertificateDirectory.open(directory, "ca", validity);
        var keys = authority.issue("training", "member", CertificateAuthority.Use.PEER, List.of("127.0.0.1"), validity);
        List<String> flags = new ArrayList<>(voterFlags(
                directory, url(clientPort) + ",https://127.0.0.1:" + tlsPort, "https://127.0.0.1:" + peerPort));
        for (String prefix : List.of("--", "--peer-")) {
            flags.add(prefix + "cert-file=" + keys.certificate());
            flags.add(prefix + "key-file=" + keys.key());
            flags.add(prefix + "trusted-ca-file=" + authority.caFile());
        }
        var files = new TlsSettings.Files(null, keys, authority.caFile(), null);
        runUntilReady(flags, clientPort, dnsPort);
        encrypt(files, tlsPort);
        encrypt(files, peerPort);
    }

    private static void client(List<String> voterFlags, Path directory, int voterPort, int port, int dnsPort)
            throws Exception {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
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
        List<String> flags = List.of(
                "--join=127.0.0.1:" + voterPort,
                "--listen-client-urls=" + url(port),
                "--data-dir=" + directory.resolve("client"));
        try {
            runUntilReady(flags, port, dnsPort);
        } finally {
            store.destroyForcibly();
        }
    }

    /** Runs an agent with these flags until it is ready, and uses it. */
    private static void runUntilReady(List<String> roleFlags, int port, int dnsPort) throws Exception {
        List<String> flags = new ArrayList<>(roleFlags);
        flags.add("--dns-listen=127.0.0.1:" + dnsPort);
        PrintStream discard = new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8);
        startDaemon("training", () -> new Main(Map.of(), discard, discard, Main::runAgent).run(flags));
        long deadline = System.nanoTime() + READY_TIMEOUT_NANOS;
        while (!succeeds(port, "GET /readyz", "")) {
            require(System.nanoTime() - deadline < 0, "the start");
            Thread.sleep(POLL_INTERVAL_MS);
        }
        watch(port);
        require(canDiscover(port), "discovery");
        resolve(dnsPort);
    }

    private static void require(boolean succeeded, String step) throws IOException {
        if (!succeeded) {
            throw new IOException(step + " has not succeeded");
        }
    }

    private static boolean canDiscover(int port) {
        boolean succeeded = true;
        for (int i = 0; i < SERVICES; i++) {
            String service = "{\"Name\":\"s\",\"ID\":\"" + i + "\",\"Address\":\"127.0.0.1\",\"Port\":" + port
                    + ",\"Check\":{\"TTL\":\"1m\",\"Status\":\"passing\"}}";
            succeeded &= succeeds(port, "PUT /v1/agent/service/register", service);
        }
        return succeeded
                && succeeds(port, "PUT /v1/agent/check/fail/service:0", "")
                && succeeds(port, "PUT /v1/agent/service/deregister/0", "")
                && succeeds(port, "GET /v1/health/service/s?passing", "")
                && succeeds(port, "GET /v1/catalog/services", "")
                && succeeds(port, "GET /v1/services/s", "");
    }

    /** Sends a DNS query for the addresses of the service. */
    private static void resolve(int port) throws IOException {
        byte[] query = "\0\1\0\0\0\1\0\0\0\0\0\0\1s\7service\10rollcall\0\0\1\0\1".getBytes(StandardCharsets.US_ASCII);
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.setSoTimeout(READ_TIMEOUT_MS);
            DatagramPacket packet = new DatagramPacket(query, query.length, InetAddress.getLoopbackAddress(), port);
            socket.send(packet);
            socket.receive(packet);
        }
    }

    /** Watches a key and puts it, which loads the classes for the first gRPC client. */
    private static void watch(int port) throws Exception {
        try (GrpcClient client = new GrpcClient(1)) {
            GrpcChannel channel =
                    client.connect(new StoreEndpoint("127.0.0.1", port)).get(READ_TIMEOUT_MS, TimeUnit.MILLISECONDS);
            WatchAndPut calls = new WatchAndPut(channel);
            channel.eventLoop().execute(calls);
            require(calls.responses.await(2L * READ_TIMEOUT_MS, TimeUnit.MILLISECONDS), "the watch");
        }
    }

    private static void serveLoad(int port) throws Exception {
        CountDownLatch finished = new CountDownLatch(LOAD_CLIENTS);
        try (GrpcClient client = new GrpcClient(1)) {
            for (int i = 0; i < LOAD_CLIENTS; i++) {
                GrpcChannel channel = client.connect(new StoreEndpoint("127.0.0.1", port))
                        .get(READ_TIMEOUT_MS, TimeUnit.MILLISECONDS);
                channel.eventLoop().execute(new Load(channel, finished));
            }
            // On a slow disk, a part of the load has to suffice.
            var unused = finished.await(LOAD_TIMEOUT_S, TimeUnit.SECONDS);
        }
    }

    /** Sends puts, ranges and transactions, one after the other. */
    private static final class Load implements Runnable, ResponseListener {
        private static final int REQUESTS = 2_000;

        private final GrpcChannel channel;
        private final CountDownLatch finished;
        private int sent;

        Load(GrpcChannel channel, CountDownLatch finished) {
            this.channel = channel;
            this.finished = finished;
        }

        @Override
        public void run() {
            ByteString key =
                    ByteString.copyFromUtf8("k" + ThreadLocalRandom.current().nextInt(REQUESTS));
            RequestOp put = TxnParts.put(key, ByteString.copyFrom(new byte[256]), 0);
            RequestOp get = TxnParts.get(RangeRequest.newBuilder().setKey(key));
            switch (sent++ % 4) {
                case 0 -> send(EtcdMethod.RANGE, get.getRequestRange());
                case 1 ->
                    send(
                            EtcdMethod.TXN,
                            TxnRequest.newBuilder()
                                    .addCompare(TxnParts.modifiedAt(key, 0))
                                    .addSuccess(put)
                                    .addFailure(get)
                                    .build());
                default -> send(EtcdMethod.PUT, put.getRequestPut());
            }
        }

        private void send(EtcdMethod method, Message request) {
            channel.unary(method.path(), request.toByteArray(), this);
        }

        @Override
        public void onMessage(ByteBuf message) {}

        @Override
        public void onClose(@Nullable String error) {
            if (error == null && sent < REQUESTS) {
                run();
            } else {
                finished.countDown();
            }
        }
    }

    /** Creates a watch, and then puts its key. The requests are encoded by hand to keep their builders out of the archive. */
    private static final class WatchAndPut implements Runnable, ResponseListener {
        /** The creation of the watch, the response to the put, and the event. */
        private static final int RESPONSES = 3;

        private final CountDownLatch responses = new CountDownLatch(RESPONSES);
        private final GrpcChannel channel;

        WatchAndPut(GrpcChannel channel) {
            this.channel = channel;
        }

        @Override
        public void run() {
            // WatchRequest{create_request{key: "k"}}
            channel.open(EtcdMethod.WATCH.path(), this).send(new byte[] {0x0a, 3, 0x0a, 1, 'k'});
        }

        @Override
        public void onMessage(ByteBuf message) {
            if (responses.getCount() == RESPONSES) {
                // PutRequest{key: "k", value: "v"}
                channel.unary(EtcdMethod.PUT.path(), new byte[] {0x0a, 1, 'k', 0x12, 1, 'v'}, this);
            }
            responses.countDown();
        }

        @Override
        public void onClose(@Nullable String error) {}
    }

    /** Makes a TLS handshake with a port. Members connect to each other in the same way. */
    private static void encrypt(TlsSettings.Files files, int port) throws Exception {
        TlsCredentials credentials = TlsCredentials.of(
                "training", new TlsSettings(files, TlsSettings.Verification.OF_SERVERS, TlsSettings.Protocols.DEFAULT));
        NetClient client =
                Vertx.vertx().createNetClient(new NetClientOptions().setSslEngineOptions(new FullHandshakes()));
        try {
            client.connect(new ConnectOptions()
                            .setHost("127.0.0.1")
                            .setPort(port)
                            .setSsl(true)
                            .setSslOptions(credentials.clientOptions()))
                    .await(READY_TIMEOUT_NANOS, TimeUnit.NANOSECONDS);
        } finally {
            // Vert.x closes a client without a reference at the next garbage collection.
            Reference.reachabilityFence(client);
        }
    }

    /** Whether an HTTP request succeeds. Uses a socket to keep an HTTP client's classes out of the archive. */
    private static boolean succeeds(int port, String methodAndPath, String body) {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(READ_TIMEOUT_MS);
            String request = methodAndPath + " HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\nContent-Length: "
                    + body.length() + "\r\n\r\n" + body;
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

package dev.rollcall.agent.testing.bench.compare;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import dev.rollcall.agent.cli.CommandException;
import dev.rollcall.agent.testing.bench.load.Calls;
import dev.rollcall.agent.testing.bench.load.ConnectionPool;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.channel.GrpcChannel;
import dev.rollcall.agent.transport.channel.GrpcClient;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.StatusRequest;
import dev.rollcall.storage.api.StatusResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A cluster of one product on the loopback address. Its data is deleted when it is closed; its logs stay. */
final class Cluster implements AutoCloseable {
    private static final Poll READY = new Poll(300, 5);
    private static final RangeRequest LINEARIZABLE_READ =
            RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("ready")).build();

    private final Product product;
    private final GrpcClient client;
    private final Path directory;
    private final List<ServerProcess> members = new ArrayList<>();
    private final List<StoreEndpoint> endpoints = new ArrayList<>();

    /**
     * Creates a cluster, which is not started yet.
     *
     * @param parent a new directory is created there
     * @param credentials of the client; null unless clients and members use TLS
     */
    Cluster(Product product, int nodes, Path parent, @Nullable TlsCredentials credentials) {
        boolean tls = credentials != null;
        this.product = product;
        this.client = new GrpcClient(1, credentials);
        this.directory = Directories.create(parent, product.name() + "-");
        List<Integer> clientPorts = Ports.free(nodes);
        List<Integer> peerPorts = Ports.free(nodes);
        String initialCluster = IntStream.range(0, nodes)
                .mapToObj(i -> name(i) + "=" + url(peerPorts.get(i), tls))
                .collect(Collectors.joining(","));
        for (int i = 0; i < nodes; i++) {
            endpoints.add(new StoreEndpoint("127.0.0.1", clientPorts.get(i), tls));
            String clientUrl = url(clientPorts.get(i), tls);
            Path data = directory.resolve(name(i));
            List<String> command =
                    product.command(name(i), data, clientUrl, url(peerPorts.get(i), tls), initialCluster);
            members.add(new ServerProcess(command, directory.resolve(name(i) + ".log")));
        }
    }

    /** Creates voters of Rollcall without TLS. */
    Cluster(Path launcher, int nodes, Path parent) {
        this(Product.rollcall(launcher), nodes, parent, null);
    }

    private static String url(int port, boolean tls) {
        return tls ? "https://127.0.0.1:" + port : Ports.url(port);
    }

    private static String name(int member) {
        return "n" + member;
    }

    /** Starts the members that do not run, and waits until each member serves linearizable reads. */
    void start() throws InterruptedException {
        members.stream().filter(member -> !member.isAlive()).forEach(ServerProcess::start);
        for (int i = 0; i < size(); i++) {
            awaitReady(i);
        }
    }

    /** Waits until a member serves linearizable reads. */
    void awaitReady(int member) throws InterruptedException {
        ServerProcess process = members.get(member);
        READY.until(() -> isReady(member), () -> product + " is not ready:\n" + process.tail());
    }

    private boolean isReady(int member) throws InterruptedException {
        members.get(member).requireAlive();
        try {
            call(member, EtcdMethod.RANGE, LINEARIZABLE_READ, RangeResponse.parser());
            return true;
        } catch (CommandException notReady) {
            return false;
        }
    }

    /** Throws if a member has ended. */
    void requireAlive() {
        members.forEach(ServerProcess::requireAlive);
    }

    /** The members that have ended, each with its exit code; empty if all run. */
    String endedMembers() {
        return IntStream.range(0, size())
                .filter(i -> members.get(i).exit() != null)
                .mapToObj(i -> "member " + name(i) + " " + members.get(i).exit())
                .collect(Collectors.joining(", "));
    }

    Product product() {
        return product;
    }

    int size() {
        return members.size();
    }

    ServerProcess member(int i) {
        return members.get(i);
    }

    Path directory() {
        return directory;
    }

    List<StoreEndpoint> endpoints() {
        return endpoints;
    }

    /** Opens a connection to a member. */
    GrpcChannel connect(int member) {
        try {
            return ConnectionPool.connect(client, endpoints.get(member)).join();
        } catch (CompletionException e) {
            throw new CommandException(product.name() + " does not respond at " + endpoints.get(member));
        }
    }

    /** Opens connections that are spread over all members. */
    ConnectionPool pool(int connections) {
        return new ConnectionPool(client, endpoints, connections, this::cpuUs);
    }

    /** Waits for a leader and returns its position. */
    int leader() throws InterruptedException {
        AtomicInteger asked = new AtomicInteger(-1);
        READY.until(() -> isLeader(status(asked.incrementAndGet() % size())), () -> product.name() + " has no leader");
        return asked.get() % size();
    }

    private static boolean isLeader(StatusResponse status) {
        return status.getLeader() == status.getHeader().getMemberId();
    }

    StatusResponse status(int member) throws InterruptedException {
        return call(member, EtcdMethod.STATUS, StatusRequest.getDefaultInstance(), StatusResponse.parser());
    }

    private <T extends Message> T call(int member, EtcdMethod method, Message request, Parser<T> parser)
            throws InterruptedException {
        GrpcChannel channel = connect(member);
        try {
            return Calls.await(Calls.start(channel, method, request, parser));
        } finally {
            channel.close();
        }
    }

    /** Processor time of all members, in microseconds. */
    double cpuUs() {
        return members.stream().collect(Collectors.summingDouble(member -> ProcFiles.cpuUs(member.pid())));
    }

    /** Mean resident memory of the members, in MB. */
    double residentMb() {
        return members.stream().collect(Collectors.averagingDouble(member -> ProcFiles.residentMb(member.pid())));
    }

    @Override
    public void close() {
        members.forEach(ServerProcess::close);
        client.close();
        for (int i = 0; i < size(); i++) {
            Directories.delete(directory.resolve(name(i)));
        }
    }
}

package dev.rollcall.agent.testing.it;

import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import dev.rollcall.agent.storeclient.ClientOptions;
import dev.rollcall.agent.storeclient.Upstream;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.Member;
import dev.rollcall.storage.api.MemberAddRequest;
import dev.rollcall.storage.api.MemberAddResponse;
import dev.rollcall.storage.api.MemberListRequest;
import dev.rollcall.storage.api.MemberListResponse;
import dev.rollcall.storage.api.MemberPromoteRequest;
import dev.rollcall.storage.api.MemberPromoteResponse;
import dev.rollcall.storage.api.MemberRemoveRequest;
import dev.rollcall.storage.api.MemberRemoveResponse;
import dev.rollcall.storage.api.MemberUpdateRequest;
import dev.rollcall.storage.api.MemberUpdateResponse;
import dev.rollcall.storage.api.StatusRequest;
import dev.rollcall.storage.api.StatusResponse;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/** A cluster of voter processes to which members can be added. Starts with three members. */
public final class LiveCluster implements AutoCloseable {
    private static final long CALL_S = 20;
    private static final String INSTALLED = "snapshot installed: state replaced at entry";

    /** A member with its ports, which stay the same when its process or data is replaced. */
    public final class Node {
        public final String name;
        public String client;
        public String peer;
        public final Path data;
        /** As in {@link AgentProcess#under}; applies from the next start. */
        public List<String> program = List.of();

        public Map<String, String> variables = Map.of();
        /** Additional flags of this member. */
        public List<String> flags = List.of();
        /** JVM options of this member. */
        public List<String> jvm = List.of();

        public AgentProcess process;

        private Node(String name) {
            List<Integer> ports = TestCluster.ports(2);
            this.name = name;
            this.client = "http://127.0.0.1:" + ports.get(0);
            this.peer = "http://127.0.0.1:" + ports.get(1);
            this.data = directory.resolve(name);
            this.process = new AgentProcess(name, directory, List.of());
        }

        public void start(String state, Collection<Node> initial) {
            List<String> named =
                    initial.stream().map(node -> node.name + "=" + node.peer).toList();
            start(List.of(
                    "--initial-cluster=" + String.join(",", named),
                    "--initial-cluster-state=" + state,
                    "--initial-cluster-token=live"));
        }

        /** Starts an agent that becomes a voter when the cluster needs one. */
        public void startAuto(Collection<Node> known) {
            start(List.of(
                    "--role=auto",
                    "--join="
                            + known.stream()
                                    .map(node -> node.client)
                                    .reduce((a, b) -> a + "," + b)
                                    .orElseThrow()));
        }

        private void start(List<String> ofCluster) {
            List<String> arguments = new ArrayList<>(List.of(
                    "--name=" + name,
                    "--data-dir=" + data,
                    "--listen-client-urls=" + client,
                    "--advertise-client-urls=" + client,
                    "--listen-peer-urls=" + peer,
                    "--initial-advertise-peer-urls=" + peer));
            arguments.addAll(ofCluster);
            arguments.addAll(LiveCluster.this.flags);
            arguments.addAll(flags);
            process = new AgentProcess(name, directory, arguments)
                    .withJvm(jvm.toArray(String[]::new))
                    .under(program, variables);
            process.start();
        }

        /** Changes the peer URL from the next start. */
        public void move() {
            peer = "http://127.0.0.1:" + TestCluster.ports(1).get(0);
        }

        public void awaitLog(String text) {
            await("logs '" + text + "'", () -> process.log().contains(text));
        }

        /** A failure shows the log as of the end of the wait. */
        private void await(String what, Callable<Boolean> condition) {
            try {
                Await.until(name + " " + what, condition);
            } catch (RuntimeException timeout) {
                throw new AssertionError("expected that " + name + " " + what + "; its log: " + process.log(), timeout);
            }
        }

        /** Waits until the member has installed a snapshot. */
        public void awaitInstalled() {
            awaitLog(INSTALLED);
        }

        /** Whether the member has ever installed a snapshot. */
        public boolean hasInstalledSnapshot() {
            return process.log().contains(INSTALLED);
        }

        /** Index of the first log entry, read from the file of the running process. */
        public long firstIndex() throws SQLException {
            try (var connection = DriverManager.getConnection("jdbc:sqlite:" + data.resolve("log.db"));
                    var statement = connection.createStatement();
                    var row = statement.executeQuery("SELECT coalesce(min(first), 0) FROM log")) {
                return row.getLong(1);
            }
        }

        public void wipe() {
            try (Stream<Path> files = Files.walk(data)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public String toString() {
            return name;
        }
    }

    private final Path directory;
    private final List<String> flags;
    private final Vertx vertx = Vertx.vertx();
    private final Map<String, Node> nodes = new TreeMap<>();
    private final Map<String, Upstream> clients = new TreeMap<>();

    public LiveCluster(Path directory) {
        this(directory, List.of());
    }

    /**
     * Creates a cluster without members.
     *
     * @param flags flags of every member
     */
    public LiveCluster(Path directory, List<String> flags) {
        this.directory = directory;
        this.flags = List.copyOf(flags);
    }

    /** Starts three members and waits until all serve requests. */
    public LiveCluster start() {
        return start("n1", "n2", "n3");
    }

    /** Starts a cluster of these members and waits until all serve requests. */
    public LiveCluster start(String... names) {
        List<Node> first = Stream.of(names).map(this::node).toList();
        first.forEach(node -> node.start("new", first));
        first.forEach(this::awaitServing);
        for (Node node : first) {
            Await.until(
                    node + " lists all members by name",
                    () -> list(node, false).stream()
                            .noneMatch(member -> member.getName().isEmpty()));
        }
        return this;
    }

    /** The node with this name; created if it does not exist. */
    public Node node(String name) {
        return nodes.computeIfAbsent(name, Node::new);
    }

    public void awaitServing(Node node) {
        node.await(
                "is in the member list and has a leader",
                () -> list(node, true).stream()
                                .anyMatch(member -> member.getName().equals(node.name))
                        && status(node).getLeader() != 0);
    }

    public <T extends Message> T call(Node at, EtcdMethod method, Message request, Parser<T> parser) {
        Upstream client = clients.computeIfAbsent(
                at.name,
                name -> new Upstream(
                        vertx, StoreEndpoint.parseList(at.client), ClientOptions.DEFAULT, new Random(TestBuild.SEED)));
        try {
            byte[] response = client.unary(
                            method,
                            request.toByteArray(),
                            new CallContext(
                                    new Caller(Caller.Kind.CLIENT, "test", null, null),
                                    false,
                                    TimeUnit.SECONDS.toMillis(CALL_S)))
                    .toCompletionStage()
                    .toCompletableFuture()
                    .get(CALL_S, TimeUnit.SECONDS);
            return parser.parseFrom(response);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof EtcdException failure ? failure : new IllegalStateException(e);
        } catch (InterruptedException | TimeoutException | IOException e) {
            throw new IllegalStateException(e);
        }
    }

    public StatusResponse status(Node at) {
        return call(at, EtcdMethod.STATUS, StatusRequest.getDefaultInstance(), StatusResponse.parser());
    }

    public List<Member> list(Node at, boolean linearizable) {
        MemberListRequest request =
                MemberListRequest.newBuilder().setLinearizable(linearizable).build();
        return call(at, EtcdMethod.MEMBER_LIST, request, MemberListResponse.parser())
                .getMembersList();
    }

    /** The current ID of a node in the cluster. */
    public long id(Node of, Node at) {
        return list(at, true).stream()
                .filter(member -> member.getPeerURLsList().equals(List.of(of.peer)))
                .findFirst()
                .orElseThrow()
                .getID();
    }

    /** Waits for a leader and returns it, as seen by {@code at}. */
    public Node leader(Node at) {
        Node[] found = new Node[1];
        Await.until("there is a leader", () -> {
            long leader = status(at).getLeader();
            found[0] = list(at, false).stream()
                    .filter(member ->
                            member.getID() == leader && !member.getName().isEmpty())
                    .map(member -> node(member.getName()))
                    .findFirst()
                    .orElseThrow();
            return true;
        });
        return found[0];
    }

    public MemberAddResponse add(Node joining, boolean learner, Node at) {
        MemberAddRequest request = MemberAddRequest.newBuilder()
                .addPeerURLs(joining.peer)
                .setIsLearner(learner)
                .build();
        return retried(() -> call(at, EtcdMethod.MEMBER_ADD, request, MemberAddResponse.parser()));
    }

    public void promote(long id, Node at) {
        MemberPromoteRequest request =
                MemberPromoteRequest.newBuilder().setID(id).build();
        retried(() -> call(at, EtcdMethod.MEMBER_PROMOTE, request, MemberPromoteResponse.parser()));
    }

    public void remove(long id, Node at) {
        MemberRemoveRequest request = MemberRemoveRequest.newBuilder().setID(id).build();
        retried(() -> call(at, EtcdMethod.MEMBER_REMOVE, request, MemberRemoveResponse.parser()));
    }

    public void update(long id, String peerUrl, Node at) {
        MemberUpdateRequest request =
                MemberUpdateRequest.newBuilder().setID(id).addPeerURLs(peerUrl).build();
        call(at, EtcdMethod.MEMBER_UPDATE, request, MemberUpdateResponse.parser());
    }

    private interface Change<T> {
        T make();
    }

    /** Retries a membership change that is rejected because the cluster is not healthy enough. */
    private static <T> T retried(Change<T> change) {
        List<T> done = new ArrayList<>();
        Await.until("the cluster is healthy enough for a membership change", () -> {
            try {
                done.add(change.make());
                return true;
            } catch (EtcdException e) {
                if (e.text().equals(EtcdError.UNHEALTHY.text())
                        || e.text().equals(EtcdError.LEARNER_NOT_READY.text())
                        || e.text().equals(EtcdError.NOT_ENOUGH_STARTED.text())) {
                    return false;
                }
                throw new AssertionError(e.text(), e);
            }
        });
        return done.get(0);
    }

    @Override
    public void close() {
        nodes.values().forEach(node -> node.process.close());
        Await.value(vertx.close());
    }
}

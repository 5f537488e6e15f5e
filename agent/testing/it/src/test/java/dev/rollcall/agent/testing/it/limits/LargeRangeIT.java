package dev.rollcall.agent.testing.it.limits;

import static dev.rollcall.agent.testing.it.Store.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.rollcall.agent.storeclient.ClientOptions;
import dev.rollcall.agent.storeclient.EndpointClient;
import dev.rollcall.agent.testing.it.InstalledCopy;
import dev.rollcall.agent.testing.it.LimitedAgent;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.RealEtcd;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.PartsReceiver;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.agent.transport.call.ResponseParts;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.storage.api.CompactionRequest;
import dev.rollcall.storage.api.DefragmentRequest;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.RangeStreamResponse;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.GetOption.SortOrder;
import io.etcd.jetcd.options.GetOption.SortTarget;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.MethodDescriptor;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.IntUnaryOperator;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Responses that are larger than the heaps of a voter with 256 MiB and of a client agent with 96 MiB. */
@LongTest
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings("NullAway.Init")
class LargeRangeIT {
    private static final int KEYS = 100;
    private static final int VALUE_BYTES = 1_000_000;
    private static final String HELD = "rollcall_large_response_bytes";

    private final Vertx vertx = Vertx.vertx();
    private final Context loop = vertx.getOrCreateContext();
    private final List<AutoCloseable> resources = new ArrayList<>();
    private LimitedAgent voter;
    private LimitedAgent sidecar;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        InstalledCopy copy = new InstalledCopy(directory);
        List<Integer> ports = TestCluster.ports(3);
        voter = new LimitedAgent(
                copy,
                256,
                ports.get(0),
                directory.resolve("voter.log"),
                RealEtcd.flags(directory, ports).stream()
                        .filter(flag -> !flag.startsWith("--log-level"))
                        .toArray(String[]::new));
        resources.add(voter);
        sidecar = new LimitedAgent(
                copy,
                96,
                ports.get(2),
                directory.resolve("sidecar.log"),
                "--join=127.0.0.1:" + ports.get(0),
                "--listen-client-urls=http://127.0.0.1:" + ports.get(2));
        resources.add(sidecar);
        voter.awaitReady();
        fill("big/");
        voter.restart(); // the sizes of values come from the file
        sidecar.awaitReady();
    }

    @AfterEach
    void nothingIsLeft() {
        voter.assertHealthy();
        sidecar.assertHealthy();
        voter.monitor.awaitZero(HELD);
    }

    @AfterAll
    void stop() throws Exception {
        vertx.close().await();
        for (int i = resources.size() - 1; i >= 0; i--) {
            resources.get(i).close();
        }
    }

    private String url(boolean forwarded) {
        return "http://127.0.0.1:" + (forwarded ? sidecar : voter).monitor.port();
    }

    private Client client(boolean forwarded) {
        Client client = Client.builder()
                .endpoints(url(forwarded))
                .maxInboundMessageSize(Integer.MAX_VALUE)
                .retryMaxAttempts(0)
                .interceptor(new LongDeadline())
                .build();
        resources.add(client);
        return client;
    }

    /** A client agent ends a call without a deadline after 7 s, and a sort by value can take longer on a busy host. */
    private static final class LongDeadline implements ClientInterceptor {
        @Override
        public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
            return next.newCall(method, options.withDeadlineAfter(3, TimeUnit.MINUTES));
        }
    }

    private static ByteSequence text(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }

    /** Values differ in their last byte, in the opposite order of their keys. */
    private static byte[] value(int index) {
        byte[] value = new byte[VALUE_BYTES];
        Arrays.fill(value, (byte) 'v');
        value[VALUE_BYTES - 1] = (byte) (KEYS - index);
        return value;
    }

    /** Returns the revision of the first key. */
    private long fill(String prefix) {
        KV kv = client(false).getKVClient();
        long revision = 0;
        for (int i = 0; i < KEYS; i++) {
            revision = kv.put(text(prefix + "%03d".formatted(i)), ByteSequence.from(value(i)))
                    .join()
                    .getHeader()
                    .getRevision();
        }
        return revision - KEYS + 1;
    }

    private static GetOption.Builder prefix() {
        return GetOption.builder().isPrefix(true);
    }

    private static void assertKeys(int count, IntUnaryOperator index, List<KeyValue> found) {
        assertEquals(count, found.size());
        for (int i = 0; i < count; i++) {
            assertTrue(found.get(i).getKey().toString().endsWith("/%03d".formatted(index.applyAsInt(i))));
            assertArrayEquals(
                    value(index.applyAsInt(i)), found.get(i).getValue().getBytes());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void rangesOfAllKindsAreAnswered(boolean forwarded) {
        KV kv = client(forwarded).getKVClient();
        ByteSequence big = text("big/");
        assertKeys(KEYS, i -> i, kv.get(big, prefix().build()).join().getKvs());
        GetOption byValue = prefix().withSortField(SortTarget.VALUE)
                .withSortOrder(SortOrder.ASCEND)
                .withLimit(30)
                .build();
        assertKeys(30, i -> KEYS - 1 - i, kv.get(big, byValue).join().getKvs());
        long half = kv.get(text("big/050")).join().getKvs().get(0).getModRevision();
        assertKeys(
                50,
                i -> 50 + i,
                kv.get(big, prefix().withMinModRevision(half).build()).join().getKvs());
        var txn = kv.txn()
                .Then(
                        Op.get(big, prefix().withLimit(40).build()),
                        Op.get(
                                big,
                                prefix().withSortField(SortTarget.MOD)
                                        .withSortOrder(SortOrder.DESCEND)
                                        .withLimit(20)
                                        .build()))
                .commit()
                .join()
                .getGetResponses();
        assertKeys(40, i -> i, txn.get(0).getKvs());
        assertTrue(txn.get(0).isMore());
        assertEquals(KEYS, txn.get(0).getCount());
        assertKeys(20, i -> KEYS - 1 - i, txn.get(1).getKvs());
    }

    @Test
    void writesReturnAllThatTheyReadOrDelete() {
        KV kv = client(true).getKVClient();
        fill("gone/");
        var txn = kv.txn()
                .Then(
                        Op.get(text("gone/"), prefix().build()),
                        Op.put(text("gone/100"), ByteSequence.from(value(100)), PutOption.DEFAULT))
                .commit()
                .join();
        assertKeys(KEYS, i -> i, txn.getGetResponses().get(0).getKvs());

        var deleted = kv.delete(
                        text("gone/"),
                        DeleteOption.builder().isPrefix(true).withPrevKV(true).build())
                .join();

        assertEquals(KEYS + 1, deleted.getDeleted());
        assertKeys(KEYS + 1, i -> i, deleted.getPrevKvs());
    }

    @Test
    void manySmallKeysAreAnswered() {
        KV kv = client(true).getKVClient();
        int keys = 100_000;
        for (int first = 0; first < keys; first += 125) {
            Op[] puts = IntStream.range(first, first + 125)
                    .mapToObj(i -> Op.put(
                            text("small/%06d".formatted(i)), text("v".repeat(200) + (999_999 - i)), PutOption.DEFAULT))
                    .toArray(Op[]::new);
            kv.txn().Then(puts).commit().join();
        }
        assertEquals(
                keys,
                kv.get(text("small/"), prefix().withKeysOnly(true).build())
                        .join()
                        .getKvs()
                        .size());
        List<KeyValue> sorted = kv.get(
                        text("small/"), prefix().withSortField(SortTarget.VALUE).build())
                .join()
                .getKvs();
        assertEquals(keys, sorted.size());
        for (int i = 0; i < keys; i++) {
            assertEquals(
                    "small/%06d".formatted(keys - 1 - i), sorted.get(i).getKey().toString());
        }
    }

    @Test
    void aWatchCatchesUpWithPreviousValues() {
        fill("watched/");
        long from = fill("watched/");
        AtomicInteger complete = new AtomicInteger();
        WatchOption options = WatchOption.builder()
                .isPrefix(true)
                .withRevision(from)
                .withPrevKV(true)
                .build();
        var watcher = client(true)
                .getWatchClient()
                .watch(
                        text("watched/"),
                        options,
                        response -> response.getEvents().stream()
                                .filter(event -> event.getPrevKV().getValue().size() == VALUE_BYTES)
                                .forEach(event -> complete.incrementAndGet()));
        Await.until("all events have arrived", () -> complete.get() == KEYS);
        watcher.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theGatewayTranslatesAsItIsRead(boolean forwarded) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create(url(forwarded) + "/v3/kv/range"))
                .POST(HttpRequest.BodyPublishers.ofString("{\"key\": \"YmlnLw==\", \"range_end\": \"YmlnMA==\"}"))
                .build();
        HttpClient http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        int found = 0;
        try (JsonParser json = new JsonFactory()
                .createParser(http.send(request, HttpResponse.BodyHandlers.ofInputStream())
                        .body())) {
            for (JsonToken token = json.nextToken(); token != null; token = json.nextToken()) {
                if (token == JsonToken.VALUE_STRING && json.currentName().equals("value")) {
                    assertArrayEquals(value(found++), json.getBinaryValue());
                }
            }
        }
        assertEquals(KEYS, found);
        try (InputStream abandoned =
                http.send(request, HttpResponse.BodyHandlers.ofInputStream()).body()) {
            assertEquals('{', abandoned.read());
        }
    }

    private <T> CompletableFuture<T> onLoop(Supplier<Future<T>> task) {
        CompletableFuture<T> done = new CompletableFuture<>();
        loop.runOnContext(v -> task.get().onComplete(done::complete, done::completeExceptionally));
        return done.orTimeout(3, TimeUnit.MINUTES);
    }

    private EndpointClient connect(boolean forwarded) {
        return new EndpointClient(vertx, StoreEndpoint.parse(url(forwarded)), ClientOptions.DEFAULT);
    }

    private static RangeRequest.Builder range(String prefix) {
        return RangeRequest.newBuilder().setKey(bytes(prefix + "/")).setRangeEnd(bytes(prefix + "0"));
    }

    /** Begins a read, of which the test decides how fast it goes on. */
    private Future<ResponseParts> begin(EndpointClient client, RangeRequest.Builder request) {
        PartsReceiver receiver = new PartsReceiver();
        return client.unary(
                        EtcdMethod.RANGE,
                        request.build().toByteArray(),
                        CallContext.internal(false, 180_000).withReceiver(receiver))
                .map(empty -> Objects.requireNonNull(receiver.parts()));
    }

    private CompletableFuture<Boolean> drain(ResponseParts parts, Consumer<byte[]> out) {
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        loop.runOnContext(v -> drain(parts, parts.size(), out, done));
        return done.orTimeout(3, TimeUnit.MINUTES);
    }

    private static void drain(ResponseParts parts, int left, Consumer<byte[]> out, CompletableFuture<Boolean> done) {
        if (left == 0) {
            done.complete(true);
            return;
        }
        parts.next()
                .onComplete(
                        part -> {
                            out.accept(part);
                            drain(parts, left - part.length, out, done);
                        },
                        done::completeExceptionally);
    }

    private void call(EndpointClient client, EtcdMethod method, Message request) {
        onLoop(() -> client.unary(method, request.toByteArray(), CallContext.internal(false, 60_000)))
                .join();
    }

    @Test
    void aSlowClientKeepsItsRevisionThroughCompactionAndDefragmentation() throws Exception {
        fill("slow/");
        EndpointClient client = connect(true);
        ResponseParts parts = onLoop(() -> begin(client, range("slow"))).join();
        KV kv = client(false).getKVClient();
        long revision = kv.delete(
                        text("slow/"), DeleteOption.builder().isPrefix(true).build())
                .join()
                .getHeader()
                .getRevision();
        kv.compact(revision).join();
        call(client, EtcdMethod.DEFRAGMENT, DefragmentRequest.getDefaultInstance());

        ByteString.Output all = ByteString.newOutput();
        drain(parts, part -> all.write(part, 0, part.length)).join();

        RangeResponse response = RangeResponse.parseFrom(all.toByteString());
        assertEquals(KEYS, response.getKvsCount());
        assertArrayEquals(value(KEYS - 1), response.getKvs(KEYS - 1).getValue().toByteArray());
        long later = kv.put(text("slow/000"), text("v")).join().getHeader().getRevision();
        call(
                client,
                EtcdMethod.COMPACT,
                CompactionRequest.newBuilder()
                        .setRevision(later)
                        .setPhysical(true)
                        .build());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void manyClientsReadAtOnce(boolean forwarded) {
        EndpointClient client = connect(forwarded);
        // A client agent of this size ends a response if more than 23 wait for their client, which may pause at any
        // time.
        List<CompletableFuture<Boolean>> reads = IntStream.range(0, forwarded ? 20 : 30)
                .mapToObj(i -> onLoop(() -> begin(client, range("big").setLimit(20)))
                        .thenCompose(parts -> drain(parts, part -> {})))
                .toList();
        reads.forEach(read -> assertTrue(read.join()));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void stalledClientsMakeWayForOthers(boolean forwarded) throws Exception {
        double refused = voter.monitor.metric("rollcall_large_responses_refused_total");
        List<ResponseParts> stalled = new ArrayList<>();
        for (int i = 0; i < 70; i++) {
            stalled.add(onLoop(() -> begin(connect(forwarded), range("big"))).join());
        }

        assertKeys(
                KEYS,
                i -> i,
                client(forwarded)
                        .getKVClient()
                        .get(text("big/"), prefix().build())
                        .join()
                        .getKvs());

        CompletionException cut = assertThrows(CompletionException.class, drain(stalled.get(0), part -> {})::join);
        assertTrue(cut.getCause() instanceof EtcdException, cut::toString);
        if (!forwarded) { // the client agent runs out of memory for them first, and closes their connections
            assertTrue(voter.monitor.metric("rollcall_large_responses_refused_total") > refused, voter::lastLines);
            Await.until(
                    "the reason is logged",
                    () -> voter.log().contains("the client has read nothing of a large response"));
        }
        loop.runOnContext(v -> stalled.forEach(ResponseParts::close));
    }

    @Test
    void aResponseCanBeRepeatedWhenItsVoterCrashesHalfway() throws Exception {
        ResponseParts parts = onLoop(() -> begin(connect(true), range("big"))).join();

        voter.restart();

        Throwable cause = assertThrows(CompletionException.class, drain(parts, part -> {})::join)
                .getCause();
        EtcdException error = assertInstanceOf(EtcdException.class, cause);
        assertEquals(GrpcStatus.UNAVAILABLE, error.code());
        assertTrue(error.text().startsWith("rollcall: connection to"), error::text);
        KV kv = client(true).getKVClient();
        Await.until(
                "the range is read again",
                () -> kv.get(text("big/"), prefix().build()).get().getKvs().size() == KEYS);
    }

    @Test
    void rangeStreamHasPartsOfFewLargeValues() {
        CompletableFuture<Integer> keys = new CompletableFuture<>();
        EndpointClient client = connect(true);
        loop.runOnContext(v -> {
            StreamCall call = client.open(EtcdMethod.RANGE_STREAM, CallContext.INTERNAL, new StreamSink() {
                private int count;

                @Override
                public void send(byte[] message) {
                    count += Requests.parse(RangeStreamResponse.parser(), message)
                            .getRangeResponse()
                            .getKvsCount();
                }

                @Override
                public void end(@Nullable EtcdException error) {
                    if (error == null) {
                        keys.complete(count);
                    } else {
                        keys.completeExceptionally(error);
                    }
                }
            });
            call.message(range("big").build().toByteArray());
            call.halfClose();
        });
        assertEquals(KEYS, keys.orTimeout(1, TimeUnit.MINUTES).join());
    }
}

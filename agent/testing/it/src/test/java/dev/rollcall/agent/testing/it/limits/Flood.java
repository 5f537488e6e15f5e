package dev.rollcall.agent.testing.it.limits;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.rollcall.agent.storeclient.ClientOptions;
import dev.rollcall.agent.storeclient.EndpointClient;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.LeaseKeepAliveRequest;
import dev.rollcall.storage.api.LeaseKeepAliveResponse;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** Sends a large number of concurrent requests over a few connections. */
final class Flood implements AutoCloseable {
    private static final int CALLS_MAX = 1_000_000;
    private static final long TIMEOUT_S = 240;
    private static final int PAGE = 500;
    private static final int PENDING = 0;
    private static final int OK = 1;
    private static final int REFUSED = 2;
    private static final int UNKNOWN = 3;

    /** Errors after which the outcome is unknown. */
    private static final Set<String> TIMEOUTS =
            Set.of("etcdserver: request timed out", "etcdserver: request timed out, possibly due to connection lost");

    private final Vertx vertx = Vertx.vertx();
    private final List<EndpointClient> clients = new ArrayList<>();

    Flood(int port, int connections) {
        ClientOptions options = new ClientOptions(60_000, 120_000, 64 << 20, CALLS_MAX, 600_000, 600_000, 600_000);
        for (int i = 0; i < connections; i++) {
            clients.add(new EndpointClient(vertx, new StoreEndpoint("127.0.0.1", port), options));
        }
    }

    static ByteString key(int id) {
        return ByteString.copyFromUtf8("flood/%07d".formatted(id));
    }

    /** The outcome of each call. */
    static final class Outcomes {
        private final AtomicIntegerArray byId;
        private final Set<String> texts = new ConcurrentSkipListSet<>();

        private Outcomes(int calls) {
            byId = new AtomicIntegerArray(calls);
        }

        private void complete(int id, @Nullable Throwable failure) {
            if (failure != null) {
                texts.add(text(failure));
            }
            byId.set(id, failure == null ? OK : isCertain(text(failure)) ? REFUSED : UNKNOWN);
        }

        private static String text(Throwable failure) {
            return failure instanceof EtcdException error ? error.text() : String.valueOf(failure);
        }

        /** The request was rejected, or not sent before the connection was lost. */
        private static boolean isCertain(String text) {
            return text.equals("etcdserver: too many requests")
                    || text.endsWith(": stream refused")
                    || text.endsWith(": connection lost");
        }

        private int count(int outcome) {
            int count = 0;
            for (int i = 0; i < byId.length(); i++) {
                count += byId.get(i) == outcome ? 1 : 0;
            }
            return count;
        }

        int ok() {
            return count(OK);
        }

        /** Messages of all errors. */
        Set<String> errors() {
            return new TreeSet<>(texts);
        }

        /** Errors that an overloaded member must not return. */
        Set<String> unexpected() {
            Set<String> rest = errors();
            rest.removeIf(Outcomes::isCertain);
            rest.removeAll(TIMEOUTS);
            return rest;
        }

        @Override
        public String toString() {
            return count(OK) + " succeeded, " + count(REFUSED) + " refused, " + count(UNKNOWN) + " unknown, "
                    + count(PENDING) + " pending: " + texts;
        }
    }

    /** Makes all calls with limited concurrency, and waits for their outcomes. */
    Outcomes calls(int count, int concurrency, EtcdMethod method, IntFunction<MessageLite> request) {
        Semaphore permits = new Semaphore(concurrency);
        Outcomes outcomes = new Outcomes(count);
        Promise<Void> all = Promise.promise();
        AtomicInteger left = new AtomicInteger(count);
        for (int i = 0; i < clients.size(); i++) {
            int first = i;
            // Outside the event loops, which complete the calls.
            new Thread(
                            () -> {
                                for (int id = first; id < count; id += clients.size()) {
                                    permits.acquireUninterruptibly();
                                    int call = id;
                                    MessageLite message = request.apply(id);
                                    clients.get(first)
                                            .unary(method, message.toByteArray(), CallContext.INTERNAL)
                                            .onComplete(done -> {
                                                outcomes.complete(call, done.cause());
                                                permits.release();
                                                if (left.decrementAndGet() == 0) {
                                                    all.complete();
                                                }
                                            });
                                }
                            },
                            "flood-" + i)
                    .start();
        }
        await(all.future());
        return outcomes;
    }

    /** Renews leases 1 to {@code count}, with one stream per connection. Returns the number of responses. */
    int renew(int count) {
        AtomicInteger renewed = new AtomicInteger();
        Promise<Void> all = Promise.promise();
        StreamSink sink = new StreamSink() {
            @Override
            public void send(byte[] message) {
                try {
                    boolean alive = LeaseKeepAliveResponse.parseFrom(message).getTTL() > 0;
                    if (alive && renewed.incrementAndGet() == count) {
                        all.complete();
                    }
                } catch (IOException e) {
                    all.tryFail(e);
                }
            }

            @Override
            public void end(@Nullable EtcdException error) {
                all.tryFail(error == null ? new IllegalStateException("the stream ended") : error);
            }
        };
        List<StreamCall> streams = new ArrayList<>();
        for (EndpointClient client : clients) {
            streams.add(await(onLoop(() -> client.open(EtcdMethod.LEASE_KEEP_ALIVE, CallContext.INTERNAL, sink))));
        }
        int batch = 5_000; // members limit the pending renewals of a stream
        for (int id = 0; id < count; id += batch * streams.size()) {
            int from = id;
            int goal = Math.min(count, id + batch * streams.size());
            await(onLoop(() -> {
                for (int lease = from; lease < goal; lease++) {
                    streams.get(lease % streams.size())
                            .message(LeaseKeepAliveRequest.newBuilder()
                                    .setID(lease + 1)
                                    .build()
                                    .toByteArray());
                }
                return goal;
            }));
            Await.until("renewals get responses: " + all.future().cause(), () -> renewed.get() >= goal);
        }
        streams.forEach(stream -> await(onLoop(() -> {
            stream.cancel();
            return true;
        })));
        return renewed.get();
    }

    private <T> Future<T> onLoop(Callable<T> work) {
        Promise<T> done = Promise.promise();
        vertx.runOnContext(v -> {
            try {
                done.complete(work.call());
            } catch (Exception e) {
                done.fail(e);
            }
        });
        return done.future();
    }

    /** Checks that every acknowledged write exists and no refused one does. */
    void assertStored(Outcomes outcomes) throws Exception {
        BitSet stored = new BitSet();
        ByteString from = key(0);
        boolean more = true;
        while (more) {
            RangeRequest request = RangeRequest.newBuilder()
                    .setKey(from)
                    .setRangeEnd(ByteString.copyFromUtf8("flood0"))
                    .setLimit(PAGE)
                    .setKeysOnly(true)
                    .build();
            RangeResponse page = RangeResponse.parseFrom(
                    await(clients.get(0).unary(EtcdMethod.RANGE, request.toByteArray(), CallContext.INTERNAL)));
            for (KeyValue kv : page.getKvsList()) {
                stored.set(Integer.parseInt(kv.getKey().toStringUtf8().substring("flood/".length())));
                from = kv.getKey().concat(ByteString.copyFrom(new byte[1]));
            }
            more = page.getMore();
        }
        String all = outcomes.toString();
        for (int id = 0; id < outcomes.byId.length(); id++) {
            int outcome = outcomes.byId.get(id);
            if (outcome == OK || outcome == REFUSED) {
                assertEquals(outcome == OK, stored.get(id), "call " + id + " of " + all);
            }
        }
    }

    private static <T> T await(Future<T> future) {
        try {
            return future.await(TIMEOUT_S, TimeUnit.SECONDS);
        } catch (TimeoutException e) {
            throw new IllegalStateException("no response within " + TIMEOUT_S + " s", e);
        }
    }

    @Override
    public void close() {
        await(vertx.close());
    }
}

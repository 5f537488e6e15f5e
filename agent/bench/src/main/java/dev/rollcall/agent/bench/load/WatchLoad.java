package dev.rollcall.agent.bench.load;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rollcall.agent.call.EtcdMethod;
import dev.rollcall.agent.channel.GrpcChannel;
import dev.rollcall.storage.api.Event;
import dev.rollcall.storage.api.PutRequest;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One writer of one key and many watchers, each on a stream of its own. An operation is an event that has reached a watcher; its
 * latency begins with the put.
 */
public final class WatchLoad implements Load {
    @Override
    public Prepared prepare(ConnectionPool connections, LoadOptions options) throws InterruptedException {
        byte[] key = new byte[options.keySizeBytes()];
        KeyedRequests.writeKey(0, key, 0, key.length);
        Watching watching = new Watching(connections, options, key);
        for (WatchCall watch : watching.watches) {
            watch.awaitCreated();
        }
        return watching;
    }

    private static final class Watching implements Prepared {
        private final ConnectionPool connections;
        private final LoadOptions options;
        private final byte[] key;
        private final List<WatchCall> watches = new ArrayList<>();
        private volatile @Nullable LoadRun events;

        Watching(ConnectionPool connections, LoadOptions options, byte[] key) {
            this.connections = connections;
            this.options = options;
            this.key = key;
            for (int i = 0; i < options.clients(); i++) {
                GrpcChannel channel = connections.channel(i);
                watches.add(new WatchCall(
                        channel, ByteString.copyFrom(key), ByteString.EMPTY, new WatchCall.Listener() {
                            @Override
                            public void onEvent(Event event) {
                                record(channel, startNanos(event), null);
                            }

                            @Override
                            public void onEnd(String reason) {
                                record(channel, 0, reason);
                            }
                        }));
            }
        }

        private void record(GrpcChannel channel, long startNanos, @Nullable String error) {
            LoadRun run = events;
            if (run != null) {
                run.recorder(channel.eventLoop()).record(startNanos, System.nanoTime(), error);
                run.complete();
            }
        }

        @Override
        public LoadResult run(ProgressListener progress) throws InterruptedException {
            int watchers = watches.size();
            LoadRun received = new LoadRun(0, options.total() * watchers, 0);
            events = received;
            LoadRun puts = new LoadRun(1, options.total(), options.ratePerSecond());
            new UnaryLoad.Client(puts, connections.channel(0), new StampedPuts(key, options.valueSizeBytes())).start();
            puts.await((done, total) -> progress.update(received.completed(), total * watchers));
            LoadResult written = puts.result();
            received.await(written.operations() * watchers, progress);
            LoadResult result = received.result();
            Map<String, Long> errors = new HashMap<>(result.errors());
            written.errors().forEach((error, count) -> errors.put("put: " + error, count));
            return new LoadResult(
                    result.operations(), errors, result.elapsedNanos(), result.latencies(), result.clientCpuNanos());
        }

        @Override
        public void close() {
            watches.forEach(WatchCall::close);
        }
    }

    /** When the put of an event started: the first 8 bytes of its value. */
    private static long startNanos(Event event) {
        return event.getKv().getValue().asReadOnlyByteBuffer().getLong();
    }

    /** Puts of one key whose values begin with their start time. */
    private static final class StampedPuts implements RequestGenerator {
        private final byte[] message;
        private final int valueOffset;

        StampedPuts(byte[] key, int valueSizeBytes) {
            byte[] value = new byte[Math.max(Long.BYTES, valueSizeBytes)];
            message = PutRequest.newBuilder()
                    .setKey(UnsafeByteOperations.unsafeWrap(key))
                    .setValue(UnsafeByteOperations.unsafeWrap(value))
                    .build()
                    .toByteArray();
            valueOffset = message.length - value.length;
        }

        @Override
        public EtcdMethod method() {
            return EtcdMethod.PUT;
        }

        @Override
        public byte[] next(long number, long startNanos) {
            ByteBuffer.wrap(message).putLong(valueOffset, startNanos);
            return message;
        }
    }
}

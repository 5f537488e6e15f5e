package dev.rollcall.agent.testing.bench.load;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.channel.GrpcChannel;
import dev.rollcall.storage.api.Event;
import dev.rollcall.storage.api.PutRequest;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * One writer of one key and many watchers, each on a stream of its own. An operation is an event that has reached a watcher; its
 * latency begins with the put.
 */
public final class WatchLoad implements Load {
    @Override
    public LoadResult run(ConnectionPool connections, LoadOptions options, ProgressListener progress)
            throws InterruptedException {
        byte[] key = new byte[options.keySizeBytes()];
        KeyedRequests.writeKey(0, key, 0, key.length);
        int watchers = options.clients();
        AtomicReference<@Nullable LoadRun> events = new AtomicReference<>();
        List<WatchCall> watches = new ArrayList<>();
        for (int i = 0; i < watchers; i++) {
            GrpcChannel channel = connections.channel(i);
            watches.add(
                    new WatchCall(channel, ByteString.copyFrom(key), ByteString.EMPTY, new Watcher(channel, events)));
        }
        for (WatchCall watch : watches) {
            watch.awaitCreated();
        }
        LoadRun received = new LoadRun(0, options.total() * watchers, 0, connections.serverCpuUs);
        events.set(received);
        LoadRun puts = new LoadRun(1, options.total(), options.ratePerSecond(), () -> 0);
        new UnaryLoad.Client(puts, connections.channel(0), new StampedPuts(key, options.valueSizeBytes())).start();
        puts.await((done, total) -> progress.update(received.completed(), total * watchers));
        LoadResult written = puts.result();
        received.await(written.operations() * watchers, progress);
        LoadResult result = received.result();
        watches.forEach(WatchCall::close);
        Map<String, Long> errors = new HashMap<>(result.errors());
        written.errors().forEach((error, count) -> errors.put("put: " + error, count));
        return new LoadResult(
                errors, result.elapsedNanos(), result.latencies(), result.clientCpuNanos(), result.serverCpuUs());
    }

    /** @param events empty until all watches are created */
    private record Watcher(GrpcChannel channel, AtomicReference<@Nullable LoadRun> events)
            implements WatchCall.Listener {
        /** The first 8 bytes of the value say when its put started. */
        @Override
        public void onEvent(Event event) {
            record(event.getKv().getValue().asReadOnlyByteBuffer().getLong(), null);
        }

        @Override
        public void onEnd(String reason) {
            record(0, reason);
        }

        private void record(long startNanos, @Nullable String error) {
            LoadRun run = events.get();
            if (run != null) {
                run.recorder(channel.eventLoop()).record(startNanos, System.nanoTime(), error);
                run.complete();
            }
        }
    }

    /** Puts of one key whose values begin with their start time. */
    private static final class StampedPuts implements RequestGenerator {
        private final byte[] message;
        private final int valueOffset;

        StampedPuts(byte[] key, int valueSizeBytes) {
            byte[] value = new byte[Math.max(Long.BYTES, valueSizeBytes)];
            message = PutRequest.newBuilder()
                    .setKey(ByteString.copyFrom(key))
                    .setValue(ByteString.copyFrom(value))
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

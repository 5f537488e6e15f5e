package dev.rollcall.agent.testing.bench.load;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.cli.CommandException;
import dev.rollcall.agent.transport.channel.GrpcChannel;
import dev.rollcall.storage.api.Event;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.PutResponse;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Many leases with one key each that expire in the same second. The TTL of each lease is the time left until then in whole seconds.
 * A watch observes the deletion of the keys, while clients put other keys at a fixed rate.
 */
public final class LeaseExpiryLoad {
    private static final String PREFIX = "bench-lease/";
    private static final ByteString KEY = ByteString.copyFromUtf8(PREFIX);
    private static final ByteString RANGE_END = ByteString.copyFromUtf8("bench-lease0");
    private static final long NANOS_PER_S = TimeUnit.SECONDS.toNanos(1);
    /** The time for granting: some seconds, and what a slow server needs at this rate. */
    private static final long GRANT_S = 10;

    private static final long GRANTS_PER_S = 2_000;

    /**
     * The result of the load.
     *
     * @param leases that expired
     * @param expiryNanos from the expiry time of the first lease until the last key was deleted
     * @param puts made in that time
     */
    public record Result(int leases, long expiryNanos, LoadResult puts) {}

    private final ConnectionPool connections;
    private final LoadOptions options;
    private final AtomicLong firstExpiryNanos = new AtomicLong(Long.MAX_VALUE);
    private volatile long lastDeletionNanos;

    /** @param options the total is the number of leases; clients and rate are those of the puts */
    public LeaseExpiryLoad(ConnectionPool connections, LoadOptions options) {
        this.connections = connections;
        this.options = options;
    }

    /** Runs the load. The progress counts granted leases first, then deleted keys. */
    public Result run(ProgressListener progress) throws InterruptedException {
        int leases = (int) options.total();
        grant(leases, progress);
        if (System.nanoTime() > firstExpiryNanos.get()) {
            throw new CommandException("leases expired before all were granted: the server is too slow for so many");
        }
        LoadRun deletions = new LoadRun(0, leases, 0, () -> 0);
        try (WatchCall watch =
                new WatchCall(connections.channel(0), KEY, RANGE_END, event -> onEvent(event, deletions))) {
            watch.awaitCreated();
            TimeUnit.NANOSECONDS.sleep(Math.max(0, firstExpiryNanos.get() - System.nanoTime()));
            LoadRun puts = new LoadRun(options.clients(), Long.MAX_VALUE, options.ratePerSecond(), () -> 0);
            KeyedRequests.puts().start(puts, connections, options);
            deletions.await(leases, progress);
            puts.stop();
            puts.await(ProgressListener.NONE);
            if (deletions.completed() < leases) {
                throw new CommandException(leases - deletions.completed() + " of " + leases
                        + " leases have not expired; none has expired for 30 s, or the watch has ended");
            }
            return new Result(leases, lastDeletionNanos - firstExpiryNanos.get(), puts.result());
        }
    }

    private void onEvent(Event event, LoadRun deletions) {
        if (event.getType() == Event.EventType.DELETE) {
            lastDeletionNanos = System.nanoTime();
            deletions.complete();
        }
    }

    private void grant(int leases, ProgressListener progress) throws InterruptedException {
        long expiryNanos = System.nanoTime() + (GRANT_S + leases / GRANTS_PER_S) * NANOS_PER_S;
        ByteString value = KeyedRequests.value(options.valueSizeBytes());
        var unused = Calls.all(leases, i -> {
            progress.update(i + 1, leases);
            return grant(connections.channel(i), i, expiryNanos, value);
        });
    }

    private CompletableFuture<PutResponse> grant(GrpcChannel channel, int number, long expiryNanos, ByteString value) {
        long now = System.nanoTime();
        long ttlS = Math.max(1, (expiryNanos - now) / NANOS_PER_S + 1);
        firstExpiryNanos.accumulateAndGet(now + ttlS * NANOS_PER_S, Math::min);
        PutRequest.Builder put = PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(String.format(Locale.ROOT, "%s%08d", PREFIX, number)))
                .setValue(value);
        return Calls.grant(channel, ttlS)
                .thenCompose(lease -> Calls.put(channel, put.setLease(lease).build()));
    }
}

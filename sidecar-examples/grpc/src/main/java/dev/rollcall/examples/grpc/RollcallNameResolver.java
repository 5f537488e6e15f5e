package dev.rollcall.examples.grpc;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.WatchOption;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.Status;
import io.grpc.StatusOr;
import io.grpc.SynchronizationContext;
import io.vertx.core.json.JsonObject;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Follows the endpoints of one service: reads all of them, then watches for changes from that revision on, and reads them
 * again after each change. An error never removes addresses; it is retried every second.
 *
 * <p>All fields are confined to the channel's synchronization context.
 */
final class RollcallNameResolver extends NameResolver {

    private static final long RETRY_MS = 1_000;

    private final Client etcd;
    private final String service;
    private final ByteSequence prefix;
    private final SynchronizationContext context;
    private final ScheduledExecutorService timer;

    private @Nullable Listener2 listener;
    private Watch.@Nullable Watcher watcher;
    private boolean hasAddresses;
    /** Number of reads. The result of a read is ignored if another one has started since. */
    private int reads;

    private boolean closed;

    RollcallNameResolver(Client etcd, String service, Args arguments) {
        this.etcd = etcd;
        this.service = service;
        this.prefix = ByteSequence.from("rollcall/endpoints/" + service + "/", StandardCharsets.UTF_8);
        this.context = arguments.getSynchronizationContext();
        this.timer = arguments.getScheduledExecutorService();
    }

    @Override
    public String getServiceAuthority() {
        return service;
    }

    @Override
    public void start(Listener2 newListener) {
        listener = newListener;
        read();
    }

    @Override
    public void shutdown() {
        closed = true;
        stopWatching();
        etcd.close();
    }

    private void read() {
        if (closed) {
            return;
        }
        stopWatching();
        int read = ++reads;
        var unused = etcd.getKVClient()
                .get(prefix, GetOption.builder().isPrefix(true).build())
                // Parsing may look up host names, which blocks.
                .thenApplyAsync(response -> new Endpoints(response, parse(response)))
                .whenComplete((endpoints, failure) -> context.execute(() -> {
                    if (read != reads) {
                        return;
                    }
                    if (failure == null) {
                        publish(endpoints);
                    } else {
                        retry(failure);
                    }
                }));
    }

    private record Endpoints(GetResponse response, List<EquivalentAddressGroup> addresses) {}

    private void publish(Endpoints endpoints) {
        if (closed || listener == null) {
            return;
        }
        hasAddresses = !endpoints.addresses.isEmpty();
        listener.onResult2(ResolutionResult.newBuilder()
                .setAddressesOrError(StatusOr.fromValue(endpoints.addresses))
                .build());
        long next = endpoints.response.getHeader().getRevision() + 1;
        WatchOption fromNext =
                WatchOption.builder().isPrefix(true).withRevision(next).build();
        Watch.Listener changes =
                Watch.listener(change -> context.execute(this::read), failure -> context.execute(() -> retry(failure)));
        watcher = etcd.getWatchClient().watch(prefix, fromNext, changes);
    }

    private void retry(Throwable failure) {
        if (closed || listener == null) {
            return;
        }
        if (!hasAddresses) {
            listener.onError(Status.UNAVAILABLE
                    .withDescription("cannot read the endpoints of " + service)
                    .withCause(failure));
        }
        stopWatching();
        var unused = timer.schedule(() -> context.execute(this::read), RETRY_MS, TimeUnit.MILLISECONDS);
    }

    private void stopWatching() {
        if (watcher != null) {
            watcher.close();
            watcher = null;
        }
    }

    private static List<EquivalentAddressGroup> parse(GetResponse response) {
        return response.getKvs().stream().map(RollcallNameResolver::address).toList();
    }

    /** Parses a value such as {@code {"Op":0,"Addr":"10.0.0.7:8080","Metadata":{..}}}. */
    private static EquivalentAddressGroup address(KeyValue endpoint) {
        JsonObject value = new JsonObject(endpoint.getValue().toString(StandardCharsets.UTF_8));
        URI address = URI.create("//" + value.getString("Addr"));
        return new EquivalentAddressGroup(new InetSocketAddress(address.getHost(), address.getPort()));
    }
}

package dev.rollcall.agent.testing.bench.load;

import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.channel.GrpcChannel;
import dev.rollcall.agent.transport.channel.ResponseListener;
import dev.rollcall.storage.api.LeaseKeepAliveRequest;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Renews many leases over one stream, each after a third of its TTL, evenly spread. It ends with its connection. */
public final class RenewedLeases implements ResponseListener {
    private static final long TICK_MS = 20;

    private final GrpcChannel channel;
    private final int ttlSeconds;

    /** The requests for each tick of a period. Confined to the event loop, as are the following fields. */
    private final List<List<byte[]>> byTick;

    private GrpcChannel.@Nullable Stream stream;
    private int leases;
    private int tick;

    public RenewedLeases(GrpcChannel channel, int ttlSeconds) {
        this.channel = channel;
        this.ttlSeconds = ttlSeconds;
        this.byTick = Stream.<List<byte[]>>generate(ArrayList::new)
                .limit(ttlSeconds * 1_000L / 3 / TICK_MS)
                .toList();
        var unused = channel.eventLoop().scheduleAtFixedRate(this::renew, TICK_MS, TICK_MS, TimeUnit.MILLISECONDS);
    }

    /** Requests a lease, and completes with its ID. */
    public CompletableFuture<Long> grant() {
        return Calls.grant(channel, ttlSeconds)
                .thenApplyAsync(
                        id -> {
                            byTick.get(leases++ % byTick.size())
                                    .add(LeaseKeepAliveRequest.newBuilder()
                                            .setID(id)
                                            .build()
                                            .toByteArray());
                            return id;
                        },
                        channel.eventLoop());
    }

    private void renew() {
        if (channel.isOpen()) {
            GrpcChannel.Stream open = stream == null ? channel.open(EtcdMethod.LEASE_KEEP_ALIVE.path(), this) : stream;
            stream = open;
            tick = (tick + 1) % byTick.size();
            byTick.get(tick).forEach(open::send);
        }
    }

    @Override
    public void onMessage(ByteBuf message) {
        // The list of leases shows which have expired.
    }

    @Override
    public void onClose(@Nullable String error) {
        stream = null;
    }
}

package dev.rollcall.agent.testing.bench.compare;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.testing.bench.load.Calls;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.channel.GrpcChannel;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/** Asks each member for one key of its own copy, 50 times a second. The longest wait shows how long a member has stood still. */
final class StallProbe implements AutoCloseable {
    private static final long PAUSE_MS = 20;
    private static final RangeRequest LOCAL_READ = RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("probe"))
            .setSerializable(true)
            .build();

    private final Cluster cluster;
    private final List<GrpcChannel> channels;
    private final AtomicLong longestNanos = new AtomicLong();
    private final long firstTerm;

    StallProbe(Cluster cluster) throws InterruptedException {
        this.cluster = cluster;
        firstTerm = term();
        channels = IntStream.range(0, cluster.size()).mapToObj(cluster::connect).toList();
        channels.forEach(this::read);
    }

    private void read(GrpcChannel channel) {
        long startNanos = System.nanoTime();
        var unused = Calls.start(channel, EtcdMethod.RANGE, LOCAL_READ, RangeResponse.parser())
                .handle((response, failure) -> {
                    longestNanos.accumulateAndGet(System.nanoTime() - startNanos, Math::max);
                    if (channel.isOpen()) {
                        var unusedTimer =
                                channel.eventLoop().schedule(() -> read(channel), PAUSE_MS, TimeUnit.MILLISECONDS);
                    }
                    return channel;
                });
    }

    double longestMs() {
        return longestNanos.get() / 1e6;
    }

    /** Terms that have begun since the start of the probe. */
    long elections() throws InterruptedException {
        return term() - firstTerm;
    }

    private long term() throws InterruptedException {
        return cluster.status(cluster.leader()).getRaftTerm();
    }

    @Override
    public void close() {
        channels.forEach(GrpcChannel::close);
    }
}

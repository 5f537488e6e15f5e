package dev.rollcall.agent.testing.bench.load;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.channel.GrpcChannel;
import dev.rollcall.storage.api.LeaseKeepAliveRequest;
import dev.rollcall.storage.api.LeaseKeepAliveResponse;
import dev.rollcall.storage.api.LeaseRevokeRequest;
import dev.rollcall.storage.api.LeaseRevokeResponse;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Lease renewals: each client renews a lease of its own over one stream. */
public final class KeepAliveLoad implements Load {
    private static final int TTL_S = 600;

    @Override
    public LoadResult run(ConnectionPool connections, LoadOptions options, ProgressListener progress)
            throws InterruptedException {
        List<Long> leases = Calls.all(options.clients(), i -> Calls.grant(connections.channel(i), TTL_S));
        LoadRun run = new LoadRun(options.clients(), options.total(), options.ratePerSecond(), connections.serverCpuUs);
        for (int i = 0; i < options.clients(); i++) {
            new Client(run, connections.channel(i), leases.get(i)).start();
        }
        run.await(progress);
        LoadResult result = run.result();
        var unused = Calls.all(leases.size(), i -> revoke(connections.channel(i), leases.get(i)));
        return result;
    }

    private static CompletableFuture<LeaseRevokeResponse> revoke(GrpcChannel channel, long lease) {
        var request = LeaseRevokeRequest.newBuilder().setID(lease).build();
        return Calls.start(channel, EtcdMethod.LEASE_REVOKE, request, LeaseRevokeResponse.parser());
    }

    private static final class Client extends LoadClient {
        private final byte[] request;
        private GrpcChannel.@Nullable Stream stream;

        Client(LoadRun run, GrpcChannel channel, long lease) {
            super(run, channel);
            this.request =
                    LeaseKeepAliveRequest.newBuilder().setID(lease).build().toByteArray();
        }

        @Override
        void send(long number, long startNanos) {
            if (stream == null) {
                stream = channel.open(EtcdMethod.LEASE_KEEP_ALIVE.path(), this);
            }
            stream.send(request);
        }

        @Override
        public void onMessage(ByteBuf message) {
            complete(ttl(message) > 0 ? null : "the lease has expired");
        }

        private static long ttl(ByteBuf message) {
            try {
                return LeaseKeepAliveResponse.parseFrom(message.nioBuffer()).getTTL();
            } catch (InvalidProtocolBufferException e) {
                return 0;
            }
        }

        @Override
        public void onClose(@Nullable String error) {
            stream = null;
            complete(error == null ? "the server ended the stream" : error);
        }

        @Override
        void close() {
            if (stream != null) {
                stream.cancel();
            }
        }
    }
}

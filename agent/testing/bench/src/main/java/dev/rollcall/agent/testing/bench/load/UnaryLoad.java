package dev.rollcall.agent.testing.bench.load;

import dev.rollcall.agent.transport.channel.GrpcChannel;
import io.netty.buffer.ByteBuf;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Unary calls of many clients. */
public record UnaryLoad(BiFunction<LoadOptions, Integer, RequestGenerator> requestsOfClient) implements Load {
    @Override
    public LoadResult run(ConnectionPool connections, LoadOptions options, ProgressListener progress)
            throws InterruptedException {
        LoadRun run = new LoadRun(options.clients(), options.total(), options.ratePerSecond(), connections.serverCpuUs);
        start(run, connections, options);
        run.await(progress);
        return run.result();
    }

    /** Starts the clients of a run. */
    void start(LoadRun run, ConnectionPool connections, LoadOptions options) {
        for (int i = 0; i < options.clients(); i++) {
            new Client(run, connections.channel(i), requestsOf(options, i)).start();
        }
    }

    RequestGenerator requestsOf(LoadOptions options, int client) {
        return requestsOfClient.apply(options, client);
    }

    static final class Client extends LoadClient {
        private final RequestGenerator requests;
        private @Nullable String error;

        Client(LoadRun run, GrpcChannel channel, RequestGenerator requests) {
            super(run, channel);
            this.requests = requests;
        }

        @Override
        void send(long number, long startNanos) {
            error = null;
            byte[] request = requests.next(number, startNanos);
            channel.unary(requests.method().path(), request, this);
        }

        @Override
        public void onMessage(ByteBuf message) {
            error = requests.check(message.readableBytes());
        }

        @Override
        public void onClose(@Nullable String callError) {
            complete(callError == null ? error : callError);
        }
    }
}
